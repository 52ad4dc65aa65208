-- Locking clauses in one session. query/write/operators.test.ts has those that wait.
CREATE TABLE queues (id int PRIMARY KEY, name text);
CREATE TABLE jobs (id int PRIMARY KEY, queue int, state text, priority int);
CREATE TABLE notes (body text);
INSERT INTO queues VALUES (1, 'mail'), (2, 'video'), (3, 'idle');
--> INSERT 0 3
INSERT INTO jobs SELECT n, 1 + n % 2, 'new', n % 3 FROM generate_series(1, 8) n;
--> INSERT 0 8
INSERT INTO notes VALUES ('a'), ('a');
--> INSERT 0 2
CREATE VIEW new_jobs AS SELECT id, priority FROM jobs WHERE state = 'new';
CREATE VIEW totals AS SELECT queue, count(*) FROM jobs GROUP BY queue;

SELECT * FROM jobs WHERE id = 1 FOR UPDATE;
--> id integer | queue integer | state text | priority integer
--> 1 | 2 | new | 1
SELECT * FROM jobs WHERE id = 100 FOR UPDATE;
--> id integer | queue integer | state text | priority integer
SELECT id FROM jobs ORDER BY priority DESC, id LIMIT 2 OFFSET 1 FOR NO KEY UPDATE NOWAIT;
--> id integer
--> 5
--> 8
SELECT id FROM jobs ORDER BY id DESC FOR SHARE SKIP LOCKED LIMIT 2;
--> id integer
--> 8
--> 7
SELECT id FROM jobs WHERE priority = 0 FOR KEY SHARE;
--> id integer
--> 3
--> 6
SELECT id FROM jobs WHERE id = 1 FOR READ ONLY;
--> id integer
--> 1
SELECT FROM jobs WHERE id < 3 FOR UPDATE;
-->
-->
-->
SELECT * FROM notes FOR UPDATE;
--> body text
--> a
--> a
SELECT 1 AS one FOR UPDATE;
--> one integer
--> 1
SELECT priority FROM jobs ORDER BY priority FETCH FIRST 1 ROW WITH TIES FOR UPDATE;
--> priority integer
--> 0
--> 0
SELECT j.id, q.name FROM jobs j JOIN queues q ON q.id = j.queue WHERE j.id < 3 FOR UPDATE;
--> id integer | name text
--> 1 | video
--> 2 | mail
SELECT j.id FROM jobs j, queues q WHERE q.id = j.queue AND j.id = 1 FOR UPDATE OF j FOR SHARE OF q, j NOWAIT;
--> id integer
--> 1
SELECT q.name, j.id FROM queues q LEFT JOIN jobs j ON j.queue = q.id AND j.id < 3 FOR UPDATE OF q;
--> name text | id integer
--> idle | NULL
--> mail | 2
--> video | 1
SELECT id FROM new_jobs ORDER BY priority, id LIMIT 1 FOR UPDATE SKIP LOCKED;
--> id integer
--> 3
SELECT * FROM (SELECT id FROM jobs ORDER BY id LIMIT 2) s FOR UPDATE;
--> id integer
--> 1
--> 2
SELECT * FROM (SELECT id FROM jobs FOR SHARE) s WHERE id = 2 FOR UPDATE OF s;
--> id integer
--> 2
SELECT count(*) FROM (SELECT * FROM jobs FOR UPDATE) s;
--> count bigint
--> 8
SELECT id, n FROM jobs, generate_series(1, 2) n WHERE id = 1 FOR UPDATE;
--> id integer | n integer
--> 1 | 1
--> 1 | 2
SELECT name, (SELECT id FROM jobs WHERE queue = q.id ORDER BY id LIMIT 1 FOR UPDATE) FROM queues q;
--> name text | id integer
--> mail | 2
--> video | 1
--> idle | NULL
SELECT name, j.id FROM queues q, LATERAL (SELECT id FROM jobs WHERE queue = q.id ORDER BY id LIMIT 1 FOR UPDATE) j;
--> name text | id integer
--> mail | 2
--> video | 1
SELECT name FROM queues q WHERE EXISTS (SELECT FROM jobs WHERE queue = q.id FOR SHARE);
--> name text
--> mail
--> video
WITH w AS (SELECT max(id) AS id FROM jobs) SELECT jobs.id FROM jobs JOIN w USING (id) FOR UPDATE;
--> id integer
--> 8
(SELECT id FROM jobs ORDER BY id LIMIT 1) FOR UPDATE;
--> id integer
--> 1

