-- Defaults and unquoted bodies follow the renames of what they name.
CREATE SCHEMA own;
CREATE SCHEMA other;
SET search_path = own;
CREATE TYPE mood AS ENUM ('sad', 'fine');
CREATE SEQUENCE counter;
CREATE TABLE t (id serial PRIMARY KEY, n int);
CREATE FUNCTION twice(int) RETURNS int RETURN 2 * $1;
CREATE FUNCTION defaults(m mood = 'sad'::mood, a bigint = nextval('counter'), b int = twice(2), r regclass = 't'::regclass) RETURNS text LANGUAGE plpgsql AS 'BEGIN RETURN (m, a, b, r); END';
CREATE FUNCTION body() RETURNS text BEGIN ATOMIC DELETE FROM t WHERE t.n > 0; INSERT INTO t(n) VALUES (twice(1)) RETURNING t.n; UPDATE t SET n = t.n + x.n FROM t x; SELECT concat(t, mood 'fine', '{sad}'::mood[], currval('t_id_seq')) FROM t FOR UPDATE OF t; END;
ALTER TYPE mood RENAME TO "Feeling";
ALTER SEQUENCE counter RENAME TO "it's";
ALTER FUNCTION twice RENAME TO doubled;
SELECT defaults(), body();
--> defaults text | body text
--> (sad,1,4,t) | (1,4)fine{sad}1
BEGIN;
ALTER TABLE t RENAME TO lost;
SELECT defaults(), body();
--> defaults text | body text
--> (sad,2,4,lost) | (2,4)fine{sad}2
ROLLBACK;
ALTER TABLE t RENAME TO u;
CREATE TABLE t (unrelated int);
SELECT defaults(), body();
--> defaults text | body text
--> (sad,3,4,u) | (3,4)fine{sad}3
BEGIN;
ALTER TYPE "Feeling" SET SCHEMA other;
ALTER FUNCTION doubled SET SCHEMA other;
ALTER FUNCTION body SET SCHEMA other;
COMMIT;
SELECT defaults(), other.body();
--> defaults text | body text
--> (sad,4,4,u) | (4,4)fine{sad}4
ALTER SCHEMA own RENAME TO third;
SELECT third.defaults(), other.body(), pg_get_function_arguments('third.defaults'::regproc);
--> defaults text | body text | pg_get_function_arguments text
--> (sad,5,4,third.u) | (5,4)fine{sad}5 | m other."Feeling" DEFAULT 'sad'::other."Feeling", a bigint DEFAULT nextval('third."it''s"'::regclass), b integer DEFAULT other.doubled(2), r regclass DEFAULT 'third.u'::regclass
DROP TABLE third.u;
--> error 2BP01
-- A call whose first argument is a parameter does not qualify that parameter.
CREATE FUNCTION other.abs(n text) RETURNS int RETURN abs(n::int);
ALTER FUNCTION other.abs RENAME TO magnitude;
SELECT other.magnitude('-3');
--> magnitude integer
--> 3
-- Constants that name objects follow too, and so does the constraint of ON CONFLICT.
SET search_path = third;
CREATE TYPE size AS ENUM ('s');
CREATE FUNCTION size(size, int) RETURNS int RETURN 1;
CREATE TABLE k (id int PRIMARY KEY, n int CONSTRAINT once UNIQUE);
CREATE FUNCTION constants(r regtype = '_size'::regtype) RETURNS text RETURN concat_ws(' ', r, 'size'::regtype, 'size'::regproc, 'size(size, int)'::regprocedure, 'once'::regclass, 'k_pkey'::regclass, 'size');
CREATE FUNCTION upsert() RETURNS int BEGIN ATOMIC INSERT INTO k VALUES (1, 1) ON CONFLICT ON CONSTRAINT k_pkey DO NOTHING; INSERT INTO k VALUES (2, 1) ON CONFLICT ON CONSTRAINT once DO UPDATE SET n = 5 RETURNING n; END;
ALTER TYPE size RENAME TO "it's, (big)";
ALTER FUNCTION size RENAME TO measure;
ALTER INDEX once RENAME TO "Single";
ALTER TABLE k RENAME TO keyed;
ALTER TABLE keyed RENAME CONSTRAINT k_pkey TO main;
ALTER SCHEMA third RENAME TO own;
SELECT own.constants(), own.upsert();
--> constants text | upsert integer
--> own."it's, (big)"[] own."it's, (big)" own.measure own.measure(own."it's, (big)",integer) own."Single" own.main size | 5
DROP FUNCTION own.measure;
--> error 2BP01
-- Columns, fields and enum labels follow, but others with the same name do not.
SET search_path = own;
CREATE TYPE state AS ENUM ('new', 'done');
CREATE TYPE pair AS (n int, m int);
CREATE TABLE jobs (id int PRIMARY KEY, n int, s state, note text);
CREATE VIEW seven AS SELECT 7 AS n;
CREATE FUNCTION work(given pair, wanted state = 'new') RETURNS text BEGIN ATOMIC
  INSERT INTO jobs(id, n, s, note) VALUES (1, given.n, 'new', 'new') ON CONFLICT (id) DO UPDATE SET n = excluded.n + jobs.n; UPDATE jobs SET n = n + 1, s = 'new' WHERE s IN ('new', 'done') RETURNING n; SELECT concat_ws(' ', j.n, k.n, seven.n, (given).n, ($1).n, 'new'::state, note) FROM jobs j JOIN keyed k ON k.id = j.id, seven WHERE s = wanted AND 'new' = j.s AND note = 'new'; END;
CREATE FUNCTION summary(j jobs) RETURNS text RETURN (SELECT concat(j.n, to_json(jobs)) FROM jobs ORDER BY n);
ALTER TABLE jobs RENAME n TO "Tries";
ALTER TABLE jobs RENAME id TO job;
ALTER VIEW seven RENAME n TO days;
ALTER TYPE pair RENAME ATTRIBUTE n TO "order";
ALTER TYPE state RENAME VALUE 'new' TO 'it''s open';
SELECT work((2, 3)), work((4, 5));
--> work text | work text
--> 3 5 7 2 2 it's open new | 8 5 7 4 4 it's open new
SELECT summary(jobs) FROM jobs;
--> summary text
--> 8{"job":1,"Tries":8,"s":"it's open","note":"new"}
