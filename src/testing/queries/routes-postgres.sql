-- The routes of triggers, policies, partitions, MERGE and schema changes that touch rows.
-- `npm run tool -- routes-record` writes the answers. A short write has at most 20 rows here, and a commit at most 40.
-- In lock(), "shared" and "exclusive" are the locks of tables and other objects.
CREATE TABLE t (id INT PRIMARY KEY, n INT, s TEXT)
--> postgres   | 0 | schema
--> connection | CREATE TABLE | schema
CREATE TABLE log (id SERIAL PRIMARY KEY, what TEXT)
--> postgres   | 0 | schema
--> connection | CREATE TABLE | schema
INSERT INTO t SELECT g, g, 'a' FROM generate_series(1, 12) g
--> postgres   | 12 | write(insert 12)
--> connection | INSERT 0 12 | write(insert 12)

-- AFTER triggers.
CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO log (what) VALUES (TG_OP); RETURN NULL; END $$
--> postgres   | 0 | schema
--> connection | CREATE FUNCTION | schema
CREATE TRIGGER noted AFTER INSERT OR UPDATE OR DELETE ON t FOR EACH ROW EXECUTE FUNCTION note()
--> postgres   | 0 | schema
--> connection | CREATE TRIGGER | schema
INSERT INTO t VALUES (13, 13, 'b')
--> postgres   | 1 | reserveids, lock(row, shared), lock(row, shared ×2), commit(1 rows ×2)
--> connection | INSERT 0 1 | reserveids, lock(row, shared), commit(1 rows, finalInsert)
UPDATE t SET n = n + 1 WHERE id = 1
--> postgres   | 1 | lock(row, shared), lock(row, shared ×2), commit(reads, 1 rows ×2)
--> connection | UPDATE 1 | lock(row, shared), commit(1 rows, finalInsert)
UPDATE t SET n = n + 1 WHERE n < 5 RETURNING id
--> postgres   | 4 | lock(row ×4, shared), lock(row, shared ×2), lock(row) ×3, commit(reads, 4 rows ×2)
--> connection | UPDATE 4 | lock(row ×4, shared), lock(row, shared ×2), lock(row) ×3, commit(4 rows ×2)
DELETE FROM t WHERE id = 13
--> postgres   | 1 | lock(row, shared), lock(row, shared ×2), commit(reads, 1 rows ×2)
--> connection | DELETE 1 | lock(row, shared), commit(1 rows, finalInsert)
INSERT INTO t VALUES (1, 0, 'duplicate')
--> postgres   | UNIQUE_VIOLATION | lock(shared)
--> connection | 23505 | lock(shared)
INSERT INTO t VALUES (1, 0, 'c') ON CONFLICT (id) DO UPDATE SET s = excluded.s
--> postgres   | 1 | lock(row, shared), lock(row, shared ×2), commit(reads, 1 rows ×2)
--> connection | INSERT 0 1 | lock(row, shared), lock(row, shared ×2), commit(1 rows ×2)
BEGIN; UPDATE t SET n = 0 WHERE id = 2; DELETE FROM t WHERE id = 3; COMMIT
--> postgres   | 0,1,1,0 | lock(row, shared), lock(row, shared ×2), lock(row) ×2, commit(reads, 2 rows ×2)
--> connection | BEGIN,UPDATE 1,DELETE 1,COMMIT | lock(row, shared), lock(row, shared ×2), lock(row) ×2, commit(2 rows ×2)
BEGIN; UPDATE t SET n = 0 WHERE id = 4; SAVEPOINT p; DELETE FROM t WHERE id = 5; ROLLBACK TO p; COMMIT
--> postgres   | NOT_SUPPORTED | nothing
--> connection | BEGIN,UPDATE 1,SAVEPOINT,DELETE 1,ROLLBACK,COMMIT | lock(row, shared), lock(row, shared ×2), lock(row) ×2, commit(1 rows ×2)

