-- The routes of cluster version 17: triggers, policies, partitions, MERGE and schema changes that touch rows.
-- `npm run routes:record` writes the answers. A write of more than 20 rows counts as large here.
CREATE TABLE t (id INT PRIMARY KEY, n INT, s TEXT)
--> postgres 17   | 0 | schema 444f8b43
--> connection 17 | CREATE TABLE | schema 444f8b43
CREATE TABLE log (id SERIAL PRIMARY KEY, what TEXT)
--> postgres 17   | 0 | schema 439c905c
--> connection 17 | CREATE TABLE | schema 439c905c
INSERT INTO t SELECT g, g, 'a' FROM generate_series(1, 12) g
--> postgres 17   | 12 | changerows e8679e98
--> connection 17 | INSERT 0 12 | changerows e8679e98

-- AFTER triggers.
CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO log (what) VALUES (TG_OP); RETURN NULL; END $$
--> postgres 17   | 0 | schema 5ded2175
--> connection 17 | CREATE FUNCTION | schema 5ded2175
CREATE TRIGGER noted AFTER INSERT OR UPDATE OR DELETE ON t FOR EACH ROW EXECUTE FUNCTION note()
--> postgres 17   | 0 | schema 6ad566ad
--> connection 17 | CREATE TRIGGER | schema 6ad566ad
INSERT INTO t VALUES (13, 13, 'b')
--> postgres 17   | 1 | reserveids lock lock held d4a6cce8
--> connection 17 | INSERT 0 1 | reserveids lock held 2ea7eb0c
UPDATE t SET n = n + 1 WHERE id = 1
--> postgres 17   | 1 | lock lock held ce4eacaf
--> connection 17 | UPDATE 1 | lock held 76caaf9a
UPDATE t SET n = n + 1 WHERE n < 5 RETURNING id
--> postgres 17   | 4 | lock lock lock lock lock held 9034bef9
--> connection 17 | UPDATE 4 | lock lock lock lock lock held e4f01187
DELETE FROM t WHERE id = 13
--> postgres 17   | 1 | lock lock held 0d419361
--> connection 17 | DELETE 1 | lock held fa48cfcf
INSERT INTO t VALUES (1, 0, 'duplicate')
--> postgres 17   | UNIQUE_VIOLATION | lock ffacf6d9
--> connection 17 | 23505 | lock e29905d1
INSERT INTO t VALUES (1, 0, 'c') ON CONFLICT (id) DO UPDATE SET s = excluded.s
--> postgres 17   | 1 | lock lock held b413bb6f
--> connection 17 | INSERT 0 1 | lock lock held dca43554
BEGIN; UPDATE t SET n = 0 WHERE id = 2; DELETE FROM t WHERE id = 3; COMMIT
--> postgres 17   | 0,1,1,0 | lock lock lock lock held b269778a
--> connection 17 | BEGIN,UPDATE 1,DELETE 1,COMMIT | lock lock lock lock held 5f8bde39
BEGIN; UPDATE t SET n = 0 WHERE id = 4; SAVEPOINT p; DELETE FROM t WHERE id = 5; ROLLBACK TO p; COMMIT
--> postgres 17   | NOT_SUPPORTED | nothing
--> connection 17 | BEGIN,UPDATE 1,SAVEPOINT,DELETE 1,ROLLBACK,COMMIT | lock lock lock lock held 213380cc

