-- The routes of writes, and digests of their commands. `npm run routes:record` writes the answers.
-- A write of more than 20 rows counts as large here. See testing/queries/route-recording.ts.
CREATE TABLE t (id INT PRIMARY KEY, n BIGINT DEFAULT 7, s TEXT, at TIMESTAMPTZ)
--> classic 16    | 0 | schema 5c7c84af
--> postgres 16   | 0 | schema 6a201e37
--> connection 16 | CREATE TABLE | schema 6a201e37
--> classic 12    | 0 | schema 5c7c84af
--> postgres 12   | 0 | schema d04c00a7
--> connection 12 | CREATE TABLE | schema d04c00a7
CREATE TABLE u (id INT PRIMARY KEY)
--> classic 16    | 0 | schema b9b0e485
--> postgres 16   | 0 | schema 23d9037e
--> connection 16 | CREATE TABLE | schema 23d9037e
--> classic 12    | 0 | schema b9b0e485
--> postgres 12   | 0 | schema 23d9037e
--> connection 12 | CREATE TABLE | schema 23d9037e

-- One write plan.
INSERT INTO t VALUES (1, 1, 'a'), (2, DEFAULT, upper('b')), (3, -1.0, NULL)
--> classic 16    | 3 | changerows dfd17c37
--> postgres 16   | 3 | changerows 6c405b8f
--> connection 16 | INSERT 0 3 | changerows 6c405b8f
--> classic 12    | 3 | changerows dfd17c37
--> postgres 12   | 3 | changerows 6c405b8f
--> connection 12 | INSERT 0 3 | changerows 6c405b8f
INSERT INTO t (id, at) VALUES (4, now()) RETURNING id, n + 1
--> classic 16    | 1 | changerows ac7c88c2
--> postgres 16   | 1 | changerows 77242bab
--> connection 16 | INSERT 0 1 | changerows 77242bab
--> classic 12    | 1 | changerows ac7c88c2
--> postgres 12   | 1 | changerows 77242bab
--> connection 12 | INSERT 0 1 | changerows 77242bab
INSERT INTO t AS o VALUES (1, 5) ON CONFLICT (id) DO UPDATE SET n = o.n + excluded.n, s = DEFAULT WHERE o.n < 9 RETURNING *
--> classic 16    | 1 | changerows 7d777cd4
--> postgres 16   | 1 | changerows 14658ac6
--> connection 16 | INSERT 0 1 | changerows 14658ac6
--> classic 12    | 1 | changerows 7d777cd4
--> postgres 12   | 1 | changerows 14658ac6
--> connection 12 | INSERT 0 1 | changerows 14658ac6
INSERT INTO u SELECT id + 1 FROM t WHERE n > 0 AND (id < 9 AND id <> 3)
--> classic 16    | 3 | changerows ce2b1d2e
--> postgres 16   | 3 | changerows ea85eb21
--> connection 16 | INSERT 0 3 | changerows ea85eb21
--> classic 12    | 3 | changerows ce2b1d2e
--> postgres 12   | 3 | changerows ea85eb21
--> connection 12 | INSERT 0 3 | changerows ea85eb21
INSERT INTO u SELECT * FROM u ON CONFLICT DO NOTHING
--> classic 16    | 0 | changerows 766aef8f
--> postgres 16   | 0 | changerows ce8c62c2
--> connection 16 | INSERT 0 0 | changerows ce8c62c2
--> classic 12    | 0 | changerows 766aef8f
--> postgres 12   | 0 | changerows ce8c62c2
--> connection 12 | INSERT 0 0 | changerows ce8c62c2
INSERT INTO t (id, n) SELECT max(id) + 1, '2' FROM u
--> classic 16    | 1 | changerows 09723fdd
--> postgres 16   | 1 | changerows 7ae76a73
--> connection 16 | INSERT 0 1 | changerows 7ae76a73
--> classic 12    | 1 | changerows 09723fdd
--> postgres 12   | 1 | changerows 7ae76a73
--> connection 12 | INSERT 0 1 | changerows 7ae76a73
UPDATE t SET n = n + 1, at = now() WHERE id = 1
--> classic 16    | 1 | changerows 99964375
--> postgres 16   | 1 | changerows 3505f5cd
--> connection 16 | UPDATE 1 | changerows 3505f5cd
--> classic 12    | 1 | changerows 99964375
--> postgres 12   | 1 | changerows 3505f5cd
--> connection 12 | UPDATE 1 | changerows 3505f5cd
UPDATE t SET at = clock_timestamp() WHERE id IN (1, 2) AND n BETWEEN 0 AND 99
--> classic 16    | UNKNOWN_FUNCTION | nothing
--> postgres 16   | 2 | changerows 0f80df12
--> connection 16 | UPDATE 2 | changerows 0f80df12
--> classic 12    | UNKNOWN_FUNCTION | nothing
--> postgres 12   | 2 | changerows 0f80df12
--> connection 12 | UPDATE 2 | changerows 0f80df12
UPDATE t SET at = now() WHERE at < now() OR s = 'B' RETURNING s
--> classic 16    | 2 | changerows 30603ef6
--> postgres 16   | 2 | changerows 2f62781c
--> connection 16 | UPDATE 2 | changerows 2f62781c
--> classic 12    | 2 | changerows 30603ef6
--> postgres 12   | 2 | changerows 2f62781c
--> connection 12 | UPDATE 2 | changerows 2f62781c
DELETE FROM u WHERE id = 5
--> classic 16    | 1 | deleterows 98cd82ab
--> postgres 16   | 1 | deleterows b7fa07d4
--> connection 16 | DELETE 1 | deleterows b7fa07d4
--> classic 12    | 1 | deleterows 98cd82ab
--> postgres 12   | 1 | deleterows b7fa07d4
--> connection 12 | DELETE 1 | deleterows b7fa07d4

