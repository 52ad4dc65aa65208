-- Row-level security for the writes that can be write plans: INSERT … VALUES, and UPDATE and DELETE by primary key.
CREATE ROLE rlk_ann;
DO $$ BEGIN EXECUTE format('GRANT CONNECT ON DATABASE %I TO PUBLIC', current_database()); END $$;
CREATE TABLE doc (id int PRIMARY KEY, tenant int DEFAULT 1, title text UNIQUE, n int NOT NULL DEFAULT 0 CHECK (n < 90), twice int GENERATED ALWAYS AS (2 * n) STORED);
INSERT INTO doc (id, tenant, title) VALUES (1, 1, '1'), (2, 2, 'secret'), (3, NULL, 'unowned'), (4, 1, '4');
--> INSERT 0 4
CREATE TABLE pair (tenant int, id int, owner text DEFAULT 'rlk_ann', n int DEFAULT 0, PRIMARY KEY (tenant, id));
INSERT INTO pair (tenant, id) VALUES (1, 1), (2, 1), (2, 2);
--> INSERT 0 3
INSERT INTO pair VALUES (1, 2, 'other');
--> INSERT 0 1
GRANT ALL ON doc, pair TO rlk_ann;
ALTER TABLE doc ENABLE ROW LEVEL SECURITY;
ALTER TABLE pair ENABLE ROW LEVEL SECURITY;

-- Without a policy, nothing can be written.
SET ROLE rlk_ann;
UPDATE doc SET n = 1 WHERE id = 1;
--> UPDATE 0
DELETE FROM doc WHERE id = 1;
--> DELETE 0
INSERT INTO doc (id) VALUES (9);
--> error 42501
RESET ROLE;
CREATE POLICY own ON doc USING (tenant = current_setting('app.tenant')::int);
CREATE POLICY own ON pair USING (tenant = current_setting('app.tenant')::int AND owner = current_user);
SET ROLE rlk_ann;
UPDATE doc SET n = 1 WHERE id = 1;
--> error 42704
SET app.tenant = '1';

-- A hidden row is neither changed nor counted, and no expression of the statement sees it.
UPDATE doc SET n = n + 1 WHERE id = 1 RETURNING *;
--> id integer | tenant integer | title text | n integer | twice integer
--> 1 | 1 | 1 | 1 | 2
UPDATE doc SET n = n + 1 WHERE id = 2 RETURNING *;
--> id integer | tenant integer | title text | n integer | twice integer
UPDATE doc SET n = n + 1 WHERE id = 3 RETURNING *;
--> id integer | tenant integer | title text | n integer | twice integer
UPDATE doc SET n = title::int WHERE id IN (1, 2, 3, 4) RETURNING id, title::int;
--> id integer | title integer
--> 1 | 1
--> 4 | 4
UPDATE doc SET n = 2 WHERE title::int = 1 AND id IN (1, 2, 3);
--> UPDATE 1
UPDATE doc SET n = 2 WHERE id = 2 AND tenant = 2;
--> UPDATE 0
DELETE FROM doc WHERE id IN (2, 3) AND title::int > 0;
--> DELETE 0
DELETE FROM doc WHERE id IN (2, 3) RETURNING title;
--> title text
PREPARE bump(int) AS UPDATE doc SET n = n + 1 WHERE id = $1 RETURNING title;
EXECUTE bump(2);
--> title text
SET app.tenant = '2';
EXECUTE bump(2);
--> title text
--> secret
EXECUTE bump(1);
--> title text
SET app.tenant = '1';

-- The policy can supply a part of the key.
UPDATE pair SET n = n + 1 WHERE id = 1 RETURNING *;
--> tenant integer | id integer | owner text | n integer
--> 1 | 1 | rlk_ann | 1
UPDATE pair SET n = n + 1 WHERE id = 2 RETURNING *;
--> tenant integer | id integer | owner text | n integer
UPDATE pair SET n = n + 1 WHERE (tenant, id) = (2, 1) RETURNING *;
--> tenant integer | id integer | owner text | n integer
UPDATE pair SET n = n + 1 WHERE (tenant, id) IN ((2, 1), (1, 2), (1, 1)) RETURNING *;
--> tenant integer | id integer | owner text | n integer
--> 1 | 1 | rlk_ann | 2
UPDATE pair SET tenant = 2 WHERE id = 1;
--> error 42501
UPDATE pair SET owner = 'other' WHERE id = 1;
--> error 42501

