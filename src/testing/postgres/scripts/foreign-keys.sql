-- Foreign keys: checks and actions.
CREATE TABLE p (id bigint PRIMARY KEY, code text UNIQUE);
CREATE TABLE c (id int PRIMARY KEY, p int REFERENCES p, code varchar(3) REFERENCES p (code) ON UPDATE CASCADE ON DELETE SET NULL);
INSERT INTO p VALUES (1, 'a'), (2, 'b'), (3, 'c'), (4, NULL);
--> INSERT 0 4
INSERT INTO c VALUES (1, 1, 'b'), (2, NULL, 'b'), (3, NULL, NULL);
--> INSERT 0 3
INSERT INTO c VALUES (4, 9, NULL);
--> error 23503
INSERT INTO c VALUES (4, 1, 'z');
--> error 23503
UPDATE c SET p = 9;
--> error 23503
DELETE FROM p WHERE id = 1;
--> error 23503
UPDATE p SET id = 10 WHERE id = 1;
--> error 23503
UPDATE p SET id = id, code = code || 'x' RETURNING id;
--> id bigint
--> 1
--> 2
--> 3
--> 4
UPDATE p SET code = 'long' WHERE id = 2;
--> error 22001
SELECT * FROM c;
--> id integer | p integer | code character varying(3)
--> 1 | 1 | bx
--> 2 | NULL | bx
--> 3 | NULL | NULL
DELETE FROM p WHERE id > 1 RETURNING id;
--> id bigint
--> 2
--> 3
--> 4
SELECT * FROM c;
--> id integer | p integer | code character varying(3)
--> 1 | 1 | NULL
--> 2 | NULL | NULL
--> 3 | NULL | NULL
INSERT INTO c VALUES (1, 7, NULL) ON CONFLICT DO NOTHING;
--> INSERT 0 0
INSERT INTO c VALUES (1, 7, NULL) ON CONFLICT (id) DO UPDATE SET p = excluded.p;
--> error 23503
INSERT INTO p VALUES (1) ON CONFLICT (id) DO UPDATE SET id = 5;
--> error 23503

-- A table that references itself is checked at the end of the statement.
CREATE TABLE tree (id int PRIMARY KEY, up int REFERENCES tree ON DELETE CASCADE ON UPDATE CASCADE);
INSERT INTO tree VALUES (3, 2), (2, 1), (1, NULL), (4, 4), (5, 6), (6, 5), (7, 1);
--> INSERT 0 7
UPDATE tree SET id = id + 10;
--> UPDATE 7
SELECT * FROM tree;
--> id integer | up integer
--> 11 | NULL
--> 12 | 11
--> 13 | 12
--> 14 | 14
--> 15 | 16
--> 16 | 15
--> 17 | 11
DELETE FROM tree WHERE id IN (12, 15);
--> DELETE 2
SELECT * FROM tree;
--> id integer | up integer
--> 11 | NULL
--> 14 | 14
--> 17 | 11
CREATE TABLE list (id int PRIMARY KEY, next int REFERENCES list);
INSERT INTO list VALUES (1, 2), (2, 3), (3, NULL);
--> INSERT 0 3
DELETE FROM list WHERE id > 1;
--> error 23503
DELETE FROM list;
--> DELETE 3

-- NO ACTION accepts another row with the same key, and RESTRICT does not.
CREATE TABLE slots (id int PRIMARY KEY);
CREATE TABLE lax (slot int REFERENCES slots);
CREATE TABLE strict (slot int REFERENCES slots ON UPDATE RESTRICT);
INSERT INTO slots VALUES (1), (2);
--> INSERT 0 2
INSERT INTO lax VALUES (1);
--> INSERT 0 1
UPDATE slots SET id = id - 1;
--> UPDATE 2
INSERT INTO strict VALUES (1);
--> INSERT 0 1
INSERT INTO slots VALUES (2);
--> INSERT 0 1
UPDATE slots SET id = id - 1;
--> error 23503

-- Composite keys, in another order than the referenced index.
CREATE TABLE users (tenant text, id int, PRIMARY KEY (tenant, id));
CREATE TABLE posts (tenant text, id int, author int DEFAULT 0, editor int DEFAULT 0, PRIMARY KEY (tenant, id),
  FOREIGN KEY (author, tenant) REFERENCES users (id, tenant) ON DELETE SET NULL (author),
  FOREIGN KEY (tenant, editor) REFERENCES users ON DELETE SET DEFAULT (editor));
