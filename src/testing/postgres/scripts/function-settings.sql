-- The search path that a function sets outlasts it, like any other setting.
CREATE SCHEMA north;
CREATE SCHEMA south;
CREATE TABLE north.doc AS SELECT 'north' AS body;
CREATE TABLE south.doc AS SELECT 'south' AS body;
CREATE FUNCTION public.choose(t text, is_local boolean) RETURNS text LANGUAGE sql AS $$ SELECT set_config('search_path', t, is_local) $$;
CREATE FUNCTION public.body() RETURNS text LANGUAGE plpgsql AS $$ BEGIN RETURN (SELECT body FROM doc); END $$;
SET search_path = north;
SELECT public.choose('south', false);
--> choose text
--> south
TABLE doc;
--> body text
--> south
SELECT public.body(), public.choose('north', false), public.body();
--> body text | choose text | body text
--> south | north | north
BEGIN;
SELECT public.choose('south', true);
--> choose text
--> south
INSERT INTO doc VALUES ('new') RETURNING body;
--> body text
--> new
COMMIT;
TABLE doc;
--> body text
--> north
BEGIN;
SELECT public.choose('south', false);
--> choose text
--> south
ROLLBACK;
SHOW search_path;
--> search_path text
--> north
SELECT public.choose('south', false), 1 / (length(public.body()) - length(public.body()));
--> error 21000
SHOW search_path;
--> search_path text
--> north
DELETE FROM south.doc WHERE body = 'new';
--> DELETE 1
-- A SET clause ends only a SET LOCAL of its own setting.
CREATE FUNCTION public.with_path(is_local boolean) RETURNS text LANGUAGE sql SET search_path = public AS $$ SELECT choose('south', is_local) $$;
CREATE FUNCTION public.with_zone() RETURNS text LANGUAGE sql SET timezone = 'Asia/Tokyo' AS $$ SELECT public.choose('south', true) $$;
BEGIN;
SELECT public.with_path(true);
--> with_path text
--> south
TABLE doc;
--> body text
--> north
SELECT public.with_zone();
--> with_zone text
--> south
TABLE doc;
--> body text
--> south
COMMIT;
SELECT public.with_path(false);
--> with_path text
--> south
TABLE doc;
--> body text
--> south
-- Procedures, triggers and exception handlers.
CREATE PROCEDURE public.go_north() LANGUAGE plpgsql AS $$ BEGIN SET search_path = north; COMMIT; SET search_path = south; ROLLBACK; END $$;
CALL public.go_north();
TABLE doc;
--> body text
--> north
CREATE FUNCTION public.fails() RETURNS text LANGUAGE plpgsql AS $$ BEGIN SET search_path = south; RAISE 'no'; EXCEPTION WHEN OTHERS THEN RETURN public.body(); END $$;
SELECT public.fails();
--> fails text
--> north
CREATE TABLE public.login (tenant text);
CREATE FUNCTION public.on_login() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN EXECUTE format('SET search_path = %I', NEW.tenant); RETURN NEW; END $$;
CREATE TRIGGER on_login AFTER INSERT ON public.login FOR EACH ROW EXECUTE FUNCTION public.on_login();
INSERT INTO public.login VALUES ('south');
--> INSERT 0 1
TABLE doc;
--> body text
--> south
RESET search_path;
-- The rest of a statement follows a new search path, except for the names that it has bound already.
SET search_path = north;
SELECT set_config('search_path', 'south', false), current_schema(), current_schemas(false), (SELECT body FROM doc);
--> set_config text | current_schema name | current_schemas name[] | body text
--> south | south | {south} | north
SELECT current_schema(), public.choose('north', false), current_schema();
--> current_schema name | choose text | current_schema name
--> south | north | north
SELECT set_config('search_path', 'south', true), to_regclass('doc')::oid = 'south.doc'::regclass AS found, pg_table_is_visible('north.doc'::regclass) AS visible;
--> set_config text | found boolean | visible boolean
--> south | t | f
SELECT t, set_config('search_path', t, true), current_schema() FROM unnest(ARRAY['south', 'north']) t;
--> t text | set_config text | current_schema name
--> north | north | north
--> south | south | south
RESET search_path;
-- A plan has the time zone and the interval style built in.
SELECT set_config('TimeZone', 'Asia/Tokyo', true), timestamptz '2030-01-01 00:00Z'::text;
--> refused
SELECT set_config('TimeZone', 'Asia/Tokyo', true), extract(hour FROM now()) < 0;
--> refused
WITH own AS (SELECT set_config('timezone', 'Asia/Tokyo', true)) SELECT current_date FROM own;
--> refused
SELECT set_config('IntervalStyle', 'iso_8601', true), interval '1 day'::text;
--> refused
SELECT set_config('TimeZone', 'UTC', true), set_config('app.x', 'y', true), timestamptz '2030-01-01 00:00Z'::text;
--> set_config text | set_config text | text text
--> UTC | y | 2030-01-01 00:00:00+00
SELECT set_config('TimeZone', 'Asia/Tokyo', true), set_config('search_path', 'south', true), 1 + 1 AS two;
--> set_config text | set_config text | two integer
--> Asia/Tokyo | south | 2
