-- Transaction blocks, savepoints and transaction modes.
CREATE TABLE t (id int PRIMARY KEY, v text);
BEGIN;
INSERT INTO t VALUES (1, 'a');
--> INSERT 0 1
SELECT * FROM t;
--> id integer | v text
--> 1 | a
ROLLBACK;
SELECT * FROM t;
--> id integer | v text
START TRANSACTION;
INSERT INTO t VALUES (1, 'a');
--> INSERT 0 1
INSERT INTO t VALUES (1, 'b');
--> error 23505
SELECT 1;
--> error 25P02
SAVEPOINT s;
--> error 25P02
COMMIT;
SELECT * FROM t;
--> id integer | v text

-- Everything in one message is one transaction, unless it says otherwise.
INSERT INTO t VALUES (1, 'a'); SELECT 1 / 0;
--> error 22012
INSERT INTO t VALUES (1, 'a'); COMMIT; INSERT INTO t VALUES (2, 'b'); INSERT INTO t VALUES (1, 'c');
--> error 23505
INSERT INTO t VALUES (2, 'b'); BEGIN; INSERT INTO t VALUES (3, 'c');
--> INSERT 0 1
ROLLBACK;
INSERT INTO t VALUES (2, 'b'); SET a.b = 'x'; INSERT INTO t SELECT id + 10, v FROM t; SELECT count(*) FROM t;
--> count bigint
--> 4
INSERT INTO t VALUES (3, 'c'); INSERT INTO t SELECT id + 20, v FROM t WHERE id = 3;
--> INSERT 0 1
DELETE FROM t WHERE id > 1; DELETE FROM t WHERE id = 1; SAVEPOINT s;
--> error 25P01
SELECT id FROM t;
--> id integer
--> 1
--> 11
--> 12
--> 2
--> 23
--> 3
DELETE FROM t;
--> DELETE 6

-- Savepoints
SAVEPOINT s;
--> error 25P01
RELEASE s;
--> error 25P01
ROLLBACK TO s;
--> error 25P01
BEGIN;
INSERT INTO t VALUES (1, 'a');
--> INSERT 0 1
SAVEPOINT a;
UPDATE t SET v = 'b';
--> UPDATE 1
SAVEPOINT "B";
INSERT INTO t VALUES (2, 'b');
--> INSERT 0 1
SAVEPOINT a;
DELETE FROM t;
--> DELETE 2
ROLLBACK TO SAVEPOINT a;
SELECT * FROM t;
--> id integer | v text
--> 1 | b
--> 2 | b
RELEASE SAVEPOINT a;
INSERT INTO t VALUES (2, 'c');
--> error 23505
RELEASE a;
--> error 25P02
ROLLBACK TO b;
--> error 3B001
ROLLBACK WORK TO "B";
SELECT * FROM t;
--> id integer | v text
--> 1 | b
ROLLBACK TO a;
SELECT * FROM t;
--> id integer | v text
--> 1 | a
ROLLBACK TO "B";
--> error 3B001
ROLLBACK TO a;
SAVEPOINT savepoint;
RELEASE savepoint;
COMMIT;
SELECT * FROM t;
--> id integer | v text
--> 1 | a
BEGIN; SAVEPOINT a;
INSERT INTO t VALUES (2, 'b');
--> INSERT 0 1
ROLLBACK TO a; INSERT INTO t VALUES (3, 'c'); COMMIT;
SELECT * FROM t;
--> id integer | v text
--> 1 | a
--> 3 | c

-- Settings follow savepoints.
BEGIN;
SET a.b = 'one';
SAVEPOINT a;
SET a.b = 'two';
SET LOCAL TIME ZONE 'Asia/Tokyo';
SAVEPOINT b;
SELECT set_config('a.b', 'three', false), 1 / (id - 1) FROM t;
--> error 22012
ROLLBACK TO b;
SELECT current_setting('a.b'), current_setting('TimeZone');
--> current_setting text | current_setting text
--> two | Asia/Tokyo
ROLLBACK TO a;
SET LOCAL a.b = 'local';
RELEASE a;
SHOW a.b;
--> a.b text
--> local
COMMIT;
SHOW a.b;
--> a.b text
--> one

