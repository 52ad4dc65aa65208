-- PostgreSQL 18
-- CREATE COLLATION, and nondeterministic collations.
CREATE COLLATION by_number (provider = icu, locale = 'und-u-kn');
CREATE COLLATION caseless (provider = 'icu', locale = 'und-u-ks-level2', deterministic = false);
CREATE COLLATION bytes FROM "C";
CREATE COLLATION IF NOT EXISTS bytes (locale = 'C');
CREATE COLLATION bytes (lc_collate = 'C', lc_ctype = 'C');
--> error 42710
CREATE COLLATION wrong (provider = icu);
--> error 42P17
CREATE COLLATION wrong (provider = other, locale = 'C');
--> error 42P17
CREATE COLLATION wrong (locale = 'C', deterministic = false);
--> error 0A000
CREATE COLLATION wrong (locale = 'C', color = 'red');
--> error 42601
CREATE COLLATION wrong FROM "default";
--> error 42P17
CREATE COLLATION wrong FROM missing;
--> error 42704
COMMENT ON COLLATION caseless IS 'Ignores case';
SELECT collname, collprovider, collisdeterministic, colllocale, obj_description(oid, 'pg_collation'), pg_collation_is_visible(oid) FROM pg_collation WHERE collnamespace = 'public'::regnamespace ORDER BY 1;
--> collname name | collprovider "char" | collisdeterministic boolean | colllocale text | obj_description text | pg_collation_is_visible boolean
--> by_number | i | t | und-u-kn | NULL | t
--> bytes | c | t | NULL | NULL | t
--> caseless | i | f | und-u-ks-level2 | Ignores case | t
SELECT w, upper('é' COLLATE bytes) FROM (VALUES ('a10'), ('a2')) v (w) ORDER BY w COLLATE public.by_number;
--> w text | upper text
--> a2 | é
--> a10 | é

