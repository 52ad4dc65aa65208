-- The routes of writes in both dialects.
-- `npm run tool -- routes-record` writes the answers. A short write has at most 20 rows here, and a commit at most 40.
-- In lock(), "shared" and "exclusive" are the locks of tables and other objects.
CREATE TABLE t (id INT PRIMARY KEY, n BIGINT DEFAULT 7, s TEXT, at TIMESTAMPTZ)
--> classic    | 0 | schema
--> postgres   | 0 | schema
--> connection | CREATE TABLE | schema
CREATE TABLE u (id INT PRIMARY KEY)
--> classic    | 0 | schema
--> postgres   | 0 | schema
--> connection | CREATE TABLE | schema

-- One command.
INSERT INTO t VALUES (1, 1, 'a'), (2, DEFAULT, upper('b')), (3, -1.0, NULL)
--> classic    | 3 | write(insert 3)
--> postgres   | 3 | write(insert 3)
--> connection | INSERT 0 3 | write(insert 3)
INSERT INTO t (id, at) VALUES (4, now()) RETURNING id, n + 1
--> classic    | 1 | write(insert 1)
--> postgres   | 1 | write(insert 1)
--> connection | INSERT 0 1 | write(insert 1)
INSERT INTO t AS o VALUES (1, 5) ON CONFLICT (id) DO UPDATE SET n = o.n + excluded.n, s = DEFAULT WHERE o.n < 9 RETURNING *
--> classic    | 1 | write(insert 1)
--> postgres   | 1 | write(insert 1)
--> connection | INSERT 0 1 | write(insert 1)
INSERT INTO u SELECT id + 1 FROM t WHERE n > 0 AND (id < 9 AND id <> 3)
--> classic    | 3 | write(insert 3)
--> postgres   | 3 | write(insert 3)
--> connection | INSERT 0 3 | write(insert 3)
INSERT INTO u SELECT * FROM u ON CONFLICT DO NOTHING
--> classic    | 0 | write(insert 3)
--> postgres   | 0 | write(insert 3)
--> connection | INSERT 0 0 | write(insert 3)
INSERT INTO t (id, n) SELECT max(id) + 1, '2' FROM u
--> classic    | 1 | write(insert 1)
--> postgres   | 1 | write(insert 1)
--> connection | INSERT 0 1 | write(insert 1)
UPDATE t SET n = n + 1, at = now() WHERE id = 1
--> classic    | 1 | write(update 1)
--> postgres   | 1 | write(update 1)
--> connection | UPDATE 1 | write(update 1)
UPDATE t SET at = clock_timestamp() WHERE id IN (1, 2) AND n BETWEEN 0 AND 99
--> classic    | UNKNOWN_FUNCTION | nothing
--> postgres   | 2 | write(update 2)
--> connection | UPDATE 2 | write(update 2)
UPDATE t SET at = now() WHERE at < now() OR s = 'B' RETURNING s
--> classic    | 2 | write(update 2)
--> postgres   | 2 | write(update 2)
--> connection | UPDATE 2 | write(update 2)
DELETE FROM u WHERE id = 5
--> classic    | 1 | write(delete 1)
--> postgres   | 1 | write(delete 1)
--> connection | DELETE 1 | write(delete 1)

-- Several write plans in one command.
BEGIN; INSERT INTO u VALUES (7); UPDATE t SET n = 0 WHERE id = 2; DELETE FROM u WHERE id > 6; COMMIT
--> classic    | 0,1,1,1,0 | write(insert 1, update 1, delete 0)
--> postgres   | 0,1,1,1,0 | write(insert 1, update 1, delete 0)
--> connection | BEGIN,INSERT 0 1,UPDATE 1,DELETE 1,COMMIT | write(insert 1, update 1, delete 0)
BEGIN; UPDATE t SET n = 1 WHERE id = 2; SELECT _seq FROM t WHERE id = 2; COMMIT
--> classic    | 0,1,1,0 | write(update 1, select 1)
--> postgres   | 0,1,1,0 | write(update 1, select 1)
--> connection | BEGIN,UPDATE 1,SELECT 1,COMMIT | write(update 1, select 1)
BEGIN; UPDATE t SET n = 2 WHERE id = 2; SELECT n FROM t WHERE id = 2; ROLLBACK
--> classic    | 0,0,1,0 | write(update 1, select 1)
--> postgres   | 0,1,1,0 | write(update 1, select 1)
--> connection | BEGIN,UPDATE 1,SELECT 1,ROLLBACK | reserveids, lock(row, shared)
BEGIN; INSERT INTO u VALUES (8); INSERT INTO u VALUES (8); COMMIT
--> classic    | DUPLICATE_KEY | write(insert 1 ×2)
--> postgres   | UNIQUE_VIOLATION | write(insert 1 ×2)
--> connection | 23505 | write(insert 1 ×2), lock(row, shared)
ROLLBACK
--> classic    | NO_TRANSACTION | nothing
--> postgres   | NO_TRANSACTION | nothing
--> connection | ROLLBACK | nothing

