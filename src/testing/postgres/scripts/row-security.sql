-- Row-level security: policies, who they bind, the barrier, and their catalogs.
CREATE ROLE rls_owner;
CREATE ROLE rls_staff;
CREATE ROLE rls_ann IN ROLE rls_staff;
CREATE ROLE rls_bob;
CREATE ROLE rls_auditor BYPASSRLS;
DO $$ BEGIN EXECUTE format('GRANT CONNECT ON DATABASE %I TO PUBLIC', current_database()); END $$;
GRANT ALL ON SCHEMA public TO PUBLIC;
SET ROLE rls_owner;
CREATE TABLE doc (id int PRIMARY KEY, tenant int NOT NULL DEFAULT current_setting('app.tenant')::int, title text, level int DEFAULT 0 CHECK (level < 9), UNIQUE (tenant, title));
CREATE TABLE member (name text, tenant int);
INSERT INTO doc VALUES (1, 1, 'one', 0), (2, 1, 'two', 5), (3, 2, 'three', 0), (4, 2, '4', 7);
--> INSERT 0 4
INSERT INTO member VALUES ('rls_ann', 1), ('rls_bob', 2);
--> INSERT 0 2
GRANT ALL ON doc TO PUBLIC;
GRANT SELECT ON member TO PUBLIC;
ALTER TABLE doc ENABLE ROW LEVEL SECURITY;
SET app.tenant = '1';

-- Without a policy, only the owner and BYPASSRLS have rows.
SELECT count(*), row_security_active('doc') FROM doc;
--> count bigint | row_security_active boolean
--> 4 | f
SET ROLE rls_auditor;
SELECT count(*), row_security_active('doc') FROM doc;
--> count bigint | row_security_active boolean
--> 4 | f
SET ROLE rls_ann;
SELECT count(*), row_security_active('doc'::regclass) FROM doc;
--> count bigint | row_security_active boolean
--> 0 | t
INSERT INTO doc (id) VALUES (5);
--> error 42501
UPDATE doc SET level = 1;
--> UPDATE 0
DELETE FROM doc;
--> DELETE 0
CREATE POLICY mine ON doc USING (true);
--> error 42501
ALTER TABLE doc DISABLE ROW LEVEL SECURITY;
--> error 42501

-- The tenant is read at each execution.
SET ROLE rls_owner;
CREATE POLICY by_tenant ON doc USING (tenant = current_setting('app.tenant')::int);
SET ROLE rls_ann;
PREPARE by_id(int) AS SELECT title FROM doc WHERE id = $1;
EXECUTE by_id(1);
--> title text
--> one
EXECUTE by_id(3);
--> title text
SET app.tenant = '2';
EXECUTE by_id(1);
--> title text
EXECUTE by_id(3);
--> title text
--> three
SET ROLE rls_auditor;
EXECUTE by_id(1);
--> title text
--> one
SET ROLE rls_ann;
EXECUTE by_id(1);
--> title text
SET app.tenant = '1';
SELECT count(*), min(id), max(id) FROM doc;
--> count bigint | min integer | max integer
--> 2 | 1 | 2
SELECT m.name, d.id, d IS NULL AS is_missing FROM member m LEFT JOIN doc d USING (tenant);
--> name text | id integer | is_missing boolean
--> rls_ann | 1 | f
--> rls_ann | 2 | f
--> rls_bob | NULL | t
SELECT name FROM member m WHERE EXISTS (SELECT FROM doc WHERE tenant = m.tenant);
--> name text
--> rls_ann
SELECT id, title FROM doc GROUP BY id;
--> id integer | title text
--> 1 | one
--> 2 | two
WITH both_ AS (SELECT id FROM doc UNION ALL SELECT -id FROM doc) SELECT * FROM both_;
--> id integer
--> -1
--> -2
--> 1
--> 2

