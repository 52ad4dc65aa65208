-- What drivers, monitoring and administration tools ask about the server.
CREATE TABLE part (id integer PRIMARY KEY, label text, price numeric, sizes integer[]);
INSERT INTO part VALUES (1, 'bolt', 12345.6, '{1,2,3}'), (2, repeat('x', 200), 0, '{}');
CREATE VIEW cheap AS SELECT id, label FROM part WHERE price < 1;
COMMENT ON DATABASE kvorum IS 'stock';

SELECT typname, typinput::regprocedure FROM pg_type WHERE typelem = 25 AND typinput = 'array_in(cstring, oid, int4)'::regprocedure;
SELECT 'array_in(text)'::regprocedure;
SELECT 'lower(text)'::regprocedure;
--> refused
SELECT typname, typtype FROM pg_type WHERE oid IN ('trigger'::regtype, 'anyarray'::regtype);
SELECT reltype = 'part'::regtype AS same, to_regtype('hstore') FROM pg_class WHERE relname = 'part';
SELECT NULL::part;
--> refused

SELECT datname, numbackends >= 0 AS counted, conflicts, confl_lock FROM pg_stat_database JOIN pg_stat_database_conflicts USING (datid, datname) WHERE datname = current_database();
SELECT buffers_backend_fsync, b.stats_reset IS NOT NULL AS has_start, last_archived_time FROM pg_stat_bgwriter b, pg_stat_archiver;
SELECT relname, indexrelname FROM pg_statio_user_indexes JOIN pg_stat_all_tables USING (relid, relname);
SELECT slot_name, pg_wal_lsn_diff(pg_current_wal_lsn(), pg_lsn('0/0')), pg_wal_lsn_diff(pg_current_wal_lsn(), restart_lsn) FROM pg_replication_slots;
SELECT pg_current_wal_lsn();
--> refused
SELECT pg_current_wal_lsn() - '0/0';
--> refused
SELECT name, default_version, installed_version FROM pg_available_extensions WHERE name IN ('plpgsql', 'uuid-ossp');
SELECT description FROM pg_shdescription JOIN pg_database ON oid = objoid WHERE datname = current_database();
SELECT view_name::text, table_name::text FROM information_schema.view_table_usage WHERE view_schema = 'public';
SELECT getdatabaseencoding(), pg_postmaster_start_time() BETWEEN now() - interval '1 day' AND now() AS started, pg_has_role('root', 'USAGE');

SELECT id, pg_column_size(id), pg_column_size(label), pg_column_size(price), pg_column_size(sizes) FROM part;
SELECT pg_column_size('é'::text), pg_column_size(0.00001), pg_column_size(ARRAY['a', 'bcdef']), pg_column_size(ROW(1, 'a'::text)), pg_column_size(NULL::date);
SELECT pg_relation_size('part', 'main') = pg_relation_size('part') AS same, pg_relation_size('part', 'init');
SELECT pg_relation_size('part', 'spoon');

SET random_page_cost = 1.10;
SET jit_above_cost = 25000000;
SET effective_cache_size = '24MB';
SELECT name, setting, unit, vartype, current_setting(name) FROM pg_settings WHERE name IN ('random_page_cost', 'jit_above_cost', 'effective_cache_size');
SET random_page_cost = -1;
SET transform_null_equals = on;
--> refused
SET plpgsql.extra_errors = 'all';
--> refused
SET ROLE 'root';
SHOW role;
RESET ROLE;
SHOW role;

-- A typing error is still one.
SHOW random_page_costs;
SELECT * FROM pg_stat_databases;
SELECT * FROM table_privileges;
SELECT int4plus(1, 2);
