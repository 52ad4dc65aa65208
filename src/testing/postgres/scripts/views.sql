-- P10: views.
CREATE TABLE item (id int PRIMARY KEY, name text, price int, note text);
INSERT INTO item VALUES (1, 'a', 10, 'x'), (2, 'b', 20, 'y'), (3, 'c', 30, 'z');
--> INSERT 0 3
CREATE VIEW cheap AS SELECT id, name FROM item WHERE price < 25;
CREATE VIEW dear AS SELECT id, name FROM item WHERE price < 35;
CREATE VIEW totals (n) AS SELECT count(*), max(cheap.id) + 100 AS top FROM cheap;
SELECT * FROM cheap WHERE id > 1;
--> id integer | name text
--> 2 | b
SELECT * FROM cheap WHERE id > 0;
--> id integer | name text
--> 1 | a
--> 2 | b
SELECT * FROM dear;
--> id integer | name text
--> 1 | a
--> 2 | b
--> 3 | c
SELECT * FROM totals, public.cheap c (k) WHERE k = 1;
--> n bigint | top integer | k integer | name text
--> 2 | 102 | 1 | a
SELECT id, (SELECT name FROM cheap WHERE cheap.id = item.id) FROM item;
--> id integer | name text
--> 1 | a
--> 2 | b
--> 3 | NULL
WITH item AS (SELECT 1 AS id) SELECT * FROM cheap;
--> id integer | name text
--> 1 | a
--> 2 | b
WITH cheap AS (SELECT 1 AS id) SELECT * FROM cheap;
--> id integer
--> 1
CREATE VIEW steps AS WITH RECURSIVE s (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM s WHERE n < 3) TABLE s;
SELECT * FROM steps ORDER BY n DESC LIMIT 2;
--> n integer
--> 3
--> 2
CREATE TABLE copy (id int, name text);
INSERT INTO copy SELECT * FROM cheap WHERE name <> 'b';
--> INSERT 0 1
SELECT * FROM copy;
--> id integer | name text
--> 1 | a

-- Invalid views.
CREATE VIEW cheap AS SELECT 1;
--> error 42P07
CREATE VIEW item AS SELECT 1;
--> error 42P07
CREATE TABLE cheap (id int);
--> error 42P07
CREATE OR REPLACE VIEW item AS SELECT 1;
--> error 42809
CREATE VIEW v AS SELECT id, id FROM item;
--> error 42701
CREATE VIEW v (a, b) AS SELECT 1;
--> error 42601
CREATE VIEW v AS SELECT nothing FROM item;
--> error 42703
CREATE VIEW v AS SELECT $1::int;
--> error 42P02

-- A view keeps its meaning.
CREATE VIEW everything AS SELECT * FROM copy;
CREATE VIEW joined AS SELECT price FROM item NATURAL JOIN copy;
ALTER TABLE copy ADD COLUMN price int;
ALTER TABLE copy RENAME COLUMN name TO label;
ALTER TABLE item RENAME TO product;
CREATE TABLE item (id int);
ALTER TABLE product DROP COLUMN note;
SELECT * FROM everything;
--> id integer | name text
--> 1 | a
SELECT * FROM joined;
--> price integer
--> 10
ALTER VIEW cheap RENAME TO bargain;
ALTER VIEW bargain RENAME COLUMN id TO key;
SELECT * FROM bargain;
--> key integer | name text
--> 1 | a
--> 2 | b
SELECT * FROM totals;
--> n bigint | top integer
--> 2 | 102

-- Replacing.
CREATE OR REPLACE VIEW bargain (key) AS SELECT id, name, price FROM product WHERE price < 15;
SELECT * FROM bargain;
--> key integer | name text | price integer
--> 1 | a | 10
SELECT * FROM totals;
--> n bigint | top integer
--> 1 | 101
CREATE OR REPLACE VIEW bargain AS SELECT 1 AS key;
--> error 42P16
CREATE OR REPLACE VIEW bargain AS SELECT id, name, price FROM product;
--> error 42P16
CREATE OR REPLACE VIEW bargain (key) AS SELECT id::bigint, name, price FROM product;
--> error 42P16