-- Writes.
INSERT INTO doc (id, title) VALUES (5, 'five') RETURNING *;
--> id integer | tenant integer | title text | level integer
--> 5 | 1 | five | 0
INSERT INTO doc VALUES (6, 2, 'six');
--> error 42501
INSERT INTO doc VALUES (6, 2, 'three');
--> error 42501
INSERT INTO doc VALUES (3, 2, 'x') ON CONFLICT DO NOTHING;
--> error 42501
INSERT INTO doc VALUES (3, 1, 'x') ON CONFLICT DO NOTHING;
--> INSERT 0 0
INSERT INTO doc VALUES (3, 1, 'x');
--> error 23505
INSERT INTO doc VALUES (3, 1, 'x') ON CONFLICT (id) DO UPDATE SET tenant = 1;
--> error 42501
INSERT INTO doc VALUES (5, 1, 'x') ON CONFLICT (id) DO UPDATE SET tenant = 2;
--> error 42501
INSERT INTO doc VALUES (5, 1, 'FIVE') ON CONFLICT (id) DO UPDATE SET title = excluded.title RETURNING *;
--> id integer | tenant integer | title text | level integer
--> 5 | 1 | FIVE | 0
INSERT INTO doc SELECT id + 10, 1, title || '!' FROM doc RETURNING id;
--> id integer
--> 11
--> 12
--> 15
UPDATE doc SET tenant = 2 WHERE id = 1;
--> error 42501
UPDATE doc SET level = 1 WHERE id = 3;
--> UPDATE 0
UPDATE doc SET level = level + 1 FROM member m WHERE m.tenant = doc.tenant RETURNING id, name;
--> id integer | name text
--> 1 | rls_ann
--> 11 | rls_ann
--> 12 | rls_ann
--> 15 | rls_ann
--> 2 | rls_ann
--> 5 | rls_ann
WITH gone AS (DELETE FROM doc WHERE id > 2 RETURNING id) SELECT * FROM gone;
--> id integer
--> 11
--> 12
--> 15
--> 5
WITH added AS (INSERT INTO doc VALUES (7, 2) RETURNING id) SELECT * FROM added;
--> error 42501
CREATE TABLE copied AS SELECT id FROM doc;
INSERT INTO copied SELECT id FROM doc;
--> INSERT 0 2
DO $$ BEGIN DELETE FROM doc WHERE id = 3; INSERT INTO copied VALUES ((SELECT 100 + count(*) FROM doc)); END $$;
SELECT * FROM copied;
--> id integer
--> 1
--> 1
--> 102
--> 2
--> 2
SET row_security = off;
SELECT id FROM doc;
--> error 42501
RESET row_security;

-- No expression sees a hidden row, even if the policy is evaluated after the scan.
CREATE FUNCTION peek(t text) RETURNS boolean LANGUAGE plpgsql STABLE COST 0.001 AS $$ BEGIN IF t IN ('three', '4') THEN RAISE EXCEPTION 'saw %', t; END IF; RETURN true; END $$;
SELECT id FROM doc WHERE 1 / (tenant - 2) < 0 AND peek(title);
--> id integer
--> 1
--> 2
SET ROLE rls_owner;
ALTER POLICY by_tenant ON doc USING (EXISTS (SELECT FROM member m WHERE m.tenant = doc.tenant AND m.name = current_user));
SET ROLE rls_ann;
SELECT id FROM doc WHERE 1 / (tenant - 2) < 0 AND peek(title);
--> id integer
--> 1
--> 2
SELECT id FROM doc WHERE id = 4 AND 1 / (level - 7) = 0;
--> id integer
SELECT id FROM doc ORDER BY 1 / (tenant - 2), id LIMIT 1;
--> id integer
--> 1
SELECT d.id FROM doc d JOIN generate_series(1, 4) g ON g = d.id AND 1 / (d.tenant - 2) < g;
--> id integer
--> 1
--> 2
SELECT * FROM (SELECT id, 1 / (tenant - 2) AS ratio FROM doc) s WHERE ratio < 0;
--> id integer | ratio integer
--> 1 | -1
--> 2 | -1
UPDATE doc SET level = 0 FROM generate_series(1, 4) g WHERE g = id AND 1 / (tenant - 2) < 0 AND id = 1;
--> UPDATE 1
DELETE FROM doc WHERE 1 / (tenant - 2) > 0;
--> DELETE 0
INSERT INTO doc VALUES (8, 2);
--> error 42501
INSERT INTO doc VALUES (8, 1, 'eight');
--> INSERT 0 1
SET ROLE rls_bob;
SELECT id FROM doc;
--> id integer
--> 3
--> 4