-- Transactions with write plans.
BEGIN; UPDATE t SET n = 3 WHERE id = 2; SELECT count(*) FROM t, u; COMMIT
--> classic    | 0,1,1,0 | reserveids, lock(row, shared), commit(reads ×2, 1 rows)
--> postgres   | 0,1,1,0 | reserveids, lock(row, shared), commit(reads ×2, 1 rows)
--> connection | BEGIN,UPDATE 1,SELECT 1,COMMIT | lock(row, shared), commit(1 rows)
ROLLBACK
--> classic    | NO_TRANSACTION | nothing
--> postgres   | NO_TRANSACTION | nothing
--> connection | ROLLBACK | nothing
BEGIN; INSERT INTO u VALUES (9); INSERT INTO t (id) SELECT max(id) FROM u; COMMIT
--> classic    | 0,1,1,0 | lock(row, shared) ×2, commit(reads, 1 rows ×2)
--> postgres   | 0,1,1,0 | lock(row, shared) ×2, commit(reads, 1 rows ×2)
--> connection | BEGIN,INSERT 0 1,INSERT 0 1,COMMIT | lock(row, shared) ×2, commit(1 rows ×2)
ROLLBACK
--> classic    | NO_TRANSACTION | nothing
--> postgres   | NO_TRANSACTION | nothing
--> connection | ROLLBACK | nothing

-- Transactions with operators.
UPDATE t SET n = u.id FROM u WHERE u.id = t.id
--> classic    | 3 | lock(shared), lock(row ×3), commit(reads ×2, 3 rows)
--> postgres   | 3 | lock(shared), lock(row ×3), commit(reads ×2, 3 rows)
--> connection | UPDATE 3 | lock(shared), lock(row ×3), commit(3 rows)
DELETE FROM u WHERE id = (SELECT max(id) FROM t)
--> classic    | 1 | lock(shared), lock(row), commit(reads ×2, 1 rows)
--> postgres   | 1 | lock(shared), lock(row), commit(reads ×2, 1 rows)
--> connection | DELETE 1 | lock(shared), lock(row), commit(1 rows)
WITH d AS (DELETE FROM u WHERE id = 2 RETURNING id) INSERT INTO u SELECT id + 10 FROM d
--> classic    | 1 | lock(shared), lock(row) ×2, commit(reads, 2 rows)
--> postgres   | 1 | lock(shared), lock(row) ×2, commit(reads, 2 rows)
--> connection | INSERT 0 1 | lock(shared), lock(row) ×2, commit(2 rows)
INSERT INTO u SELECT t.id + 20 FROM t JOIN u USING (id)
--> classic    | 1 | lock(shared), lock(row), commit(reads ×2, 1 rows)
--> postgres   | 1 | lock(shared), lock(row), commit(reads ×2, 1 rows)
--> connection | INSERT 0 1 | lock(shared), lock(row), commit(1 rows)
UPDATE t SET n = 4 WHERE random() < 2
--> classic    | 6 | lock(shared), lock(row ×6), commit(reads, 6 rows)
--> postgres   | 6 | lock(shared), lock(row ×6), commit(reads, 6 rows)
--> connection | UPDATE 6 | lock(shared), lock(row ×6), commit(6 rows)
UPDATE t SET s = to_json(t) WHERE id = 3
--> classic    | 1 | lock(shared), lock(row), commit(reads, 1 rows)
--> postgres   | 1 | write(update 1)
--> connection | UPDATE 1 | write(update 1)
SELECT id FROM t WHERE id = 1 FOR UPDATE
--> classic    | 1 | lock(shared), lock(row)
--> postgres   | 1 | lock(shared), lock(row)
--> connection | SELECT 1 | lock(shared), lock(row)
UPDATE t SET s = '2024-01-01 12:00 Europe/Berlin' WHERE id = 1 RETURNING pg_notify('c', s)
--> classic    | NOT_SUPPORTED | nothing
--> postgres   | 1 | lock(shared), lock(row), commit(reads, 1 rows, notifications)
--> connection | UPDATE 1 | lock(shared), lock(row), commit(1 rows, notifications)
UPDATE t SET at = CAST(s AS TIMESTAMPTZ) WHERE id = 1
--> classic    | 1 | write(update 1)
--> postgres   | 1 | write(update 1), lock(shared), lock(row), commit(reads, 1 rows)
--> connection | UPDATE 1 | write(update 1), lock(shared), lock(row), commit(1 rows)

