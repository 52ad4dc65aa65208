-- P4: input and output.
SELECT '1999-01-08'::date AS a, 'January 8, 1999'::date AS b, '1/8/1999'::date AS c, '01/02/03'::date AS d, '1999-Jan-08'::date AS e, '08-Jan-99'::date AS f;
--> a date | b date | c date | d date | e date | f date
--> 1999-01-08 | 1999-01-08 | 1999-01-08 | 2003-01-02 | 1999-01-08 | 1999-01-08
SELECT '19990108'::date AS a, '990108'::date AS b, '1999.008'::date AS c, 'J2451187'::date AS d, 'January 8, 99 BC'::date AS e, 'epoch'::date AS f;
--> a date | b date | c date | d date | e date | f date
--> 1999-01-08 | 1999-01-08 | 1999-01-08 | 1999-01-08 | 0099-01-08 BC | 1970-01-01
SELECT '04:05:06.789'::time AS a, '040506'::time AS b, '04:05 PM'::time AS c, '12:00am'::time AS d, '04:05:06-08:00'::time AS e, '24:00'::time AS f, 'allballs'::time AS g;
--> a time without time zone | b time without time zone | c time without time zone | d time without time zone | e time without time zone | f time without time zone | g time without time zone
--> 04:05:06.789 | 04:05:06 | 16:05:00 | 00:00:00 | 04:05:06 | 24:00:00 | 00:00:00
SELECT '2026-01-02T03:04:05.1234567+02:00'::timestamp AS a, '2026-01-02T03:04:05.123Z'::timestamptz AS b, '20260102T030405-0530'::timestamptz AS c;
--> a timestamp without time zone | b timestamp with time zone | c timestamp with time zone
--> 2026-01-02 03:04:05.123457 | 2026-01-02 03:04:05.123+00 | 2026-01-02 08:34:05+00
SELECT 'Fri, 02 Jan 2026 03:04:05 GMT'::timestamptz AS a, 'Fri Jan 2 03:04:05 2026 PST'::timestamptz AS b, '2026-07-01 12:00 America/New_York'::timestamptz AS c, '2026-07-01 12:00 GMT+2'::timestamptz AS d;
--> a timestamp with time zone | b timestamp with time zone | c timestamp with time zone | d timestamp with time zone
--> 2026-01-02 03:04:05+00 | 2026-01-02 11:04:05+00 | 2026-07-01 16:00:00+00 | 2026-07-01 14:00:00+00
SELECT 'infinity'::timestamptz AS a, '-infinity'::date AS b, '0044-03-15 12:00 BC'::timestamptz AS c, '2026-12-31 23:59:60'::timestamp AS d, '12345-01-01'::timestamp AS e;
--> a timestamp with time zone | b date | c timestamp with time zone | d timestamp without time zone | e timestamp without time zone
--> infinity | -infinity | 0044-03-15 12:00:00+00 BC | 2027-01-01 00:00:00 | 12345-01-01 00:00:00
SELECT '2026-01-01 00:00:00.5'::timestamp(0) AS a, '1999-01-01 00:00:00.5'::timestamp(0) AS b, '10:00:00.126'::time(2) AS c;
--> a timestamp(0) without time zone | b timestamp(0) without time zone | c time(2) without time zone
--> 2026-01-01 00:00:01 | 1999-01-01 00:00:00 | 10:00:00.13
SELECT '2026-02-30'::date;
--> error 22008
SELECT '2026-13-01'::date;
--> error 22008
SELECT 'soon'::timestamp;
--> error 22007
SELECT ''::date;
--> error 22007
SELECT '1700000000'::timestamptz;
--> error 22008
SELECT '2026-01-01 25:00'::timestamp;
--> error 22008
SELECT '2026-01-01 10:00+16'::timestamptz;
--> error 22009
SELECT '2026-01-01 10:00 Mars/Olympus'::timestamptz;
--> error 22023
SELECT '294276-01-01'::timestamp;
--> refused
SELECT '1 year 2 mons -3 days 04:05:06.5'::interval AS a, '@ 1.5 weeks ago'::interval AS b, '1-2 3 4:05'::interval AS c, '1.55 years'::interval AS d, '90'::interval AS e, '1h30m'::interval AS f;
--> a interval | b interval | c interval | d interval | e interval | f interval
--> 1 year 2 mons -3 days +04:05:06.5 | -10 days -12:00:00 | 1 year 2 mons 3 days 04:05:00 | 1 year 7 mons | 00:01:30 | 01:30:00
SELECT 'P1Y2M3DT4H5M6.5S'::interval AS a, 'P0001-02-03T04:05:06'::interval AS b, 'PT-1.5H'::interval AS c, '1:02.5'::interval AS d, '-1 +02:03'::interval AS e;
--> a interval | b interval | c interval | d interval | e interval
--> 1 year 2 mons 3 days 04:05:06.5 | 1 year 2 mons 3 days 04:05:06 | -01:30:00 | 00:01:02.5 | -1 days +02:03:00
SELECT '1 day 1 day'::interval;
--> error 22007
SELECT '3000000000 days'::interval;
--> error 22015

