-- Replica identities, and the writes that a publication refuses without one.
CREATE TABLE t (id int PRIMARY KEY, a int NOT NULL, b int, c int NOT NULL, d int NOT NULL, CONSTRAINT late UNIQUE (d) DEFERRABLE);
CREATE TABLE other (id int PRIMARY KEY);
CREATE UNIQUE INDEX by_a ON t (a) INCLUDE (b);
CREATE UNIQUE INDEX by_b ON t (a, b);
CREATE UNIQUE INDEX by_expression ON t ((a + 1));
CREATE UNIQUE INDEX partial ON t (c) WHERE c > 0;
CREATE INDEX plain ON t (c);
SELECT pg_get_replica_identity_index('t'), pg_get_replica_identity_index('other');
--> pg_get_replica_identity_index regclass | pg_get_replica_identity_index regclass
--> t_pkey | other_pkey
ALTER TABLE t REPLICA IDENTITY USING INDEX missing;
--> error 42704
ALTER TABLE t REPLICA IDENTITY USING INDEX plain;
--> error 42809
ALTER TABLE t REPLICA IDENTITY USING INDEX by_b;
--> error 42809
ALTER TABLE t REPLICA IDENTITY USING INDEX by_expression;
--> error 0A000
ALTER TABLE t REPLICA IDENTITY USING INDEX partial;
--> error 0A000
ALTER TABLE t REPLICA IDENTITY USING INDEX late;
--> error 0A000
ALTER TABLE t REPLICA IDENTITY USING INDEX by_a;
ALTER TABLE t ALTER a DROP NOT NULL;
--> error 42P16
SELECT pg_get_replica_identity_index('t');
--> pg_get_replica_identity_index regclass
--> by_a
CREATE PUBLICATION p FOR TABLE t;
INSERT INTO t VALUES (1, 1, 1, 1, 1), (2, 2, 2, 2, 2);
--> INSERT 0 2
UPDATE t SET b = 3 WHERE id = 1;
--> UPDATE 1
-- The identity is lost with its index.
DROP INDEX by_a;
SELECT pg_get_replica_identity_index('t'), relreplident FROM pg_class WHERE relname = 't';
--> pg_get_replica_identity_index regclass | relreplident "char"
--> NULL | i
UPDATE t SET b = 3 WHERE id = 1;
--> error 55000
ALTER TABLE t ALTER a DROP NOT NULL;
ALTER TABLE t REPLICA IDENTITY USING INDEX t_pkey;
SELECT pg_get_replica_identity_index('t');
--> pg_get_replica_identity_index regclass
--> t_pkey
UPDATE t SET b = 3 WHERE id = 1;
--> UPDATE 1
ALTER TABLE t REPLICA IDENTITY FULL;
SELECT pg_get_replica_identity_index('t');
--> pg_get_replica_identity_index regclass
--> NULL
PREPARE change AS UPDATE t SET b = 4 WHERE id = 1;
EXECUTE change;
--> UPDATE 1
ALTER TABLE t REPLICA IDENTITY NOTHING;
EXECUTE change;
--> error 55000
DELETE FROM t WHERE b > 0;
--> error 55000
INSERT INTO t VALUES (3, 3, 3, 3, 3) ON CONFLICT (id) DO NOTHING;
--> INSERT 0 1
INSERT INTO t VALUES (3, 3, 3, 3, 3) ON CONFLICT (id) DO UPDATE SET b = 0;
--> error 55000
MERGE INTO t USING (SELECT 1 AS id) s ON s.id = t.id WHEN MATCHED THEN DELETE;
--> error 55000
MERGE INTO t USING (SELECT 1 AS id) s ON s.id = t.id WHEN MATCHED THEN UPDATE SET b = 9;
--> error 55000
WITH gone AS (DELETE FROM t RETURNING id) SELECT count(*) FROM gone;
--> error 55000
UPDATE t SET b = o.id FROM t o WHERE o.id = t.id;
--> error 55000
CREATE VIEW v AS SELECT * FROM t;
DELETE FROM v WHERE id = 1;
--> error 55000
SELECT id FROM t WHERE id = 1 FOR UPDATE;
--> id integer
--> 1
-- Only the operations that are published count, also for a statement that was planned before.
ALTER PUBLICATION p SET (publish = 'insert, delete');
EXECUTE change;
--> UPDATE 1
UPDATE t SET id = id + 10;
--> UPDATE 3
UPDATE t SET id = id - 10;
--> UPDATE 3
BEGIN;
UPDATE t SET id = 20 WHERE id = 3;
--> UPDATE 1
COMMIT;
DELETE FROM t WHERE id = 20;
--> error 55000
ALTER PUBLICATION p SET (publish = 'insert, update');
EXECUTE change;
--> error 55000
DELETE FROM t WHERE id = 20;
--> DELETE 1
BEGIN;
DELETE FROM t WHERE id = 2;
--> DELETE 1
INSERT INTO t VALUES (2, 7, 7, 7, 7);
--> INSERT 0 1
COMMIT;
SELECT * FROM t;
--> id integer | a integer | b integer | c integer | d integer
--> 1 | 1 | 4 | 1 | 1
--> 2 | 7 | 7 | 7 | 7
-- Tables without a key, cascades and partitions.
CREATE TABLE child (parent int REFERENCES other ON DELETE CASCADE ON UPDATE SET NULL);
CREATE TABLE parted (n int) PARTITION BY LIST (n);
CREATE TABLE one PARTITION OF parted FOR VALUES IN (1);
CREATE TABLE two PARTITION OF parted FOR VALUES IN (2);
CREATE PUBLICATION everything FOR ALL TABLES;
INSERT INTO other VALUES (1);
--> INSERT 0 1
INSERT INTO child VALUES (1);
--> INSERT 0 1
INSERT INTO parted VALUES (1);
--> INSERT 0 1
DELETE FROM other;
--> error 55000
UPDATE other SET id = 2;
--> error 55000
UPDATE parted SET n = 2;
--> error 55000
DELETE FROM parted;
--> error 55000
BEGIN;
INSERT INTO child VALUES (NULL);
--> INSERT 0 1
SAVEPOINT before;
UPDATE child SET parent = 1 WHERE parent IS NULL;
--> error 55000
ROLLBACK TO before;
COMMIT;
-- Schema changes that fill or convert rows are not updates.
ALTER TABLE child ADD n serial;
ALTER TABLE child ALTER n TYPE numeric(10, 2);
ALTER TABLE child ADD twice int GENERATED ALWAYS AS (parent * 2) STORED;
CREATE FUNCTION half(int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN $1 / 2; END';
CREATE INDEX ON child (half(parent));
SELECT * FROM child;
--> parent integer | n numeric(10,2) | twice integer
--> 1 | 1.00 | 2
--> NULL | 2.00 | NULL
TRUNCATE parted;
ALTER TABLE child REPLICA IDENTITY FULL;
DELETE FROM other;
--> DELETE 1
SELECT count(*) FROM child;
--> count bigint
--> 1
CREATE UNLOGGED TABLE scratch AS SELECT 1 AS n;
DELETE FROM scratch;
--> DELETE 1
CREATE MATERIALIZED VIEW m AS SELECT 1 AS n;
REFRESH MATERIALIZED VIEW m;
-- The identity stays with its index.
CREATE TABLE kept (a int NOT NULL, b text NOT NULL);
INSERT INTO kept VALUES (1, '1');
--> INSERT 0 1
CREATE UNIQUE INDEX kept_index ON kept (a, b);
ALTER TABLE kept REPLICA IDENTITY USING INDEX kept_index;
ALTER TABLE kept ALTER b TYPE int USING b::int;
SELECT pg_get_replica_identity_index('kept');
--> pg_get_replica_identity_index regclass
--> kept_index
REINDEX INDEX kept_index;
TRUNCATE kept;
ALTER INDEX kept_index RENAME TO renamed_index;
SELECT pg_get_replica_identity_index('kept');
--> pg_get_replica_identity_index regclass
--> renamed_index
CREATE TABLE alike (LIKE kept INCLUDING ALL);
SELECT count(*) FROM pg_index WHERE indrelid = 'alike'::regclass AND indisreplident;
--> count bigint
--> 0
SELECT pg_get_replica_identity_index('alike');
--> pg_get_replica_identity_index regclass
--> NULL
ALTER TABLE kept ADD PRIMARY KEY USING INDEX renamed_index;
SELECT pg_get_replica_identity_index('kept');
--> pg_get_replica_identity_index regclass
--> renamed_index
ALTER TABLE kept DROP CONSTRAINT renamed_index;
ALTER TABLE kept ADD PRIMARY KEY (a);
SELECT pg_get_replica_identity_index('kept');
--> pg_get_replica_identity_index regclass
--> NULL