-- Restrictive policies, commands and roles.
SET ROLE rls_owner;
CREATE POLICY low ON doc AS RESTRICTIVE FOR UPDATE TO rls_staff USING (level < 5) WITH CHECK (level < 3);
CREATE POLICY shared ON doc FOR SELECT TO rls_ann, rls_bob USING (id IN (1, 3));
CREATE POLICY drop_box ON doc FOR INSERT TO rls_bob WITH CHECK (title LIKE 'tip%');
SET ROLE rls_ann;
SELECT id FROM doc;
--> id integer
--> 1
--> 2
--> 3
--> 8
SELECT id FROM doc FOR UPDATE;
--> id integer
--> 1
--> 8
SELECT id FROM (SELECT id FROM doc) s FOR SHARE;
--> id integer
--> 1
--> 8
UPDATE doc SET level = 2 RETURNING id;
--> id integer
--> 1
--> 8
UPDATE doc SET level = 3;
--> error 42501
SET ROLE rls_bob;
INSERT INTO doc VALUES (20, 1, 'tip 1');
--> INSERT 0 1
INSERT INTO doc VALUES (21, 1, 'tip 2') RETURNING id;
--> error 42501
INSERT INTO doc VALUES (21, 1, 'tip 2') RETURNING 1 AS one;
--> one integer
--> 1

-- A row is checked as its triggers leave it, and with its generated columns.
SET ROLE rls_owner;
CREATE TABLE note (id serial PRIMARY KEY, n int, twice int GENERATED ALWAYS AS (2 * n) STORED, doc int REFERENCES doc ON DELETE CASCADE);
CREATE FUNCTION negate() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.n := -NEW.n; RETURN NEW; END $$;
CREATE TRIGGER negate BEFORE INSERT ON note FOR EACH ROW EXECUTE FUNCTION negate();
CREATE POLICY positive ON note USING (twice > 0);
ALTER TABLE note ENABLE ROW LEVEL SECURITY;
GRANT ALL ON note, note_id_seq TO PUBLIC;
INSERT INTO note (n, doc) VALUES (1, 8);
--> INSERT 0 1
SET ROLE rls_ann;
INSERT INTO note (n, doc) VALUES (-1, 4) RETURNING *;
--> id integer | n integer | twice integer | doc integer
--> 2 | 1 | 2 | 4
INSERT INTO note (n) VALUES (1);
--> error 42501
UPDATE note SET n = -5;
--> error 42501
DELETE FROM doc WHERE id = 8;
--> DELETE 1
SET ROLE rls_owner;
SELECT * FROM note;
--> id integer | n integer | twice integer | doc integer
--> 2 | 1 | 2 | 4