-- BEFORE and statement triggers, also on large writes and in batches.
CREATE FUNCTION mark() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN IF NEW.n < 0 THEN RAISE 'negative'; END IF; NEW.s := 'marked'; RETURN NEW; END $$
--> postgres   | 0 | schema
--> connection | CREATE FUNCTION | schema
CREATE TRIGGER marked BEFORE INSERT OR UPDATE ON t FOR EACH ROW EXECUTE FUNCTION mark()
--> postgres   | 0 | schema
--> connection | CREATE TRIGGER | schema
CREATE TRIGGER once AFTER UPDATE ON t FOR EACH STATEMENT EXECUTE FUNCTION note()
--> postgres   | 0 | schema
--> connection | CREATE TRIGGER | schema
INSERT INTO t VALUES (14, 14, NULL)
--> postgres   | 1 | lock(shared), lock(row), lock(row, shared ×2), commit(1 rows ×2)
--> connection | INSERT 0 1 | lock(shared), lock(row), lock(row, shared ×2), commit(1 rows ×2)
UPDATE t SET n = n + 1 WHERE id = 1
--> postgres   | 1 | lock(shared), lock(row), lock(row, shared ×2), lock(row), commit(reads, 1 rows, 2 rows)
--> connection | UPDATE 1 | lock(shared), lock(row), lock(row, shared ×2), lock(row), commit(1 rows, 2 rows)
UPDATE t SET n = -1 WHERE id = 1
--> postgres   | RAISED | lock(shared), lock(row)
--> connection | P0001 | lock(shared), lock(row)
INSERT INTO t SELECT g, g, NULL FROM generate_series(100, 129) g
--> postgres   | 30 | lock(shared), lock(row ×4) ×7, lock(row ×2), lock(row, shared ×2), lock(row) ×29, lock(layer), stagelayer, commit(30 rows, layer)
--> connection | INSERT 0 30 | lock(shared), lock(row ×4) ×7, lock(row ×2), lock(row, shared ×2), lock(row) ×29, lock(layer), stagelayer, commit(30 rows, layer)
UPDATE t SET n = n + 1
--> postgres   | 42 | lock(shared), lock(row ×42), lock(row, shared ×2), lock(row) ×42, lock(layer), stagelayer, commit(reads, layer)
--> connection | UPDATE 42 | lock(shared), lock(row ×42), lock(row, shared ×2), lock(row) ×42, lock(layer), stagelayer, commit(layer)
COPY t (id) FROM STDIN -- 40 41 42
--> postgres   | NOT_SUPPORTED | nothing
--> connection | COPY 3 | lock(shared), lock(row ×3), lock(row, shared ×2), lock(row) ×2, commit(3 rows ×2)
COPY t (id) FROM STDIN -- 50 51 52 53 54 55 56 57 58 59 60 61 62 63 64 65 66 67 68 69 70 71
--> postgres   | NOT_SUPPORTED | nothing
--> connection | COPY 22 | lock(shared), lock(row ×4) ×5, lock(row ×2), lock(row, shared ×2), lock(row) ×21, lock(layer), stagelayer, commit(22 rows, layer)
SET wide_statements = 'batches'; DELETE FROM t WHERE id >= 40
--> postgres   | 0,30 | lock(shared), lock(row ×4), lock(row, shared ×2), lock(row) ×3, commit(4 rows ×2), lock(shared), lock(row ×4), lock(row, shared ×2), lock(row) ×3, commit(4 rows ×2), lock(shared), lock(row ×4), lock(row, shared ×2), lock(row) ×3, commit(4 rows ×2), lock(shared), lock(row ×4), lock(row, shared ×2), lock(row) ×3, commit(4 rows ×2), lock(shared), lock(row ×4), lock(row, shared ×2), lock(row) ×3, commit(4 rows ×2), lock(shared), lock(row ×4), lock(row, shared ×2), lock(row) ×3, commit(4 rows ×2), lock(shared), lock(row ×4), lock(row, shared ×2), lock(row) ×3, commit(4 rows ×2), lock(shared), lock(row ×2), lock(row, shared ×2), lock(row), commit(2 rows ×2)
--> connection | SET,DELETE 55 | lock(shared), lock(row ×4), lock(row, shared ×2), lock(row) ×3, commit(4 rows ×2), lock(shared), lock(row ×4), lock(row, shared ×2), lock(row) ×3, commit(4 rows ×2), lock(shared), lock(row ×4), lock(row, shared ×2), lock(row) ×3, commit(4 rows ×2), lock(shared), lock(row ×4), lock(row, shared ×2), lock(row) ×3, commit(4 rows ×2), lock(shared), lock(row ×4), lock(row, shared ×2), lock(row) ×3, commit(4 rows ×2), lock(shared), lock(row ×4), lock(row, shared ×2), lock(row) ×3, commit(4 rows ×2), lock(shared), lock(row ×4), lock(row, shared ×2), lock(row) ×3, commit(4 rows ×2), lock(shared), lock(row ×4), lock(row, shared ×2), lock(row) ×3, commit(4 rows ×2), lock(shared), lock(row ×4), lock(row, shared ×2), lock(row) ×3, commit(4 rows ×2), lock(shared), lock(row ×4), lock(row, shared ×2), lock(row) ×3, commit(4 rows ×2), lock(shared), lock(row ×4), lock(row, shared ×2), lock(row) ×3, commit(4 rows ×2), lock(shared), lock(row ×4), lock(row, shared ×2), lock(row) ×3, commit(4 rows ×2), lock(shared), lock(row ×4), lock(row, shared ×2), lock(row) ×3, commit(4 rows ×2), lock(shared), lock(row ×3), lock(row, shared ×2), lock(row) ×2, commit(3 rows ×2)
SET wide_statements = DEFAULT
--> postgres   | 0 | nothing
--> connection | SET | nothing
DROP TRIGGER marked ON t; DROP TRIGGER once ON t; DROP TRIGGER noted ON t
--> postgres   | 0,0,0 | schema ×3
--> connection | DROP TRIGGER,DROP TRIGGER,DROP TRIGGER | reserveschemaids, lock(exclusive), commit(schema)

