-- Whole statements in which the classic dialect is more lenient, or a value must not be computed in advance.
CREATE TABLE t (id int PRIMARY KEY, n numeric, tags text[], at timestamptz DEFAULT clock_timestamp());
INSERT INTO t (id, n) VALUES (1, 0), (2, 1.5);
--> INSERT 0 2
INSERT INTO t (id, n, tags) SELECT id + 2, '2.50', '{a}' FROM t;
--> INSERT 0 2
UPDATE t SET at = clock_timestamp() WHERE at <= clock_timestamp() RETURNING id, n, tags;
--> id integer | n numeric | tags text[]
--> 1 | 0 | NULL
--> 2 | 1.5 | NULL
--> 3 | 2.50 | {a}
--> 4 | 2.50 | {a}
SELECT n, count(*) AS c FROM t GROUP BY n HAVING c > 1;
--> error 42703
CREATE TABLE defaults (a int, b int DEFAULT a);
--> error 0A000

SELECT set_config('app.tenant', '1', false), current_setting('app.tenant', true);
--> set_config text | current_setting text
--> 1 | 1
SELECT set_config('app.tenant', id::text, false), current_setting('app.tenant') FROM t;
--> set_config text | current_setting text
--> 1 | 1
--> 2 | 2
--> 3 | 3
--> 4 | 4

SELECT k[0], array_lower(k, 1) FROM (SELECT indkey::int2[] AS k FROM pg_index WHERE indrelid = 't'::regclass) q;
--> k smallint | array_lower integer
--> 1 | 0

SELECT ts_rewrite('a'::tsquery, 'SELECT target, substitute FROM aliases');
--> refused
SELECT pg_relation_filepath('t');
--> refused
SELECT * FROM pg_ls_dir('.');
--> refused
SELECT pg_ls_waldir() FROM t;
--> refused
SELECT no_such_function(1);
--> error 42883

-- An expression that fails for an existing row keeps its SQLSTATE.
CREATE INDEX ON t ((1 / n));
--> error 22012
ALTER TABLE t ADD CHECK (tags[1]::int > 0);
--> error 22P02
ALTER TABLE t ADD CHECK (id * 2147483647 > 0);
--> error 22003

-- The literals of a view are read once, in the zone of its creator. Its conversions use the zone of its reader.
SET TimeZone = 'America/New_York';
CREATE VIEW v AS SELECT timestamptz '2024-01-01' AS at, timestamp '2024-01-01'::timestamptz AS converted;
SET TimeZone = 'Asia/Tokyo';
SELECT * FROM v;
--> at timestamp with time zone | converted timestamp with time zone
--> 2024-01-01 14:00:00+09 | 2024-01-01 00:00:00+09
SET TimeZone = 'UTC';
SELECT * FROM v;
--> at timestamp with time zone | converted timestamp with time zone
--> 2024-01-01 05:00:00+00 | 2024-01-01 00:00:00+00
CREATE OR REPLACE VIEW v AS SELECT timestamptz '2024-01-01' AS at, timestamp '2024-01-01'::timestamptz AS converted;
SET TimeZone = 'Asia/Tokyo';
SELECT * FROM v;
--> at timestamp with time zone | converted timestamp with time zone
--> 2024-01-01 09:00:00+09 | 2024-01-01 00:00:00+09
