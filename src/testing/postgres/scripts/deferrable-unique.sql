-- F14: deferrable unique constraints.
CREATE TABLE seat (id int PRIMARY KEY, now int UNIQUE DEFERRABLE, hall text, late int, CONSTRAINT pair UNIQUE (hall, late) DEFERRABLE INITIALLY DEFERRED);
INSERT INTO seat VALUES (1, 1, 'a', 1), (2, 2, 'a', 2), (3, NULL, NULL, 2), (4, NULL, NULL, 2);
--> INSERT 0 4
INSERT INTO seat VALUES (5, 1);
--> error 23505
INSERT INTO seat VALUES (5, 5, 'a', 1);
--> error 23505
INSERT INTO seat VALUES (5, 5), (6, 5);
--> error 23505
UPDATE seat SET now = 3 - now, late = 3 - late WHERE id < 3;
--> UPDATE 2
UPDATE seat SET now = 1 FROM (SELECT 1 AS k) s WHERE id = k;
--> error 23505
WITH moved AS (UPDATE seat SET now = 7 WHERE id = 1) INSERT INTO seat VALUES (5, 2);
--> INSERT 0 1
MERGE INTO seat USING (VALUES (5), (6)) v (k) ON id = k WHEN MATCHED THEN UPDATE SET now = 8 WHEN NOT MATCHED THEN INSERT VALUES (k, 8);
--> error 23505
SELECT * FROM seat;
--> id integer | now integer | hall text | late integer
--> 1 | 7 | a | 2
--> 2 | 1 | a | 1
--> 3 | NULL | NULL | 2
--> 4 | NULL | NULL | 2
--> 5 | 2 | NULL | NULL

-- Queries see the duplicates of their transaction.
BEGIN;
UPDATE seat SET late = 1 WHERE id = 1;
--> UPDATE 1
SELECT id FROM seat WHERE hall = 'a' AND late = 1;
--> id integer
--> 1
--> 2
SELECT DISTINCT hall, late FROM seat WHERE hall = 'a';
--> hall text | late integer
--> a | 1
SELECT count(*) FROM (VALUES (1)) v (k) LEFT JOIN seat ON hall = 'a' AND late = k;
--> count bigint
--> 2
UPDATE seat SET late = 2 WHERE id = 2;
--> UPDATE 1
COMMIT;
BEGIN;
UPDATE seat SET late = 2 WHERE id = 1;
--> UPDATE 1
UPDATE seat SET id = 10 WHERE id = 1;
--> UPDATE 1
COMMIT;
--> error 23505
BEGIN;
UPDATE seat SET now = 1 WHERE id = 1;
--> error 23505
ROLLBACK;

-- SET CONSTRAINTS and savepoints.
BEGIN;
SET CONSTRAINTS seat_now_key DEFERRED;
UPDATE seat SET now = 1 WHERE id = 1;
--> UPDATE 1
SAVEPOINT s;
SET CONSTRAINTS pair IMMEDIATE;
SET CONSTRAINTS ALL IMMEDIATE;
--> error 23505
ROLLBACK TO s;
DELETE FROM seat WHERE id = 2;
--> DELETE 1
SET CONSTRAINTS ALL IMMEDIATE;
INSERT INTO seat VALUES (7, 7, 'a', 1);
--> error 23505
ROLLBACK TO s;
COMMIT;
--> error 23505
BEGIN;
SAVEPOINT s;
INSERT INTO seat VALUES (7, 9, 'a', 1);
--> INSERT 0 1
ROLLBACK TO s;
COMMIT;
BEGIN;
SET CONSTRAINTS seat_pkey DEFERRED;
--> error 42809
ROLLBACK;
SELECT * FROM seat;
--> id integer | now integer | hall text | late integer
--> 1 | 7 | a | 1
--> 2 | 1 | a | 2
--> 3 | NULL | NULL | 2
--> 4 | NULL | NULL | 2
--> 5 | 2 | NULL | NULL

-- It is neither an arbiter nor a referenced key.
INSERT INTO seat VALUES (1) ON CONFLICT (now) DO NOTHING;
--> error 55000
INSERT INTO seat VALUES (20) ON CONFLICT ON CONSTRAINT pair DO NOTHING;
--> error 55000
INSERT INTO seat VALUES (20) ON CONFLICT DO NOTHING;
--> error 55000
INSERT INTO seat VALUES (1) ON CONFLICT (id) DO UPDATE SET now = 1;
--> error 23505
INSERT INTO seat VALUES (20, 1) ON CONFLICT (id) DO NOTHING;
--> error 23505
CREATE TABLE ticket (seat int REFERENCES seat (now));
--> error 55000
CREATE TABLE keyed (id int PRIMARY KEY DEFERRABLE);
--> refused
CREATE TABLE bad (a int UNIQUE NOT DEFERRABLE INITIALLY DEFERRED);
--> error 42601