-- Arithmetic.
SELECT date '2026-01-31' + 1 AS a, date '2026-01-31' + interval '1 month' AS b, date '2026-01-31' - date '2025-01-01' AS c, time '10:00' + date '2026-01-01' AS d;
--> a date | b timestamp without time zone | c integer | d timestamp without time zone
--> 2026-02-01 | 2026-02-28 00:00:00 | 395 | 2026-01-01 10:00:00
SELECT time '23:00' + interval '2 hours' AS a, time '01:00' - interval '1 day 2 hours' AS b, time '01:00' - time '03:00' AS c, timestamp '2026-03-01' - timestamp '2026-01-01 12:00' AS d;
--> a time without time zone | b time without time zone | c interval | d interval
--> 01:00:00 | 23:00:00 | -02:00:00 | 58 days 12:00:00
SELECT interval '1 month 1 day' * 1.5 AS a, interval '1 month' / 7 AS b, -interval '1 day' AS c, justify_interval('1 mon -1 hour') AS d, justify_hours('27 hours') AS e, justify_days('35 days') AS f;
--> a interval | b interval | c interval | d interval | e interval | f interval
--> 1 mon 16 days 12:00:00 | 4 days 06:51:25.6896 | -1 days | 29 days 23:00:00 | 1 day 03:00:00 | 1 mon 5 days
SELECT 'infinity'::timestamp + interval '1 day' AS a, 'infinity'::date + 1 AS b, isfinite('-infinity'::date) AS c, 'infinity'::date > now() AS d, 'infinity'::timestamptz::date AS e;
--> a timestamp without time zone | b date | c boolean | d boolean | e date
--> infinity | infinity | f | t | infinity
SELECT 'infinity'::date - date '2026-01-01';
--> error 22008
SELECT timestamp '2026-01-01' + interval '300000 years';
--> error 22008
SELECT interval '2000000000 days' * 2;
--> error 22008
SELECT age(timestamp '2001-04-10', timestamp '1957-06-13') AS a, age(date '2026-01-31', date '2026-03-01') AS b, age(current_date) AS c;
--> a interval | b interval | c interval
--> 43 years 9 mons 27 days | -1 mons -1 days | 00:00:00
SELECT pg_typeof(now())::text AS a, pg_typeof(localtimestamp)::text AS b, pg_typeof(current_date)::text AS c, pg_typeof(localtime)::text AS d, now() = current_timestamp AS e;
--> a text | b text | c text | d text | e boolean
--> timestamp with time zone | timestamp without time zone | date | time without time zone | t

