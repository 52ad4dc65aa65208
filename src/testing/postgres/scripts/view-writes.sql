-- Writes through views: automatic updates, defaults, check options, privileges and their catalogs.
CREATE TABLE item (id serial PRIMARY KEY, name text UNIQUE, n int DEFAULT 7 CHECK (n < 1000), secret text DEFAULT 'hidden', twice int GENERATED ALWAYS AS (2 * n) STORED);
CREATE TABLE allowed (n int);
INSERT INTO allowed VALUES (6), (7), (8), (9);
--> INSERT 0 4
CREATE VIEW big (key, label, amount, loud, twice) AS SELECT i.id, name, n, upper(name), twice FROM item i WHERE n > 5 ORDER BY name;
INSERT INTO big (label) VALUES ('a') RETURNING *;
--> key integer | label text | amount integer | loud text | twice integer
--> 1 | a | 7 | A | 14
INSERT INTO big VALUES (DEFAULT, 'b', 1), (DEFAULT, 'c', DEFAULT) RETURNING big;
--> big user-defined
--> (2,b,1,B,2)
--> (3,c,7,C,14)
INSERT INTO big (label, amount) SELECT 'd', 9 RETURNING public.big.loud, to_jsonb(big);
--> loud text | to_jsonb jsonb
--> D | {"key": 4, "loud": "D", "label": "d", "twice": 18, "amount": 9}
INSERT INTO big DEFAULT VALUES RETURNING key, amount;
--> key integer | amount integer
--> 5 | 7
INSERT INTO big (loud) VALUES ('x');
--> error 0A000
INSERT INTO big VALUES (10, 'x', 6, 'X');
--> error 0A000
INSERT INTO big (twice) VALUES (2);
--> error 428C9
INSERT INTO big (secret) VALUES ('x');
--> error 42703
INSERT INTO big (label) VALUES ('e') RETURNING secret;
--> error 42703
INSERT INTO big (label) VALUES ('e') RETURNING item.id;
--> error 42P01
INSERT INTO big (label) VALUES ('e') RETURNING _seq;
--> error 42703
UPDATE big SET amount = amount + 1 WHERE loud IN ('A', 'B') RETURNING *;
--> key integer | label text | amount integer | loud text | twice integer
--> 1 | a | 8 | A | 16
UPDATE big b SET (label, amount) = (SELECT b.loud, max(n) FROM allowed) WHERE key = 3 RETURNING b.*;
--> key integer | label text | amount integer | loud text | twice integer
--> 3 | C | 9 | C | 18
UPDATE big SET amount = a.n + 100 FROM allowed a WHERE a.n = big.amount AND label = 'd' RETURNING *;
--> key integer | label text | amount integer | loud text | twice integer | n integer
--> 4 | d | 109 | D | 218 | 9
UPDATE big SET loud = 'x';
--> error 0A000
UPDATE big SET amount = 6 WHERE secret = 'hidden';
--> error 42703
UPDATE big SET amount = 6 WHERE n = 7;
--> error 42703
UPDATE big SET amount = DEFAULT WHERE label IS NULL RETURNING amount;
--> amount integer
--> NULL
WITH gone AS (DELETE FROM big USING allowed a WHERE a.n = amount AND label = 'C' RETURNING loud) SELECT * FROM gone;
--> loud text
--> C
DELETE FROM big WHERE key = 2;
--> DELETE 0
SELECT * FROM item ORDER BY id;
--> id integer | name text | n integer | secret text | twice integer
--> 1 | a | 8 | hidden | 16
--> 2 | b | 1 | hidden | 2
--> 4 | d | 109 | hidden | 218
--> 5 | NULL | NULL | hidden | NULL
MERGE INTO big USING allowed ON false WHEN MATCHED THEN DELETE;
--> error 0A000

-- Upserts.
INSERT INTO big (label, amount) VALUES ('a', 20), ('f', 21) ON CONFLICT (label) DO UPDATE SET amount = excluded.amount + big.amount WHERE excluded.loud = 'A' RETURNING label, amount, twice;
--> label text | amount integer | twice integer
--> a | 28 | 56
--> f | 21 | 42
INSERT INTO big AS b (label) VALUES ('b') ON CONFLICT (label) DO UPDATE SET amount = b.amount + 10 RETURNING label, amount;
--> label text | amount integer
--> b | 11
INSERT INTO big (label) VALUES ('a') ON CONFLICT DO NOTHING;
--> INSERT 0 0
INSERT INTO big (label) VALUES ('a') ON CONFLICT (name) DO NOTHING;
--> error 42703
INSERT INTO big (label) VALUES ('a') ON CONFLICT (amount) DO NOTHING;
--> error 42P10
INSERT INTO big (label) VALUES ('a') ON CONFLICT ON CONSTRAINT item_name_key DO NOTHING;
--> error 42704
INSERT INTO big (label) VALUES ('a') ON CONFLICT (label) DO UPDATE SET amount = amount;
--> error 42702
INSERT INTO big (label) VALUES ('a') ON CONFLICT (label) DO UPDATE SET label = excluded.secret;
--> error 42703
INSERT INTO big (label) VALUES ('a') ON CONFLICT (label) DO UPDATE SET loud = 'x';
--> error 0A000

