-- F1: functions and procedures as schema objects.
CREATE SCHEMA shop;
CREATE TYPE shop.size AS ENUM ('small', 'large');
CREATE TABLE shop.items (id int PRIMARY KEY, label varchar(20), price numeric(8, 2));
CREATE FUNCTION total(price shop.items.price%TYPE, amount int DEFAULT 1, note text = 'none') RETURNS numeric LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE COST 2.5 AS 'SELECT price * amount';
CREATE FUNCTION total(double precision) RETURNS double precision LANGUAGE sql AS 'SELECT $1 /* $function$ */';
CREATE FUNCTION shop.sizes(VARIADIC given shop.size[]) RETURNS TABLE ("Size" shop.size, n bigint) ROWS 2 STABLE SECURITY DEFINER SET search_path = shop, "My Schema" SET TIME ZONE 'Asia/Tokyo' LANGUAGE sql AS $$SELECT s, count(*) FROM unnest(given) s GROUP BY s$$;
CREATE FUNCTION ends(list anyarray, OUT first anyelement, OUT anyelement) LANGUAGE sql AS 'SELECT list[1], list[cardinality(list)]';
CREATE FUNCTION is_large(s shop.size DEFAULT 'small') RETURNS boolean RETURN s = 'large';
CREATE PROCEDURE restock(id int, INOUT amount int, OUT at timestamp with time zone) LANGUAGE sql AS 'SELECT 1, now()';
CREATE FUNCTION touch() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
COMMENT ON FUNCTION total(float8) IS 'as it is';
CREATE VIEW mine AS SELECT oid, oid::regprocedure::text AS signature FROM pg_proc WHERE oid >= 16384;
SELECT signature, oid::regproc, pg_function_is_visible(oid), obj_description(oid, 'pg_proc'), pg_get_function_identity_arguments(oid) FROM mine ORDER BY oid;
--> signature text | oid regproc | pg_function_is_visible boolean | obj_description text | pg_get_function_identity_arguments text
--> total(numeric,integer,text) | public.total | t | NULL | price numeric, amount integer, note text
--> total(double precision) | public.total | t | as it is | double precision
--> shop.sizes(shop.size[]) | shop.sizes | f | NULL | VARIADIC given shop.size[]
--> ends(anyarray) | ends | t | NULL | list anyarray, OUT first anyelement, OUT anyelement
--> is_large(shop.size) | is_large | t | NULL | s shop.size
--> restock(integer,integer) | restock | t | NULL | IN id integer, INOUT amount integer, OUT at timestamp with time zone
--> touch() | touch | t | NULL | ''
SELECT replace(pg_get_functiondef(oid), E'\n', '~') FROM mine ORDER BY oid;
--> replace text
--> CREATE OR REPLACE FUNCTION public.total(price numeric, amount integer DEFAULT 1, note text DEFAULT 'none'::text)~ RETURNS numeric~ LANGUAGE sql~ IMMUTABLE PARALLEL SAFE STRICT COST 2.5~AS $function$SELECT price * amount$function$~
--> CREATE OR REPLACE FUNCTION public.total(double precision)~ RETURNS double precision~ LANGUAGE sql~AS $functionx$SELECT $1 /* $function$ */$functionx$~
--> CREATE OR REPLACE FUNCTION shop.sizes(VARIADIC given shop.size[])~ RETURNS TABLE("Size" shop.size, n bigint)~ LANGUAGE sql~ STABLE SECURITY DEFINER ROWS 2~ SET search_path TO 'shop', 'My Schema'~ SET "TimeZone" TO 'Asia/Tokyo'~AS $function$SELECT s, count(*) FROM unnest(given) s GROUP BY s$function$~
--> CREATE OR REPLACE FUNCTION public.ends(list anyarray, OUT first anyelement, OUT anyelement)~ RETURNS record~ LANGUAGE sql~AS $function$SELECT list[1], list[cardinality(list)]$function$~
--> CREATE OR REPLACE FUNCTION public.is_large(s shop.size DEFAULT 'small'::shop.size)~ RETURNS boolean~ LANGUAGE sql~RETURN (s = 'large'::shop.size)~
--> CREATE OR REPLACE PROCEDURE public.restock(IN id integer, INOUT amount integer, OUT at timestamp with time zone)~ LANGUAGE sql~AS $procedure$SELECT 1, now()$procedure$~
--> CREATE OR REPLACE FUNCTION public.touch()~ RETURNS trigger~ LANGUAGE plpgsql~AS $function$BEGIN RETURN NEW; END$function$~
SELECT prokind, provolatile, prorows, provariadic::regtype, pronargs, pronargdefaults, prorettype::regtype, oidvectortypes(proargtypes), proargmodes, proargnames, proconfig, pg_get_expr(proargdefaults, 0) FROM pg_proc JOIN mine USING (oid) ORDER BY oid;
--> prokind "char" | provolatile "char" | prorows real | provariadic regtype | pronargs smallint | pronargdefaults smallint | prorettype regtype | oidvectortypes text | proargmodes "char"[] | proargnames text[] | proconfig text[] | pg_get_expr text
--> f | i | 0 | - | 3 | 2 | numeric | numeric, integer, text | NULL | {price,amount,note} | NULL | 1, 'none'::text
--> f | v | 0 | - | 1 | 0 | double precision | double precision | NULL | NULL | NULL | NULL
--> f | s | 2 | shop.size | 1 | 0 | record | shop.size[] | {v,t,t} | {given,Size,n} | {"search_path=shop, \"My Schema\"",TimeZone=Asia/Tokyo} | NULL
--> f | v | 0 | - | 1 | 0 | record | anyarray | {i,o,o} | {list,first,""} | NULL | NULL
--> f | v | 0 | - | 1 | 1 | boolean | shop.size | NULL | {s} | NULL | ''small'::shop.size'
--> p | v | 0 | - | 2 | 0 | record | integer, integer | {i,b,o} | {id,amount,at} | NULL | NULL
--> f | v | 0 | - | 0 | 0 | trigger | '' | NULL | NULL | NULL | NULL
SELECT concat_ws(' ', routine_name, routine_type, r.data_type, type_udt_name, security_type, parameter_mode, parameter_name, p.data_type, p.udt_schema, p.udt_name, parameter_default) FROM information_schema.routines r JOIN information_schema.parameters p USING (specific_name) WHERE routine_schema IN ('public', 'shop') ORDER BY 1;
--> concat_ws text
--> ends FUNCTION record record INVOKER IN list anyarray pg_catalog anyarray
--> ends FUNCTION record record INVOKER OUT anyelement pg_catalog anyelement
--> ends FUNCTION record record INVOKER OUT first anyelement pg_catalog anyelement
--> is_large FUNCTION boolean bool INVOKER IN s USER-DEFINED shop size 'small'::shop.size
--> restock PROCEDURE INVOKER IN id integer pg_catalog int4
--> restock PROCEDURE INVOKER INOUT amount integer pg_catalog int4
--> restock PROCEDURE INVOKER OUT at timestamp with time zone pg_catalog timestamptz
--> sizes FUNCTION record record DEFINER IN given ARRAY shop _size
--> sizes FUNCTION record record DEFINER OUT Size USER-DEFINED shop size
--> sizes FUNCTION record record DEFINER OUT n bigint pg_catalog int8
--> total FUNCTION double precision float8 INVOKER IN double precision pg_catalog float8
--> total FUNCTION numeric numeric INVOKER IN amount integer pg_catalog int4 1
--> total FUNCTION numeric numeric INVOKER IN note text pg_catalog text 'none'::text
--> total FUNCTION numeric numeric INVOKER IN price numeric pg_catalog numeric
SELECT 'total(numeric(8, 2), int, "text")'::regprocedure, 'touch'::regproc, to_regproc('total'), to_regprocedure('total(int)'), has_function_privilege('ends(anyarray)', 'execute');
--> regprocedure regprocedure | regproc regproc | to_regproc regproc | to_regprocedure regprocedure | has_function_privilege boolean
--> total(numeric,integer,text) | touch | NULL | NULL | t
SELECT 'total'::regproc;
--> error 42725
SELECT 'total'::regprocedure;
--> error 22P02
SELECT 'missing()'::regprocedure;
--> error 42883

