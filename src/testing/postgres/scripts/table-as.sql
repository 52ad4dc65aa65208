-- CREATE TABLE AS and SELECT INTO.
CREATE TYPE mood AS ENUM ('low', 'high');
CREATE TABLE source (id serial PRIMARY KEY, name varchar(5) NOT NULL, price numeric(6, 2), tags text[], mood mood);
INSERT INTO source VALUES (1, 'a', 1.5, '{x}', 'low'), (2, 'b', NULL, '{}', 'high');
--> INSERT 0 2
CREATE TABLE whole AS TABLE source;
INSERT INTO whole (id) VALUES (1);
--> INSERT 0 1
TABLE whole;
--> id integer | name character varying(5) | price numeric(6,2) | tags text[] | mood user-defined
--> 1 | NULL | NULL | NULL | NULL
--> 1 | a | 1.50 | {x} | low
--> 2 | b | NULL | {} | high
INSERT INTO whole (name) VALUES ('too long');
--> error 22001
CREATE TABLE named (one, two) AS SELECT count(*), sum(price), 'text' AS three, NULL AS four, 1.5 FROM source;
TABLE named;
--> one bigint | two numeric | three text | four text | ?column? numeric
--> 2 | 1.50 | text | NULL | 1.5
CREATE TABLE listed AS VALUES (1, 'a'), (2.5, NULL) WITH DATA;
TABLE listed;
--> column1 numeric | column2 text
--> 1 | a
--> 2.5 | NULL
CREATE TABLE bare WITH (fillfactor = 70) AS SELECT id / 0 AS n, now() FROM source WITH NO DATA;
TABLE bare;
--> n integer | now timestamp with time zone
CREATE TABLE IF NOT EXISTS bare AS SELECT 1;
CREATE TABLE bare AS SELECT 1;
--> error 42P07
CREATE TABLE twice AS SELECT id, id FROM source;
--> error 42701
CREATE TABLE few (a, b) AS SELECT 1;
--> error 42601
CREATE TABLE pseudo AS SELECT ROW(1, 2);
--> refused
CREATE TABLE pseudo AS SELECT ARRAY[ROW(1, 2)];
--> refused
CREATE TABLE failing AS SELECT 1 / (id - 2) FROM source;
--> error 22012
TABLE failing;
--> error 42P01
CREATE TABLE itself AS TABLE itself;
--> error 42P01
CREATE TABLE moved AS WITH d AS (DELETE FROM whole WHERE id = 1 RETURNING id, name) TABLE d;
SELECT (SELECT count(*) FROM moved) AS moved, count(*) FROM whole;
--> moved bigint | count bigint
--> 2 | 1

SELECT id, name INTO selected FROM source WHERE id = 1 UNION SELECT 7, 'g' ORDER BY 1;
TABLE selected;
--> id integer | name character varying
--> 1 | a
--> 7 | g
WITH w AS (SELECT 1 AS n) SELECT n INTO TABLE public.single FROM w;
SELECT * FROM (SELECT 1 INTO nested) s;
--> error 42601
SELECT 1 UNION SELECT 2 INTO second;
--> error 42601

BEGIN;
INSERT INTO source (id, name) VALUES (3, 'c');
--> INSERT 0 1
CREATE TABLE undone AS SELECT id FROM source;
ALTER TABLE undone ADD PRIMARY KEY (id);
TABLE undone;
--> id integer
--> 1
--> 2
--> 3
ROLLBACK;
TABLE undone;
--> error 42P01

CREATE SCHEMA first;
SET search_path = first, public;
CREATE TABLE source AS SELECT id FROM source;
