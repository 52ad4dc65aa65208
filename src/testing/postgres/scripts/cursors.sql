-- Cursors, and PREPARE and EXECUTE.
CREATE TABLE t (id int PRIMARY KEY, v text);
INSERT INTO t SELECT g, 'v' || g FROM generate_series(1, 2000) g;
--> INSERT 0 2000
DECLARE c CURSOR FOR SELECT 1;
--> error 25P01
FETCH c;
--> error 34000
CLOSE c;
--> error 34000
BEGIN;
DELETE FROM t WHERE id = 2;
--> DELETE 1
DECLARE c NO SCROLL CURSOR FOR SELECT * FROM t ORDER BY id;
DECLARE next INSENSITIVE CURSOR WITHOUT HOLD FOR SELECT v FROM t WHERE id = 3;
FETCH 0 FROM c;
--> id integer | v text
UPDATE t SET v = 'changed' WHERE id < 1500;
--> UPDATE 1498
FETCH c;
--> id integer | v text
--> 1 | v1
FETCH NEXT IN c;
--> id integer | v text
--> 3 | v3
FETCH next;
--> v text
--> v3
FETCH next;
--> v text
FETCH FORWARD 2 FROM c;
--> id integer | v text
--> 4 | v4
--> 5 | v5
MOVE 1000 c;
FETCH RELATIVE 2 c;
--> id integer | v text
--> 1007 | v1007
FETCH ABSOLUTE 1200 c;
--> id integer | v text
--> 1201 | v1201
MOVE ABSOLUTE 1998 c;
SELECT name, is_holdable, is_binary, statement FROM pg_cursors;
--> name text | is_holdable boolean | is_binary boolean | statement text
--> c | f | f | DECLARE c NO SCROLL CURSOR FOR SELECT * FROM t ORDER BY id;
--> next | f | f | DECLARE next INSENSITIVE CURSOR WITHOUT HOLD FOR SELECT v FROM t WHERE id = 3;
SAVEPOINT s;
FETCH PRIOR FROM c;
--> error 55000
ROLLBACK TO s;
DECLARE next CURSOR FOR SELECT 1;
--> error 42P03
ROLLBACK TO s;
DECLARE d CURSOR FOR SELECT v FROM t WHERE id > 1498 ORDER BY id;
FETCH FIRST FROM d;
--> v text
--> changed
FETCH BACKWARD 1 FROM d;
--> refused
ROLLBACK TO s;
FETCH d;
--> error 34000
ROLLBACK TO s;
DECLARE d CURSOR FOR SELECT * FROM missing;
--> error 42P01
ROLLBACK TO s;
DECLARE d CURSOR FOR SELECT 10 / (3 - g) AS n FROM generate_series(1, 2) g;
FETCH ALL d;
--> n integer
--> 10
--> 5
FETCH ALL d;
--> n integer
CLOSE d;
COMMIT;
FETCH next;
--> error 34000
DECLARE c CURSOR FOR VALUES (1), (2), (3); MOVE c; FETCH 5 c;
--> column1 integer
--> 2
--> 3
DECLARE c BINARY CURSOR WITH HOLD FOR SELECT 1;
--> refused

-- A holdable cursor survives a commit, and keeps its snapshot.
DECLARE h NO SCROLL CURSOR WITH HOLD FOR SELECT * FROM t WHERE id > 1990 ORDER BY id;
BEGIN ISOLATION LEVEL REPEATABLE READ;
DELETE FROM t WHERE id = 1992;
--> DELETE 1
DECLARE r CURSOR WITH HOLD FOR SELECT id FROM t WHERE id + 0 > 1990 ORDER BY id;
COMMIT;
BEGIN;
UPDATE t SET v = 'own' WHERE id = 1991;
--> UPDATE 1
DECLARE w CURSOR WITH HOLD FOR SELECT v FROM t WHERE id + 0 > 1990 ORDER BY id;
COMMIT;
BEGIN;
DECLARE lost CURSOR WITH HOLD FOR SELECT 1;
FETCH h;
--> id integer | v text
--> 1991 | v1991
ROLLBACK;
DELETE FROM t WHERE id > 3;
--> DELETE 1996
FETCH 2 h;
--> id integer | v text
--> 1992 | v1992
--> 1993 | v1993
FETCH 2 r;
--> id integer
--> 1991
--> 1993
FETCH 2 w;
--> v text
--> own
--> v1993
FETCH lost;
--> error 34000
SELECT name, is_holdable FROM pg_cursors;
--> name text | is_holdable boolean
--> h | t
--> r | t
--> w | t
CLOSE ALL;
FETCH h;
--> error 34000