-- Equality, grouping and joins.
CREATE TABLE users (id int PRIMARY KEY, mail text COLLATE caseless UNIQUE, city varchar(20) COLLATE caseless, note text);
CREATE INDEX ON users (city);
INSERT INTO users VALUES (1, 'Ann@x', 'Oslo', 'oslo'), (2, 'bob@x', 'OSLO', 'BOB@X'), (3, 'Cy@x', 'Bonn', 'BONN'), (4, NULL, NULL, NULL);
--> INSERT 0 4
INSERT INTO users (id, mail) VALUES (5, 'ANN@X');
--> error 23505
INSERT INTO users (id, mail) VALUES (5, 'ANN@X') ON CONFLICT (mail) DO UPDATE SET mail = excluded.mail RETURNING id, mail;
--> id integer | mail text
--> 1 | ANN@X
INSERT INTO users (id, mail) VALUES (5, 'ann@X') ON CONFLICT ON CONSTRAINT users_mail_key DO NOTHING;
--> INSERT 0 0
UPDATE users SET mail = 'BOB@x' WHERE mail = 'cy@X';
--> error 23505
SELECT id, mail FROM users WHERE mail = 'ann@x';
--> id integer | mail text
--> 1 | ANN@X
SELECT id FROM users WHERE mail = 'ann@x' COLLATE "C";
--> id integer
SELECT id FROM users WHERE city = 'oslo' ORDER BY id;
--> id integer
--> 1
--> 2
SELECT id FROM users WHERE city <> 'oslo' OR city IS NOT DISTINCT FROM 'x';
--> id integer
--> 3
SELECT id FROM users WHERE mail IN ('BOB@X', 'cy@x') ORDER BY id;
--> id integer
--> 2
--> 3
SELECT id FROM users WHERE mail = ANY ('{BOB@X,cy@x}') ORDER BY id;
--> id integer
--> 2
--> 3
SELECT id FROM users WHERE mail NOT IN (SELECT note FROM users WHERE note IS NOT NULL) ORDER BY id;
--> id integer
--> 1
--> 3
SELECT id FROM users WHERE (city, id) = ('bonn', 3);
--> id integer
--> 3
SELECT id, nullif(city, 'oslo'), CASE city WHEN 'BONN' THEN 'here' END FROM users ORDER BY id;
--> id integer | nullif text | case text
--> 1 | NULL | NULL
--> 2 | NULL | NULL
--> 3 | Bonn | here
--> 4 | NULL | NULL
SELECT a.id, b.id FROM users a JOIN users b ON a.city = b.note ORDER BY 1, 2;
--> id integer | id integer
--> 1 | 1
--> 2 | 1
--> 3 | 3
SELECT a.id, b.id FROM users a JOIN users b USING (city) ORDER BY 1, 2;
--> id integer | id integer
--> 1 | 1
--> 1 | 2
--> 2 | 1
--> 2 | 2
--> 3 | 3
SELECT id FROM users a WHERE EXISTS (SELECT FROM users b WHERE b.note = a.mail);
--> id integer
--> 2
SELECT lower(city), count(*) FROM users GROUP BY city ORDER BY city;
--> lower text | count bigint
--> bonn | 1
--> oslo | 2
--> NULL | 1
SELECT count(*) FROM users GROUP BY city COLLATE "C" ORDER BY 1;
--> count bigint
--> 1
--> 1
--> 1
--> 1
SELECT count(*) FROM (SELECT DISTINCT city FROM users) s;
--> count bigint
--> 3
SELECT DISTINCT ON (city) id FROM users ORDER BY city, id DESC;
--> id integer
--> 3
--> 2
--> 4
SELECT count(DISTINCT city), lower(string_agg(DISTINCT city, ',')), lower(array_agg(DISTINCT city)::text), lower(json_agg(DISTINCT city)::text), lower(jsonb_agg(DISTINCT city)::text) FROM users;
--> count bigint | lower text | lower text | lower text | lower text
--> 2 | bonn,oslo | {bonn,oslo,null} | ["bonn", "oslo", null] | ["bonn", "oslo", null]
SELECT id, count(*) OVER (PARTITION BY city), rank() OVER (ORDER BY city) FROM users ORDER BY id;
--> id integer | count bigint | rank bigint
--> 1 | 2 | 2
--> 2 | 2 | 2
--> 3 | 1 | 1
--> 4 | 1 | 4
SELECT lower(city) FROM (SELECT city FROM users UNION SELECT note FROM users) s ORDER BY city;
--> lower text
--> bob@x
--> bonn
--> oslo
--> NULL
SELECT lower(city) FROM (SELECT city FROM users EXCEPT SELECT 'oslo') s ORDER BY city;
--> lower text
--> bonn
--> NULL
WITH RECURSIVE r (w) AS (SELECT 'a' COLLATE caseless UNION SELECT upper(w) FROM r) SELECT w FROM r;
--> refused
SELECT id FROM users WHERE city ILIKE 'o%';
--> error 0A000
SELECT id FROM users WHERE city ~ 'o';
--> error 0A000
SELECT id FROM users WHERE city COLLATE "C" LIKE 'Os%';
--> id integer
--> 1
SELECT pg_get_constraintdef(oid), conkey FROM pg_constraint WHERE conname = 'users_mail_key';
--> pg_get_constraintdef text | conkey smallint[]
--> UNIQUE (mail) | {2}
SELECT pg_get_indexdef(indexrelid), indkey FROM pg_index WHERE indrelid = 'users'::regclass ORDER BY 1;
--> pg_get_indexdef text | indkey int2vector
--> CREATE INDEX users_city_idx ON public.users USING btree (city) | 3
--> CREATE UNIQUE INDEX users_mail_key ON public.users USING btree (mail) | 2
--> CREATE UNIQUE INDEX users_pkey ON public.users USING btree (id) | 1