-- Dependencies.
DROP TABLE product;
--> error 2BP01
DROP VIEW bargain;
--> error 2BP01
DROP VIEW product;
--> error 42809
DROP TABLE bargain;
--> error 42809
ALTER TABLE product DROP COLUMN price;
--> error 2BP01
ALTER TABLE product ALTER COLUMN price TYPE bigint;
--> error 0A000
TRUNCATE product;
SELECT * FROM totals;
--> n bigint | top integer
--> 0 | NULL
ALTER TABLE copy DROP COLUMN label CASCADE;
SELECT * FROM everything;
--> error 42P01
DROP VIEW IF EXISTS nothing, dear, steps;
DROP VIEW steps;
--> error 42P01
CREATE SCHEMA report;
CREATE VIEW report.latest AS SELECT * FROM totals;
ALTER SCHEMA report RENAME TO summary;
SELECT * FROM summary.latest;
--> n bigint | top integer
--> 0 | NULL
DROP TABLE product CASCADE;
SELECT * FROM summary.latest;
--> error 42P01
DROP SCHEMA summary;

-- Types and sequences.
CREATE TYPE mood AS ENUM ('sad', 'ok');
CREATE SEQUENCE counter;
CREATE TABLE diary (id serial PRIMARY KEY, m mood CHECK (m <> 'sad'), n bigint DEFAULT nextval('counter'), t varchar(5));
CREATE VIEW feeling AS SELECT 'ok'::mood AS m;
CREATE VIEW ticket AS SELECT nextval('counter') AS n;
CREATE VIEW days AS SELECT id, m, t, ARRAY[1.50] AS a FROM diary;
CREATE VIEW state AS SELECT last_value FROM counter;
--> refused
CREATE VIEW diary_pkey AS SELECT 1;
--> error 42P07
INSERT INTO diary (m, t) VALUES ('ok', 'a');
--> INSERT 0 1
ALTER TYPE mood ADD VALUE 'glad';
INSERT INTO diary (m, t) VALUES ('glad', 'b');
--> INSERT 0 1
SELECT * FROM days WHERE m > 'ok';
--> id integer | m user-defined | t character varying(5) | a numeric[]
--> 2 | glad | b | {1.50}
SELECT to_json(days) FROM days;
--> to_json json
--> {"id":1,"m":"ok","t":"a","a":[1.50]}
--> {"id":2,"m":"glad","t":"b","a":[1.50]}
SELECT * FROM ticket;
--> n bigint
--> 3
ALTER TYPE mood RENAME TO humor;
TABLE feeling;
--> m user-defined
--> ok
ALTER TYPE humor RENAME TO mood;
DROP TYPE mood;
--> error 2BP01
DROP SEQUENCE counter;
--> error 2BP01
DROP SEQUENCE counter CASCADE;
SELECT * FROM ticket;
--> error 42P01
DROP TYPE mood CASCADE;
SELECT * FROM feeling;
--> error 42P01
SELECT * FROM days;
--> error 42P01
INSERT INTO diary (t) VALUES ('c') RETURNING *;
--> id integer | n bigint | t character varying(5)
--> 3 | NULL | c
DROP TABLE diary;
SELECT nextval('diary_id_seq');
--> error 42P01
CREATE VIEW named AS SELECT relname FROM pg_class WHERE relkind = 'v' AND relnamespace = 'public'::regnamespace;
SELECT * FROM named;
--> relname name
--> named
COMMENT ON VIEW named IS 'views';
COMMENT ON COLUMN named.relname IS 'name';
SELECT obj_description('named'::regclass), col_description('named'::regclass, 1);
--> obj_description text | col_description text
--> views | name
