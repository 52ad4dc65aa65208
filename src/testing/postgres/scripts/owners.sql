-- An owner must exist.
CREATE ROLE keeper;
CREATE TABLE t (id int PRIMARY KEY);
CREATE VIEW v AS TABLE t;
CREATE FUNCTION f() RETURNS int RETURN 1;
CREATE TYPE mood AS ENUM ('ok');
CREATE SCHEMA s;
ALTER TABLE t OWNER TO nobody;
--> error 42704
ALTER VIEW v OWNER TO nobody;
--> error 42704
ALTER FUNCTION f OWNER TO nobody;
--> error 42704
ALTER TYPE mood OWNER TO nobody;
--> error 42704
ALTER SCHEMA s OWNER TO nobody;
--> error 42704
ALTER TABLE t OWNER TO public;
--> error 42704
CREATE SCHEMA other AUTHORIZATION nobody;
--> error 42704
CREATE SCHEMA AUTHORIZATION nobody;
--> error 42704
ALTER TABLE IF EXISTS missing OWNER TO nobody;
-- OWNER TO among other actions takes effect with them, or not at all.
ALTER TABLE t ADD a int, OWNER TO nobody;
--> error 42704
INSERT INTO t VALUES (1), (2);
--> INSERT 0 2
ALTER TABLE t OWNER TO keeper, ADD a int NOT NULL;
--> error 23502
SELECT tableowner = 'keeper' AS moved, (SELECT count(*) FROM pg_attribute WHERE attrelid = 't'::regclass AND attname = 'a') FROM pg_tables WHERE tablename = 't';
--> moved boolean | count bigint
--> f | 0
BEGIN;
ALTER TABLE t ADD a int, OWNER TO keeper;
ROLLBACK;
SELECT tableowner = 'keeper' AS moved FROM pg_tables WHERE tablename = 't';
--> moved boolean
--> f
ALTER TABLE t ADD n serial;
ALTER TABLE t OWNER TO keeper, ADD m int DEFAULT 1, ADD CHECK (id > 0);
SELECT relname, relowner::regrole::text FROM pg_class WHERE relname IN ('t', 't_n_seq') ORDER BY 1;
--> relname name | relowner text
--> t | keeper
--> t_n_seq | keeper
ALTER SEQUENCE t_n_seq OWNER TO CURRENT_USER;
--> error 0A000
ALTER VIEW v SET (security_barrier), OWNER TO keeper;
SELECT viewowner FROM pg_views WHERE viewname = 'v';
--> viewowner name
--> keeper
CREATE TABLE p (id int) PARTITION BY LIST (id);
CREATE TABLE p1 PARTITION OF p DEFAULT;
ALTER TABLE p ADD n int, OWNER TO keeper;
SELECT tablename, tableowner = 'keeper' AS moved FROM pg_tables WHERE tablename IN ('p', 'p1') ORDER BY 1;
--> tablename name | moved boolean
--> p | t
--> p1 | f
-- DROP USER is DROP ROLE.
CREATE USER tenant;
CREATE USER visitor;
ALTER TABLE t OWNER TO tenant;
GRANT SELECT ON v TO visitor;
GRANT keeper TO visitor;
DROP USER tenant;
--> error 2BP01
DROP USER visitor;
--> error 2BP01
DROP USER nobody;
--> error 42704
DROP TABLE t, p CASCADE;
DROP USER IF EXISTS tenant, visitor, nobody;
SELECT count(*) FROM pg_roles WHERE rolname IN ('tenant', 'visitor');
--> count bigint
--> 0
CREATE USER visitor;
SELECT rolname, pg_has_role(oid, 'keeper', 'MEMBER') FROM pg_roles WHERE rolname LIKE 'visitor%';
--> rolname name | pg_has_role boolean
--> visitor | f
DROP USER visitor, keeper;
-- Tools create the schema public again with its usual owner.
CREATE SCHEMA of_database AUTHORIZATION pg_database_owner;
SELECT nspowner::regrole::text FROM pg_namespace WHERE nspname = 'of_database';
--> nspowner text
--> pg_database_owner
