-- Privileges on columns, and the roles that read or write all data. Roles outlive a database, so the script drops its own.
CREATE ROLE cp_owner;
CREATE ROLE cp_clerk;
CREATE ROLE cp_temp;
GRANT CONNECT ON DATABASE kvorum TO cp_owner, cp_clerk, cp_temp;
GRANT CREATE ON SCHEMA public TO cp_owner, cp_clerk;
SET ROLE cp_owner;
CREATE TABLE staff (id int PRIMARY KEY, name text, salary int CHECK (salary > 0), badge int UNIQUE, tags int[]);
CREATE TABLE desk (id int, salary int);
CREATE VIEW roster AS SELECT id, name, salary FROM staff;
INSERT INTO staff VALUES (1, 'Ann', 50, 7, '{1}'), (2, 'Bob', 60, 8, '{2}');
--> INSERT 0 2
INSERT INTO desk VALUES (1, 50);
--> INSERT 0 1
GRANT SELECT (id, name), UPDATE (name, tags), INSERT (id, name, badge) ON staff TO cp_clerk;
GRANT SELECT (name) ON roster TO cp_clerk WITH GRANT OPTION;
GRANT SELECT, UPDATE ON desk TO cp_clerk;
GRANT DELETE (id) ON staff TO cp_clerk;
--> error 0LP01
GRANT SELECT (gone) ON staff TO cp_clerk;
--> error 42703
GRANT SELECT (id) ON SCHEMA public TO cp_clerk;
--> error 0LP01
ALTER DEFAULT PRIVILEGES GRANT SELECT (id) ON TABLES TO cp_clerk;
--> error 0LP01
SELECT attrelid::regclass::text, attname, attacl::text FROM pg_attribute WHERE attacl IS NOT NULL AND attrelid IN ('staff'::regclass, 'roster'::regclass) ORDER BY 1, attnum;
--> attrelid text | attname name | attacl text
--> roster | name | {cp_clerk=r*/cp_owner}
--> staff | id | {cp_clerk=ar/cp_owner}
--> staff | name | {cp_clerk=arw/cp_owner}
--> staff | badge | {cp_clerk=a/cp_owner}
--> staff | tags | {cp_clerk=w/cp_owner}
SELECT relacl IS NULL FROM pg_class WHERE relname = 'staff';
--> ?column? boolean
--> t

-- Every clause counts.
SET ROLE cp_clerk;
SELECT id, name FROM staff ORDER BY id;
--> id integer | name text
--> 1 | Ann
--> 2 | Bob
SELECT count(*) FROM staff;
--> count bigint
--> 2
SELECT name FROM staff WHERE id = 1 FOR UPDATE;
--> name text
--> Ann
SELECT * FROM staff;
--> error 42501
SELECT salary FROM staff WHERE id = 1;
--> error 42501
SELECT id FROM staff WHERE salary > 55;
--> error 42501
SELECT id FROM staff ORDER BY salary;
--> error 42501
SELECT DISTINCT ON (salary) id FROM staff;
--> error 42501
SELECT count(*) FROM staff GROUP BY salary;
--> error 42501
SELECT id FROM staff GROUP BY id HAVING salary > 55;
--> error 42501
SELECT string_agg(name, ',' ORDER BY salary) FROM staff;
--> error 42501
SELECT count(*) FILTER (WHERE salary > 55) FROM staff;
--> error 42501
SELECT rank() OVER (ORDER BY salary) FROM staff;
--> error 42501
SELECT generate_series(1, salary) FROM staff;
--> error 42501
SELECT n FROM staff, generate_series(1, salary) n;
--> error 42501
SELECT x FROM staff, LATERAL (SELECT salary AS x) s;
--> error 42501
SELECT x FROM staff, LATERAL (VALUES (salary)) s (x);
--> error 42501
SELECT (SELECT (SELECT salary)) FROM staff;
--> error 42501
SELECT (WITH w AS (SELECT salary) SELECT * FROM w) FROM staff;
--> error 42501
SELECT (SELECT max(staff.salary)) FROM staff;
--> error 42501
SELECT to_jsonb(s) FROM staff s;
--> error 42501
SELECT s.c FROM staff s (a, b, c);
--> error 42501
SELECT s.b FROM staff s (a, b, c) ORDER BY s.a;
--> b text
--> Ann
--> Bob
SELECT name FROM staff JOIN desk USING (id);
--> name text
--> Ann
SELECT name FROM staff JOIN desk USING (salary);
--> error 42501
SELECT name FROM staff NATURAL JOIN desk;
--> error 42501
SELECT name FROM desk LEFT JOIN staff ON staff.salary = desk.salary;
--> error 42501
SELECT id FROM (SELECT * FROM staff) s;
--> error 42501
SELECT id FROM desk UNION SELECT salary FROM staff;
--> error 42501
UPDATE desk SET salary = staff.salary FROM staff WHERE staff.id = desk.id;
--> error 42501
UPDATE desk SET id = 1 FROM staff WHERE staff.id = desk.id RETURNING staff.salary;
--> error 42501
UPDATE desk SET id = 1 FROM staff WHERE staff.id = desk.id RETURNING staff.name;
--> name text
--> Ann
CREATE TABLE copied AS SELECT salary FROM staff;
--> error 42501
SELECT name FROM roster ORDER BY name;
--> name text
--> Ann
--> Bob
SELECT id FROM roster;
--> error 42501
SELECT name FROM roster WHERE salary > 55;
--> error 42501
CREATE VIEW names AS SELECT name FROM staff;
SELECT * FROM names ORDER BY name;
--> name text
--> Ann
--> Bob
DO 'BEGIN LOCK TABLE staff IN ACCESS SHARE MODE; END';
--> error 42501

