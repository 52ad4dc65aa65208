-- F5: stored functions in PL/pgSQL. First, parameters and results.
CREATE TABLE item (id int PRIMARY KEY, name varchar(10), tags text[]);
INSERT INTO item VALUES (1, 'nut', '{a,b}'), (2, 'bolt', NULL), (3, 'gear', '{}');
--> INSERT 0 3
CREATE FUNCTION names(int, n int, OUT total bigint, INOUT note text) LANGUAGE plpgsql AS $$ <<top>> DECLARE first ALIAS FOR $1; n $1%TYPE := n * 10
  ; BEGIN DECLARE n int := 300; BEGIN names.n := $2 + 1; total := first + names.n + top.n + n; $4 := note || $3; END; END top $$;
SELECT *, names(1, 0, 'x') FROM names(4000, 2, 'sum ');
--> total bigint | note text | names record
--> 4323 | sum 4323 | (302,x302)
CREATE FUNCTION twice(x anyelement) RETURNS anyarray LANGUAGE plpgsql AS $$ DECLARE y x%TYPE := x; r ALIAS FOR $0; BEGIN r[1] := x; r[2] := y; RETURN r; END $$;
SELECT twice(1), twice(name::text), twice(1.50) FROM item WHERE id = 1;
--> twice integer[] | twice text[] | twice numeric[]
--> {1,1} | {nut,nut} | {1.50,1.50}
CREATE FUNCTION fib(n int) RETURNS numeric IMMUTABLE LANGUAGE plpgsql AS $$ BEGIN RETURN CASE WHEN n < 2 THEN n ELSE fib(n - 1) + fib(n - 2) END; END $$;
SELECT fib(7);
--> fib numeric
--> 13
CREATE FUNCTION items(most int) RETURNS SETOF item LANGUAGE plpgsql AS $$ DECLARE r item; BEGIN RETURN NEXT r
  ; RETURN QUERY SELECT * FROM item WHERE id <= most; GET DIAGNOSTICS r.id = ROW_COUNT; r.name := FOUND; RETURN NEXT r
  ; IF most = 0 THEN RETURN; END IF; RETURN QUERY EXECUTE 'UPDATE item SET id = id WHERE id = $1 RETURNING *' USING 3; END $$;
SELECT most, i.* FROM (VALUES (0), (1)) v (most), items(most) i;
--> most integer | id integer | name character varying(10) | tags text[]
--> 0 | 0 | false | NULL
--> 0 | NULL | NULL | NULL
--> 1 | 1 | nut | {a,b}
--> 1 | 1 | true | NULL
--> 1 | 3 | gear | {}
--> 1 | NULL | NULL | NULL
CREATE FUNCTION pairs() RETURNS TABLE (k int, v text) LANGUAGE plpgsql AS $$ BEGIN FOR k, v IN SELECT id, name FROM item LOOP RETURN NEXT; END LOOP; END $$;
SELECT pairs();
--> pairs record
--> (1,nut)
--> (2,bolt)
--> (3,gear)
CREATE FUNCTION loose(q text) RETURNS record LANGUAGE plpgsql AS $$ DECLARE r record; BEGIN EXECUTE q INTO r; RETURN r; END $$;
SELECT * FROM loose('SELECT 1, 2.5') AS (a int, b numeric);
--> a integer | b numeric
--> 1 | 2.5
SELECT * FROM loose('SELECT 1, 2') AS (a int, b bigint);
--> error 42804
CREATE FUNCTION loose_set(q text) RETURNS SETOF record LANGUAGE plpgsql AS $$ BEGIN RETURN QUERY EXECUTE q; END $$;
SELECT * FROM loose_set('VALUES (1), (2)') AS (a int);
--> a integer
--> 1
--> 2
SELECT * FROM loose_set('SELECT 1, 2 WHERE false') AS (a int);
--> error 42804
CREATE FUNCTION endless(n int) RETURNS item LANGUAGE plpgsql AS $$ BEGIN IF n = 1 THEN RETURN n; END IF; END $$;
SELECT endless(0);
--> error 2F005
SELECT endless(1);
--> error 42804
CREATE FUNCTION bad(OUT a int) LANGUAGE plpgsql AS 'BEGIN RETURN 1; END';
--> error 42804
CREATE FUNCTION bad() RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN NEXT 1; END';
--> error 42804
CREATE FUNCTION bad() RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN; END';
--> error 42601
CREATE FUNCTION bad() RETURNS void LANGUAGE plpgsql AS '<<b>> BEGIN LOOP CONTINUE b; END LOOP; END';
--> error 42601
CREATE FUNCTION bad() RETURNS void LANGUAGE plpgsql AS 'BEGIN NULL; EXCEPTION WHEN no_such_thing THEN NULL; END';
--> error 42704
CREATE FUNCTION bad() RETURNS void LANGUAGE plpgsql AS 'DECLARE x no_such_type; BEGIN END';
--> error 42704