-- Routines.
CREATE FUNCTION bump(k INT) RETURNS INT LANGUAGE sql AS $$ UPDATE t SET n = n + 1 WHERE id = k RETURNING n $$
--> postgres   | 0 | schema
--> connection | CREATE FUNCTION | schema
SELECT bump(1), bump(2)
--> postgres   | WRITE_NEEDS_KEY | nothing
--> connection | SELECT 1 | lock(row, shared), lock(row), commit(2 rows)
DO $$ BEGIN UPDATE t SET n = 1 WHERE id = 1; BEGIN INSERT INTO t VALUES (1); EXCEPTION WHEN unique_violation THEN NULL; END; END $$
--> postgres   | 1 | lock(row, shared), commit(reads, 1 rows)
--> connection | DO | lock(row, shared), commit(1 rows)

-- MERGE.
MERGE INTO t USING (VALUES (1, 5), (20, 6)) v (id, n) ON t.id = v.id WHEN MATCHED THEN UPDATE SET n = v.n WHEN NOT MATCHED THEN INSERT VALUES (v.id, v.n)
--> postgres   | 2 | lock(shared), lock(row) ×2, commit(reads, 2 rows)
--> connection | MERGE 2 | lock(shared), lock(row) ×2, commit(2 rows)
MERGE INTO t USING generate_series(1, 30) g ON t.id = g WHEN MATCHED AND g = 20 THEN DELETE WHEN NOT MATCHED THEN INSERT VALUES (g, g)
--> postgres   | 18 | lock(shared), lock(row), lock(row ×4) ×4, lock(row), commit(reads, 18 rows)
--> connection | MERGE 18 | lock(shared), lock(row), lock(row ×4) ×4, lock(row), commit(18 rows)
MERGE INTO t USING (VALUES (1), (1)) v (id) ON t.id = v.id WHEN MATCHED THEN UPDATE SET n = 0
--> postgres   | SECOND_MERGE_ACTION | lock(shared), lock(row)
--> connection | 21000 | lock(shared), lock(row)

-- Foreign keys.
CREATE TABLE child (id INT PRIMARY KEY, parent INT REFERENCES t ON DELETE CASCADE)
--> postgres   | 0 | schema
--> connection | CREATE TABLE | schema
INSERT INTO child SELECT g, 1 + g % 2 FROM generate_series(1, 50) g
--> postgres   | 50 | lock(shared), lock(row ×2, shared), lock(row ×4) ×10, lock(row), lock(row ×4) ×2, lock(row), lock(layer), stagelayer, commit(layer)
--> connection | INSERT 0 50 | lock(shared), lock(exclusive ×2), lock(privateTable), stage ×6, commit(schema, privateTable)
INSERT INTO child VALUES (99, 999)
--> postgres   | ORPHAN_ROW | write(insert 1)
--> connection | 23503 | write(insert 1)
DELETE FROM t WHERE id = 1
--> postgres   | 1 | write(delete 1), lock(shared), lock(row), lock(shared), lock(row ×4) ×6, lock(row), lock(layer), stagelayer, commit(reads ×2, 1 rows, layer)
--> connection | DELETE 1 | write(delete 1), lock(shared), lock(row), lock(shared), lock(row ×4) ×6, lock(row), lock(layer), stagelayer, commit(1 rows, layer)