-- Invalid signatures and options.
CREATE FUNCTION f(a int, a int) RETURNS int RETURN 1;
--> error 42P13
CREATE FUNCTION f(a int = 1, b int) RETURNS int RETURN 1;
--> error 42P13
CREATE FUNCTION f(VARIADIC a int) RETURNS int RETURN 1;
--> error 42P13
CREATE FUNCTION f(OUT a int) RETURNS text RETURN 1;
--> error 42P13
CREATE FUNCTION f(anycompatible) RETURNS anyelement LANGUAGE sql AS 'SELECT $1';
--> error 42P13
CREATE FUNCTION f() RETURNS trigger LANGUAGE sql AS '';
--> error 42P13
CREATE FUNCTION f() RETURNS int STABLE VOLATILE RETURN 1;
--> error 42601
CREATE FUNCTION f() RETURNS int ROWS 5 RETURN 1;
--> error 22023
CREATE FUNCTION f() RETURNS int SET lock_timeout = 'soon' RETURN 1;
--> error 22023
CREATE FUNCTION f() RETURNS int AS 'SELECT 1';
--> error 42P13
CREATE PROCEDURE f() STRICT LANGUAGE sql AS '';
--> error 42P13

-- A replacement must keep every call valid.
CREATE FUNCTION total(x float8) RETURNS float8 RETURN x;
--> error 42723
CREATE OR REPLACE FUNCTION total(x float8) RETURNS float8 RETURN x;
CREATE OR REPLACE FUNCTION total(y float8) RETURNS float8 RETURN y;
--> error 42P13
CREATE OR REPLACE FUNCTION total(x float8) RETURNS int RETURN 1;
--> error 42P13
CREATE OR REPLACE FUNCTION is_large(s shop.size) RETURNS boolean RETURN true;
--> error 42P13
CREATE OR REPLACE PROCEDURE total(x float8) LANGUAGE sql AS '';
--> error 42809
SELECT description FROM pg_description WHERE objoid = 'total(float8)'::regprocedure;
--> description text
--> as it is