-- Control statements.
CREATE FUNCTION flow(OUT s text) LANGUAGE plpgsql AS $$ DECLARE a int; b text; l int[]; BEGIN s := ''
  ; <<rows>> FOR i IN REVERSE 9..1 BY 3 LOOP FOR j IN i..2147483647 LOOP
      BEGIN CONTINUE rows WHEN j > i; EXIT rows WHEN rows.i = 3; s := s || j; EXCEPTION WHEN OTHERS THEN NULL; END; END LOOP; END LOOP rows
  ; s := s || FOUND; FOR i IN 2..1 LOOP END LOOP; s := s || FOUND
  ; <<part>> BEGIN WHILE true LOOP EXIT part; END LOOP; s := 'skipped'; END
  ; FOREACH a, b IN ARRAY ARRAY[(1, 'x'::text), (4, 'y'::text), (NULL::int, 'z'::text)] LOOP
      CASE a + 1 WHEN 1, 2 THEN s := s || b; WHEN 5 THEN s := s || upper(b); ELSE s := s || '?'; END CASE; END LOOP
  ; FOREACH l SLICE 1 IN ARRAY ARRAY[1, 2] LOOP CASE WHEN l[1] > 1 THEN NULL; WHEN l[2] > 1 THEN s := s || l::text; END CASE; END LOOP; END $$;
SELECT flow();
--> flow text
--> 96truefalsexY?{1,2}
DO $$ BEGIN CASE 1 WHEN 2 THEN NULL; END CASE; END $$;
--> error 20000
DO $$ BEGIN FOR i IN 1..2 BY 0 LOOP END LOOP; END $$;
--> error 22023
DO $$ BEGIN ASSERT true; ASSERT NULL, 'no'; EXCEPTION WHEN OTHERS THEN NULL; END $$;
--> error P0004
DO $$ BEGIN SET LOCAL plpgsql.check_asserts = false; ASSERT false; END $$;

-- Assignments change only their target, and evaluate a subscript once.
CREATE SEQUENCE counter;
CREATE FUNCTION parts() RETURNS SETOF text LANGUAGE plpgsql AS $$ DECLARE r item%ROWTYPE; l item[]; j jsonb := '{}'; c regclass := 'item'; BEGIN
  r := '(7,pin,{p})'; l := ARRAY[r, r]; r.tags[3] := 'q'; l[nextval('counter')].tags[1] := 'z'; l[2].id := '8'; j['a']['b'] := '1'
  ; RETURN NEXT r::text; RETURN NEXT l; RETURN NEXT j; RETURN NEXT c; RETURN NEXT currval('counter')
  ; r.tags[1:2] := ARRAY['m', 'n']; INSERT INTO item VALUES (r.*); RETURN NEXT to_json(r.*); DELETE FROM item WHERE item = r; RETURN NEXT FOUND
  ; SELECT nextval('counter') INTO r.id FROM item; RETURN NEXT currval('counter'); END $$;