-- Errors do not show a row under policies.
CREATE FUNCTION detail_of(statement text) RETURNS text LANGUAGE plpgsql AS $$ DECLARE found text; BEGIN EXECUTE statement; RETURN NULL; EXCEPTION WHEN OTHERS THEN GET STACKED DIAGNOSTICS found = PG_EXCEPTION_DETAIL; RETURN SQLERRM || ' / ' || found; END $$;
SELECT detail_of($$INSERT INTO doc VALUES (1, 1)$$);
--> detail_of text
--> duplicate key value violates unique constraint "doc_pkey" / Key (id)=(1) already exists.
SET ROLE rls_ann;
SELECT detail_of($$INSERT INTO doc VALUES (1, 1)$$);
--> detail_of text
--> 'duplicate key value violates unique constraint \"doc_pkey\" / '
SELECT detail_of($$INSERT INTO doc VALUES (30, 1, 'high', 9)$$);
--> detail_of text
--> 'new row for relation \"doc\" violates check constraint \"doc_level_check\" / '
SELECT detail_of($$INSERT INTO note (n, doc) VALUES (-1, 99)$$);
--> detail_of text
--> insert or update on table "note" violates foreign key constraint "note_doc_fkey" / Key is not present in table "doc".
SELECT detail_of($$UPDATE doc SET level = 3$$);
--> detail_of text
--> 'new row violates row-level security policy \"low\" for table \"doc\" / '
SELECT detail_of($$INSERT INTO doc VALUES (2, 1) ON CONFLICT (id) DO UPDATE SET level = 0$$);
--> detail_of text
--> 'new row violates row-level security policy \"low\" (USING expression) for table \"doc\" / '
SELECT detail_of($$INSERT INTO doc VALUES (4, 1) ON CONFLICT (id) DO UPDATE SET level = 0$$);
--> detail_of text
--> 'new row violates row-level security policy (USING expression) for table \"doc\" / '

-- Views, SECURITY DEFINER and FORCE.
SET ROLE rls_bob;
CREATE VIEW bobs AS SELECT id FROM doc;
GRANT SELECT ON bobs TO rls_auditor;
SET ROLE rls_owner;
CREATE VIEW owners AS SELECT id FROM doc;
CREATE FUNCTION total() RETURNS bigint LANGUAGE sql SECURITY DEFINER AS 'SELECT count(*) FROM public.doc';
CREATE VIEW readers WITH (security_invoker) AS SELECT id FROM doc;
GRANT SELECT ON owners, readers TO rls_ann;
GRANT EXECUTE ON FUNCTION total TO rls_ann;
SET ROLE rls_auditor;
SELECT * FROM bobs;
--> id integer
--> 1
--> 3
RESET ROLE;
SELECT * FROM bobs;
--> id integer
--> 1
--> 3
SET ROLE rls_ann;
SELECT * FROM readers;
--> id integer
--> 1
--> 2
--> 20
--> 21
--> 3
SELECT count(*), total() FROM owners;
--> count bigint | total bigint
--> 6 | 6
SET ROLE rls_owner;
ALTER TABLE doc FORCE ROW LEVEL SECURITY;
SELECT count(*) FROM doc;
--> count bigint
--> 0
SET ROLE rls_ann;
SELECT count(*), total() FROM owners;
--> count bigint | total bigint
--> 4 | 0
SET ROLE rls_owner;
ALTER TABLE doc NO FORCE ROW LEVEL SECURITY;

-- Recursion.
ALTER TABLE member ENABLE ROW LEVEL SECURITY;
CREATE POLICY circle ON member USING (tenant IN (SELECT tenant FROM doc));
SET ROLE rls_ann;
SELECT * FROM doc;
--> error 42P17
SET ROLE rls_owner;
ALTER POLICY circle ON member USING (tenant = (SELECT 2));
SET ROLE rls_ann;
SELECT id FROM doc;
--> id integer
--> 1
--> 3
SET ROLE rls_owner;

-- Invalid definitions.
CREATE POLICY low ON doc USING (true);
--> error 42710
CREATE POLICY p ON doc FOR SELECT WITH CHECK (true);
--> error 42601
CREATE POLICY p ON doc FOR INSERT USING (true);
--> error 42601
CREATE POLICY p ON doc USING (id);
--> error 42804
CREATE POLICY p ON doc USING (missing = 1);
--> error 42703
CREATE POLICY p ON doc USING (count(*) > 0);
--> error 42803
CREATE POLICY p ON doc USING (id = $1);
--> error 42P02
CREATE POLICY p ON doc TO rls_nobody USING (true);
--> error 42704
CREATE POLICY p ON owners USING (true);
--> error 42809
ALTER POLICY p ON doc USING (true);
--> error 42704
ALTER POLICY low ON doc RENAME TO shared;
--> error 42710
DROP POLICY p ON doc;
--> error 42704
DROP POLICY IF EXISTS p ON doc;

