-- The catalogs show the dimensions with which an array column was declared.
CREATE TABLE board (cells int[][], line int[], cube text[3][3][3], other int ARRAY);
ALTER TABLE board ADD later int[][], ALTER cells TYPE int[], ALTER line TYPE bigint[][];
CREATE TABLE copied (LIKE board);
SELECT attname, attndims FROM pg_attribute WHERE attrelid = 'board'::regclass AND attnum > 0;
--> attname name | attndims integer
--> cells | 1
--> cube | 3
--> later | 2
--> line | 2
--> other | 1
-- uuid-ossp is listed once it is created.
CREATE SCHEMA tools;
CREATE EXTENSION "uuid-ossp" SCHEMA tools;
CREATE EXTENSION "uuid-ossp";
--> error 42710
CREATE EXTENSION IF NOT EXISTS "uuid-ossp";
CREATE TABLE keyed (id uuid DEFAULT tools.uuid_generate_v4());
SELECT extname, extnamespace::regnamespace::text AS schema, extversion FROM pg_extension;
--> extname name | schema text | extversion text
--> plpgsql | pg_catalog | 1.0
--> uuid-ossp | tools | 1.1
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef;
--> pg_get_expr text
--> tools.uuid_generate_v4()
DROP TABLE keyed;
DROP EXTENSION "uuid-ossp";
SELECT extname FROM pg_extension;
--> extname name
--> plpgsql
-- Defaults and checks print an interval in the style of the session that writes.
CREATE TABLE styled (n int, shown text DEFAULT (interval '1 day')::text, wait interval CHECK (wait::text NOT LIKE 'P2%'));
INSERT INTO styled (n, wait) VALUES (1, '2 days');
--> INSERT 0 1
SET intervalstyle = iso_8601;
INSERT INTO styled (n, wait) VALUES (2, '1 day');
--> INSERT 0 1
INSERT INTO styled (n, wait) VALUES (3, '2 days');
--> error 23514
RESET intervalstyle;
SELECT n, shown FROM styled;
--> n integer | shown text
--> 1 | 1 day
--> 2 | P1D
-- The trailing spaces of a national string do not count.
INSERT INTO styled (n, shown) VALUES (4, N'ab  ') RETURNING length(shown), shown = n'ab ' AS same;
--> length integer | same boolean
--> 2 | t
SELECT concat('x', N' ', 'y'), 'x' || N'a ' || 'y' AS joined, format('%s|', n'é  '), N'a '::text = 'a' AS same;
--> concat text | joined text | format text | same boolean
--> x y | xay | 'é  |' | t
-- A query computes a document with today's mapping, even if an index has it.
CREATE TEXT SEARCH CONFIGURATION mine (COPY = simple);
CREATE TABLE doc (id int PRIMARY KEY, body text, config regconfig);
CREATE INDEX ON doc USING gin (to_tsvector('mine', body));
INSERT INTO doc VALUES (1, 'running', 'mine');
--> INSERT 0 1
ALTER TEXT SEARCH CONFIGURATION mine ALTER MAPPING FOR asciiword WITH english_stem;
SELECT to_tsvector('mine', body) FROM doc WHERE id = 1;
--> to_tsvector tsvector
--> ''run':1'
-- Such a configuration is printed by its name.
SELECT to_jsonb(doc), format('%s', config), concat(config), 'in ' || config AS joined, doc::text, json_agg(config) OVER () FROM doc;
--> to_jsonb jsonb | format text | concat text | joined text | doc text | json_agg json
--> {"id": 1, "body": "running", "config": "mine"} | mine | mine | in mine | (1,running,mine) | ["mine"]
DO $$ DECLARE c regconfig := 'mine'; BEGIN RAISE EXCEPTION '%', c; EXCEPTION WHEN OTHERS THEN UPDATE doc SET body = SQLERRM; END $$;
SELECT body FROM doc;
--> body text
--> mine
-- A field of a row has the name of its alias, although the row as a whole keeps the names of the table.
CREATE TABLE pair (a int, b int);
INSERT INTO pair VALUES (1, 2);
--> INSERT 0 1
SELECT (x).a, (x.*).b, to_json(x) FROM pair x (b, a);
--> a integer | b integer | to_json json
--> 2 | 1 | {"a":1,"b":2}
SELECT (x).c, (x).b FROM pair x (c);
--> c integer | b integer
--> 1 | 2
SET xmloption = content;
SET xmloption = document;
--> refused
