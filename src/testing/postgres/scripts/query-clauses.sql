-- Stars, ordering operators, the scope of names, and other details of the clauses of a query.
CREATE TABLE t (id int PRIMARY KEY, s text);
INSERT INTO t VALUES (1, 'b'), (2, 'B'), (3, NULL);
--> INSERT 0 3
SELECT id FROM t ORDER BY s USING ~>~;
--> id integer
--> 3
--> 1
--> 2
SELECT id FROM t ORDER BY s USING OPERATOR(pg_catalog.<) NULLS FIRST;
--> id integer
--> 3
--> 2
--> 1
SELECT array_agg(id ORDER BY id USING >), percentile_disc(0) WITHIN GROUP (ORDER BY s USING ~>~) FROM t;
--> array_agg integer[] | percentile_disc text
--> {3,2,1} | b
SELECT id, rank() OVER (ORDER BY s USING ~<~) FROM t ORDER BY 1 USING >;
--> id integer | rank bigint
--> 3 | 3
--> 2 | 1
--> 1 | 2
SELECT id FROM t ORDER BY id USING <=;
--> error 42809
SELECT id FROM t ORDER BY id USING ~<~;
--> error 42883
CREATE VIEW sorted AS SELECT id FROM t ORDER BY s USING ~>~, id USING >;
SELECT pg_get_viewdef('sorted');
--> pg_get_viewdef text
--> ' SELECT t.id\n   FROM t\n  ORDER BY t.s USING ~>~ NULLS FIRST, t.id DESC;'
SELECT (SELECT to_json(r) FROM (SELECT o.*) r) FROM t o (n) WHERE n = 1;
--> to_json json
--> {"n":1,"s":"b"}
SELECT x.* FROM t, LATERAL (SELECT t.*, u.id FROM t u WHERE u.id = t.id + 2) x;
--> id integer | s text | id integer
--> 1 | b | 3
SELECT x.* FROM t, LATERAL (VALUES (t.*), (0, 'z')) x WHERE id = 1;
--> column1 integer | column2 text
--> 0 | z
--> 1 | b
SELECT x.* FROM t, LATERAL (VALUES (t.*), (0)) x;
--> error 42601
SELECT x.* FROM t, (SELECT t.*) x;
--> error 42P01
SELECT id FROM t WHERE ROW(t.*) IN (SELECT 2, 'B');
--> id integer
--> 2
SELECT (SELECT count(*) FROM (SELECT t.*) r) FROM t GROUP BY s;
--> error 42803
SELECT count(*) FROM t a, (t a JOIN t b USING (id)) j;
--> count bigint
--> 9
SELECT count(*) FROM t a, (t a JOIN t b USING (id));
--> error 42712
SELECT count(*) FROM t a, (t a CROSS JOIN LATERAL (SELECT a.id) b) j;
--> error 42P09
SELECT s AS a, s AS b FROM t WHERE id = 1 GROUP BY a, ROLLUP (b);
--> a text | b text
--> b | NULL
--> b | b
SELECT s, s AS b, s AS c, grouping(s) FROM t WHERE id = 1 GROUP BY GROUPING SETS (s, b, 3);
--> s text | b text | c text | grouping integer
--> NULL | NULL | b | 1
--> NULL | b | NULL | 1
--> b | NULL | NULL | 0
SELECT id + 1, id + 1 FROM t WHERE id = 1 GROUP BY CUBE (1, 2);
--> ?column? integer | ?column? integer
--> 2 | 2
--> 2 | NULL
--> NULL | 2
--> NULL | NULL
SELECT s AS a, s AS b FROM t WHERE id = 1 GROUP BY ROLLUP (b);
--> a text | b text
--> NULL | NULL
--> b | b
WITH RECURSIVE r (n) AS (SELECT 1 UNION SELECT 2 LIMIT (SELECT n FROM r)) SELECT n FROM r;
--> error 0A000
SELECT unnest(ARRAY[id]) x, unnest(ARRAY[id]) y FROM t WHERE id = 1 GROUP BY CUBE (x, y);
--> x integer | y integer
--> 1 | 1
--> 1 | NULL
--> NULL | 1
--> NULL | NULL
SELECT (SELECT FROM t LIMIT 1);
--> error 42601
SELECT ROW() < ROW();
--> error 0A000
SELECT id, ROW(t.*) = ROW(t.*) a, ROW(t.*) < ROW(3::bigint, 'a') b, ROW(t.*) IS DISTINCT FROM ROW(3, NULL) c FROM t;
--> id integer | a boolean | b boolean | c boolean
--> 1 | t | t | t
--> 2 | t | t | t
--> 3 | NULL | NULL | f
SELECT ROW(t.*) = ROW(1) FROM t;
--> error 42601
CREATE VIEW ranges AS SELECT (id, s) BETWEEN (2, 'A') AND (3, 'z') a, (id, s) NOT BETWEEN SYMMETRIC (3, 'z') AND (1.5, '') b FROM t;
DO $$ BEGIN EXECUTE 'CREATE VIEW printed AS ' || pg_get_viewdef('ranges'); END $$;
TABLE ranges UNION ALL TABLE printed;
--> a boolean | b boolean
--> NULL | NULL
--> NULL | NULL
--> f | t
--> f | t
--> t | f
--> t | f
SELECT exists at FROM (SELECT 1 AS exists) x;
--> at integer
--> 1
SELECT unnest(ARRAY[1]) OVER ();
--> error 42809
SELECT ROW() < ANY (SELECT FROM t);
--> error 0A000
WITH RECURSIVE r (n) AS (SELECT 1 UNION ALL SELECT id FROM t, LATERAL (SELECT FROM r WHERE n = id - 1 LIMIT 1) x) SELECT n FROM r;
--> n integer
--> 1
--> 2
--> 3
UPDATE t * SET s = 'c' FROM ONLY (t) u WHERE t.id = u.id + 2;
--> UPDATE 1
DELETE FROM ONLY (t) WHERE id < 3;
--> DELETE 2
TABLE ONLY t;
--> id integer | s text
--> 3 | c

