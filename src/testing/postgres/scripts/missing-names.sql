-- The messages about a column or constraint that is missing or exists. Migration tools match on them.
CREATE TABLE item (n int PRIMARY KEY, m int CONSTRAINT c CHECK (m > 0), o int CONSTRAINT d CHECK (o > 0), u int CONSTRAINT uq UNIQUE);
CREATE VIEW v AS SELECT 1 AS a, 2 AS b;
CREATE TYPE t AS (a int, b int);
CREATE DOMAIN dom AS int CONSTRAINT c CHECK (VALUE > 0);
CREATE FUNCTION tf() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
CREATE FUNCTION message_of(q text) RETURNS text LANGUAGE plpgsql AS $$ BEGIN EXECUTE q; RETURN 'no error'; EXCEPTION WHEN OTHERS THEN RETURN SQLSTATE || ' ' || SQLERRM; END $$;
SELECT n, message_of(statement) FROM unnest(ARRAY[
  'ALTER TABLE item DROP COLUMN gone',
  'ALTER TABLE item RENAME gone TO x',
  'ALTER TABLE item RENAME m TO n',
  'ALTER TABLE item ADD n int',
  'ALTER TABLE item ALTER gone TYPE text',
  'ALTER TABLE item ALTER gone SET DEFAULT 1',
  'ALTER TABLE item ALTER gone DROP DEFAULT',
  'ALTER TABLE item ALTER gone SET NOT NULL',
  'ALTER TABLE item ALTER gone DROP NOT NULL',
  'ALTER TABLE item ALTER gone ADD GENERATED ALWAYS AS IDENTITY',
  'ALTER TABLE item ALTER gone DROP IDENTITY',
  'ALTER TABLE item ALTER gone DROP EXPRESSION',
  'ALTER TABLE item ADD UNIQUE (gone)',
  'ALTER TABLE item ADD UNIQUE (m) INCLUDE (gone)',
  'ALTER TABLE item ADD PRIMARY KEY (m)',
  'ALTER TABLE item ADD FOREIGN KEY (gone) REFERENCES item',
  'ALTER TABLE item ADD FOREIGN KEY (m) REFERENCES item (gone)',
  'ALTER TABLE item ADD CONSTRAINT c CHECK (m > 1)',
  'ALTER TABLE item ADD CONSTRAINT c UNIQUE (m)',
  'ALTER TABLE item ADD CONSTRAINT c FOREIGN KEY (m) REFERENCES item',
  'ALTER TABLE item DROP CONSTRAINT gone',
  'ALTER TABLE item VALIDATE CONSTRAINT gone',
  'ALTER TABLE item ALTER CONSTRAINT gone DEFERRABLE',
  'ALTER TABLE item RENAME CONSTRAINT gone TO x',
  'ALTER TABLE item RENAME CONSTRAINT c TO d',
  'CREATE TABLE other (a int, PRIMARY KEY (gone))',
  'CREATE TABLE other (a int, UNIQUE (gone))',
  'CREATE TABLE other (a int PRIMARY KEY, b int PRIMARY KEY)',
  'CREATE TABLE other (a int) PARTITION BY LIST (gone)',
  'CREATE INDEX ON item (gone)',
  'CREATE SEQUENCE s OWNED BY item.gone',
  'CREATE TRIGGER tr BEFORE UPDATE OF gone ON item FOR EACH ROW EXECUTE FUNCTION tf()',
  'CREATE FUNCTION g(item.gone%TYPE) RETURNS int RETURN 1',
  'COMMENT ON COLUMN item.gone IS NULL',
  'COMMENT ON CONSTRAINT gone ON item IS NULL',
  'ALTER VIEW v RENAME COLUMN gone TO x',
  'ALTER VIEW v RENAME COLUMN a TO b',
  'ALTER TYPE t DROP ATTRIBUTE gone',
  'ALTER TYPE t RENAME ATTRIBUTE gone TO x',
  'ALTER DOMAIN dom DROP CONSTRAINT gone',
  'ALTER DOMAIN dom ADD CONSTRAINT c CHECK (true)',
  'INSERT INTO item (gone) VALUES (1)',
  'UPDATE item SET gone = 1',
  'INSERT INTO item VALUES (1) ON CONFLICT (gone) DO NOTHING',
  'INSERT INTO item VALUES (1) ON CONFLICT (n) DO UPDATE SET gone = 1',
  'INSERT INTO item VALUES (1) ON CONFLICT ON CONSTRAINT gone DO NOTHING',
  'MERGE INTO item USING v ON n = a WHEN MATCHED THEN UPDATE SET gone = 1',
  'SELECT pg_get_serial_sequence(''item'', ''gone'')',
  'SELECT has_column_privilege(''item'', ''gone'', ''SELECT'')',
  'SET CONSTRAINTS gone DEFERRED',
  'SELECT gone FROM item',
  'SELECT item.gone FROM item'
]) WITH ORDINALITY AS t (statement, n) ORDER BY n;
--> n bigint | message_of text
--> 1 | 42703 column "gone" of relation "item" does not exist
--> 2 | 42703 column "gone" does not exist
--> 3 | 42701 column "n" of relation "item" already exists
--> 4 | 42701 column "n" of relation "item" already exists
--> 5 | 42703 column "gone" of relation "item" does not exist
--> 6 | 42703 column "gone" of relation "item" does not exist
--> 7 | 42703 column "gone" of relation "item" does not exist
--> 8 | 42703 column "gone" of relation "item" does not exist
--> 9 | 42703 column "gone" of relation "item" does not exist
--> 10 | 42703 column "gone" of relation "item" does not exist
--> 11 | 42703 column "gone" of relation "item" does not exist
--> 12 | 42703 column "gone" of relation "item" does not exist
--> 13 | 42703 column "gone" named in key does not exist
--> 14 | 42703 column "gone" named in key does not exist
--> 15 | 42P16 multiple primary keys for table "item" are not allowed
--> 16 | 42703 column "gone" referenced in foreign key constraint does not exist
--> 17 | 42703 column "gone" referenced in foreign key constraint does not exist
--> 18 | 42710 constraint "c" for relation "item" already exists
--> 19 | 42710 constraint "c" for relation "item" already exists
--> 20 | 42710 constraint "c" for relation "item" already exists
--> 21 | 42704 constraint "gone" of relation "item" does not exist
--> 22 | 42704 constraint "gone" of relation "item" does not exist
--> 23 | 42704 constraint "gone" of relation "item" does not exist
--> 24 | 42704 constraint "gone" for table "item" does not exist
--> 25 | 42710 constraint "d" for relation "item" already exists
--> 26 | 42703 column "gone" named in key does not exist
--> 27 | 42703 column "gone" named in key does not exist
--> 28 | 42P16 multiple primary keys for table "other" are not allowed
--> 29 | 42703 column "gone" named in partition key does not exist
--> 30 | 42703 column "gone" does not exist
--> 31 | 42703 column "gone" of relation "item" does not exist
--> 32 | 42703 column "gone" of relation "item" does not exist
--> 33 | 42703 column "gone" of relation "item" does not exist
--> 34 | 42703 column "gone" of relation "item" does not exist
--> 35 | 42704 constraint "gone" for table "item" does not exist
--> 36 | 42703 column "gone" does not exist
--> 37 | 42701 column "b" of relation "v" already exists
--> 38 | 42703 column "gone" of relation "t" does not exist
--> 39 | 42703 column "gone" does not exist
--> 40 | 42704 constraint "gone" of domain "dom" does not exist
--> 41 | 42710 constraint "c" for domain "dom" already exists
--> 42 | 42703 column "gone" of relation "item" does not exist
--> 43 | 42703 column "gone" of relation "item" does not exist
--> 44 | 42703 column "gone" does not exist
--> 45 | 42703 column "gone" of relation "item" does not exist
--> 46 | 42704 constraint "gone" for table "item" does not exist
--> 47 | 42703 column "gone" of relation "item" does not exist
--> 48 | 42703 column "gone" of relation "item" does not exist
--> 49 | 42703 column "gone" of relation "item" does not exist
--> 50 | 42704 constraint "gone" does not exist
--> 51 | 42703 column "gone" does not exist
--> 52 | 42703 column item.gone does not exist
