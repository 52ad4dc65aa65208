-- P4: columns, and the session's time zone.
CREATE TABLE moments (t timestamptz PRIMARY KEY, d date, rounded timestamp(0), span interval);
CREATE INDEX moments_d ON moments (d);
INSERT INTO moments VALUES ('infinity', 'infinity', 'infinity', '1 day'), ('-infinity', '-infinity', '-infinity', NULL), ('2026-01-01 10:00 Europe/Berlin', '2026-01-01', '2026-01-01 10:00:00.7+05', '1 mon');
--> INSERT 0 3
SELECT * FROM moments ORDER BY t;
--> t timestamp with time zone | d date | rounded timestamp(0) without time zone | span interval
--> -infinity | -infinity | -infinity | NULL
--> 2026-01-01 09:00:00+00 | 2026-01-01 | 2026-01-01 10:00:01 | 1 mon
--> infinity | infinity | infinity | 1 day
SELECT d FROM moments WHERE d > '2026-01-01' OR d < '0001-01-01' ORDER BY d;
--> d date
--> -infinity
--> infinity
UPDATE moments SET rounded = date_trunc('month', t + span) AT TIME ZONE 'utc' WHERE t > '2000-01-01';
--> UPDATE 2
SELECT rounded FROM moments WHERE rounded > now() - interval '1000 years' ORDER BY 1;
--> rounded timestamp(0) without time zone
--> 2026-02-01 00:00:00
--> infinity
UPDATE moments SET rounded = t AT TIME ZONE 'Europe/Berlin';
--> UPDATE 3
CREATE TABLE imported (id int PRIMARY KEY, raw text, t timestamptz);
INSERT INTO imported (id, raw) VALUES (1, '2026-01-01 10:00 PST'), (2, '2026-01-01 10:00 Asia/Tokyo');
--> INSERT 0 2
SELECT raw::timestamptz FROM imported ORDER BY id;
--> raw timestamp with time zone
--> 2026-01-01 18:00:00+00
--> 2026-01-01 01:00:00+00
UPDATE imported SET t = raw::timestamptz WHERE id = 1;
--> UPDATE 1
UPDATE imported SET t = raw::timestamptz WHERE id = 2;
--> UPDATE 1

-- A default uses the zone of the session that inserts. The two zones are 25 hours apart, so their dates always differ.
SET TIME ZONE 'Pacific/Kiritimati';
CREATE TABLE logged (id int PRIMARY KEY, t timestamptz DEFAULT now(), local timestamp DEFAULT CURRENT_TIMESTAMP, d date DEFAULT now(), today date DEFAULT CURRENT_DATE, utc timestamp DEFAULT (now() AT TIME ZONE 'utc'), due timestamptz DEFAULT now() + interval '1 day', note text);
INSERT INTO logged (id) VALUES (1);
--> INSERT 0 1
SET TIME ZONE 'Pacific/Pago_Pago';
INSERT INTO logged (id) VALUES (2);
--> INSERT 0 1
SET TIME ZONE 'UTC';
INSERT INTO logged (id) VALUES (3);
--> INSERT 0 1
SET TIME ZONE -3;
INSERT INTO logged (id, local) VALUES (4, DEFAULT);
--> INSERT 0 1
SELECT id, local - utc AS ahead, d = local::date AS a, today = d AS b, due - t AS c FROM logged ORDER BY id;
--> id integer | ahead interval | a boolean | b boolean | c interval
--> 1 | 14:00:00 | t | t | 1 day
--> 2 | -11:00:00 | t | t | 1 day
--> 3 | 00:00:00 | t | t | 1 day
--> 4 | -03:00:00 | t | t | 1 day

