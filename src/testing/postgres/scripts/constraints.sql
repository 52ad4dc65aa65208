-- A NOT VALID check holds for new rows, and old ones survive a commit and a rewrite.
CREATE TABLE stock (id int, n int, CHECK (id > 0) NOT VALID);
BEGIN;
INSERT INTO stock VALUES (1, -1);
--> INSERT 0 1
ALTER TABLE stock ADD CONSTRAINT positive CHECK (n > 0) NOT VALID;
COMMIT;
INSERT INTO stock VALUES (2, 0);
--> error 23514
UPDATE stock SET id = 3;
--> error 23514
UPDATE stock SET id = id;
--> error 23514
BEGIN;
INSERT INTO stock VALUES (2, 0);
--> error 23514
ROLLBACK;
ALTER TABLE stock ADD PRIMARY KEY (id), ADD line serial;
ALTER TABLE stock VALIDATE CONSTRAINT positive;
--> error 23514
BEGIN;
ALTER TABLE stock VALIDATE CONSTRAINT positive;
--> error 23514
ROLLBACK;
SELECT conname, convalidated, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'stock'::regclass;
--> conname name | convalidated boolean | pg_get_constraintdef text
--> positive | f | CHECK ((n > 0)) NOT VALID
--> stock_id_check | t | CHECK ((id > 0))
--> stock_pkey | t | PRIMARY KEY (id)
CREATE TABLE stock_like (LIKE stock INCLUDING CONSTRAINTS);
SELECT conname, convalidated, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'stock_like'::regclass;
--> conname name | convalidated boolean | pg_get_constraintdef text
--> positive | t | CHECK ((n > 0))
--> stock_id_check | t | CHECK ((id > 0))
UPDATE stock SET n = 1;
--> UPDATE 1
ALTER TABLE stock VALIDATE CONSTRAINT positive;
SELECT conname, convalidated, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'stock'::regclass;
--> conname name | convalidated boolean | pg_get_constraintdef text
--> positive | t | CHECK ((n > 0))
--> stock_id_check | t | CHECK ((id > 0))
--> stock_pkey | t | PRIMARY KEY (id)
ALTER TABLE stock ADD UNIQUE (n) NOT VALID;
--> error 0A000

-- USING INDEX. Foreign keys follow the index.
CREATE TABLE part (id int PRIMARY KEY, wide bigint, code text, up bigint);
INSERT INTO part VALUES (1, 10, 'a', 10), (2, NULL, 'b', NULL);
--> INSERT 0 2
CREATE UNIQUE INDEX by_wide ON part (wide) INCLUDE (code);
CREATE UNIQUE INDEX by_code ON part (code);
CREATE UNIQUE INDEX descending ON part (id DESC);
CREATE UNIQUE INDEX partial ON part (id) WHERE id > 0;
CREATE INDEX plain ON part (id);
ALTER TABLE part ADD FOREIGN KEY (up) REFERENCES part (wide);
CREATE TABLE piece (part bigint REFERENCES part (wide) ON DELETE CASCADE);
INSERT INTO piece VALUES (10);
--> INSERT 0 1
ALTER TABLE part ADD UNIQUE USING INDEX descending;
--> error 42809
ALTER TABLE part ADD UNIQUE USING INDEX partial;
--> error 42809
ALTER TABLE part ADD UNIQUE USING INDEX plain;
--> error 42809
ALTER TABLE part ADD UNIQUE USING INDEX missing;
--> error 42704
ALTER TABLE part ADD UNIQUE USING INDEX stock_pkey;
--> error 55000
ALTER TABLE part ADD UNIQUE USING INDEX by_code;
ALTER TABLE part ADD UNIQUE USING INDEX by_code;
--> error 55000
ALTER TABLE part ADD CONSTRAINT stock UNIQUE USING INDEX by_wide;
--> error 42P07
ALTER TABLE part ADD PRIMARY KEY USING INDEX by_wide;
--> error 42P16
ALTER TABLE part DROP CONSTRAINT part_pkey, ADD CONSTRAINT part_pkey PRIMARY KEY USING INDEX by_wide;
--> error 23502
UPDATE part SET wide = 20 WHERE id = 2;
--> UPDATE 1
ALTER TABLE part DROP CONSTRAINT part_pkey, ADD CONSTRAINT part_pkey PRIMARY KEY USING INDEX by_wide;
SELECT conname, convalidated, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'part'::regclass;
--> conname name | convalidated boolean | pg_get_constraintdef text
--> by_code | t | UNIQUE (code)
--> part_pkey | t | PRIMARY KEY (wide) INCLUDE (code)
--> part_up_fkey | t | FOREIGN KEY (up) REFERENCES part(wide)
SELECT indexdef FROM pg_indexes WHERE tablename = 'part';
--> indexdef text
--> CREATE INDEX plain ON public.part USING btree (id)
--> CREATE UNIQUE INDEX by_code ON public.part USING btree (code)
--> CREATE UNIQUE INDEX descending ON public.part USING btree (id DESC)
--> CREATE UNIQUE INDEX part_pkey ON public.part USING btree (wide) INCLUDE (code)
--> CREATE UNIQUE INDEX partial ON public.part USING btree (id) WHERE (id > 0)
INSERT INTO piece VALUES (20);
--> INSERT 0 1
INSERT INTO piece VALUES (30);
--> error 23503
DELETE FROM part WHERE id = 1;
--> DELETE 1
TABLE piece;
--> part bigint
--> 20
CREATE TABLE early (id int, UNIQUE USING INDEX plain);
--> error 0A000

