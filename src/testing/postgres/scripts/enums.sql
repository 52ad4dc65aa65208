-- P4: enums.
CREATE TYPE mood AS ENUM ('sad', 'ok', 'happy');
CREATE TYPE mood AS ENUM ('x');
--> error 42710
CREATE TABLE people (id int PRIMARY KEY, m mood NOT NULL DEFAULT 'ok', past mood[], CHECK (m <> 'sad' OR id > 0));
CREATE INDEX ON people (m DESC) WHERE m > 'sad';
INSERT INTO people VALUES (1, 'happy', '{sad,ok}'), (2, 'sad', NULL), (3, DEFAULT, ARRAY['happy']::mood[]);
--> INSERT 0 3
INSERT INTO people VALUES (4, 'angry');
--> error 22P02
CREATE VIEW moods AS SELECT m FROM people;
ALTER TYPE mood ADD VALUE 'meh' BEFORE 'ok';
ALTER TYPE mood ADD VALUE 'glad' AFTER 'ok';
ALTER TYPE mood ADD VALUE 'ecstatic';
ALTER TYPE mood ADD VALUE 'ok';
--> error 42710
ALTER TYPE mood ADD VALUE IF NOT EXISTS 'ok';
ALTER TYPE mood ADD VALUE 'x' AFTER 'missing';
--> error 22023
INSERT INTO people VALUES (4, 'meh'), (5, 'glad'), (6, 'ecstatic');
--> INSERT 0 3
SELECT * FROM moods ORDER BY m;
--> m user-defined
--> sad
--> meh
--> ok
--> glad
--> happy
--> ecstatic
SELECT id FROM people WHERE m > 'meh' ORDER BY m DESC;
--> id integer
--> 6
--> 1
--> 5
--> 3
DROP VIEW moods;
ALTER TYPE mood RENAME VALUE 'ok' TO 'fine';
ALTER TYPE mood RENAME TO feeling;
INSERT INTO people (id) VALUES (7) RETURNING m;
--> m user-defined
--> fine
SELECT * FROM people ORDER BY m, id;
--> id integer | m user-defined | past user-defined
--> 2 | sad | NULL
--> 4 | meh | NULL
--> 3 | fine | {happy}
--> 7 | fine | NULL
--> 5 | glad | NULL
--> 1 | happy | {sad,fine}
--> 6 | ecstatic | NULL
SELECT enum_range(NULL::feeling)::text, enum_first(NULL::feeling), enum_last(NULL::feeling);
--> enum_range text | enum_first user-defined | enum_last user-defined
--> {sad,meh,fine,glad,happy,ecstatic} | sad | ecstatic
SELECT 'fine'::mood;
--> error 42704
CREATE INDEX ON people ((m::text));
--> error 42P17
DROP TYPE feeling;
--> error 2BP01
DROP TYPE feeling CASCADE;
SELECT * FROM people WHERE id = 1;
--> id integer
--> 1
DROP TYPE feeling;
--> error 42704
DROP TYPE IF EXISTS feeling;
CREATE TYPE "Role" AS ENUM ('USER', 'ADMIN');
CREATE TABLE "User" ("role" "public"."Role" PRIMARY KEY DEFAULT 'USER'::"Role");
INSERT INTO "User" DEFAULT VALUES RETURNING *;
--> role user-defined
--> USER
CREATE TYPE pair AS RANGE (subtype = int4);
--> refused
