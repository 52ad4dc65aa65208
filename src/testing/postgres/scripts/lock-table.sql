-- LOCK TABLE in one session (P13).

CREATE TABLE a (id int PRIMARY KEY);

CREATE TABLE b (id int PRIMARY KEY);

CREATE VIEW v AS SELECT * FROM b;

CREATE SEQUENCE s;

LOCK a;
--> error 25P01

BEGIN;

LOCK TABLE a IN ROW EXCLUSIVE MODE;

SAVEPOINT p;

LOCK v IN EXCLUSIVE MODE NOWAIT;

SET TRANSACTION READ ONLY;

SELECT relation::regclass, mode FROM pg_locks WHERE relation IN ('a'::regclass, 'b'::regclass, 'v'::regclass);
--> relation regclass | mode text
--> a | RowExclusiveLock
--> b | ExclusiveLock
--> v | ExclusiveLock

ROLLBACK TO p;

SELECT relation::regclass, mode FROM pg_locks WHERE relation IN ('a'::regclass, 'b'::regclass, 'v'::regclass);
--> relation regclass | mode text
--> a | RowExclusiveLock

LOCK ONLY a, public.b *;

LOCK a IN ACCESS SHARE MODE;

LOCK a IN ROW SHARE MODE;

LOCK a IN SHARE UPDATE EXCLUSIVE MODE;

LOCK a IN SHARE MODE;

LOCK a IN SHARE ROW EXCLUSIVE MODE;

INSERT INTO a VALUES (1);
--> INSERT 0 1

LOCK s;
--> error 42809

ROLLBACK TO p;

LOCK missing;
--> error 42P01

ROLLBACK TO p;

LOCK a IN ROW MODE;
--> error 42601

ROLLBACK;

SELECT count(*) FROM pg_locks WHERE relation = 'a'::regclass;
--> count bigint
--> 0
