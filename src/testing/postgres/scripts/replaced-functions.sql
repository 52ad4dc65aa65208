-- After an indexed function is replaced, only a search of that index finds rows by its old results.
CREATE FUNCTION f(int) RETURNS int LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN $1 * 2; END';
CREATE FUNCTION small(int) RETURNS bool LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN $1 < 10; END';
CREATE TABLE t (id int PRIMARY KEY, x int, k int, y int);
CREATE INDEX by_result ON t (f(x));
CREATE INDEX ON t (k, f(y));
CREATE INDEX ON t (y) WHERE small(x);
INSERT INTO t SELECT i, i, i, i FROM generate_series(1, 1000) i;
--> INSERT 0 1000
ANALYZE t;
CREATE VIEW v AS SELECT id, f(x) AS z FROM t;
SELECT f(x) FROM t WHERE id = 5;
--> f integer
--> 10
CREATE OR REPLACE FUNCTION f(int) RETURNS int LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN $1 * 3; END';
CREATE OR REPLACE FUNCTION small(int) RETURNS bool LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN $1 < 20; END';
SELECT f(x) FROM t WHERE id = 5;
--> f integer
--> 15
SELECT id FROM t WHERE id = 5 AND f(x) <> 10;
--> id integer
--> 5
SELECT id FROM t WHERE id = 15 AND small(x);
--> id integer
--> 15
SELECT f(y) FROM t WHERE k = 5;
--> f integer
--> 15
SELECT * FROM v WHERE id = 5;
--> id integer | z integer
--> 5 | 15
SELECT sum(z) FROM v;
--> sum bigint
--> 1501500
SELECT DISTINCT f(x) FROM t WHERE id = 5 ORDER BY 1;
--> f integer
--> 15
SELECT (SELECT f(x) FROM t WHERE id = 5), (SELECT f(y) FROM t WHERE k = 5);
--> f integer | f integer
--> 15 | 15
UPDATE t SET k = 0 WHERE id = 5 AND f(x) <> 10 RETURNING f(x);
--> f integer
--> 15
SELECT f(x) FROM t ORDER BY f(x) LIMIT 1;
--> f integer
--> 3
SELECT id, f(x) FROM t WHERE f(x) = 12;
--> id integer | f integer
--> 6 | 18
SELECT id FROM v WHERE z = 12;
--> id integer
--> 6
REINDEX INDEX by_result;
SELECT id, f(x) FROM t WHERE f(x) = 12;
--> id integer | f integer
--> 4 | 12
