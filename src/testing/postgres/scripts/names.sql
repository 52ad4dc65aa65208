-- P2: names are stored as spelled, and quoted names are exact.
CREATE TABLE "User" ("Id" int PRIMARY KEY, id int, "first name" text, _seq text, _x int, "select" int);
CREATE TABLE "user" (id int);
CREATE TABLE "USER" ("é/.." int);
CREATE INDEX "I" ON "User" (id);
CREATE INDEX i ON "User" (_x);
INSERT INTO "User" ("Id", id, "first name", _seq) VALUES (1, 2, 'a', 'own');
--> INSERT 0 1
INSERT INTO "user" VALUES (7);
--> INSERT 0 1
SELECT * FROM "User";
--> Id integer | id integer | first name text | _seq text | _x integer | select integer
--> 1 | 2 | a | own | NULL | NULL
SELECT "Id", Id, _seq FROM "User";
--> Id integer | id integer | _seq text
--> 1 | 2 | own
SELECT "ID" FROM "User";
--> error 42703
SELECT * FROM "uSer";
--> error 42P01
SELECT * FROM "USER";
--> é/.. integer
SELECT "User".id, "user".id FROM "User", "user";
--> id integer | id integer
--> 2 | 7
SELECT "public"."User"."Id" FROM "public"."User" WHERE public."User".id = 2;
--> Id integer
--> 1
SELECT "U".id FROM "User" u;
--> error 42P01
SELECT * FROM "User" JOIN "user" USING (id);
--> id integer | Id integer | first name text | _seq text | _x integer | select integer
SELECT * FROM "User" NATURAL FULL JOIN "user";
--> id integer | Id integer | first name text | _seq text | _x integer | select integer
--> 2 | 1 | a | own | NULL | NULL
--> 7 | NULL | NULL | NULL | NULL | NULL
UPDATE "User" SET "Id" = 5, id = "Id" WHERE "User"._seq = 'own' RETURNING "User".*;
--> Id integer | id integer | first name text | _seq text | _x integer | select integer
--> 5 | 1 | a | own | NULL | NULL
UPDATE "User" SET "ID" = 1;
--> error 42703
SELECT 2 AS "A", 1 AS a UNION ALL SELECT 1, 2 ORDER BY "A";
--> A integer | a integer
--> 1 | 2
--> 2 | 1
SELECT 1 AS "A" ORDER BY a;
--> error 42703
SELECT "A" FROM (SELECT 1 AS a) t;
--> error 42703
WITH "T" AS (SELECT 1 AS x), t AS (SELECT 2 AS x) SELECT * FROM "T", t;
--> x integer | x integer
--> 1 | 2
WITH "T" AS (SELECT 1 AS x) SELECT * FROM t;
--> error 42P01
DROP INDEX "I";
DROP INDEX "I";
--> error 42704

-- A name is cut after 63 bytes, between characters.
SELECT 1 AS a123456789b123456789c123456789d123456789e123456789f123456789g123456789;
--> a123456789b123456789c123456789d123456789e123456789f123456789g12 integer
--> 1
SELECT 1 AS "ééééééééééééééééééééééééééééééééééééééé";
--> ééééééééééééééééééééééééééééééé integer
--> 1
SELECT 1 ignore, 2 AS system_user FROM "user" system_user;
--> ignore integer | system_user integer
--> 1 | 2

-- System columns and empty select lists.
SELECT cmin FROM "user";
--> refused
CREATE TABLE t (ctid int);
--> error 42701
SELECT FROM "user";
-->
-->
SELECT count(*) FROM (SELECT FROM "user", "User") t;
--> count bigint
--> 1
SELECT EXISTS (SELECT FROM "user" WHERE id = 7);
--> exists boolean
--> t

