-- The type time with time zone.
SELECT t, t::timetz, t::timetz(1) AS short, t::timetz::time AS time FROM unnest(ARRAY['10:30+02', '10:30', '24:00-15:59',
  '1:02:03.46 PM PST', '040506-0830', 'allballs', '2024-07-01 12:00 America/New_York', '00:00+01:02:03', '23:59:59.99Z']) t;
--> t text | t time with time zone | short time(1) with time zone | time time without time zone
--> 00:00+01:02:03 | 00:00:00+01:02:03 | 00:00:00+01:02:03 | 00:00:00
--> 040506-0830 | 04:05:06-08:30 | 04:05:06-08:30 | 04:05:06
--> 10:30 | 10:30:00+00 | 10:30:00+00 | 10:30:00
--> 10:30+02 | 10:30:00+02 | 10:30:00+02 | 10:30:00
--> 1:02:03.46 PM PST | 13:02:03.46-08 | 13:02:03.5-08 | 13:02:03.46
--> 2024-07-01 12:00 America/New_York | 12:00:00-04 | 12:00:00-04 | 12:00:00
--> 23:59:59.99Z | 23:59:59.99+00 | 24:00:00+00 | 23:59:59.99
--> 24:00-15:59 | 24:00:00-15:59 | 24:00:00-15:59 | 24:00:00
--> allballs | 00:00:00+00 | 00:00:00+00 | 00:00:00
SELECT '12:00 America/New_York'::timetz;
--> error 22007
SELECT '25:00+00'::timetz;
--> error 22008
SELECT '12:00+16'::timetz;
--> error 22009
SELECT 'noon'::timetz;
--> error 22007
CREATE TABLE shift (at time(3) with time zone PRIMARY KEY, made timetz DEFAULT current_time);
INSERT INTO shift VALUES ('12:00+02'), ('10:00+00'), ('09:00-01'), ('00:30+05'), ('23:00:00.12345-05'), (time '11:00');
--> INSERT 0 6
SELECT at, at + '3 hours', interval '1 day -1 hour' + at, at - interval '1 hour', date '2024-02-29' + at, to_json(at) FROM shift ORDER BY at;
--> error 42725
SELECT at, at AT TIME ZONE 'UTC', at AT TIME ZONE 'PST', at AT TIME ZONE interval '05:30', at AT TIME ZONE 'Asia/Tokyo' FROM shift;
--> at time(3) with time zone | timezone time with time zone | timezone time with time zone | timezone time with time zone | timezone time with time zone
--> 00:30:00+05 | 19:30:00+00 | 11:30:00-08 | 01:00:00+05:30 | 04:30:00+09
--> 09:00:00-01 | 10:00:00+00 | 02:00:00-08 | 15:30:00+05:30 | 19:00:00+09
--> 10:00:00+00 | 10:00:00+00 | 02:00:00-08 | 15:30:00+05:30 | 19:00:00+09
--> 11:00:00+00 | 11:00:00+00 | 03:00:00-08 | 16:30:00+05:30 | 20:00:00+09
--> 12:00:00+02 | 10:00:00+00 | 02:00:00-08 | 15:30:00+05:30 | 19:00:00+09
--> 23:00:00.123-05 | 04:00:00.123+00 | 20:00:00.123-08 | 09:30:00.123+05:30 | 13:00:00.123+09
SELECT extract(hour FROM at), extract(second FROM at), extract(epoch FROM at), extract(timezone FROM at),
  extract(timezone_hour FROM at), date_part('milliseconds', at), date_part('epoch', at) FROM shift;
--> extract numeric | extract numeric | extract numeric | extract numeric | extract numeric | date_part double precision | date_part double precision
--> 0 | 0.000000 | -16200.000000 | 18000 | 5 | 0 | -16200
--> 10 | 0.000000 | 36000.000000 | 0 | 0 | 0 | 36000
--> 11 | 0.000000 | 39600.000000 | 0 | 0 | 0 | 39600
--> 12 | 0.000000 | 36000.000000 | 7200 | 2 | 0 | 36000
--> 23 | 0.123000 | 100800.123000 | -18000 | -5 | 123 | 100800.123
--> 9 | 0.000000 | 36000.000000 | -3600 | -1 | 0 | 36000
SELECT extract(day FROM at) FROM shift;
--> error 0A000
SELECT min(at), max(at), count(DISTINCT at), bool_and(made <= current_time OR made > '23:00+00') FROM shift;
--> min time with time zone | max time with time zone | count bigint | bool_and boolean
--> 00:30:00+05 | 23:00:00.123-05 | 6 | t
SELECT at FROM shift WHERE at = '10:00+00' OR at > time '10:30';
--> at time(3) with time zone
--> 10:00:00+00
--> 11:00:00+00
--> 23:00:00.123-05
SELECT at - at FROM shift;
--> error 42883
SELECT (at, at + '2 hours') OVERLAPS (timetz '11:00+00', interval '1 hour') FROM shift;
--> error 42725
SELECT pg_typeof(current_time), current_time(0) = now()::timetz(0), time '10:00' AT TIME ZONE 'PST', 'infinity'::timestamptz::timetz;
--> pg_typeof regtype | ?column? boolean | timezone time with time zone | timetz time with time zone
--> time with time zone | t | 02:00:00-08 | NULL
SELECT at, count(*) OVER (ORDER BY at RANGE '1 hour' PRECEDING) FROM shift;
--> refused
CREATE VIEW late AS SELECT at AT TIME ZONE 'UTC' AS utc, current_time(2) FROM shift WHERE at > '10:00+01';
SELECT pg_get_viewdef('late'), pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'shift'::regclass;
--> pg_get_viewdef text | pg_get_expr text
--> ' SELECT (shift.at AT TIME ZONE 'UTC'::text) AS utc,\n    CURRENT_TIME(2) AS \"current_time\"\n   FROM shift\n  WHERE (shift.at > '10:00:00+01'::time with time zone);' | CURRENT_TIME
SET TimeZone = 'Asia/Kolkata';
SELECT '10:30'::timetz, time '10:30'::timetz, timestamptz '2024-01-01 00:00+00'::timetz, '{10:30}'::timetz[], extract(timezone FROM current_time);
--> timetz time with time zone | timetz time with time zone | timetz time with time zone | timetz time with time zone[] | extract numeric
--> 10:30:00+05:30 | 10:30:00+05:30 | 05:30:00+05:30 | {10:30:00+05:30} | 19800
UPDATE shift SET made = at::time RETURNING made;
--> made time with time zone
--> 00:30:00+05:30
--> 09:00:00+05:30
--> 10:00:00+05:30
--> 11:00:00+05:30
--> 12:00:00+05:30
--> 23:00:00.123+05:30
SET TimeZone = -3;
UPDATE shift SET made = at::time RETURNING made;
--> made time with time zone
--> 00:30:00-03
--> 09:00:00-03
--> 10:00:00-03
--> 11:00:00-03
--> 12:00:00-03
--> 23:00:00.123-03
