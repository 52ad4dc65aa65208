-- IntervalStyle in results, conversions and writes.
CREATE TABLE span (id int PRIMARY KEY, i interval DEFAULT '26 hours', t text DEFAULT now() - now(), j jsonb);
INSERT INTO span (id, i) VALUES (1, '0'), (2, '-14 mons'), (3, '-1 day -1 sec'), (4, '1 year -1 day 61.25 sec'), (5, '-0.5 sec');
--> INSERT 0 5
CREATE VIEW mixed AS SELECT interval '-1 2:00' AS a, (interval '-1 2' DAY TO HOUR)::text AS b;
SELECT i, i::text FROM span ORDER BY id;
--> i interval | i text
--> 00:00:00 | 00:00:00
--> -1 years -2 mons | -1 years -2 mons
--> -1 days -00:00:01 | -1 days -00:00:01
--> 1 year -1 days +00:01:01.25 | 1 year -1 days +00:01:01.25
--> -00:00:00.5 | -00:00:00.5
SET intervalstyle = postgres_verbose;
SELECT i, i::text FROM span ORDER BY id;
--> i interval | i text
--> @ 0 | @ 0
--> @ 1 year 2 mons ago | @ 1 year 2 mons ago
--> @ 1 day 1 sec ago | @ 1 day 1 sec ago
--> @ 1 year -1 days 1 min 1.25 secs | @ 1 year -1 days 1 min 1.25 secs
--> @ 0.5 secs ago | @ 0.5 secs ago
SET intervalstyle = sql_standard;
SELECT i, i::text::interval = i FROM span ORDER BY id;
--> i interval | ?column? boolean
--> 0 | t
--> -1-2 | t
--> -1 0:00:01 | t
--> +1-0 -1 +0:01:01.25 | t
--> -0:00:00.5 | t