-- Nested views, subqueries and check options.
CREATE VIEW listed AS SELECT amount AS x, label, label AS again, (SELECT count(*) FROM allowed WHERE n < amount) AS rank FROM big WHERE EXISTS (SELECT FROM allowed WHERE n % 2 = amount % 2 AND n = 6) WITH LOCAL CHECK OPTION;
INSERT INTO listed VALUES (2, 'g') RETURNING *;
--> x integer | label text | again text | rank bigint
--> 2 | g | g | 0
INSERT INTO listed VALUES (7, 'h');
--> error 44000
INSERT INTO listed (label, again) VALUES ('h', 'h');
--> error 42601
UPDATE listed SET label = 'h', again = 'h';
--> error 42601
UPDATE listed SET x = x + 2 WHERE rank = 4 AND rank > 0 RETURNING x, again, rank;
--> x integer | again text | rank bigint
--> 30 | a | 4
UPDATE listed SET x = x + 1;
--> error 44000
INSERT INTO listed VALUES (8, 'a') ON CONFLICT (label) DO UPDATE SET x = 9;
--> error 44000
INSERT INTO listed VALUES (9, 'a') ON CONFLICT DO NOTHING;
--> INSERT 0 0
INSERT INTO listed VALUES (1001, 'h');
--> error 23514
ALTER VIEW listed SET (check_option = cascaded, security_barrier = on);
INSERT INTO listed VALUES (2, 'h');
--> error 44000
INSERT INTO listed VALUES (NULL, 'h');
--> error 44000
CREATE VIEW outermost WITH (security_barrier) AS SELECT * FROM listed WHERE label <> 'z';
INSERT INTO outermost VALUES (2, 'h');
--> error 44000
INSERT INTO outermost VALUES (10, 'z');
--> INSERT 0 1
UPDATE outermost SET x = x WHERE 100 / (x - 2) > 0 RETURNING x, label;
--> x integer | label text
--> 30 | a
SELECT relname, reloptions FROM pg_class WHERE relname IN ('big', 'listed', 'outermost');
--> relname name | reloptions text[]
--> big | NULL
--> listed | {check_option=cascaded,security_barrier=on}
--> outermost | {security_barrier=true}
ALTER VIEW listed RESET (check_option, other);
ALTER TABLE listed SET (security_invoker = false);
ALTER TABLE listed RESET (security_barrier);
SELECT reloptions FROM pg_class WHERE relname = 'listed';
--> reloptions text[]
--> {security_invoker=false}
ALTER VIEW listed SET (check_option = sometimes);
--> error 22023
ALTER VIEW listed SET (color = red);
--> error 22023
ALTER VIEW listed SET (security_barrier = maybe);
--> error 22023
CREATE VIEW twice WITH (check_option = local) AS SELECT * FROM item WITH CHECK OPTION;
--> error 22023
CREATE OR REPLACE VIEW outermost AS SELECT * FROM listed WITH CHECK OPTION;
SELECT reloptions FROM pg_class WHERE relname = 'outermost';
--> reloptions text[]
--> {check_option=cascaded}

-- Defaults. Only a row that needs one evaluates it.
CREATE SEQUENCE ticket START 50;
CREATE FUNCTION fresh() RETURNS text LANGUAGE sql AS $$ SELECT 'made ' || nextval('ticket') $$;
ALTER VIEW big ALTER COLUMN amount SET DEFAULT nextval('ticket');
ALTER TABLE ONLY listed ALTER COLUMN label SET DEFAULT fresh();
INSERT INTO big (label, amount) VALUES ('i', DEFAULT), ('j', 8), ('k', DEFAULT) RETURNING label, amount;
--> label text | amount integer
--> i | 50
--> j | 8
--> k | 51
INSERT INTO listed (x) SELECT 12 RETURNING x, label;
--> x integer | label text
--> 12 | made 52
INSERT INTO listed (label) VALUES ('l') RETURNING x, label;
--> x integer | label text
--> 53 | l
UPDATE big SET amount = DEFAULT WHERE label = 'j' RETURNING amount;
--> amount integer
--> 54
ALTER VIEW big ALTER COLUMN nothing SET DEFAULT 1;
--> error 42703
ALTER VIEW big ALTER COLUMN amount SET NOT NULL;
--> error 42809
ALTER SEQUENCE ticket RENAME TO tickets;
SELECT table_name, column_name, column_default, is_updatable FROM information_schema.columns WHERE table_name IN ('big', 'listed');
--> table_name name | column_name name | column_default character varying | is_updatable character varying(3)
--> big | amount | nextval('tickets'::regclass) | YES
--> big | key | NULL | YES
--> big | label | NULL | YES
--> big | loud | NULL | NO
--> big | twice | NULL | YES
--> listed | again | NULL | YES
--> listed | label | fresh() | YES
--> listed | rank | NULL | NO
--> listed | x | NULL | YES
SELECT adrelid::regclass, adnum, pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid <> 'item'::regclass;
--> adrelid regclass | adnum smallint | pg_get_expr text
--> big | 3 | nextval('tickets'::regclass)
--> listed | 2 | fresh()
DROP FUNCTION fresh;
--> error 2BP01
DROP FUNCTION fresh CASCADE;
INSERT INTO listed DEFAULT VALUES RETURNING x, label;
--> x integer | label text
--> 55 | NULL
ALTER VIEW big ALTER amount DROP DEFAULT;
DROP SEQUENCE tickets;

