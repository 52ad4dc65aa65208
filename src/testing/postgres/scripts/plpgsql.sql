-- F5: PL/pgSQL in DO and temporary functions. First, what ORMs and migrations send.
DO 'BEGIN CREATE TYPE "public"."role" AS ENUM(''reader'', ''admin''); EXCEPTION WHEN duplicate_object THEN null; END';
DO $$ BEGIN CREATE TYPE role AS ENUM ('other'); EXCEPTION WHEN duplicate_object THEN null; END $$;
DO $$ BEGIN IF NOT EXISTS (SELECT 1 FROM pg_type WHERE typname = 'role') THEN CREATE TYPE role AS ENUM ('x'); END IF; END $$;
CREATE TABLE users (id serial PRIMARY KEY, email varchar(20) UNIQUE, role role DEFAULT 'reader', tags text[], joined timestamptz);
CREATE TABLE log (id serial PRIMARY KEY, what text, who int);
DO $$ BEGIN ALTER TABLE log ADD CONSTRAINT who FOREIGN KEY (who) REFERENCES users; EXCEPTION WHEN duplicate_object THEN null; END $$;
DO $$ BEGIN ALTER TABLE log ADD CONSTRAINT who FOREIGN KEY (who) REFERENCES users; EXCEPTION WHEN duplicate_object THEN null; END $$;
DO LANGUAGE plpgsql $$ BEGIN ALTER TABLE log ADD who int; EXCEPTION WHEN duplicate_table OR duplicate_column THEN RAISE NOTICE 'exists'; END $$;
CREATE OR REPLACE FUNCTION pg_temp.testfunc(OUT response "users", OUT caught text) RETURNS RECORD AS $f$ BEGIN INSERT INTO users (id, email, tags) VALUES (DEFAULT, 'a', ARRAY['x']) RETURNING * INTO response; EXCEPTION WHEN unique_violation THEN GET STACKED DIAGNOSTICS caught = PG_EXCEPTION_DETAIL; END $f$ LANGUAGE plpgsql;
SELECT (testfunc.response)."id", (testfunc.response).email, (testfunc.response).role, (testfunc.response).tags, testfunc.caught FROM pg_temp.testfunc();
--> id integer | email character varying(20) | role user-defined | tags text[] | caught text
--> 1 | a | reader | {x} | NULL
SELECT (f.response).*, caught FROM pg_temp.testfunc() f;
--> id integer | email character varying(20) | role user-defined | tags text[] | joined timestamp with time zone | caught text
--> NULL | NULL | NULL | NULL | NULL | Key (email)=(a) already exists.
CREATE FUNCTION pg_temp.testfunc(OUT a int) AS 'BEGIN END' LANGUAGE plpgsql;
--> error 42723
BEGIN;
DROP FUNCTION pg_temp.testfunc();
ROLLBACK;
SELECT caught FROM pg_temp.testfunc();
--> caught text
--> Key (email)=(a) already exists.
DROP FUNCTION IF EXISTS pg_temp.testfunc();
SELECT * FROM pg_temp.testfunc();
--> error 42883
DROP FUNCTION pg_temp.testfunc;
--> error 42883

-- Variables, conversions and control flow.
CREATE FUNCTION pg_temp.a(OUT n numeric(5, 1), OUT s text, OUT r role, OUT k int) AS $$
DECLARE e users.email%TYPE := 'a'; u users%ROWTYPE; c CONSTANT int = '2'; x record; BEGIN n := c * 1.26
  ; SELECT * INTO STRICT u FROM users WHERE email = e; u.email := u.email || '!'; r = u.role; s := u.email || FOUND
  ; PERFORM 1 FROM users WHERE false; IF FOUND THEN s := 'no'; ELSIF NULL THEN s := 'null'; ELSE s := s || '-else'; END IF
  ; DECLARE c text := 'inner'; BEGIN s := s || c; END
  ; FOR i IN 1..c + 3 LOOP CONTINUE WHEN i = 2; EXIT WHEN i = 5; s := s || i; END LOOP
  ; FOR x IN SELECT g, c FROM generate_series(7, 8) g ORDER BY g DESC LOOP s := s || x.g || x.c; END LOOP
  ; FOREACH e IN ARRAY u.tags LOOP s := s || e; END LOOP
  ; EXECUTE format('SELECT count(*) + $1 FROM %I', 'users') INTO k USING c; WHILE k < 10 LOOP k := k * 2; END LOOP
  ; RETURN; k := 0; END $$ LANGUAGE plpgsql;