-- A leading minus now applies to all fields, but stored literals keep their meaning.
CREATE VIEW negative AS SELECT interval '-1 2:00' AS a, interval '-1 2' DAY TO HOUR * 1 AS b, '{-1 2:00}'::interval[] AS c;
CREATE TABLE due (i interval DEFAULT '-1 2:00', t text CHECK (t::interval < '1 day'));
INSERT INTO due (t) VALUES ('-3 4:00') RETURNING i, t::interval;
--> i interval | t interval
--> -1 2:00:00 | -3 4:00:00
SELECT * FROM mixed, negative, json_to_record('{"d": "-1 2:00"}') AS r (d interval);
--> a interval | b text | a interval | b interval | c interval[] | d interval
--> +0-0 -1 +2:00:00 | +0-0 -1 +2:00:00 | -1 2:00:00 | -1 2:00:00 | {"-1 2:00:00"} | -1 2:00:00
SET intervalstyle = iso_8601;
SELECT * FROM mixed, negative;
--> a interval | b text | a interval | b interval | c interval[]
--> P-1DT2H | P-1DT2H | P-1DT-2H | P-1DT-2H | {P-1DT-2H}
SELECT i, i::text FROM span ORDER BY id;
--> i interval | i text
--> PT0S | PT0S
--> P-1Y-2M | P-1Y-2M
--> P-1DT-1S | P-1DT-1S
--> P1Y-1DT1M1.25S | P1Y-1DT1M1.25S
--> PT-0.5S | PT-0.5S
SELECT ARRAY[i] || i, ROW(i, 1), ARRAY[i]::text, ARRAY[i]::text[], ROW(i)::text, 'x' || i, concat(i), format('%L', i), quote_literal(i), array_to_string(ARRAY[i], '') FROM span WHERE id = 2;
--> ?column? interval[] | row record | array text | array text[] | row text | ?column? text | concat text | format text | quote_literal text | array_to_string text
--> {P-1Y-2M,P-1Y-2M} | (P-1Y-2M,1) | {P-1Y-2M} | {P-1Y-2M} | (P-1Y-2M) | xP-1Y-2M | P-1Y-2M | ''P-1Y-2M'' | ''P-1Y-2M'' | P-1Y-2M
SELECT row_to_json(span), to_jsonb(ARRAY[i]), json_build_object(i, i), json_agg(i) OVER () FROM span WHERE id = 2;
--> row_to_json json | to_jsonb jsonb | json_build_object json | json_agg json
--> {"id":2,"i":"P-1Y-2M","t":"00:00:00","j":null} | ["P-1Y-2M"] | {"P-1Y-2M" : "P-1Y-2M"} | ["P-1Y-2M"]
SELECT jsonb_agg(i), json_object_agg(id, i) FROM span WHERE id = 2;
--> jsonb_agg jsonb | json_object_agg json
--> ["P-1Y-2M"] | { "2" : "P-1Y-2M" }
SELECT json_agg(DISTINCT n * interval '1 hour') FROM generate_series(9, 10) n;
--> json_agg json
--> ["PT9H", "PT10H"]
SELECT CASE WHEN id = 2 THEN ROW(i, 'a'::varchar) ELSE ROW(i, t) END FROM span WHERE id IN (2, 3);
--> row record
--> (P-1DT-1S,00:00:00)
--> (P-1Y-2M,a)
INSERT INTO span (id) VALUES (6) RETURNING i, i::text, t;
--> i interval | i text | t text
--> PT26H | PT26H | PT0S
UPDATE span SET t = i, j = to_jsonb(i) WHERE i::text = 'PT26H' RETURNING t, j;
--> t text | j jsonb
--> PT26H | "PT26H"
INSERT INTO span (id) VALUES (2) ON CONFLICT (id) DO UPDATE SET t = span.i || '/' || excluded.i RETURNING t;
--> t text
--> P-1Y-2M/PT26H
INSERT INTO span (id, t) SELECT 7, i FROM span WHERE id = 3 RETURNING t;
--> t text
--> P-1DT-1S
DO $$ DECLARE s text := interval '2 days'; BEGIN UPDATE span SET t = s WHERE id = 1; END $$;
CREATE VIEW shown AS SELECT 'x' || i AS a, concat(i) AS b, i::text AS c FROM span;
SELECT pg_get_viewdef('shown');
--> pg_get_viewdef text
--> ' SELECT ('x'::text || span.i) AS a,\n    concat(span.i) AS b,\n    (span.i)::text AS c\n   FROM span;'
SELECT column_default FROM information_schema.columns WHERE table_name IN ('span', 'due') AND column_name = 'i';
--> column_default character varying
--> ''P-1DT-2H'::interval'
--> ''PT26H'::interval'
DROP VIEW shown;
ALTER TABLE span ALTER i TYPE text;
RESET intervalstyle;
SELECT i, t FROM span ORDER BY id;
--> i text | t text
--> PT0S | P2D
--> P-1Y-2M | P-1Y-2M/PT26H
--> P-1DT-1S | 00:00:00
--> P1Y-1DT1M1.25S | 00:00:00
--> PT-0.5S | 00:00:00
--> PT26H | PT26H
--> PT26H | P-1DT-1S
SELECT 'P0003'::interval, 'P0001-06'::interval, 'PT07:45'::interval, 'P2DT010203'::interval;
--> interval interval | interval interval | interval interval | interval interval
--> 3 years | 1 year 6 mons | 07:45:00 | 2 days 01:02:03
SET IntervalStyle = sql_standard;
CREATE VIEW designated AS SELECT interval 'P-1Y2M' YEAR TO MONTH AS span;
SELECT span::text FROM designated;
--> span text
--> -0-10
SELECT interval 'P2.25e3Y', interval 'P1e-1DT-1E+2S', interval 'P1e7', interval 'P1e1-2e0-3T1e1:2';
--> interval interval | interval interval | interval interval | interval interval
--> 2250-0 | 2:22:20 | 10000000-0 | +10-2 +3 +10:02:00
SELECT interval 'P1e20Y';
--> error 22015
SELECT interval 'P1e400Y';
--> error 22007
SELECT interval 'P1eY';
--> error 22007
