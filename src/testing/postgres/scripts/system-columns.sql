-- The system columns xmin, xmax and ctid (D22 to D24).

CREATE TABLE tally (k int PRIMARY KEY, n int);
INSERT INTO tally VALUES (1, 1), (2, 1), (3, 1) RETURNING k, xmax;
--> k integer | xmax xid
--> 1 | 0
--> 2 | 0
--> 3 | 0
INSERT INTO tally VALUES (1, 1), (4, 1), (2, 5) ON CONFLICT (k) DO UPDATE SET n = tally.n + 1 WHERE excluded.n = 1
  RETURNING k, xmax = 0 AS inserted, xmax <> 0, xmax::text::int > 0, xmax = xmin, tally.xmax = '0';
--> k integer | inserted boolean | ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean
--> 1 | f | t | t | t | f
--> 4 | t | f | f | f | t
INSERT INTO tally VALUES (1, 1), (5, 1) ON CONFLICT DO NOTHING RETURNING k, xmax = 0;
--> k integer | ?column? boolean
--> 5 | t
WITH upserted AS (INSERT INTO tally VALUES (5, 1), (6, 1) ON CONFLICT (k) DO UPDATE SET n = 7 RETURNING xmax)
  SELECT count(*) FILTER (WHERE xmax = 0), count(*) FROM upserted;
--> count bigint | count bigint
--> 1 | 2
UPDATE tally SET n = n WHERE k = 3 RETURNING xmax, pg_typeof(xmin), pg_typeof(ctid);
--> xmax xid | pg_typeof regtype | pg_typeof regtype
--> 0 | xid | tid

-- A key that is deleted and inserted again is new.
BEGIN;
DELETE FROM tally WHERE k = 6;
--> DELETE 1
INSERT INTO tally VALUES (6, 1) ON CONFLICT (k) DO UPDATE SET n = 2 RETURNING xmax = 0;
--> ?column? boolean
--> t
INSERT INTO tally VALUES (6, 1) ON CONFLICT (k) DO UPDATE SET n = 2 RETURNING xmax = 0;
--> ?column? boolean
--> f
COMMIT;

-- xmin as a row version: an update that writes the same values changes it too.
CREATE TABLE seen AS SELECT k, xmin AS version FROM tally;
UPDATE tally SET n = n WHERE k = 2;
--> UPDATE 1
SELECT k FROM tally JOIN seen USING (k) WHERE tally.xmin <> version;
--> k integer
--> 2
UPDATE tally t SET n = 9 FROM seen s WHERE s.k = t.k AND t.xmin = s.version AND t.k < 3 RETURNING t.k, t.xmin = s.version;
--> k integer | ?column? boolean
--> 1 | f
SELECT count(DISTINCT xmin::text) FROM tally;
--> count bigint
--> 6
SELECT count(*) FROM tally GROUP BY xmin;
--> count bigint
--> 1
--> 1
--> 1
--> 1
--> 1
--> 1
SELECT k FROM tally ORDER BY xmin::text::bigint DESC, k LIMIT 2;
--> k integer
--> 1
--> 2
SELECT k FROM tally ORDER BY age(xmin), k LIMIT 2;
--> k integer
--> 1
--> 2
SELECT k FROM tally WHERE xmin > '3';
--> error 42883
SELECT xmin FROM tally GROUP BY n;
--> error 42803
SELECT * FROM tally WHERE k = 1;
--> k integer | n integer
--> 1 | 9
SELECT xmin FROM tally a, tally b;
--> error 42702
SELECT a.k, b.xmin IS NULL, b.ctid IS NULL FROM tally a LEFT JOIN tally b ON b.k = a.k + 5 WHERE a.k < 3;
--> k integer | ?column? boolean | ?column? boolean
--> 1 | f | f
--> 2 | t | t
MERGE INTO tally t USING seen s ON t.k = s.k AND t.xmin <> s.version AND t.k = 1 WHEN MATCHED THEN UPDATE SET n = 0;
--> MERGE 1

