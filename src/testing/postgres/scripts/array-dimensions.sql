-- P4: arrays with several dimensions. Input and output.
SELECT '{{1,2},{3,NULL}}'::int[] a, ' { { "a b" } , {NULL}, {"null"} } '::text[] b, '{{{{{{1}}}}}}'::int[] c, '[1:2][1]={{1},{2}}'::int[] e;
--> a integer[] | b text[] | c integer[] | e integer[]
--> {{1,2},{3,NULL}} | {{"a b"},{NULL},{"null"}} | {{{{{{1}}}}}} | {{1},{2}}
SELECT '{{},{}}'::int[];
--> error 22P02
SELECT '{{1,2},{3}}'::int[];
--> error 22P02
SELECT '{{1},2}'::int[];
--> error 22P02
SELECT '{1,{2}}'::int[];
--> error 22P02
SELECT '{{1},{2}'::int[];
--> error 22P02
SELECT '{{1}{2}}'::int[];
--> error 22P02
SELECT '{{1},{}}'::int[];
--> error 22P02
SELECT '[1:2][1:2]={{1},{2}}'::int[];
--> error 22P02
SELECT '[1:2]={{1},{2}}'::int[];
--> error 22P02
SELECT '{{{{{{{1}}}}}}}'::int[];
--> error 54000
SELECT '[1:1][0:0]={{1}}'::int[];
--> refused
SELECT '{{1.26},{2}}'::numeric(3,1)[] a, '{{abc},{d}}'::varchar(2)[] b, '{{1},{2}}'::int[]::text[]::bigint[] c, '{{pg_class},{pg_type}}'::regclass[] d, '{{1}}'::int[]::text e, '{{1},{0}}'::bit(2)[] f, '{{a},{b}}'::char(2)[] g;
--> a numeric(3,1)[] | b character varying(2)[] | c bigint[] | d regclass[] | e text | f bit(2)[] | g character(2)[]
--> {{1.3},{2.0}} | {{ab},{d}} | {{1},{2}} | {{pg_class},{pg_type}} | {{1}} | {{10},{00}} | {{"a "},{"b "}}
SELECT ROW('{{1},{2}}'::int[]) a, ARRAY[[ROW(1, 'a')], [ROW(2, 'b c')]] b;
--> a record | b record[]
--> ("{{1},{2}}") | {{"(1,a)"},{"(2,\"b c\")"}}
-- Constructors.
SELECT ARRAY[[1, 2], [3, 4]] a, ARRAY[ARRAY[1], ARRAY[2.5]] b, ARRAY['{1}'::int[], '{2}'] c, ARRAY[[[1]], [[2]]] d, ARRAY[['1'], [2]]::int[] e, ARRAY[[]]::int[] f, ARRAY[NULL::int[], '{}'] g;
--> a integer[] | b numeric[] | c integer[] | d integer[] | e integer[] | f integer[] | g integer[]
--> {{1,2},{3,4}} | {{1},{2.5}} | {{1},{2}} | {{{1}},{{2}}} | {{1},{2}} | {} | {}
SELECT ARRAY[[1, 2], [3]];
--> error 2202E
SELECT ARRAY[ARRAY[1], NULL];
--> error 2202E
SELECT ARRAY[ARRAY[1], 2];
--> error 42804
SELECT ARRAY[[[[[[[1]]]]]]];
--> error 54000
SELECT ARRAY(SELECT ARRAY[n, n + 1] FROM generate_series(1, 3) n) a, ARRAY(SELECT ARRAY[1] WHERE false) b;
--> a integer[] | b integer[]
--> {{1,2},{2,3},{3,4}} | {}
SELECT array_agg(ARRAY[n::text::bytea, NULL] ORDER BY n DESC) a, array_agg(DISTINCT ARRAY[[n % 2]]) b FROM generate_series(1, 3) n;
--> a bytea[] | b integer[]
--> {{"\\x33",NULL},{"\\x32",NULL},{"\\x31",NULL}} | {{{0}},{{1}}}
SELECT array_agg(ARRAY[n]) OVER (ORDER BY n) FROM generate_series(1, 2) n;
--> array_agg integer[]
--> {{1}}
--> {{1},{2}}
SELECT array_agg(a) FROM (VALUES ('{1}'::int[]), (NULL)) t (a);
--> error 22004
SELECT array_agg(a) FROM (VALUES ('{}'::int[])) t (a);
--> error 2202E
SELECT array_agg(a) FROM (VALUES ('{1}'::int[]), ('{1,2}')) t (a);
--> error 2202E
SELECT array_fill(7, '{2,3}') a, array_fill(7, '{2,0}') b, array_fill(7, '{1,1}', '{1,1}') c;
--> a integer[] | b integer[] | c integer[]
--> {{7,7,7},{7,7,7}} | {} | {{7}}
SELECT array_fill(7, '{2,3}', '{1}');
--> error 2202E
SELECT array_fill(7, '{{2}}');
--> error 2202E
SELECT array_fill(7, '{100000,100000,100000}');
--> error 54000
SELECT array_fill(7, '{-1,-1}');
--> error 54000
-- Columns, subscripts and slices.
CREATE TABLE grids (id int PRIMARY KEY, a int[][] DEFAULT '{{0,0},{0,0}}' CHECK (a <> '{{9}}'), b text[] DEFAULT ARRAY[['x'], ['y']], corner int GENERATED ALWAYS AS (a[1][1]) STORED);
INSERT INTO grids (id, a) VALUES (1, '{{1,2,3},{4,5,6}}'), (2, '{1,2}'), (3, NULL), (4, '{{{1,2}},{{3,4}}}');
--> INSERT 0 4
INSERT INTO grids (id) VALUES (5);
--> INSERT 0 1
INSERT INTO grids (id, a) VALUES (6, '{{9}}');
--> error 23514
SELECT * FROM grids;
--> id integer | a integer[] | b text[] | corner integer
--> 1 | {{1,2,3},{4,5,6}} | {{x},{y}} | 1
--> 2 | {1,2} | {{x},{y}} | NULL
--> 3 | NULL | {{x},{y}} | NULL
--> 4 | {{{1,2}},{{3,4}}} | {{x},{y}} | NULL
--> 5 | {{0,0},{0,0}} | {{x},{y}} | 0
SELECT id, a[1] one, a[2][3] two, a[2][1][2] three, a[0][1] low, a[1][4] high, a[NULL][1] none FROM grids;
--> id integer | one integer | two integer | three integer | low integer | high integer | none integer
--> 1 | NULL | 6 | NULL | NULL | NULL | NULL
--> 2 | 1 | NULL | NULL | NULL | NULL | NULL
--> 3 | NULL | NULL | NULL | NULL | NULL | NULL
--> 4 | NULL | NULL | 4 | NULL | NULL | NULL
--> 5 | NULL | NULL | NULL | NULL | NULL | NULL
SELECT id, a[2:2] one, a[:][2:] two, a[2][2:9] mixed, a[1:1][3:2] empty, a[-5:1][:1][2:2] three FROM grids;
--> id integer | one integer[] | two integer[] | mixed integer[] | empty integer[] | three integer[]
--> 1 | {{4,5,6}} | {{2,3},{5,6}} | {{2,3},{5,6}} | {} | {}
--> 2 | {2} | {} | {} | {} | {}
--> 3 | NULL | NULL | NULL | NULL | NULL
--> 4 | {{{3,4}}} | {} | {} | {} | {{{2}}}
--> 5 | {{0,0}} | {{0},{0}} | {{0},{0}} | {} | {}
SELECT a[1][1][1][1][1][1][1] FROM grids;
--> error 54000
UPDATE grids SET a[2][1] = 40, a[1][3] = NULL WHERE id = 1 RETURNING a;
--> a integer[]
--> {{1,2,NULL},{40,5,6}}
UPDATE grids SET a[1:2][2:3] = '{7,8,9,10,11}' WHERE id = 1 RETURNING a;
--> a integer[]
--> {{1,7,8},{40,9,10}}
UPDATE grids SET a[2:] = '{{-1,-2,-3}}' WHERE id = 1 RETURNING a;
--> a integer[]
--> {{1,7,8},{-1,-2,-3}}
UPDATE grids SET a[3][1] = 1 WHERE id = 1;
--> error 2202E
UPDATE grids SET a[1] = 1 WHERE id = 1;
--> error 2202E
UPDATE grids SET a[1][1] = 1 WHERE id = 2;
--> error 2202E
UPDATE grids SET a[1][NULL] = 1 WHERE id = 1;
--> error 22004
UPDATE grids SET a[1:3][1:1] = '{1,2,3}' WHERE id = 1;
--> error 2202E
UPDATE grids SET a[1:2][1:2] = '{1,2,3}' WHERE id = 1;
--> error 2202E
UPDATE grids SET a[1:1][1:1] = '{1}' WHERE id = 2;
--> error 2202E
UPDATE grids SET a[4:5] = '{{8},{9}}' WHERE id = 2 RETURNING a;
--> a integer[]
--> {1,2,NULL,8,9}
UPDATE grids SET a[2][2] = 5 WHERE id = 3;
--> refused
UPDATE grids SET a[1][1] = 5 WHERE id = 3 RETURNING a, corner;
--> a integer[] | corner integer
--> {{5}} | 5
INSERT INTO grids (id, a[1:2][1:1]) VALUES (7, '{1,2}') RETURNING a;
--> a integer[]
--> {{1},{2}}
UPDATE grids SET a = '{{1,2}}' WHERE id = 7;
--> UPDATE 1
UPDATE grids SET b = (a::text)::text[] WHERE id = 7 RETURNING a, b;
--> a integer[] | b text[]
--> {{1,2}} | {{1,2}}
ALTER TABLE grids ADD c int[] DEFAULT '{{1},{2}}';
ALTER TABLE grids ALTER c TYPE bigint[];
ALTER TABLE grids ALTER c TYPE text[];
SELECT c FROM grids WHERE id = 1;
--> c text[]
--> {{1},{2}}
-- Functions and operators.
SELECT id, array_ndims(a), array_dims(a), array_length(a, 2), array_lower(a, 2), array_upper(a, 3), cardinality(a), array_to_string(a, ',', '*'), array_replace(a, 1, 0), trim_array(a, 1) FROM grids;
--> id integer | array_ndims integer | array_dims text | array_length integer | array_lower integer | array_upper integer | cardinality integer | array_to_string text | array_replace integer[] | trim_array integer[]
--> 1 | 2 | [1:2][1:3] | 3 | 1 | NULL | 6 | 1,7,8,-1,-2,-3 | {{0,7,8},{-1,-2,-3}} | {{1,7,8}}
--> 2 | 1 | [1:5] | NULL | NULL | NULL | 5 | 1,2,*,8,9 | {0,2,NULL,8,9} | {1,2,NULL,8}
--> 3 | 2 | [1:1][1:1] | 1 | 1 | NULL | 1 | 5 | {{5}} | {}
--> 4 | 3 | [1:2][1:1][1:2] | 1 | 1 | 2 | 4 | 1,2,3,4 | {{{0,2}},{{3,4}}} | {{{1,2}}}
--> 5 | 2 | [1:2][1:2] | 2 | 1 | NULL | 4 | 0,0,0,0 | {{0,0},{0,0}} | {{0,0}}
--> 7 | 2 | [1:1][1:2] | 2 | 1 | NULL | 2 | 1,2 | {{0,2}} | {}
SELECT unnest(a), generate_subscripts(a, 2, true) FROM grids WHERE id = 1 ORDER BY 1;
--> unnest integer | generate_subscripts integer
--> -3 | NULL
--> -2 | NULL
--> -1 | NULL
--> 1 | 3
--> 7 | 2
--> 8 | 1
SELECT id, 2 = ANY (a) has, 0 <= ALL (a) positive, a @> '{{1},{2}}' contains, a && '{0}' overlap, 3 = ANY (ARRAY[[id], [3]]) made FROM grids;
--> id integer | has boolean | positive boolean | contains boolean | overlap boolean | made boolean
--> 1 | f | f | f | f | t
--> 2 | t | NULL | t | f | t
--> 3 | f | t | f | f | t
--> 4 | t | t | t | f | t
--> 5 | f | t | f | t | t
--> 7 | t | t | t | f | t
SELECT id FROM grids WHERE id = ANY ('{{1},{4}}') OR id = ANY (ARRAY[[2]]);
--> id integer
--> 1
--> 2
--> 4
SELECT '{{1,2}}'::int[] || '{{3,4}}' a, '{{1,2}}'::int[] || '{3,4}' b, '{3,4}'::int[] || '{{1,2}}' c, '{}'::int[] || '{{1}}' d, '{{1}}'::int[] || NULL::int[] e;
--> a integer[] | b integer[] | c integer[] | d integer[] | e integer[]
--> {{1,2},{3,4}} | {{1,2},{3,4}} | {{3,4},{1,2}} | {{1}} | {{1}}
SELECT '{{1,2}}'::int[] || '{3}';
--> error 2202E
SELECT '{{{1}}}'::int[] || '{3}';
--> error 2202E
SELECT '{{1}}'::int[] || 2;
--> error 22000
SELECT array_prepend(2, '{{1}}');
--> error 22000
SELECT array_remove('{{1}}', 1);
--> error 0A000
SELECT array_position('{{1}}', 1);
--> error 0A000
SELECT array_positions('{{1}}', 1);
--> error 0A000
SELECT width_bucket(1, '{{1}}'::int[]);
--> error 2202E
SELECT percentile_disc('{{0},{1}}'::float8[]) WITHIN GROUP (ORDER BY id), min(a), max(a) FROM grids;
--> percentile_disc integer[] | min integer[] | max integer[]
--> {{1},{7}} | {{0,0},{0,0}} | {{5}}
SELECT concat(VARIADIC '{{a},{b}}'::text[]), pg_column_size('{{1},{2}}'::int[]);
--> concat text | pg_column_size integer
--> ab | 40
SELECT ts_rank('{{1,1},{1,1}}', 'a'::tsvector, 'a'::tsquery);
--> error 2202E
-- JSON.
SELECT to_json(a), to_jsonb(a), array_to_json(a, true), json_build_object('a', a) FROM grids WHERE id IN (1, 4);
--> to_json json | to_jsonb jsonb | array_to_json json | json_build_object json
--> [[1,7,8],[-1,-2,-3]] | [[1, 7, 8], [-1, -2, -3]] | '[[1,7,8],\n [-1,-2,-3]]' | {"a" : [[1,7,8],[-1,-2,-3]]}
--> [[[1,2]],[[3,4]]] | [[[1, 2]], [[3, 4]]] | '[[[1,2]],\n [[3,4]]]' | {"a" : [[[1,2]],[[3,4]]]}
SELECT to_jsonb('{{"1 day"},{"2 days"}}'::interval[]) a, to_json('{{2024-01-01}}'::timestamptz[]) b;
--> a jsonb | b json
--> [["1 day"], ["2 days"]] | [["2024-01-01T00:00:00+00:00"]]
SELECT json_object('{{a,1},{b,2}}') a, '{"a": {"b": 1}}'::jsonb #> '{{a},{b}}' b, '{"a": 1}'::jsonb ?| '{{a}}' c;
--> a json | b jsonb | c boolean
--> {"a" : "1", "b" : "2"} | 1 | t
SELECT json_object('{{a},{1}}');
--> error 2202E
SELECT json_object('{{a}}', '{{1}}');
--> error 2202E
SELECT jsonb_set('{}', '{{a}}', '1');
--> error 2202E
SELECT '{}'::jsonb - '{{a}}'::text[];
--> error 2202E
SELECT '{}'::jsonb #- '{{a}}';
--> error 2202E
SELECT * FROM jsonb_to_record('{"a": [[1, 2], [3, null]], "b": [1, [2]], "c": [[], []], "d": [[{"x": 1}]]}') t (a int[], b text[], c int[], d jsonb[]);
--> a integer[] | b text[] | c integer[] | d jsonb[]
--> {{1,2},{3,NULL}} | {1,[2]} | {} | {{"{\"x\": 1}"}}
SELECT * FROM jsonb_to_record('{"a": [[1, 2], [3]]}') t (a int[]);
--> error 22P02
SELECT * FROM jsonb_to_record('{"a": [[1], 3]}') t (a int[]);
--> error 22P02
-- The shape counts in comparisons, groups, joins and keys.
CREATE TABLE shapes (a int[] PRIMARY KEY, t text[] UNIQUE, n numeric[]);
CREATE INDEX ON shapes (n DESC, t);
CREATE INDEX ON shapes USING gin (t);
INSERT INTO shapes SELECT a::int[], a::text[], a::numeric[] FROM unnest(ARRAY['{1,2}', '{{1,2}}', '{{1},{2}}', '{{{1,2}}}', '{1,2,-2147483648}', '{{1,2},{0,0}}', '{1}', '{{1}}', '{{2}}', '{}']) a;
--> INSERT 0 10
INSERT INTO shapes VALUES ('{{1},{2}}');
--> error 23505
INSERT INTO shapes VALUES ('{5}', '{{1,2}}');
--> error 23505
SELECT a FROM shapes ORDER BY a;
--> a integer[]
--> {}
--> {1}
--> {{1}}
--> {1,2}
--> {{1,2}}
--> {{1},{2}}
--> {{{1,2}}}
--> {1,2,-2147483648}
--> {{1,2},{0,0}}
--> {{2}}
SELECT t FROM shapes ORDER BY t;
--> t text[]
--> {}
--> {1}
--> {{1}}
--> {1,2}
--> {{1,2}}
--> {{1},{2}}
--> {{{1,2}}}
--> {1,2,-2147483648}
--> {{1,2},{0,0}}
--> {{2}}
SELECT n FROM shapes ORDER BY n DESC;
--> n numeric[]
--> {{2}}
--> {{1,2},{0,0}}
--> {1,2,-2147483648}
--> {{{1,2}}}
--> {{1},{2}}
--> {{1,2}}
--> {1,2}
--> {{1}}
--> {1}
--> {}
SELECT a FROM shapes ORDER BY a::text::int[];
--> a integer[]
--> {}
--> {1}
--> {{1}}
--> {1,2}
--> {{1,2}}
--> {{1},{2}}
--> {{{1,2}}}
--> {1,2,-2147483648}
--> {{1,2},{0,0}}
--> {{2}}
SELECT a FROM shapes WHERE a > '{{1,2}}' AND a < '{{1,2},{0,0}}';
--> a integer[]
--> {1,2,-2147483648}
--> {{1},{2}}
--> {{{1,2}}}
SELECT a FROM shapes WHERE a = '{{1,2}}' OR t = '{{1},{2}}';
--> a integer[]
--> {{1,2}}
--> {{1},{2}}
SELECT a FROM shapes WHERE t @> '{{2},{1}}';
--> a integer[]
--> {1,2,-2147483648}
--> {1,2}
--> {{1,2},{0,0}}
--> {{1,2}}
--> {{1},{2}}
--> {{{1,2}}}
SELECT count(DISTINCT n), (SELECT count(*) FROM (SELECT FROM shapes GROUP BY n) g) AS groups, (SELECT count(*) FROM shapes x JOIN shapes y ON x.n = y.a::numeric[]) AS joined FROM shapes;
--> count bigint | groups bigint | joined bigint
--> 10 | 10 | 10
UPDATE shapes SET a = '{{{1}}}', n = '{{{1}}}' WHERE a = '{{1}}';
--> UPDATE 1
DELETE FROM shapes WHERE n = '{{{1}}}' RETURNING a;
--> a integer[]
--> {{{1}}}
CREATE TABLE flags (f boolean[] UNIQUE);
INSERT INTO flags VALUES ('{{t}}');
--> refused
-- Stored texts.
CREATE TYPE mood AS ENUM ('sad', 'glad');
CREATE VIEW moods AS SELECT '{{sad},{glad}}'::mood[] AS m, ARRAY[[id, 2], [3, 4.5]] AS made, ARRAY[[id], [2]]::text[] AS casted, ARRAY[a, a] AS twice, a[1][2] AS element, a[1:1][2:] AS part FROM grids WHERE id = 1;
ALTER TYPE mood RENAME VALUE 'sad' TO 'blue';
SELECT * FROM moods;
--> m user-defined | made numeric[] | casted text[] | twice integer[] | element integer | part integer[]
--> {{blue},{glad}} | {{1,2},{3,4.5}} | {{1},{2}} | {{{1,7,8},{-1,-2,-3}},{{1,7,8},{-1,-2,-3}}} | 7 | {{7,8}}
SELECT pg_get_viewdef('moods');
--> pg_get_viewdef text
--> ' SELECT '{{blue},{glad}}'::mood[] AS m,\n    ARRAY[(ARRAY[grids.id, 2])::numeric[], ARRAY[(3)::numeric, 4.5]] AS made,\n    ARRAY[ARRAY[(grids.id)::text], ARRAY[(2)::text]] AS casted,\n    ARRAY[grids.a, grids.a] AS twice,\n    grids.a[1][2] AS element,\n    grids.a[1:1][2:] AS part\n   FROM grids\n  WHERE (grids.id = 1);'
CREATE INDEX corners ON grids ((a[1][1]), (a[1:1][1:2]));
SELECT pg_get_indexdef('corners'::regclass);
--> pg_get_indexdef text
--> CREATE INDEX corners ON public.grids USING btree ((a[1][1]), (a[1:1][1:2]))
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'grids'::regclass;
--> pg_get_expr text
--> ''{{0,0},{0,0}}'::integer[]'
--> ''{{1},{2}}'::integer[]'
--> ARRAY[ARRAY['x'::text], ARRAY['y'::text]]
--> a[1][1]
-- PL/pgSQL.
CREATE FUNCTION walk(a int[]) RETURNS text LANGUAGE plpgsql AS $$ DECLARE n int; part int[]; found text := ''; t text[] := a; BEGIN a[2][1][1] := 9; t := t || t; FOREACH n IN ARRAY a LOOP found := found || n; END LOOP; FOREACH part SLICE 1 IN ARRAY a LOOP found := found || part::text; END LOOP; FOREACH part SLICE 2 IN ARRAY a LOOP found := found || part::text; END LOOP; RETURN found || t::text || t[4][1][2]; END $$;
SELECT walk('{{{1,2}},{{3,4}}}');
--> walk text
--> 1294{1,2}{9,4}{{1,2}}{{9,4}}{{{1,2}},{{3,4}},{{1,2}},{{3,4}}}4
DO $$ DECLARE a int[] := '{{1}}'; BEGIN a[1] := 2; END $$;
--> error 2202E
DO $$ DECLARE a int[] := '{{1}}'; BEGIN a := a || 2; END $$;
--> error 22000
DO $$ DECLARE a int[]; BEGIN FOREACH a SLICE 3 IN ARRAY '{{1}}'::int[] LOOP END LOOP; END $$;
--> error 2202E

-- A slice without elements leaves an empty array empty, whatever its bounds.
CREATE TABLE unfilled (cells int[]);
INSERT INTO unfilled VALUES (NULL), ('{}');
--> INSERT 0 2
UPDATE unfilled SET cells[0:1][3:2] = ARRAY[[1], [2]] RETURNING *;
--> cells integer[]
--> {}
--> {}
UPDATE unfilled SET cells[2:1] = ARRAY[1] RETURNING *;
--> cells integer[]
--> {}
--> {}
