-- Advisory locks of one session (P13).

CREATE VIEW held AS SELECT classid, objid, objsubid, mode, granted FROM pg_locks WHERE locktype = 'advisory';

SELECT pg_advisory_lock(1), pg_advisory_lock(1), pg_advisory_lock_shared(1), pg_advisory_lock(-1, 2);
--> pg_advisory_lock void | pg_advisory_lock void | pg_advisory_lock_shared void | pg_advisory_lock void
--> '' | '' | '' | ''

SELECT pg_try_advisory_lock(-5000000000), pg_try_advisory_lock_shared(0, 1), pg_advisory_lock(NULL::bigint);
--> pg_try_advisory_lock boolean | pg_try_advisory_lock_shared boolean | pg_advisory_lock void
--> t | t | NULL

SELECT * FROM held;
--> classid oid | objid oid | objsubid smallint | mode text | granted boolean
--> 0 | 1 | 1 | ExclusiveLock | t
--> 0 | 1 | 1 | ShareLock | t
--> 0 | 1 | 2 | ShareLock | t
--> 4294967294 | 3589934592 | 1 | ExclusiveLock | t
--> 4294967295 | 2 | 2 | ExclusiveLock | t

-- Locks stack, and each mode is released by itself.
SELECT pg_advisory_unlock(1), pg_advisory_unlock(1), pg_advisory_unlock(1), pg_advisory_unlock(0, 1);
--> pg_advisory_unlock boolean | pg_advisory_unlock boolean | pg_advisory_unlock boolean | pg_advisory_unlock boolean
--> t | t | f | f

SELECT * FROM held;
--> classid oid | objid oid | objsubid smallint | mode text | granted boolean
--> 0 | 1 | 1 | ShareLock | t
--> 0 | 1 | 2 | ShareLock | t
--> 4294967294 | 3589934592 | 1 | ExclusiveLock | t
--> 4294967295 | 2 | 2 | ExclusiveLock | t

SELECT pg_advisory_unlock_shared(1), pg_advisory_unlock_all(), pg_advisory_unlock(-1, 2), pg_advisory_lock('7');
--> pg_advisory_unlock_shared boolean | pg_advisory_unlock_all void | pg_advisory_unlock boolean | pg_advisory_lock void
--> t | '' | f | ''

SELECT * FROM held;
--> classid oid | objid oid | objsubid smallint | mode text | granted boolean
--> 0 | 7 | 1 | ExclusiveLock | t

DISCARD ALL;

SELECT pg_advisory_unlock(7), (SELECT count(*) FROM held);
--> pg_advisory_unlock boolean | count bigint
--> f | 0

-- One call for each row.
SELECT count(*) FROM generate_series(1, 250) n WHERE pg_try_advisory_lock(n % 200);
--> count bigint
--> 250

SELECT count(*) FROM held;
--> count bigint
--> 200

SELECT count(*) FILTER (WHERE pg_advisory_unlock(n % 200)) FROM generate_series(1, 400) n;
--> count bigint
--> 250

SELECT count(*) FROM held;
--> count bigint
--> 0

CREATE SEQUENCE numbers;

SELECT pg_try_advisory_lock(nextval('numbers')) FROM generate_series(1, 2);
--> pg_try_advisory_lock boolean
--> t
--> t

SELECT pg_advisory_unlock(1), pg_advisory_unlock(2), pg_advisory_unlock(2), currval('numbers');
--> pg_advisory_unlock boolean | pg_advisory_unlock boolean | pg_advisory_unlock boolean | currval bigint
--> t | t | f | 2

-- A session lock outlives an error and a rollback.
SELECT pg_advisory_lock(n), 1 / (2 - n) FROM generate_series(1, 3) n;
--> error 22012

BEGIN;

SELECT pg_advisory_lock(10), pg_advisory_xact_lock(10), pg_advisory_xact_lock_shared(11);
--> pg_advisory_lock void | pg_advisory_xact_lock void | pg_advisory_xact_lock_shared void
--> '' | '' | ''

SAVEPOINT s;

SELECT pg_try_advisory_xact_lock(12), pg_try_advisory_xact_lock_shared(1, 13), pg_advisory_unlock(12);
--> pg_try_advisory_xact_lock boolean | pg_try_advisory_xact_lock_shared boolean | pg_advisory_unlock boolean
--> t | t | f