-- INCLUDE in keys.
CREATE TABLE covered (a int, b int, PRIMARY KEY (a) INCLUDE (b), UNIQUE (a), UNIQUE (a) INCLUDE (b));
INSERT INTO covered VALUES (1, NULL);
--> INSERT 0 1
SELECT indnatts, indnkeyatts, indkey FROM pg_index WHERE indrelid = 'covered'::regclass;
--> indnatts smallint | indnkeyatts smallint | indkey int2vector
--> 1 | 1 | 1
--> 2 | 1 | 1 2
CREATE TABLE covered_like (LIKE covered INCLUDING ALL);
SELECT conname, convalidated, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'covered_like'::regclass;
--> conname name | convalidated boolean | pg_get_constraintdef text
--> covered_like_a_key | t | UNIQUE (a)
--> covered_like_pkey | t | PRIMARY KEY (a) INCLUDE (b)
ALTER TABLE covered DROP b;
SELECT conname, convalidated, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'covered'::regclass;
--> conname name | convalidated boolean | pg_get_constraintdef text
--> covered_a_key | t | UNIQUE (a)

-- ALTER TABLE and LIKE on other relations.
CREATE VIEW codes AS SELECT id, code::varchar(3), ARRAY[1.5] AS list FROM part;
ALTER TABLE codes RENAME TO labels;
ALTER TABLE labels RENAME code TO label;
ALTER TABLE labels ADD more int;
--> error 42809
CREATE TABLE label_copy (first int, LIKE labels INCLUDING ALL);
TABLE label_copy;
--> first integer | id integer | label character varying(3) | list numeric[]
CREATE TABLE counter_copy (LIKE stock_line_seq);
--> error 42809
ALTER TABLE IF EXISTS plain RENAME TO simple;
ALTER TABLE part_pkey RENAME TO part_key;
ALTER TABLE simple ADD more int;
--> error 42809
SELECT indexname FROM pg_indexes WHERE tablename = 'part';
--> indexname name
--> by_code
--> descending
--> part_key
--> partial
--> simple
ALTER TABLE simple OWNER TO CURRENT_USER;

-- Rare spellings work, or are refused by name.
CREATE TABLE rare (id int PRIMARY KEY WITH (fillfactor = 70), body text COMPRESSION pglz);
CREATE TABLE rare_copy USING heap AS TABLE rare;
ALTER TABLE rare * ADD a int;
ALTER TABLE ONLY (rare) DROP a;
TRUNCATE rare *, ONLY rare_copy;
ALTER TABLE rare NOT OF;
--> refused
ALTER TABLE ALL IN TABLESPACE a SET TABLESPACE b;
--> refused
ALTER TABLE rare ADD UNIQUE (body) USING INDEX TABLESPACE fast;
--> refused
ALTER INDEX rare RENAME TO common;
--> refused
CREATE SCHEMA AUTHORIZATION CURRENT_USER;
--> refused