SELECT * FROM parts() WITH ORDINALITY ORDER BY 2;
--> parts text | ordinality bigint
--> (7,pin,"{p,NULL,q}") | 1
--> {"(7,pin,{z})","(8,pin,{p})"} | 2
--> {"a": {"b": 1}} | 3
--> item | 4
--> 1 | 5
--> {"id":7,"name":"pin","tags":["m","n","q"]} | 6
--> true | 7
--> 2 | 8
CREATE DOMAIN positive AS int NOT NULL CHECK (VALUE > 0);
DO $$ DECLARE a positive := 2; BEGIN FOR i IN 1..2 LOOP a := a - 1; END LOOP; END $$;
--> error 23514
DO $$ DECLARE a positive := 1; BEGIN SELECT a INTO a WHERE false; END $$;
--> error 23502

-- A name that is both a column and a variable.
CREATE FUNCTION by_column(id int) RETURNS bigint LANGUAGE plpgsql AS $$ #variable_conflict use_column
  BEGIN RETURN id + (SELECT sum(id) FROM item); END $$;
CREATE FUNCTION by_variable(id int) RETURNS bigint LANGUAGE plpgsql AS $$ #variable_conflict use_variable
  BEGIN RETURN sum(id) FROM item; END $$;
SELECT by_column(100), by_variable(100);
--> by_column bigint | by_variable bigint
--> 106 | 300
CREATE FUNCTION sorted() RETURNS TABLE (id int) LANGUAGE plpgsql AS $$ BEGIN RETURN QUERY SELECT * FROM (SELECT i.id FROM item i) s ORDER BY id DESC
  ; RETURN QUERY SELECT 9 AS id UNION SELECT 8 ORDER BY id; RETURN QUERY SELECT DISTINCT ON (id) i.id / 2 AS id FROM item i ORDER BY id; END $$;
SELECT ARRAY(SELECT sorted());
--> array integer[]
--> {3,2,1,8,9,0,1}

-- CALL assigns the outputs of a procedure to its arguments.
CREATE PROCEDURE halves(n int, OUT low int, INOUT high int) LANGUAGE plpgsql AS $$ BEGIN low := n / 2; high := high + n - low; END $$;
CREATE FUNCTION halved(OUT a int, OUT l int[]) LANGUAGE plpgsql AS $$ DECLARE b int := 100; BEGIN CALL halves(high => b, low => a, n => 7); l[1] := b::text; END $$;
SELECT * FROM halved();
--> a integer | l integer[]
--> 3 | {104}
DO $$ DECLARE a int; BEGIN CALL halves(1, a, 2); END $$;
--> error 42601

-- An expression follows the types of its variables, the settings and the schema.
CREATE FUNCTION shown(r anyelement) RETURNS text LANGUAGE plpgsql AS $$ BEGIN RETURN to_json(r); END $$;
CREATE FUNCTION zones() RETURNS SETOF text LANGUAGE plpgsql AS $$ DECLARE z text; t timestamptz := '2020-01-01 00:00Z'; BEGIN
  FOREACH z IN ARRAY ARRAY['Asia/Tokyo', 'UTC'] LOOP z := set_config('TimeZone', z, true); RETURN NEXT t; RETURN NEXT extract(hour FROM t); END LOOP; END $$;
CREATE FUNCTION length(varchar) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN 99; END';
CREATE FUNCTION blank() RETURNS text LANGUAGE plpgsql AS $$ DECLARE r item; BEGIN r.id := length('a'::varchar); RETURN r; END $$;
SELECT shown(a), shown(b), blank() FROM (SELECT 1 AS x) a, (SELECT 2 AS y) b;
--> shown text | shown text | blank text
--> {"x":1} | {"y":2} | (99,,)
SELECT zones();
--> zones text
--> 0
--> 2020-01-01 00:00:00+00
--> 2020-01-01 09:00:00+09
--> 9
ALTER TABLE item ADD price numeric;
SELECT blank();
--> blank text
--> (99,,,)

-- An error names its functions and lines.
CREATE FUNCTION fails(n int) RETURNS int LANGUAGE plpgsql AS $$ DECLARE c text; BEGIN
  GET DIAGNOSTICS c = PG_CONTEXT; IF n = 0 THEN
  RAISE check_violation USING DETAIL = c, DATATYPE = 'mine'; END IF; RETURN fails(n - 1); EXCEPTION WHEN OTHERS THEN RAISE; END $$;
