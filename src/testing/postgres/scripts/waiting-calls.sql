-- Calls that wait, in each position of a query (F4). The sequence shows how often each one ran.

CREATE SEQUENCE s;

CREATE TABLE t (id int PRIMARY KEY, n bigint);

INSERT INTO t SELECT g, nextval('s') FROM generate_series(1, 4) g;
--> INSERT 0 4

SELECT nextval('s'), currval('s'), nextval('s'), lastval() FROM t WHERE id < 3;
--> nextval bigint | currval bigint | nextval bigint | lastval bigint
--> 5 | 5 | 6 | 6
--> 7 | 7 | 8 | 8

SELECT id FROM t WHERE nextval('s') % 2 = 0;
--> id integer
--> 2
--> 4

SELECT sum(nextval('s') * 0 + id) FILTER (WHERE nextval('s') > 0), currval('s') FROM t;
--> sum numeric | currval bigint
--> 10 | 20

SELECT nextval('s') % 2, count(*) FROM t GROUP BY 1 HAVING nextval('s') > 0;
--> ?column? bigint | count bigint
--> 0 | 2
--> 1 | 2

SELECT array_agg(id ORDER BY nextval('s') DESC), count(DISTINCT nextval('s')) FROM t;
--> array_agg integer[] | count bigint
--> {4,3,2,1} | 4

SELECT id FROM t ORDER BY nextval('s') DESC LIMIT nextval('s') * 0 + 2;
--> id integer
--> 4
--> 3

SELECT DISTINCT ON (nextval('s') / 100) 1 FROM t;
--> ?column? integer
--> 1

SELECT id, sum(id) OVER (ORDER BY nextval('s') DESC ROWS nextval('s') * 0 + 1 PRECEDING) FROM t;
--> id integer | sum bigint
--> 4 | 4
--> 3 | 7
--> 2 | 5
--> 1 | 3

SELECT count(*), currval('s') FROM t a LEFT JOIN t b ON a.id + b.id < nextval('s');
--> count bigint | currval bigint
--> 16 | 64

SELECT * FROM generate_series(nextval('s'), nextval('s'));
--> generate_series bigint
--> 65
--> 66

VALUES (currval('s'), nextval('s')), (currval('s'), (SELECT nextval('s')));
--> column1 bigint | column2 bigint
--> 66 | 67
--> 67 | 68

WITH RECURSIVE r (i, v) AS (SELECT 1, nextval('s') UNION ALL SELECT i + 1, nextval('s') FROM r WHERE i < 3) TABLE r;
--> i integer | v bigint
--> 1 | 69
--> 2 | 70
--> 3 | 71

UPDATE t SET n = nextval('s') FROM (VALUES (1)) v (id) WHERE t.id = v.id RETURNING n, nextval('s');
--> n bigint | nextval bigint
--> 72 | 73

INSERT INTO t VALUES ((SELECT 1), 0) ON CONFLICT (id) DO UPDATE SET n = nextval('s') RETURNING n;
--> n bigint
--> 74

-- Finding the position of an error repeats no call.
SELECT 1 / (nextval('s') * 0);
--> error 22012

SELECT nextval('s'), nextval('s'), setval('s', 1000), nextval('s'), nextval('s'), (SELECT last_value FROM s);
--> nextval bigint | nextval bigint | setval bigint | nextval bigint | nextval bigint | last_value bigint
--> 76 | 77 | 1000 | 1001 | 1002 | 1002

-- A row that waits keeps its branch, and repeats no effect.
SELECT count(CASE WHEN random() < 0.5 THEN setval('s', currval('s') + 1) ELSE setval('s', 1 + currval('s')) END), currval('s')
FROM generate_series(1, 30);
--> count bigint | currval bigint
--> 30 | 1032

SELECT set_config('a.b', 'x', false), set_config('a.b', current_setting('a.b') || 'y', false), nextval('s');
--> set_config text | set_config text | nextval bigint
--> x | xy | 1033

-- A default continues where the query has stopped.
CREATE TABLE numbered (id bigint DEFAULT nextval('s'), a bigint, b bigint);

WITH v AS (SELECT nextval('s') a, nextval('s') b) INSERT INTO numbered (a, b) TABLE v RETURNING *;
--> id bigint | a bigint | b bigint
--> 1036 | 1034 | 1035

CREATE SEQUENCE short MAXVALUE 5;

SELECT max(nextval('short')) FROM t;
--> max bigint
--> 4

SELECT nextval('short') FROM t;
--> error 2200H

SELECT currval('short');
--> currval bigint
--> 5

DROP SEQUENCE short;

SELECT lastval();
--> error 55000

BEGIN;

DECLARE c CURSOR FOR SELECT nextval('s') FROM t;

SELECT pg_advisory_xact_lock(1);
--> pg_advisory_xact_lock void
--> ''

FETCH ALL c;
--> nextval bigint
--> 1037
--> 1038
--> 1039
--> 1040

SELECT count(*) FROM pg_locks WHERE locktype = 'advisory';
--> count bigint
--> 1

COMMIT;

-- Routines. These two wait for the log in each call.
CREATE SEQUENCE calls;

CREATE FUNCTION counted(n int) RETURNS int STABLE LANGUAGE plpgsql AS $$ BEGIN PERFORM nextval('calls'); RETURN n; END $$;

CREATE TABLE trace (id serial, what text);

CREATE FUNCTION traced(label text, n int) RETURNS int LANGUAGE plpgsql AS $$
BEGIN INSERT INTO trace (what) VALUES (label || n); RETURN n; END $$;

SELECT traced('s', g) FROM generate_series(1, 9) g WHERE traced('w', g) % 2 = 0 LIMIT 2;
--> traced integer
--> 2
--> 4

SELECT sum(traced('a', g)) FILTER (WHERE traced('f', g) > 1) FROM generate_series(1, 2) g;
--> sum bigint
--> 2

SELECT CASE traced('c', 2) WHEN 1 THEN 0 WHEN 2 THEN nullif(traced('n', 1), 2) END, traced('i', 3) IN (1, 2, 3);
--> case integer | ?column? boolean
--> 1 | t

SELECT EXISTS (SELECT FROM generate_series(1, 9) g WHERE traced('e', g) = 2);
--> exists boolean
--> t

SELECT x FROM generate_series(1, 9) g, traced('l', g) x WHERE x > 1 LIMIT 1;
--> x integer
--> 2

SELECT nullif(id, 1) + traced('z', id) FROM t ORDER BY id LIMIT traced('m', 2) FOR UPDATE;
--> ?column? integer
--> NULL
--> 4

SELECT string_agg(what, ' ' ORDER BY id) FROM trace;
--> string_agg text
--> w1 w2 s2 w3 w4 s4 f1 f2 a2 c2 n1 i3 e1 e2 l1 l2 m2 z1 z2

-- A join calls a stable routine for each row, and not for each pair of rows.
CREATE TABLE many AS SELECT generate_series(1, 20) id;

SELECT count(*), setval('calls', 1) FROM many;
--> count bigint | setval bigint
--> 20 | 1

SELECT count(*), currval('calls') < 100 FROM many a JOIN many b ON counted(a.id) = counted(b.id) + 1;
--> count bigint | ?column? boolean
--> 19 | t

SELECT count(b.id), currval('calls') < 200 FROM many a LEFT JOIN many b ON a.id = counted(b.id) + 1;
--> count bigint | ?column? boolean
--> 19 | t

SELECT a.id FROM t a, many b WHERE counted(b.id) > 1 AND a.id = counted(4 / (b.id - 1)) ORDER BY a.id LIMIT 3;
--> id integer
--> 1
--> 1
--> 2