SELECT * FROM held;
--> classid oid | objid oid | objsubid smallint | mode text | granted boolean
--> 0 | 1 | 1 | ExclusiveLock | t
--> 0 | 10 | 1 | ExclusiveLock | t
--> 0 | 11 | 1 | ShareLock | t
--> 0 | 12 | 1 | ExclusiveLock | t
--> 0 | 2 | 1 | ExclusiveLock | t
--> 1 | 13 | 2 | ShareLock | t

ROLLBACK TO s;

SELECT * FROM held;
--> classid oid | objid oid | objsubid smallint | mode text | granted boolean
--> 0 | 1 | 1 | ExclusiveLock | t
--> 0 | 10 | 1 | ExclusiveLock | t
--> 0 | 11 | 1 | ShareLock | t
--> 0 | 2 | 1 | ExclusiveLock | t

ROLLBACK;

SELECT pg_advisory_xact_lock(14);
--> pg_advisory_xact_lock void
--> ''

SELECT * FROM held;
--> classid oid | objid oid | objsubid smallint | mode text | granted boolean
--> 0 | 1 | 1 | ExclusiveLock | t
--> 0 | 10 | 1 | ExclusiveLock | t
--> 0 | 2 | 1 | ExclusiveLock | t

SELECT pg_advisory_unlock_all();
--> pg_advisory_unlock_all void
--> ''

SELECT pg_advisory_lock(1, 5000000000);
--> error 42883

SELECT pg_advisory_lock(1.5);
--> error 42883

SELECT pg_blocking_pids(pg_backend_pid()), pg_blocking_pids(NULL), pg_cancel_backend(0), pg_terminate_backend(0);
--> pg_blocking_pids integer[] | pg_blocking_pids integer[] | pg_cancel_backend boolean | pg_terminate_backend boolean
--> {} | NULL | f | f

-- Rows that a LIMIT does not reach take no lock.
CREATE TABLE jobs (id int PRIMARY KEY, priority int);

INSERT INTO jobs SELECT n, n % 7 FROM generate_series(1, 50) n;
--> INSERT 0 50

SELECT id FROM jobs WHERE id > 10 AND pg_try_advisory_lock(0, id) LIMIT 2;
--> id integer
--> 11
--> 12

SELECT pg_try_advisory_lock(1, id) FROM jobs ORDER BY priority, id LIMIT 2;
--> pg_try_advisory_lock boolean
--> t
--> t

WITH ordered AS MATERIALIZED (SELECT id FROM jobs ORDER BY priority DESC, id)
SELECT id FROM ordered WHERE pg_try_advisory_lock(2, id) LIMIT 1;
--> id integer
--> 6

SELECT id FROM (SELECT id FROM jobs ORDER BY priority DESC, id LIMIT 9) s WHERE pg_try_advisory_lock(3, id) LIMIT 1;
--> id integer
--> 6

SELECT count(*) FROM (SELECT pg_advisory_lock(4, id) FROM jobs WHERE id < 3) s;
--> count bigint
--> 2

SELECT 1 FROM pg_advisory_lock(5, 1);
--> ?column? integer
--> 1

WITH taken AS (SELECT pg_advisory_lock(5, 2)) SELECT count(*) FROM jobs, taken;
--> count bigint
--> 50

SELECT id FROM jobs WHERE id = 4 AND pg_try_advisory_lock(5, id) FOR UPDATE;
--> id integer
--> 4

UPDATE jobs SET priority = 9 WHERE id = (SELECT id FROM jobs WHERE pg_try_advisory_lock(6, id) LIMIT 1);
--> UPDATE 1

DELETE FROM jobs WHERE id = 3 AND pg_try_advisory_lock(7, id);
--> DELETE 1

INSERT INTO jobs SELECT 99, 0 WHERE pg_try_advisory_xact_lock(8, 1);
--> INSERT 0 1

INSERT INTO jobs VALUES (100, pg_try_advisory_lock(9, 1)::int);
--> INSERT 0 1

SELECT classid, objid FROM held;
--> classid oid | objid oid
--> 0 | 11
--> 0 | 12
--> 1 | 14
--> 1 | 7
--> 2 | 6
--> 3 | 6
--> 4 | 1
--> 4 | 2
--> 5 | 1
--> 5 | 2
--> 5 | 4
--> 6 | 1
--> 7 | 3
--> 9 | 1