CREATE TABLE pairs (tenant text, id int, FOREIGN KEY (tenant, id) REFERENCES users MATCH FULL ON UPDATE SET NULL);
INSERT INTO users VALUES ('a', 0), ('a', 1), ('a', 2), ('ab', 1);
--> INSERT 0 4
INSERT INTO posts VALUES ('a', 1, 1, 1), ('ab', 1, 1, 1), ('zz', 1, NULL, NULL);
--> INSERT 0 3
INSERT INTO pairs VALUES ('a', 2), (NULL, NULL);
--> INSERT 0 2
INSERT INTO pairs VALUES ('a', NULL);
--> error 23503
DELETE FROM users WHERE id = 1;
--> error 23503
DELETE FROM users WHERE tenant = 'a' AND id = 1;
--> DELETE 1
DELETE FROM users WHERE id = 0;
--> error 23503
UPDATE users SET id = 3 WHERE id = 2;
--> UPDATE 1
SELECT * FROM posts;
--> tenant text | id integer | author integer | editor integer
--> a | 1 | NULL | 0
--> ab | 1 | 1 | 1
--> zz | 1 | NULL | NULL
SELECT * FROM pairs;
--> tenant text | id integer
--> NULL | NULL
--> NULL | NULL

-- The primary key or a declared index finds the children, and a key is no prefix of another.
CREATE TABLE words (word text PRIMARY KEY);
CREATE TABLE by_key (word text PRIMARY KEY REFERENCES words ON DELETE CASCADE ON UPDATE CASCADE);
CREATE TABLE by_prefix (word text REFERENCES by_key ON DELETE CASCADE ON UPDATE CASCADE, n int, PRIMARY KEY (word, n));
CREATE TABLE by_unique (word text UNIQUE REFERENCES words ON DELETE CASCADE);
CREATE TABLE by_descending (word text NOT NULL REFERENCES words ON DELETE SET NULL, n int);
CREATE INDEX ON by_descending (word DESC, n);
INSERT INTO words VALUES (''), ('a'), ('ab'), ('b'), ('c');
--> INSERT 0 5
INSERT INTO by_key VALUES (''), ('a'), ('ab'), ('c');
--> INSERT 0 4
INSERT INTO by_prefix VALUES ('', 1), ('a', 1), ('a', 2), ('ab', 1), ('c', 1);
--> INSERT 0 5
INSERT INTO by_unique VALUES ('a'), ('ab');
--> INSERT 0 2
INSERT INTO by_descending VALUES ('b', 1);
--> INSERT 0 1
DELETE FROM words WHERE word IN ('', 'a');
--> DELETE 2
DELETE FROM words WHERE word = 'b';
--> error 23502
UPDATE words SET word = 'd' WHERE word = 'c';
--> UPDATE 1
SELECT 1 AS t, word FROM by_key UNION ALL SELECT 2, word FROM by_prefix UNION ALL SELECT 3, word FROM by_unique;
--> t integer | word text
--> 1 | ab
--> 1 | d
--> 2 | ab
--> 2 | d
--> 3 | ab

-- Numbers of different types and scales.
CREATE TABLE amounts (n numeric PRIMARY KEY);
CREATE TABLE whole (n smallint REFERENCES amounts ON UPDATE CASCADE, m numeric(5, 1) REFERENCES amounts ON DELETE CASCADE);
INSERT INTO amounts VALUES (1.00), (1.04), (2.5), (1e40);
--> INSERT 0 4
INSERT INTO whole VALUES (1, 1), (1, 2.5);
--> INSERT 0 2
DELETE FROM amounts WHERE n IN (1.04, 2.5, 1e40);
--> DELETE 3
UPDATE whole SET m = NULL;
--> UPDATE 1
UPDATE amounts SET n = 100000;
--> error 22003
UPDATE amounts SET n = 1.5;
--> error 23503
UPDATE amounts SET n = 2.0;
--> UPDATE 1
SELECT * FROM whole;
--> n smallint | m numeric(5,1)
--> 2 | NULL

-- Invalid definitions.
CREATE TABLE bad (a int REFERENCES nothing);
--> error 42P01
CREATE TABLE bad (a int REFERENCES lax);
--> error 42704
CREATE TABLE bad (a int REFERENCES c (p));
--> error 42830
CREATE TABLE bad (a int REFERENCES p (nothing));
--> error 42703
CREATE TABLE bad (a text REFERENCES p);
--> error 42804
CREATE TABLE bad (a numeric REFERENCES p);
--> error 42804
CREATE TABLE bad (a text REFERENCES users);
--> error 42830
CREATE TABLE bad (a int, FOREIGN KEY (b) REFERENCES p);
--> error 42703
CREATE TABLE bad (a int, b int, FOREIGN KEY (a, b) REFERENCES p (id, id));
--> error 42830
CREATE TABLE bad (a int, b int REFERENCES p ON DELETE SET NULL (a));
--> error 42P10
CREATE TABLE bad (a int REFERENCES p ON UPDATE SET NULL (a));
--> error 0A000
CREATE TABLE bad (a int REFERENCES p MATCH PARTIAL);
--> error 0A000
CREATE TABLE bad (a int REFERENCES p NOT DEFERRABLE INITIALLY DEFERRED);
--> error 42601
CREATE TABLE bad (a int CONSTRAINT k REFERENCES p CONSTRAINT k REFERENCES p);
--> error 42710
CREATE TABLE bad (a int GENERATED ALWAYS AS (1) STORED REFERENCES p ON DELETE SET NULL);
--> error 42601

