-- Intervals with fields (F48).
CREATE TABLE plan (y interval year, ym interval year to month, d interval day DEFAULT '3', h interval day to hour,
  m interval hour to minute, s interval day to second(3), ms interval minute to second, p interval second(0), list interval hour[]);
SELECT attname, atttypmod, format_type(atttypid, atttypmod) FROM pg_attribute WHERE attrelid = 'plan'::regclass AND attnum > 0 ORDER BY attnum;
--> attname name | atttypmod integer | format_type text
--> y | 327679 | interval year
--> ym | 458751 | interval year to month
--> d | 589823 | interval day
--> h | 67698687 | interval day to hour
--> m | 201392127 | interval hour to minute
--> s | 470286339 | interval day to second(3)
--> ms | 402718719 | interval minute to second
--> p | 268435456 | interval second(0)
--> list | 67174399 | interval hour[]
SELECT column_name::text, data_type::text, interval_type::text, datetime_precision::int, column_default::text
FROM information_schema.columns WHERE table_name = 'plan' ORDER BY ordinal_position;
--> column_name text | data_type text | interval_type text | datetime_precision integer | column_default text
--> y | interval | YEAR | 6 | NULL
--> ym | interval | YEAR TO MONTH | 6 | NULL
--> d | interval | DAY | 6 | ''3 days'::interval day'
--> h | interval | DAY TO HOUR | 6 | NULL
--> m | interval | HOUR TO MINUTE | 6 | NULL
--> s | interval | DAY TO SECOND(3) | 3 | NULL
--> ms | interval | MINUTE TO SECOND | 6 | NULL
--> p | interval | SECOND(0) | 0 | NULL
--> list | ARRAY | NULL | NULL | NULL
INSERT INTO plan VALUES ('2', '2', '2', '2', '2', '2.00051', '2:03', '2.5', '{7200,1:30}');
--> INSERT 0 1
INSERT INTO plan SELECT i, i, i, i, i, i, i, i, ARRAY[i] FROM (VALUES (interval '1 year 2 mons 3 days 04:05:06.7896')) v (i);
--> INSERT 0 1
INSERT INTO plan (y) VALUES (NULL);
--> INSERT 0 1
SELECT * FROM plan;
--> y interval year | ym interval year to month | d interval day | h interval day to hour | m interval hour to minute | s interval day to second(3) | ms interval minute to second | p interval second(0) | list interval hour[]
--> 1 year | 1 year 2 mons | 1 year 2 mons 3 days | 1 year 2 mons 3 days 04:00:00 | 1 year 2 mons 3 days 04:05:00 | 1 year 2 mons 3 days 04:05:06.79 | 1 year 2 mons 3 days 04:05:06.7896 | 1 year 2 mons 3 days 04:05:07 | {"1 year 2 mons 3 days 04:00:00"}
--> 2 years | 2 mons | 2 days | 02:00:00 | 00:02:00 | 00:00:02.001 | 00:02:03 | 00:00:03 | {02:00:00,01:00:00}
--> NULL | NULL | 3 days | NULL | NULL | NULL | NULL | NULL | NULL
SELECT y + d, s * 2, coalesce(d, d), coalesce(d, h), greatest(m, m) FROM plan WHERE d = '2 days';
--> ?column? interval | ?column? interval | coalesce interval day | coalesce interval | greatest interval hour to minute
--> 2 years 2 days | 00:00:04.002 | 2 days | 2 days | 00:02:00
SELECT count(*) FROM plan WHERE d = '2';
--> count bigint
--> 0
SELECT INTERVAL '1-2' YEAR TO MONTH, INTERVAL '1 2:03:04.5678' DAY TO SECOND(2), INTERVAL '90' MINUTE, INTERVAL '1.55' SECOND(1), INTERVAL '1 2' DAY TO HOUR;
--> interval interval year to month | interval interval day to second(2) | interval interval minute | interval interval second(1) | interval interval day to hour
--> 1 year 2 mons | 1 day 02:03:04.57 | 01:30:00 | 00:00:01.6 | 1 day 02:00:00
SELECT '5'::interval day, '5'::text::interval day, CAST('1:02' AS interval minute to second), (time '10:20:30')::interval hour,
  interval '-1 day -02:03:04'::interval day to minute, '1.239'::interval second(2), '1'::interval second(9);
--> interval interval day | interval interval day | interval interval minute to second | interval interval hour | interval interval day to minute | interval interval second(2) | interval interval second(6)
--> 5 days | 00:00:00 | 00:01:02 | 10:00:00 | -1 days -02:03:00 | 00:00:01.24 | 00:00:01
SELECT '1'::interval month to day;
--> error 42601
SELECT '1'::interval day(2);
--> error 42601
UPDATE plan SET d = d + '30 hours', s = s + '0.0004 seconds' RETURNING d, s;
--> d interval day | s interval day to second(3)
--> 1 year 2 mons 3 days | 1 year 2 mons 3 days 04:05:06.79
--> 2 days | 00:00:02.001
--> 3 days | NULL
ALTER TABLE plan ALTER s TYPE interval minute, ALTER y TYPE interval;
SELECT s, y FROM plan;
--> s interval minute | y interval
--> 00:00:00 | 2 years
--> 1 year 2 mons 3 days 04:05:00 | 1 year
--> NULL | NULL
CREATE DOMAIN days AS interval day CHECK (VALUE < '10 days');
SELECT '4'::days, interval '4 days 3 hours'::days;
--> days interval day | days interval day
--> 4 days | 4 days
CREATE VIEW terms AS SELECT INTERVAL '1' YEAR AS a, '2'::interval day to hour AS b, s::interval second(1) AS c, d + INTERVAL '1' DAY AS e FROM plan;
SELECT pg_get_viewdef('terms');
--> pg_get_viewdef text
--> ' SELECT '1 year'::interval year AS a,\n    '02:00:00'::interval day to hour AS b,\n    (plan.s)::interval second(1) AS c,\n    (plan.d + '1 day'::interval day) AS e\n   FROM plan;'
SELECT a, b FROM terms LIMIT 1;
--> a interval year | b interval day to hour
--> 1 year | 02:00:00
CREATE TABLE copied AS SELECT INTERVAL '1' HOUR AS h;
SELECT * FROM copied;
--> h interval hour
--> 01:00:00
CREATE TYPE stay AS (nights interval day);
SELECT '(3)'::stay, ROW('3')::stay, ROW(interval '3 days 1 hour')::stay;
--> stay user-defined | row user-defined | row user-defined
--> ("3 days") | ("3 days") | ("3 days")