-- Duplicates.
CREATE TABLE link (a int, b text);
INSERT INTO link VALUES (1, 'first'), (2, 'first'), (1, 'second'), (3, 'first'), (2, 'second'), (1, 'third');
--> INSERT 0 6
SELECT b FROM link WHERE a = 1 ORDER BY ctid DESC;
--> b text
--> third
--> second
--> first
SELECT count(DISTINCT ctid), min(ctid) < max(ctid) FROM link;
--> count bigint | ?column? boolean
--> 6 | t
BEGIN;
DELETE FROM link WHERE ctid NOT IN (SELECT min(ctid) FROM link GROUP BY a) RETURNING *;
--> a integer | b text
--> 1 | second
--> 1 | third
--> 2 | second
ROLLBACK;
BEGIN;
DELETE FROM link x USING link y WHERE x.ctid < y.ctid AND x.a = y.a RETURNING x.*;
--> a integer | b text
--> 1 | first
--> 1 | second
--> 2 | first
ROLLBACK;
BEGIN;
DELETE FROM link x WHERE EXISTS (SELECT FROM link WHERE a = x.a AND ctid < x.ctid) RETURNING *;
--> a integer | b text
--> 1 | second
--> 1 | third
--> 2 | second
ROLLBACK;
BEGIN;
INSERT INTO link VALUES (3, 'second');
--> INSERT 0 1
DELETE FROM link WHERE ctid IN (
  SELECT ctid FROM (SELECT ctid, row_number() OVER (PARTITION BY a ORDER BY ctid) AS n FROM link) s WHERE n > 1);
--> DELETE 4
SELECT * FROM link;
--> a integer | b text
--> 1 | first
--> 2 | first
--> 3 | first
ROLLBACK;

-- Limited and joined writes.
UPDATE link SET b = 'limited' WHERE ctid IN (SELECT link.ctid FROM link WHERE a = 1 ORDER BY b LIMIT 2);
--> UPDATE 2
DELETE FROM link WHERE "ctid" IN (SELECT "link"."ctid" FROM link JOIN tally ON k = a) RETURNING *;
--> a integer | b text
--> 1 | limited
--> 1 | limited
--> 1 | third
--> 2 | first
--> 2 | second
--> 3 | first
DELETE FROM link WHERE ctid = ANY (ARRAY(SELECT ctid FROM link WHERE a = 2 ORDER BY b LIMIT 1)) RETURNING *;
--> a integer | b text
UPDATE link SET a = 8 WHERE ctid = (SELECT ctid FROM link WHERE b = 'third' FOR UPDATE SKIP LOCKED) RETURNING *;
--> a integer | b text
WITH batch AS (SELECT ctid FROM link ORDER BY a DESC LIMIT 1)
  DELETE FROM link USING batch WHERE link.ctid = batch.ctid RETURNING link.*;
--> a integer | b text
SELECT count(*) FROM link WHERE ctid IS NULL OR ctid = NULL;
--> count bigint
--> 0
DO $$ DECLARE r record; last tid; BEGIN FOR r IN SELECT ctid, a FROM link LOOP
  UPDATE link SET a = r.a + 10 WHERE ctid = r.ctid
  RETURNING ctid INTO last; END LOOP; DELETE FROM link WHERE ctid = last; END $$;
SELECT count(*), min(a) > 10 FROM link;
--> count bigint | ?column? boolean
--> 0 | NULL

-- Lookups by keys of several columns, of which one may be the prefix of another.
CREATE TABLE wide (a int, b text, n int, PRIMARY KEY (a, b));
INSERT INTO wide SELECT n % 3, repeat('é', n / 3), n FROM generate_series(0, 599) n;
--> INSERT 0 600
ANALYZE wide;
SELECT n FROM wide WHERE ctid IN (SELECT ctid FROM wide WHERE n IN (0, 3, 4)) ORDER BY a DESC, b DESC;
--> n integer
--> 4
--> 3
--> 0
SELECT n FROM wide WHERE ctid = ANY (ARRAY(SELECT ctid FROM wide WHERE n < 7)) AND a = 0 ORDER BY b DESC;
--> n integer
--> 6
--> 3
--> 0
SELECT count(*) FROM wide x JOIN wide y ON x.ctid = y.ctid WHERE x.xmin = y.xmin;
--> count bigint
--> 600

-- Partitions.
CREATE TABLE parted (k int PRIMARY KEY, n int) PARTITION BY RANGE (k);
CREATE TABLE low PARTITION OF parted FOR VALUES FROM (0) TO (10);
CREATE TABLE high PARTITION OF parted DEFAULT;
INSERT INTO parted VALUES (1, 0), (11, 0), (12, 0);
--> INSERT 0 3
DELETE FROM parted WHERE (tableoid, ctid) IN (SELECT tableoid, ctid FROM parted WHERE k = 11) RETURNING k;
--> k integer
--> 11
SELECT count(*), count(DISTINCT xmin::text) FROM parted WHERE xmax = 0;
--> count bigint | count bigint
--> 2 | 1