-- Writes
UPDATE staff SET name = upper(name) WHERE id = 1 RETURNING id, name;
--> id integer | name text
--> 1 | ANN
UPDATE staff SET tags[1] = 5 WHERE id = 1;
--> UPDATE 1
UPDATE staff SET salary = 99 WHERE id = 1;
--> error 42501
UPDATE staff SET name = salary::text WHERE id = 1;
--> error 42501
UPDATE staff SET name = (SELECT salary::text) WHERE id = 1;
--> error 42501
UPDATE staff SET name = 'x' WHERE salary = 50;
--> error 42501
UPDATE staff SET name = name RETURNING salary;
--> error 42501
DELETE FROM staff WHERE id = 1;
--> error 42501
INSERT INTO staff VALUES (3, 'Cy');
--> INSERT 0 1
INSERT INTO staff VALUES (4, 'Di', 1);
--> error 42501
INSERT INTO staff (id, salary) SELECT 4, 1;
--> error 42501
INSERT INTO staff (id) VALUES (4) RETURNING *;
--> error 42501
INSERT INTO staff (id, name) VALUES (3, 'Cyd') ON CONFLICT (id) DO UPDATE SET name = excluded.name RETURNING name;
--> name text
--> Cyd
INSERT INTO staff (id) VALUES (1) ON CONFLICT (id) DO UPDATE SET name = staff.salary::text;
--> error 42501
INSERT INTO staff (id) VALUES (1) ON CONFLICT (id) DO UPDATE SET name = 'x' WHERE staff.salary > 1;
--> error 42501
INSERT INTO staff (id) VALUES (1) ON CONFLICT (id) DO UPDATE SET salary = 1;
--> error 42501
INSERT INTO staff (id, badge) VALUES (5, 7) ON CONFLICT (badge) DO NOTHING;
--> error 42501
INSERT INTO staff (id, badge) VALUES (5, 7) ON CONFLICT ON CONSTRAINT staff_badge_key DO NOTHING;
--> error 42501
CREATE TABLE note (staff int REFERENCES staff);
--> error 42501

-- Inquiries
SELECT has_table_privilege('staff', 'SELECT'), has_any_column_privilege('staff', 'SELECT'), has_any_column_privilege('staff', 'REFERENCES'),
  has_column_privilege('staff', 'name', 'UPDATE'), has_column_privilege('staff', 'id', 'UPDATE'), has_column_privilege('staff', 3::smallint, 'SELECT'),
  has_column_privilege('roster', 'name', 'SELECT WITH GRANT OPTION');
--> has_table_privilege boolean | has_any_column_privilege boolean | has_any_column_privilege boolean | has_column_privilege boolean | has_column_privilege boolean | has_column_privilege boolean | has_column_privilege boolean
--> f | t | f | t | f | f | t
SELECT column_name::text FROM information_schema.columns WHERE table_name = 'staff' ORDER BY ordinal_position;
--> column_name text
--> id
--> name
--> badge
--> tags
SELECT concat_ws(' ', table_name, column_name, grantor, privilege_type, is_grantable) FROM information_schema.column_privileges
  WHERE table_name IN ('staff', 'roster', 'desk') ORDER BY table_name, column_name, privilege_type;
