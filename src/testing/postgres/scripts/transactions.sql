CREATE TABLE t (id int PRIMARY KEY, n int);

-- P24: the statements of one query are one transaction.
INSERT INTO t VALUES (1, 1); INSERT INTO t VALUES (1, 2);
--> error 23505
INSERT INTO t VALUES (1, 1); SELECT 1 / (n - 1) FROM t;
--> error 22012
SELECT * FROM t;
--> id integer | n integer
INSERT INTO t VALUES (1, 1); UPDATE t SET n = n + 1; SELECT * FROM t;
--> id integer | n integer
--> 1 | 2
SELECT count(*) FROM t a, t b; SET app.n = 7; INSERT INTO t VALUES (2, current_setting('app.n')::int) RETURNING *;
--> id integer | n integer
--> 2 | 7
BEGIN; DELETE FROM t; ROLLBACK; SELECT * FROM t;
--> id integer | n integer
--> 1 | 2
--> 2 | 7
INSERT INTO t VALUES (3, 3); ROLLBACK;
INSERT INTO t VALUES (4, 4); COMMIT; INSERT INTO t VALUES (4, 5);
--> error 23505
SELECT * FROM t;
--> id integer | n integer
--> 1 | 2
--> 2 | 7
--> 4 | 4
BEGIN ISOLATION LEVEL REPEATABLE READ, READ ONLY; SELECT * FROM t; SELECT count(*) FROM t; COMMIT;
BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT * FROM t; INSERT INTO t VALUES (4, 5); COMMIT;
--> error 23505
ROLLBACK;
START TRANSACTION; CREATE TABLE u (id serial, n int); END;

-- An error between BEGIN and COMMIT leaves a failed transaction.
BEGIN; INSERT INTO t VALUES (5, 5); INSERT INTO t VALUES (5, 5); COMMIT;
--> error 23505
INSERT INTO t VALUES (6, 6);
--> error 25P02
COMMIT;
SELECT id FROM t WHERE id > 4;
--> id integer

-- Read-only transactions.
BEGIN READ ONLY; DELETE FROM t; COMMIT;
--> error 25006
ROLLBACK;
SET default_transaction_read_only = on;
UPDATE t SET n = 0;
--> error 25006
DROP TABLE t;
--> error 25006
SET TRANSACTION READ WRITE; UPDATE t SET n = 0 WHERE id = 1;
--> UPDATE 1
RESET default_transaction_read_only;

VACUUM ANALYZE t;
ANALYZE t (n), u;
VACUUM missing;
--> error 42P01

-- What one command cannot do.
INSERT INTO t VALUES (7, 7); SELECT count(*) FROM t a, t b; ROLLBACK;
INSERT INTO t VALUES (7, 7); SELECT set_config('app.n', '8', true); UPDATE t SET n = current_setting('app.n')::int;
--> UPDATE 4
SELECT * FROM t WHERE id > 4;
--> id integer | n integer
--> 7 | 8
GRANT USAGE ON LANGUAGE sql TO PUBLIC;
--> refused
