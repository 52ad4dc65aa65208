-- F5: what the statements of a routine see.
CREATE TABLE t (id int PRIMARY KEY, n int);
INSERT INTO t VALUES (1, 10), (2, 20);
--> INSERT 0 2
CREATE FUNCTION add_row(int) RETURNS int AS 'INSERT INTO t VALUES ($1, 0) RETURNING id' LANGUAGE sql;
CREATE FUNCTION seen_stable() RETURNS text STABLE AS $$ BEGIN RETURN (SELECT count(*) FROM t) || '/' || (SELECT max(id) FROM t); END $$ LANGUAGE plpgsql;
CREATE FUNCTION seen_volatile() RETURNS text AS 'BEGIN RETURN seen_stable(); END' LANGUAGE plpgsql;
CREATE FUNCTION n_of(int) RETURNS int STABLE AS 'SELECT n FROM t WHERE id = $1' LANGUAGE sql;
SELECT add_row(id + 2), seen_stable(), seen_volatile(), n_of(id + 2) FROM t ORDER BY id;
--> add_row integer | seen_stable text | seen_volatile text | n_of integer
--> 3 | 2/2 | 3/3 | NULL
--> 4 | 2/2 | 4/4 | NULL
SELECT add_row(5), seen_stable(), seen_volatile();
--> add_row integer | seen_stable text | seen_volatile text
--> 5 | 4/4 | 5/5
BEGIN ISOLATION LEVEL REPEATABLE READ;
SELECT add_row(6), seen_stable(), seen_volatile();
--> add_row integer | seen_stable text | seen_volatile text
--> 6 | 5/5 | 6/6
SELECT seen_stable();
--> seen_stable text
--> 6/6
ROLLBACK;
UPDATE t SET n = n_of(id - 1) WHERE id < 4 RETURNING id, n, n_of(id);
--> id integer | n integer | n_of integer
--> 1 | NULL | 10
--> 2 | 10 | 20
--> 3 | 20 | 0
SELECT add_row(6), add_row(1);
--> error 23505
SELECT seen_stable();
--> seen_stable text
--> 5/5
-- A cursor's routines keep its snapshot.
BEGIN;
DECLARE c CURSOR WITH HOLD FOR SELECT i, n_of(i) FROM generate_series(1, 3) i;
FETCH c;
--> i integer | n_of integer
--> 1 | NULL
UPDATE t SET n = -1;
--> UPDATE 5
FETCH c;
--> i integer | n_of integer
--> 2 | 10
COMMIT;
FETCH c;
--> i integer | n_of integer
--> 3 | 20
CLOSE c;
CREATE FUNCTION stable_write() RETURNS int STABLE AS 'BEGIN DELETE FROM t; RETURN 1; END' LANGUAGE plpgsql;
SELECT stable_write();
--> error 0A000
CREATE FUNCTION run(text) RETURNS int AS 'BEGIN EXECUTE $1; RETURN 1; END' LANGUAGE plpgsql;
SELECT run('ALTER TABLE t ADD c int') FROM t;
--> error 55006
UPDATE t SET n = run('TRUNCATE t');
--> error 55006
SELECT run('CREATE TABLE u (a int)'), run('INSERT INTO u VALUES (1)'), run('DROP TABLE u');
--> run integer | run integer | run integer
--> 1 | 1 | 1
SELECT run('CREATE TABLE refers (a int REFERENCES t)'), run('COMMENT ON TABLE t IS ''x''') FROM t WHERE id = 1;
--> run integer | run integer
--> 1 | 1
CREATE FUNCTION stable_run(text) RETURNS int STABLE RETURN run($1);
SELECT stable_run('SHOW timezone');
--> stable_run integer
--> 1
BEGIN READ ONLY;
SELECT seen_volatile();
--> seen_volatile text
--> 5/5
SELECT add_row(9);
--> error 25006
ROLLBACK;
CREATE FUNCTION later() RETURNS timestamptz AS 'BEGIN PERFORM count(*) FROM generate_series(1, 20000); RETURN now(); END' LANGUAGE plpgsql;
UPDATE t SET n = 1 WHERE id = 1 RETURNING later() = now() AS same;
--> same boolean
--> t
CREATE FUNCTION endless(int) RETURNS int AS 'BEGIN RETURN endless($1 + 1); END' LANGUAGE plpgsql;
SELECT endless(1);
--> error 54001
-- SET clauses.
CREATE FUNCTION with_setting(command text) RETURNS text SET app.a = 'clause' SET timezone = 'Asia/Tokyo' AS $$ BEGIN EXECUTE command; RETURN current_setting('app.a') || ' ' || to_timestamp(0); END $$ LANGUAGE plpgsql;
SELECT with_setting('SELECT'), current_setting('app.a'), to_timestamp(0)::text;
--> with_setting text | current_setting text | to_timestamp text
--> clause 1970-01-01 09:00:00+09 | '' | 1970-01-01 00:00:00+00
BEGIN;
SELECT with_setting('SET LOCAL app.a = local; SET LOCAL app.b = other'), current_setting('app.a'), current_setting('app.b');
--> with_setting text | current_setting text | current_setting text
--> local 1970-01-01 09:00:00+09 | '' | other
SELECT with_setting('SET app.a = kept');
--> with_setting text
--> kept 1970-01-01 09:00:00+09
COMMIT;
SELECT with_setting('SET app.a = undone; SELECT 1 / 0');
--> error 22012
SELECT current_setting('app.a'), current_setting('app.b'), to_timestamp(0)::text;
--> current_setting text | current_setting text | to_timestamp text
--> kept | '' | 1970-01-01 00:00:00+00
-- F6: procedures.
CREATE TABLE log (n int, what text);
CREATE PROCEDURE outputs(a int, INOUT b int, OUT c text) AS $$ BEGIN b := a + b; c := 'c'; END $$ LANGUAGE plpgsql;
CALL outputs(1, 2, NULL);
--> b integer | c text
--> 3 | c
CALL outputs(c => NULL, b => n_of(1), a => 5);
--> b integer | c text
--> 6 | c
CALL add_row(1);
--> error 42809
CREATE PROCEDURE batches(last int) AS $$ BEGIN FOR i IN 1..last LOOP INSERT INTO log VALUES (i, 'batch'); IF i % 2 = 0 THEN COMMIT; ELSE ROLLBACK; END IF; END LOOP; INSERT INTO log VALUES (1 / (last - 4), 'end'); END $$ LANGUAGE plpgsql;
CALL batches(3);
CALL batches(4);
--> error 22012
DO $$ BEGIN CALL batches(2); INSERT INTO log VALUES (0, 'undone'); ROLLBACK; END $$;
SELECT * FROM log ORDER BY 1, 2;
--> n integer | what text
--> -1 | end
--> 2 | batch
--> 2 | batch
--> 2 | batch
--> 4 | batch
BEGIN;
CALL batches(1);
--> error 2D000
ROLLBACK;
SELECT 1; CALL batches(1);
--> error 2D000
SELECT run('CALL batches(1)');
--> error 2D000
DO $$ BEGIN CALL batches(1); EXCEPTION WHEN division_by_zero THEN NULL; END $$;
--> error 2D000
ALTER PROCEDURE batches SECURITY DEFINER;
CALL batches(1);
--> error 2D000
ALTER PROCEDURE batches SECURITY INVOKER SET app.a = 1;
CALL batches(1);
--> error 2D000
CREATE PROCEDURE modes(OUT a text, OUT b text) AS $$ BEGIN COMMIT; SET TRANSACTION ISOLATION LEVEL SERIALIZABLE; PERFORM FROM t; COMMIT AND CHAIN; a := current_setting('transaction_isolation'); ROLLBACK; b := current_setting('transaction_isolation'); END $$ LANGUAGE plpgsql;
CALL modes(NULL, NULL);
--> a text | b text
--> serializable | read committed
DO $$ BEGIN COMMIT; PERFORM FROM t; SET TRANSACTION ISOLATION LEVEL SERIALIZABLE; END $$;
--> error 25001
CREATE TABLE child (id int REFERENCES t DEFERRABLE INITIALLY DEFERRED);
DO $$ BEGIN INSERT INTO child VALUES (1); COMMIT; INSERT INTO child VALUES (99); COMMIT; INSERT INTO child VALUES (2); END $$;
--> error 23503
SELECT * FROM child;
--> id integer
--> 1
