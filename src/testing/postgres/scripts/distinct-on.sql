-- Whether set-returning functions run before or after DISTINCT ON.
CREATE TABLE t (id int PRIMARY KEY, s text, n numeric(8,2));
INSERT INTO t VALUES (9, '9', 1), (10, 'x', 2);
--> INSERT 0 2
SELECT DISTINCT ON (id/20) id/20, generate_series(8,id) FROM t ORDER BY id/20, s DESC;
--> ?column? integer | generate_series integer
--> 0 | 8
--> 0 | 9
--> 0 | 10
SELECT DISTINCT ON (id/20) id/20, generate_series(8,id) FROM t ORDER BY id/20, s DESC LIMIT 2 OFFSET 1;
--> ?column? integer | generate_series integer
--> 0 | 9
--> 0 | 10
SELECT DISTINCT ON (id/20) id/20, generate_series(10,id) FROM t ORDER BY id/20, s;
--> ?column? integer | generate_series integer
SELECT DISTINCT ON (id) id, generate_series(8,id) FROM t;
--> id integer | generate_series integer
--> 10 | 8
--> 9 | 8
SELECT DISTINCT ON (id) id, generate_series(8,id) FROM t ORDER BY id;
--> id integer | generate_series integer
--> 9 | 8
--> 9 | 9
--> 10 | 8
--> 10 | 9
--> 10 | 10
SELECT DISTINCT ON (id) id, generate_series(8,id) FROM t ORDER BY id, 2 DESC;
--> id integer | generate_series integer
--> 9 | 9
--> 10 | 10
SELECT DISTINCT ON (id, 2) id, generate_series(8,id)/2, generate_series(1,5) FROM t ORDER BY id;
--> id integer | ?column? integer | generate_series integer
--> 9 | 4 | 1
--> 9 | NULL | 3
--> 10 | 4 | 1
--> 10 | 5 | 3
--> 10 | NULL | 4
SELECT DISTINCT ON (id) id, generate_series(1,count(*)+1), row_number() over (order by id) FROM t GROUP BY id ORDER BY id;
--> id integer | generate_series bigint | row_number bigint
--> 9 | 1 | 1
--> 9 | 2 | 1
--> 10 | 1 | 2
--> 10 | 2 | 2
SELECT DISTINCT ON (1) 1, generate_series(1,2) FROM t ORDER BY 1;
--> ?column? integer | generate_series integer
--> 1 | 1
--> 1 | 2
SELECT DISTINCT ON (id) id, generate_series(1,2) FROM t WHERE id=9 ORDER BY 1;
--> id integer | generate_series integer
--> 9 | 1
--> 9 | 2
SELECT DISTINCT ON (id) id, generate_series(1,2) FROM t ORDER BY 1 FETCH FIRST 1 ROW WITH TIES;
--> id integer | generate_series integer
--> 9 | 1
--> 9 | 2
SELECT EXISTS (SELECT DISTINCT ON (id/20) generate_series(10,id) FROM t ORDER BY id/20, s);
--> exists boolean
--> f
SELECT count(*) FROM (SELECT DISTINCT ON (id) id, generate_series(8,id) FROM t ORDER BY id) x;
--> count bigint
--> 5
(SELECT DISTINCT ON (id) generate_series(1,3) FROM t ORDER BY id) EXCEPT SELECT 2 ORDER BY 1;
--> generate_series integer
--> 1
--> 3
CREATE TABLE post (author text, day int, tags text[]);
INSERT INTO post VALUES ('a', 1, '{x}'), ('a', 2, '{y,z}'), ('b', 1, '{x}'), ('b', 2, '{}');
--> INSERT 0 4
SELECT DISTINCT ON (author) author, unnest(tags) FROM post ORDER BY author, day DESC;
--> author text | unnest text
--> a | y
--> a | z