-- Cascades and triggers.
CREATE TABLE owner (id int PRIMARY KEY);
CREATE TABLE pet (owner int DEFAULT 0 REFERENCES owner ON DELETE SET DEFAULT ON UPDATE CASCADE UNIQUE DEFERRABLE);
INSERT INTO owner VALUES (0), (1), (2);
--> INSERT 0 3
INSERT INTO pet VALUES (1), (2);
--> INSERT 0 2
DELETE FROM owner WHERE id > 0;
--> error 23505
CREATE FUNCTION same() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.owner := coalesce(NEW.owner, 1); RETURN NEW; END $$;
CREATE TRIGGER same BEFORE INSERT OR UPDATE ON pet FOR EACH ROW EXECUTE FUNCTION same();
DELETE FROM owner WHERE id > 0;
--> error 23505
INSERT INTO pet VALUES (NULL);
--> error 23505
UPDATE pet SET owner = 3 - owner;
--> UPDATE 2
DELETE FROM owner WHERE id = 2;
--> DELETE 1
SELECT * FROM pet;
--> owner integer
--> 0
--> 1

-- Existing rows.
CREATE TABLE old (id int PRIMARY KEY, a numeric, b text, j jsonb);
INSERT INTO old VALUES (1, 1.0, 'x', '{"a": 1}'), (2, 1.00, 'y', '{"a": 2}'), (3, NULL, NULL, 'null'), (4, NULL, NULL, NULL), (5, 1.2, 'z', NULL);
--> INSERT 0 5
ALTER TABLE old ADD UNIQUE (a) DEFERRABLE;
--> error 23505
ALTER TABLE old ADD UNIQUE (j) DEFERRABLE;
INSERT INTO old VALUES (6, NULL, NULL, 'null');
--> error 23505
BEGIN;
UPDATE old SET a = 2 WHERE id = 2;
--> UPDATE 1
ALTER TABLE old ADD CONSTRAINT by_a UNIQUE (a) INCLUDE (b) INITIALLY DEFERRED;
COMMIT;
ALTER TABLE old ALTER a TYPE int;
--> error 23505
ALTER TABLE old ALTER a TYPE int USING a * 10;
ALTER TABLE old ADD c int DEFAULT 1 UNIQUE DEFERRABLE;
--> error 23505
ALTER TABLE old ADD c int UNIQUE DEFERRABLE;
CREATE UNIQUE INDEX by_b ON old (b);
ALTER TABLE old ADD UNIQUE USING INDEX by_b DEFERRABLE INITIALLY DEFERRED;
BEGIN;
UPDATE old SET b = 'y' WHERE id = 1;
--> UPDATE 1
UPDATE old SET b = 'x' WHERE id = 2;
--> UPDATE 1
COMMIT;
UPDATE old SET b = 'z' WHERE id = 1;
--> error 23505
ALTER TABLE old RENAME CONSTRAINT by_a TO of_a;
ALTER TABLE old ALTER CONSTRAINT of_a NOT DEFERRABLE;
--> error 42809
DROP INDEX of_a;
--> error 2BP01
CREATE TABLE twin (LIKE old INCLUDING INDEXES, d int UNIQUE, UNIQUE (d) DEFERRABLE);
SELECT conname, condeferrable, condeferred, indisunique, indimmediate, pg_get_constraintdef(c.oid), pg_get_indexdef(conindid) FROM pg_constraint c JOIN pg_index ON indexrelid = conindid WHERE conrelid IN ('old'::regclass, 'twin'::regclass);
--> conname name | condeferrable boolean | condeferred boolean | indisunique boolean | indimmediate boolean | pg_get_constraintdef text | pg_get_indexdef text
--> by_b | t | t | t | f | UNIQUE (b) DEFERRABLE INITIALLY DEFERRED | CREATE UNIQUE INDEX by_b ON public.old USING btree (b)
--> of_a | t | t | t | f | UNIQUE (a) INCLUDE (b) DEFERRABLE INITIALLY DEFERRED | CREATE UNIQUE INDEX of_a ON public.old USING btree (a) INCLUDE (b)
--> old_c_key | t | f | t | f | UNIQUE (c) DEFERRABLE | CREATE UNIQUE INDEX old_c_key ON public.old USING btree (c)
--> old_j_key | t | f | t | f | UNIQUE (j) DEFERRABLE | CREATE UNIQUE INDEX old_j_key ON public.old USING btree (j)
--> old_pkey | f | f | t | t | PRIMARY KEY (id) | CREATE UNIQUE INDEX old_pkey ON public.old USING btree (id)
--> twin_a_b_key | t | t | t | f | UNIQUE (a) INCLUDE (b) DEFERRABLE INITIALLY DEFERRED | CREATE UNIQUE INDEX twin_a_b_key ON public.twin USING btree (a) INCLUDE (b)
--> twin_b_key | t | t | t | f | UNIQUE (b) DEFERRABLE INITIALLY DEFERRED | CREATE UNIQUE INDEX twin_b_key ON public.twin USING btree (b)
--> twin_c_key | t | f | t | f | UNIQUE (c) DEFERRABLE | CREATE UNIQUE INDEX twin_c_key ON public.twin USING btree (c)
--> twin_d_key | f | f | t | t | UNIQUE (d) | CREATE UNIQUE INDEX twin_d_key ON public.twin USING btree (d)
--> twin_d_key1 | t | f | t | f | UNIQUE (d) DEFERRABLE | CREATE UNIQUE INDEX twin_d_key1 ON public.twin USING btree (d)
--> twin_j_key | t | f | t | f | UNIQUE (j) DEFERRABLE | CREATE UNIQUE INDEX twin_j_key ON public.twin USING btree (j)
--> twin_pkey | f | f | t | t | PRIMARY KEY (id) | CREATE UNIQUE INDEX twin_pkey ON public.twin USING btree (id)
SELECT constraint_name, is_deferrable, initially_deferred FROM information_schema.table_constraints WHERE table_name = 'seat' AND constraint_type = 'UNIQUE';
--> constraint_name name | is_deferrable character varying(3) | initially_deferred character varying(3)
--> pair | YES | YES
--> seat_now_key | YES | NO
ALTER TABLE old DROP CONSTRAINT of_a;
ALTER TABLE old DROP b;
UPDATE old SET a = 1;
--> UPDATE 5