-- A view follows the changes of its table.
ALTER TABLE item RENAME n TO count;
ALTER TABLE item ADD extra int DEFAULT 3;
ALTER VIEW big RENAME label TO title;
UPDATE listed SET x = 14 WHERE label = 'z' RETURNING *;
--> x integer | label text | again text | rank bigint
--> 14 | z | z | 4
UPDATE big SET amount = 15 WHERE title = 'z' RETURNING *;
--> key integer | title text | amount integer | loud text | twice integer
--> 18 | z | 15 | Z | 30

-- Which views take writes.
CREATE VIEW total AS SELECT count(*) FROM item;
CREATE VIEW joined AS SELECT id FROM item, allowed;
CREATE VIEW paged AS SELECT id FROM item LIMIT 3;
CREATE VIEW ranked AS SELECT id, rank() OVER () FROM item;
CREATE VIEW spread AS SELECT id, generate_series(1, 2) FROM item;
CREATE VIEW computed AS SELECT -id AS id FROM item;
CREATE VIEW above AS SELECT * FROM paged;
CREATE VIEW loud AS SELECT loud FROM big;
CREATE VIEW checked AS SELECT DISTINCT id FROM item WITH CHECK OPTION;
--> error 0A000
ALTER VIEW computed SET (check_option = local);
--> error 0A000
INSERT INTO total VALUES (1);
--> error 55000
UPDATE joined SET id = 1;
--> error 55000
DELETE FROM above;
--> error 55000
DELETE FROM ranked;
--> error 55000
DELETE FROM spread;
--> error 55000
UPDATE computed SET id = 1;
--> error 55000
UPDATE loud SET loud = 'x';
--> error 0A000
DELETE FROM computed WHERE id = -1 RETURNING *;
--> id integer
--> -1
SELECT relname, pg_relation_is_updatable(oid, true), pg_column_is_updatable(oid, 1::smallint, true) FROM pg_class WHERE relnamespace = 'public'::regnamespace;
--> relname name | pg_relation_is_updatable integer | pg_column_is_updatable boolean
--> above | 0 | f
--> allowed | 28 | t
--> big | 28 | t
--> computed | 16 | f
--> item | 28 | t
--> item_id_seq | 0 | f
--> item_name_key | 0 | f
--> item_pkey | 0 | f
--> joined | 0 | f
--> listed | 28 | t
--> loud | 16 | f
--> outermost | 28 | t
--> paged | 0 | f
--> ranked | 0 | f
--> spread | 0 | f
--> total | 0 | f
SELECT pg_relation_is_updatable(1, false), pg_column_is_updatable('item', -1::smallint, false), pg_column_is_updatable('big', 9::smallint, false);
--> pg_relation_is_updatable integer | pg_column_is_updatable boolean | pg_column_is_updatable boolean
--> 0 | f | f
SELECT table_name, check_option, is_updatable, is_insertable_into FROM information_schema.views WHERE table_schema = 'public';
--> table_name name | check_option character varying | is_updatable character varying(3) | is_insertable_into character varying(3)
--> above | NONE | NO | NO
--> big | NONE | YES | YES
--> computed | NONE | NO | NO
--> joined | NONE | NO | NO
--> listed | NONE | YES | YES
--> loud | NONE | NO | NO
--> outermost | CASCADED | YES | YES
--> paged | NONE | NO | NO
--> ranked | NONE | NO | NO
--> spread | NONE | NO | NO
--> total | NONE | NO | NO
SELECT table_name, is_insertable_into FROM information_schema.tables WHERE table_schema = 'public';
--> table_name name | is_insertable_into character varying(3)
--> above | NO
--> allowed | YES
--> big | YES
--> computed | NO
--> item | YES
--> joined | NO
--> listed | YES
--> loud | NO
--> outermost | YES
--> paged | NO
--> ranked | NO
--> spread | NO
--> total | NO

