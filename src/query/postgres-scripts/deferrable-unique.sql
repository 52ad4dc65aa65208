-- F14: deferrable unique constraints.
CREATE TABLE seat (id int PRIMARY KEY, now int UNIQUE DEFERRABLE, hall text, late int, CONSTRAINT pair UNIQUE (hall, late) DEFERRABLE INITIALLY DEFERRED);
INSERT INTO seat VALUES (1, 1, 'a', 1), (2, 2, 'a', 2), (3, NULL, NULL, 2), (4, NULL, NULL, 2);
INSERT INTO seat VALUES (5, 1);
INSERT INTO seat VALUES (5, 5, 'a', 1);
INSERT INTO seat VALUES (5, 5), (6, 5);
UPDATE seat SET now = 3 - now, late = 3 - late WHERE id < 3;
UPDATE seat SET now = 1 FROM (SELECT 1 AS k) s WHERE id = k;
WITH moved AS (UPDATE seat SET now = 7 WHERE id = 1) INSERT INTO seat VALUES (5, 2);
MERGE INTO seat USING (VALUES (5), (6)) v (k) ON id = k WHEN MATCHED THEN UPDATE SET now = 8 WHEN NOT MATCHED THEN INSERT VALUES (k, 8);
SELECT * FROM seat;

-- Queries see the duplicates of their transaction.
BEGIN;
UPDATE seat SET late = 1 WHERE id = 1;
SELECT id FROM seat WHERE hall = 'a' AND late = 1;
SELECT DISTINCT hall, late FROM seat WHERE hall = 'a';
SELECT count(*) FROM (VALUES (1)) v (k) LEFT JOIN seat ON hall = 'a' AND late = k;
UPDATE seat SET late = 2 WHERE id = 2;
COMMIT;
BEGIN;
UPDATE seat SET late = 2 WHERE id = 1;
UPDATE seat SET id = 10 WHERE id = 1;
COMMIT;
BEGIN;
UPDATE seat SET now = 1 WHERE id = 1;
ROLLBACK;

-- SET CONSTRAINTS and savepoints.
BEGIN;
SET CONSTRAINTS seat_now_key DEFERRED;
UPDATE seat SET now = 1 WHERE id = 1;
SAVEPOINT s;
SET CONSTRAINTS pair IMMEDIATE;
SET CONSTRAINTS ALL IMMEDIATE;
ROLLBACK TO s;
DELETE FROM seat WHERE id = 2;
SET CONSTRAINTS ALL IMMEDIATE;
INSERT INTO seat VALUES (7, 7, 'a', 1);
ROLLBACK TO s;
COMMIT;
BEGIN;
SAVEPOINT s;
INSERT INTO seat VALUES (7, 9, 'a', 1);
ROLLBACK TO s;
COMMIT;
BEGIN;
SET CONSTRAINTS seat_pkey DEFERRED;
ROLLBACK;
SELECT * FROM seat;

-- It is neither an arbiter nor a referenced key.
INSERT INTO seat VALUES (1) ON CONFLICT (now) DO NOTHING;
INSERT INTO seat VALUES (20) ON CONFLICT ON CONSTRAINT pair DO NOTHING;
INSERT INTO seat VALUES (20) ON CONFLICT DO NOTHING;
INSERT INTO seat VALUES (1) ON CONFLICT (id) DO UPDATE SET now = 1;
INSERT INTO seat VALUES (20, 1) ON CONFLICT (id) DO NOTHING;
CREATE TABLE ticket (seat int REFERENCES seat (now));
CREATE TABLE keyed (id int PRIMARY KEY DEFERRABLE);
--> refused
CREATE TABLE bad (a int UNIQUE NOT DEFERRABLE INITIALLY DEFERRED);

-- Cascades and triggers.
CREATE TABLE owner (id int PRIMARY KEY);
CREATE TABLE pet (owner int DEFAULT 0 REFERENCES owner ON DELETE SET DEFAULT ON UPDATE CASCADE UNIQUE DEFERRABLE);
INSERT INTO owner VALUES (0), (1), (2);
INSERT INTO pet VALUES (1), (2);
DELETE FROM owner WHERE id > 0;
CREATE FUNCTION same() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.owner := coalesce(NEW.owner, 1); RETURN NEW; END $$;
CREATE TRIGGER same BEFORE INSERT OR UPDATE ON pet FOR EACH ROW EXECUTE FUNCTION same();
DELETE FROM owner WHERE id > 0;
INSERT INTO pet VALUES (NULL);
UPDATE pet SET owner = 3 - owner;
DELETE FROM owner WHERE id = 2;
SELECT * FROM pet;

-- Existing rows.
CREATE TABLE old (id int PRIMARY KEY, a numeric, b text, j jsonb);
INSERT INTO old VALUES (1, 1.0, 'x', '{"a": 1}'), (2, 1.00, 'y', '{"a": 2}'), (3, NULL, NULL, 'null'), (4, NULL, NULL, NULL), (5, 1.2, 'z', NULL);
ALTER TABLE old ADD UNIQUE (a) DEFERRABLE;
ALTER TABLE old ADD UNIQUE (j) DEFERRABLE;
INSERT INTO old VALUES (6, NULL, NULL, 'null');
BEGIN;
UPDATE old SET a = 2 WHERE id = 2;
ALTER TABLE old ADD CONSTRAINT by_a UNIQUE (a) INCLUDE (b) INITIALLY DEFERRED;
COMMIT;
ALTER TABLE old ALTER a TYPE int;
ALTER TABLE old ALTER a TYPE int USING a * 10;
ALTER TABLE old ADD c int DEFAULT 1 UNIQUE DEFERRABLE;
ALTER TABLE old ADD c int UNIQUE DEFERRABLE;
CREATE UNIQUE INDEX by_b ON old (b);
ALTER TABLE old ADD UNIQUE USING INDEX by_b DEFERRABLE INITIALLY DEFERRED;
BEGIN;
UPDATE old SET b = 'y' WHERE id = 1;
UPDATE old SET b = 'x' WHERE id = 2;
COMMIT;
UPDATE old SET b = 'z' WHERE id = 1;
ALTER TABLE old RENAME CONSTRAINT by_a TO of_a;
ALTER TABLE old ALTER CONSTRAINT of_a NOT DEFERRABLE;
DROP INDEX of_a;
CREATE TABLE twin (LIKE old INCLUDING INDEXES, d int UNIQUE, UNIQUE (d) DEFERRABLE);
SELECT conname, condeferrable, condeferred, indisunique, indimmediate, pg_get_constraintdef(c.oid), pg_get_indexdef(conindid) FROM pg_constraint c JOIN pg_index ON indexrelid = conindid WHERE conrelid IN ('old'::regclass, 'twin'::regclass);
SELECT constraint_name, is_deferrable, initially_deferred FROM information_schema.table_constraints WHERE table_name = 'seat' AND constraint_type = 'UNIQUE';
ALTER TABLE old DROP CONSTRAINT of_a;
ALTER TABLE old DROP b;
UPDATE old SET a = 1;
