-- P4: arrays with one dimension. Text input and output.
SELECT '{1, 2 ,NULL}'::int[], '{}'::text[], ' { a b , "c,d", "", null, "NULL", e\ , "\"\\" } '::text[], '[1:2]={1,2}'::int[];
--> int4 integer[] | text text[] | text text[] | int4 integer[]
--> {1,2,NULL} | {} | {"a b","c,d","",NULL,"NULL","e ","\"\\"} | {1,2}
SELECT '{t,f}'::bool[], '{1.50,2}'::numeric[], '{"2020-01-02 03:04:05"}'::timestamp[], ARRAY['\x01'::bytea], ARRAY['{"a":1}'::jsonb];
--> bool boolean[] | numeric numeric[] | timestamp timestamp without time zone[] | array bytea[] | array jsonb[]
--> {t,f} | {1.50,2} | {"2020-01-02 03:04:05"} | {"\\x01"} | {"{\"a\": 1}"}
SELECT '{1,}'::int[];
--> error 22P02
SELECT '{a"b}'::text[];
--> error 22P02
SELECT '{1} x'::int[];
--> error 22P02
SELECT '[1:3]={1,2}'::int[];
--> error 22P02
SELECT '{a}'::int[];
--> error 22P02
SELECT '[0:1]={1,2}'::int[];
--> refused
SELECT '1 2 3'::int2vector, ('1 2 3'::int2vector)[0], array_lower('1 2'::oidvector, 1), array_upper('4 5'::int2vector, 1), 2 = ANY('1 2'::int2vector);
--> int2vector int2vector | int2vector smallint | array_lower integer | array_upper integer | ?column? boolean
--> 1 2 3 | 1 | 0 | 1 | t
SELECT (v::int2[])[0], array_position(v, 8::int2) FROM (VALUES ('7 8'::int2vector)) t (v);
--> v smallint | array_position integer
--> 7 | 1

-- Constructors and casts.
SELECT ARRAY[1, 2.5], ARRAY['a', NULL], ARRAY[NULL], ARRAY[1, 3000000000], ARRAY[]::uuid[], ARRAY[1, '2', true]::text[];
--> array numeric[] | array text[] | array text[] | array bigint[] | array uuid[] | array text[]
--> {1,2.5} | {a,NULL} | {NULL} | {1,3000000000} | {} | {1,2,true}
SELECT ARRAY[1.5, 2.5]::int[], '{abc}'::text[]::varchar(2)[], ARRAY[1, 2]::text, '{1,2}'::text::int8[], ARRAY['a']::char(2)[];
--> array integer[] | varchar character varying(2)[] | array text | int8 bigint[] | array character(2)[]
--> {2,3} | {ab} | {1,2} | {1,2} | {"a "}
SELECT ARRAY[];
--> error 42P18
SELECT ARRAY[1, true];
--> error 42804
SELECT ARRAY[1]::date[];
--> error 42846
SELECT ARRAY(SELECT g FROM generate_series(1, 3) g ORDER BY g DESC), ARRAY(SELECT 'a' WHERE false);
--> array integer[] | array text[]
--> {3,2,1} | {}

-- Subscripts.
SELECT a[1], a[0], a[4], a[NULL], a[1.6], a[2:3], a[:2], a[2:], a[3:1], a[-5:9], a[NULL:1], (a[2:3])[1] FROM (SELECT ARRAY[10, 20, 30] a) t;
--> a integer | a integer | a integer | a integer | a integer | a integer[] | a integer[] | a integer[] | a integer[] | a integer[] | a integer[] | a integer
--> 10 | NULL | NULL | NULL | 20 | {20,30} | {10,20} | {20,30} | {} | {10,20,30} | NULL | 20
SELECT (1)[1];
--> error 42804
SELECT (ARRAY[1])[true];
--> error 42804

-- ANY and ALL.
SELECT 1 = ANY('{1,2}'), 3 = ANY('{1,NULL}'), NULL = ANY('{}'::int[]), 1 = ANY(NULL::int[]), 3 <> ALL('{1,2}'), 3 <> ALL(ARRAY[1, NULL]);
--> ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean
--> t | NULL | f | NULL | t | NULL
SELECT 2 > ANY('{1,5}'), 2 > ALL('{1,NULL}'), 2 > ALL('{3,NULL}'), NULL > ALL('{}'::int[]), 1 = ALL('{1,1}'), 1.0 = ANY('{1}'::int[]), 1 = ANY('{1.00}'::numeric[]);
--> ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean
--> t | NULL | f | t | t | t | t
SELECT 'abc' LIKE ANY(ARRAY['x%', 'a%']), 'abc' NOT LIKE ALL('{x%,a%}'), 'ABC' ILIKE ANY('{a%}'), '{"a":1}'::jsonb @> ANY(ARRAY['{}'::jsonb]);
--> ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean
--> t | f | t | t
SELECT 1 = ANY(1);
--> error 42809
SELECT 1 + ANY('{1}'::int[]);
--> error 42809
SELECT 1 = ANY(ARRAY['1']);
--> error 42883

