-- A view keeps the columns that a function in FROM had when the view was created.
CREATE TABLE item (id int PRIMARY KEY, a int, b int);
INSERT INTO item VALUES (1, 2, 3);
--> INSERT 0 1
CREATE FUNCTION items() RETURNS SETOF item LANGUAGE sql AS 'SELECT * FROM item';
CREATE VIEW starred AS SELECT * FROM items();
CREATE VIEW numbered AS SELECT * FROM ROWS FROM (items(), generate_series(7, 8)) WITH ORDINALITY;
CREATE VIEW aliased AS SELECT z FROM items() i (x, y, z);
CREATE VIEW whole AS SELECT to_json(i) FROM items() i;
CREATE VIEW joined AS SELECT id, c FROM items() NATURAL JOIN (SELECT 1 AS id, 9 AS c) other;
ALTER TABLE item ADD c int DEFAULT 4;
ALTER TABLE item RENAME a TO renamed;
SELECT * FROM starred, aliased, whole, joined;
--> id integer | a integer | b integer | z integer | to_json json | id integer | c integer
--> 1 | 2 | 3 | 3 | {"id":1,"renamed":2,"b":3,"c":4} | 1 | 9
TABLE numbered;
--> id integer | a integer | b integer | generate_series integer | ordinality bigint
--> 1 | 2 | 3 | 7 | 1
--> NULL | NULL | NULL | 8 | 2
ALTER TABLE item ALTER b TYPE bigint;
--> error 0A000
ALTER TABLE item DROP renamed;
--> error 2BP01
ALTER TABLE item DROP renamed CASCADE;
TABLE starred;
--> error 42P01
SELECT * FROM aliased, whole, joined;
--> z integer | to_json json | id integer | c integer
--> 3 | {"id":1,"b":3,"c":4} | 1 | 9
CREATE OR REPLACE VIEW aliased AS SELECT z FROM items() i (x, y, z);
TABLE aliased;
--> z integer
--> 4
CREATE TABLE form (id int, a int, b int);
CREATE VIEW filled AS SELECT * FROM json_populate_record(NULL::form, '{"a": 5, "c": 6}');
-- Newer minor versions refuse this, because the view has a constant of the row type.
ALTER TABLE form ADD c int DEFAULT 4;
ALTER TABLE form RENAME a TO renamed;
TABLE filled;
--> id integer | a integer | b integer
--> NULL | NULL | NULL
CREATE TYPE triple AS (x int, y int, z int);
CREATE FUNCTION made() RETURNS triple LANGUAGE sql AS $$ SELECT json_populate_record(NULL::triple, '{"x": 1, "y": 2, "z": 3}') $$;
CREATE VIEW fields AS SELECT * FROM made() WITH ORDINALITY;
ALTER TYPE triple ADD ATTRIBUTE w int;
TABLE fields;
--> x integer | y integer | z integer | ordinality bigint
--> 1 | 2 | 3 | 1
ALTER TYPE triple RENAME ATTRIBUTE x TO v;
TABLE fields;
--> x integer | y integer | z integer | ordinality bigint
--> NULL | 2 | 3 | 1
DROP VIEW fields;
CREATE VIEW shifted AS SELECT b FROM made() m (a, b);
ALTER TYPE triple DROP ATTRIBUTE v;
TABLE shifted;
--> b integer
--> 2
CREATE VIEW counted AS SELECT count(*) FROM (SELECT DISTINCT * FROM made()) m;
ALTER TYPE triple DROP ATTRIBUTE z;
--> error 2BP01