-- ALTER and DROP.
ALTER FUNCTION total STRICT;
--> error 42725
ALTER FUNCTION restock(int, int) STRICT;
--> error 42809
ALTER PROCEDURE restock(int, int, timestamptz) SET lock_timeout FROM CURRENT;
ALTER ROUTINE shop.sizes RESET search_path SECURITY INVOKER;
SELECT proconfig, prosecdef FROM pg_proc WHERE proname IN ('sizes', 'restock') ORDER BY proname;
--> proconfig text[] | prosecdef boolean
--> {lock_timeout=0} | f
--> {TimeZone=Asia/Tokyo} | f
ALTER FUNCTION total(float8) RENAME TO total;
--> error 42723
BEGIN;
ALTER FUNCTION total(float8) RENAME TO same;
ALTER FUNCTION same SET SCHEMA shop;
SAVEPOINT before_drop;
DROP ROUTINE IF EXISTS total, missing(), nowhere.f(), f(no_type), restock;
SELECT string_agg(signature, ' ' ORDER BY oid) FROM mine;
--> string_agg text
--> shop.same(double precision) shop.sizes(shop.size[]) ends(anyarray) is_large(shop.size) touch()
ROLLBACK TO before_drop;
COMMIT;
DROP FUNCTION total(float8);
--> error 42883
DROP TYPE shop.size;
--> error 2BP01
DROP TYPE shop.size CASCADE;
DROP TABLE shop.items;
ALTER SCHEMA shop RENAME TO store;
SELECT string_agg(signature, ' ' ORDER BY oid) FROM mine;
--> string_agg text
--> total(numeric,integer,text) store.same(double precision) ends(anyarray) restock(integer,integer) touch()
DROP SCHEMA store;
--> error 2BP01
DROP SCHEMA store CASCADE;
SELECT count(*) FROM mine;
--> count bigint
--> 4