CREATE TABLE one_message (id int PRIMARY KEY, rank int UNIQUE DEFERRABLE INITIALLY DEFERRED);

BEGIN; INSERT INTO one_message VALUES (1, 1), (2, 1); COMMIT;
--> error 23505

INSERT INTO one_message VALUES (1, 1);
--> INSERT 0 1

BEGIN; INSERT INTO one_message VALUES (2, 1); ROLLBACK;

-- A write that violates an immediate constraint is not repeated, which would draw other values.
CREATE TABLE drawn (id serial PRIMARY KEY);
INSERT INTO drawn VALUES (1);
--> INSERT 0 1
BEGIN; INSERT INTO drawn SELECT nextval('drawn_id_seq') FROM generate_series(1, 2); COMMIT;
--> error 23505
ROLLBACK;

-- Nor is one that violates a foreign key or a deferred constraint. Only the latter fails at the COMMIT.
CREATE TABLE once (id serial, now int REFERENCES drawn, later int REFERENCES drawn INITIALLY DEFERRED, rank int UNIQUE INITIALLY DEFERRED);
INSERT INTO once (id) SELECT nextval('once_id_seq') FROM generate_series(1, 2); INSERT INTO drawn VALUES (1);
--> error 23505
SELECT nextval('once_id_seq');
--> nextval bigint
--> 3
BEGIN; INSERT INTO once (id, now) SELECT nextval('once_id_seq'), 7 FROM generate_series(1, 2); COMMIT;
--> error 23503
ROLLBACK;
SELECT nextval('once_id_seq');
--> nextval bigint
--> 6
BEGIN; INSERT INTO once (id, later) SELECT nextval('once_id_seq'), 7 FROM generate_series(1, 2); COMMIT;
--> error 23503
SELECT nextval('once_id_seq');
--> nextval bigint
--> 9
BEGIN; INSERT INTO once (id, later) SELECT nextval('once_id_seq'), 7 FROM drawn; COMMIT;
--> error 23503
SELECT nextval('once_id_seq');
--> nextval bigint
--> 11
BEGIN; INSERT INTO once (later) VALUES (7); COMMIT;
--> error 23503
SELECT nextval('once_id_seq');
--> nextval bigint
--> 13
CREATE FUNCTION draw() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM nextval('once_id_seq'); RETURN NULL; END $$;
CREATE TRIGGER draw AFTER INSERT ON once FOR EACH ROW EXECUTE FUNCTION draw();
BEGIN; INSERT INTO once (rank) VALUES (1), (1); COMMIT;
--> error 23505
SELECT nextval('once_id_seq');
--> nextval bigint
--> 18