CREATE FUNCTION caught(OUT context text, OUT detail text, OUT datatype text) LANGUAGE plpgsql AS $$ BEGIN PERFORM fails(1)
  ; EXCEPTION WHEN check_violation THEN GET STACKED DIAGNOSTICS context = PG_EXCEPTION_CONTEXT, detail = PG_EXCEPTION_DETAIL, datatype = PG_DATATYPE_NAME; END $$;
SELECT * FROM caught();
--> context text | detail text | datatype text
--> 'PL/pgSQL function fails(integer) line 3 at RAISE\nPL/pgSQL function fails(integer) line 3 at RETURN\nSQL statement \"SELECT fails(1)\"\nPL/pgSQL function caught() line 1 at PERFORM' | 'PL/pgSQL function fails(integer) line 2 at GET DIAGNOSTICS\nPL/pgSQL function fails(integer) line 3 at RETURN\nSQL statement \"SELECT fails(1)\"\nPL/pgSQL function caught() line 1 at PERFORM' | mine

-- The variables of a trigger function. TG_ARGV counts from 0.
CREATE TABLE seen (what text);
CREATE FUNCTION watch() RETURNS trigger LANGUAGE plpgsql AS $$ DECLARE args text[] := TG_ARGV; BEGIN
  INSERT INTO seen VALUES (concat_ws(' ', TG_NAME, TG_WHEN, TG_LEVEL, TG_OP, TG_RELID::regclass, TG_TABLE_SCHEMA, TG_TABLE_NAME, TG_NARGS, TG_ARGV, args[0], OLD.id, NEW))
  ; INSERT INTO seen SELECT i || TG_ARGV[i] || (TG_ARGV[i] = ANY (TG_ARGV[1:])) FROM generate_subscripts(TG_ARGV, 1) i
  ; NEW.name := TG_ARGV[array_upper(TG_ARGV, 1)]; RETURN coalesce(NEW, OLD); END $$;
CREATE TRIGGER each_row BEFORE INSERT ON item FOR EACH ROW EXECUTE FUNCTION watch('p', 'q');
CREATE TRIGGER once AFTER INSERT ON item EXECUTE FUNCTION watch();
INSERT INTO item (id) VALUES (4) RETURNING name;
--> name character varying(10)
--> q
SELECT * FROM seen;
--> what text
--> 0pfalse
--> 1qtrue
--> each_row BEFORE ROW INSERT item public item 2 [0:1]={p,q} p (4,,,)
--> once AFTER STATEMENT INSERT item public item 0
-- An untyped record keeps its fields on its way from one routine to another.
CREATE FUNCTION untyped(n int) RETURNS record LANGUAGE plpgsql AS $$ DECLARE r record; BEGIN IF n = 1 THEN SELECT 1 AS a, 'x y'::text AS b INTO r
  ; ELSIF n = 2 THEN SELECT ROW(2.50, 'pg_class'::regclass) AS c INTO r; END IF; RETURN r; END $$;
CREATE FUNCTION passed_on(n int) RETURNS record LANGUAGE plpgsql AS 'BEGIN RETURN untyped((SELECT n)); END';
CREATE FUNCTION selected(n int) RETURNS record LANGUAGE sql AS 'SELECT passed_on(n)';
CREATE FUNCTION received(n int) RETURNS text LANGUAGE plpgsql AS 'DECLARE r record; BEGIN r := selected(n); RETURN to_json(r); END';
SELECT n, selected(n)::text FROM generate_series(0, 2) n;
--> n integer | selected text
--> 0 | NULL
--> 1 | (1,"x y")
--> 2 | ("(2.50,pg_class)")
SELECT n, received(n) FROM generate_series(0, 2) n;
--> n integer | received text
--> 0 | NULL
--> 1 | {"a":1,"b":"x y"}
--> 2 | {"c":{"f1":2.50,"f2":"pg_class"}}
SELECT * FROM selected(1) AS one (a int, b text), selected(0) AS nothing (c int);
--> a integer | b text | c integer
--> 1 | x y | NULL
SELECT * FROM passed_on(1) AS one (a int, b int);
--> error 42804
-- An array that is changed in place shares nothing with its earlier values.
CREATE FUNCTION overwritten(a int[]) RETURNS int LANGUAGE plpgsql AS 'BEGIN a[1] := 0; RETURN a[1]; END';
CREATE FUNCTION copies() RETURNS SETOF text LANGUAGE plpgsql AS $$ DECLARE a int[] := '{1}'; b int[]; n int; d numeric(2, 1)[]; BEGIN a[2] := a[1] + 1
  ; b := a; a[1] := 3; RETURN NEXT b; b := coalesce(a, b); a := a || 4; RETURN NEXT b; b := a || 5; a[5] := overwritten(a); RETURN NEXT b
  ; FOREACH n IN ARRAY a LOOP a[2] := 6; RETURN NEXT n; END LOOP
  ; FOR i IN 7..8 LOOP a[1] := i; RETURN QUERY SELECT g::text FROM generate_series(7, 8) g WHERE g = ANY (a); END LOOP
  ; a := b; a[1] := 9; RETURN NEXT b; d[1] := 1.26; d := array_append(d, 2.26); RETURN NEXT d
  ; BEGIN d := d || 10.0; EXCEPTION WHEN numeric_value_out_of_range THEN RETURN NEXT d; END; END $$;
