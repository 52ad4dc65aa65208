-- The items of an IN list that read no column get one type. Each item is then compared as by the operator =.
CREATE TABLE t (n numeric(5,2), r real, v varchar(5), c char(4), x text, i int, z timestamptz(2));
INSERT INTO t VALUES (0.1, 0.1, 'a ', 'a', 'a ', 16777217, '2020-01-01');
--> INSERT 0 1
SELECT n IN (0.1::real, 2::real), n IN (r, 5), n IN (r, 5, 6), n IN (r, 0.1), n NOT IN (r, NULL) FROM t;
--> ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean
--> f | f | f | t | NULL
SELECT r IN (0.1, 0.2), r IN (0.1), r IN (n, 7, 8), r IN (n, 0.1), r IN (n, '0.1'), i IN (16777216::real, 1::real) FROM t;
--> ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean
--> t | f | f | f | t | f
SELECT v IN (c, 'q'), v IN ('a'::char(3), 'b'::char(3)), v IN ('a'::char(3), x || 'k'), v IN ('a', 'b'::char(3)) FROM t;
--> ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean
--> t | f | t | f
SELECT c IN (v, x), c IN ('a '::text, 'b'::text), c IN (x, 'b'), x IN (c, c), c IN ('a '::varchar, 'b') FROM t;
--> ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean
--> t | t | f | f | t
SELECT x IN (1, 2) FROM t;
--> error 42883

-- Aggregates and window functions drop the modifier of their argument.
SELECT min(n), max(z), min(v), array_agg(n), array_agg(v), mode() WITHIN GROUP (ORDER BY n), percentile_disc(0.5) WITHIN GROUP (ORDER BY v) FROM t;
--> min numeric | max timestamp with time zone | min text | array_agg numeric[] | array_agg character varying[] | mode numeric | percentile_disc character varying
--> 0.10 | 2020-01-01 00:00:00+00 | 'a ' | {0.10} | {"a "} | 0.10 | 'a '
SELECT lag(n) OVER (), first_value(v) OVER (), max(z) OVER (), nth_value(z, 1) OVER (), lag(n, 1, 1.2345) OVER (), lead(v, 1, 'longer than 5') OVER () FROM t;
--> lag numeric | first_value character varying | max timestamp with time zone | nth_value timestamp with time zone | lag numeric | lead character varying
--> NULL | 'a ' | 2020-01-01 00:00:00+00 | 2020-01-01 00:00:00+00 | 1.2345 | longer than 5

-- These print an instant in the session's time zone.
CREATE INDEX ON t (to_jsonb(z));
--> error 42P17
CREATE INDEX ON t (jsonb_build_object('z', z));
--> error 42P17
CREATE INDEX ON t (jsonb_build_array(ARRAY[z]));
--> error 42P17
CREATE INDEX ON t ((row_to_json(ROW(z))::text));
--> error 42P17
CREATE INDEX ON t (array_to_string(ARRAY[z], ','));
--> error 42P17
CREATE INDEX ON t (concat(z));
--> error 42P17
CREATE INDEX ON t (i) WHERE to_jsonb(z) = '1';
--> error 42P17
CREATE TABLE u (z timestamptz, j jsonb GENERATED ALWAYS AS (to_jsonb(z)) STORED);
--> error 42P17

CREATE SEQUENCE counted AS int START 5 INCREMENT 2 CYCLE;
SELECT schemaname, sequencename, data_type, start_value, min_value, max_value, increment_by, cycle, cache_size, last_value FROM pg_sequences;
--> schemaname name | sequencename name | data_type regtype | start_value bigint | min_value bigint | max_value bigint | increment_by bigint | cycle boolean | cache_size bigint | last_value bigint
--> public | counted | integer | 5 | 1 | 2147483647 | 2 | t | 1 | NULL
SELECT nextval('counted'), nextval('counted');
--> nextval bigint | nextval bigint
--> 5 | 7
SELECT sequencename, last_value FROM pg_sequences;
--> sequencename name | last_value bigint
--> counted | 7
SELECT sequencename, i FROM pg_sequences, t;
--> sequencename name | i integer
--> counted | 16777217

-- A default prints it in the zone of the session that writes.
CREATE TABLE stamped (id int, a jsonb DEFAULT to_jsonb(now()), b jsonb DEFAULT jsonb_build_object('at', now()));
SET TIME ZONE 'Asia/Tokyo';
INSERT INTO stamped (id) VALUES (1) RETURNING right(a #>> '{}', 6) AS a, right(b ->> 'at', 6) AS b;
--> a text | b text
--> +09:00 | +09:00