-- Adding a key to a table with rows.
CREATE TABLE old (id int PRIMARY KEY, p int);
INSERT INTO old VALUES (1, 1), (2, 2), (3, NULL);
--> INSERT 0 3
ALTER TABLE old ADD FOREIGN KEY (p) REFERENCES p;
--> error 23503
INSERT INTO old VALUES (4, 4);
--> INSERT 0 1
ALTER TABLE old ADD FOREIGN KEY (p) REFERENCES p ON DELETE CASCADE NOT VALID;
INSERT INTO old VALUES (5, 5);
--> error 23503
UPDATE old SET id = id + 10;
--> UPDATE 4
ALTER TABLE old VALIDATE CONSTRAINT old_p_fkey;
--> error 23503
DELETE FROM old WHERE p > 1;
--> DELETE 2
ALTER TABLE old VALIDATE CONSTRAINT old_p_fkey;
ALTER TABLE old VALIDATE CONSTRAINT old_pkey;
--> error 42809
ALTER TABLE old ADD q int DEFAULT 9 REFERENCES p;
--> error 23503
ALTER TABLE old ADD q int DEFAULT 11 REFERENCES old ON DELETE SET NULL;
ALTER TABLE old RENAME CONSTRAINT old_p_fkey TO old_q_fkey;
--> error 42710
ALTER TABLE old RENAME CONSTRAINT old_p_fkey TO renamed;
ALTER TABLE old ALTER CONSTRAINT renamed DEFERRABLE INITIALLY DEFERRED;
ALTER TABLE old ALTER CONSTRAINT old_pkey DEFERRABLE;
--> error 42809
COMMENT ON CONSTRAINT renamed ON old IS 'note';
INSERT INTO old VALUES (5, 5);
--> error 23503
CREATE INDEX narrow ON old (p);
CREATE INDEX wide ON old (q, p);
DROP INDEX narrow, wide;
ALTER TABLE old ALTER p TYPE bigint;
ALTER TABLE old RENAME p TO parent;
ALTER TABLE p RENAME TO parents;
DELETE FROM c;
--> DELETE 3
DELETE FROM parents;
--> DELETE 1
SELECT * FROM old;
--> id integer | parent bigint | q integer
--> 13 | NULL | NULL

-- Dependencies.
TRUNCATE parents;
--> error 0A000
TRUNCATE parents, c;
--> error 0A000
TRUNCATE parents, c, old;
ALTER TABLE old ALTER parent TYPE text;
--> error 42804
ALTER TABLE old DROP COLUMN id;
--> error 2BP01
TRUNCATE words CASCADE;
SELECT count(*) FROM by_prefix;
--> count bigint
--> 0
DROP TABLE parents;
--> error 2BP01
ALTER TABLE parents DROP COLUMN code;
--> error 2BP01
ALTER TABLE parents DROP CONSTRAINT p_code_key;
--> error 2BP01
ALTER TABLE parents DROP CONSTRAINT p_pkey;
--> error 2BP01
ALTER TABLE parents DROP CONSTRAINT p_code_key CASCADE;
INSERT INTO c VALUES (1, NULL, 'any');
--> INSERT 0 1
CREATE UNIQUE INDEX codes ON parents (code);
ALTER TABLE old ADD code text REFERENCES parents (code);
DROP INDEX codes;
--> error 2BP01
DROP INDEX codes CASCADE;
ALTER TABLE c DROP COLUMN p;
ALTER TABLE c DROP CONSTRAINT c_p_fkey;
--> error 42704
DROP TABLE parents CASCADE;
INSERT INTO old VALUES (1, 1, 1, 'any');
--> INSERT 0 1
ALTER TABLE tree DROP CONSTRAINT tree_up_fkey;
INSERT INTO tree VALUES (1, 99);
--> INSERT 0 1
DROP TABLE list;
DROP TABLE slots, lax;
--> error 2BP01
DROP TABLE slots, lax, strict;
CREATE SCHEMA other;
CREATE TABLE other.p (id int PRIMARY KEY);
CREATE TABLE p (id int PRIMARY KEY REFERENCES other.p);
INSERT INTO p VALUES (1);
--> error 23503
ALTER SCHEMA other RENAME TO another;
DROP SCHEMA another CASCADE;
INSERT INTO p VALUES (1);
--> INSERT 0 1