-- Defaults and unquoted bodies are bound when the routine is created.
CREATE FUNCTION f(a int = 'one') RETURNS int RETURN 1;
--> error 22P02
CREATE FUNCTION f(a int = now()) RETURNS int RETURN 1;
--> error 42804
CREATE FUNCTION f(a int, b int = a) RETURNS int RETURN 1;
--> error 42703
CREATE FUNCTION f(a int = (SELECT 1)) RETURNS int RETURN 1;
--> error 0A000
CREATE FUNCTION f(a int = sum(1)) RETURNS int RETURN 1;
--> error 42803
CREATE PROCEDURE f() BEGIN ATOMIC DROP TABLE t; END;
--> error 0A000
CREATE FUNCTION f(a int = $1) RETURNS int RETURN 1;
--> error 42P02
CREATE FUNCTION same(a anyelement = 1) RETURNS anyelement LANGUAGE sql AS 'SELECT a';
CREATE OR REPLACE FUNCTION same(a anyelement = 2) RETURNS anyelement LANGUAGE sql AS 'SELECT a';
CREATE OR REPLACE FUNCTION same(a anyelement = true) RETURNS anyelement LANGUAGE sql AS 'SELECT a';
--> error 42P13
CREATE SCHEMA post;
SET search_path = post;
SET TIME ZONE 'Asia/Tokyo';
CREATE SEQUENCE numbers;
CREATE TABLE letters (id bigint, sent timestamptz, spare int);
CREATE FUNCTION twice(n bigint) RETURNS bigint RETURN 2 * n;
CREATE FUNCTION send(n bigint = nextval('numbers'), at timestamptz = '2030-01-01') RETURNS bigint BEGIN ATOMIC INSERT INTO letters (id, sent) VALUES (twice(n), at); RETURN (SELECT count(*) FROM letters); END;
RESET search_path;
SET TIME ZONE 'UTC';
SELECT post.send(), pg_get_function_arguments('post.send'::regproc);
--> send bigint | pg_get_function_arguments text
--> 1 | n bigint DEFAULT nextval('post.numbers'::regclass), at timestamp with time zone DEFAULT '2029-12-31 15:00:00+00'::timestamp with time zone
SELECT concat_ws(' ', table_name, column_name, sequence_name, left(r.routine_name, 6)) FROM information_schema.routine_table_usage NATURAL JOIN information_schema.routine_column_usage NATURAL JOIN information_schema.routine_sequence_usage JOIN information_schema.routine_routine_usage r USING (specific_name) ORDER BY 1;
--> concat_ws text
--> letters id numbers twice_
--> letters sent numbers twice_
ALTER TABLE post.letters DROP COLUMN spare;
TABLE post.letters;
--> id bigint | sent timestamp with time zone
--> 2 | 2029-12-31 15:00:00+00
ALTER TABLE post.letters DROP COLUMN sent;
--> error 2BP01
ALTER TABLE post.letters ALTER COLUMN id TYPE numeric;
--> error 0A000
DROP SEQUENCE post.numbers;
--> error 2BP01
DROP FUNCTION post.twice;
--> error 2BP01
DROP TABLE post.letters CASCADE;
SELECT proname FROM pg_proc WHERE pronamespace = 'post'::regnamespace;
--> proname name
--> twice
CREATE TABLE post.boxes AS SELECT 3 AS width;
CREATE FUNCTION area(post.boxes) RETURNS int RETURN $1.width * $1.width;
CREATE FUNCTION areas(n bigint = post.twice(1)) RETURNS bigint RETURN (SELECT area(b) + t + u FROM post.boxes b, post.twice(n) t, area(b) u);
SELECT areas();
--> areas bigint
--> 22
