-- A temporary table hides a permanent one, and its query still reads the permanent one.
CREATE TABLE item (id int PRIMARY KEY, name text DEFAULT 'none');
INSERT INTO item VALUES (1, 'kept'), (2, 'kept too');
--> INSERT 0 2
CREATE VIEW item_names AS SELECT name FROM item;
SELECT pg_my_temp_schema();
--> pg_my_temp_schema oid
--> 0
SELECT * FROM pg_temp.item;
--> error 42P01
CREATE TEMP TABLE item AS SELECT id * 10 AS id FROM item WHERE item.id < 2;
SELECT * FROM item;
--> id integer
--> 10
SELECT * FROM pg_temp.item;
--> id integer
--> 10
SELECT * FROM public.item ORDER BY id;
--> id integer | name text
--> 1 | kept
--> 2 | kept too
SELECT * FROM item_names ORDER BY name;
--> name text
--> kept
--> kept too
CREATE TEMP TABLE item (id int);
--> error 42P07
CREATE TEMP TABLE IF NOT EXISTS item (id int);
SELECT relpersistence, relnamespace = pg_my_temp_schema(), pg_table_is_visible(oid) FROM pg_class WHERE relname = 'item' ORDER BY 1;
--> relpersistence "char" | ?column? boolean | pg_table_is_visible boolean
--> p | f | f
--> t | t | t
SELECT table_type FROM information_schema.tables WHERE table_name = 'item' ORDER BY 1;
--> table_type character varying
--> BASE TABLE
--> LOCAL TEMPORARY
SELECT 'public.item'::regclass::text, 'pg_temp.item'::regclass::text, pg_is_other_temp_schema(pg_my_temp_schema());
--> text text | text text | pg_is_other_temp_schema boolean
--> public.item | item | f
SELECT nspname ~ '^pg_temp_\d+$', (current_schemas(true))[1] = nspname, current_schemas(false) FROM pg_namespace WHERE oid = pg_my_temp_schema();
--> ?column? boolean | ?column? boolean | current_schemas name[]
--> t | t | {public}
SET search_path = public, pg_temp;
SELECT count(*) FROM item;
--> count bigint
--> 2
SET search_path = pg_temp, public;
CREATE TABLE by_path (n int);
SELECT relpersistence FROM pg_class WHERE oid = 'by_path'::regclass;
--> relpersistence "char"
--> t
RESET search_path;
DROP TABLE item, by_path;
SELECT count(*) FROM item;
--> count bigint
--> 2

-- Other forms.
CREATE LOCAL TEMPORARY TABLE copied (LIKE item INCLUDING ALL);
INSERT INTO copied (id) VALUES (1) RETURNING *;
--> id integer | name text
--> 1 | none
INSERT INTO copied (id) VALUES (1);
--> error 23505
SELECT id INTO TEMP TABLE selected FROM item;
SELECT 1 AS n INTO TEMPORARY single;
CREATE TABLE pg_temp.named (id serial PRIMARY KEY, code int GENERATED ALWAYS AS IDENTITY, name text UNIQUE);
INSERT INTO named (name) VALUES ('a'), ('b') RETURNING *;
--> id integer | code integer | name text
--> 1 | 1 | a
--> 2 | 2 | b
CREATE INDEX named_lower ON named (lower(name));
ALTER TABLE named ADD note text DEFAULT 'x', ALTER code TYPE bigint;
UPDATE named SET note = 'y' WHERE lower(name) = 'b' RETURNING *;
--> id integer | code bigint | name text | note text
--> 2 | 2 | b | y
SELECT relname, relkind FROM pg_class WHERE relnamespace = pg_my_temp_schema() ORDER BY 1;
--> relname name | relkind "char"
--> copied | r
--> copied_pkey | i
--> named | r
--> named_code_seq | S
--> named_id_seq | S
--> named_lower | i
--> named_name_key | i
--> named_pkey | i
--> selected | r
--> single | r
SELECT pg_get_indexdef('named_lower'::regclass);
--> pg_get_indexdef text
--> CREATE INDEX named_lower ON pg_temp.named USING btree (lower(name))
CREATE TEMP TABLE named_too (LIKE named INCLUDING DEFAULTS);
TRUNCATE named RESTART IDENTITY;
INSERT INTO named (name) VALUES ('c') RETURNING id, code;
--> id integer | code bigint
--> 1 | 1
CREATE TEMP SEQUENCE counter START 5;
SELECT nextval('counter'), currval('pg_temp.counter');
--> nextval bigint | currval bigint
--> 5 | 5
CREATE TYPE pg_temp.mood AS ENUM ('sad', 'glad');
CREATE TEMP TABLE moods AS SELECT 'glad'::mood AS m;
SELECT * FROM moods;
--> m user-defined
--> glad
CREATE TEMP TABLE public.misplaced (n int);
--> error 42P16
CREATE TEMP SEQUENCE public.misplaced;
--> error 42P16
CREATE TABLE lasting (n int) ON COMMIT DROP;
--> error 42P16
CREATE VIEW moved AS SELECT 1;
ALTER VIEW moved SET SCHEMA pg_temp;
--> error 0A000