-- Operators.
SELECT ARRAY[1, 2] @> '{2,2}', ARRAY[1, NULL] @> ARRAY[NULL::int], '{}' <@ ARRAY[1], ARRAY[1, 2] && ARRAY[2], ARRAY[1.0] @> ARRAY[1.00];
--> ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean
--> t | f | t | t | t
SELECT ARRAY[1] || 2, 0 || ARRAY[1], ARRAY[1] || ARRAY[2.5], ARRAY[1] || '{3}', ARRAY[1] || NULL, NULL::int[] || 1, ARRAY['a'] || 'b'::text;
--> ?column? integer[] | ?column? integer[] | ?column? numeric[] | ?column? integer[] | ?column? integer[] | ?column? integer[] | ?column? text[]
--> {1,2} | {0,1} | {1,2.5} | {1,3} | {1} | {1} | {a,b}
SELECT ARRAY['a'] || 'b';
--> error 22P02
SELECT ARRAY[1] @> ARRAY[1::int8];
--> error 42883
SELECT ARRAY[1, 2] < ARRAY[1, 2, 0], ARRAY[1, NULL] = ARRAY[1, NULL], ARRAY[NULL::int] > ARRAY[9], ARRAY['b'] > '{a,z}';
--> ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean
--> t | t | t | t

-- Functions.
SELECT array_length(a, 1), array_length(a, 2), array_lower(a, 1), array_upper(a, 1), array_ndims(a), array_dims(a), cardinality(a) FROM (VALUES ('{5,6}'::int[]), ('{}'), (NULL)) t (a);
--> array_length integer | array_length integer | array_lower integer | array_upper integer | array_ndims integer | array_dims text | cardinality integer
--> 2 | NULL | 1 | 2 | 1 | [1:2] | 2
--> NULL | NULL | NULL | NULL | NULL | NULL | 0
--> NULL | NULL | NULL | NULL | NULL | NULL | NULL
SELECT array_append(NULL, 1), array_prepend(NULL, ARRAY[1]), array_cat(NULL, ARRAY[1]), array_remove(ARRAY[1, NULL, 1, 2], 1), array_remove(ARRAY[1, NULL], NULL), array_replace(ARRAY[1, NULL], NULL, 0);
--> array_append integer[] | array_prepend integer[] | array_cat integer[] | array_remove integer[] | array_remove integer[] | array_replace integer[]
--> {1} | {NULL,1} | {1} | {NULL,2} | {1} | {1,0}
SELECT array_position(ARRAY['a', 'b', 'a'], 'a', 2), array_position(ARRAY[1, NULL], NULL), array_position(ARRAY[1], 2), array_positions(ARRAY[1, 2, 1], 1), array_positions(NULL::int[], 1);
--> array_position integer | array_position integer | array_position integer | array_positions integer[] | array_positions integer[]
--> 3 | 2 | NULL | {1,3} | NULL
SELECT array_fill(7, ARRAY[3]), array_fill(NULL::text, ARRAY[0]), trim_array(ARRAY[1, 2, 3], 2);
--> array_fill integer[] | array_fill text[] | trim_array integer[]
--> {7,7,7} | {} | {1}
SELECT trim_array(ARRAY[1], 2);
--> error 2202E
SELECT array_fill(1, ARRAY[2000000000]);
--> error 54000
SELECT array_to_string(ARRAY[1, NULL, 3], '-'), array_to_string(ARRAY[true, NULL], ',', '*'), array_to_string('{}'::int[], ','), array_to_string(ARRAY[1], NULL);
--> array_to_string text | array_to_string text | array_to_string text | array_to_string text
--> 1-3 | t,* | '' | NULL
SELECT string_to_array('a,,b', ','), string_to_array('ab', NULL), string_to_array('ab', ''), string_to_array('', ','), string_to_array('a,x', ',', 'x'), string_to_array(NULL, ',');
--> string_to_array text[] | string_to_array text[] | string_to_array text[] | string_to_array text[] | string_to_array text[] | string_to_array text[]
--> {a,"",b} | {a,b} | {ab} | {} | {a,NULL} | NULL
SELECT array_agg(x), array_agg(DISTINCT x), array_agg(x ORDER BY x DESC), array_agg(x) FILTER (WHERE false) FROM (VALUES (2), (NULL), (1), (2)) t (x);
--> array_agg integer[] | array_agg integer[] | array_agg integer[] | array_agg integer[]
--> {2,NULL,1,2} | {1,2,NULL} | {NULL,2,2,1} | NULL
SELECT x, array_agg(x) OVER (ORDER BY x) FROM generate_series(1, 2) x ORDER BY x;
--> x integer | array_agg integer[]
--> 1 | {1}
--> 2 | {1,2}
SELECT min(a), max(a), count(DISTINCT a) FROM (VALUES (ARRAY[1.0]), (ARRAY[1.00]), (ARRAY[2.0]), (ARRAY[0.5])) t (a);
--> min numeric[] | max numeric[] | count bigint
--> {0.5} | {2.0} | 3