-- Partitions and triggers of the table.
CREATE TABLE part (k int, v text) PARTITION BY LIST (k);
CREATE TABLE part1 PARTITION OF part FOR VALUES IN (1);
CREATE FUNCTION shout() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.v := upper(NEW.v); RETURN NEW; END $$;
CREATE TRIGGER shout BEFORE INSERT OR UPDATE ON part1 FOR EACH ROW EXECUTE FUNCTION shout();
CREATE VIEW upper_part AS SELECT v, k FROM part WHERE v = upper(v) AND v <> 'NO' WITH CHECK OPTION;
INSERT INTO upper_part VALUES ('yes', 1) RETURNING *;
--> v text | k integer
--> YES | 1
UPDATE upper_part SET v = 'no';
--> error 44000

-- A role writes with the privileges and the policies of the view's owner.
CREATE ROLE vw_owner;
CREATE ROLE vw_user;
DO $$ BEGIN EXECUTE format('GRANT CONNECT ON DATABASE %I TO PUBLIC', current_database()); END $$;
GRANT ALL ON SCHEMA public TO PUBLIC;
CREATE TABLE doc (id int PRIMARY KEY, tenant int DEFAULT 1, body text, pin text DEFAULT '1234');
INSERT INTO doc VALUES (1, 1, '1'), (2, 2, 'other'), (3, 1, '3'), (9, 1, 'private');
--> INSERT 0 4
GRANT SELECT, INSERT, UPDATE ON doc TO vw_owner;
SET ROLE vw_owner;
CREATE VIEW mine WITH (security_barrier) AS SELECT id, body, 'constant'::text AS word FROM doc WHERE tenant + 0 = 1 AND (SELECT id < 9);
GRANT INSERT, UPDATE, DELETE ON mine TO vw_user;
SET ROLE vw_user;
INSERT INTO mine VALUES (4, '4');
--> INSERT 0 1
UPDATE mine SET body = '5';
--> UPDATE 3
UPDATE mine SET body = '5' RETURNING word;
--> error 42501
UPDATE mine SET body = '5' WHERE id = 1;
--> error 42501
UPDATE mine SET body = word;
--> error 42501
UPDATE mine SET body = '6' RETURNING mine;
--> error 42501
UPDATE mine SET body = '6' WHERE EXISTS (SELECT mine.*);
--> error 42501
DELETE FROM mine;
--> error 42501
RESET ROLE;
GRANT SELECT ON mine TO vw_user;
SET ROLE vw_user;
UPDATE mine SET body = '7' WHERE body::int = 5 RETURNING *;
--> id integer | body text | word text
--> 1 | 7 | constant
--> 3 | 7 | constant
--> 4 | 7 | constant
UPDATE mine SET body = '7' FROM (VALUES (7)) v (n) WHERE body::int = n;
--> UPDATE 3
INSERT INTO mine VALUES (1, '8') ON CONFLICT (id) DO UPDATE SET body = excluded.body RETURNING *;
--> id integer | body text | word text
--> 1 | 8 | constant
UPDATE doc SET body = '';
--> error 42501
CREATE VIEW own AS SELECT * FROM mine WHERE body::int > 7;
UPDATE own SET body = '9' RETURNING *;
--> id integer | body text | word text
--> 1 | 9 | constant
RESET ROLE;
ALTER TABLE doc ENABLE ROW LEVEL SECURITY;
CREATE POLICY odd ON doc TO vw_owner USING (id % 2 = 1);
CREATE POLICY even ON doc TO vw_user USING (id % 2 = 0);
SET ROLE vw_user;
UPDATE mine SET body = body WHERE body::int > 0 RETURNING id;
--> id integer
--> 1
--> 3
INSERT INTO mine VALUES (6, '6');
--> error 42501
INSERT INTO mine VALUES (5, '5');
--> INSERT 0 1
RESET ROLE;
ALTER VIEW mine SET (security_invoker = on);
SET ROLE vw_user;
UPDATE mine SET body = body RETURNING id;
--> error 42501
RESET ROLE;
GRANT SELECT, UPDATE ON doc TO vw_user;
ALTER POLICY odd ON doc USING (true);
SET ROLE vw_user;
UPDATE mine SET body = body RETURNING id;
--> id integer
--> 4
INSERT INTO mine VALUES (6, '6');
--> error 42501
RESET ROLE;
DROP OWNED BY vw_owner, vw_user CASCADE;
DROP ROLE vw_owner, vw_user;