-- BEFORE and statement triggers, also on large writes and in batches.
CREATE FUNCTION mark() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN IF NEW.n < 0 THEN RAISE 'negative'; END IF; NEW.s := 'marked'; RETURN NEW; END $$
--> postgres 17   | 0 | schema 2d264f61
--> connection 17 | CREATE FUNCTION | schema 2d264f61
CREATE TRIGGER marked BEFORE INSERT OR UPDATE ON t FOR EACH ROW EXECUTE FUNCTION mark()
--> postgres 17   | 0 | schema fa7b6260
--> connection 17 | CREATE TRIGGER | schema fa7b6260
CREATE TRIGGER once AFTER UPDATE ON t FOR EACH STATEMENT EXECUTE FUNCTION note()
--> postgres 17   | 0 | schema db8f1e0d
--> connection 17 | CREATE TRIGGER | schema d5c3fbf4
INSERT INTO t VALUES (14, 14, NULL)
--> postgres 17   | 1 | lock lock lock held 3f783ee9
--> connection 17 | INSERT 0 1 | lock lock lock held 41ad2c61
UPDATE t SET n = n + 1 WHERE id = 1
--> postgres 17   | 1 | lock lock lock lock held 0b9c7c8a
--> connection 17 | UPDATE 1 | lock lock lock lock held 44bd8f88
UPDATE t SET n = -1 WHERE id = 1
--> postgres 17   | RAISED | lock lock f449a8f8
--> connection 17 | P0001 | lock lock 550546f5
INSERT INTO t SELECT g, g, NULL FROM generate_series(100, 129) g
--> postgres 17   | 30 | lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock held 3aeda2aa
--> connection 17 | INSERT 0 30 | lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock held 87d48989
UPDATE t SET n = n + 1
--> postgres 17   | 42 | lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock held d1558fdd
--> connection 17 | UPDATE 42 | lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock held de950c14
COPY t (id) FROM STDIN -- 40 41 42
--> postgres 17   | NOT_SUPPORTED | nothing
--> connection 17 | COPY 3 | lock lock lock lock lock held 340e2ab7
COPY t (id) FROM STDIN -- 50 51 52 53 54 55 56 57 58 59 60 61 62 63 64 65 66 67 68 69 70 71
--> postgres 17   | NOT_SUPPORTED | nothing
--> connection 17 | COPY 22 | lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock held afef8e4a
SET wide_statements = 'batches'; DELETE FROM t WHERE id >= 40
--> postgres 17   | 0,30 | lock lock lock lock lock lock held lock lock lock lock lock lock held lock lock lock lock lock lock held lock lock lock lock lock lock held lock lock lock lock lock lock held lock lock lock lock lock lock held lock lock lock lock lock lock held lock lock lock lock held 087a86f4
--> connection 17 | SET,DELETE 55 | lock lock lock lock lock lock held lock lock lock lock lock lock held lock lock lock lock lock lock held lock lock lock lock lock lock held lock lock lock lock lock lock held lock lock lock lock lock lock held lock lock lock lock lock lock held lock lock lock lock lock lock held lock lock lock lock lock lock held lock lock lock lock lock lock held lock lock lock lock lock lock held lock lock lock lock lock lock held lock lock lock lock lock lock held lock lock lock lock lock held 5cbce3d9
SET wide_statements = DEFAULT
--> postgres 17   | 0 | nothing
--> connection 17 | SET | nothing
DROP TRIGGER marked ON t; DROP TRIGGER once ON t; DROP TRIGGER noted ON t
--> postgres 17   | 0,0,0 | schema schema schema 0b5a0500
--> connection 17 | DROP TRIGGER,DROP TRIGGER,DROP TRIGGER | reserveschemaids lock held 2a171969

-- Routines.
CREATE FUNCTION bump(k INT) RETURNS INT LANGUAGE sql AS $$ UPDATE t SET n = n + 1 WHERE id = k RETURNING n $$
--> postgres 17   | 0 | schema c689300c
--> connection 17 | CREATE FUNCTION | schema 454ef4cc
SELECT bump(1), bump(2)
--> postgres 17   | WRITE_NEEDS_KEY | nothing
--> connection 17 | SELECT 1 | lock lock held 70a9036c
DO $$ BEGIN UPDATE t SET n = 1 WHERE id = 1; BEGIN INSERT INTO t VALUES (1); EXCEPTION WHEN unique_violation THEN NULL; END; END $$
--> postgres 17   | 1 | lock held dac950ac
--> connection 17 | DO | lock held 13b9eb58

-- MERGE.
MERGE INTO t USING (VALUES (1, 5), (20, 6)) v (id, n) ON t.id = v.id WHEN MATCHED THEN UPDATE SET n = v.n WHEN NOT MATCHED THEN INSERT VALUES (v.id, v.n)
--> postgres 17   | 2 | lock lock lock held 1c9066d5
--> connection 17 | MERGE 2 | lock lock lock held 0d60d972
MERGE INTO t USING generate_series(1, 30) g ON t.id = g WHEN MATCHED AND g = 20 THEN DELETE WHEN NOT MATCHED THEN INSERT VALUES (g, g)
--> postgres 17   | 18 | lock lock lock held 739547c7
--> connection 17 | MERGE 18 | lock lock lock held 9a93b20b
MERGE INTO t USING (VALUES (1), (1)) v (id) ON t.id = v.id WHEN MATCHED THEN UPDATE SET n = 0
--> postgres 17   | SECOND_MERGE_ACTION | lock lock fdaa4a46
--> connection 17 | 21000 | lock lock 4de13135