SELECT * FROM pg_temp.a();
--> n numeric | s text | r user-defined | k integer
--> 2.52 | a!true-elseinner1348272x | reader | 12
DO $$ DECLARE n int; BEGIN UPDATE users SET tags = NULL; GET DIAGNOSTICS n = ROW_COUNT; INSERT INTO log (what) VALUES (n); END $$;
DO $$ DECLARE email text := 'a'; BEGIN DELETE FROM users WHERE email = email; END $$;
--> error 42702
DO $$ DECLARE users int := 1; BEGIN PERFORM users.id FROM users; END $$;
DO $$ DECLARE v varchar(2); BEGIN v := 'abc'; END $$;
--> error 22001
DO $$ DECLARE v int NOT NULL := 1; BEGIN v := NULL; END $$;
--> error 22004
DO $$ DECLARE v CONSTANT int := 1; BEGIN v := 2; END $$;
--> error 22005
DO $$ DECLARE v int; BEGIN SELECT id INTO STRICT v FROM users WHERE false; END $$;
--> error P0002
DO $$ DECLARE v int; BEGIN INSERT INTO log (what) VALUES ('a'), ('b') RETURNING id INTO v; END $$;
--> error P0003
DO $$ DECLARE r record; BEGIN PERFORM r.a; END $$;
--> error 55000
DO $$ DECLARE r record; BEGIN SELECT 1 AS a INTO r; PERFORM r.b; END $$;
--> error 42703
DO $$ BEGIN SELECT 1; END $$;
--> error 42601
DO $$ BEGIN v := 1; END $$;
--> error 42601
DO $$ BEGIN EXECUTE NULL; END $$;
--> error 22004
DO $$ BEGIN IF true THEN NULL; END $$;
--> error 42601
DO $$ BEGIN SELEC 1; EXCEPTION WHEN OTHERS THEN NULL; END $$;
--> error 42601

-- A handler undoes the changes of its block, but not its assignments.
DO $$ DECLARE s text := 'before'; BEGIN INSERT INTO log (what) VALUES ('kept')
  ; BEGIN INSERT INTO log (what) VALUES ('undone'); CREATE TABLE undone (a int); s := 'after'; PERFORM 1 / 0
  ; EXCEPTION WHEN unique_violation THEN NULL; WHEN data_exception THEN INSERT INTO log (what) VALUES (s || SQLSTATE || SQLERRM); END
  ; BEGIN BEGIN RAISE 'a % %% %', 1.50, NULL USING ERRCODE = 'AB123', HINT = 'h'; EXCEPTION WHEN SQLSTATE 'AB123' THEN RAISE; END
  ; EXCEPTION WHEN OTHERS THEN GET STACKED DIAGNOSTICS s = PG_EXCEPTION_HINT; INSERT INTO log (what) VALUES (SQLERRM || s); END; END $$;
SELECT * FROM undone;
--> error 42P01
DO $$ BEGIN INSERT INTO log (what) VALUES ('failed'); RAISE EXCEPTION 'stop'; END $$;
--> error P0001
DO $$ BEGIN RAISE unique_violation; END $$;
--> error 23505
DO $$ BEGIN RAISE; END $$;
--> error 0Z002
BEGIN;
SAVEPOINT s;
DO $$ BEGIN INSERT INTO log (what, who) VALUES ('orphan', 99); EXCEPTION WHEN unique_violation THEN NULL; END $$;
--> error 23503
SELECT 1;
--> error 25P02
ROLLBACK TO s;
DO $$ BEGIN INSERT INTO log (what) VALUES ('in a transaction'); END $$;
COMMIT;
SELECT what FROM log ORDER BY id;
--> what text
--> 1
--> kept
--> after22012division by zero
--> a 1.50 % <NULL>h
--> in a transaction
BEGIN READ ONLY;
DO $$ BEGIN DELETE FROM log; END $$;
--> error 25006
ROLLBACK;

-- A clean-up between tests.
DO $$ DECLARE r record; BEGIN FOR r IN (SELECT tablename FROM pg_tables WHERE schemaname = current_schema()) LOOP EXECUTE 'DROP TABLE IF EXISTS ' || quote_ident(r.tablename) || ' CASCADE'; END LOOP; END $$;
SELECT count(*) FROM pg_tables WHERE schemaname = 'public';
--> count bigint
--> 0

-- A branch that is not taken may have a statement that is refused.
DO $$ BEGIN IF false THEN GRANT ALL ON t TO u; END IF; END $$;
DO $$ BEGIN CREATE RULE r AS ON INSERT TO t DO NOTHING; END $$;
--> refused
DO $$ BEGIN EXECUTE 'ROLLBACK'; END $$;
--> refused