-- Views.
CREATE VIEW versions AS SELECT t.k, t.xmin AS version, t.xmax = 0 AS is_new FROM tally t;
SELECT count(*) FROM versions JOIN tally USING (k) WHERE version = tally.xmin;
--> count bigint
--> 6
SELECT pg_get_viewdef('versions');
--> pg_get_viewdef text
--> ' SELECT t.k,\n    t.xmin AS version,\n    (t.xmax = 0) AS is_new\n   FROM tally t;'

-- A row that a policy hides cannot be reached by its ctid.
CREATE ROLE ctid_reader;
DO $$ BEGIN EXECUTE format('GRANT CONNECT ON DATABASE %I TO ctid_reader', current_database()); END $$;
GRANT USAGE ON SCHEMA public TO ctid_reader;
CREATE TABLE secrets (id int PRIMARY KEY, is_open boolean);
INSERT INTO secrets VALUES (1, true), (2, false);
--> INSERT 0 2
CREATE VIEW secret_ids AS SELECT ctid AS row_id FROM secrets;
ALTER TABLE secrets ENABLE ROW LEVEL SECURITY;
CREATE POLICY open ON secrets USING (is_open);
GRANT ALL ON secrets, secret_ids TO ctid_reader;
GRANT UPDATE, DELETE ON tally TO ctid_reader;
SET ROLE ctid_reader;
SELECT count(*) FROM secret_ids;
--> count bigint
--> 2
SELECT id FROM secrets WHERE ctid IN (SELECT row_id FROM secret_ids);
--> id integer
--> 1
SELECT id FROM secrets WHERE ctid = ANY (ARRAY(SELECT row_id FROM secret_ids)) AND 1 / (id - 2) < 0;
--> id integer
--> 1
SELECT id FROM secret_ids LEFT JOIN secrets ON secrets.ctid = row_id;
--> id integer
--> 1
--> NULL
UPDATE secrets SET id = id + 10 WHERE ctid = (SELECT max(row_id) FROM secret_ids) RETURNING id;
--> id integer
DELETE FROM secrets USING secret_ids WHERE secrets.ctid = row_id RETURNING id;
--> id integer
--> 1
DELETE FROM tally WHERE xmin = '1';
--> error 42501
RESET ROLE;
SELECT * FROM secrets;
--> id integer | is_open boolean
--> 2 | f
-- System columns need the privilege on the whole table, and a view has none.
REVOKE ALL ON secrets FROM ctid_reader;
GRANT SELECT (is_open), UPDATE (is_open) ON secrets TO ctid_reader;
CREATE VIEW counts AS SELECT n FROM tally;
GRANT ALL ON counts TO ctid_reader;
SET ROLE ctid_reader;
SELECT count(is_open) FROM secrets;
--> count bigint
--> 0
SELECT count(ctid) FROM secrets;
--> error 42501
SELECT count(*) FROM secrets WHERE xmin = '3';
--> error 42501
UPDATE secrets SET is_open = true RETURNING xmin;
--> error 42501
UPDATE counts SET n = 0 RETURNING xmin;
--> refused
DELETE FROM counts WHERE ctid IS NULL;
--> refused
RESET ROLE;
DROP OWNED BY ctid_reader;
DROP ROLE ctid_reader;

SELECT ctid FROM tally;
--> refused
SELECT ctid::text FROM tally;
--> refused
SELECT to_jsonb(ctid) FROM tally;
--> refused
SELECT concat(ARRAY[ctid]) FROM tally;
--> refused
SELECT json_agg(s) FROM (SELECT ctid FROM tally) s;
--> refused
SELECT k FROM tally WHERE ctid = '(0,1)';
--> refused
INSERT INTO tally VALUES (99, 0) RETURNING ctid;
--> refused
SELECT count(*) FROM tally WHERE k = 99;
--> count bigint
--> 0
CREATE TABLE kept AS SELECT ctid AS row_id FROM tally;
--> refused
CREATE MATERIALIZED VIEW kept AS SELECT ctid AS row_id FROM tally;
--> refused
CREATE DOMAIN row_id AS tid;
--> refused
CREATE INDEX ON tally ((xmin::text));
--> refused
SELECT cmin FROM tally;
--> refused
SELECT (SELECT xmin FROM pg_class LIMIT 1) FROM tally;
--> refused

CREATE TABLE person (id uuid DEFAULT uuid_in(md5('a')::cstring), n int);
INSERT INTO person (n) VALUES (1) RETURNING id, uuid_in(overlay(md5(n::text) placing '4' from 13)::cstring) AS other;
--> id uuid | other uuid
--> 0cc175b9-c0f1-b6a8-31c3-99e269772661 | c4ca4238-a0b9-4382-0dcc-509a6f75849b
SELECT uuid_in('nonsense'::cstring) AS id;
--> error 22P02