-- Views.
CREATE TEMP VIEW first_item AS SELECT * FROM item WHERE id = 1;
CREATE OR REPLACE TEMP VIEW first_item AS SELECT *, 1 AS more FROM item WHERE id = 1;
CREATE VIEW over_selected AS SELECT id FROM selected;
CREATE OR REPLACE VIEW over_selected AS SELECT id FROM selected WHERE id > 1;
CREATE VIEW over_view AS SELECT (SELECT more FROM first_item);
CREATE VIEW public.not_here AS SELECT id FROM selected;
--> error 42P16
SELECT relname, relpersistence FROM pg_class WHERE relname IN ('first_item', 'over_selected', 'over_view') ORDER BY 1;
--> relname name | relpersistence "char"
--> first_item | t
--> over_selected | t
--> over_view | t
SELECT * FROM over_selected, over_view;
--> id integer | more integer
--> 2 | 1
SELECT pg_get_viewdef('over_selected');
--> pg_get_viewdef text
--> ' SELECT selected.id\n   FROM selected\n  WHERE (selected.id > 1);'
DROP TABLE selected;
--> error 2BP01
DROP TABLE selected CASCADE;

-- Foreign keys.
CREATE TEMP TABLE parent (id int PRIMARY KEY, up int REFERENCES parent);
CREATE TEMP TABLE child (id int REFERENCES parent ON DELETE CASCADE);
INSERT INTO parent VALUES (1, 1);
--> INSERT 0 1
INSERT INTO child VALUES (1);
--> INSERT 0 1
INSERT INTO child VALUES (2);
--> error 23503
DELETE FROM parent;
--> DELETE 1
SELECT count(*) FROM child;
--> count bigint
--> 0
CREATE TEMP TABLE mixed (id int REFERENCES item);
--> error 42P16
CREATE TABLE mixed (id int REFERENCES parent);
--> error 42P16
ALTER TABLE item ADD FOREIGN KEY (id) REFERENCES parent;
--> error 42P16

-- ON COMMIT.
CREATE TEMP TABLE emptied (id serial PRIMARY KEY, n int REFERENCES parent DEFERRABLE INITIALLY DEFERRED) ON COMMIT DELETE ROWS;
INSERT INTO emptied DEFAULT VALUES RETURNING id;
--> id integer
--> 1
SELECT count(*) FROM emptied;
--> count bigint
--> 0
BEGIN;
INSERT INTO emptied DEFAULT VALUES;
--> INSERT 0 1
SELECT id FROM emptied;
--> id integer
--> 2
COMMIT;
SELECT count(*) FROM emptied;
--> count bigint
--> 0
BEGIN;
INSERT INTO emptied (n) VALUES (7);
--> INSERT 0 1
COMMIT;
--> error 23503
CREATE TEMP TABLE at_once (n int) ON COMMIT DROP;
SELECT * FROM at_once;
--> error 42P01
BEGIN;
CREATE TEMP TABLE brief (id serial PRIMARY KEY) ON COMMIT DROP;
CREATE TEMP TABLE outlasting (id int REFERENCES brief) ON COMMIT PRESERVE ROWS;
CREATE VIEW over_brief AS SELECT * FROM brief;
INSERT INTO brief DEFAULT VALUES;
--> INSERT 0 1
INSERT INTO outlasting SELECT id FROM brief;
--> INSERT 0 1
INSERT INTO item SELECT id + 10 FROM over_brief;
--> INSERT 0 1
COMMIT;
SELECT relname FROM pg_class WHERE relname ~ 'brief';
--> relname name
INSERT INTO outlasting VALUES (9);
--> INSERT 0 1
SELECT * FROM outlasting, item WHERE item.id > 10 ORDER BY 1;
--> id integer | id integer | name text
--> 1 | 11 | none
--> 9 | 11 | none
BEGIN;
CREATE TEMP TABLE emptied_parent (id int PRIMARY KEY) ON COMMIT DELETE ROWS;
CREATE TEMP TABLE kept_child (id int REFERENCES emptied_parent);
COMMIT;
--> error 0A000
SELECT * FROM kept_child;
--> error 42P01

