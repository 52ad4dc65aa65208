-- P5: comparing a timestamp or date column with an instant gives PostgreSQL's answer around changes of the offset.
-- Adding now() - now() makes a time depend on the statement, as now() does.
SET TIME ZONE 'America/New_York';
CREATE TABLE visits (id int PRIMARY KEY, t timestamp, d date);
CREATE INDEX visits_d ON visits (d);
INSERT INTO visits VALUES (1, '2026-03-08 01:45', '2026-03-07'), (2, '2026-03-08 02:15', '2026-03-08'), (3, '2026-03-08 02:45', '2026-03-09'), (4, '2026-03-08 03:15', NULL), (5, '2026-03-08 03:45', 'infinity'::date);
--> INSERT 0 5
INSERT INTO visits VALUES (6, '2026-11-01 00:45', '2026-11-01'), (7, '2026-11-01 01:15', '2026-11-02'), (8, '2026-11-01 01:45', '-infinity'::date), (9, 'infinity'::timestamp, NULL);
--> INSERT 0 4
SELECT t FROM visits WHERE t < timestamptz '2026-03-08 03:30-04' + (now() - now()) ORDER BY t;
--> t timestamp without time zone
--> 2026-03-08 01:45:00
--> 2026-03-08 02:15:00
--> 2026-03-08 03:15:00
SELECT t FROM visits WHERE timestamptz '2026-03-08 03:15-04' + (now() - now()) = t ORDER BY t;
--> t timestamp without time zone
--> 2026-03-08 02:15:00
--> 2026-03-08 03:15:00
SELECT t FROM visits WHERE t >= timestamptz '2026-11-01 01:30-04' + (now() - now()) ORDER BY t;
--> t timestamp without time zone
--> 2026-11-01 01:15:00
--> 2026-11-01 01:45:00
--> infinity
SELECT t FROM visits WHERE timestamptz '2026-11-01 01:30-05' + (now() - now()) < t ORDER BY t;
--> t timestamp without time zone
--> 2026-11-01 01:45:00
--> infinity
SELECT count(*) FROM visits WHERE t <> timestamptz '2026-11-01 01:15-04' + (now() - now());
--> count bigint
--> 9
SELECT d FROM visits WHERE d BETWEEN timestamptz '2026-03-08 00:00:01-05' + (now() - now()) AND timestamptz '2026-11-02 04:59+00' + (now() - now()) ORDER BY d;
--> d date
--> 2026-03-09
--> 2026-11-01
SELECT d FROM visits WHERE NOT d > timestamp '2026-03-08 12:00' + (now() - now()) ORDER BY d;
--> d date
--> -infinity
--> 2026-03-07
--> 2026-03-08

-- Writes can use such a comparison, although the zone is a named one.
UPDATE visits SET d = '2000-01-01' WHERE id = 1 AND t < now() + interval '1000 years';
--> UPDATE 1
DELETE FROM visits WHERE t > timestamptz '2026-03-08 03:30-04' + (now() - now()) AND d < now() + interval '1000 years';
--> DELETE 4
SET TIME ZONE -3;
SELECT t FROM visits WHERE t <= timestamptz '2026-03-08 05:15+00' + (now() - now()) ORDER BY t;
--> t timestamp without time zone
--> 2026-03-08 01:45:00
--> 2026-03-08 02:15:00
