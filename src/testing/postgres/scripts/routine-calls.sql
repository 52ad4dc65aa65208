-- Overloads, also together with built-in functions and across schemas.
CREATE TABLE item (id int PRIMARY KEY, name varchar(10), price numeric(6, 2));
INSERT INTO item VALUES (1, 'a', 1.5), (2, 'b', 2.5), (3, NULL, NULL);
--> INSERT 0 3
CREATE FUNCTION kind(int) RETURNS text LANGUAGE sql RETURN 'int';
CREATE FUNCTION kind(numeric) RETURNS text LANGUAGE sql RETURN 'numeric';
SELECT kind('1');
--> error 42725
SELECT kind(1::smallint);
--> error 42725
CREATE FUNCTION kind(text) RETURNS text LANGUAGE sql RETURN 'text';
SELECT kind(1), kind(1::bigint), kind('1'), public.kind(name), kind(price) FROM item WHERE id = 1;
--> kind text | kind text | kind text | kind text | kind text
--> int | numeric | text | text | numeric
SELECT kind(true);
--> error 42883
SELECT nowhere.kind(1);
--> error 3F000
SELECT kind(DISTINCT 1);
--> error 42809
SELECT kind(1) OVER ();
--> error 42809
CREATE FUNCTION lower(int) RETURNS int LANGUAGE sql RETURN $1 - 1;
CREATE FUNCTION upper(text) RETURNS text LANGUAGE sql RETURN 'mine';
CREATE FUNCTION max(int, int) RETURNS int LANGUAGE sql RETURN greatest($1, $2);
CREATE FUNCTION ulid() RETURNS text LANGUAGE sql RETURN 'mine';
SELECT lower(5), lower('A'), upper('a'), public.upper('a'), max(max(id, 2)), ulid() FROM item;
--> lower integer | lower text | upper text | upper text | max integer | ulid text
--> 4 | a | A | mine | 3 | mine
CREATE SCHEMA other;
CREATE FUNCTION other.kind(int) RETURNS text LANGUAGE sql RETURN 'other';
SET search_path = other, public, pg_catalog;
SELECT kind(1), kind('x'), upper('a'), pg_catalog.upper('a');
--> kind text | kind text | upper text | upper text
--> other | text | mine | A
RESET search_path;

-- Default, named, VARIADIC and polymorphic arguments.
CREATE FUNCTION label(a int, b text DEFAULT 'b', c date DEFAULT '2020-01-02', d int DEFAULT lower(8) + 0.6) RETURNS text LANGUAGE sql AS $$ SELECT concat_ws(' ', a, label.b, $3, d) $$;
SELECT label(1), label(1, 'x'), label(c => '2021-01-01', a := 2), label(3, d => NULL);
--> label text | label text | label text | label text
--> 1 b 2020-01-02 8 | 1 x 2020-01-02 8 | 2 b 2021-01-01 8 | 3 b 2020-01-02
SELECT label(1, a => 2);
--> error 42883
SELECT label(b => 'x');
--> error 42883
SELECT label(a => 1, 'x');
--> error 42601
CREATE FUNCTION total(VARIADIC n numeric[]) RETURNS numeric LANGUAGE sql STRICT AS 'SELECT sum(x) FROM unnest(n) x';
CREATE FUNCTION total(numeric) RETURNS numeric LANGUAGE sql RETURN -1;
SELECT total(1), total(1, 2.5, NULL), total(VARIADIC ARRAY[1, 2]), total(VARIADIC n => NULL);
--> total numeric | total numeric | total numeric | total numeric
--> -1 | 3.5 | 3 | NULL
SELECT total();
--> error 42883
CREATE FUNCTION pair(a anyelement, b anyelement) RETURNS anyarray LANGUAGE sql AS 'SELECT ARRAY[a, b]';
CREATE FUNCTION head(VARIADIC a anycompatiblearray, OUT first anycompatible, OUT int) LANGUAGE sql AS 'SELECT a[1], cardinality(a)';
SELECT pair(1, '2'), pair(name::text, 'z'), head(1, 2.5), (head('a')).first FROM item WHERE id = 1;
--> pair integer[] | pair text[] | head record | first text
--> {1,2} | {a,z} | (1,2) | a
CREATE DOMAIN positive AS int CHECK (VALUE > 0);
CREATE FUNCTION less(anyelement) RETURNS anyelement LANGUAGE sql AS 'SELECT $1 - 1';
CREATE FUNCTION lower(positive) RETURNS text RETURN 'positive';
SELECT pg_typeof(less(2::positive)), lower(2::positive), lower(2);
--> pg_typeof regtype | lower text | lower integer
--> positive | positive | 1
SELECT less(1::positive);
--> error 23514
SELECT pair(1, 2.5);
--> error 42883
SELECT pair('a', 'b');
--> error 42804