-- Common writes work in a named zone.
SET TIME ZONE 'America/New_York';
INSERT INTO logged (id, t, local, d) VALUES (5, '2026-03-07 12:00', now(), now()), (6, '2026-11-01 01:30', '2026-01-01', current_date);
--> INSERT 0 2
UPDATE logged SET local = now(), due = now() - interval '1 month', note = concat(note, id) || id WHERE t > '2026-03-07' AND id >= 5;
--> UPDATE 2
INSERT INTO logged (id, t) VALUES (5, '2026-03-07 12:00') ON CONFLICT (id) DO UPDATE SET t = excluded.t, local = now() RETURNING t, note;
--> t timestamp with time zone | note text
--> 2026-03-07 12:00:00-05 | 55
DELETE FROM logged WHERE t < now() - interval '500 years';
--> DELETE 0
SELECT t, t + interval '1 day' AS a, t + interval '24 hours' AS b, date_trunc('day', t) AS c, t::date AS d, extract(timezone_hour FROM t) AS e, to_char(t, 'HH24 TZ OF') AS f, concat(t) AS g FROM logged WHERE id >= 5 ORDER BY id;
--> t timestamp with time zone | a timestamp with time zone | b timestamp with time zone | c timestamp with time zone | d date | e numeric | f text | g text
--> 2026-03-07 12:00:00-05 | 2026-03-08 12:00:00-04 | 2026-03-08 13:00:00-04 | 2026-03-07 00:00:00-05 | 2026-03-07 | -5 | 12 EST -05 | 2026-03-07 12:00:00-05
--> 2026-11-01 01:30:00-05 | 2026-11-02 01:30:00-05 | 2026-11-02 01:30:00-05 | 2026-11-01 00:00:00-04 | 2026-11-01 | -5 | 01 EST -05 | 2026-11-01 01:30:00-05
UPDATE logged SET due = t + interval '90 minutes' WHERE id = 6 RETURNING due;
--> due timestamp with time zone
--> 2026-11-01 03:00:00-05
UPDATE logged SET d = t;
--> UPDATE 6

-- With a fixed offset, replicas can convert each row.
SET TIME ZONE INTERVAL '+05:30' HOUR TO MINUTE;
UPDATE logged SET local = t, note = to_char(t, 'HH24:MI OF') WHERE id >= 5;
--> UPDATE 2
SELECT t, local, note FROM logged WHERE id >= 5 ORDER BY id;
--> t timestamp with time zone | local timestamp without time zone | note text
--> 2026-03-07 22:30:00+05:30 | 2026-03-07 22:30:00 | 22:30 +05:30
--> 2026-11-01 12:00:00+05:30 | 2026-11-01 12:00:00 | 12:00 +05:30

-- What depends on the zone cannot be stored, even by a session in UTC.
SET TIME ZONE 'UTC';
CREATE TABLE mixed (t timestamp, z timestamptz, CHECK (z > '2020-01-01' AND t > '2020-01-01' AND z < z + interval '1 hour'));
CREATE INDEX ON mixed ((z AT TIME ZONE 'UTC'));
CREATE INDEX ON mixed ((t::timestamptz));
--> error 42P17
CREATE INDEX ON mixed (t) WHERE z > t;
--> error 42P17
ALTER TABLE mixed ADD CHECK (z > t);

-- The words for the current time follow the transaction and the session's zone. Definitions fix them.
SET TIME ZONE 'Pacific/Kiritimati';
SELECT 'now' = now(), 'now' = localtimestamp, 'now' = localtime, date('today') = current_date, 'tomorrow 10:00'::timestamp - current_date, 'yesterday'::text::date - current_date;
--> ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean | ?column? interval | ?column? integer
--> t | t | t | t | 1 day 10:00:00 | -1
CREATE TABLE stamped (id int PRIMARY KEY, a timestamptz DEFAULT 'now', b timestamptz DEFAULT now());
CREATE VIEW created AS SELECT 'now'::timestamp AS at;
INSERT INTO stamped VALUES (1, 'now') RETURNING a = b, a = 'now';
--> ?column? boolean | ?column? boolean
--> t | t
SELECT count(*) FROM stamped WHERE a <= 'now';
--> count bigint
--> 1
SELECT at <= localtimestamp, pg_get_viewdef('created') LIKE '%now%' FROM created;
--> ?column? boolean | ?column? boolean
--> t | f
SELECT column_default LIKE '%now%' FROM information_schema.columns WHERE table_name = 'stamped' AND column_name = 'a';
--> ?column? boolean
--> f
SELECT 'now 10:00'::timestamp;
--> error 22007
ALTER TABLE stamped ALTER a SET DEFAULT 'now'::text::timestamptz;
--> refused