-- Long writes, and COPY.
INSERT INTO u VALUES (100),(101),(102),(103),(104),(105),(106),(107),(108),(109),(110),(111),(112),(113),(114),(115),(116),(117),(118),(119),(120),(121)
--> classic    | 22 | lock(shared), lock(row ×4) ×5, lock(row ×2), commit(22 rows)
--> postgres   | 22 | lock(shared), lock(row ×4) ×5, lock(row ×2), commit(22 rows)
--> connection | INSERT 0 22 | lock(shared), lock(row ×4) ×5, lock(row ×2), commit(22 rows)
INSERT INTO u SELECT g FROM generate_series(200, 214) g
--> classic    | 15 | write(insert 15)
--> postgres   | 15 | write(insert 15)
--> connection | INSERT 0 15 | write(insert 15)
INSERT INTO u SELECT id + 100 FROM u WHERE id >= 200
--> classic    | 15 | write(insert 15)
--> postgres   | 15 | write(insert 15)
--> connection | INSERT 0 15 | write(insert 15)
UPDATE u SET id = id + 1000
--> classic    | 55 | lock(shared), lock(row), lock(row ×2), lock(row ×4), lock(row ×8), lock(row ×4), lock(row ×8), lock(row ×4), lock(row ×8), lock(row ×4), lock(row ×8), lock(row ×4), lock(row ×8), lock(row ×4), lock(row ×8), lock(row ×4), lock(row ×8), lock(row ×4), lock(row ×8), lock(row ×4), lock(row ×8), lock(row ×4), lock(row ×8), lock(row ×4), lock(row ×8), lock(row ×4), lock(row ×8), lock(row ×4), lock(row ×8), lock(row ×2), lock(row ×4), lock(layer), stagelayer, commit(reads, layer, keyChanges)
--> postgres   | 55 | lock(shared), lock(row), lock(row ×2), lock(row ×4), lock(row ×8), lock(row ×4), lock(row ×8), lock(row ×4), lock(row ×8), lock(row ×4), lock(row ×8), lock(row ×4), lock(row ×8), lock(row ×4), lock(row ×8), lock(row ×4), lock(row ×8), lock(row ×4), lock(row ×8), lock(row ×4), lock(row ×8), lock(row ×4), lock(row ×8), lock(row ×4), lock(row ×8), lock(row ×4), lock(row ×8), lock(row ×4), lock(row ×8), lock(row ×2), lock(row ×4), lock(layer), stagelayer, commit(reads, layer, keyChanges)
--> connection | UPDATE 55 | lock(shared), lock(row ×55), lock(row ×2), lock(row ×8) ×13, lock(row ×4), lock(layer), stagelayer, commit(layer, keyChanges)
COPY t (id) FROM STDIN -- 30 31
--> classic    | NOT_SUPPORTED | nothing
--> postgres   | NOT_SUPPORTED | nothing
--> connection | COPY 2 | lock(row ×2, shared), commit(2 rows)
COPY t (id) FROM STDIN -- 40 41 42 43 44 45 46 47 48 49 50 51 52 53 54 55 56 57 58 59 60 61
--> classic    | NOT_SUPPORTED | nothing
--> postgres   | NOT_SUPPORTED | nothing
--> connection | COPY 22 | lock(shared), lock(row), lock(row ×4) ×4, lock(row ×3), lock(row ×2), lock(layer), stagelayer, commit(layer)
UPDATE t SET n = 5
--> classic    | 6 | write(update 6)
--> postgres   | 6 | write(update 6)
--> connection | UPDATE 30 | lock(shared), lock(row ×30), commit(30 rows)
UPDATE t SET n = 6 RETURNING _seq
--> classic    | 6 | write(update 6)
--> postgres   | 6 | write(update 6)
--> connection | UPDATE 30 | write(update 30)
BEGIN; UPDATE t SET n = 7; SELECT count(*) FROM t, u; COMMIT
--> classic    | 0,6,1,0 | lock(row ×6, shared), commit(reads ×2, 6 rows)
--> postgres   | 0,6,1,0 | lock(row ×6, shared), commit(reads ×2, 6 rows)
--> connection | BEGIN,UPDATE 30,SELECT 1,COMMIT | lock(shared), lock(row ×30), commit(30 rows)
BEGIN; UPDATE u SET id = id + 1; SELECT count(*) FROM t, u; COMMIT
--> classic    | 0,55,1,0 | lock(shared), lock(row), lock(row ×2), lock(row ×4) ×26, lock(row ×2) ×3, lock(row) ×3, lock(layer), stagelayer, commit(reads ×2, layer, keyChanges)
--> postgres   | 0,55,1,0 | lock(shared), lock(row), lock(row ×2), lock(row ×4) ×26, lock(row ×2) ×3, lock(row) ×3, lock(layer), stagelayer, commit(reads ×2, layer, keyChanges)
--> connection | BEGIN,UPDATE 55,SELECT 1,COMMIT | lock(shared), lock(row ×55), lock(row ×2), lock(row ×4) ×13, lock(row ×2) ×2, lock(row) ×3, lock(layer), stagelayer, commit(layer, keyChanges)