-- Modes
BEGIN ISOLATION LEVEL REPEATABLE READ, READ ONLY;
SET TRANSACTION ISOLATION LEVEL SERIALIZABLE;
SELECT current_setting('transaction_isolation');
--> current_setting text
--> serializable
SET TRANSACTION ISOLATION LEVEL SERIALIZABLE;
SAVEPOINT a;
SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
--> error 25001
ROLLBACK TO a;
SET TRANSACTION READ WRITE;
--> error 25001
ROLLBACK TO a;
DELETE FROM t;
--> error 25006
COMMIT AND CHAIN;
SELECT current_setting('transaction_isolation'), current_setting('transaction_read_only');
--> current_setting text | current_setting text
--> serializable | on
ROLLBACK AND CHAIN;
SHOW transaction_read_only;
--> transaction_read_only text
--> on
SET TRANSACTION READ WRITE;
DELETE FROM t WHERE id = 3;
--> DELETE 1
COMMIT AND CHAIN;
ROLLBACK AND NO CHAIN;
SELECT id, current_setting('transaction_isolation') FROM t;
--> id integer | current_setting text
--> 1 | read committed
COMMIT AND CHAIN;
--> error 25P01
BEGIN;
SAVEPOINT a;
SET TRANSACTION READ ONLY;
RELEASE a;
SHOW transaction_read_only;
--> transaction_read_only text
--> off
SAVEPOINT a;
SET TRANSACTION ISOLATION LEVEL SERIALIZABLE;
--> error 25001
ROLLBACK;
SELECT 1; BEGIN ISOLATION LEVEL SERIALIZABLE;
--> error 25001
ROLLBACK;
BEGIN;
DO $$ BEGIN PERFORM FROM t; END $$;
SET TRANSACTION ISOLATION LEVEL SERIALIZABLE;
--> error 25001
ROLLBACK;
BEGIN;
DECLARE early CURSOR FOR SELECT id FROM t;
SET TRANSACTION ISOLATION LEVEL SERIALIZABLE;
--> error 25001
ROLLBACK;
SET default_transaction_read_only = on;
BEGIN;
DELETE FROM t;
--> error 25006
ROLLBACK;
BEGIN READ WRITE;
DELETE FROM t;
--> DELETE 1
COMMIT;
RESET default_transaction_read_only;
BEGIN;
VACUUM;
--> error 25001
ROLLBACK;
BEGIN;
CREATE DATABASE inside;
--> error 25001
ROLLBACK;

-- now() is the start of the transaction.
CREATE TABLE times (id int PRIMARY KEY, at timestamptz DEFAULT now(), other timestamptz DEFAULT statement_timestamp());
BEGIN;
INSERT INTO times (id) VALUES (1);
--> INSERT 0 1
SELECT at = now() AS same, other <= statement_timestamp() AS earlier FROM times;
--> same boolean | earlier boolean
--> t | t
COMMIT;

-- Notifications
LISTEN a;
BEGIN;
LISTEN "B";
SAVEPOINT s;
UNLISTEN *;
ROLLBACK TO s;
SELECT pg_listening_channels();
--> pg_listening_channels text
--> a
COMMIT;
SELECT * FROM pg_listening_channels();
--> pg_listening_channels text
--> B
--> a
UNLISTEN a; SELECT 1 / 0;
--> error 22012
UNLISTEN "B";
SELECT pg_listening_channels();
--> pg_listening_channels text
--> a
NOTIFY a, 'payload';
SELECT pg_notify('a', NULL);
--> pg_notify void
--> ''
SELECT pg_notify(NULL, 'x');
--> error 22023
SELECT pg_notify(repeat('a', 64), 'x');
--> error 22023
SELECT pg_notify('a', repeat('é', 4000));
--> error 22023
DISCARD ALL;
SELECT pg_listening_channels();
--> pg_listening_channels text
