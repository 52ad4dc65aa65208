-- Foreign keys that a transaction adds, uses and drops.
CREATE TABLE p (id int PRIMARY KEY, u int UNIQUE);
CREATE TABLE c (id int PRIMARY KEY, p int, u int);
INSERT INTO p VALUES (1, 1), (2, 2), (3, 3), (4, 4);
--> INSERT 0 4
INSERT INTO c VALUES (1, 1, 1), (2, 2, NULL), (3, 9, NULL);
--> INSERT 0 3
BEGIN;
SAVEPOINT s;
ALTER TABLE c ADD FOREIGN KEY (p) REFERENCES p ON DELETE CASCADE;
--> error 23503
ROLLBACK TO s;
UPDATE c SET p = 3 WHERE id = 3;
--> UPDATE 1
ALTER TABLE c ADD FOREIGN KEY (p) REFERENCES p ON DELETE CASCADE;
ALTER TABLE c ADD FOREIGN KEY (u) REFERENCES p (u) DEFERRABLE INITIALLY DEFERRED;
INSERT INTO c VALUES (4, 2, NULL), (5, 3, 4);
--> INSERT 0 2
DELETE FROM p WHERE id = 2;
--> DELETE 1
COMMIT;
SELECT * FROM c;
--> id integer | p integer | u integer
--> 1 | 1 | 1
--> 3 | 3 | NULL
--> 5 | 3 | 4
DELETE FROM p WHERE id = 4;
--> error 23503
DELETE FROM p WHERE id = 3;
--> DELETE 1
SELECT * FROM c;
--> id integer | p integer | u integer
--> 1 | 1 | 1

BEGIN;
CREATE TABLE a (id serial PRIMARY KEY, b int);
CREATE TABLE b (id serial PRIMARY KEY, a int REFERENCES a ON DELETE CASCADE, up int REFERENCES b, p int REFERENCES p);
ALTER TABLE a ADD CONSTRAINT a_b FOREIGN KEY (b) REFERENCES b DEFERRABLE INITIALLY DEFERRED;
CREATE INDEX ON a (b);
INSERT INTO a (b) VALUES (1), (NULL);
--> INSERT 0 2
INSERT INTO b (a, p) VALUES (1, 1), (2, 1);
--> INSERT 0 2
DELETE FROM a WHERE id = 2;
--> DELETE 1
COMMIT;
SELECT * FROM b;
--> id integer | a integer | up integer | p integer
--> 1 | 1 | NULL | 1
BEGIN;
INSERT INTO a (b) VALUES (1);
--> INSERT 0 1
SET CONSTRAINTS a_b IMMEDIATE; ALTER TABLE a DROP CONSTRAINT a_b;
INSERT INTO a (b) VALUES (7);
--> INSERT 0 1
ALTER TABLE a ADD CONSTRAINT a_b FOREIGN KEY (b) REFERENCES b NOT VALID;
COMMIT;
ALTER TABLE a VALIDATE CONSTRAINT a_b;
--> error 23503

-- Rewrites keep the keys valid.
ALTER TABLE c ALTER p TYPE int USING p + 100;
--> error 23503
ALTER TABLE p ALTER id TYPE int USING id + 100;
--> error 23503
ALTER TABLE p ALTER u TYPE smallint;
ALTER TABLE c ALTER p TYPE smallint;
ALTER TABLE a ALTER b TYPE smallint;
ALTER TABLE c ALTER p TYPE text;
--> error 42804
ALTER TABLE p DROP CONSTRAINT p_pkey;
--> error 2BP01
ALTER TABLE c DROP CONSTRAINT c_pkey;
UPDATE p SET u = 0 WHERE id = 1;
--> error 23503
BEGIN;
TRUNCATE a, b;
DELETE FROM p WHERE id = 1;
--> DELETE 1
SET CONSTRAINTS ALL IMMEDIATE;
DROP TABLE p CASCADE;
INSERT INTO c VALUES (8, 8, 8);
--> INSERT 0 1
COMMIT;
SELECT * FROM c;
--> id integer | p smallint | u integer
--> 8 | 8 | 8

-- A statement is checked after all of its writes.
WITH child AS (INSERT INTO b (a) VALUES (50)) INSERT INTO a VALUES (50);
--> INSERT 0 1
WITH gone AS (DELETE FROM a RETURNING id) SELECT * FROM gone;
--> id integer
--> 50
SELECT count(*) FROM b;
--> count bigint
--> 0

-- Old rows can reference a parent that is no part of the transaction's net changes.
CREATE TABLE owner (id int PRIMARY KEY, code int UNIQUE, n int);
CREATE TABLE pet (owner int REFERENCES owner DEFERRABLE INITIALLY DEFERRED, code int);
INSERT INTO owner VALUES (1, 1, 1);
--> INSERT 0 1
INSERT INTO pet VALUES (1, 2);
--> INSERT 0 1
BEGIN;
ALTER TABLE owner ALTER n TYPE text;
DELETE FROM owner;
--> DELETE 1
COMMIT;
--> error 23503
BEGIN;
UPDATE owner SET code = 2;
--> UPDATE 1
ALTER TABLE pet ADD FOREIGN KEY (code) REFERENCES owner (code) DEFERRABLE INITIALLY DEFERRED;
UPDATE owner SET code = 3;
--> UPDATE 1
SET CONSTRAINTS ALL IMMEDIATE;
--> error 23503
ROLLBACK;
BEGIN;
ALTER TABLE owner ALTER n TYPE text;
DELETE FROM owner;
--> DELETE 1
INSERT INTO owner VALUES (1, 5, 'again');
--> INSERT 0 1
COMMIT;
SELECT * FROM owner;
--> id integer | code integer | n text
--> 1 | 5 | again
