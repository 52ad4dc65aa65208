-- CREATE AGGREGATE.
CREATE TABLE t (id int PRIMARY KEY, g text, n int, tags text[]);
INSERT INTO t VALUES (1, 'a', NULL, '{x}'), (2, 'a', 3, '{y,z}'), (3, 'a', 2, NULL), (4, 'b', 5, '{}'), (5, 'b', 5, '{x}'), (6, 'c', NULL, NULL);
--> INSERT 0 6
CREATE FUNCTION times(numeric, numeric) RETURNS numeric LANGUAGE sql IMMUTABLE STRICT AS 'SELECT $1 * $2';
CREATE AGGREGATE product(numeric) (SFUNC = times, STYPE = numeric, COMBINEFUNC = times, PARALLEL = SAFE);
CREATE FUNCTION keep_first(anyelement, anyelement) RETURNS anyelement LANGUAGE sql IMMUTABLE STRICT AS 'SELECT $1';
CREATE AGGREGATE first (SFUNC = public.keep_first, BASETYPE = anyelement, STYPE = anyelement);
CREATE AGGREGATE all_of(anycompatiblearray) (SFUNC = array_cat, STYPE = anycompatiblearray, INITCOND = '{}');
CREATE FUNCTION middle(numeric[]) RETURNS numeric LANGUAGE sql IMMUTABLE AS 'SELECT avg(v) FROM (SELECT v FROM unnest($1) v WHERE v IS NOT NULL ORDER BY 1 LIMIT 2) s';
CREATE AGGREGATE median(numeric) (SFUNC = array_append, STYPE = numeric[], FINALFUNC = middle, INITCOND = '{}');
CREATE TYPE tally AS (total int, nulls int);
CREATE FUNCTION weigh(s tally, v int, w int) RETURNS tally LANGUAGE plpgsql AS $$ BEGIN IF v IS NULL THEN s.nulls := s.nulls + 1; ELSE s.total := s.total + v * w; END IF; RETURN s; END $$;
CREATE AGGREGATE weighted(value int, weight int) (SFUNC = weigh, STYPE = tally, INITCOND = '(0,0)');
SELECT g, product(n), first(n ORDER BY id), first(g || id ORDER BY id DESC), all_of(tags ORDER BY id), round(median(n), 1), weighted(n, id)::text FROM t GROUP BY g;
--> g text | product numeric | first integer | first text | all_of text[] | round numeric | weighted text
--> a | 6 | 3 | a3 | {x,y,z} | 2.5 | (12,1)
--> b | 25 | 5 | b5 | {x} | 5.0 | (45,0)
--> c | NULL | NULL | c6 | {} | NULL | (0,1)
SELECT product(n), first(n), all_of(tags), median(n), weighted(n, id)::text FROM t WHERE false;
--> product numeric | first integer | all_of text[] | median numeric | weighted text
--> NULL | NULL | {} | NULL | (0,0)
SELECT product(DISTINCT n), product(n) FILTER (WHERE id > 2), all_of(DISTINCT tags), (weighted(DISTINCT n, 2)).total FROM t;
--> product numeric | product numeric | all_of text[] | total integer
--> 30 | 50 | {x,y,z} | 20
SELECT g FROM t GROUP BY ROLLUP (g) HAVING product(n) > 5 ORDER BY product(n) DESC;
--> g text
--> NULL
--> b
--> a
SELECT id, product(n) OVER (ORDER BY id), first(n) OVER (PARTITION BY g ORDER BY id DESC), round(median(n) FILTER (WHERE id <> 3) OVER (ORDER BY id ROWS 1 PRECEDING), 1) FROM t;
--> id integer | product numeric | first integer | round numeric
--> 1 | NULL | 2 | NULL
--> 2 | 3 | 2 | 3.0
--> 3 | 6 | 2 | 3.0
--> 4 | 30 | 5 | 5.0
--> 5 | 150 | 5 | 5.0
--> 6 | 150 | NULL | 5.0
SELECT g, product(sum(n)) OVER (ORDER BY g), (SELECT product(t.n)) FROM t GROUP BY g;
--> g text | product numeric | product numeric
--> a | 5 | 6
--> b | 50 | 25
--> c | 50 | NULL
SELECT product(product(n)) FROM t;
--> error 42803
SELECT id FROM t WHERE product(n) > 1;
--> error 42803
SELECT id, product(n) FROM t;
--> error 42803
SELECT * FROM product(2);
--> error 42803
SELECT product(g) FROM t;
--> error 42883