-- Abbreviations whose offsets have changed, and the lists of names.
SET TIME ZONE 'UTC';
SELECT t::timestamptz FROM unnest(ARRAY['2024-05-06 12:00 SGT', '1975-05-06 12:00 SGT', '2005-07-01 12:00 MSK', '2011-03-27 02:30 msk']) t;
--> t timestamp with time zone
--> 1975-05-06 04:30:00+00
--> 2005-07-01 09:00:00+00
--> 2011-03-26 22:30:00+00
--> 2024-05-06 04:00:00+00
SELECT * FROM pg_timezone_names WHERE name IN ('Asia/Kolkata', 'Asia/Kathmandu', 'Etc/GMT+5', 'Japan', 'UTC');
--> name text | abbrev text | utc_offset interval | is_dst boolean
--> Asia/Kathmandu | +0545 | 05:45:00 | f
--> Asia/Kolkata | IST | 05:30:00 | f
--> Etc/GMT+5 | -05 | -05:00:00 | f
--> Japan | JST | 09:00:00 | f
--> UTC | UTC | 00:00:00 | f
SELECT (abbrev, utc_offset::text, is_dst) IN (('CET', '01:00:00', false), ('CEST', '02:00:00', true)) FROM pg_timezone_names WHERE name = 'Europe/Oslo';
--> ?column? boolean
--> t
SELECT * FROM pg_timezone_abbrevs WHERE abbrev IN ('SGT', 'EDT', 'MSK');
--> abbrev text | utc_offset interval | is_dst boolean
--> EDT | -04:00:00 | t
--> MSK | 03:00:00 | f
--> SGT | 08:00:00 | f
SET TimeZone = 'UTC';
CREATE TABLE abbreviated (id int PRIMARY KEY, written text, instant timestamptz);
INSERT INTO abbreviated VALUES (1, '2020-01-01 10:00 SGT'), (2, '2020-01-01 10:00 EST5EDT'), (3, '2020-01-01 10:00 XYZ');
--> INSERT 0 3
UPDATE abbreviated SET instant = written::timestamptz WHERE id = 1 RETURNING instant;
--> instant timestamp with time zone
--> 2020-01-01 02:00:00+00
UPDATE abbreviated SET instant = written::timestamptz WHERE id = 2 RETURNING instant;
--> instant timestamp with time zone
--> 2020-01-01 15:00:00+00
UPDATE abbreviated SET instant = written::timestamptz;
--> error 22007
BEGIN;
DELETE FROM abbreviated WHERE id = 1 AND written::timestamptz = instant;
--> DELETE 1
COMMIT;

-- A default that converts a constant also uses the zone of the session that inserts, and not that of its author.
SET TIME ZONE 'Asia/Tokyo';
CREATE TABLE converted (a timestamptz DEFAULT timestamp '2020-01-01', b date DEFAULT timestamptz '2020-01-01 20:00+00', c text DEFAULT to_char(timestamptz '2020-01-01', 'HH24'), d timestamptz DEFAULT '2020-01-01', e timestamptz DEFAULT ('2020-01-01 ' || 'Europe/Berlin')::timestamptz);
SET TIME ZONE 'UTC';
INSERT INTO converted DEFAULT VALUES RETURNING *;
--> a timestamp with time zone | b date | c text | d timestamp with time zone | e timestamp with time zone
--> 2020-01-01 00:00:00+00 | 2020-01-01 | 15 | 2019-12-31 15:00:00+00 | 2019-12-31 23:00:00+00
ALTER TABLE converted ADD f timestamptz DEFAULT date '2020-01-01';
SET TIME ZONE -3;
INSERT INTO converted DEFAULT VALUES RETURNING *;
--> a timestamp with time zone | b date | c text | d timestamp with time zone | e timestamp with time zone | f timestamp with time zone
--> 2020-01-01 00:00:00-03 | 2020-01-01 | 12 | 2019-12-31 12:00:00-03 | 2019-12-31 20:00:00-03 | 2020-01-01 00:00:00-03

-- So does a check.
CREATE DOMAIN recent AS timestamptz CHECK (VALUE >= date '2020-01-01');
CREATE TABLE bounded (a timestamptz CHECK (a >= date '2020-01-01'), b recent);
SET TIME ZONE 'Asia/Tokyo';
INSERT INTO bounded VALUES ('2020-01-01', '2020-01-01');
--> INSERT 0 1
SET TIME ZONE 'Pacific/Pago_Pago';
INSERT INTO bounded (a) VALUES ('2020-01-01 05:00+00');
--> error 23514
INSERT INTO bounded (b) VALUES ('2020-01-01 05:00+00');
--> error 23514
DROP TABLE bounded;
