-- A table moves with its indexes and sequences, and whatever uses it follows.
CREATE SCHEMA attic;
CREATE SEQUENCE free;
CREATE TABLE t (id serial PRIMARY KEY, n int GENERATED ALWAYS AS IDENTITY UNIQUE, m bigint DEFAULT nextval('free'));
CREATE TABLE child (id int REFERENCES t ON DELETE CASCADE);
INSERT INTO t DEFAULT VALUES;
--> INSERT 0 1
CREATE VIEW v AS SELECT public.t.id, (ROW(1, 2, 3)::t).m FROM public.t;
CREATE MATERIALIZED VIEW mv AS SELECT id FROM t;
CREATE FUNCTION newest() RETURNS t BEGIN ATOMIC INSERT INTO t DEFAULT VALUES RETURNING *; END;
BEGIN;
ALTER TABLE t SET SCHEMA attic;
TABLE attic.t;
--> id integer | n integer | m bigint
--> 1 | 1 | 1
ROLLBACK;
ALTER TABLE t SET SCHEMA public;
ALTER TABLE t SET SCHEMA attic;
TABLE t;
--> error 42P01
ALTER SEQUENCE free SET SCHEMA attic;
ALTER MATERIALIZED VIEW mv SET SCHEMA attic;
ALTER TABLE v SET SCHEMA attic;
SELECT relname FROM pg_class WHERE relnamespace = 'attic'::regnamespace;
--> relname name
--> free
--> mv
--> t
--> t_id_seq
--> t_n_key
--> t_n_seq
--> t_pkey
--> v
SELECT * FROM newest();
--> id integer | n integer | m bigint
--> 2 | 2 | 2
REFRESH MATERIALIZED VIEW attic.mv;
SELECT * FROM attic.v JOIN attic.mv USING (id);
--> id integer | m bigint
--> 1 | 3
--> 2 | 3
SELECT pg_get_viewdef('attic.v'), pg_get_function_result('newest'::regproc), pg_get_serial_sequence('attic.t', 'n');
--> pg_get_viewdef text | pg_get_function_result text | pg_get_serial_sequence text
--> ' SELECT t.id,\n    (ROW(1, 2, (3)::bigint)::attic.t).m AS m\n   FROM attic.t;' | attic.t | attic.t_n_seq
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'attic.t'::regclass;
--> pg_get_expr text
--> nextval('attic.free'::regclass)
--> nextval('attic.t_id_seq'::regclass)
INSERT INTO child VALUES (9);
--> error 23503
ALTER TABLE attic.free SET SCHEMA public;

-- All its names must be free.
CREATE TABLE t (a int);
ALTER TABLE attic.t SET SCHEMA public;
--> error 42P07
ALTER TABLE t RENAME TO t_pkey;
ALTER TABLE attic.t SET SCHEMA public;
--> error 42P07
ALTER TABLE t_pkey RENAME TO t_id_seq;
ALTER TABLE attic.t SET SCHEMA public;
--> error 42P07
DROP TABLE t_id_seq;
CREATE INDEX t_n_key ON child (id);
ALTER TABLE attic.t SET SCHEMA public;
--> error 42P07
ALTER TABLE t_n_key SET SCHEMA attic;
--> error 42809
DROP INDEX t_n_key;
ALTER SEQUENCE attic.t_id_seq SET SCHEMA public;
--> error 0A000
ALTER MATERIALIZED VIEW child SET SCHEMA attic;
--> error 42809
ALTER TABLE child SET SCHEMA missing;
--> error 3F000
ALTER TABLE child SET SCHEMA attic, ADD x int;
--> error 42601
ALTER TABLE IF EXISTS missing SET SCHEMA attic;
CREATE TEMP TABLE own (n int);
ALTER TABLE own SET SCHEMA attic;
--> error 0A000
ALTER TABLE child SET SCHEMA pg_temp;
--> error 0A000

-- A parent and its partitions move separately.
CREATE TABLE p (k int) PARTITION BY LIST (k);
CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1);
CREATE TABLE p2 PARTITION OF p FOR VALUES IN (2);
BEGIN;
INSERT INTO p VALUES (1), (2);
--> INSERT 0 2
ALTER TABLE p SET SCHEMA attic;
ALTER TABLE p2 SET SCHEMA attic;
COMMIT;
SELECT tableoid::regclass::text, k FROM attic.p;
--> tableoid text | k integer
--> attic.p2 | 2
--> p1 | 1

-- It needs ownership, and CREATE on the new schema.
CREATE ROLE mover;
DO $$ BEGIN EXECUTE format('GRANT CONNECT ON DATABASE %I TO mover', current_database()); END $$;
GRANT USAGE ON SCHEMA attic, public TO mover;
CREATE TABLE mine (id serial);
ALTER TABLE mine OWNER TO mover;
SET ROLE mover;
ALTER TABLE mine SET SCHEMA attic;
--> error 42501
RESET ROLE;
GRANT CREATE ON SCHEMA attic TO mover;
SET ROLE mover;
ALTER TABLE child SET SCHEMA attic;
--> error 42501
ALTER SEQUENCE free SET SCHEMA attic;
--> error 42501
ALTER TABLE mine SET SCHEMA attic;
RESET ROLE;
DROP OWNED BY mover;
DROP ROLE mover;
DROP SCHEMA attic CASCADE;
TABLE p1;
--> error 42P01
