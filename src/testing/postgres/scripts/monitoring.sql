-- What drivers, monitoring and administration tools ask about the server.
CREATE TABLE part (id integer PRIMARY KEY, label text, price numeric, sizes integer[]);
INSERT INTO part VALUES (1, 'bolt', 12345.6, '{1,2,3}'), (2, repeat('x', 200), 0, '{}');
--> INSERT 0 2
CREATE VIEW cheap AS SELECT id, label FROM part WHERE price < 1;
CREATE DATABASE depot;
COMMENT ON DATABASE depot IS 'stock';

SELECT typname, typinput::regprocedure FROM pg_type WHERE typelem = 25 AND typinput = 'array_in(cstring, oid, int4)'::regprocedure;
--> typname name | typinput regprocedure
--> _text | array_in(cstring,oid,integer)
SELECT 'array_in(text)'::regprocedure;
--> error 42883
SELECT 'xpath(text, xml)'::regprocedure;
--> refused
SELECT typname, typtype FROM pg_type WHERE oid IN ('trigger'::regtype, 'anyarray'::regtype);
--> typname name | typtype "char"
--> anyarray | p
--> trigger | p
SELECT reltype = 'part'::regtype AS same, to_regtype('hstore') FROM pg_class WHERE relname = 'part';
--> same boolean | to_regtype regtype
--> t | NULL
CREATE TABLE line (id int);
SELECT 'public.line'::regtype = reltype AS same, to_regtype('public.point') FROM pg_class WHERE relname = 'line';
--> same boolean | to_regtype regtype
--> t | NULL
DROP TABLE line;
SELECT 'public.point'::regtype;
--> error 42704
SELECT * FROM "pg_catalog".generate_series(1, 1);
--> generate_series integer
--> 1

SELECT datname, numbackends >= 0 AS counted, conflicts, confl_lock FROM pg_stat_database JOIN pg_stat_database_conflicts USING (datid, datname) WHERE datname = current_database();
--> datname name | counted boolean | conflicts bigint | confl_lock bigint
--> kvorum | t | 0 | 0
SELECT buffers_backend_fsync, b.stats_reset IS NOT NULL AS has_start, last_archived_time FROM pg_stat_bgwriter b, pg_stat_archiver;
--> buffers_backend_fsync bigint | has_start boolean | last_archived_time timestamp with time zone
--> 0 | t | NULL
SELECT relname, indexrelname FROM pg_statio_user_indexes JOIN pg_stat_all_tables USING (relid, relname);
--> relname name | indexrelname name
--> part | part_pkey
SELECT slot_name, pg_wal_lsn_diff(pg_current_wal_lsn(), pg_lsn('0/0')), pg_wal_lsn_diff(pg_current_wal_lsn(), restart_lsn) FROM pg_replication_slots;
--> slot_name name | pg_wal_lsn_diff numeric | pg_wal_lsn_diff numeric
SELECT name, default_version, installed_version FROM pg_available_extensions WHERE name IN ('plpgsql', 'uuid-ossp');
--> name name | default_version text | installed_version text
--> plpgsql | 1.0 | 1.0
--> uuid-ossp | 1.1 | NULL
SELECT description FROM pg_shdescription JOIN pg_database ON oid = objoid WHERE datname = 'depot';
--> description text
--> stock
DROP DATABASE depot;
SELECT view_name::text, table_name::text FROM information_schema.view_table_usage WHERE view_schema = 'public';
--> view_name text | table_name text
--> cheap | part
SELECT getdatabaseencoding(), pg_postmaster_start_time() <= now() AS started, pg_has_role('root', 'USAGE');
--> getdatabaseencoding name | started boolean | pg_has_role boolean
--> UTF8 | t | t

SELECT id, pg_column_size(id), pg_column_size(label), pg_column_size(price), pg_column_size(sizes) FROM part;
--> id integer | pg_column_size integer | pg_column_size integer | pg_column_size integer | pg_column_size integer
--> 1 | 4 | 5 | 9 | 33
--> 2 | 4 | 204 | 3 | 13
SELECT pg_column_size('é'::text), pg_column_size(0.00001), pg_column_size(ARRAY['a', 'bcdef']), pg_column_size(ROW(1, 'a'::text)), pg_column_size(NULL::date);
--> pg_column_size integer | pg_column_size integer | pg_column_size integer | pg_column_size integer | pg_column_size integer
--> 6 | 8 | 44 | 30 | NULL
SELECT pg_relation_size('part', 'main') = pg_relation_size('part') AS same, pg_relation_size('part', 'init');
--> same boolean | pg_relation_size bigint
--> t | 0
SELECT pg_relation_size('part', 'spoon');
--> error 22023

SET random_page_cost = 1.10;
SET jit_above_cost = 25000000;
SET effective_cache_size = '24MB';
SELECT name, setting, unit, vartype, current_setting(name) FROM pg_settings WHERE name IN ('random_page_cost', 'jit_above_cost', 'effective_cache_size');
--> name text | setting text | unit text | vartype text | current_setting text
--> effective_cache_size | 3072 | 8kB | integer | 24MB
--> jit_above_cost | 2.5e+07 | NULL | real | 2.5e+07
--> random_page_cost | 1.1 | NULL | real | 1.1
SELECT name, source, boot_val, min_val, max_val, enumvals FROM pg_settings WHERE name IN ('random_page_cost', 'geqo_effort', 'xmlbinary');
--> name text | source text | boot_val text | min_val text | max_val text | enumvals text[]
--> geqo_effort | default | 5 | 1 | 10 | NULL
--> random_page_cost | session | 4 | 0 | 1.79769e+308 | NULL
--> xmlbinary | default | base64 | NULL | NULL | {base64,hex}
SET random_page_cost = -1;
--> error 22023
SET transform_null_equals = on;
--> refused
SET plpgsql.extra_errors = 'all';
--> refused
SET plpgsql.variable_conflict = use_column;
SET ROLE 'root';
SHOW role;
--> role text
--> root
RESET ROLE;
SHOW role;
--> role text
--> none

ANALYZE cheap, pg_class;
SELECT pg_catalog.int4 '7';
--> int4 integer
--> 7

-- The syntax of a missing feature is not a syntax error.
SELECT xmlelement(NAME part, label) FROM part;
--> refused
SELECT * FROM xmltable('/part' PASSING '<part/>' COLUMNS id int);
--> refused
SELECT regoper('||/');
--> refused
SELECT 'pg_statistic'::regclass;
--> refused
CREATE USER clerk WITH SUPERUSER PASSWORD 'a-long-password';
--> refused
ALTER USER root SET search_path TO public;
--> refused
ALTER INDEX ALL IN TABLESPACE pg_default SET TABLESPACE pg_default;
--> refused
SET work_mem FROM CURRENT;
--> refused

-- A typing error is still one.
SHOW random_page_costs;
--> error 42704
SELECT * FROM pg_stat_databases;
--> error 42P01
SELECT * FROM table_privileges;
--> error 42P01
SELECT int4plus(1, 2);
--> error 42883
