-- Defining triggers, their dependencies and their catalogs.
CREATE TYPE mood AS ENUM ('sad', 'ok');
CREATE TABLE t (id int PRIMARY KEY, a int, b text, m mood, g int GENERATED ALWAYS AS (id * 2) STORED);
CREATE FUNCTION mark() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.b := concat(NEW.b, TG_NAME); RETURN NEW; END $$;
CREATE FUNCTION is_big(n int) RETURNS boolean LANGUAGE plpgsql AS $$ BEGIN RETURN n > 9; END $$;
CREATE FUNCTION one() RETURNS int LANGUAGE plpgsql AS $$ BEGIN RETURN 1; END $$;
CREATE VIEW listed AS SELECT tgenabled, pg_get_triggerdef(oid, true) FROM pg_trigger WHERE NOT tgisinternal ORDER BY tgname;
CREATE TRIGGER y BEFORE UPDATE OF b, a OR INSERT ON t FOR ROW EXECUTE PROCEDURE mark(007, 1.50, 'it''s', Word, "Name", select);
CREATE TRIGGER "X" BEFORE INSERT ON t FOR EACH ROW WHEN (public.is_big(NEW.a) AND (new).a < 99 AND new.m = 'ok'::mood) EXECUTE FUNCTION mark();
CREATE TRIGGER whole AFTER UPDATE ON t FOR EACH ROW WHEN (OLD.* IS DISTINCT FROM NEW) EXECUTE FUNCTION public.mark();
CREATE TRIGGER gone AFTER TRUNCATE OR DELETE ON t WHEN (false) EXECUTE FUNCTION mark();
COMMENT ON TRIGGER y ON t IS 'why';
SELECT tgname, tgfoid::regproc, tgtype, tgnargs, tgattr, tgargs, tgqual IS NULL, obj_description(oid, 'pg_trigger'), pg_get_triggerdef(oid) FROM pg_trigger WHERE tgrelid = 't'::regclass ORDER BY 1;
--> tgname name | tgfoid regproc | tgtype smallint | tgnargs smallint | tgattr int2vector | tgargs bytea | ?column? boolean | obj_description text | pg_get_triggerdef text
--> X | mark | 7 | 0 | '' | \x | f | NULL | CREATE TRIGGER "X" BEFORE INSERT ON public.t FOR EACH ROW WHEN ((is_big(new.a) AND (new.a < 99) AND (new.m = 'ok'::mood))) EXECUTE FUNCTION mark()
--> gone | mark | 40 | 0 | '' | \x | f | NULL | CREATE TRIGGER gone AFTER DELETE OR TRUNCATE ON public.t FOR EACH STATEMENT WHEN (false) EXECUTE FUNCTION mark()
--> whole | mark | 17 | 0 | '' | \x | f | NULL | CREATE TRIGGER whole AFTER UPDATE ON public.t FOR EACH ROW WHEN ((old.* IS DISTINCT FROM new.*)) EXECUTE FUNCTION mark()
--> y | mark | 23 | 6 | 3 2 | \x3700312e3530006974277300776f7264004e616d650073656c65637400 | t | why | CREATE TRIGGER y BEFORE INSERT OR UPDATE OF b, a ON public.t FOR EACH ROW EXECUTE FUNCTION mark('7', '1.50', 'it''s', 'word', 'Name', 'select')
SELECT trigger_name, event_manipulation, action_order, action_condition, action_statement, action_orientation, action_timing FROM information_schema.triggers ORDER BY 1, 2;
--> trigger_name name | event_manipulation character varying | action_order integer | action_condition character varying | action_statement character varying | action_orientation character varying | action_timing character varying
--> X | INSERT | 1 | (is_big(new.a) AND (new.a < 99) AND (new.m = 'ok'::mood)) | EXECUTE FUNCTION mark() | ROW | BEFORE
--> gone | DELETE | 1 | false | EXECUTE FUNCTION mark() | STATEMENT | AFTER
--> whole | UPDATE | 1 | (old.* IS DISTINCT FROM new.*) | EXECUTE FUNCTION mark() | ROW | AFTER
--> y | INSERT | 2 | NULL | EXECUTE FUNCTION mark('7', '1.50', 'it''s', 'word', 'Name', 'select') | ROW | BEFORE
--> y | UPDATE | 1 | NULL | EXECUTE FUNCTION mark('7', '1.50', 'it''s', 'word', 'Name', 'select') | ROW | BEFORE
SELECT tgname, refclassid::regclass::text, refobjsubid, deptype FROM pg_depend JOIN pg_trigger g ON objid = g.oid ORDER BY 1, 2, 3;
--> tgname name | refclassid text | refobjsubid integer | deptype "char"
--> X | pg_class | 0 | a
--> X | pg_class | 2 | n
--> X | pg_class | 4 | n
--> X | pg_proc | 0 | n
--> X | pg_proc | 0 | n
--> X | pg_type | 0 | n
--> gone | pg_class | 0 | a
--> gone | pg_proc | 0 | n
--> whole | pg_class | 0 | a
--> whole | pg_proc | 0 | n
--> y | pg_class | 0 | a
--> y | pg_class | 2 | n
--> y | pg_class | 3 | n
--> y | pg_proc | 0 | n
SELECT relhastriggers FROM pg_class WHERE relname = 't';
--> relhastriggers boolean
--> t
-- Invalid definitions.
CREATE TRIGGER y AFTER INSERT ON t EXECUTE FUNCTION mark();
--> error 42710
CREATE TRIGGER e AFTER INSERT OR INSERT ON t EXECUTE FUNCTION mark();
--> error 42601
CREATE TRIGGER e AFTER UPDATE OF a, a ON t EXECUTE FUNCTION mark();
--> error 42701
CREATE TRIGGER e AFTER UPDATE OF nope ON t EXECUTE FUNCTION mark();
--> error 42703
CREATE TRIGGER e AFTER TRUNCATE ON t FOR EACH ROW EXECUTE FUNCTION mark();
--> error 0A000
CREATE TRIGGER e AFTER INSERT ON t EXECUTE FUNCTION one();
--> error 42P17
CREATE TRIGGER e AFTER INSERT ON t EXECUTE FUNCTION is_big(1);
--> error 42883
CREATE TRIGGER e AFTER INSERT ON nope EXECUTE FUNCTION mark();
--> error 42P01
CREATE TRIGGER e AFTER INSERT ON listed FOR EACH ROW EXECUTE FUNCTION mark();
--> error 42809
CREATE TRIGGER e AFTER INSERT ON pg_class EXECUTE FUNCTION mark();
--> error 42501
CREATE TRIGGER e AFTER INSERT ON t WHEN (new.a > 0) EXECUTE FUNCTION mark();
--> error 42P17
CREATE TRIGGER e AFTER INSERT ON t FOR EACH ROW WHEN (old.a > 0) EXECUTE FUNCTION mark();
--> error 42P17
CREATE TRIGGER e AFTER DELETE ON t FOR EACH ROW WHEN (new IS NULL) EXECUTE FUNCTION mark();
--> error 42P17
CREATE TRIGGER e BEFORE INSERT ON t FOR EACH ROW WHEN (new.g > 0) EXECUTE FUNCTION mark();
--> error 42P17
CREATE TRIGGER e AFTER INSERT ON t FOR EACH ROW WHEN (a > 0) EXECUTE FUNCTION mark();
--> error 42702
CREATE TRIGGER e AFTER INSERT ON t FOR EACH ROW WHEN (t.a > 0) EXECUTE FUNCTION mark();
--> error 42P01
CREATE TRIGGER e AFTER INSERT ON t FOR EACH ROW WHEN (new.a) EXECUTE FUNCTION mark();
--> error 42804
CREATE TRIGGER e AFTER INSERT ON t FOR EACH ROW WHEN (new.a > 'x') EXECUTE FUNCTION mark();
--> error 22P02
CREATE TRIGGER e AFTER INSERT ON t FOR EACH ROW WHEN (sum(new.a) > 0) EXECUTE FUNCTION mark();
--> error 42803
CREATE TRIGGER e AFTER INSERT ON t WHEN ((SELECT true)) EXECUTE FUNCTION mark();
--> error 0A000
ALTER TRIGGER y ON t RENAME TO whole;
--> error 42710
ALTER TRIGGER e ON t RENAME TO f;
--> error 42704
ALTER TABLE t DISABLE TRIGGER e;
--> error 42704
COMMENT ON TRIGGER e ON t IS '';
--> error 42704
DROP TRIGGER e ON t;
--> error 42704
DROP TRIGGER IF EXISTS e ON nope.nope;
-- A condition follows renames, whatever the search path is.
ALTER TABLE t RENAME a TO "A";
ALTER FUNCTION is_big RENAME TO is_large;
ALTER TYPE mood RENAME VALUE 'ok' TO 'fine';
ALTER TYPE mood RENAME TO feeling;
ALTER TRIGGER y ON t RENAME TO "W";
SET search_path = '';
TABLE public.listed;
--> tgenabled "char" | pg_get_triggerdef text
--> O | CREATE TRIGGER "W" BEFORE INSERT OR UPDATE OF b, "A" ON public.t FOR EACH ROW EXECUTE FUNCTION public.mark('7', '1.50', 'it''s', 'word', 'Name', 'select')
--> O | CREATE TRIGGER "X" BEFORE INSERT ON public.t FOR EACH ROW WHEN (public.is_large(new."A") AND new."A" < 99 AND new.m = 'fine'::public.feeling) EXECUTE FUNCTION public.mark()
--> O | CREATE TRIGGER gone AFTER DELETE OR TRUNCATE ON public.t FOR EACH STATEMENT WHEN (false) EXECUTE FUNCTION public.mark()
--> O | CREATE TRIGGER whole AFTER UPDATE ON public.t FOR EACH ROW WHEN (old.* IS DISTINCT FROM new.*) EXECUTE FUNCTION public.mark()
INSERT INTO public.t VALUES (1, 10, '', 'fine'), (2, 9, '', 'fine') RETURNING b;
--> b text
--> W
--> WX
RESET search_path;
-- Modes, replacement and rollback.
ALTER TABLE t ENABLE ALWAYS TRIGGER "X", ENABLE REPLICA TRIGGER "W", DISABLE TRIGGER gone, ADD CHECK (id > 0);
INSERT INTO t VALUES (3, 10, '', 'fine') RETURNING b;
--> b text
--> X
BEGIN;
ALTER TABLE t DISABLE TRIGGER USER;
CREATE OR REPLACE TRIGGER "W" BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION mark();
INSERT INTO t VALUES (4, 10, '', 'fine') RETURNING b;
--> b text
--> W
SELECT obj_description(oid, 'pg_trigger') FROM pg_trigger WHERE tgname = 'W';
--> obj_description text
--> why
ROLLBACK;
SELECT tgenabled FROM listed;
--> tgenabled "char"
--> A
--> D
--> O
--> R
-- Dependencies.
ALTER TABLE t ALTER b TYPE varchar(9);
--> error 0A000
ALTER TABLE t DROP b;
--> error 2BP01
DROP FUNCTION is_large;
--> error 2BP01
DROP FUNCTION mark;
--> error 2BP01
ALTER TABLE t DROP g, ALTER id TYPE bigint;
BEGIN;
DROP TYPE feeling CASCADE;
SELECT count(*) FROM listed;
--> count bigint
--> 3
ROLLBACK;
DROP FUNCTION is_large CASCADE;
ALTER TABLE t DROP b CASCADE;
TABLE listed;
--> tgenabled "char" | pg_get_triggerdef text
--> D | CREATE TRIGGER gone AFTER DELETE OR TRUNCATE ON t FOR EACH STATEMENT WHEN (false) EXECUTE FUNCTION mark()
--> O | CREATE TRIGGER whole AFTER UPDATE ON t FOR EACH ROW WHEN (old.* IS DISTINCT FROM new.*) EXECUTE FUNCTION mark()
DROP FUNCTION mark CASCADE;
TABLE listed;
--> tgenabled "char" | pg_get_triggerdef text
CREATE TYPE pair AS (x int, y int);
CREATE FUNCTION skip() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN NULL; END $$;
CREATE TRIGGER typed BEFORE INSERT ON t FOR EACH ROW WHEN (ROW(new.id, 1)::pair = '(8,1)'::pair) EXECUTE FUNCTION skip();
ALTER TYPE pair RENAME TO couple;
INSERT INTO t VALUES (8), (9) RETURNING id;
--> id bigint
--> 9
ALTER TYPE couple ADD ATTRIBUTE z int;
--> refused
-- Rails loads fixtures like this. No action runs meanwhile.
CREATE TABLE authors (id int PRIMARY KEY);
CREATE TABLE posts (id int PRIMARY KEY, author int REFERENCES authors ON DELETE CASCADE, editor int REFERENCES authors ON DELETE RESTRICT);
INSERT INTO authors VALUES (1); INSERT INTO posts VALUES (1, 1, 1);
--> INSERT 0 1
ALTER TABLE authors DISABLE TRIGGER ALL; ALTER TABLE posts DISABLE TRIGGER ALL;
DELETE FROM authors; INSERT INTO posts VALUES (2, 2, 2); INSERT INTO authors VALUES (1), (2);
--> INSERT 0 2
BEGIN;
DELETE FROM authors; INSERT INTO posts VALUES (3, 3, NULL); INSERT INTO authors VALUES (1), (2), (3);
--> INSERT 0 3
ALTER TABLE authors ENABLE TRIGGER ALL;
COMMIT;
DELETE FROM authors WHERE id = 3;
--> DELETE 1
SELECT id FROM posts ORDER BY id;
--> id integer
--> 1
--> 2
ALTER TABLE posts ADD editor2 int DEFAULT 9 REFERENCES authors;
--> error 23503
ALTER TABLE posts ENABLE TRIGGER ALL;
INSERT INTO posts VALUES (4, 4); INSERT INTO authors VALUES (4);
--> error 23503
-- A condition can use tableoid.
CREATE TABLE located (id int PRIMARY KEY);
CREATE FUNCTION fail_located() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'fired'; END $$;
CREATE TRIGGER elsewhere AFTER INSERT ON located FOR EACH ROW WHEN (NEW.tableoid <> 'located'::regclass) EXECUTE FUNCTION fail_located();
CREATE TRIGGER unmoved AFTER UPDATE ON located FOR EACH ROW WHEN (NEW.tableoid = OLD.tableoid) EXECUTE FUNCTION fail_located();
INSERT INTO located VALUES (1);
--> INSERT 0 1
UPDATE located SET id = 2;
--> error P0001
SELECT pg_get_triggerdef(oid) FROM pg_trigger WHERE tgname = 'unmoved';
--> pg_get_triggerdef text
--> CREATE TRIGGER unmoved AFTER UPDATE ON public.located FOR EACH ROW WHEN ((new.tableoid = old.tableoid)) EXECUTE FUNCTION fail_located()
CREATE TRIGGER wrong BEFORE UPDATE ON located FOR EACH ROW WHEN (NEW.tableoid <> 0) EXECUTE FUNCTION fail_located();
--> error 0A000
CREATE TRIGGER wrong AFTER INSERT ON located FOR EACH ROW WHEN (OLD.tableoid <> 0) EXECUTE FUNCTION fail_located();
--> error 42P17
CREATE TRIGGER wrong AFTER INSERT ON located WHEN (NEW.tableoid <> 0) EXECUTE FUNCTION fail_located();
--> error 42P17