-- P3: schemas.
CREATE SCHEMA app;
CREATE SCHEMA "App";
CREATE SCHEMA "a.b" AUTHORIZATION CURRENT_USER;
CREATE SCHEMA app;
--> error 42P06
CREATE SCHEMA IF NOT EXISTS app;
CREATE SCHEMA public;
--> error 42P06
CREATE SCHEMA pg_mine;
--> error 42939
CREATE TABLE app.t (id int);
CREATE TABLE "App".t (name text);
CREATE TABLE "a.b".t (dotted int);
CREATE TABLE missing.t (id int);
--> error 3F000
INSERT INTO app.t VALUES (1);
--> INSERT 0 1
SELECT * FROM "App".t;
--> name text
SELECT * FROM "a.b".t;
--> dotted integer
SELECT * FROM t;
--> error 42P01
SELECT * FROM other.app.t;
--> error 0A000
SELECT app.lower('A');
--> error 42883
ALTER SCHEMA app RENAME TO "App";
--> error 42P06
ALTER SCHEMA app RENAME TO shop;
ALTER SCHEMA shop OWNER TO CURRENT_USER;
SELECT * FROM shop.t;
--> id integer
--> 1
SELECT * FROM app.t;
--> error 42P01
DROP SCHEMA shop;
--> error 2BP01
DROP SCHEMA app;
--> error 3F000
DROP SCHEMA IF EXISTS app, shop, "App", "a.b" CASCADE;
SELECT * FROM shop.t;
--> error 42P01

-- Comments, and statements without effect.
COMMENT ON TABLE "User" IS 'people';
COMMENT ON COLUMN public."User"."Id" IS 'key';
COMMENT ON COLUMN "User".nothing IS 'x';
--> error 42703
COMMENT ON CONSTRAINT "User_pkey" ON "User" IS 'x';
COMMENT ON CONSTRAINT nothing ON "User" IS 'x';
--> error 42704
COMMENT ON INDEX i IS 'x';
COMMENT ON INDEX "User_pkey" IS NULL;
COMMENT ON VIEW "User" IS 'x';
--> error 42809
COMMENT ON TYPE nothing IS 'x';
--> error 42704
COMMENT ON SCHEMA public IS 'x';
ALTER TABLE ONLY public."User" OWNER TO CURRENT_USER;
ALTER TABLE nothing OWNER TO CURRENT_USER;
--> error 42P01
CREATE EXTENSION IF NOT EXISTS "uuid-ossp" WITH SCHEMA public;
SELECT public.uuid_generate_v4() IS NULL AS missing;
--> missing boolean
--> f
CREATE EXTENSION bloom;
--> refused

-- Test suites reset a database like this.
DROP SCHEMA public CASCADE;
CREATE TABLE t (id int);
--> error 3F000
SELECT * FROM public."User";
--> error 42P01
CREATE SCHEMA public;
CREATE TABLE t (id int);
SELECT * FROM public.t;
--> id integer

-- A renamed schema takes its sequences and types along.
CREATE SCHEMA a;
CREATE TYPE a.color AS ENUM ('red');
CREATE TABLE a.t (id serial PRIMARY KEY, c a.color);
CREATE TABLE painted (id int, c a.color);
ALTER SCHEMA a RENAME TO b;
INSERT INTO b.t (c) VALUES ('red'::b.color) RETURNING *;
--> id integer | c user-defined
--> 1 | red
INSERT INTO t VALUES (9);
--> INSERT 0 1
SELECT * FROM b.t, public.t;
--> id integer | c user-defined | id integer
--> 1 | red | 9
SELECT b.t.id, public.t.id FROM b.t, public.t;
--> id integer | id integer
--> 1 | 9
SELECT t.id FROM b.t, public.t;
--> error 42P09
DROP SCHEMA b CASCADE;
SELECT * FROM painted;
--> id integer
ALTER SCHEMA public RENAME TO former;
SELECT * FROM former.t;
--> id integer
--> 9
SELECT nspname FROM pg_namespace WHERE nspname !~ '^pg_|^information|^system';
--> nspname name
--> former
ALTER SCHEMA former RENAME TO public;
SELECT * FROM t;
--> id integer
--> 9

-- Rare forms that are valid.
CREATE TABLE rare (id int PRIMARY KEY, n int UNIQUE);
ANALYZE rare_pkey, rare_n_key;
SELECT has_table_privilege('rare', 'rule') AS alone, has_table_privilege('rare', 'rule, select') AS either;
--> alone boolean | either boolean
--> f | t
SELECT count(*) like, count(*) in, count(*) is, count(*) between FROM rare;
--> like bigint | in bigint | is bigint | between bigint
--> 0 | 0 | 0 | 0
SELECT set_config('lock_timeout', '0x1F', true);
--> set_config text
--> 31ms
UPDATE pg_settings SET setting = '1s' WHERE name = 'lock_timeout';
--> refused
SELECT 'pg_class_oid_index'::regclass;
--> refused
SELECT timestamp 'Y2026M03D01H04';
--> refused