-- New rows are checked before their constraints, and NULL fails.
UPDATE doc SET tenant = 2 WHERE id = 1;
--> error 42501
UPDATE doc SET tenant = NULL WHERE id = 1;
--> error 42501
UPDATE doc SET tenant = 2, n = NULL, title = 'secret' WHERE id = 1;
--> error 42501
UPDATE doc SET tenant = 1, n = 90 WHERE id = 1;
--> error 23514
UPDATE doc SET title = 'secret' WHERE id = 1;
--> error 23505
UPDATE doc SET tenant = id WHERE id IN (1, 4);
--> error 42501
UPDATE doc SET tenant = DEFAULT WHERE id = 1 RETURNING tenant;
--> tenant integer
--> 1
INSERT INTO doc (id) VALUES (5) RETURNING *;
--> id integer | tenant integer | title text | n integer | twice integer
--> 5 | 1 | NULL | 0 | 0
INSERT INTO doc (id, tenant) VALUES (6, 1), (7, 2);
--> error 42501
INSERT INTO doc (id, tenant) VALUES (6, NULL);
--> error 42501
INSERT INTO doc (id, tenant, n) VALUES (2, 2, 99);
--> error 42501
INSERT INTO doc (id) VALUES (2);
--> error 23505
INSERT INTO doc (id) VALUES (2) ON CONFLICT DO NOTHING;
--> INSERT 0 0
INSERT INTO doc (id, tenant) VALUES (2, 2) ON CONFLICT DO NOTHING;
--> error 42501
INSERT INTO doc (id) VALUES (2) ON CONFLICT (id) DO UPDATE SET tenant = 1;
--> error 42501

-- The same holds in a transaction.
BEGIN;
UPDATE doc SET n = n + 1 WHERE id IN (1, 2, 3) RETURNING id, n;
--> id integer | n integer
--> 1 | 3
INSERT INTO doc (id) VALUES (6);
--> INSERT 0 1
DELETE FROM doc WHERE id IN (2, 6) RETURNING id;
--> id integer
--> 6
SAVEPOINT s;
UPDATE doc SET tenant = 2 WHERE id = 1;
--> error 42501
ROLLBACK TO s;
INSERT INTO doc (id, tenant) VALUES (6, 2);
--> error 42501
ROLLBACK TO s;
COMMIT;

-- Restrictive policies see generated columns.
RESET ROLE;
CREATE POLICY small ON doc AS RESTRICTIVE FOR UPDATE WITH CHECK (twice < 20);
CREATE POLICY numbered ON doc AS RESTRICTIVE FOR DELETE USING (n < 9);
CREATE POLICY shown ON doc AS RESTRICTIVE FOR SELECT USING (n <> 7);
SET ROLE rlk_ann;
UPDATE doc SET n = 9 WHERE id = 1;
--> UPDATE 1
UPDATE doc SET n = 10 WHERE id = 1;
--> error 42501
DELETE FROM doc WHERE id IN (1, 2, 3, 4) RETURNING id;
--> id integer
--> 4

-- A statement that reads its rows must also be able to select the new ones.
UPDATE doc SET n = 7 WHERE id = 1;
--> error 42501
INSERT INTO doc (id, n) VALUES (7, 7) RETURNING id;
--> error 42501
INSERT INTO doc (id, n) VALUES (7, 7);
--> INSERT 0 1
UPDATE doc SET n = 0 WHERE id = 7;
--> UPDATE 0
RESET ROLE;
SELECT * FROM doc ORDER BY id;
--> id integer | tenant integer | title text | n integer | twice integer
--> 1 | 1 | 1 | 9 | 18
--> 2 | 2 | secret | 1 | 2
--> 3 | NULL | unowned | 0 | 0
--> 5 | 1 | NULL | 0 | 0
--> 7 | 1 | NULL | 7 | 14
SELECT * FROM pair ORDER BY tenant, id;
--> tenant integer | id integer | owner text | n integer
--> 1 | 1 | rlk_ann | 2
--> 1 | 2 | other | 0
--> 2 | 1 | rlk_ann | 0
--> 2 | 2 | rlk_ann | 0
DROP TABLE doc, pair;
DROP ROLE rlk_ann;