-- Fields.
SELECT extract(year FROM date '2026-05-06'), extract(second FROM time '10:00:01.5'), extract(epoch FROM timestamptz '2026-01-01 00:00:00.25+00'), extract(epoch FROM date '2026-01-01'), extract(milliseconds FROM interval '1.5 s');
--> extract numeric | extract numeric | extract numeric | extract numeric | extract numeric
--> 2026 | 1.500000 | 1767225600.250000 | 1767225600 | 1500.000
SELECT extract(isodow FROM date '2026-01-04') AS a, extract(week FROM date '2027-01-01') AS b, extract(epoch FROM interval '1 year 1 day') AS c, extract(julian FROM date '2026-01-01') AS d, extract(day FROM 'infinity'::date) AS e;
--> a numeric | b numeric | c numeric | d numeric | e numeric
--> 7 | 53 | 31644000.000000 | 2461042 | NULL
SELECT date_part('hour', date '2026-01-01') AS a, date_part('epoch', timestamp '2026-01-01 00:00:00.1') AS b, date_part('year', 'infinity'::timestamp) AS c, date_part('second', time '1:2:3.456') AS d;
--> a double precision | b double precision | c double precision | d double precision
--> 0 | 1767225600.1 | Infinity | 3.456
SELECT extract(hour FROM date '2026-01-01');
--> error 0A000
SELECT extract(fortnight FROM now());
--> error 22023
SELECT date_trunc('week', timestamp '2026-01-01 10:00') AS a, date_trunc('month', date '2026-05-06') AS b, date_trunc('hour', interval '1 day 02:30') AS c, date_trunc('day', timestamptz '2026-07-01 01:00+00', 'America/New_York') AS d;
--> a timestamp without time zone | b timestamp with time zone | c interval | d timestamp with time zone
--> 2025-12-29 00:00:00 | 2026-05-01 00:00:00+00 | 1 day 02:00:00 | 2026-06-30 04:00:00+00
SELECT date_bin('15 minutes', timestamp '2026-01-01 10:44', timestamp '2001-01-01 00:02:30');
--> date_bin timestamp without time zone
--> 2026-01-01 10:32:30
SELECT date_bin('0 minutes', now(), now());
--> error 22008
SELECT make_date(-44, 3, 15) AS a, make_time(1, 2, 3.5) AS b, make_timestamp(2026, 1, 2, 3, 4, 5) AS c, make_timestamptz(2026, 1, 2, 3, 4, 5, '+02') AS d, make_interval(1, 2, 3, 4, 5, 6, 7.5) AS e;
--> a date | b time without time zone | c timestamp without time zone | d timestamp with time zone | e interval
--> 0044-03-15 BC | 01:02:03.5 | 2026-01-02 03:04:05 | 2026-01-02 01:04:05+00 | 1 year 2 mons 25 days 05:06:07.5
SELECT make_date(2026, 2, 30);
--> error 22008
SELECT to_timestamp(1700000000.5) AS a, to_timestamp('infinity'::float8) AS b;
--> a timestamp with time zone | b timestamp with time zone
--> 2023-11-14 22:13:20.5+00 | infinity

-- Time zones. A skipped time gets the earlier offset, and a repeated time the later one.
SELECT timestamp '2026-03-08 02:30' AT TIME ZONE 'America/New_York' AS skipped, timestamp '2026-11-01 01:30' AT TIME ZONE 'america/new_york' AS repeated, timestamp '1800-01-01' AT TIME ZONE 'Europe/Berlin' AS early, timestamp '3026-07-01' AT TIME ZONE 'Europe/Berlin' AS late;
--> skipped timestamp with time zone | repeated timestamp with time zone | early timestamp with time zone | late timestamp with time zone
--> 2026-03-08 07:30:00+00 | 2026-11-01 06:30:00+00 | 1799-12-31 23:06:32+00 | 3026-06-30 22:00:00+00
SELECT t AT TIME ZONE 'CET' AS a, t AT TIME ZONE '+02' AS b, t AT TIME ZONE INTERVAL '+02:00' AS c, timezone('Asia/Kolkata', t) AS d, t AT TIME ZONE 'Etc/GMT-3' AS e FROM (SELECT timestamptz '2026-07-01 00:00+00' AS t) s;
--> a timestamp without time zone | b timestamp without time zone | c timestamp without time zone | d timestamp without time zone | e timestamp without time zone
--> 2026-07-01 01:00:00 | 2026-06-30 22:00:00 | 2026-07-01 02:00:00 | 2026-07-01 05:30:00 | 2026-07-01 03:00:00
SELECT now() AT TIME ZONE 'Nowhere';
--> error 22023

