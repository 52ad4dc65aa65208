-- PostgreSQL 18
-- Infinite intervals (F48).
CREATE TABLE v (i interval PRIMARY KEY, d interval(2) DEFAULT 'infinity' CHECK (d > '-infinity'));
INSERT INTO v VALUES ('infinity'), ('-Infinity'), ('1 day'), ('178000000 years'), ('-3 hours');
--> INSERT 0 5
INSERT INTO v VALUES (' +infinity ');
--> error 23505
SELECT 'infinity ago'::interval;
--> error 22007
SELECT '1 day infinity'::interval;
--> error 22007
SELECT 'inf'::interval;
--> error 22007
SELECT i, d, isfinite(i), -i, to_json(i), i::interval year, i::text FROM v ORDER BY i;
--> error 42702
SELECT i FROM v WHERE i > '2 days' ORDER BY i DESC;
--> i interval
--> infinity
--> 178000000 years
SELECT i + '1 day', i - interval '1 day', interval '1 day' - i, i + i, i * 2, -0.5 * i, i / -3, i * 'inf', justify_days(i), justify_hours(i),
  justify_interval(i), date_trunc('hour', i), to_char(i, 'HH24') FROM v WHERE NOT isfinite(i) ORDER BY i;
--> ?column? interval | ?column? interval | ?column? interval | ?column? interval | ?column? interval | ?column? interval | ?column? interval | ?column? interval | justify_days interval | justify_hours interval | justify_interval interval | date_trunc interval | to_char text
--> -infinity | -infinity | infinity | -infinity | -infinity | infinity | infinity | -infinity | -infinity | -infinity | -infinity | -infinity | NULL
--> infinity | infinity | -infinity | infinity | infinity | -infinity | -infinity | infinity | infinity | infinity | infinity | infinity | NULL
SELECT interval 'infinity' + '-infinity';
--> error 22008
SELECT interval 'infinity' - interval 'infinity';
--> error 22008
SELECT interval 'infinity' * 0;
--> error 22008
SELECT interval 'infinity' * 'nan';
--> error 22008
SELECT interval 'infinity' / 0;
--> error 22012
SELECT interval 'infinity' / 'inf';
--> error 22008
SELECT interval '0' * 'inf';
--> error 22008
SELECT interval '1 day' * 'inf', '-inf' * interval '1 day', interval '1 day' / 'inf';
--> ?column? interval | ?column? interval | ?column? interval
--> infinity | -infinity | 00:00:00
SELECT timestamp '2020-01-01' + i, timestamptz '2020-01-01' - i, date '2020-01-01' + i FROM v WHERE NOT isfinite(i) ORDER BY i;
--> ?column? timestamp without time zone | ?column? timestamp with time zone | ?column? timestamp without time zone
--> -infinity | infinity | -infinity
--> infinity | -infinity | infinity
SELECT timestamp 'infinity' + interval 'infinity', timestamp 'infinity' - interval '-infinity';
--> ?column? timestamp without time zone | ?column? timestamp without time zone
--> infinity | infinity
SELECT timestamp 'infinity' - interval 'infinity';
--> error 22008
SELECT timestamp 'infinity' - timestamp '2020-01-01', timestamptz '2020-01-01' - timestamptz 'infinity',
  age(timestamp 'infinity', timestamp '-infinity'), age(timestamptz 'infinity'), age(timestamptz '-infinity', now());
--> ?column? interval | ?column? interval | age interval | age interval | age interval
--> infinity | -infinity | infinity | -infinity | -infinity
SELECT timestamp 'infinity' - timestamp 'infinity';
--> error 22008
SELECT time '10:00' + interval 'infinity';
--> error 22008
SELECT interval 'infinity'::time;
--> error 22008
SELECT u, extract(epoch FROM interval '-infinity'), date_part(u, interval 'infinity')
FROM unnest('{microsecond,second,minute,hour,day,month,quarter,year,decade,century,millennium,epoch}'::text[]) u;
--> u text | extract numeric | date_part double precision
--> century | -Infinity | Infinity
--> day | -Infinity | Infinity
--> decade | -Infinity | Infinity
--> epoch | -Infinity | Infinity
--> hour | -Infinity | Infinity
--> microsecond | -Infinity | NULL
--> millennium | -Infinity | Infinity
--> minute | -Infinity | NULL
--> month | -Infinity | NULL
--> quarter | -Infinity | NULL
--> second | -Infinity | NULL
--> year | -Infinity | Infinity
SELECT date_bin('infinity', timestamp '2020-01-01', timestamp '2020-01-01');
--> error 22008
SELECT generate_series(timestamp '2020-01-01', timestamp '2020-01-02', 'infinity');
--> error 22023
SELECT timestamp '2020-01-01' AT TIME ZONE interval 'infinity';
--> error 22023
SELECT (timestamp '2020-01-01', interval 'infinity') OVERLAPS (timestamp '2030-01-01', interval '1 day');
--> overlaps boolean
--> t
SELECT sum(i), avg(i), min(i), max(i), count(DISTINCT d) FROM v WHERE i > '-infinity';
--> sum interval | avg interval | min interval | max interval | count bigint
--> infinity | infinity | -03:00:00 | infinity | 1
SELECT sum(i) FROM v;
--> error 22008
SELECT i, count(*) OVER (ORDER BY i RANGE BETWEEN '2 days' PRECEDING AND '2 days' FOLLOWING),
  count(*) OVER (ORDER BY i RANGE BETWEEN 'infinity' PRECEDING AND 'infinity' PRECEDING),
  count(*) OVER (ORDER BY i RANGE BETWEEN 'infinity' FOLLOWING AND 'infinity' FOLLOWING),
  sum(i) OVER (ORDER BY i ROWS 1 PRECEDING) FROM v ORDER BY i;
--> i interval | count bigint | count bigint | count bigint | sum interval
--> -infinity | 1 | 1 | 5 | -infinity
--> -03:00:00 | 2 | 1 | 1 | -infinity
--> 1 day | 2 | 1 | 1 | 1 day -03:00:00
--> 178000000 years | 1 | 1 | 1 | 178000000 years 1 day
--> infinity | 1 | 5 | 1 | infinity
SELECT t, count(*) OVER (ORDER BY t RANGE BETWEEN '1 day' PRECEDING AND 'infinity' FOLLOWING),
  count(*) OVER (ORDER BY t::date DESC RANGE BETWEEN 'infinity' PRECEDING AND 'infinity' PRECEDING),
  count(*) OVER (ORDER BY t::time RANGE 'infinity' PRECEDING)
FROM unnest('{-infinity,2020-01-01,2020-01-02 10:00,infinity}'::timestamp[]) t ORDER BY t;
--> t timestamp without time zone | count bigint | count bigint | count bigint
--> -infinity | 4 | 4 | 2
--> 2020-01-01 00:00:00 | 3 | 1 | 1
--> 2020-01-02 10:00:00 | 2 | 1 | 2
--> infinity | 1 | 1 | 2
SELECT count(*) OVER (ORDER BY i RANGE '-infinity' PRECEDING) FROM v;
--> error 22013
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conname = 'v_d_check';
--> pg_get_constraintdef text
--> CHECK ((d > '-infinity'::interval))
SET intervalstyle = iso_8601;
SELECT i, ARRAY[d] FROM v ORDER BY i;
--> i interval | array interval(2)[]
--> -infinity | {infinity}
--> PT-3H | {infinity}
--> P1D | {infinity}
--> P178000000Y | {infinity}
--> infinity | {infinity}