-- Results, and functions in FROM.
CREATE FUNCTION items(least_id int) RETURNS SETOF item LANGUAGE sql STABLE STRICT AS 'SELECT * FROM item WHERE id >= least_id ORDER BY id';
CREATE FUNCTION upto(n int) RETURNS TABLE (i bigint) LANGUAGE sql AS 'SELECT generate_series(1, n)';
CREATE FUNCTION one(id int) RETURNS item LANGUAGE sql AS 'SELECT item FROM item WHERE id = one.id';
CREATE FUNCTION loose() RETURNS record LANGUAGE sql AS $$ SELECT 1, 'a b' $$;
CREATE FUNCTION doubled(it item) RETURNS numeric LANGUAGE sql AS 'SELECT it.price + $1.price';
SELECT * FROM items(2) WITH ORDINALITY;
--> id integer | name character varying(10) | price numeric(6,2) | ordinality bigint
--> 2 | b | 2.50 | 1
--> 3 | NULL | NULL | 2
SELECT * FROM items(NULL);
--> id integer | name character varying(10) | price numeric(6,2)
SELECT items(2), upto(3);
--> items user-defined | upto bigint
--> (2,b,2.50) | 1
--> (3,,) | 2
--> NULL | 3
SELECT upto(id), count(*) FROM item GROUP BY upto(id) ORDER BY upto(id);
--> upto bigint | count bigint
--> 1 | 3
--> 2 | 2
--> 3 | 1
SELECT id, u, u.i FROM item LEFT JOIN upto(id - 1) u ON true ORDER BY 1, 2;
--> id integer | u bigint | i bigint
--> 1 | NULL | NULL
--> 2 | 1 | 1
--> 3 | 1 | 1
--> 3 | 2 | 2
SELECT * FROM one(9), head(1, 2), kind(1) k;
--> id integer | name character varying(10) | price numeric(6,2) | first integer | column2 integer | k text
--> NULL | NULL | NULL | 1 | 2 | int
SELECT one(9) IS NULL, (one(2)).name, doubled(o), pg_typeof(o) FROM one(1) o;
--> ?column? boolean | name character varying(10) | doubled numeric | pg_typeof regtype
--> t | b | 3.00 | item
SELECT item.doubled, (one(2)).doubled, price(item) FROM item WHERE id = 1;
--> doubled numeric | doubled numeric | price numeric(6,2)
--> 3.00 | 5.00 | 1.50
SELECT * FROM ROWS FROM (upto(2), loose() AS (x numeric, y text), unnest(ARRAY[7], ARRAY[one(1)])) WITH ORDINALITY AS r (n);
--> n bigint | x numeric | y text | unnest integer | id integer | name character varying(10) | price numeric(6,2) | ordinality bigint
--> 1 | 1 | a b | 7 | 1 | a | 1.50 | 1
--> 2 | NULL | NULL | NULL | NULL | NULL | NULL | 2
SELECT loose()::text;
--> loose text
--> (1,"a b")
SELECT * FROM loose();
--> error 42601
SELECT * FROM loose() AS (x date, y text);
--> error 42P13
SELECT * FROM one(1) AS (x int);
--> error 42601
SELECT 1 WHERE upto(1) = 1;
--> error 0A000
CREATE FUNCTION wrong() RETURNS int LANGUAGE sql AS 'SELECT name FROM item';
--> error 42P13
CREATE FUNCTION wrong() RETURNS item LANGUAGE sql AS 'SELECT id FROM item';
--> error 42P13
CREATE FUNCTION wrong() RETURNS int LANGUAGE sql AS 'DELETE FROM item';
--> error 42P13
CREATE FUNCTION wrong(int) RETURNS int LANGUAGE sql AS 'SELECT $2';
--> error 42P02
CREATE FUNCTION sorted(n int) RETURNS int LANGUAGE sql AS 'SELECT id FROM item ORDER BY n, id DESC';
SELECT sorted(1);
--> sorted integer
--> 3