-- The three ways to take jobs from a queue.
UPDATE jobs SET state = 'one'
WHERE id = (SELECT id FROM jobs WHERE state = 'new' ORDER BY id FOR UPDATE SKIP LOCKED LIMIT 1) RETURNING *;
--> id integer | queue integer | state text | priority integer
--> 1 | 2 | one | 1
UPDATE jobs SET state = 'in'
WHERE id IN (SELECT id FROM jobs WHERE state = 'new' ORDER BY id LIMIT 2 FOR UPDATE SKIP LOCKED) RETURNING *;
--> id integer | queue integer | state text | priority integer
--> 2 | 1 | in | 2
--> 3 | 2 | in | 0
WITH next AS (SELECT id FROM jobs WHERE state = 'new' ORDER BY id + 0 LIMIT 2 FOR UPDATE SKIP LOCKED)
DELETE FROM jobs USING next WHERE jobs.id = next.id RETURNING jobs.*;
--> id integer | queue integer | state text | priority integer
--> 4 | 1 | new | 1
--> 5 | 2 | new | 2
INSERT INTO notes SELECT state FROM jobs WHERE id = 1 FOR SHARE RETURNING *;
--> body text
--> one

SELECT count(*) FROM jobs FOR UPDATE;
--> error 0A000
SELECT queue FROM jobs GROUP BY queue FOR SHARE;
--> error 0A000
SELECT DISTINCT queue FROM jobs FOR UPDATE;
--> error 0A000
SELECT row_number() OVER () FROM jobs FOR UPDATE;
--> error 0A000
SELECT generate_series(1, id) FROM jobs FOR UPDATE;
--> error 0A000
SELECT id FROM jobs UNION SELECT id FROM queues FOR UPDATE;
--> error 0A000
(SELECT id FROM jobs FOR UPDATE) UNION SELECT id FROM queues;
--> error 0A000
VALUES (1) FOR UPDATE;
--> error 0A000
SELECT * FROM totals FOR UPDATE;
--> error 0A000
SELECT * FROM queues q LEFT JOIN jobs j ON j.queue = q.id FOR UPDATE;
--> error 0A000
SELECT * FROM queues q LEFT JOIN new_jobs j ON j.id = q.id FOR UPDATE OF j;
--> error 0A000
SELECT * FROM jobs j FOR UPDATE OF jobs;
--> error 42P01
SELECT * FROM jobs FOR UPDATE OF public.jobs;
--> error 42601
SELECT * FROM (jobs JOIN queues USING (id)) AS pair FOR UPDATE OF pair;
--> error 0A000
SELECT * FROM generate_series(1, 2) n FOR UPDATE OF n;
--> error 0A000
WITH w AS (SELECT * FROM jobs) SELECT * FROM w FOR UPDATE OF w;
--> error 0A000
SELECT id FROM jobs ORDER BY id FETCH FIRST 1 ROW WITH TIES FOR UPDATE SKIP LOCKED;
--> error 42601
SELECT id FROM jobs FOR DELETE;
--> error 42601
CREATE VIEW locking AS SELECT * FROM jobs FOR UPDATE;
--> refused

SET default_transaction_read_only = on;
SELECT * FROM jobs FOR KEY SHARE;
--> error 25006
SELECT (SELECT 1 FROM jobs LIMIT 1 FOR UPDATE);
--> error 25006
WITH d AS (DELETE FROM jobs) SELECT 1;
--> error 25006
RESET default_transaction_read_only;
