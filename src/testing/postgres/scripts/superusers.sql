-- What only superusers may do. Programs fall back on 42501, also for features that Kvorum does not have.
CREATE ROLE su_plain;
GRANT CONNECT ON DATABASE kvorum TO su_plain;
GRANT CREATE ON DATABASE kvorum TO su_plain;
GRANT CREATE ON SCHEMA public TO su_plain;
CREATE FUNCTION quiet() RETURNS text LANGUAGE sql SET log_min_messages TO 'fatal' AS 'SELECT current_setting(''log_min_messages'')';
SELECT quiet(), current_setting('log_min_messages'), (SELECT count(*) FROM pg_ls_tmpdir());
--> quiet text | current_setting text | count bigint
--> fatal | warning | 0
SET ROLE su_plain;
SHOW data_directory;
--> error 42501
SELECT current_setting('shared_preload_libraries');
--> error 42501
SELECT count(*) FROM pg_settings WHERE name = 'data_directory';
--> count bigint
--> 0
SET log_min_messages = error;
--> error 42501
SET log_statement = 'all';
--> error 42501
SET track_functions = 'all';
--> error 42501
SET session_replication_role = replica;
--> error 42501
ALTER ROLE su_plain SET session_replication_role = replica;
--> error 42501
SELECT pg_ls_tmpdir();
--> error 42501
SELECT pg_read_file('postgresql.conf');
--> error 42501
SELECT * FROM pg_ls_waldir();
--> error 42501
SELECT pg_reload_conf();
--> error 42501
SELECT pg_stat_reset();
--> error 42501
SELECT lo_import('none');
--> error 42501
SELECT * FROM pg_hba_file_rules;
--> error 42501
CREATE FUNCTION native() RETURNS int LANGUAGE c AS 'none', 'none';
--> error 42501
CREATE FUNCTION native(int, int) RETURNS int LANGUAGE internal AS 'int4pl';
--> error 42501
CREATE EVENT TRIGGER watch ON ddl_command_end EXECUTE FUNCTION quiet();
--> error 42501
DROP EVENT TRIGGER IF EXISTS watch;
CREATE EXTENSION dblink;
--> error 42501
CREATE FOREIGN DATA WRAPPER other;
--> error 42501
CREATE ACCESS METHOD other TYPE TABLE HANDLER heap_tableam_handler;
--> error 42501
CREATE TABLESPACE other LOCATION '/none';
--> error 42501
CREATE ROLE su_other SUPERUSER;
--> error 42501
ALTER ROLE su_plain SUPERUSER;
--> error 42501
ALTER SYSTEM SET work_mem = 64;
--> error 42501
CHECKPOINT;
--> error 42501
LOAD 'none';
--> error 42501
COPY (SELECT 1) TO '/none';
--> error 42501
COPY (SELECT 1) TO PROGRAM 'true';
--> error 42501
DO $$ BEGIN CREATE EXTENSION dblink; EXCEPTION WHEN insufficient_privilege THEN NULL; END $$;
DO $$ BEGIN EXECUTE 'CREATE EXTENSION dblink'; EXCEPTION WHEN insufficient_privilege THEN NULL; END $$;
DO $$ BEGIN CREATE EVENT TRIGGER watch ON sql_drop EXECUTE FUNCTION quiet(); EXCEPTION WHEN insufficient_privilege THEN NULL; END $$;
RESET ROLE;
SET ROLE su_plain; CREATE FUNCTION native() RETURNS int LANGUAGE c AS 'none', 'none';
--> error 42501

-- session_replication_role
CREATE TABLE parent (id int PRIMARY KEY, changed timestamptz);
CREATE TABLE child (id int PRIMARY KEY, parent int REFERENCES parent ON DELETE CASCADE ON UPDATE RESTRICT);
CREATE TABLE fired (name text);
CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO fired VALUES (TG_NAME); RETURN NEW; END';
CREATE FUNCTION touch() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.changed = now(); RETURN NEW; END';
CREATE TRIGGER usual AFTER INSERT OR TRUNCATE ON child EXECUTE FUNCTION note();
CREATE TRIGGER copied AFTER INSERT OR TRUNCATE ON child EXECUTE FUNCTION note();
CREATE TRIGGER each AFTER INSERT OR TRUNCATE ON child EXECUTE FUNCTION note();
CREATE TRIGGER touch BEFORE UPDATE ON parent FOR EACH ROW EXECUTE FUNCTION touch();
ALTER TABLE child ENABLE REPLICA TRIGGER copied, ENABLE ALWAYS TRIGGER each;
INSERT INTO parent VALUES (1);
--> INSERT 0 1
INSERT INTO child VALUES (1, 1);
--> INSERT 0 1
WITH gone AS (DELETE FROM fired RETURNING name) SELECT string_agg(name, ' ' ORDER BY name) FROM gone;
--> string_agg text
--> each usual
SET session_replication_role = replica;
INSERT INTO child VALUES (2, 1);
--> INSERT 0 1
WITH gone AS (DELETE FROM fired RETURNING name) SELECT string_agg(name, ' ' ORDER BY name) FROM gone;
--> string_agg text
--> copied each
UPDATE parent SET changed = NULL RETURNING changed;
--> changed timestamp with time zone
--> NULL
BEGIN;
INSERT INTO child VALUES (3, 2);
--> INSERT 0 1
DELETE FROM parent;
--> DELETE 1
SELECT count(*) FROM child;
--> count bigint
--> 3
INSERT INTO parent VALUES (1), (3);
--> INSERT 0 2
UPDATE parent SET id = 2 WHERE id = 3;
--> UPDATE 1
COMMIT;
SELECT count(*) FROM child JOIN parent ON parent.id = child.parent;
--> count bigint
--> 3
DELETE FROM fired;
--> DELETE 2
TRUNCATE child;
SELECT string_agg(name, ' ' ORDER BY name) FROM fired;
--> string_agg text
--> copied each
RESET session_replication_role;
ALTER TABLE parent ENABLE REPLICA TRIGGER touch;
UPDATE parent SET changed = NULL WHERE id = 1 RETURNING changed;
--> changed timestamp with time zone
--> NULL
INSERT INTO child VALUES (1, 1);
--> INSERT 0 1
DELETE FROM parent;
--> DELETE 2
SELECT count(*) FROM child;
--> count bigint
--> 0

SELECT current_query();
--> current_query text
--> '\nSELECT current_query();'
CREATE FUNCTION asked() RETURNS text LANGUAGE plpgsql AS 'BEGIN RETURN (SELECT current_query()); END';
SELECT asked() /* for the audit */ AS text;
--> text text
--> SELECT asked() /* for the audit */ AS text;
SELECT string_agg(s, ',' ORDER BY 1), array_agg(s ORDER BY 5, s DESC) FROM (VALUES ('a')) v (s);
--> string_agg text | array_agg text[]
--> a | {a}
DROP OWNED BY su_plain;
DROP ROLE su_plain;
