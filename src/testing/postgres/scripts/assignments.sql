-- Assignments to subscripts, and stars and set-returning functions among the values of a write.
CREATE TABLE d (id int PRIMARY KEY, a int[], j jsonb, s varchar(3) DEFAULT 'new');
INSERT INTO d (a[1], id, a[3], j['k'][1]) VALUES (7, 1, '9', 'true'), (4, 2, NULL, NULL) RETURNING *;
--> id integer | a integer[] | j jsonb | s character varying(3)
--> 1 | {7,NULL,9} | {"k": [null, true]} | new
--> 2 | {4,NULL,NULL} | {"k": [null, null]} | new
INSERT INTO d (id, a[1], a) VALUES (3, 1, '{}');
--> error 42701
INSERT INTO d (id, a[1]) VALUES (3);
--> error 42601
INSERT INTO d (id, a[1]) VALUES (3, DEFAULT);
--> error 0A000
INSERT INTO d (id, a[1:2], j[1]) VALUES (3, '{5,6,7}', '"x"') RETURNING *;
--> id integer | a integer[] | j jsonb | s character varying(3)
--> 3 | {5,6} | [null, "x"] | new
INSERT INTO d AS o (id, a) VALUES (1, '{8}') ON CONFLICT (id, id) DO UPDATE SET a[2] = excluded.a[1] + o.a[1] RETURNING a;
--> a integer[]
--> {7,15,9}
INSERT INTO d (id) VALUES (1) ON CONFLICT (id) DO UPDATE SET j['k'][-2] = '0', j['b']['"']['2'][-1] = '{}' RETURNING j;
--> j jsonb
--> {"b": {"\"": [null, null, [{}]]}, "k": [0, true]}
UPDATE d SET a[1] = o.a[2] FROM d o WHERE d.id = 2 AND o.id = 1 RETURNING d.a;
--> a integer[]
--> {15,NULL,NULL}
UPDATE d SET (a[1], a[2], s) = (a[2], a[1], 'set') WHERE id = 3 RETURNING a, s;
--> a integer[] | s character varying(3)
--> {6,5} | set
UPDATE d SET a[4:5] = '{1,2}', a[:1] = '{0}', a[5:] = '{3,4}', a[1:2] = NULL WHERE id = 3 RETURNING a;
--> a integer[]
--> {0,5,NULL,1,3}
UPDATE d SET a[1:3] = '{1}';
--> error 2202E
UPDATE d SET a[2:1] = '{1}';
--> error 2202E
UPDATE d SET a[NULL:1] = '{1}';
--> error 22004
INSERT INTO d (id, a[:1]) VALUES (4, '{1}');
--> error 2202E
INSERT INTO d (id, a[1:1], j['0']) VALUES (4, NULL, '1') RETURNING a, j;
--> a integer[] | j jsonb
--> {} | {"0": 1}
UPDATE d SET j[4]['n'] = '1' WHERE id = 3 RETURNING j;
--> j jsonb
--> [null, "x", null, null, {"n": 1}]
UPDATE d SET j[-9] = '1' WHERE id = 3;
--> error 22023
UPDATE d SET j['n'] = '1' WHERE id = 3;
--> error 22P02
UPDATE d SET j[0]['n'] = '1' WHERE id = 3;
--> error 22023
UPDATE d SET j[NULL] = '1';
--> error 22004
UPDATE d SET j['n'] = 1;
--> error 42804
INSERT INTO d VALUES (4, '{2}') ON CONFLICT (id) DO UPDATE SET (id, a, j, s) = ROW(excluded.*) RETURNING *;
--> id integer | a integer[] | j jsonb | s character varying(3)
--> 4 | {2} | NULL | new
UPDATE d SET (s, a) = ROW('row', v.*) FROM (SELECT ARRAY[6]) v WHERE id = 4 RETURNING s, a;
--> s character varying(3) | a integer[]
--> row | {6}
UPDATE d SET (s, a) = ROW(d.*);
--> error 42601
INSERT INTO d VALUES (10 + generate_series(1, 3), DEFAULT, '[]', unnest(ARRAY['p', 'q'])) RETURNING *;
--> id integer | a integer[] | j jsonb | s character varying(3)
--> 11 | NULL | [] | p
--> 12 | NULL | [] | q
--> 13 | NULL | [] | NULL
INSERT INTO d (s, id) VALUES (DEFAULT, generate_series(13, 14)) ON CONFLICT DO NOTHING RETURNING id, s;
--> id integer | s character varying(3)
--> 14 | new
INSERT INTO d VALUES (generate_series(1, 0));
--> INSERT 0 0
INSERT INTO d (id) VALUES (generate_series(20, 21), DEFAULT);
--> error 42601
INSERT INTO d VALUES (generate_series(20, 21)), (22);
--> error 0A000
INSERT INTO d VALUES (generate_series(20, 21) + count(*));
--> error 42803
INSERT INTO d VALUES (generate_series(20, 21) + rank() OVER ());
--> error 42P20
INSERT INTO d (s, id, a) VALUES (DEFAULT, (ROW(30, ARRAY[1])).*) RETURNING *;
--> id integer | a integer[] | j jsonb | s character varying(3)
--> 30 | {1} | NULL | new
INSERT INTO d VALUES ((ROW(31, ARRAY[1])).*), (32, NULL) RETURNING id, a;
--> id integer | a integer[]
--> 31 | {1}
--> 32 | NULL
PREPARE many AS INSERT INTO d (id, j) VALUES (unnest($1::int[]), $2) RETURNING id, j;
EXECUTE many('{40,41}', '{"a":1}');
--> id integer | j jsonb
--> 40 | {"a": 1}
--> 41 | {"a": 1}

-- A query can fill subscripts too.
CREATE TABLE filled (id serial PRIMARY KEY, days date[], doc jsonb, n int);
INSERT INTO filled (days[1], n, days[2], doc['a']) SELECT '2026-01-01', g, date '2026-01-01' + g, to_jsonb(g) FROM generate_series(1, 3) g ORDER BY 2 DESC LIMIT 2;
--> INSERT 0 2
INSERT INTO filled (days[1:2], n, doc['b']) SELECT days, NULL, '[1]' FROM filled WHERE id = 1;
--> INSERT 0 1
INSERT INTO filled (n, days[1]) SELECT * FROM (VALUES (7, date '2026-02-01')) v UNION ALL SELECT 8, NULL;
--> INSERT 0 2
INSERT INTO filled (doc[0], n) VALUES (jsonb_array_elements('[1, 2]'), 9);
--> INSERT 0 2
PREPARE fill AS INSERT INTO filled (days[1], n) SELECT $1, $2;
EXECUTE fill('2026-03-01', 10);
--> INSERT 0 1
INSERT INTO filled (days[1]) SELECT date '2026-01-01', 2;
--> error 42601
SELECT * FROM filled ORDER BY id;
--> id integer | days date[] | doc jsonb | n integer
--> 1 | {2026-01-01,2026-01-04} | {"a": 3} | 3
--> 2 | {2026-01-01,2026-01-03} | {"a": 2} | 2
--> 3 | {2026-01-01,2026-01-04} | {"b": [1]} | NULL
--> 4 | {2026-02-01} | NULL | 7
--> 5 | {NULL} | NULL | 8
--> 6 | NULL | [1] | 9
--> 7 | NULL | [2] | 9
--> 8 | {2026-03-01} | NULL | 10