SELECT string_agg(c, ' ') FROM generate_series(1, 2) g, LATERAL (SELECT copies() AS c, g) s GROUP BY s.g;
--> string_agg text
--> {1,2} {3,2} {3,2,4,5} 3 2 4 0 7 8 {3,2,4,5} {1.3,2.3} {1.3,2.3}
--> {1,2} {3,2} {3,2,4,5} 3 2 4 0 7 8 {3,2,4,5} {1.3,2.3} {1.3,2.3}
-- Only a variable with fields hides a table of the same name.
CREATE DOMAIN item_id AS int;
CREATE FUNCTION name_of(item item_id) RETURNS text LANGUAGE plpgsql AS 'BEGIN RETURN (SELECT item.name || count(item.*) FROM item WHERE item.id = $1 GROUP BY item.name); END';
SELECT name_of(2);
--> name_of text
--> bolt1
DO 'DECLARE item item_id; BEGIN PERFORM item.id; END';
--> error 42P01
-- A long text is extended in place.
CREATE FUNCTION extended(tail text) RETURNS text LANGUAGE plpgsql AS $$ DECLARE s text := repeat('x', 2000); t varchar(2001) := s; u text
  ; BEGIN FOR i IN 1..20 LOOP u := s; s := s || length(s) || tail; END LOOP; t := t || tail; RETURN md5(s || t || u); END $$;
SELECT extended('a'), extended('€'), extended(NULL);
--> extended text | extended text | extended text
--> 9d2d72897655d49b436df8b8225834ca | c6c3f2e44e03100ceff11c8d6e6b3156 | NULL
SELECT extended('ab');
--> error 22001
-- An argument in ORDER BY is a constant.
CREATE FUNCTION ordered(int) RETURNS SETOF int LANGUAGE sql AS 'SELECT g FROM generate_series(1, 2) g ORDER BY $1, g DESC';
SELECT ARRAY(SELECT ordered(1));
--> array integer[]
--> {2,1}
-- Appending checks a domain.
CREATE DOMAIN one_number AS int[] CHECK (cardinality(VALUE) < 2);
DO $$ DECLARE a one_number := '{1}'; BEGIN a := a || 2; END $$;
--> error 23514
DO $$ DECLARE a one_number := '{1}'; BEGIN a[2] := 2; END $$;
--> error 23514
-- An expression finds a field again after its record has changed its type.
CREATE FUNCTION moved_field() RETURNS int LANGUAGE plpgsql AS $$ DECLARE r record; other record; n int := 0; BEGIN SELECT 1 AS a, 20 AS b INTO r
  ; SELECT 300 AS b, 4000 AS a INTO other; FOR i IN 1..2 LOOP n := n + r.a; r := other; END LOOP; RETURN n; END $$;