-- Transactions.
BEGIN ISOLATION LEVEL REPEATABLE READ;
SAVEPOINT before;
CREATE TEMP TABLE undone (n int);
ROLLBACK TO before;
CREATE TEMP TABLE undone (t text);
INSERT INTO undone VALUES ('x');
--> INSERT 0 1
SELECT * FROM undone;
--> t text
--> x
ROLLBACK;
SELECT * FROM undone;
--> error 42P01
BEGIN READ ONLY;
INSERT INTO named (name) VALUES ('d') RETURNING id;
--> id integer
--> 2
SELECT nextval('counter');
--> nextval bigint
--> 6
DELETE FROM item;
--> error 25006
ROLLBACK;
BEGIN READ ONLY;
CREATE TEMP TABLE in_read_only (n int);
--> error 25006
ROLLBACK;

-- Routines.
CREATE FUNCTION total(n int) RETURNS bigint LANGUAGE plpgsql AS $$ DECLARE result bigint; BEGIN DROP TABLE IF EXISTS work; CREATE TEMP TABLE work ON COMMIT DROP AS SELECT generate_series(1, n) AS i; SELECT sum(i) INTO result FROM work; RETURN result; END $$;
SELECT total(3), total(4);
--> total bigint | total bigint
--> 6 | 10
SELECT total(5);
--> total bigint
--> 15
SELECT * FROM work;
--> error 42P01
DO $$ BEGIN CREATE TEMP TABLE from_block (n int) ON COMMIT DELETE ROWS; INSERT INTO from_block VALUES (1); COMMIT; INSERT INTO single SELECT count(*) FROM from_block; END $$;
SELECT * FROM single ORDER BY 1;
--> n integer
--> 0
--> 1
CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO from_block VALUES (NEW.id); CREATE TEMP TABLE IF NOT EXISTS seen (id int); INSERT INTO seen VALUES (NEW.id); RETURN NEW; END $$;
CREATE TRIGGER noting AFTER INSERT ON item FOR EACH ROW EXECUTE FUNCTION note();
INSERT INTO item VALUES (20), (21);
--> INSERT 0 2
SELECT (SELECT count(*) FROM from_block), (SELECT count(*) FROM seen);
--> count bigint | count bigint
--> 0 | 2
CREATE FUNCTION pg_temp.seen_count() RETURNS bigint LANGUAGE sql AS 'SELECT count(*) FROM seen';
SELECT pg_temp.seen_count();
--> seen_count bigint
--> 2

-- DISCARD.
BEGIN;
DISCARD TEMP;
SELECT count(*) FROM pg_class WHERE relpersistence = 't';
--> count bigint
--> 0
ROLLBACK;
SELECT pg_temp.seen_count();
--> seen_count bigint
--> 2
DISCARD TEMP;
SELECT count(*) FROM pg_class WHERE relpersistence = 't';
--> count bigint
--> 0
SELECT pg_temp.seen_count();
--> error 42883
CREATE TEMP TABLE item (n int);
DISCARD ALL;
SELECT count(*) FROM item;
--> count bigint
--> 5

-- A parent and its partitions are all temporary, or all permanent.
CREATE TEMP TABLE split (k int PRIMARY KEY, n serial) PARTITION BY LIST (k);
CREATE TEMP TABLE split1 PARTITION OF split FOR VALUES IN (1);
CREATE TEMP TABLE split2 (LIKE split);
INSERT INTO split VALUES (2);
--> error 23514
ALTER TABLE split ATTACH PARTITION split2 DEFAULT;
BEGIN READ ONLY;
INSERT INTO split VALUES (1, 1), (2, 2);
--> INSERT 0 2
COMMIT;
CREATE INDEX ON split (n);
SELECT tableoid::regclass::text, k FROM split;
--> tableoid text | k integer
--> split1 | 1
--> split2 | 2
CREATE TABLE public.split3 PARTITION OF split FOR VALUES IN (3);
--> error 42809
CREATE TABLE public.lasting (k int) PARTITION BY LIST (k);
CREATE TEMP TABLE split3 PARTITION OF public.lasting DEFAULT;
--> error 42809

