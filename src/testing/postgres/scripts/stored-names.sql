-- Unquoted bodies keep their meaning through changes that would give their text another one.
CREATE SCHEMA s;
SET search_path = s;
CREATE TYPE mood AS ENUM ('sad', 'fine');
CREATE TYPE pair AS (gone int, a int, m mood);
CREATE TABLE t (unused int, a int, c int);
CREATE TABLE u (a int, x int);
CREATE TABLE w (id int PRIMARY KEY, v text, list int[], m mood DEFAULT 'fine');
CREATE UNIQUE INDEX folded ON w (lower(v)) WHERE id > 0;
CREATE SEQUENCE counter;
INSERT INTO t VALUES (0, 1, 2);
--> INSERT 0 1
INSERT INTO u VALUES (1, 3);
--> INSERT 0 1
CREATE FUNCTION all_t() RETURNS SETOF t LANGUAGE plpgsql AS 'BEGIN RETURN NEXT first_t(); END';
CREATE FUNCTION first_t() RETURNS t RETURN (SELECT t FROM t);
CREATE FUNCTION g(int) RETURNS int RETURN 1;
CREATE FUNCTION g(text) RETURNS int RETURN 2;
CREATE FUNCTION total(r t, p pair = ROW(0, 5, 'sad')) RETURNS int RETURN p.a + r.c + a(p) + (total.p).a;
CREATE FUNCTION hidden(n int) RETURNS text RETURN concat_ws(' ', (SELECT n FROM t), (SELECT n FROM all_t()), (SELECT hidden.n FROM u), (SELECT (SELECT x FROM t) FROM u), (SELECT (SELECT a FROM all_t()) FROM u), (SELECT $1 FROM u hidden));
CREATE FUNCTION joined() RETURNS text RETURN concat_ws(' ', (SELECT x FROM t NATURAL JOIN u), (SELECT a FROM t JOIN u USING (a)), (SELECT to_json(q) FROM (TABLE u) q), (SELECT s.t.a FROM t), (SELECT t.total + (t).total FROM t), (SELECT g FROM g(1)), g('1'), abs(-5), (SELECT last_value FROM counter));
CREATE FUNCTION starred(r u) RETURNS json BEGIN ATOMIC SELECT to_json(q) FROM (SELECT r.*, c AS k FROM t ORDER BY a FOR UPDATE OF t SKIP LOCKED) q; END;
CREATE FUNCTION constants(r regnamespace = 's') RETURNS text RETURN concat_ws(' ', r, 's.t', '{t,NULL,folded,pg_class}'::regclass[], '{mood,int}'::regtype[], '{sad}'::_mood, coalesce(NULL::mood, 'sad'), ROW(1, 2, 'sad')::pair);
CREATE FUNCTION writes(n int) RETURNS text BEGIN ATOMIC DELETE FROM w USING u WHERE id <> n + x; INSERT INTO w VALUES (1, 'a', '{1}', 'sad'), (2, 'b', NULL, DEFAULT); INSERT INTO w SELECT x, lower('C') FROM u; INSERT INTO w AS o (id, v, list[1]) VALUES (4, 'A', n) ON CONFLICT (lower(v)) WHERE id > 0 DO UPDATE SET list[2] = excluded.list[1], list[3] = o.id WHERE o.v <> excluded.v; UPDATE w SET (v, m) = (SELECT v || n, 'sad'::mood) WHERE id = 2; WITH old AS (UPDATE w SET m = DEFAULT, v = v || c FROM t WHERE id = a RETURNING w.*) SELECT concat(to_json(old), (SELECT json_agg(w ORDER BY id) FROM w)) FROM old; END;
CREATE VIEW results AS SELECT hidden(7), joined(), (SELECT starred(u) FROM u), constants(), writes(8);
TABLE results;
--> hidden text | joined text | starred json | constants text | writes text
--> 7 7 7 3 1 7 | 3 1 {"a":1,"x":3} 1 34 1 2 5 1 | {"a":1,"x":3,"k":2} | s s.t {t,NULL,folded,pg_class} {mood,integer} {sad} sad (1,2,sad) | '{\"id\":1,\"v\":\"a2\",\"list\":[1,8,1],\"m\":\"fine\"}[{\"id\":1,\"v\":\"a\",\"list\":[1,8,1],\"m\":\"sad\"}, \n {\"id\":2,\"v\":\"b8\",\"list\":null,\"m\":\"sad\"}, \n {\"id\":3,\"v\":\"c\",\"list\":null,\"m\":\"fine\"}]'
ALTER TYPE pair RENAME ATTRIBUTE a TO z;
ALTER TYPE pair DROP ATTRIBUTE gone, ADD ATTRIBUTE a int;
ALTER TABLE t RENAME c TO z;
ALTER TABLE t RENAME a TO c;
ALTER TABLE t DROP unused, ADD n int, ADD x int, ADD total int;
ALTER TABLE u RENAME x TO y;
ALTER TABLE u ADD n int;
ALTER TABLE w RENAME v TO n;
ALTER TABLE w RENAME id TO v;
ALTER TABLE w ADD id int DEFAULT 9;
ALTER TABLE t RENAME TO q;
ALTER TABLE w RENAME TO t;
ALTER TYPE mood RENAME VALUE 'sad' TO 'so, so';
ALTER TYPE mood RENAME TO feeling;
ALTER SEQUENCE counter RENAME TO w;
ALTER FUNCTION g(int) RENAME TO abs;
ALTER FUNCTION hidden RENAME TO shown;
ALTER SCHEMA s RENAME TO own;
SET search_path = own;
TABLE results;
--> hidden text | joined text | starred json | constants text | writes text
--> 7 7 7 3 1 7 | 3 1 {"a":1,"x":3} 1 34 1 2 5 1 | {"a":1,"x":3,"k":2} | own s.t {q,NULL,folded,pg_class} {feeling,integer} {"so, so"} so, so (2,"so, so",) | '{\"id\":1,\"v\":\"a2\",\"list\":[1,8,1],\"m\":\"fine\"}[{\"v\":1,\"n\":\"a\",\"list\":[1,8,1],\"m\":\"so, so\",\"id\":9}, \n {\"v\":2,\"n\":\"b8\",\"list\":null,\"m\":\"so, so\",\"id\":9}, \n {\"v\":3,\"n\":\"c\",\"list\":null,\"m\":\"fine\",\"id\":9}]'
-- The printed definitions mean the same.
SELECT pg_get_function_sqlbody('writes'::regproc);
--> pg_get_function_sqlbody text
--> 'BEGIN ATOMIC\n DELETE FROM t\n    USING u\n   WHERE (t.v <> (writes.n + u.y));\n INSERT INTO t (v, n, list, m) VALUES (1,'a'::text,'{1}'::integer[],'so, so'::feeling), (2,'b'::text,NULL::integer[],DEFAULT);\n INSERT INTO t (v, n)  SELECT u.y AS x,\n             lower('C'::text) AS lower\n            FROM u;\n INSERT INTO t AS o (v, n, list[1])\n   VALUES (4, 'A'::text, writes.n) ON CONFLICT(lower(n))\n   WHERE (v > 0) DO UPDATE SET list[2] = excluded.list[1], list[3] = o.v\n   WHERE (o.n <> excluded.n);\n UPDATE t SET (n, m) = ( SELECT (t.n || writes.n),\n             'so, so'::feeling AS mood)\n   WHERE (t.v = 2);\n WITH old AS (\n          UPDATE t SET m = DEFAULT, n = (t.n || q.z)\n            FROM q\n           WHERE (t.v = q.c)\n           RETURNING t.v AS id,\n             t.n AS v,\n             t.list,\n             t.m\n         )\n  SELECT concat(to_json(old.*), ( SELECT json_agg(t.* ORDER BY t.v) AS json_agg\n            FROM t)) AS concat\n    FROM old;\nEND'
DO $$ DECLARE made text; BEGIN FOR made IN SELECT pg_get_functiondef(oid) FROM pg_proc WHERE pronamespace = 'own'::regnamespace LOOP EXECUTE made; END LOOP; END $$;
TABLE results;
--> hidden text | joined text | starred json | constants text | writes text
--> 7 7 7 3 1 7 | 3 1 {"a":1,"x":3} 1 34 1 2 5 1 | {"a":1,"x":3,"k":2} | own s.t {q,NULL,folded,pg_class} {feeling,integer} {"so, so"} so, so (2,"so, so",) | '{\"id\":1,\"v\":\"a2\",\"list\":[1,8,1],\"m\":\"fine\"}[{\"v\":1,\"n\":\"a\",\"list\":[1,8,1],\"m\":\"so, so\",\"id\":9}, \n {\"v\":2,\"n\":\"b8\",\"list\":null,\"m\":\"so, so\",\"id\":9}, \n {\"v\":3,\"n\":\"c\",\"list\":null,\"m\":\"fine\",\"id\":9}]'
ALTER TABLE t DROP list;
--> error 2BP01
ALTER TABLE q DROP z;
--> error 2BP01
ALTER TYPE pair DROP ATTRIBUTE z, ADD ATTRIBUTE z int;
--> error 2BP01
-- Views follow fields, types and labels in the same way.
CREATE TYPE spot AS (x int, y int);
CREATE FUNCTION origin() RETURNS spot RETURN ROW(1, 2)::spot;
CREATE FUNCTION doubled(u) RETURNS int RETURN 2 * $1.y;
CREATE VIEW one_field AS SELECT (origin()).y, '(3,4)'::spot AS fixed, 'fine'::feeling;
CREATE VIEW all_fields AS SELECT (origin()).*, (first_t()).z, u.doubled FROM u;
CREATE VIEW unnested AS SELECT * FROM unnest(ARRAY(SELECT u FROM u));
CREATE VIEW whole AS SELECT u, (SELECT x FROM origin()) FROM u;
ALTER TYPE spot DROP ATTRIBUTE y, ADD ATTRIBUTE y int;
--> error 2BP01
ALTER TYPE spot ALTER ATTRIBUTE y TYPE bigint;
--> error 0A000
ALTER TYPE spot RENAME ATTRIBUTE y TO height;
ALTER TYPE spot ADD ATTRIBUTE y int;
ALTER TYPE spot RENAME TO place;
ALTER TYPE feeling RENAME VALUE 'fine' TO 'good';
ALTER TABLE u RENAME a TO b;
ALTER TABLE u ADD doubled int;
SELECT * FROM one_field, all_fields, unnested, whole;
--> y integer | fixed user-defined | feeling user-defined | x integer | y integer | z integer | doubled integer | a integer | y integer | n integer | u user-defined | x integer
--> 2 | (3,4,) | good | 1 | 2 | 2 | 6 | 1 | 3 | NULL | (1,3,,) | 1
DO $$ DECLARE v record; BEGIN FOR v IN SELECT * FROM pg_views WHERE schemaname = 'own' LOOP EXECUTE format('CREATE OR REPLACE VIEW %I AS %s', v.viewname, v.definition); END LOOP; END $$;
SELECT * FROM one_field, all_fields, unnested, whole;
--> y integer | fixed user-defined | feeling user-defined | x integer | y integer | z integer | doubled integer | a integer | y integer | n integer | u user-defined | x integer
--> 2 | (3,4,) | good | 1 | 2 | 2 | 6 | 1 | 3 | NULL | (1,3,,) | 1
SELECT definition FROM pg_views WHERE viewname IN ('one_field', 'all_fields') ORDER BY viewname;
--> definition text
--> ' SELECT (origin()).x AS x,\n    (origin()).height AS y,\n    (first_t()).z AS z,\n    doubled(u.*) AS doubled\n   FROM u;'
--> ' SELECT (origin()).height AS y,\n    '(3,4,)'::place AS fixed,\n    'good'::feeling AS feeling;'
ALTER TYPE place DROP ATTRIBUTE height CASCADE;
SELECT viewname FROM pg_views WHERE schemaname = 'own' ORDER BY 1;
--> viewname name
--> results
--> unnested
--> whole
-- A function can be written as a field of a parameter, and of a row in a trigger's condition.
ALTER FUNCTION doubled RENAME TO twice;
CREATE FUNCTION quadrupled(r u) RETURNS int RETURN 2 * r.twice;
CREATE FUNCTION skip() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
CREATE TRIGGER small BEFORE INSERT ON u FOR EACH ROW WHEN (NEW.twice + (NEW).quadrupled < 10) EXECUTE FUNCTION skip();
ALTER FUNCTION twice RENAME TO doubled;
INSERT INTO u (y) VALUES (1), (2) RETURNING u.quadrupled;
--> quadrupled integer
--> 8
-- The table changes while the body runs, and its arbiter calls a stored function.
CREATE TABLE late (first int, second int, third int);
CREATE FUNCTION parity(int) RETURNS int IMMUTABLE RETURN $1 % 2;
CREATE UNIQUE INDEX ON late (parity(second));
CREATE FUNCTION shrink() RETURNS void LANGUAGE sql AS 'ALTER TABLE late DROP IF EXISTS first';
CREATE FUNCTION running(n int) RETURNS json BEGIN ATOMIC SELECT shrink(); INSERT INTO late (second, third) VALUES (2, 3), (4, 5) ON CONFLICT (parity(second)) DO NOTHING; SELECT to_json(b) FROM (SELECT (a.late).second, n::text FROM (SELECT late FROM late) a) b; END;
SELECT running(1);
--> running json
--> {"second":2,"n":"1"}
-- A printed write names the same columns after an earlier one is dropped.
CREATE TABLE shifted (gone int, a int, b int, c int);
CREATE FUNCTION bump() RETURNS int BEGIN ATOMIC UPDATE shifted SET c = b + 1 WHERE b = 2 RETURNING c; END;
ALTER TABLE shifted DROP gone, ADD d int;
SELECT pg_get_function_sqlbody('bump'::regproc);
--> pg_get_function_sqlbody text
--> 'BEGIN ATOMIC\n UPDATE shifted SET c = (shifted.b + 1)\n   WHERE (shifted.b = 2)\n   RETURNING shifted.c;\nEND'
-- A dump creates a routine before all keys and indexes, except those that pg_depend lists for it.
CREATE TABLE keyed (id int, a int, b int);
CREATE FUNCTION put() RETURNS int BEGIN ATOMIC INSERT INTO keyed VALUES (1) ON CONFLICT (id) DO NOTHING RETURNING id; END;
SELECT put();
--> error 42P10
ALTER TABLE keyed ADD PRIMARY KEY (id), ADD UNIQUE (a);
CREATE INDEX by_b ON keyed (b);
SELECT put();
--> put integer
--> 1
CREATE FUNCTION needs() RETURNS void BEGIN ATOMIC INSERT INTO keyed SELECT * FROM keyed GROUP BY id ON CONFLICT ON CONSTRAINT keyed_a_key DO NOTHING; SELECT 'by_b'::regclass; END;
SELECT DISTINCT coalesce(conname, relname) AS needed FROM pg_depend LEFT JOIN pg_constraint k ON k.oid = refobjid LEFT JOIN pg_class c ON c.oid = refobjid WHERE objid = 'needs'::regproc AND refclassid <> 'pg_namespace'::regclass ORDER BY 1;
--> needed name
--> by_b
--> keyed
--> keyed_a_key
--> keyed_pkey
-- The whole row of a source hides a parameter, as a column does.
CREATE FUNCTION row_first(k int) RETURNS json RETURN (SELECT to_json(k) FROM keyed k WHERE id = $1);
SELECT row_first(1);
--> row_first json
--> {"id":1,"a":null,"b":null}
-- A body that has run follows a label and a constraint, and needs a column that it only assigns.
CREATE FUNCTION again() RETURNS feeling BEGIN ATOMIC INSERT INTO keyed VALUES (1) ON CONFLICT ON CONSTRAINT keyed_pkey DO NOTHING; UPDATE shifted SET d = 1; SELECT 'good'::feeling; END;
SELECT again();
--> again user-defined
--> good
ALTER TYPE feeling RENAME VALUE 'good' TO 'great';
ALTER TABLE keyed RENAME CONSTRAINT keyed_pkey TO keyed_id;
SELECT again();
--> again user-defined
--> great
ALTER TABLE shifted DROP d;
--> error 2BP01
-- A row that is cast by position follows the fields of its type.
CREATE TYPE spot AS (x int, y text);
CREATE TABLE marks (n int, s text, list int[]);
INSERT INTO marks VALUES (1, 'a');
--> INSERT 0 1
CREATE FUNCTION spot_text(spot) RETURNS text RETURN $1::text;
CREATE VIEW spots AS SELECT ROW(q.*)::spot::text AS listed, q::spot::text, q.*::spot::text AS starred, spot_text(q), ARRAY[q]::spot[]::text AS several FROM (SELECT n, s FROM marks) q;
CREATE VIEW no_spot AS SELECT q::spot::text, spot_text(q) FROM marks LEFT JOIN (SELECT n, s FROM marks) q ON false;
CREATE VIEW grouped_spots AS WITH q AS (SELECT n, s FROM marks) SELECT q::spot::text, count(*) FROM q GROUP BY q::spot;
CREATE FUNCTION first_spot() RETURNS text RETURN (SELECT concat(ROW(q.*)::spot, q::spot, spot_text(q)) FROM (SELECT n, s FROM marks) q);
CREATE FUNCTION same_spot(p spot) RETURNS text RETURN ROW(p.*)::spot::text;
CREATE VIEW computed_spot AS SELECT r::spot FROM (SELECT ROW(n, s) AS r FROM marks) q;
--> error 42846
ALTER TYPE spot ADD ATTRIBUTE z date;
SELECT *, first_spot(), same_spot('(1,b,2020-01-01)') FROM spots, no_spot, grouped_spots;
--> listed text | q text | starred text | spot_text text | several text | q text | spot_text text | q text | count bigint | first_spot text | same_spot text
--> (1,a,) | (1,a,) | (1,a,) | (1,a,) | {"(1,a,)"} | (,,) | (,,) | (1,a,) | 1 | (1,a,)(1,a,)(1,a,) | (1,b,)
DROP FUNCTION same_spot;
ALTER TYPE spot DROP ATTRIBUTE x;
SELECT *, first_spot() FROM spots, no_spot, grouped_spots;
--> listed text | q text | starred text | spot_text text | several text | q text | spot_text text | q text | count bigint | first_spot text
--> (a,) | (a,) | (a,) | (a,) | {"(a,)"} | (,) | (,) | (a,) | 1 | (a,)(a,)(a,)
CREATE PROCEDURE add_marks() BEGIN ATOMIC INSERT INTO marks (list[1], s, list[2]) SELECT n, s, n + 1 FROM marks; END;
ALTER TABLE marks RENAME list TO numbers;
SELECT pg_get_function_sqlbody('add_marks'::regproc);
--> pg_get_function_sqlbody text
--> 'BEGIN ATOMIC\n INSERT INTO marks (numbers[1], s, numbers[2])  SELECT marks_1.n,\n             marks_1.s,\n             (marks_1.n + 1)\n            FROM marks marks_1;\nEND'
-- The key of an index is named like a result column.
CREATE INDEX ON marks ((numbers[1]), (CASE WHEN n > 0 THEN 1 END), ((n + 1)::bigint), (n::text::int), (n + 1));
CREATE INDEX ON marks ((CASE WHEN n > 0 THEN 1 ELSE n END), (ARRAY[n]::bigint[]), trim(s), coalesce(n, 0), (s COLLATE "C"));
SELECT indexname FROM pg_indexes WHERE tablename = 'marks' ORDER BY 1;
--> indexname name
--> marks_n_array_btrim_coalesce_s_idx
--> marks_numbers_case_int8_n_expr_idx

-- A function that returns too few columns since its table gained one must not fail the restore of a dump.
CREATE TABLE grown (a int, b int);
CREATE FUNCTION grown_rows() RETURNS SETOF grown BEGIN ATOMIC SELECT a FROM grown; END;
--> error 42P13
SET check_function_bodies = off;
CREATE FUNCTION grown_rows() RETURNS SETOF grown BEGIN ATOMIC SELECT a FROM grown; END;
RESET check_function_bodies;
SELECT grown_rows();
--> error 42P13
