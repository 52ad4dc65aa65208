-- What drivers and dumps set when they connect.
SET statement_timeout = 0;
SET lock_timeout = '1.5s';
SHOW lock_timeout;
--> lock_timeout text
--> 1500ms
SET idle_in_transaction_session_timeout TO 120000;
SHOW idle_in_transaction_session_timeout;
--> idle_in_transaction_session_timeout text
--> 2min
SET client_encoding = 'utf-8';
SET NAMES 'UTF8';
SHOW client_encoding;
--> client_encoding text
--> UTF8
SET standard_conforming_strings = on;
SET check_function_bodies = false;
SHOW check_function_bodies;
--> check_function_bodies text
--> off
SET xmloption = content;
SET client_min_messages TO WARNING;
SHOW client_min_messages;
--> client_min_messages text
--> warning
SET row_security = off;
SET default_tablespace = '';
SET default_table_access_method = heap;
SET extra_float_digits = 3;
SET DateStyle = ISO;
SET datestyle TO 'ISO, MDY';
SHOW datestyle;
--> DateStyle text
--> ISO, MDY
SET intervalstyle = postgres;
SET application_name = 'Café 1';
SHOW application_name;
--> application_name text
--> Caf?? 1
SHOW server_encoding;
--> server_encoding text
--> UTF8
SHOW max_identifier_length;
--> max_identifier_length text
--> 63
SHOW TRANSACTION ISOLATION LEVEL;
--> transaction_isolation text
--> read committed
SELECT current_setting('server_version_num')::int / 10000 AS major, version() LIKE 'PostgreSQL 15.%' AS named;
--> major integer | named boolean
--> 15 | t
RESET ALL;
SHOW lock_timeout;
--> lock_timeout text
--> 0

-- Errors.
SET no_such_setting = 1;
--> error 42704
SHOW no_such_setting;
--> error 42704
SET server_version = '16';
--> error 55P02
SET statement_timeout = 'soon';
--> error 22023
SET statement_timeout = -1;
--> error 22023
SET statement_timeout = 1, 2;
--> error 22023
SET client_min_messages = loud;
--> error 22023
SET TIME ZONE 'Mars/Olympus';
--> error 22023
SET bytea_output = escape;
--> refused
SET DateStyle = 'German';
--> refused
SET client_encoding = 'LATIN1';
--> refused
SET standard_conforming_strings = off;
--> refused
SET extra_float_digits = 0;
--> refused
SET ROLE someone;
--> error 22023

-- Time zones.
SET TIME ZONE 'europe/berlin';
SHOW TIME ZONE;
--> TimeZone text
--> Europe/Berlin
SELECT '2024-07-01 12:00:00+00'::timestamptz AS t;
--> t timestamp with time zone
--> 2024-07-01 14:00:00+02
SET TIME ZONE INTERVAL '+00:00' HOUR TO MINUTE;
SHOW timezone;
--> TimeZone text
--> <+00>-00
SET TIME ZONE INTERVAL '-03:30' HOUR TO MINUTE;
SELECT current_setting('TimeZone'), '2024-07-01 12:00:00+00'::timestamptz AS t;
--> current_setting text | t timestamp with time zone
--> <-03:30>+03:30 | 2024-07-01 08:30:00-03:30
SET TIME ZONE -7;
SHOW timezone;
--> TimeZone text
--> <-07>+07
SET TIME ZONE UTC;
SHOW timezone;
--> TimeZone text
--> UTC

-- The search path.
SHOW search_path;
--> search_path text
--> "$user", public
SELECT current_schema, current_schemas(false), current_schemas(true);
--> current_schema name | current_schemas name[] | current_schemas name[]
--> public | {public} | {pg_catalog,public}
CREATE SCHEMA "Shop";
SET search_path TO "Shop", missing, public;
SHOW search_path;
--> search_path text
--> "Shop", missing, public
SELECT current_schema(), current_schemas(false);
--> current_schema name | current_schemas name[]
--> Shop | {Shop,public}
SELECT pg_catalog.set_config('search_path', '', false);
--> set_config text
--> ''
SELECT current_schema(), current_schemas(true);
--> current_schema name | current_schemas name[]
--> NULL | {pg_catalog}
SET SCHEMA 'public';
SHOW search_path;
--> search_path text
--> public
RESET search_path;

-- Custom settings.
SELECT current_setting('app.tenant', true);
--> current_setting text
--> NULL
SELECT current_setting('app.tenant');
--> error 42704
SET app.tenant = 42;
SELECT current_setting('APP.Tenant')::int + 1 AS next;
--> next integer
--> 43
SELECT set_config('app.tenant', 'local', true);
--> set_config text
--> local
SHOW app.tenant;
--> app.tenant text
--> 42
SELECT set_config('app.other', 'x', true);
--> set_config text
--> x
SELECT current_setting('app.other');
--> current_setting text
--> ''
RESET app.tenant;
SHOW app.tenant;
--> app.tenant text
--> ''
SELECT set_config(NULL, 'x', false);
--> error 22004

-- Settings follow their transaction.
BEGIN; SET LOCAL app.tenant = 'a'; COMMIT; SHOW app.tenant;
--> app.tenant text
--> ''
SET LOCAL app.tenant = 'b'; SELECT current_setting('app.tenant');
--> current_setting text
--> b
BEGIN; SET app.tenant = 'c'; ROLLBACK; SHOW app.tenant;
--> app.tenant text
--> ''
SET app.tenant = 'd'; SELECT 1 / 0;
--> error 22012
SHOW app.tenant;
--> app.tenant text
--> ''
SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL SERIALIZABLE;
SHOW transaction_isolation;
--> transaction_isolation text
--> serializable
DISCARD ALL;
SHOW transaction_isolation;
--> transaction_isolation text
--> read committed
SELECT 1; DISCARD ALL;
--> error 25001

-- What connection pools send.
SELECT pg_advisory_unlock_all(); CLOSE ALL; UNLISTEN *; RESET ALL;
SET SESSION AUTHORIZATION DEFAULT; RESET ROLE; DISCARD TEMP; DISCARD SEQUENCES; DEALLOCATE ALL;
DEALLOCATE missing;
--> error 26000
SELECT pg_is_in_recovery(), pg_sleep(0), pg_backend_pid() > 0 AS has_id, current_user = session_user AS same;
--> pg_is_in_recovery boolean | pg_sleep void | has_id boolean | same boolean
--> f | '' | t | t

-- A custom setting exists from its first use on, even if that is rolled back.
BEGIN;
SET LOCAL undone.local = 1;
SET undone.lasting = 2;
SAVEPOINT s;
SET undone.nested = 3;
ROLLBACK TO s;
SELECT current_setting('undone.nested', true) AS nested, current_setting('undone.local') AS local;
--> nested text | local text
--> '' | 1
ROLLBACK;
SELECT current_setting('undone.local', true) AS a, current_setting('undone.lasting', true) AS b, current_setting('undone.nested', true) AS c;
--> a text | b text | c text
--> '' | '' | ''
DO $$ BEGIN PERFORM set_config('undone.caught', '1', true); RAISE 'x'; EXCEPTION WHEN others THEN NULL; END $$;
SELECT current_setting('undone.caught', true) IS NULL AS is_missing;
--> is_missing boolean
--> f
