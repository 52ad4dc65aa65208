-- Foreign keys in transactions: deferred checks and SET CONSTRAINTS.
CREATE TABLE teams (id int PRIMARY KEY, captain int);
CREATE TABLE players (id int PRIMARY KEY, team int CONSTRAINT plays REFERENCES teams DEFERRABLE INITIALLY DEFERRED);
ALTER TABLE teams ADD CONSTRAINT leads FOREIGN KEY (captain) REFERENCES players ON DELETE SET NULL DEFERRABLE;
CREATE TABLE goals (player int CONSTRAINT scores REFERENCES players ON DELETE CASCADE);
INSERT INTO players VALUES (1, 1);
--> error 23503
INSERT INTO players VALUES (1, 1); INSERT INTO teams VALUES (1, 1); INSERT INTO goals VALUES (1), (1);
--> INSERT 0 2
INSERT INTO teams VALUES (2, 2); INSERT INTO players VALUES (2, 2);
--> error 23503
DELETE FROM teams; INSERT INTO teams VALUES (1, 1);
--> INSERT 0 1
INSERT INTO players VALUES (2, 9); UPDATE players SET id = 3 WHERE id = 2;
--> error 23503
INSERT INTO players VALUES (2, 9); DELETE FROM players WHERE id = 2;
--> DELETE 1

BEGIN;
INSERT INTO players VALUES (2, 2);
--> INSERT 0 1
COMMIT;
--> error 23503
BEGIN;
DELETE FROM teams;
--> DELETE 1
COMMIT;
--> error 23503
BEGIN;
SET CONSTRAINTS ALL DEFERRED;
INSERT INTO teams VALUES (2, 2);
--> INSERT 0 1
INSERT INTO players VALUES (2, 2), (3, 3);
--> INSERT 0 2
SAVEPOINT s;
SET CONSTRAINTS ALL IMMEDIATE;
--> error 23503
ROLLBACK TO s;
SET CONSTRAINTS leads IMMEDIATE;
SAVEPOINT s;
INSERT INTO teams VALUES (3, 9);
--> error 23503
ROLLBACK TO s;
INSERT INTO goals VALUES (9);
--> error 23503
ROLLBACK TO s;
INSERT INTO teams VALUES (3, 3);
--> INSERT 0 1
SET CONSTRAINTS ALL IMMEDIATE; SET CONSTRAINTS ALL DEFERRED;
DELETE FROM teams WHERE id = 1;
--> DELETE 1
SAVEPOINT s;
SET CONSTRAINTS public.plays IMMEDIATE;
--> error 23503
ROLLBACK TO s;
SET CONSTRAINTS scores DEFERRED;
--> error 42809
ROLLBACK TO s;
SET CONSTRAINTS nothing IMMEDIATE;
--> error 42704
ROLLBACK TO s;
SET CONSTRAINTS scores, teams_pkey IMMEDIATE;

-- Actions are never deferred, and see the transaction's own rows.
INSERT INTO goals VALUES (3), (2);
--> INSERT 0 2
DELETE FROM players WHERE id <> 2;
--> DELETE 2
SELECT * FROM goals;
--> player integer
--> 2
COMMIT;
SELECT * FROM teams;
--> id integer | captain integer
--> 2 | 2
--> 3 | NULL
SELECT * FROM goals;
--> player integer
--> 2

-- The modes end with the transaction.
SET CONSTRAINTS ALL DEFERRED;
BEGIN;
INSERT INTO teams VALUES (4, 4);
--> error 23503
ROLLBACK;
SET CONSTRAINTS plays IMMEDIATE; INSERT INTO players VALUES (4, 4); INSERT INTO teams VALUES (4, 4);
--> error 23503