-- Unique indexes follow the collation of their key.
CREATE TABLE tags (w text, v text);
INSERT INTO tags VALUES ('a', 'a'), ('A', 'b');
--> INSERT 0 2
CREATE UNIQUE INDEX ON tags (w COLLATE caseless);
--> error 23505
CREATE UNIQUE INDEX ON tags ((v || 'x') COLLATE caseless);
INSERT INTO tags VALUES ('c', 'B');
--> error 23505
CREATE UNIQUE INDEX ON tags (w);
ALTER TABLE tags ALTER w TYPE text COLLATE caseless;
--> error 23505
DELETE FROM tags WHERE v = 'b';
--> DELETE 1
ALTER TABLE tags ALTER w TYPE text COLLATE caseless;
INSERT INTO tags VALUES ('A', 'c');
--> error 23505
ALTER TABLE tags ALTER w TYPE varchar(5) COLLATE caseless;
INSERT INTO tags VALUES ('A', 'c');
--> error 23505
ALTER TABLE tags RENAME w TO word;
ALTER TABLE tags ALTER word TYPE text;
INSERT INTO tags VALUES ('A', 'c');
--> INSERT 0 1
SELECT pg_get_indexdef(indexrelid) FROM pg_index WHERE indrelid = 'tags'::regclass ORDER BY 1;
--> pg_get_indexdef text
--> 'CREATE UNIQUE INDEX tags_expr_idx ON public.tags USING btree (((v || 'x'::text)) COLLATE caseless)'
--> CREATE UNIQUE INDEX tags_w_idx ON public.tags USING btree (word)
CREATE TABLE events (day int, w text COLLATE caseless, UNIQUE (day, w)) PARTITION BY LIST (day);
CREATE TABLE events_1 PARTITION OF events FOR VALUES IN (1);
INSERT INTO events VALUES (1, 'a'), (1, 'A');
--> error 23505

-- Definitions keep their collation under another search path, and depend on it.
CREATE SCHEMA other;
CREATE COLLATION other.digits FROM by_number;
SET search_path = other, public;
CREATE VIEW public.numbered AS SELECT 'a2' < 'a10' COLLATE digits AS low;
CREATE TABLE public.tracks (w text CHECK (w < 'a10' COLLATE digits), v text COLLATE digits, u text CHECK (u ~ 'a' AND u < 'a10' COLLATE digits));
CREATE INDEX tracks_w ON tracks (w COLLATE digits);
CREATE DOMAIN public.track AS text COLLATE digits;
RESET search_path;
ALTER SCHEMA other RENAME TO moved;
SELECT * FROM numbered;
--> low boolean
--> t
INSERT INTO tracks VALUES ('a2', 'a2', 'a2');
--> INSERT 0 1
INSERT INTO tracks (u) VALUES ('a11');
--> error 23514
SELECT pg_get_viewdef('numbered'), pg_get_indexdef('tracks_w'::regclass), pg_get_constraintdef(oid) FROM pg_constraint WHERE conname = 'tracks_w_check';
--> pg_get_viewdef text | pg_get_indexdef text | pg_get_constraintdef text
--> ' SELECT ('a2'::text < ('a10'::text COLLATE moved.digits)) AS low;' | CREATE INDEX tracks_w ON public.tracks USING btree (w COLLATE moved.digits) | CHECK ((w < ('a10'::text COLLATE moved.digits)))
SELECT classid::regclass FROM pg_depend d JOIN pg_collation c ON c.oid = refobjid WHERE collname = 'digits' AND refclassid = 'pg_collation'::regclass GROUP BY 1 ORDER BY 1;
--> classid regclass
--> pg_type
--> pg_class
--> pg_constraint
--> pg_rewrite
DROP COLLATION digits;
--> error 42704
DROP COLLATION moved.digits;
--> error 2BP01
DROP SCHEMA moved;
--> error 2BP01
DROP COLLATION IF EXISTS missing, moved.digits CASCADE;
SELECT * FROM tracks;
--> w text | u text
--> a2 | a2
SELECT to_regclass('numbered') AS view, to_regclass('tracks_w') AS index, to_regtype('track') AS domain, (SELECT count(*) FROM pg_constraint WHERE conrelid = 'tracks'::regclass) AS checks;
--> view regclass | index regclass | domain regtype | checks bigint
--> NULL | NULL | NULL | 0
DROP COLLATION caseless;
--> error 2BP01
DROP COLLATION bytes;