-- Several write plans in one command.
BEGIN; INSERT INTO u VALUES (7); UPDATE t SET n = 0 WHERE id = 2; DELETE FROM u WHERE id > 6; COMMIT
--> classic 16    | 0,1,1,1,0 | changerows d65a5261
--> postgres 16   | 0,1,1,1,0 | changerows 65068b71
--> connection 16 | BEGIN,INSERT 0 1,UPDATE 1,DELETE 1,COMMIT | changerows 65068b71
--> classic 12    | 0,1,1,1,0 | changerows d65a5261
--> postgres 12   | 0,1,1,1,0 | changerows 65068b71
--> connection 12 | BEGIN,INSERT 0 1,UPDATE 1,DELETE 1,COMMIT | changerows 65068b71
BEGIN; UPDATE t SET n = 1 WHERE id = 2; SELECT _seq FROM t WHERE id = 2; COMMIT
--> classic 16    | 0,1,1,0 | changerows 279b64bf
--> postgres 16   | 0,1,1,0 | changerows bdc807bc
--> connection 16 | BEGIN,UPDATE 1,SELECT 1,COMMIT | changerows 15f17c66
--> classic 12    | 0,1,1,0 | changerows 279b64bf
--> postgres 12   | 0,1,1,0 | changerows bdc807bc
--> connection 12 | BEGIN,UPDATE 1,SELECT 1,COMMIT | changerows 15f17c66
BEGIN; UPDATE t SET n = 2 WHERE id = 2; SELECT n FROM t WHERE id = 2; ROLLBACK
--> classic 16    | 0,0,1,0 | changerows 889e6c81
--> postgres 16   | 0,1,1,0 | changerows 2e0ba61a
--> connection 16 | BEGIN,UPDATE 1,SELECT 1,ROLLBACK | reserveids lock 189d49f6
--> classic 12    | 0,0,1,0 | changerows 889e6c81
--> postgres 12   | 0,1,1,0 | changerows 2e0ba61a
--> connection 12 | BEGIN,UPDATE 1,SELECT 1,ROLLBACK | changerows b90c2cc8
BEGIN; INSERT INTO u VALUES (8); INSERT INTO u VALUES (8); COMMIT
--> classic 16    | DUPLICATE_KEY | changerows 461ca9a3
--> postgres 16   | UNIQUE_VIOLATION | changerows f53fb222
--> connection 16 | 23505 | changerows lock f97b1684
--> classic 12    | DUPLICATE_KEY | changerows 461ca9a3
--> postgres 12   | UNIQUE_VIOLATION | changerows f53fb222
--> connection 12 | 23505 | changerows ba11bb0c
ROLLBACK
--> classic 16    | NO_TRANSACTION | nothing
--> postgres 16   | NO_TRANSACTION | nothing
--> connection 16 | ROLLBACK | nothing
--> classic 12    | NO_TRANSACTION | nothing
--> postgres 12   | NO_TRANSACTION | nothing
--> connection 12 | ROLLBACK | nothing