--> concat_ws text
--> desk id cp_owner SELECT NO
--> desk id cp_owner UPDATE NO
--> desk salary cp_owner SELECT NO
--> desk salary cp_owner UPDATE NO
--> roster name cp_owner SELECT YES
--> staff badge cp_owner INSERT NO
--> staff id cp_owner INSERT NO
--> staff id cp_owner SELECT NO
--> staff name cp_owner INSERT NO
--> staff name cp_owner SELECT NO
--> staff name cp_owner UPDATE NO
--> staff tags cp_owner UPDATE NO

-- Grant options, and revoking
GRANT SELECT (name) ON roster TO cp_temp;
GRANT SELECT (name) ON staff TO cp_temp;
SET ROLE cp_temp;
SELECT count(name) FROM roster;
--> count bigint
--> 3
SELECT name FROM staff;
--> error 42501
SET ROLE cp_owner;
REVOKE SELECT (name) ON roster FROM cp_clerk;
--> error 2BP01
REVOKE SELECT (name) ON roster FROM cp_clerk CASCADE;
SELECT has_any_column_privilege('cp_temp', 'roster', 'SELECT');
--> has_any_column_privilege boolean
--> f
REVOKE UPDATE ON staff FROM cp_clerk;
GRANT REFERENCES (id) ON staff TO cp_clerk;
GRANT ALL (salary) ON staff TO cp_temp;
ALTER TABLE staff RENAME name TO title;
SET ROLE cp_clerk;
UPDATE staff SET title = 'x';
--> error 42501
SELECT title FROM staff WHERE id = 2;
--> title text
--> Bob
CREATE TABLE note (staff int REFERENCES staff);
CREATE TABLE pass (badge int REFERENCES staff (badge));
--> error 42501

-- A policy can use a column that its reader cannot.
SET ROLE cp_owner;
ALTER TABLE staff ENABLE ROW LEVEL SECURITY;
CREATE POLICY modest ON staff USING (salary < 55);
SET ROLE cp_clerk;
SELECT id FROM staff;
--> id integer
--> 1

-- The grants follow a new owner, and end with their column.
RESET ROLE;
ALTER TABLE staff DISABLE ROW LEVEL SECURITY;
REVOKE CONNECT ON DATABASE kvorum FROM cp_temp;
DROP ROLE cp_temp;
--> error 2BP01
ALTER TABLE staff DROP salary CASCADE;
ALTER TABLE staff ADD salary int;
DROP ROLE cp_temp;
CREATE ROLE cp_temp;
ALTER TABLE staff OWNER TO cp_temp;
SELECT attname, attacl::text FROM pg_attribute WHERE attrelid = 'staff'::regclass AND attacl IS NOT NULL AND NOT attisdropped ORDER BY attnum;
--> attname name | attacl text
--> id | {cp_clerk=arx/cp_temp}
--> title | {cp_clerk=ar/cp_temp}
--> badge | {cp_clerk=a/cp_temp}
DROP OWNED BY cp_clerk;
SELECT count(*) FROM pg_attribute WHERE attrelid = 'staff'::regclass AND attacl IS NOT NULL AND NOT attisdropped;
--> count bigint
--> 0

-- MERGE needs the columns that its actions assign, and those that it reads of either side.
CREATE TABLE pay (id int PRIMARY KEY, note text, amount int);
CREATE TABLE bonus (id int, amount int);
INSERT INTO pay VALUES (1, 'a', 10);
--> INSERT 0 1
INSERT INTO bonus VALUES (1, 5), (2, 6);
--> INSERT 0 2
GRANT CONNECT ON DATABASE kvorum TO cp_clerk;
GRANT SELECT (id), INSERT (id, note), UPDATE (note) ON pay TO cp_clerk;
GRANT SELECT (id) ON bonus TO cp_clerk;
SET ROLE cp_clerk;
MERGE INTO pay p USING bonus b ON p.id = b.id WHEN MATCHED THEN UPDATE SET note = 'b' WHEN NOT MATCHED THEN INSERT VALUES (b.id, 'c');
--> MERGE 2
MERGE INTO pay p USING bonus b ON p.id = b.id WHEN MATCHED THEN UPDATE SET amount = DEFAULT;
--> error 42501
MERGE INTO pay p USING bonus b ON p.id = b.id WHEN MATCHED THEN UPDATE SET note = (SELECT p.amount);
--> error 42501
MERGE INTO pay p USING bonus b ON p.id = b.id WHEN MATCHED THEN UPDATE SET note = b.amount;
--> error 42501
MERGE INTO pay p USING bonus b ON p.id = b.id WHEN MATCHED AND p IS NULL THEN DO NOTHING;
--> error 42501
MERGE INTO pay p USING bonus b ON p.id = b.id AND p.xmin IS NULL WHEN MATCHED THEN DO NOTHING;
--> error 42501
MERGE INTO pay p USING bonus b ON p.id = b.id WHEN NOT MATCHED THEN INSERT VALUES (b.id, 'c', DEFAULT);
--> error 42501
MERGE INTO pay p USING bonus b ON p.id = b.id WHEN MATCHED THEN DELETE;
--> error 42501
INSERT INTO pay VALUES (3, 'd', DEFAULT);
--> error 42501
GRANT SELECT ON pay TO cp_owner;
--> error 42501