-- Templates.
SELECT to_char(timestamptz '2026-01-04 15:04:05.678+00', 'FMDay, DDth Mon YYYY HH12:MI:SS.MS am TZ OF "Q"Q IYYY-IW') AS a, to_char(date '2026-05-01', 'Month|Dd|Yyyy') AS b, to_char('infinity'::timestamp, 'YYYY') AS c;
--> a text | b text | c text
--> Sunday, 04th Jan 2026 03:04:05.678 pm UTC +00 Q1 2026-01 | 'May      |66|6026' | NULL
SELECT to_char(interval '1 year 2 days 27:03:04.5', 'YYYY MM DD HH24:MI:SS.MS') AS a, to_char(time '15:04', 'HH12:MI AM') AS b, to_char(interval '-90 minutes', 'HH24:MI') AS c;
--> a text | b text | c text
--> 0001 00 02 27:03:04.500 | 03:04 PM | -01:-30
SELECT to_char(1234.5, 'FM9,999.00') AS a, to_char(-12, '999S') AS b, to_char(0.1::float8, '0.999') AS c, to_char(5::bigint, '000') AS d, to_char(12345, '99') AS e;
--> a text | b text | c text | d text | e text
--> 1,234.50 | ' 12-' | ' 0.100' | ' 005' | ' ##'
SELECT to_date('05 Dec 2000', 'DD Mon YYYY') AS a, to_date('20260102', 'YYYYMMDD') AS b, to_date('1/2/69', 'MM-DD-YY') AS c, to_date('2026-10-4', 'IYYY-IW-ID') AS d, to_date('2026 60', 'YYYY DDD') AS e, to_date('2026', 'YYYY-MM') AS f;
--> a date | b date | c date | d date | e date | f date
--> 2000-12-05 | 2026-01-02 | 2069-01-02 | 2026-03-05 | 2026-03-01 | 2026-01-01
SELECT to_timestamp('2026-01-02T03:04:05.3 -05:30', 'YYYY-MM-DD"T"HH24:MI:SS.MS TZH:TZM') AS a, to_timestamp('2026   JUN 12:30 am', 'YYYY MON HH:MI AM') AS b;
--> a timestamp with time zone | b timestamp with time zone
--> 2026-01-02 08:34:05.3+00 | 2026-06-01 00:30:00+00
SELECT to_date('2026-02-30', 'YYYY-MM-DD');
--> error 22008
SELECT to_date('x', 'YYYY');
--> error 22007
SELECT to_timestamp('13', 'HH');
--> error 22007
SELECT to_number('12,454.8-', '99G999D9S') AS a, to_number('$1,234.56', 'L9,999.99') AS b, to_number('-12.345', '999.99') AS c, to_number('123456', '999') AS d, to_number('<12>', '99PR') AS e;
--> a numeric | b numeric | c numeric | d numeric | e numeric
--> -12454.8 | 1234.56 | -12.34 | 123 | -12

-- Special syntax.
SELECT (INTERVAL '1 day 2:03:04' HOUR TO MINUTE)::text AS a, (INTERVAL '1.9' YEAR)::text AS b, (INTERVAL '1:30' MINUTE TO SECOND)::text AS c, (INTERVAL '3' DAY)::text AS d, INTERVAL '1' days;
--> a text | b text | c text | d text | days interval
--> 1 day 02:03:00 | 1 year | 00:01:30 | 3 days | 00:00:01
SELECT make_interval(days => 10) AS a, make_interval(1, secs := 1.5) AS b, make_interval() AS c, date(timestamp '2026-01-02 03:04') AS d, date('2026-01-02') AS e;
--> a interval | b interval | c interval | d date | e date
--> 10 days | 1 year 00:00:01.5 | 00:00:00 | 2026-01-02 | 2026-01-02
SELECT current_timestamp(3), localtimestamp(0), localtime(2), current_date WHERE false;
--> current_timestamp timestamp(3) with time zone | localtimestamp timestamp(0) without time zone | localtime time(2) without time zone | current_date date
SELECT (date '2001-02-16', date '2001-12-21') OVERLAPS (date '2001-10-30', date '2002-10-30') AS a, (date '2001-02-16', interval '100 days') OVERLAPS (date '2001-10-30', date '2002-10-30') AS b, (time '1:00', time '2:00') OVERLAPS (time '2:00', NULL::time) AS c, (now(), now()) OVERLAPS (now(), now()) AS d;
--> a boolean | b boolean | c boolean | d boolean
--> t | f | NULL | t
SELECT to_timestamp('2024 59.99765', 'YYYY SS.FF' || n), to_char(27, '\"99\"') FROM generate_series(2, 3) n;
--> to_timestamp timestamp with time zone | to_char text
--> 2024-01-01 00:00:59.998+00 | " 27"
--> 2024-01-01 00:01:00+00 | " 27"