-- An overload of a built-in aggregate, and a final function that needs the type of the input.
CREATE FUNCTION later(uuid, uuid) RETURNS uuid LANGUAGE sql STRICT RETURN greatest($1, $2);
CREATE AGGREGATE max(uuid) (SFUNC = later, STYPE = uuid, SORTOP = >);
SELECT max(md5(id::text)::uuid), max(n) FROM t;
--> max uuid | max integer
--> eccbc87e-4b5c-e2fe-2830-8fd9f2a7baf3 | 5
SELECT id, max(n) OVER (ORDER BY id) FROM t;
--> id integer | max integer
--> 1 | NULL
--> 2 | 3
--> 3 | 3
--> 4 | 5
--> 5 | 5
--> 6 | 5
CREATE FUNCTION count_up(int, anyelement) RETURNS int LANGUAGE sql AS 'SELECT $1 + 1';
CREATE FUNCTION with_type(int, anyelement) RETURNS text LANGUAGE sql AS 'SELECT $1 || pg_typeof($2)::text';
CREATE AGGREGATE counted(anyelement) (SFUNC = count_up, STYPE = int, INITCOND = 0, FINALFUNC = with_type, FINALFUNC_EXTRA);
SELECT counted(g), counted(n) FROM t;
--> counted text | counted text
--> 6text | 6integer

CREATE AGGREGATE bad(int) (SFUNC = missing, STYPE = int);
--> error 42883
CREATE AGGREGATE bad(int) (SFUNC = count_up);
--> error 42P13
CREATE AGGREGATE bad(int) (SFUNC = with_type, STYPE = int);
--> error 42804
CREATE AGGREGATE bad(int) (SFUNC = count_up, STYPE = int, INITCOND = 'x');
--> error 22P02
CREATE AGGREGATE bad(int) (SFUNC = array_append, STYPE = anyarray);
--> error 42P13
CREATE AGGREGATE product(numeric) (SFUNC = times, STYPE = numeric);
--> error 42723
CREATE AGGREGATE bad(*) (SFUNC = abs, STYPE = int, INITCOND = 1);
--> refused
CREATE AGGREGATE bad(int ORDER BY int) (SFUNC = count_up, STYPE = int);
--> refused
CREATE OR REPLACE FUNCTION product(numeric) RETURNS numeric RETURN 1;
--> error 42809
DROP FUNCTION product(numeric);
--> error 42809
ALTER FUNCTION product(numeric) STRICT;
--> error 42809
DROP AGGREGATE times(numeric, numeric);
--> error 42809

CREATE VIEW v AS SELECT g, product(DISTINCT n) FILTER (WHERE id > 1) AS p, first(id ORDER BY id DESC) AS f, product(min(n)) OVER (ORDER BY g) AS w FROM t GROUP BY g;
CREATE OR REPLACE AGGREGATE product(numeric) (SFUNC = times, STYPE = numeric, INITCOND = 10);
ALTER AGGREGATE product(numeric) RENAME TO prod;
ALTER FUNCTION times RENAME TO multiply;
COMMENT ON AGGREGATE prod(numeric) IS 'times ten';
SELECT * FROM v;
--> g text | p numeric | f integer | w numeric
--> a | 60 | 3 | 20
--> b | 50 | 5 | 100
--> c | 10 | 6 | 100
SELECT pg_get_viewdef('v');
--> pg_get_viewdef text
--> ' SELECT t.g,\n    prod(DISTINCT (t.n)::numeric) FILTER (WHERE (t.id > 1)) AS p,\n    first(t.id ORDER BY t.id DESC) AS f,\n    prod((min(t.n))::numeric) OVER (ORDER BY t.g) AS w\n   FROM t\n  GROUP BY t.g;'
SELECT proname, prokind, prorettype::regtype, pg_get_function_arguments(oid), aggtransfn, aggfinalfn, aggfinalextra, aggtranstype::regtype, agginitval, obj_description(oid, 'pg_proc') FROM pg_proc JOIN pg_aggregate ON aggfnoid = oid WHERE pronamespace = 'public'::regnamespace;
--> proname name | prokind "char" | prorettype regtype | pg_get_function_arguments text | aggtransfn regproc | aggfinalfn regproc | aggfinalextra boolean | aggtranstype regtype | agginitval text | obj_description text
--> all_of | a | anycompatiblearray | anycompatiblearray | array_cat | - | f | anycompatiblearray | {} | NULL
--> counted | a | text | anyelement | count_up | with_type | t | integer | 0 | NULL
--> first | a | anyelement | anyelement | keep_first | - | f | anyelement | NULL | NULL
--> max | a | uuid | uuid | later | - | f | uuid | NULL | NULL
--> median | a | numeric | numeric | array_append | middle | f | numeric[] | {} | NULL
--> prod | a | numeric | numeric | multiply | - | f | numeric | 10 | times ten
--> weighted | a | tally | value integer, weight integer | weigh | - | f | tally | (0,0) | NULL
DROP AGGREGATE prod(numeric);
--> error 2BP01
DROP FUNCTION multiply;
--> error 2BP01
DROP FUNCTION multiply CASCADE;
SELECT * FROM v;
--> error 42P01
DROP TYPE tally CASCADE;
DROP AGGREGATE IF EXISTS weighted(int, int), first(anyelement);
SELECT proname FROM pg_proc WHERE prokind = 'a' AND pronamespace = 'public'::regnamespace;
--> proname name
--> all_of
--> counted
--> max
--> median