-- Local runs on a write set.
BEGIN; UPDATE t SET n = 3 WHERE id = 2; SELECT count(*) FROM t, u; COMMIT
--> classic 16    | 0,1,1,0 | reserveids lock held b9c473b0
--> postgres 16   | 0,1,1,0 | reserveids lock held 244fa412
--> connection 16 | BEGIN,UPDATE 1,SELECT 1,COMMIT | lock held 76fa9782
--> classic 12    | NOT_SUPPORTED | nothing
--> postgres 12   | NOT_SUPPORTED | nothing
--> connection 12 | 0A000 | nothing
ROLLBACK
--> classic 16    | NO_TRANSACTION | nothing
--> postgres 16   | NO_TRANSACTION | nothing
--> connection 16 | ROLLBACK | nothing
--> classic 12    | NO_TRANSACTION | nothing
--> postgres 12   | NO_TRANSACTION | nothing
--> connection 12 | ROLLBACK | nothing
BEGIN; INSERT INTO u VALUES (9); INSERT INTO t (id) SELECT max(id) FROM u; COMMIT
--> classic 16    | 0,1,1,0 | lock lock held 1e36d514
--> postgres 16   | 0,1,1,0 | lock lock held c9b96e2e
--> connection 16 | BEGIN,INSERT 0 1,INSERT 0 1,COMMIT | lock lock held 8838933e
--> classic 12    | NOT_IN_TRANSACTION | nothing
--> postgres 12   | NOT_IN_TRANSACTION | nothing
--> connection 12 | 0A000 | nothing
ROLLBACK
--> classic 16    | NO_TRANSACTION | nothing
--> postgres 16   | NO_TRANSACTION | nothing
--> connection 16 | ROLLBACK | nothing
--> classic 12    | NO_TRANSACTION | nothing
--> postgres 12   | NO_TRANSACTION | nothing
--> connection 12 | ROLLBACK | nothing