-- A test of an argument guards what is computed from it.
CREATE FUNCTION share(n int) RETURNS int LANGUAGE sql AS 'SELECT 10 / n FROM item WHERE n <> 0';
CREATE FUNCTION has(text) RETURNS bool LANGUAGE sql AS $$ SELECT true FROM item WHERE id = CASE WHEN $1 ~ '^\d+$' THEN $1::int ELSE id END $$;
SELECT share(0), share(5), has('x'), has('7');
--> share integer | share integer | has boolean | has boolean
--> NULL | 2 | t | NULL

-- A volatile function runs as often as in PostgreSQL.
CREATE TABLE counter (id int PRIMARY KEY, n int);
INSERT INTO counter VALUES (1, 0);
--> INSERT 0 1
CREATE FUNCTION tick() RETURNS int LANGUAGE sql AS 'UPDATE counter SET n = n + 1 RETURNING n';
CREATE FUNCTION ticks() RETURNS SETOF int LANGUAGE sql AS 'SELECT tick()';
CREATE FUNCTION first_tick() RETURNS int LANGUAGE sql AS 'SELECT tick() FROM item; SELECT tick() FROM item';
CREATE FUNCTION spent() RETURNS int LANGUAGE sql AS 'UPDATE counter c SET n = 0 FROM counter old RETURNING old.n';
SELECT tick(), tick(), first_tick(), spent();
--> tick integer | tick integer | first_tick integer | spent integer
--> 1 | 2 | 6 | 6
SELECT ticks(), ticks();
--> ticks integer | ticks integer
--> 1 | 2
SELECT sum(tick()), sum(tick()), spent() FROM item;
--> sum bigint | sum bigint | spent integer
--> 15 | 18 | 8
SELECT count(*), spent() FROM (SELECT tick() FROM item) s;
--> count bigint | spent integer
--> 3 | 3
SELECT count(*), spent() FROM item, ticks(), tick();
--> count bigint | spent integer
--> 3 | 2
SELECT count(*), spent() FROM item WHERE tick() > 1;
--> count bigint | spent integer
--> 2 | 3
SELECT max(t + t), spent() FROM (SELECT tick() t) s, item;
--> max integer | spent integer
--> 2 | 1
SELECT tick() FROM item ORDER BY price DESC LIMIT 1;
--> tick integer
--> 1
SELECT id, tick() FROM item ORDER BY price DESC;
--> id integer | tick integer
--> 3 | 2
--> 2 | 3
--> 1 | 4
SELECT DISTINCT tick(), tick();
--> tick integer | tick integer
--> 5 | 6
SELECT tick() FROM item ORDER BY tick() DESC LIMIT 1;
--> tick integer
--> 9
SELECT tick() IN (0, 1, 2), CASE tick() WHEN 0 THEN 0 WHEN 1 THEN 1 END, nullif(tick(), 0), spent();
--> ?column? boolean | case integer | nullif integer | spent integer
--> f | NULL | 12 | 12
SELECT id FROM item ORDER BY id LIMIT tick();
--> id integer
--> 1
INSERT INTO item (id) VALUES (10 + upto(2)) RETURNING id, kind(id);
--> id integer | kind text
--> 11 | int
--> 12 | int
DELETE FROM item WHERE id > lower(10) RETURNING id;
--> id integer
--> 11
--> 12