-- A dropped partition leaves its values to the default partition.
BEGIN;
CREATE TEMP TABLE split3 PARTITION OF split FOR VALUES IN (30) ON COMMIT DROP;
INSERT INTO split VALUES (30, 0), (31, 0);
--> INSERT 0 2
COMMIT;
INSERT INTO split VALUES (30, 1);
--> INSERT 0 1
SELECT *, to_regclass('split3') FROM split2 WHERE k >= 30 ORDER BY k;
--> k integer | n integer | to_regclass regclass
--> 30 | 1 | NULL
--> 31 | 0 | NULL

-- DELETE ROWS of a parent does not reach its partitions.
BEGIN;
CREATE TEMP TABLE mixed (k int) PARTITION BY LIST (k) ON COMMIT DELETE ROWS;
CREATE TEMP TABLE mixed1 PARTITION OF mixed FOR VALUES IN (1);
CREATE TEMP TABLE mixed2 PARTITION OF mixed FOR VALUES IN (2) ON COMMIT DELETE ROWS;
CREATE TEMP TABLE mixed3 PARTITION OF mixed DEFAULT ON COMMIT DROP;
INSERT INTO mixed VALUES (1), (2), (3);
--> INSERT 0 3
SELECT count(*) FROM mixed;
--> count bigint
--> 3
COMMIT;
INSERT INTO mixed VALUES (1), (2);
--> INSERT 0 2
INSERT INTO mixed VALUES (3);
--> error 23514
TABLE mixed;
--> k integer
--> 1
--> 1

-- DROP of a parent does, also for a table of an earlier transaction, but only after the deferred checks.
ALTER TABLE mixed DETACH PARTITION mixed1;
BEGIN;
CREATE TEMP TABLE brief_split (k int) PARTITION BY LIST (k) ON COMMIT DROP;
CREATE TEMP TABLE brief2 PARTITION OF brief_split (UNIQUE (k) INITIALLY DEFERRED) DEFAULT;
INSERT INTO brief_split VALUES (2), (2);
--> INSERT 0 2
COMMIT;
--> error 23505
BEGIN;
CREATE TEMP TABLE brief_split (k int) PARTITION BY LIST (k) ON COMMIT DROP;
ALTER TABLE brief_split ATTACH PARTITION mixed1 FOR VALUES IN (1);
CREATE TEMP TABLE brief2 PARTITION OF brief_split FOR VALUES IN (2) ON COMMIT DELETE ROWS;
CREATE TEMP TABLE brief3 PARTITION OF brief_split DEFAULT;
INSERT INTO brief_split VALUES (1), (2), (3);
--> INSERT 0 3
COMMIT;
SELECT relname FROM pg_class WHERE relname ~ '^(mixed|brief[_23])' ORDER BY 1;
--> relname name
--> mixed
--> mixed2
DROP TABLE split1;
SELECT tableoid::regclass::text, k FROM split;
--> tableoid text | k integer
--> split2 | 2
--> split2 | 30
--> split2 | 31
DISCARD TEMP;
TABLE split2;
--> error 42P01

-- A temporary table also hides a new table from that table's own foreign key.
CREATE TEMP TABLE hidden_tree (id int PRIMARY KEY);
CREATE TABLE hidden_tree (id int PRIMARY KEY, parent int REFERENCES hidden_tree);
--> error 42P16
CREATE TABLE hidden_tree (id int PRIMARY KEY, parent int REFERENCES public.hidden_tree);
SET search_path = public, pg_temp;
DROP TABLE hidden_tree;
CREATE TABLE hidden_tree (id int PRIMARY KEY, parent int REFERENCES hidden_tree);
DROP TABLE pg_temp.hidden_tree;
CREATE TEMP TABLE hidden_tree (id int PRIMARY KEY, parent int REFERENCES hidden_tree);
--> error 42P16
RESET search_path;
CREATE TEMP TABLE hidden_tree (id int PRIMARY KEY, parent int REFERENCES hidden_tree);
-- A type hides no table.
CREATE DOMAIN pg_temp.typed_tree AS int;
CREATE TABLE typed_tree (id int PRIMARY KEY, parent int REFERENCES typed_tree);
