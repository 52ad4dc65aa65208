-- Calls that wait, in each position of a query (F4). The sequence shows how often each one ran.

CREATE SEQUENCE s;

CREATE TABLE t (id int PRIMARY KEY, n bigint);

INSERT INTO t SELECT g, nextval('s') FROM generate_series(1, 4) g;

SELECT nextval('s'), currval('s'), nextval('s'), lastval() FROM t WHERE id < 3;

SELECT id FROM t WHERE nextval('s') % 2 = 0;

SELECT sum(nextval('s') * 0 + id) FILTER (WHERE nextval('s') > 0), currval('s') FROM t;

SELECT nextval('s') % 2, count(*) FROM t GROUP BY 1 HAVING nextval('s') > 0;

SELECT array_agg(id ORDER BY nextval('s') DESC), count(DISTINCT nextval('s')) FROM t;

SELECT id FROM t ORDER BY nextval('s') DESC LIMIT nextval('s') * 0 + 2;

SELECT DISTINCT ON (nextval('s') / 100) 1 FROM t;

SELECT id, sum(id) OVER (ORDER BY nextval('s') DESC ROWS nextval('s') * 0 + 1 PRECEDING) FROM t;

SELECT count(*), currval('s') FROM t a LEFT JOIN t b ON a.id + b.id < nextval('s');

SELECT * FROM generate_series(nextval('s'), nextval('s'));

VALUES (currval('s'), nextval('s')), (currval('s'), (SELECT nextval('s')));

WITH RECURSIVE r (i, v) AS (SELECT 1, nextval('s') UNION ALL SELECT i + 1, nextval('s') FROM r WHERE i < 3) TABLE r;

UPDATE t SET n = nextval('s') FROM (VALUES (1)) v (id) WHERE t.id = v.id RETURNING n, nextval('s');

INSERT INTO t VALUES ((SELECT 1), 0) ON CONFLICT (id) DO UPDATE SET n = nextval('s') RETURNING n;

-- Finding the position of an error repeats no call.
SELECT 1 / (nextval('s') * 0);

SELECT nextval('s'), nextval('s'), setval('s', 1000), nextval('s'), nextval('s'), (SELECT last_value FROM s);

-- A row that waits keeps its branch, and repeats no effect.
SELECT count(CASE WHEN random() < 0.5 THEN setval('s', currval('s') + 1) ELSE setval('s', 1 + currval('s')) END), currval('s')
FROM generate_series(1, 30);

SELECT set_config('a.b', 'x', false), set_config('a.b', current_setting('a.b') || 'y', false), nextval('s');

-- A default continues where the query has stopped.
CREATE TABLE numbered (id bigint DEFAULT nextval('s'), a bigint, b bigint);

WITH v AS (SELECT nextval('s') a, nextval('s') b) INSERT INTO numbered (a, b) TABLE v RETURNING *;

CREATE SEQUENCE short MAXVALUE 5;

SELECT max(nextval('short')) FROM t;

SELECT nextval('short') FROM t;

SELECT currval('short');

BEGIN;

DECLARE c CURSOR FOR SELECT nextval('s') FROM t;

SELECT pg_advisory_xact_lock(1);

FETCH ALL c;

SELECT count(*) FROM pg_locks WHERE locktype = 'advisory';

COMMIT;