-- Partitions.
CREATE TABLE p (id INT, n INT, PRIMARY KEY (id)) PARTITION BY RANGE (id)
--> postgres   | 0 | schema
--> connection | CREATE TABLE | schema
CREATE TABLE low PARTITION OF p FOR VALUES FROM (0) TO (100)
--> postgres   | 0 | lock(exclusive), reserveschemaids, lock(exclusive, name, shared), lock(name), commit(schema)
--> connection | CREATE TABLE | lock(exclusive), lock(exclusive, name, shared), lock(name), commit(schema)
CREATE TABLE high PARTITION OF p FOR VALUES FROM (100) TO (200)
--> postgres   | 0 | lock(exclusive), lock(exclusive, name, shared), lock(name), commit(schema)
--> connection | CREATE TABLE | lock(exclusive), lock(exclusive, name, shared), lock(name), commit(schema)
INSERT INTO p VALUES (1, 1)
--> postgres   | 1 | lock(row, shared ×2), commit(1 rows)
--> connection | INSERT 0 1 | lock(row, shared ×2), commit(1 rows)
INSERT INTO p VALUES (2, 2), (102, 2)
--> postgres   | 2 | lock(shared), lock(row, shared) ×2, commit(1 rows ×2)
--> connection | INSERT 0 2 | lock(shared), lock(row, shared) ×2, commit(1 rows ×2)
INSERT INTO p VALUES (200, 0)
--> postgres   | NO_PARTITION_FOR_ROW | lock(shared)
--> connection | 23514 | lock(shared)
INSERT INTO p SELECT g, g FROM generate_series(70, 130) g WHERE g <> 102
--> postgres   | 60 | lock(shared) ×2, lock(row ×4) ×7, lock(row ×2), lock(shared), lock(row ×4) ×2, lock(row ×3), lock(row ×4) ×4, lock(row ×3), lock(layer), stagelayer, commit(layer)
--> connection | INSERT 0 60 | lock(shared) ×2, lock(row ×4) ×7, lock(row ×2), lock(shared), lock(row ×4) ×2, lock(row ×3), lock(row ×4) ×4, lock(row ×3), lock(layer), stagelayer, commit(layer)
UPDATE p SET n = 0 WHERE id = 1
--> postgres   | 1 | lock(row, shared ×2), commit(reads ×2, 1 rows)
--> connection | UPDATE 1 | lock(row, shared ×2), commit(1 rows)
UPDATE p SET id = 150 WHERE id = 2
--> postgres   | 1 | lock(row, shared ×2), lock(exclusive), lock(row), lock(row, shared), commit(reads ×2, 1 rows ×2)
--> connection | UPDATE 1 | lock(row, shared ×2), lock(exclusive), lock(row), lock(row, shared), commit(1 rows ×2)
UPDATE p SET n = n + 1
--> postgres   | 63 | lock(row ×31, shared ×3), lock(row ×32), lock(layer), stagelayer, commit(reads ×3, layer)
--> connection | UPDATE 63 | lock(row ×31, shared ×3), lock(row ×32), lock(layer), stagelayer, commit(layer)
DELETE FROM p WHERE id > 125
--> postgres   | 6 | lock(row ×6, shared ×2), commit(reads ×2, 6 rows)
--> connection | DELETE 6 | lock(row ×6, shared ×2), commit(6 rows)
BEGIN; CREATE INDEX ON p (n); COMMIT
--> postgres   | 0,0,0 | lock(exclusive ×3), lock(name) ×2, buildindex ×2, lock(name), buildindex ×2, commit(schema)
--> connection | BEGIN,CREATE INDEX,COMMIT | lock(exclusive ×3), lock(name) ×2, buildindex ×2, lock(name), buildindex ×2, commit(schema)
ALTER TABLE p DETACH PARTITION high
--> postgres   | 0 | lock(exclusive ×2), commit(schema)
--> connection | ALTER TABLE | lock(exclusive ×2), commit(schema)
BEGIN; ALTER TABLE p ATTACH PARTITION high FOR VALUES FROM (100) TO (200); COMMIT
--> postgres   | 0,0,0 | lock(exclusive ×2), commit(schema)
--> connection | BEGIN,ALTER TABLE,COMMIT | lock(exclusive ×2), commit(schema)