-- Renames and dependencies.
CREATE FUNCTION is_low(n int) RETURNS boolean LANGUAGE sql STABLE AS 'SELECT n < 7';
CREATE POLICY capped ON doc AS RESTRICTIVE USING (is_low(level));
COMMENT ON POLICY capped ON doc IS 'No secrets';
ALTER POLICY low ON doc RENAME TO lower;
ALTER FUNCTION is_low RENAME TO is_open;
ALTER TABLE doc RENAME level TO rank;
ALTER TABLE member RENAME tenant TO team;
ALTER TABLE doc RENAME TO paper;
ALTER TABLE paper ADD COLUMN extra uuid DEFAULT gen_random_uuid();
SELECT tablename, policyname, permissive, roles, cmd, qual, with_check FROM pg_policies;
--> tablename name | policyname name | permissive text | roles name[] | cmd text | qual text | with_check text
--> member | circle | PERMISSIVE | {public} | ALL | (team = ( SELECT 2)) | NULL
--> note | positive | PERMISSIVE | {public} | ALL | (twice > 0) | NULL
--> paper | by_tenant | PERMISSIVE | {public} | ALL | '(EXISTS ( SELECT\n   FROM member m\n  WHERE ((m.team = paper.tenant) AND (m.name = CURRENT_USER))))' | NULL
--> paper | capped | RESTRICTIVE | {public} | ALL | is_open(rank) | NULL
--> paper | drop_box | PERMISSIVE | {rls_bob} | INSERT | NULL | (title ~~ 'tip%'::text)
--> paper | lower | RESTRICTIVE | {rls_staff} | UPDATE | (rank < 5) | (rank < 3)
--> paper | shared | PERMISSIVE | {rls_ann,rls_bob} | SELECT | (id = ANY (ARRAY[1, 3])) | NULL
SELECT polname, polcmd, polpermissive, obj_description(oid, 'pg_policy') FROM pg_policy WHERE polrelid = 'paper'::regclass;
--> polname name | polcmd "char" | polpermissive boolean | obj_description text
--> by_tenant | * | t | NULL
--> capped | * | f | No secrets
--> drop_box | a | t | NULL
--> lower | w | f | NULL
--> shared | r | t | NULL
SELECT relname, relrowsecurity, relforcerowsecurity FROM pg_class WHERE relname IN ('paper', 'owners');
--> relname name | relrowsecurity boolean | relforcerowsecurity boolean
--> owners | f | f
--> paper | t | f
SET ROLE rls_bob;
SELECT id FROM paper;
--> id integer
--> 1
--> 3
SET ROLE rls_owner;
ALTER TABLE paper ALTER rank TYPE bigint;
--> error 0A000
ALTER TABLE member ALTER team TYPE bigint;
--> error 0A000
ALTER TABLE paper DROP rank;
--> error 2BP01
ALTER TABLE member DROP team;
--> error 2BP01
DROP TABLE member;
--> error 2BP01
DROP FUNCTION is_open;
--> error 2BP01
DROP FUNCTION is_open CASCADE;
DROP TABLE member CASCADE;
SELECT policyname FROM pg_policies;
--> policyname name
--> drop_box
--> lower
--> positive
--> shared
RESET ROLE;
DROP ROLE rls_staff;
--> error 2BP01
DROP OWNED BY rls_staff, rls_bob CASCADE;
SELECT policyname, roles FROM pg_policies;
--> policyname name | roles name[]
--> positive | {public}
--> shared | {rls_ann}
DROP OWNED BY rls_owner, rls_ann CASCADE;
DROP ROLE rls_owner, rls_staff, rls_ann, rls_bob, rls_auditor;
