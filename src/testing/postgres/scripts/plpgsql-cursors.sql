-- Cursors in PL/pgSQL, and functions that return them.
CREATE TABLE t (id int PRIMARY KEY, name text);
INSERT INTO t SELECT n, 'n' || n FROM generate_series(1, 5) n;
--> INSERT 0 5
CREATE FUNCTION run(body text) RETURNS text LANGUAGE plpgsql AS $$ BEGIN EXECUTE format('CREATE OR REPLACE FUNCTION tried() RETURNS text LANGUAGE plpgsql AS %L', 'DECLARE s text := ''''; i int; r record; u refcursor; ' || body); RETURN tried(); END $$;
SELECT run($$ c CURSOR FOR SELECT * FROM t ORDER BY id; BEGIN OPEN c; DELETE FROM t WHERE id = 5; LOOP FETCH c INTO r; EXIT WHEN NOT FOUND; s := s || r.name; END LOOP; CLOSE c; INSERT INTO t VALUES (5, 'n5'); RETURN s || c || (r.id IS NULL); END $$);
--> run text
--> n1n2n3n4n5ctrue
SELECT run($$ c CURSOR (lo int, hi t.id%TYPE) IS SELECT id, name FROM t WHERE id BETWEEN c.lo AND hi + i ORDER BY id DESC; n text; BEGIN i := 1; OPEN c(1, '2'); i := 0; FETCH NEXT FROM c INTO i, n; CLOSE c; OPEN c(hi := 1, lo := 4); FETCH c INTO i, s; RETURN n || s; END $$);
--> run text
--> n3n4
SELECT run($$ BEGIN OPEN u FOR EXECUTE 'SELECT name FROM t WHERE id > $1 ORDER BY id' USING 3; FETCH u INTO s; RETURN s || (u::text LIKE '<unnamed portal %>'); END $$);
--> run text
--> n4true
SELECT run($$ BEGIN OPEN u SCROLL FOR SELECT id FROM t ORDER BY id; FETCH LAST FROM u INTO i; s := s || i; FETCH PRIOR FROM u INTO i; s := s || i; FETCH RELATIVE -2 FROM u INTO i; s := s || i; FETCH RELATIVE 0 IN u INTO i; s := s || i; FETCH ABSOLUTE i + 1 FROM u INTO i; s := s || i; FETCH ABSOLUTE -2 FROM u INTO i; s := s || i; FETCH BACKWARD FROM u INTO i; s := s || i; FETCH FIRST FROM u INTO i; s := s || i; FETCH ABSOLUTE 9 FROM u INTO i; s := s || FOUND; FETCH PRIOR FROM u INTO i; RETURN s || i; END $$);
--> run text
--> 54223431false5
SELECT run($$ BEGIN OPEN u SCROLL FOR SELECT id FROM t ORDER BY id; MOVE u; MOVE FORWARD 2 FROM u; GET DIAGNOSTICS i = ROW_COUNT; s := s || i; MOVE ALL IN u; GET DIAGNOSTICS i = ROW_COUNT; s := s || i; MOVE u; s := s || FOUND; MOVE BACKWARD 2 FROM u; MOVE BACKWARD ALL FROM u; GET DIAGNOSTICS i = ROW_COUNT; s := s || i; MOVE 2 FROM u; FETCH u INTO i; RETURN s || i; END $$);
--> run text
--> 22false33
SELECT run($$ c CURSOR (lo int) FOR SELECT * FROM t WHERE id >= lo ORDER BY id; BEGIN FOR x IN c(2) LOOP s := s || x.id; MOVE c; END LOOP; s := s || FOUND; FOR x IN c(9) LOOP END LOOP; s := s || FOUND; <<l>> FOR x IN c(lo := 1) LOOP EXIT l WHEN x.id = 2; s := s || x.name; END LOOP; OPEN c(1); RETURN s; END $$);
--> run text
--> 24truefalsen1
SELECT run($$ BEGIN OPEN u FOR UPDATE t SET name = name WHERE id = 1 RETURNING name; FETCH u INTO s; RETURN s; END $$);
--> run text
--> n1
-- A cursor that a failed block has opened is closed, but an earlier one keeps its new position.
SELECT run($$ c CURSOR FOR SELECT id FROM t ORDER BY id; BEGIN OPEN c; BEGIN MOVE c; OPEN u FOR SELECT 1; RAISE 'x'; EXCEPTION WHEN OTHERS THEN END; FETCH c INTO i; BEGIN CLOSE u; EXCEPTION WHEN invalid_cursor_name THEN s := 'closed'; END; RETURN s || i; END $$);
--> run text
--> closed2

SELECT run($$ c CURSOR FOR SELECT 1; BEGIN OPEN c; OPEN c; END $$);
--> error 42P03
SELECT run($$ c CURSOR FOR SELECT 1; BEGIN FETCH c INTO i; END $$);
--> error 34000
SELECT run($$ BEGIN FETCH u INTO i; END $$);
--> error 22004
SELECT run($$ BEGIN CLOSE i; END $$);
--> error 42804
SELECT run($$ BEGIN OPEN u NO SCROLL FOR SELECT 1; MOVE u; FETCH PRIOR FROM u INTO i; END $$);
--> error 55000
SELECT run($$ BEGIN OPEN u FOR DELETE FROM t; END $$);
--> error 42P11
SELECT run($$ BEGIN FETCH ALL FROM u INTO i; END $$);
--> error 0A000
SELECT run($$ BEGIN OPEN u FOR SELECT 1; MOVE ABSOLUTE NULL FROM u; END $$);
--> error 22004
SELECT run($$ c CURSOR FOR SELECT 1; BEGIN OPEN c(1); END $$);
--> error 42601
SELECT run($$ c CURSOR (a int) FOR SELECT 1; BEGIN OPEN c; END $$);
--> error 42601
SELECT run($$ c CURSOR (a int, b int) FOR SELECT 1; BEGIN OPEN c(1); END $$);
--> error 42601
SELECT run($$ c CURSOR (a int) FOR SELECT 1; BEGIN OPEN c(1, 2); END $$);
--> error 42601
SELECT run($$ c CURSOR (a int, b int) FOR SELECT 1; BEGIN OPEN c(1, a := 2); END $$);
--> error 42601
SELECT run($$ c CURSOR FOR SELECT 1; BEGIN OPEN c FOR SELECT 2; END $$);
--> error 42601
SELECT run($$ c CURSOR FOR SELECT 1; BEGIN FOR x IN c LOOP CLOSE c; END LOOP; END $$);
--> error 24000
SELECT count(*) FROM t;
--> count bigint
--> 5

CREATE FUNCTION opened(c refcursor) RETURNS refcursor STABLE LANGUAGE plpgsql AS $$ BEGIN OPEN c SCROLL FOR SELECT id, 't'::regclass AS source FROM t ORDER BY id; RETURN c; END $$;
CREATE FUNCTION next_of(c refcursor) RETURNS int LANGUAGE plpgsql AS $$ DECLARE r record; BEGIN FETCH c INTO r; RETURN r.id; END $$;
SELECT opened('a');
--> opened refcursor
--> a
FETCH a;
--> error 34000
BEGIN;
SELECT opened('a'), next_of(opened(NULL));
--> opened refcursor | next_of integer
--> a | 1
FETCH 2 FROM a;
--> id integer | source regclass
--> 1 | t
--> 2 | t
SELECT next_of('a');
--> next_of integer
--> 3
FETCH BACKWARD 2 FROM a;
--> id integer | source regclass
--> 1 | t
--> 2 | t
SAVEPOINT s;
SELECT opened('b');
--> opened refcursor
--> b
ROLLBACK TO s;
MOVE 3 IN a;
FETCH ALL IN a;
--> id integer | source regclass
--> 5 | t
SELECT name FROM pg_cursors WHERE name NOT LIKE '<%';
--> name text
--> a
CLOSE a;
FETCH a;
--> error 34000
ROLLBACK;
BEGIN;
DECLARE d CURSOR FOR SELECT * FROM t;
SELECT next_of('d');
--> refused
ROLLBACK;

-- COMMIT closes the cursors of a procedure, except for that of a running loop.
DO $$ DECLARE c CURSOR FOR SELECT id FROM t; BEGIN FOR x IN c LOOP UPDATE t SET name = 'done' WHERE id = x.id; IF x.id = 2 THEN ROLLBACK; ELSE COMMIT; END IF; END LOOP; OPEN c; END $$;
SELECT * FROM t;
--> id integer | name text
--> 1 | done
--> 2 | n2
--> 3 | done
--> 4 | done
--> 5 | done
DO $$ DECLARE c CURSOR FOR SELECT id FROM t; BEGIN OPEN c; COMMIT; MOVE c; END $$;
--> error 34000
