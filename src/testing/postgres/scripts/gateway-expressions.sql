-- F15, F16: routines, regular expressions and named zones in the definitions of tables and domains.
CREATE FUNCTION slug(t text) RETURNS text IMMUTABLE LANGUAGE plpgsql AS $$ BEGIN RETURN replace(lower(coalesce(t, 'none')), ' ', '-'); END $$;
CREATE FUNCTION share(n int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT 100 / n';
CREATE SEQUENCE tickets;
CREATE FUNCTION ticket() RETURNS text LANGUAGE sql AS $$ SELECT 't' || nextval('tickets') $$;
CREATE TABLE posts (id serial PRIMARY KEY, title text, mail text CHECK (mail ~ '^\w+@\w+$'), code text DEFAULT ticket(), path text GENERATED ALWAYS AS (slug(title) || id) STORED, n int DEFAULT 1);
INSERT INTO posts (title, mail) VALUES ('One Two', 'a@b'), ('Three', NULL) RETURNING *;
--> id integer | title text | mail text | code text | path text | n integer
--> 1 | One Two | a@b | t1 | one-two1 | 1
--> 2 | Three | NULL | t2 | three2 | 1
INSERT INTO posts (title, code) VALUES ('Four', DEFAULT), ('Five', 'own') RETURNING code;
--> code text
--> own
--> t3
INSERT INTO posts (id, mail, code) VALUES (9, 'wrong', '');
--> error 23514
UPDATE posts SET mail = 'wrong' WHERE id = 1;
--> error 23514
UPDATE posts SET title = 'Uno', code = DEFAULT WHERE id = 1 RETURNING *;
--> id integer | title text | mail text | code text | path text | n integer
--> 1 | Uno | a@b | t4 | uno1 | 1
UPDATE posts SET path = DEFAULT WHERE id = 2 RETURNING path;
--> path text
--> three2
UPDATE posts SET n = 0 WHERE id = 2 RETURNING path;
--> path text
--> three2
-- Indexes on a table with rows.
CREATE INDEX ON posts (ticket());
--> error 42P17
CREATE INDEX ON posts (share(n));
--> error 22012
CREATE UNIQUE INDEX ON posts (regexp_replace(title, '(.).*', '\1'));
--> error 23505
CREATE UNIQUE INDEX by_slug ON posts (slug(title));
CREATE INDEX by_share ON posts (share(n) DESC, id) WHERE n <> 0;
CREATE UNIQUE INDEX by_mail ON posts (mail) WHERE title ~ '^U';
INSERT INTO posts (id, title, code) VALUES (10, 'UNO', '');
--> error 23505
INSERT INTO posts (id, title, mail, code) VALUES (10, 'Up', 'a@b', '');
--> error 23505
INSERT INTO posts (id, title, code) VALUES (10, 'UNO', '') ON CONFLICT (slug(title)) DO UPDATE SET title = excluded.path RETURNING *;
--> id integer | title text | mail text | code text | path text | n integer
--> 1 | uno10 | a@b | t4 | uno101 | 1
UPDATE posts SET title = 'Under' WHERE slug(title) = 'uno10' RETURNING id;
--> id integer
--> 1
INSERT INTO posts (id, title, mail, code) VALUES (10, 'Up', 'a@b', '') ON CONFLICT (mail) WHERE title ~ '^U' DO NOTHING;
--> INSERT 0 0
INSERT INTO posts (id) VALUES (10) ON CONFLICT (slug(mail)) DO NOTHING;
--> error 42P10
UPDATE posts SET n = 2 WHERE id = 2;
--> UPDATE 1
SELECT id, share(n) FROM posts WHERE n <> 0 AND share(n) < 100;
--> id integer | share integer
--> 2 | 50
SELECT id FROM posts WHERE title ~ '^U' AND mail = 'a@b';
--> id integer
--> 1
SELECT id FROM posts WHERE title ~ '^F' ORDER BY slug(title);
--> id integer
--> 4
--> 3
SELECT v, slug(title) FROM (VALUES ('four'), ('six')) w (v) LEFT JOIN posts ON slug(title) = v ORDER BY 1;
--> v text | slug text
--> four | four
--> six | none
SELECT slug(title) FROM posts GROUP BY title ORDER BY 1;
--> slug text
--> five
--> four
--> three
--> under
SELECT to_json(p) FROM posts p WHERE slug(title) = 'five' FOR UPDATE;
--> to_json json
--> {"id":4,"title":"Five","mail":null,"code":"own","path":"five4","n":1}
SELECT "slug(title)" FROM posts;
--> error 42703
ALTER TABLE posts ADD UNIQUE USING INDEX by_slug;
--> error 42809
-- Renames, new overloads and type changes.
ALTER TABLE posts RENAME title TO heading;
ALTER FUNCTION slug RENAME TO dashed;
CREATE FUNCTION slug(t text) RETURNS text LANGUAGE sql AS $$ SELECT 'other' $$;
ALTER TABLE posts ALTER mail TYPE varchar(9), ALTER code TYPE varchar(9);
ALTER TABLE posts ALTER n TYPE text;
--> error 42883
ALTER TABLE posts ALTER n TYPE smallint USING n * 2;
ALTER TABLE posts ALTER mail TYPE text USING 'wrong';
--> error 23514
INSERT INTO posts (id, heading) VALUES (11, 'A B') RETURNING *;
--> id integer | heading text | mail character varying(9) | code character varying(9) | path text | n smallint
--> 11 | A B | NULL | t5 | a-b11 | 1
SELECT id, share(n) FROM posts WHERE n <> 0 ORDER BY 2, 1;
--> id integer | share integer
--> 2 | 25
--> 1 | 50
--> 3 | 50
--> 4 | 50
--> 11 | 100
SELECT indexdef FROM pg_indexes WHERE indexname IN ('by_slug', 'by_mail') ORDER BY 1;
--> indexdef text
--> CREATE UNIQUE INDEX by_mail ON public.posts USING btree (mail) WHERE (heading ~ '^U'::text)
--> CREATE UNIQUE INDEX by_slug ON public.posts USING btree (dashed(heading))
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'posts'::regclass ORDER BY adnum;
--> pg_get_expr text
--> nextval('posts_id_seq'::regclass)
--> ticket()
--> '(dashed(heading) || id)'
--> 1
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conname = 'posts_mail_check';
--> pg_get_constraintdef text
--> CHECK (((mail)::text ~ '^\w+@\w+$'::text))
CREATE TABLE drafts (LIKE posts INCLUDING GENERATED INCLUDING CONSTRAINTS);
INSERT INTO drafts (id, heading) VALUES (1, 'C D') RETURNING *;
--> id integer | heading text | mail character varying(9) | code character varying(9) | path text | n smallint
--> 1 | C D | NULL | NULL | c-d1 | NULL
CREATE OR REPLACE FUNCTION share(n int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT 1000 / n';
REINDEX INDEX by_share;
REINDEX TABLE drafts;
SELECT id FROM posts WHERE n <> 0 AND share(n) = 250;
--> id integer
--> 2
DROP FUNCTION share;
--> error 2BP01
DROP FUNCTION share, dashed, ticket CASCADE;
ALTER TABLE posts DROP heading;
SELECT indexname FROM pg_indexes WHERE tablename = 'posts';
--> indexname name
--> posts_pkey
INSERT INTO posts (id) VALUES (12) RETURNING *;
--> id integer | mail character varying(9) | code character varying(9) | n smallint
--> 12 | NULL | NULL | 1
-- New columns and checks.
CREATE TABLE visits (id int PRIMARY KEY, at timestamptz, note text);
INSERT INTO visits VALUES (1, '2020-06-01 23:00Z', 'a'), (2, '2020-01-01 22:00Z', '2');
--> INSERT 0 2
ALTER TABLE visits ADD day date GENERATED ALWAYS AS ((at AT TIME ZONE 'Europe/Berlin')::date) STORED NOT NULL, ADD tag text DEFAULT regexp_replace(nextval('tickets')::text, '^', '#'), ADD kind text DEFAULT slug('');
INSERT INTO visits VALUES (3, '2020-01-01 23:00Z');
--> INSERT 0 1
SELECT id, day, tag, kind FROM visits ORDER BY id;
--> id integer | day date | tag text | kind text
--> 1 | 2020-06-02 | #6 | other
--> 2 | 2020-01-01 | #7 | other
--> 3 | 2020-01-02 | #8 | other
ALTER TABLE visits ALTER kind SET DEFAULT slug('') || '!';
UPDATE visits SET kind = DEFAULT WHERE id = 1 RETURNING kind;
--> kind text
--> other!
ALTER TABLE visits ADD CHECK (note ~ '[a-z]');
--> error 23514
ALTER TABLE visits ADD CONSTRAINT letters CHECK (note ~ '[a-z]') NOT VALID, ADD CHECK (at < now());
CREATE INDEX ON visits (id) WHERE at < now();
--> error 42P17
CREATE INDEX ON visits ((at AT TIME ZONE 'Asia/Tokyo'));
UPDATE visits SET kind = '' WHERE id = 2;
--> error 23514
ALTER TABLE visits VALIDATE CONSTRAINT letters;
--> error 23514
DELETE FROM visits WHERE id = 2;
--> DELETE 1
ALTER TABLE visits VALIDATE CONSTRAINT letters;
INSERT INTO visits VALUES (4, '2999-01-01Z');
--> error 23514
-- Triggers, cascades, and routines that read tables.
CREATE TABLE teams (name text PRIMARY KEY);
INSERT INTO teams VALUES ('red'), ('other');
--> INSERT 0 2
CREATE TABLE players (id int PRIMARY KEY, team text DEFAULT slug('') REFERENCES teams ON UPDATE CASCADE ON DELETE SET DEFAULT CHECK (team !~ '\d'), short text GENERATED ALWAYS AS (regexp_replace(team, '[aeiou]', '', 'g')) STORED);
INSERT INTO players VALUES (1, 'red');
--> INSERT 0 1
UPDATE teams SET name = 'r3d' WHERE name = 'red';
--> error 23514
UPDATE teams SET name = 'blue' WHERE name = 'red';
--> UPDATE 1
SELECT * FROM players;
--> id integer | team text | short text
--> 1 | blue | bl
DELETE FROM teams WHERE name = 'blue';
--> DELETE 1
SELECT * FROM players;
--> id integer | team text | short text
--> 1 | other | thr
CREATE FUNCTION has_room() RETURNS boolean LANGUAGE sql AS 'SELECT count(*) < 3 FROM public.players';
ALTER TABLE players ADD CHECK (has_room());
INSERT INTO players VALUES (2), (3), (4);
--> error 23514
CREATE FUNCTION plural() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.team := NEW.team || 's'; RETURN NEW; END $$;
CREATE TRIGGER plural BEFORE INSERT OR UPDATE ON players FOR EACH ROW EXECUTE FUNCTION plural();
INSERT INTO teams VALUES ('others');
--> INSERT 0 1
INSERT INTO players VALUES (2) RETURNING *;
--> id integer | team text | short text
--> 2 | others | thrs
UPDATE players SET id = 5 WHERE id = 1 RETURNING *;
--> id integer | team text | short text
--> 5 | others | thrs
-- Domains.
CREATE FUNCTION is_team(t text) RETURNS boolean STABLE LANGUAGE sql AS 'SELECT EXISTS (SELECT FROM teams WHERE name = t)';
CREATE DOMAIN word AS text CHECK (VALUE ~ '^[a-z]+$');
CREATE DOMAIN team AS word DEFAULT slug('') CHECK (is_team(VALUE));
SELECT 'other'::team, ARRAY['other', 'others']::team[]::text;
--> team text | array text
--> other | {other,others}
SELECT 'none'::team;
--> error 23514
CREATE TABLE fans (id int, name word, team team);
INSERT INTO fans VALUES (1, 'ann') RETURNING *;
--> id integer | name text | team text
--> 1 | ann | other
INSERT INTO fans VALUES (2, 'Bob');
--> error 23514
UPDATE fans SET team = 'none';
--> error 23514
ALTER DOMAIN word ADD CHECK (VALUE !~ 'nn');
--> error 23514
ALTER DOMAIN word ADD CHECK (VALUE !~ 'x');
UPDATE fans SET name = 'max';
--> error 23514
DROP FUNCTION is_team CASCADE;
UPDATE fans SET team = 'none';
--> UPDATE 1

-- Each conversion in a routine runs the function of a domain's check once, even if that has to wait.
CREATE TABLE tested (id serial PRIMARY KEY, n int);
CREATE FUNCTION is_small(v int) RETURNS boolean LANGUAGE plpgsql AS $$ BEGIN IF v > 0 THEN INSERT INTO tested (n) VALUES (v); END IF; RETURN v < 50; END $$;
CREATE DOMAIN small AS int CHECK (is_small(VALUE));
CREATE FUNCTION smalls() RETURNS SETOF small LANGUAGE plpgsql AS $$ DECLARE a small := 1; b small; BEGIN a := a + 1; SELECT 3, 4 INTO a, b; FOR a, b IN VALUES (5, 6), (7, 8) LOOP RETURN NEXT a + b; END LOOP; FOR b IN SELECT 1 WHERE false LOOP END LOOP; FOREACH a IN ARRAY ARRAY[9, 10] LOOP END LOOP; BEGIN a := 50; EXCEPTION WHEN check_violation THEN RETURN NEXT a; END; END $$;
SELECT string_agg(n::text, ' ') FROM smalls() n;
--> string_agg text
--> 11 15 10
SELECT string_agg(n::text, ' ' ORDER BY id) FROM tested;
--> string_agg text
--> 1 2 3 4 5 6 11 7 8 15 9 10
CREATE FUNCTION by_return(n int) RETURNS small LANGUAGE plpgsql AS $$ DECLARE list small[]; BEGIN list[1] := 1; RETURN n + list[1]; END $$;
CREATE FUNCTION by_select(n int) RETURNS small LANGUAGE sql AS 'SELECT n';
SELECT by_return(1), by_select(1);
--> by_return integer | by_select integer
--> 2 | 1
SELECT by_return(49);
--> error 23514
SELECT by_select(50);
--> error 23514
CREATE TABLE sizes (n small, label text);
CREATE FUNCTION grow() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.n := NEW.n * 2; RETURN NEW; END $$;
CREATE TRIGGER grow BEFORE INSERT ON sizes FOR EACH ROW EXECUTE FUNCTION grow();
INSERT INTO sizes VALUES (2, '7'), (3, '60');
--> INSERT 0 2
INSERT INTO sizes VALUES (30);
--> error 23514
ALTER TABLE sizes ALTER label TYPE int USING label::small;
--> error 23514
ALTER TABLE sizes ALTER label TYPE boolean USING is_small(label::int), ADD extra int DEFAULT by_select(5);
SELECT * FROM sizes ORDER BY n;
--> n integer | label boolean | extra integer
--> 4 | t | 5
--> 6 | f | 5

-- A wider integer can change the result of a check.
CREATE FUNCTION is_int(anyelement) RETURNS boolean IMMUTABLE LANGUAGE sql AS 'SELECT length(to_hex($1)) <= 8';
CREATE TABLE widths (a int CHECK (length(to_hex(a)) <= 8), b int CHECK (b << 31 <= 0), c int CHECK (to_hex(c) ~ '^.{1,8}$'), d int CHECK (is_int(d)), e int);
INSERT INTO widths VALUES (-1, 1, -1, -1, -1);
--> INSERT 0 1
ALTER TABLE widths ALTER a TYPE bigint;
--> error 23514
ALTER TABLE widths ALTER b TYPE bigint;
--> error 23514
ALTER TABLE widths ALTER c TYPE bigint;
--> error 23514
ALTER TABLE widths ALTER d TYPE bigint;
--> error 23514
UPDATE widths SET a = 1, b = 0, c = 1, d = 1;
--> UPDATE 1
ALTER TABLE widths ADD CHECK (to_hex(e) = '0') NOT VALID;
ALTER TABLE widths ALTER a TYPE bigint, ALTER e TYPE bigint;
ALTER TABLE widths ALTER b TYPE bigint, ALTER c TYPE bigint, ALTER d TYPE bigint;
INSERT INTO widths (a) VALUES (-1);
--> error 23514
CREATE TABLE unsigned_widths (a int CHECK (a::oid > 0));
INSERT INTO unsigned_widths VALUES (-1);
--> INSERT 0 1
ALTER TABLE unsigned_widths ALTER a TYPE bigint;
--> error 22003

-- An index expression must still be immutable with the new type of its column. Labels can be renamed.
CREATE TYPE ripeness AS ENUM ('green', 'ripe');
CREATE TABLE fruit (state varchar(10), kind varchar(10));
CREATE INDEX ON fruit USING gin (to_tsvector('simple', state::text));
CREATE INDEX ON fruit USING gin (to_tsvector('simple', kind::text));
ALTER TABLE fruit ALTER state TYPE ripeness USING state::ripeness;
--> error 42P17
ALTER TABLE fruit ALTER kind TYPE int USING length(kind);
-- Nor may it come to depend on the time zone. Only the types at the end of the statement count.
ALTER TABLE fruit ADD picked timestamp, ADD sold timestamp;
CREATE INDEX ON fruit (kind) WHERE state ~ 'ripe' AND picked < sold;
ALTER TABLE fruit ALTER picked TYPE timestamptz;
--> error 42P17
ALTER TABLE fruit ALTER picked TYPE timestamptz, ALTER sold TYPE timestamptz;
CREATE UNIQUE INDEX ON fruit (((picked AT TIME ZONE 'Europe/Berlin')::date));
ALTER TABLE fruit ALTER picked TYPE timestamp, ALTER sold TYPE timestamp;
--> error 42P17
-- A constant that had no zone must not be read in one.
SET TimeZone = 'Asia/Tokyo';
CREATE TABLE harvest (kind varchar(10), began timestamp, ended timestamptz);
CREATE UNIQUE INDEX ON harvest (kind) WHERE kind ~ 'a' AND began > '2020-01-01';
CREATE UNIQUE INDEX ON harvest (kind) WHERE kind ~ 'b' AND ended > '2020-01-01' AND extract(hour FROM began) > 1;
ALTER TABLE harvest ALTER began TYPE timestamptz;
--> error 42P17
ALTER TABLE harvest ALTER kind TYPE text, ALTER ended TYPE timestamptz(3);
DROP INDEX harvest_kind_idx1;
ALTER TABLE harvest ALTER began TYPE timestamptz;
--> error 42P17
RESET TimeZone;
SET TimeZone = 'Asia/Tokyo';
DROP INDEX harvest_kind_idx;
CREATE UNIQUE INDEX ON harvest (kind) WHERE kind ~ 'a' AND began = ANY('{2020-01-01}') AND ended = ANY('{2020-01-01,2021-01-01}');
ALTER TABLE harvest ALTER began TYPE timestamptz;
--> error 42P17
ALTER TABLE harvest ALTER kind TYPE varchar(20);
RESET TimeZone;
-- Nor may a column without a zone be compared with a constant that has one.
ALTER TABLE harvest ALTER ended TYPE timestamp;
--> error 42P17
DROP INDEX harvest_kind_idx;
CREATE UNIQUE INDEX ON harvest (kind) WHERE kind ~ 'a' AND ended = '2020-01-01';
ALTER TABLE harvest ALTER ended TYPE timestamp;
--> error 42P17
ALTER TABLE harvest ALTER ended TYPE date;
--> error 42P17

-- Constants keep their types, so converted rows stay in a partial index.
CREATE TABLE crate (kind text, weight real, packed date, grade char(3));
CREATE UNIQUE INDEX ON crate (kind) WHERE weight = ANY('{0.1}') AND packed = '2020-01-01 12:00' AND grade = 'a ' AND kind ~ 'a';
INSERT INTO crate VALUES ('a', 0.1, '2020-01-01', 'a');
--> INSERT 0 1
ALTER TABLE crate ALTER weight TYPE float8, ALTER packed TYPE timestamp, ALTER grade TYPE text;
ALTER TABLE crate RENAME kind TO sort;
INSERT INTO crate TABLE crate;
--> error 23505
ALTER TABLE crate ALTER weight TYPE text;
--> error 42883

-- A check then compares them in the session's zone.
SET TimeZone = 'Asia/Tokyo';
CREATE TABLE shipment (kind text, sent timestamp, due timestamptz);
ALTER TABLE shipment ADD CHECK (sent >= '2020-01-01' AND kind ~ 'a'), ADD CHECK (due >= '2020-01-01' AND kind ~ 'a');
ALTER TABLE shipment ALTER sent TYPE timestamptz, ALTER due TYPE timestamp;
INSERT INTO shipment (sent) VALUES ('2020-01-01 01:00');
--> INSERT 0 1
INSERT INTO shipment (sent) VALUES ('2019-12-31 23:00');
--> error 23514
INSERT INTO shipment (due) VALUES ('2020-01-01 01:00');
--> INSERT 0 1
INSERT INTO shipment (due) VALUES ('2019-12-31 23:00');
--> error 23514
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'shipment'::regclass ORDER BY conname;
--> pg_get_constraintdef text
--> CHECK (((sent >= '2020-01-01 00:00:00'::timestamp without time zone) AND (kind ~ 'a'::text)))
--> CHECK (((due >= '2020-01-01 00:00:00+09'::timestamp with time zone) AND (kind ~ 'a'::text)))
RESET TimeZone;

-- After widening, an unchanged ON CONFLICT still finds its index.
CREATE TABLE pallet (kind text, size int, due date, low real, high real);
CREATE UNIQUE INDEX ON pallet (kind) WHERE kind ~ 'a' AND size = '1' AND coalesce(size, NULL) > 0 AND coalesce(due, 'infinity') IS NOT NULL;
ALTER TABLE pallet ALTER size TYPE bigint, ALTER due TYPE timestamp;
INSERT INTO pallet VALUES ('a', 1), ('a', 1) ON CONFLICT (kind) WHERE kind ~ 'a' AND size = '1' AND coalesce(size, NULL) > 0 AND coalesce(due, 'infinity') IS NOT NULL DO NOTHING;
--> INSERT 0 1
-- One constant can be compared with two columns.
CREATE UNIQUE INDEX ON pallet (kind) WHERE kind ~ 'b' AND '0.1' BETWEEN low AND high;
INSERT INTO pallet (kind, low, high) VALUES ('b', 0.1, 1);
--> INSERT 0 1
ALTER TABLE pallet ALTER low TYPE float8;
INSERT INTO pallet SELECT * FROM pallet WHERE kind = 'b';
--> error 23505
-- The type of a constant also chooses its operator.
CREATE TABLE carton (kind text, size bigint, code char(3), CHECK (kind ~ 'a' AND size * '1000' > 0 AND code = 'ab'));
ALTER TABLE carton ALTER size TYPE int, ALTER code TYPE varchar;
INSERT INTO carton VALUES ('a', 5000000, 'ab ');
--> INSERT 0 1
-- A constant in a later argument of CASE is not folded, and would be converted in the session's zone too.
SET TimeZone = 'Asia/Tokyo';
CREATE DOMAIN local_time AS timestamp;
CREATE DOMAIN instant AS timestamptz;
CREATE TABLE picking (kind text, a timestamp CHECK (CASE WHEN kind ~ 'a' THEN a >= '2020-01-01' END), b timestamp, c timestamp, d timestamp, e timestamptz);
CREATE UNIQUE INDEX ON picking (kind) WHERE CASE WHEN kind ~ 'a' THEN b >= '2020-01-01' END;
CREATE UNIQUE INDEX ON picking (kind) WHERE kind ~ 'a' AND c = '2020-01-01'::local_time;
CREATE UNIQUE INDEX ON picking (coalesce(d, '2020-01-01')) WHERE kind ~ 'a';
CREATE INDEX ON picking (kind) WHERE kind ~ 'a' AND e = '2020-01-01'::instant;
ALTER TABLE picking ALTER b TYPE timestamptz;
--> error 42P17
ALTER TABLE picking ALTER c TYPE timestamptz;
--> error 42P17
ALTER TABLE picking ALTER d TYPE timestamptz;
--> error 42P17
ALTER TABLE picking ALTER kind TYPE varchar(20);
ALTER TABLE picking ALTER a TYPE timestamptz;
INSERT INTO picking (kind, a) VALUES ('a', '2020-01-01 05:00');
--> INSERT 0 1
INSERT INTO picking (kind, a, d) VALUES ('aa', '2019-12-31 23:00', '2021-01-01');
--> error 23514
RESET TimeZone;
-- A new index or generated column cannot convert a constant in the session's zone either. A NULL needs no zone.
CREATE UNIQUE INDEX ON picking (kind) WHERE kind ~ 'a' AND e >= date '2020-01-01';
--> error 42P17
ALTER TABLE picking ADD is_new boolean GENERATED ALWAYS AS (kind ~ 'a' AND e >= timestamp '2020-01-01') STORED;
--> error 42P17
CREATE INDEX ON picking (kind) WHERE kind ~ 'a' AND e >= '2020-01-01' AND e < timestamptz '2021-01-01';
ALTER TABLE picking ADD f timestamp;
CREATE INDEX ON picking (kind) WHERE (CASE WHEN kind ~ 'a' THEN f ELSE NULL::timestamp END) IS NOT NULL;
ALTER TABLE picking ALTER f TYPE timestamptz;

-- A generated column's cast to its type need not be immutable. It follows the session that writes the row.
SET timezone = 'UTC';
CREATE FUNCTION instant(text) RETURNS timestamptz LANGUAGE sql IMMUTABLE RETURN $1::timestamptz;
CREATE TYPE phase AS ENUM ('new', 'done');
CREATE TABLE runs (raw text, at timestamp GENERATED ALWAYS AS (instant(raw)) STORED, z timestamptz, day date GENERATED ALWAYS AS (z) STORED, p phase, label text GENERATED ALWAYS AS (p) STORED);
INSERT INTO runs (raw, z, p) VALUES ('2024-01-02T03:04:05Z', '2024-01-02T03:04:05Z', 'new');
--> INSERT 0 1
SET timezone = 'America/New_York';
INSERT INTO runs (raw, z, p) VALUES ('2024-01-02T03:04:05Z', '2024-01-02T03:04:05Z', 'done');
--> INSERT 0 1
SELECT at, day, label FROM runs;
--> at timestamp without time zone | day date | label text
--> 2024-01-01 22:04:05 | 2024-01-01 | done
--> 2024-01-02 03:04:05 | 2024-01-02 | new
ALTER TABLE runs ADD written date GENERATED ALWAYS AS (z::date) STORED;
--> error 42P17
ALTER TABLE runs ADD today date GENERATED ALWAYS AS (now()) STORED;
--> error 42P17