-- Query writes.
UPDATE t SET n = u.id FROM u WHERE u.id = t.id
--> classic 16    | 3 | lock lock held e7e62561
--> postgres 16   | 3 | lock lock held 8fece923
--> connection 16 | UPDATE 3 | lock lock held f4aaaa7e
--> classic 12    | UPGRADING | nothing
--> postgres 12   | UPGRADING | nothing
--> connection 12 | 57P03 | nothing
DELETE FROM u WHERE id = (SELECT max(id) FROM t)
--> classic 16    | 1 | lock lock held 28426180
--> postgres 16   | 1 | lock lock held 5a26c6d6
--> connection 16 | DELETE 1 | lock lock held 44198319
--> classic 12    | UPGRADING | nothing
--> postgres 12   | UPGRADING | nothing
--> connection 12 | 57P03 | nothing
WITH d AS (DELETE FROM u WHERE id = 2 RETURNING id) INSERT INTO u SELECT id + 10 FROM d
--> classic 16    | 1 | lock lock lock held 1e9e3081
--> postgres 16   | 1 | lock lock lock held 4f7282f0
--> connection 16 | INSERT 0 1 | lock lock lock held 63ceed76
--> classic 12    | UPGRADING | nothing
--> postgres 12   | UPGRADING | nothing
--> connection 12 | 57P03 | nothing
INSERT INTO u SELECT t.id + 20 FROM t JOIN u USING (id)
--> classic 16    | 1 | lock lock held d7147a3f
--> postgres 16   | 1 | lock lock held e6298d6c
--> connection 16 | INSERT 0 1 | lock lock held 59851918
--> classic 12    | UPGRADING | nothing
--> postgres 12   | UPGRADING | nothing
--> connection 12 | 57P03 | nothing
UPDATE t SET n = 4 WHERE random() < 2
--> classic 16    | 6 | lock lock held f19ff23f
--> postgres 16   | 6 | lock lock held 7a54ec86
--> connection 16 | UPDATE 6 | lock lock held 225c4566
--> classic 12    | UPGRADING | nothing
--> postgres 12   | UPGRADING | nothing
--> connection 12 | 57P03 | nothing
UPDATE t SET s = to_json(t) WHERE id = 3
--> classic 16    | 1 | lock lock held 332a55d2
--> postgres 16   | 1 | changerows 7905fca9
--> connection 16 | UPDATE 1 | changerows 40f8cd29
--> classic 12    | UPGRADING | nothing
--> postgres 12   | 1 | changerows 7905fca9
--> connection 12 | UPDATE 1 | changerows 7905fca9
SELECT id FROM t WHERE id = 1 FOR UPDATE
--> classic 16    | 1 | lock lock a1d938ae
--> postgres 16   | 1 | lock lock 85d0edcf
--> connection 16 | SELECT 1 | lock lock f120f76c
--> classic 12    | UPGRADING | nothing
--> postgres 12   | UPGRADING | nothing
--> connection 12 | 57P03 | nothing
UPDATE t SET s = '2024-01-01 12:00 Europe/Berlin' WHERE id = 1 RETURNING pg_notify('c', s)
--> classic 16    | NOT_SUPPORTED | nothing
--> postgres 16   | 1 | lock lock held 4513f10f
--> connection 16 | UPDATE 1 | lock lock held 094b256a
--> classic 12    | NOT_SUPPORTED | nothing
--> postgres 12   | NOT_SUPPORTED | nothing
--> connection 12 | 0A000 | nothing
UPDATE t SET at = CAST(s AS TIMESTAMPTZ) WHERE id = 1
--> classic 16    | 1 | changerows 6603134f
--> postgres 16   | 1 | changerows lock held a95faa97
--> connection 16 | UPDATE 1 | changerows lock lock held 014e878a
--> classic 12    | 1 | changerows 6603134f
--> postgres 12   | 1 | changerows e1133ad9
--> connection 12 | UPDATE 1 | changerows e1133ad9