-- Loads.
CREATE TABLE a (id INT PRIMARY KEY, n INT); CREATE TABLE b (id INT PRIMARY KEY); CREATE TABLE c (id INT PRIMARY KEY, n INT)
--> classic    | 0,0,0 | schema ×3
--> postgres   | 0,0,0 | schema ×3
--> connection | CREATE TABLE,CREATE TABLE,CREATE TABLE | reserveschemaids, lock(exclusive, name ×2, shared), lock(exclusive, name ×2) ×2, commit(schema)
INSERT INTO a SELECT g, 1 FROM generate_series(1, 50) g
--> classic    | 50 | lock(shared), lock(row ×4) ×10, lock(row), lock(row ×4) ×2, lock(row), lock(layer), stagelayer, commit(layer)
--> postgres   | 50 | lock(shared), lock(row ×4) ×10, lock(row), lock(row ×4) ×2, lock(row), lock(layer), stagelayer, commit(layer)
--> connection | INSERT 0 50 | lock(shared), lock(exclusive), lock(privateTable), stage ×6, commit(schema, privateTable)
COPY b FROM STDIN -- 40 41 42 43 44 45 46 47 48 49 50 51 52 53 54 55 56 57 58 59 60 61
--> classic    | NOT_SUPPORTED | nothing
--> postgres   | NOT_SUPPORTED | nothing
--> connection | COPY 22 | lock(exclusive), lock(privateTable), stage ×3, commit(schema, privateTable)
BEGIN; INSERT INTO c SELECT g, 1 FROM generate_series(1, 50) g; SAVEPOINT s; UPDATE c SET n = 0; ROLLBACK TO s; COMMIT
--> classic    | NOT_SUPPORTED | nothing
--> postgres   | NOT_SUPPORTED | nothing
--> connection | BEGIN,INSERT 0 50,SAVEPOINT,UPDATE 50,ROLLBACK,COMMIT | lock(shared), lock(exclusive), lock(privateTable), stage ×6, commit(schema, privateTable)
ROLLBACK
--> classic    | NO_TRANSACTION | nothing
--> postgres   | NO_TRANSACTION | nothing
--> connection | ROLLBACK | nothing

-- Batches.
SET wide_statements = 'batches'; INSERT INTO u SELECT g FROM generate_series(400, 429) g
--> classic    | 0,30 | write(insert 20), write(insert 10)
--> postgres   | 0,30 | write(insert 20), write(insert 10)
--> connection | SET,INSERT 0 30 | write(insert 20), write(insert 10)
SET wide_statements = 'batches'; DELETE FROM u RETURNING id
--> classic    | NOT_SUPPORTED | nothing
--> postgres   | NOT_SUPPORTED | nothing
--> connection | 0A000 | nothing
SET wide_statements = 'batches'; DELETE FROM u WHERE id > 0
--> classic    | 0,85 | write(delete 20) ×4, write(delete 5)
--> postgres   | 0,85 | write(delete 20) ×4, write(delete 5)
--> connection | SET,DELETE 85 | write(delete 20) ×4, write(delete 5)
SET wide_statements = 'batches'; COPY u FROM STDIN -- 40 41 42 43 44 45 46 47 48 49 50 51 52 53 54 55 56 57 58 59 60 61
--> classic    | NOT_SUPPORTED | nothing
--> postgres   | NOT_SUPPORTED | nothing
--> connection | SET,COPY 22 | write(insert 20), write(insert 2)
