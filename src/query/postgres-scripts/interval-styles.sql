-- IntervalStyle in results, conversions and writes.
CREATE TABLE span (id int PRIMARY KEY, i interval DEFAULT '26 hours', t text DEFAULT now() - now(), j jsonb);
INSERT INTO span (id, i) VALUES (1, '0'), (2, '-14 mons'), (3, '-1 day -1 sec'), (4, '1 year -1 day 61.25 sec'), (5, '-0.5 sec');
CREATE VIEW mixed AS SELECT interval '-1 2:00' AS a, (interval '-1 2' DAY TO HOUR)::text AS b;
SELECT i, i::text FROM span ORDER BY id;
SET intervalstyle = postgres_verbose;
SELECT i, i::text FROM span ORDER BY id;
SET intervalstyle = sql_standard;
SELECT i, i::text::interval = i FROM span ORDER BY id;

-- A leading minus now applies to all fields, but stored literals keep their meaning.
CREATE VIEW negative AS SELECT interval '-1 2:00' AS a, interval '-1 2' DAY TO HOUR AS b, '{-1 2:00}'::interval[] AS c;
CREATE TABLE due (i interval DEFAULT '-1 2:00', t text CHECK (t::interval < '1 day'));
INSERT INTO due (t) VALUES ('-3 4:00') RETURNING i, t::interval;
SELECT * FROM mixed, negative, json_to_record('{"d": "-1 2:00"}') AS r (d interval);
SET intervalstyle = iso_8601;
SELECT * FROM mixed, negative;
SELECT i, i::text FROM span ORDER BY id;
SELECT ARRAY[i] || i, ROW(i, 1), ARRAY[i]::text, ARRAY[i]::text[], ROW(i)::text, 'x' || i, concat(i), format('%L', i), quote_literal(i), array_to_string(ARRAY[i], '') FROM span WHERE id = 2;
SELECT row_to_json(span), to_jsonb(ARRAY[i]), json_build_object(i, i), json_agg(i) OVER () FROM span WHERE id = 2;
SELECT jsonb_agg(i), json_object_agg(id, i) FROM span WHERE id = 2;
INSERT INTO span (id) VALUES (6) RETURNING i, i::text, t;
UPDATE span SET t = i, j = to_jsonb(i) WHERE i::text = 'PT26H' RETURNING t, j;
INSERT INTO span (id) VALUES (2) ON CONFLICT (id) DO UPDATE SET t = span.i || '/' || excluded.i RETURNING t;
INSERT INTO span (id, t) SELECT 7, i FROM span WHERE id = 3 RETURNING t;
DO $$ DECLARE s text := interval '2 days'; BEGIN UPDATE span SET t = s WHERE id = 1; END $$;
CREATE VIEW shown AS SELECT 'x' || i AS a, concat(i) AS b, i::text AS c FROM span;
SELECT pg_get_viewdef('shown');
SELECT column_default FROM information_schema.columns WHERE table_name IN ('span', 'due') AND column_name = 'i';
ALTER TABLE span ALTER i TYPE text;
RESET intervalstyle;
SELECT i, t FROM span ORDER BY id;
SELECT 'P0003'::interval, 'P0001-06'::interval, 'PT07:45'::interval, 'P2DT010203'::interval;