-- Foreign keys.
CREATE TABLE child (id INT PRIMARY KEY, parent INT REFERENCES t ON DELETE CASCADE)
--> postgres 17   | 0 | schema 506e064e
--> connection 17 | CREATE TABLE | schema f1727f68
INSERT INTO child SELECT g, 1 + g % 2 FROM generate_series(1, 50) g
--> postgres 17   | 50 | lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock held ffedae83
--> connection 17 | INSERT 0 50 | lock lock lock held held held held 460574b1
INSERT INTO child VALUES (99, 999)
--> postgres 17   | ORPHAN_ROW | changerows e1377299
--> connection 17 | 23503 | changerows e1422e30
DELETE FROM t WHERE id = 1
--> postgres 17   | 1 | deleterows 20521e98
--> connection 17 | DELETE 1 | deleterows cb5e8e43

-- Partitions.
CREATE TABLE p (id INT, n INT, PRIMARY KEY (id)) PARTITION BY RANGE (id)
--> postgres 17   | 0 | schema e82aa5fa
--> connection 17 | CREATE TABLE | schema e82aa5fa
CREATE TABLE low PARTITION OF p FOR VALUES FROM (0) TO (100)
--> postgres 17   | 0 | lock reserveschemaids lock lock held 1448009f
--> connection 17 | CREATE TABLE | lock lock lock held ce3f9ba4
CREATE TABLE high PARTITION OF p FOR VALUES FROM (100) TO (200)
--> postgres 17   | 0 | lock lock lock held f071279c
--> connection 17 | CREATE TABLE | lock lock lock held 2e255278
INSERT INTO p VALUES (1, 1)
--> postgres 17   | 1 | lock lock held cfefb8c2
--> connection 17 | INSERT 0 1 | lock lock held 838fe139
INSERT INTO p VALUES (2, 2), (102, 2)
--> postgres 17   | 2 | lock lock lock held 5c1ea2b8
--> connection 17 | INSERT 0 2 | lock lock lock held 40a787dc
INSERT INTO p VALUES (200, 0)
--> postgres 17   | NO_PARTITION_FOR_ROW | lock adcd9d9f
--> connection 17 | 23514 | lock be9cc6d3
INSERT INTO p SELECT g, g FROM generate_series(70, 130) g WHERE g <> 102
--> postgres 17   | 60 | lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock held ce6dd88f
--> connection 17 | INSERT 0 60 | lock lock lock lock lock lock held held held held held held held 3a091087
UPDATE p SET n = 0 WHERE id = 1
--> postgres 17   | 1 | lock held b8375184
--> connection 17 | UPDATE 1 | lock held 24580a82
UPDATE p SET id = 150 WHERE id = 2
--> postgres 17   | 1 | lock lock lock lock held 7309a24b
--> connection 17 | UPDATE 1 | lock lock lock lock held 9538af1d
UPDATE p SET n = n + 1
--> postgres 17   | 63 | lock lock held 76264ca2
--> connection 17 | UPDATE 63 | lock lock held 5b15772a
DELETE FROM p WHERE id > 125
--> postgres 17   | 6 | lock held 2c1d5166
--> connection 17 | DELETE 6 | lock held 45a7a7b4
BEGIN; CREATE INDEX ON p (n); COMMIT
--> postgres 17   | 0,0,0 | lock lock lock held held lock held held held f7c8109b
--> connection 17 | BEGIN,CREATE INDEX,COMMIT | lock lock lock held held lock held held held 29313f65
ALTER TABLE p DETACH PARTITION high
--> postgres 17   | 0 | lock held 6afc2766
--> connection 17 | ALTER TABLE | lock held 60c53aec
BEGIN; ALTER TABLE p ATTACH PARTITION high FOR VALUES FROM (100) TO (200); COMMIT
--> postgres 17   | 0,0,0 | lock held 5d991b66
--> connection 17 | BEGIN,ALTER TABLE,COMMIT | lock held e78a2a44