-- A constant key stands for the first equal item. Dumps write the key in that way instead of as a position.
SELECT 'all'::text AS a, 1 AS b, 1 AS c, true AS d, 2::bigint AS e, n + 1 AS f FROM (VALUES (5)) t (n) GROUP BY ROLLUP (n, 'all'::text, 1::integer, true::boolean, 2::bigint) ORDER BY 1, 2, 4, 5, 6;
--> a text | b integer | c integer | d boolean | e bigint | f integer
--> all | 1 | 1 | t | 2 | 6
--> all | 1 | 1 | t | NULL | 6
--> all | 1 | 1 | NULL | NULL | 6
--> all | NULL | 1 | NULL | NULL | 6
--> NULL | NULL | 1 | NULL | NULL | 6
--> NULL | NULL | 1 | NULL | NULL | NULL
SELECT 1 AS a FROM (VALUES (5)) t (n) GROUP BY ROLLUP (2::integer) ORDER BY 1;
--> a integer
--> 1
--> 1
SELECT 1 AS a FROM (VALUES (5)) t (n) GROUP BY ROLLUP (1::integer) ORDER BY 1;
--> a integer
--> 1
--> NULL
SELECT 'all' AS a FROM (VALUES (5)) t (n) GROUP BY ROLLUP ('all'::text);
--> a text
--> all
--> all
SELECT 'all' AS a FROM (VALUES (5)) t (n) GROUP BY ROLLUP ('all'::text) ORDER BY 1;
--> a text
--> all
--> NULL
CREATE VIEW rolled_up AS SELECT 'all'::text AS a FROM (VALUES (5)) t (n) GROUP BY ROLLUP ('all'::text);
SELECT * FROM rolled_up ORDER BY 1;
--> a text
--> all
--> NULL
SELECT 'all'::text AS a, GROUPING('all'::text), GROUPING(7, n) FROM (VALUES (5)) t (n) GROUP BY ROLLUP (1, 7::integer, n) ORDER BY 2, 3;
--> a text | grouping integer | grouping integer
--> all | 0 | 0
--> all | 0 | 1
--> all | 0 | 3
--> NULL | 1 | 3
SELECT GROUPING(1) FROM (VALUES (5)) t (n) GROUP BY ROLLUP (1::integer, 2::integer) ORDER BY 1;
--> grouping integer
--> 0
--> 0
--> 1
SELECT GROUPING(2) FROM (VALUES (5)) t (n) GROUP BY ROLLUP (1::integer, 2::integer) ORDER BY 1;
--> grouping integer
--> 0
--> 1
--> 1
SELECT GROUPING(3) FROM (VALUES (5)) t (n) GROUP BY ROLLUP (1::integer, 2::integer) ORDER BY 1;
--> error 42803