-- Set-returning functions.
SELECT * FROM unnest(ARRAY[1, 2], ARRAY['a']) WITH ORDINALITY;
--> unnest integer | unnest text | ordinality bigint
--> 1 | a | 1
--> 2 | NULL | 2
SELECT unnest(ARRAY['a', 'b']), generate_subscripts(ARRAY['a', 'b'], 1, true), generate_subscripts('7 8'::int2vector, 1);
--> unnest text | generate_subscripts integer | generate_subscripts integer
--> a | 2 | 0
--> b | 1 | 1
SELECT * FROM string_to_table('a,b', ',', 'b');
--> string_to_table text
--> NULL
--> a
SELECT (information_schema._pg_expandarray('7 8'::int2vector)).n, information_schema._pg_expandarray('7 8'::int2vector) AS keys;
--> n integer | keys record
--> 1 | (7,1)
--> 2 | (8,2)
SELECT * FROM information_schema._pg_expandarray(ARRAY['a']);
--> x text | n integer
--> a | 1
SELECT generate_series(1, 2), generate_series(3000000000, 3000000001), generate_series(1, 2, 0.75);
--> generate_series integer | generate_series bigint | generate_series numeric
--> 1 | 3000000000 | 1
--> 2 | 3000000001 | 1.75
SELECT * FROM generate_series('2020-01-31'::date, '2020-03-31', '1 month');
--> generate_series timestamp with time zone
--> 2020-01-31 00:00:00+00
--> 2020-02-29 00:00:00+00
--> 2020-03-29 00:00:00+00
SELECT generate_series(1, 2, 0);
--> error 22023

-- Columns.
CREATE TABLE posts (id int PRIMARY KEY, tags text[] NOT NULL DEFAULT '{}', scores int[], CHECK (cardinality(tags) < 4));
INSERT INTO posts VALUES (1, '{a,b}', ARRAY[1, 2]), (2, ARRAY['b'], NULL), (3, DEFAULT, '{}');
--> INSERT 0 3
UPDATE posts SET scores[4] = 7, scores[1] = scores[2] WHERE id = ANY('{1,1,9}');
--> UPDATE 1
UPDATE posts SET tags = tags || 'c'::text, scores[1] = 5 WHERE 'b' = ANY(tags) AND id > 1;
--> UPDATE 1
UPDATE posts SET tags = tags || '{x,y}' WHERE id = 1;
--> error 23514
UPDATE posts SET scores[0] = 1;
--> refused
SELECT id, tags, scores FROM posts ORDER BY tags;
--> id integer | tags text[] | scores integer[]
--> 3 | {} | {}
--> 1 | {a,b} | {2,2,NULL,7}
--> 2 | {b,c} | {5}
SELECT id, tag FROM posts, unnest(tags) tag WHERE tags && '{a,c}';
--> id integer | tag text
--> 1 | a
--> 1 | b
--> 2 | b
--> 2 | c
SELECT p.id, q.id FROM posts p JOIN posts q ON q.id = ANY(p.scores);
--> id integer | id integer
--> 1 | 2
SELECT id FROM posts WHERE id = ANY('{3,1,NULL}') ORDER BY id DESC;
--> id integer
--> 3
--> 1
SELECT id FROM posts WHERE id = ANY('{1}') OR id > 2;
--> id integer
--> 1
--> 3
CREATE TABLE codes (codes varchar(2)[]);
INSERT INTO codes VALUES ('{ab}');
--> INSERT 0 1
UPDATE codes SET codes = array_append(codes, 'abc');
--> error 22001
UPDATE codes SET codes[2] = 'abc';
--> error 22001
DELETE FROM posts WHERE id = ANY('{2,3}'::bigint[]);
--> DELETE 2