PREPARE one AS SELECT v FROM t WHERE id = $1;
PREPARE one AS SELECT 1;
--> error 42P05
PREPARE missing AS SELECT * FROM missing;
--> error 42P01
PREPARE ins (bigint, varchar(2)) AS INSERT INTO t VALUES ($1, $2) RETURNING *;
PREPARE typed (numeric(3, 1), int[], char, timestamptz) AS SELECT $1 AS a, $2 AS b, $3 AS c, $4 AS d, 'x' AS e;
EXECUTE one (1 + 2);
--> v text
--> changed
EXECUTE one ('1');
--> v text
--> changed
EXECUTE one ('x');
--> error 22P02
EXECUTE one;
--> error 42601
EXECUTE one (1, 2);
--> error 42601
EXECUTE typed (1.234, ARRAY[1, 2], 'long', '2020-01-01');
--> a numeric | b integer[] | c character | d timestamp with time zone | e text
--> 1.234 | {1,2} | long | 2020-01-01 00:00:00+00 | x
BEGIN;
EXECUTE ins (greatest(4, 2), 'long');
--> id integer | v text
--> 4 | long
PREPARE kept AS DELETE FROM t WHERE id = 4;
EXECUTE kept;
--> DELETE 1
ROLLBACK;
EXECUTE ins (4, NULL); EXECUTE kept;
--> DELETE 1
DEALLOCATE one;
EXECUTE one (1);
--> error 26000
EXPLAIN EXECUTE one (1);
--> error 26000

-- A cursor cannot write, and one that outlives its transaction cannot lock rows.
CREATE TABLE guarded (id int);
DECLARE writing CURSOR WITH HOLD FOR WITH d AS (DELETE FROM guarded RETURNING id) SELECT * FROM d;
--> error 0A000
DECLARE locking CURSOR WITH HOLD FOR SELECT * FROM guarded FOR UPDATE;
--> error 0A000

-- A cursor WITH HOLD has no transaction lock after its transaction.
BEGIN;
DECLARE locking CURSOR WITH HOLD FOR SELECT pg_try_advisory_xact_lock(n) FROM generate_series(1, 3) n;
COMMIT;
FETCH 2 locking;
--> pg_try_advisory_xact_lock boolean
--> t
--> t
DECLARE alone CURSOR WITH HOLD FOR SELECT pg_try_advisory_xact_lock(n) FROM generate_series(4, 6) n;
FETCH 2 alone;
--> pg_try_advisory_xact_lock boolean
--> t
--> t
SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND pid = pg_backend_pid();
--> count bigint
--> 0
CLOSE ALL;

-- Nor does it touch its sequence afterward.
BEGIN;
CREATE SEQUENCE held_numbers;
DECLARE numbers CURSOR WITH HOLD FOR SELECT nextval('held_numbers') FROM generate_series(1, 3000);
COMMIT;
FETCH ABSOLUTE 2000 numbers;
--> nextval bigint
--> 2000
SELECT nextval('held_numbers');
--> nextval bigint
--> 3001
BEGIN;
DECLARE restarted CURSOR WITH HOLD FOR SELECT nextval('held_numbers') FROM generate_series(1, 3000);
FETCH ABSOLUTE 1500 restarted;
--> nextval bigint
--> 4501
ALTER SEQUENCE held_numbers RESTART 100000;
CLOSE restarted;
COMMIT;
SELECT nextval('held_numbers');
--> nextval bigint
--> 100000
CLOSE ALL;