-- Views keep their functions.
CREATE VIEW labels AS SELECT kind(id::bigint), other.kind(id) AS o, label(id, c => '2022-02-02'), total(id, 1), abs(id) FROM items(3);
CREATE VIEW zipped AS SELECT * FROM ROWS FROM (upto(1), loose() AS (x int, y text)) WITH ORDINALITY, loose() AS l (p int, q text);
CREATE FUNCTION kind(bigint) RETURNS text LANGUAGE sql RETURN 'bigint';
ALTER FUNCTION items RENAME TO goods;
ALTER FUNCTION label SET SCHEMA other;
SELECT * FROM labels, zipped;
--> kind text | o text | label text | total numeric | abs integer | i bigint | x integer | y text | ordinality bigint | p integer | q text
--> numeric | other | 3 b 2022-02-02 8 | 4 | 3 | 1 | 1 | a b | 1 | 1 | a b
CREATE OR REPLACE FUNCTION kind(numeric) RETURNS text LANGUAGE sql RETURN 'replaced';
SELECT * FROM labels, zipped;
--> kind text | o text | label text | total numeric | abs integer | i bigint | x integer | y text | ordinality bigint | p integer | q text
--> replaced | other | 3 b 2022-02-02 8 | 4 | 3 | 1 | 1 | a b | 1 | 1 | a b
SELECT regexp_replace(pg_get_viewdef(v), '\s+', ' ', 'g') FROM unnest(ARRAY['labels', 'zipped']) v;
--> regexp_replace text
--> ' SELECT kind(((items.id)::bigint)::numeric) AS kind, other.kind(items.id) AS o, other.label(items.id, c => '2022-02-02'::date) AS label, total(VARIADIC ARRAY[(items.id)::numeric, (1)::numeric]) AS total, abs(items.id) AS abs FROM goods(3) items(id, name, price);'
--> ' SELECT upto.i, upto.x, upto.y, upto.ordinality, l.p, l.q FROM ROWS FROM(upto(1), loose() AS (x integer, y text)) WITH ORDINALITY upto(i, x, y, ordinality), loose() l(p integer, q text);'
CREATE VIEW prices AS SELECT doubled(item), g.name FROM item JOIN goods(2) g USING (id);
ALTER TABLE item ADD note text;
SELECT * FROM prices ORDER BY 1;
--> doubled numeric | name character varying(10)
--> 5.00 | b
--> NULL | NULL
DROP FUNCTION goods;
--> error 2BP01
DROP FUNCTION goods CASCADE;
SELECT * FROM labels;
--> error 42P01

-- Temporary functions.
CREATE FUNCTION pg_temp.twice(n int DEFAULT lower(3)) RETURNS int LANGUAGE sql RETURN 2 * n;
SELECT pg_temp.twice(id), t FROM item, pg_temp.twice() t WHERE id = 3;
--> twice integer | t integer
--> 6 | 4
SELECT twice(1);
--> error 42883
BEGIN;
CREATE OR REPLACE FUNCTION pg_temp.twice(n int DEFAULT 0) RETURNS int LANGUAGE sql RETURN -n;
SELECT pg_temp.twice(1);
--> twice integer
--> -1
ROLLBACK;
SELECT pg_temp.twice(1);
--> twice integer
--> 2
DISCARD TEMP;
SELECT pg_temp.twice(1);
--> error 42883

-- What is refused.
CREATE FUNCTION pg_temp.f() RETURNS int RETURN 1;
COMMENT ON FUNCTION pg_temp.f IS 'x';
--> refused
CREATE VIEW temporary_call AS SELECT pg_temp.f();
--> refused
SELECT array_agg(loose());
--> refused
ALTER TABLE counter ADD CHECK (lower(n) > -9);
ALTER TABLE counter ALTER n SET DEFAULT lower(1);
-- The built-in functions that print their arguments take a VARIADIC array.
CREATE VIEW spread AS SELECT concat(VARIADIC a), concat_ws('-', VARIADIC a), format('x', VARIADIC a) FROM (VALUES (ARRAY[true, NULL, false]), ('{}'), (NULL)) v (a);
TABLE spread;
--> concat text | concat_ws text | format text
--> '' | '' | x
--> NULL | NULL | x
--> tf | t-f | x
SELECT pg_get_viewdef('spread') ~ 'format\(''x''::text, VARIADIC v.a\)' AS is_printed;
--> is_printed boolean
--> t
SELECT format('%2$I %1$L %3$L', VARIADIC ARRAY['a', 'B', NULL]), pg_catalog.concat(VARIADIC ARRAY['pg_class'::regclass]);
--> format text | concat text
--> "B" 'a' NULL | pg_class
SELECT format('%s', VARIADIC NULL::int[]);
--> error 22023
SELECT concat('a', VARIADIC ARRAY[1]);
--> error 42883
SELECT concat(VARIADIC 1);
--> error 42804