-- Schema changes that read or rewrite rows.
BEGIN; CREATE UNIQUE INDEX child_both ON child (parent, id); ALTER TABLE child ADD CHECK (id > 0); COMMIT
--> postgres 17   | 0,0,0,0 | lock held held held 11f6bdd4
--> connection 17 | BEGIN,CREATE INDEX,ALTER TABLE,COMMIT | lock held held held 590f37a3
BEGIN; ALTER TABLE t ALTER n TYPE TEXT; COMMIT
--> postgres 17   | 0,0,0 | lock lock reserveschemaids lock held held held e300fb15
--> connection 17 | BEGIN,ALTER TABLE,COMMIT | lock lock reserveschemaids lock held held held 98b4dea5
CREATE TABLE copied AS SELECT * FROM t
--> postgres 17   | 28 | lock lock held held held 7087f6e4
--> connection 17 | SELECT 28 | lock lock held held held b6ca470f
CREATE MATERIALIZED VIEW counted AS SELECT parent, count(*) FROM child GROUP BY parent
--> postgres 17   | 1 | lock held 979c18c1
--> connection 17 | SELECT 1 | lock held a794fd98
REFRESH MATERIALIZED VIEW counted
--> postgres 17   | 1 | lock held 1eb9d26f
--> connection 17 | REFRESH MATERIALIZED VIEW | lock held 83b48d56
BEGIN; TRUNCATE copied; INSERT INTO copied (id) VALUES (1); COMMIT
--> postgres 17   | 0,0,1,0 | lock held dd5f0ff3
--> connection 17 | BEGIN,TRUNCATE TABLE,INSERT 0 1,COMMIT | lock held f2c783f9

-- Policies.
CREATE TABLE notes (id INT PRIMARY KEY, tenant INT)
--> postgres 17   | 0 | schema 41eaf2e1
--> connection 17 | CREATE TABLE | schema 41eaf2e1
INSERT INTO notes SELECT g, g % 2 FROM generate_series(1, 60) g
--> postgres 17   | 60 | lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock lock held f2f51055
--> connection 17 | INSERT 0 60 | lock lock lock held held held held 11f1632f
CREATE ROLE reader
--> postgres 17   | 0 | schema 9522a5f0
--> connection 17 | CREATE ROLE | schema 3682c822
GRANT ALL ON notes TO reader; GRANT USAGE ON SCHEMA public TO reader; GRANT CONNECT ON DATABASE kvorum TO reader
--> postgres 17   | 0,0,0 | schema schema schema a67d82c6
--> connection 17 | GRANT,GRANT,GRANT | lock lock held ff347d9f
ALTER TABLE notes ENABLE ROW LEVEL SECURITY
--> postgres 17   | 0 | schema 5e0b44a1
--> connection 17 | ALTER TABLE | schema e749e715
CREATE POLICY own ON notes USING (tenant = 1)
--> postgres 17   | 0 | schema 0af5f5b7
--> connection 17 | CREATE POLICY | schema 8059601d
SET ROLE reader; INSERT INTO notes VALUES (100, 1)
--> postgres 17   | 0,1 | lock lock held adb1e4ec
--> connection 17 | SET,INSERT 0 1 | lock lock held a5de0ac8
SET ROLE reader; INSERT INTO notes VALUES (101, 0)
--> postgres 17   | POLICY_VIOLATION | lock 365b16a0
--> connection 17 | 42501 | lock ff96696e
SET ROLE reader; UPDATE notes SET tenant = 1 WHERE id = 1
--> postgres 17   | 0,1 | lock held 281ed41f
--> connection 17 | SET,UPDATE 1 | lock held ddc78844
SET ROLE reader; UPDATE notes SET id = id + 1000
--> postgres 17   | 0,31 | lock lock lock lock lock lock lock lock lock held 085bb524
--> connection 17 | SET,UPDATE 31 | lock lock lock lock lock lock lock lock lock held 22165780
SET ROLE reader; DELETE FROM notes WHERE id < 1010
--> postgres 17   | 0,5 | lock held 02401ffe
--> connection 17 | SET,DELETE 5 | lock held 9213a721