-- A write through a view needs the view's columns, and its owner needs those of the table.
RESET ROLE;
CREATE VIEW slip AS SELECT note AS remark, id, amount FROM pay WHERE id > 0;
CREATE VIEW stub AS SELECT id, remark FROM slip;
ALTER VIEW slip OWNER TO cp_owner;
GRANT SELECT (id, note), INSERT (id), UPDATE (note) ON pay TO cp_owner;
GRANT SELECT (id), INSERT (id, remark), UPDATE (remark, amount) ON slip TO cp_clerk;
SET ROLE cp_clerk;
UPDATE slip SET remark = 'e';
--> UPDATE 2
UPDATE slip SET id = 9;
--> error 42501
UPDATE slip SET amount = 9;
--> error 42501
INSERT INTO slip (id) VALUES (4);
--> INSERT 0 1
INSERT INTO slip (id, remark) VALUES (5, DEFAULT);
--> error 42501
-- To read the view, its owner needs every column that it uses.
UPDATE slip SET remark = 'f' WHERE id = 1;
--> error 42501
RESET ROLE;
GRANT SELECT (amount) ON pay TO cp_owner;
GRANT SELECT (id), UPDATE (remark) ON stub TO cp_clerk;
SET ROLE cp_clerk;
UPDATE slip SET remark = 'f' WHERE id = 1 RETURNING id;
--> id integer
--> 1
UPDATE slip SET remark = 'f' WHERE id = 1 RETURNING *;
--> error 42501
UPDATE slip SET remark = (SELECT amount);
--> error 42501
UPDATE slip s SET remark = s::text;
--> error 42501
INSERT INTO slip (id) VALUES (1) ON CONFLICT (id) DO UPDATE SET remark = 'g';
--> INSERT 0 1
INSERT INTO slip (id) VALUES (1) ON CONFLICT (id) DO UPDATE SET remark = excluded.remark;
--> error 42501
UPDATE stub SET remark = 'h' WHERE id = 2;
--> UPDATE 1
UPDATE stub SET remark = remark;
--> error 42501
RESET ROLE;
ALTER VIEW slip SET (security_invoker);
SET ROLE cp_clerk;
UPDATE slip SET remark = 'i' WHERE id = 1;
--> error 42501
RESET ROLE;
SELECT * FROM pay ORDER BY id;
--> id integer | note text | amount integer
--> 1 | g | 10
--> 2 | h | NULL
--> 4 | NULL | NULL
DROP VIEW stub;

-- All data
CREATE SCHEMA vault;
CREATE TABLE vault.gold (n int);
CREATE SEQUENCE vault.serial;
GRANT CONNECT ON DATABASE kvorum TO cp_clerk;
GRANT pg_read_all_data TO cp_clerk;
GRANT pg_write_all_data TO cp_owner;
SET ROLE cp_owner;
INSERT INTO vault.gold VALUES (nextval('vault.serial'));
--> INSERT 0 1
SELECT n FROM vault.gold;
--> error 42501
TRUNCATE vault.gold;
--> error 42501
SET ROLE cp_clerk;
SELECT n, (SELECT last_value FROM vault.serial), has_table_privilege('vault.gold', 'SELECT') FROM vault.gold;
--> n integer | last_value bigint | has_table_privilege boolean
--> 1 | 1 | t
DELETE FROM vault.gold;
--> error 42501
CREATE TABLE vault.other (n int);
--> error 42501
GRANT pg_read_all_data TO cp_temp;
--> error 42501
RESET ROLE;
DROP OWNED BY cp_owner, cp_clerk, cp_temp;
DROP ROLE cp_owner, cp_clerk, cp_temp;