-- Schema changes that read or rewrite rows.
BEGIN; CREATE UNIQUE INDEX child_both ON child (parent, id); ALTER TABLE child ADD CHECK (id > 0); COMMIT
--> postgres   | 0,0,0,0 | lock(exclusive, name), buildindex ×2, commit(schema)
--> connection | BEGIN,CREATE INDEX,ALTER TABLE,COMMIT | lock(exclusive, name), buildindex ×2, commit(schema)
BEGIN; ALTER TABLE t ALTER n TYPE TEXT; COMMIT
--> postgres   | 0,0,0 | lock(exclusive, shared), lock(exclusive), reserveschemaids, lock(privateTable), stage ×3, commit(schema, privateTable)
--> connection | BEGIN,ALTER TABLE,COMMIT | lock(exclusive, shared), lock(exclusive), reserveschemaids, lock(privateTable), stage ×3, commit(schema, privateTable)
CREATE TABLE copied AS SELECT * FROM t
--> postgres   | 28 | lock(exclusive, name, shared), lock(exclusive), lock(privateTable), stage ×4, commit(schema, privateTable)
--> connection | SELECT 28 | lock(exclusive, name, shared), lock(exclusive), lock(privateTable), stage ×4, commit(schema, privateTable)
CREATE MATERIALIZED VIEW counted AS SELECT parent, count(*) FROM child GROUP BY parent
--> postgres   | 1 | lock(exclusive, name, shared ×2), commit(schema, 1 rows)
--> connection | SELECT 1 | lock(exclusive, name, shared ×2), commit(schema, 1 rows)
REFRESH MATERIALIZED VIEW counted
--> postgres   | 1 | lock(exclusive), commit(schema, 1 rows)
--> connection | REFRESH MATERIALIZED VIEW | lock(exclusive), commit(schema, 1 rows)
BEGIN; TRUNCATE copied; INSERT INTO copied (id) VALUES (1); COMMIT
--> postgres   | 0,0,1,0 | lock(exclusive), commit(schema, 1 rows)
--> connection | BEGIN,TRUNCATE TABLE,INSERT 0 1,COMMIT | lock(exclusive), commit(schema, 1 rows)

-- Policies.
CREATE TABLE notes (id INT PRIMARY KEY, tenant INT)
--> postgres   | 0 | schema
--> connection | CREATE TABLE | schema
INSERT INTO notes SELECT g, g % 2 FROM generate_series(1, 60) g
--> postgres   | 60 | lock(shared), lock(row ×4) ×10, lock(row), lock(row ×4) ×4, lock(row ×3), lock(layer), stagelayer, commit(layer)
--> connection | INSERT 0 60 | lock(shared), lock(exclusive), lock(privateTable), stage ×7, commit(schema, privateTable)
CREATE ROLE reader
--> postgres   | 0 | schema
--> connection | CREATE ROLE | schema
GRANT ALL ON notes TO reader; GRANT USAGE ON SCHEMA public TO reader; GRANT CONNECT ON DATABASE kvorum TO reader
--> postgres   | 0,0,0 | schema ×3
--> connection | GRANT,GRANT,GRANT | lock(exclusive, shared), lock(exclusive), commit(schema)
ALTER TABLE notes ENABLE ROW LEVEL SECURITY
--> postgres   | 0 | schema
--> connection | ALTER TABLE | schema
CREATE POLICY own ON notes USING (tenant = 1)
--> postgres   | 0 | schema
--> connection | CREATE POLICY | schema
SET ROLE reader; INSERT INTO notes VALUES (100, 1)
--> postgres   | 0,1 | lock(shared), lock(row), commit(1 rows)
--> connection | SET,INSERT 0 1 | write(insert 1)
SET ROLE reader; INSERT INTO notes VALUES (101, 0)
--> postgres   | POLICY_VIOLATION | lock(shared)
--> connection | 42501 | write(insert 1)
SET ROLE reader; UPDATE notes SET tenant = 1 WHERE id = 1
--> postgres   | 0,1 | lock(row, shared), commit(reads, 1 rows)
--> connection | SET,UPDATE 1 | write(update 1)
SET ROLE reader; UPDATE notes SET id = id + 1000
--> postgres   | 0,31 | lock(row ×31, shared), lock(row ×8) ×7, lock(row ×6), lock(layer), stagelayer, commit(reads, layer, keyChanges)
--> connection | SET,UPDATE 31 | lock(row ×31, shared), lock(row ×8) ×7, lock(row ×6), lock(layer), stagelayer, commit(layer, keyChanges)
SET ROLE reader; DELETE FROM notes WHERE id < 1010
--> postgres   | 0,5 | lock(row ×5, shared), commit(reads, 5 rows)
--> connection | SET,DELETE 5 | lock(row ×5, shared), commit(5 rows)