SELECT moved_field() FROM generate_series(1, 3);
--> moved_field integer
--> 4001
--> 4001
--> 4001
-- An untyped record can be converted to JSON.
CREATE FUNCTION stamps() RETURNS SETOF record LANGUAGE sql AS $$ SELECT g, timestamptz '2020-01-01 00:00Z' AS at FROM generate_series(1, 2) g $$;
CREATE VIEW as_json AS SELECT n, to_json(untyped(n)), row_to_json(selected(n)), to_jsonb(passed_on(n)) FROM generate_series(0, 2) n;
TABLE as_json;
--> n integer | to_json json | row_to_json json | to_jsonb jsonb
--> 0 | NULL | NULL | NULL
--> 1 | {"a":1,"b":"x y"} | {"a":1,"b":"x y"} | {"a": 1, "b": "x y"}
--> 2 | {"c":{"f1":2.50,"f2":"pg_class"}} | {"c":{"f1":2.50,"f2":"pg_class"}} | {"c": {"f1": 2.50, "f2": "pg_class"}}
SELECT pg_get_viewdef('as_json') ~ 'row_to_json\(selected\(n.n\)\)' AS is_printed;
--> is_printed boolean
--> t
SET TIME ZONE 'Europe/Berlin';
SELECT row_to_json(stamps());
--> row_to_json json
--> {"g":1,"at":"2020-01-01T01:00:00+01:00"}
--> {"g":2,"at":"2020-01-01T01:00:00+01:00"}
RESET TIME ZONE;

-- Short integer arithmetic keeps its NULLs, ranges and casts.
CREATE FUNCTION mixed_sum(a int, b bigint, c int) RETURNS bigint LANGUAGE plpgsql AS $$ BEGIN RETURN c + a * a - b + 1; END $$;
SELECT mixed_sum(3, 4, 5), mixed_sum(1, NULL, 1), mixed_sum(1, 1, NULL), mixed_sum(1, -9007199254740993, 1);
--> mixed_sum bigint | mixed_sum bigint | mixed_sum bigint | mixed_sum bigint
--> 11 | NULL | NULL | 9007199254740996
SELECT mixed_sum(100000, 1, NULL);
--> error 22003
SELECT mixed_sum(1, -9223372036854775807, 1);
--> error 22003
CREATE FUNCTION narrowed(a bigint) RETURNS int LANGUAGE plpgsql AS $$ BEGIN RETURN a::int - 5; END $$;
SELECT narrowed(2147483649);
--> error 22003
-- The only field of an untyped record keeps its name.
CREATE FUNCTION one_field(n int) RETURNS record LANGUAGE sql AS 'SELECT n + 1 AS next';
CREATE FUNCTION read_field() RETURNS int LANGUAGE plpgsql AS 'DECLARE r record := one_field(2); BEGIN RETURN r.next; END';
SELECT to_json(one_field(1));
--> to_json json
--> {"next":2}
SELECT read_field();
--> read_field integer
--> 3
-- Untyped records get the line breaks of other rows in JSON.
CREATE FUNCTION with_commas() RETURNS record LANGUAGE sql AS $$ SELECT 'a",[' AS "x,", ARRAY[1, 2] AS y, ROW(3, 4) AS z $$;
SELECT row_to_json(with_commas(), pretty) FROM (VALUES (true), (false), (NULL)) v (pretty);
--> row_to_json json
--> '{\"x,\":\"a\\\",[\",\n \"y\":[1,2],\n \"z\":{\"f1\":3,\"f2\":4}}'
--> NULL
--> {"x,":"a\",[","y":[1,2],"z":{"f1":3,"f2":4}}
SELECT row_to_json(with_commas(), 1);
--> error 42883
SELECT json_agg(untyped(n) ORDER BY n DESC), jsonb_agg(selected(n)), json_agg(to_json(untyped(n))) FROM generate_series(0, 2) n;
--> json_agg json | jsonb_agg jsonb | json_agg json
--> '[{\"c\":{\"f1\":2.50,\"f2\":\"pg_class\"}}, \n {\"a\":1,\"b\":\"x y\"}, null]' | [null, {"a": 1, "b": "x y"}, {"c": {"f1": 2.50, "f2": "pg_class"}}] | [null, {"a":1,"b":"x y"}, {"c":{"f1":2.50,"f2":"pg_class"}}]