-- Private tables, and COPY.
INSERT INTO u VALUES (100),(101),(102),(103),(104),(105),(106),(107),(108),(109),(110),(111),(112),(113),(114),(115),(116),(117),(118),(119),(120),(121)
--> classic 16    | TOO_MANY_ROWS | nothing
--> postgres 16   | 22 | lock lock reserveschemaids lock held held held held 4b2702c5
--> connection 16 | INSERT 0 22 | lock lock reserveschemaids lock held held held held 0135f7bb
--> classic 12    | TOO_MANY_ROWS | nothing
--> postgres 12   | TOO_MANY_ROWS | nothing
--> connection 12 | 54000 | nothing
INSERT INTO u SELECT g FROM generate_series(200, 214) g
--> classic 16    | 15 | changerows e292304a
--> postgres 16   | 15 | changerows 384de602
--> connection 16 | INSERT 0 15 | changerows fe7dc57e
--> classic 12    | 15 | changerows e71a4549
--> postgres 12   | 15 | changerows 8f39f7a6
--> connection 12 | INSERT 0 15 | changerows 8f39f7a6
INSERT INTO u SELECT id + 100 FROM u WHERE id >= 200
--> classic 16    | 15 | changerows ee7056e0
--> postgres 16   | 15 | changerows e61b032d
--> connection 16 | INSERT 0 15 | changerows 7dc54ad7
--> classic 12    | 15 | changerows 367fe13b
--> postgres 12   | 15 | changerows 689cfee7
--> connection 12 | INSERT 0 15 | changerows 689cfee7
UPDATE u SET id = id + 1000
--> classic 16    | TOO_MANY_ROWS | nothing
--> postgres 16   | 55 | lock lock lock lock held held held held held held held a29a9af4
--> connection 16 | UPDATE 55 | lock lock lock lock held held held held held held held 92843e51
--> classic 12    | TOO_MANY_ROWS | nothing
--> postgres 12   | TOO_MANY_ROWS | nothing
--> connection 12 | 54000 | nothing
COPY t (id) FROM STDIN -- 30 31
--> classic 16    | NOT_SUPPORTED | nothing
--> postgres 16   | NOT_SUPPORTED | nothing
--> connection 16 | COPY 2 | lock held 803c8ce7
--> classic 12    | NOT_SUPPORTED | nothing
--> postgres 12   | NOT_SUPPORTED | nothing
--> connection 12 | 57P03 | nothing
COPY t (id) FROM STDIN -- 40 41 42 43 44 45 46 47 48 49 50 51 52 53 54 55 56 57 58 59 60 61
--> classic 16    | NOT_SUPPORTED | nothing
--> postgres 16   | NOT_SUPPORTED | nothing
--> connection 16 | COPY 22 | lock lock held held held held 4b48a8d3
--> classic 12    | NOT_SUPPORTED | nothing
--> postgres 12   | NOT_SUPPORTED | nothing
--> connection 12 | 57P03 | nothing

-- Batches.
SET wide_statements = 'batches'; INSERT INTO u SELECT g FROM generate_series(400, 429) g
--> classic 16    | TOO_MANY_ROWS | nothing
--> postgres 16   | 0,30 | changerows changerows 89e53239
--> connection 16 | SET,INSERT 0 30 | changerows changerows e37f630c
--> classic 12    | TOO_MANY_ROWS | nothing
--> postgres 12   | TOO_MANY_ROWS | nothing
--> connection 12 | 54000 | nothing
SET wide_statements = 'batches'; DELETE FROM u RETURNING id
--> classic 16    | NOT_SUPPORTED | nothing
--> postgres 16   | NOT_SUPPORTED | nothing
--> connection 16 | 0A000 | nothing
--> classic 12    | NOT_SUPPORTED | nothing
--> postgres 12   | NOT_SUPPORTED | nothing
--> connection 12 | 0A000 | nothing
SET wide_statements = 'batches'; DELETE FROM u WHERE id > 0
--> classic 16    | 0,33 | deleterows deleterows 7502ec86
--> postgres 16   | 0,85 | deleterows deleterows deleterows deleterows deleterows 838f54bd
--> connection 16 | SET,DELETE 85 | deleterows deleterows deleterows deleterows deleterows 9fe18c31
--> classic 12    | 0,32 | deleterows deleterows 90ace79b
--> postgres 12   | 0,32 | deleterows deleterows a7631648
--> connection 12 | SET,DELETE 32 | deleterows deleterows a7631648
SET wide_statements = 'batches'; COPY u FROM STDIN -- 40 41 42 43 44 45 46 47 48 49 50 51 52 53 54 55 56 57 58 59 60 61
--> classic 16    | NOT_SUPPORTED | nothing
--> postgres 16   | NOT_SUPPORTED | nothing
--> connection 16 | SET,COPY 22 | changerows changerows 9b3b7707
--> classic 12    | NOT_SUPPORTED | nothing
--> postgres 12   | NOT_SUPPORTED | nothing
--> connection 12 | SET,COPY 22 | changerows changerows b97818cd
