-- PostgreSQL 18
-- OLD and NEW in RETURNING, the forms of MERGE from version 17 on, and virtual generated columns.
CREATE TABLE stock (id int PRIMARY KEY, n int DEFAULT 0, twice int GENERATED ALWAYS AS (n * 2) STORED);
INSERT INTO stock VALUES (1, 10), (2, 20) RETURNING old.id, new.id, old, new, old IS NULL;
--> id integer | id integer | old user-defined | new user-defined | ?column? boolean
--> NULL | 1 | NULL | (1,10,20) | t
--> NULL | 2 | NULL | (2,20,40) | t
UPDATE stock SET n = n + 1 WHERE id = 1 RETURNING old.n, new.n, n, new.n - old.n, old.twice, twice;
--> n integer | n integer | n integer | ?column? integer | twice integer | twice integer
--> 10 | 11 | 11 | 1 | 20 | 22
UPDATE stock s SET id = id + 10 FROM (VALUES (2)) v (k) WHERE id = k RETURNING old.*, new.*, *, to_jsonb(old);
--> id integer | n integer | twice integer | id integer | n integer | twice integer | id integer | n integer | twice integer | k integer | to_jsonb jsonb
--> 2 | 20 | 40 | 12 | 20 | 40 | 12 | 20 | 40 | 2 | {"n": 20, "id": 2, "twice": 40}
INSERT INTO stock VALUES (3, 30), (1, 5) ON CONFLICT (id) DO UPDATE SET n = excluded.n RETURNING id, old.n, new.n, old, (SELECT old.n + 1);
--> id integer | n integer | n integer | old user-defined | ?column? integer
--> 1 | 11 | 5 | (1,11,22) | 12
--> 3 | NULL | 30 | NULL | NULL
DELETE FROM stock WHERE id = 3 RETURNING old.n, new.n, n, new, old;
--> n integer | n integer | n integer | new user-defined | old user-defined
--> 30 | NULL | 30 | NULL | (3,30,60)
UPDATE stock SET n = 6 WHERE id = 1 RETURNING WITH (OLD AS o, NEW AS old) o.n, old.n;
--> n integer | n integer
--> 5 | 6
UPDATE stock SET n = 6 RETURNING WITH (OLD AS o) old.n;
--> error 42P01
UPDATE stock SET n = 6 RETURNING WITH (OLD AS stock) n;
--> error 42712
UPDATE stock SET n = 6 RETURNING WITH (OLD AS a, OLD AS b) n;
--> error 42601
UPDATE stock SET n = 6 WHERE old.n = 1;
--> error 42P01
UPDATE stock old SET n = 7 WHERE id = 1 RETURNING old.n, new.n;
--> n integer | n integer
--> 7 | 7
WITH changed AS (UPDATE stock SET n = n + 1 RETURNING old.n AS was, new.n AS now) SELECT sum(was), sum(now) FROM changed;
--> sum bigint | sum bigint
--> 27 | 29
-- Columns and variables with these names keep their meaning.
CREATE TABLE audit (old int, new int);
INSERT INTO audit VALUES (1, 2) RETURNING old, new, new.old, old.new;
--> old integer | new integer | old integer | new integer
--> 1 | 2 | 1 | NULL
CREATE FUNCTION doubled() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  IF new.n < 0 THEN RETURN NULL; END IF; new.n = 2 * new.n; RETURN new; END $$;
CREATE TABLE moves (id int, delta int);
INSERT INTO moves VALUES (1, 1), (4, 4), (5, -5), (6, 6);
--> INSERT 0 4
MERGE INTO stock t USING moves m ON t.id = m.id
WHEN MATCHED THEN UPDATE SET n = n + delta
WHEN NOT MATCHED BY TARGET AND delta > 0 THEN INSERT VALUES (m.id, delta)
WHEN NOT MATCHED BY SOURCE THEN DELETE
RETURNING merge_action(), *, old.n, new.n, m, (SELECT merge_action());
--> merge_action text | id integer | delta integer | id integer | n integer | twice integer | n integer | n integer | m user-defined | merge_action text
--> DELETE | NULL | NULL | 12 | 21 | 42 | 21 | NULL | NULL | DELETE
--> INSERT | 4 | 4 | 4 | 4 | 8 | NULL | 4 | (4,4) | INSERT
--> INSERT | 6 | 6 | 6 | 6 | 12 | NULL | 6 | (6,6) | INSERT
--> UPDATE | 1 | 1 | 1 | 9 | 18 | 8 | 9 | (1,1) | UPDATE
SELECT * FROM stock;
--> id integer | n integer | twice integer
--> 1 | 9 | 18
--> 4 | 4 | 8
--> 6 | 6 | 12
MERGE INTO stock t USING (SELECT 1 AS id) m ON t.id = m.id
WHEN NOT MATCHED BY SOURCE AND n > 5 THEN UPDATE SET n = 0 WHEN NOT MATCHED BY SOURCE THEN DO NOTHING RETURNING t.*, m.id, old;
--> id integer | n integer | twice integer | id integer | old user-defined
--> 6 | 0 | 0 | NULL | (6,6,12)
MERGE INTO stock t USING moves m LEFT JOIN audit ON false ON t.id = m.id AND delta > 1
WHEN NOT MATCHED BY SOURCE THEN UPDATE SET n = -1 RETURNING t.id;
--> id integer
--> 1
MERGE INTO stock t USING (SELECT NULL::int AS id WHERE false) m ON t.id = m.id WHEN NOT MATCHED BY SOURCE AND t.id = 6 THEN DELETE;
--> MERGE 1
MERGE INTO stock t USING (VALUES (NULL::int)) m (id) ON t.id = 1 WHEN MATCHED THEN UPDATE SET n = 1
WHEN NOT MATCHED BY SOURCE THEN UPDATE SET n = 2 RETURNING t.id, n;
--> id integer | n integer
--> 1 | 1
--> 4 | 2
MERGE INTO stock t USING moves m ON t.id = m.id WHEN NOT MATCHED BY SOURCE AND delta > 0 THEN DELETE;
--> error 42703
MERGE INTO stock t USING moves m ON t.id = m.id WHEN NOT MATCHED BY SOURCE THEN INSERT VALUES (1);
--> error 42601
MERGE INTO stock t USING moves m ON t.id = m.id WHEN NOT MATCHED BY SOURCE THEN DELETE WHEN NOT MATCHED BY SOURCE THEN DO NOTHING;
--> error 42601
MERGE INTO stock t USING moves m ON t.id = m.id WHEN MATCHED THEN DO NOTHING RETURNING id;
--> error 42702
MERGE INTO stock t USING moves m ON t.id = m.id WHEN MATCHED THEN DO NOTHING RETURNING t.id;
--> id integer
SELECT merge_action();
--> error 42601
WITH merged AS (MERGE INTO stock t USING moves m ON t.id = m.id WHEN MATCHED THEN DELETE WHEN NOT MATCHED THEN INSERT VALUES (m.id)
  RETURNING merge_action() AS action, t.id) SELECT action, count(*), sum(id) FROM merged GROUP BY action;
--> action text | count bigint | sum bigint
--> DELETE | 2 | 5
--> INSERT | 2 | 11
WITH merged AS (MERGE INTO stock t USING moves m ON t.id = m.id WHEN MATCHED THEN DELETE) SELECT 1;
--> ?column? integer
--> 1
SELECT count(*) FROM stock;
--> count bigint
--> 0
-- Triggers change and skip the returned rows.
CREATE TRIGGER doubled BEFORE INSERT OR UPDATE ON stock FOR EACH ROW EXECUTE FUNCTION doubled();
MERGE INTO stock t USING moves m ON t.id = m.id WHEN NOT MATCHED THEN INSERT VALUES (m.id, delta) RETURNING m.id, t.id, n;
--> id integer | id integer | n integer
--> 1 | 1 | 2
--> 4 | 4 | 8
--> 6 | 6 | 12
UPDATE stock SET n = id - 2 RETURNING id, old.n, new.n;
--> id integer | n integer | n integer
--> 4 | 8 | 4
--> 6 | 12 | 8
DROP TRIGGER doubled ON stock;
CREATE FUNCTION put(k int, v int) RETURNS text LANGUAGE sql BEGIN ATOMIC
  MERGE INTO stock t USING (SELECT k) m ON t.id = m.k WHEN MATCHED THEN UPDATE SET n = v WHEN NOT MATCHED THEN INSERT VALUES (k, v)
  WHEN NOT MATCHED BY SOURCE AND n < 0 THEN DELETE RETURNING merge_action() || t.id; END;
SELECT put(9, 1), put(9, 2);
--> put text | put text
--> INSERT9 | UPDATE9
SELECT pg_get_functiondef('put'::regproc) ~* 'NOT MATCHED BY SOURCE.*RETURNING \(merge_action\(\) \|\| t.id\)' AS is_printed;
--> is_printed boolean
--> t
CREATE FUNCTION bump(k int) RETURNS int LANGUAGE plpgsql AS $$
DECLARE was int; BEGIN MERGE INTO stock USING (SELECT) s ON id = k WHEN MATCHED THEN UPDATE SET n = n + 1 RETURNING old.n INTO was; RETURN was; END $$;
SELECT bump(9), bump(9), bump(99);
--> bump integer | bump integer | bump integer
--> 2 | 3 | NULL
-- A view shows only its own columns of both versions.
CREATE VIEW counts AS SELECT n AS amount, id, n + 1 AS more FROM stock WHERE id = 9;
UPDATE counts SET amount = 50 RETURNING old.*, new.more, old;
--> amount integer | id integer | more integer | more integer | old user-defined
--> 4 | 9 | 5 | 51 | (4,9,5)
INSERT INTO counts (id, amount) VALUES (9, 1), (10, 1) ON CONFLICT (id) DO UPDATE SET amount = 2 RETURNING old.more, new.more, old;
--> more integer | more integer | old user-defined
--> 51 | 3 | (50,9,51)
--> NULL | 2 | NULL
UPDATE counts SET amount = 3 RETURNING old.twice;
--> error 42703
DELETE FROM counts RETURNING old.more, new.more, new;
--> more integer | more integer | new user-defined
--> 3 | NULL | NULL
-- Partitions.
CREATE TABLE parts (id int PRIMARY KEY, n int) PARTITION BY RANGE (id);
CREATE TABLE low (n int, id int NOT NULL);
ALTER TABLE parts ATTACH PARTITION low FOR VALUES FROM (0) TO (5);
CREATE TABLE high PARTITION OF parts DEFAULT;
INSERT INTO parts VALUES (1, 100), (7, 700);
--> INSERT 0 2
MERGE INTO parts t USING moves m ON t.id = m.id WHEN MATCHED THEN UPDATE SET n = delta WHEN NOT MATCHED THEN INSERT VALUES (m.id, delta)
WHEN NOT MATCHED BY SOURCE THEN DELETE RETURNING m.id, old, new;
--> id integer | old user-defined | new user-defined
--> 1 | (1,100) | (1,1)
--> 4 | NULL | (4,4)
--> 5 | NULL | (5,-5)
--> 6 | NULL | (6,6)
--> NULL | (7,700) | NULL
INSERT INTO parts VALUES (6, 0), (2, 0), (1, 0) ON CONFLICT (id) DO UPDATE SET n = 9 RETURNING old, new;
--> old user-defined | new user-defined
--> (1,1) | (1,9)
--> (6,6) | (6,9)
--> NULL | (2,0)
UPDATE parts SET n = 8 WHERE id < 3 RETURNING old, new;
--> old user-defined | new user-defined
--> (1,9) | (1,8)
--> (2,0) | (2,8)
-- OLD, NEW and the result of MERGE need SELECT, and BY SOURCE reaches no hidden row.
CREATE ROLE merge_clerk;
DO $$ BEGIN EXECUTE format('GRANT CONNECT ON DATABASE %I TO PUBLIC', current_database()); END $$;
GRANT INSERT, UPDATE, DELETE ON stock TO merge_clerk;
SET ROLE merge_clerk;
UPDATE stock SET n = 0 RETURNING old.n;
--> error 42501
DELETE FROM stock RETURNING (SELECT old.n);
--> error 42501
INSERT INTO stock VALUES (20) RETURNING new;
--> error 42501
MERGE INTO stock USING (SELECT 1) s ON false WHEN NOT MATCHED BY SOURCE THEN DELETE RETURNING old.n;
--> error 42501
MERGE INTO stock USING (SELECT 1) s ON false WHEN NOT MATCHED BY SOURCE THEN DELETE RETURNING (SELECT n);
--> error 42501
MERGE INTO stock USING (SELECT 21 AS k) s ON false WHEN NOT MATCHED THEN INSERT VALUES (k) RETURNING merge_action(), k;
--> merge_action text | k integer
--> INSERT | 21
RESET ROLE;
GRANT SELECT (id) ON stock TO merge_clerk;
SET ROLE merge_clerk;
UPDATE stock SET n = 0 WHERE id = 21 RETURNING old.id, new.id;
--> id integer | id integer
--> 21 | 21
UPDATE stock SET n = 0 WHERE id = 21 RETURNING old.n;
--> error 42501
UPDATE stock SET n = 0 WHERE id = 21 RETURNING (SELECT new.n);
--> error 42501
DELETE FROM stock WHERE id = 21 RETURNING old;
--> error 42501
INSERT INTO stock VALUES (21) ON CONFLICT (id) DO UPDATE SET n = 0 RETURNING old.n;
--> error 42501
MERGE INTO stock USING (SELECT 21 AS k) s ON id = k WHEN MATCHED THEN DELETE RETURNING old.n;
--> error 42501
RESET ROLE;
GRANT SELECT ON stock TO merge_clerk;
ALTER TABLE stock ENABLE ROW LEVEL SECURITY;
CREATE POLICY reads ON stock FOR SELECT USING (id < 5);
CREATE POLICY inserts ON stock FOR INSERT WITH CHECK (true);
CREATE POLICY deletes ON stock FOR DELETE USING (true);
SET ROLE merge_clerk;
MERGE INTO stock USING (SELECT 22 AS k) s ON id = k WHEN NOT MATCHED THEN INSERT VALUES (k) RETURNING id;
--> error 42501
MERGE INTO stock USING (SELECT 2 AS k) s ON id = k WHEN NOT MATCHED THEN INSERT VALUES (k) WHEN NOT MATCHED BY SOURCE THEN DELETE RETURNING merge_action(), id;
--> merge_action text | id integer
--> DELETE | 1
--> DELETE | 4
--> INSERT | 2
RESET ROLE;
SELECT id FROM stock;
--> id integer
--> 10
--> 2
--> 21
--> 6
DROP OWNED BY merge_clerk;
DROP ROLE merge_clerk;
-- Virtual generated columns.
CREATE TABLE boxes (w int, h int, area int GENERATED ALWAYS AS (w * h) CHECK (area < 100), half int GENERATED ALWAYS AS (w / 2) STORED);
INSERT INTO boxes VALUES (2, 3) RETURNING *;
--> w integer | h integer | area integer | half integer
--> 2 | 3 | 6 | 1
INSERT INTO boxes VALUES (20, 30);
--> error 23514
INSERT INTO boxes (w, area) VALUES (1, 1);
--> error 428C9
UPDATE boxes SET w = 4 RETURNING old.area, new.area;
--> area integer | area integer
--> 6 | 12
ALTER TABLE boxes ADD edge int GENERATED ALWAYS AS (w + h) VIRTUAL NOT NULL;
SELECT * FROM boxes;
--> w integer | h integer | area integer | half integer | edge integer
--> 4 | 3 | 12 | 2 | 7
CREATE TABLE copies (LIKE boxes INCLUDING GENERATED);
SELECT attrelid::regclass::text, attname, attgenerated FROM pg_attribute WHERE attrelid IN ('boxes'::regclass, 'copies'::regclass) AND attnum > 2;
--> attrelid text | attname name | attgenerated "char"
--> boxes | area | v
--> boxes | edge | v
--> boxes | half | s
--> copies | area | v
--> copies | edge | v
--> copies | half | s
CREATE INDEX ON boxes (area);
--> error 0A000
CREATE INDEX ON boxes ((edge + 1));
--> error 0A000
ALTER TABLE boxes ADD UNIQUE (edge);
--> error 0A000
ALTER TABLE boxes ADD FOREIGN KEY (edge) REFERENCES stock;
--> error 0A000
ALTER TABLE boxes ALTER edge DROP EXPRESSION;
--> error 0A000
CREATE TABLE keyed (a int, b int GENERATED ALWAYS AS (a) PRIMARY KEY);
--> error 0A000
CREATE FUNCTION same(int) RETURNS int LANGUAGE sql IMMUTABLE RETURN $1;
ALTER TABLE boxes ADD other int GENERATED ALWAYS AS (same(w));
--> error 0A000
-- A version that does not exist is NULL in the computed columns of a view too.
CREATE TABLE tallies (id int PRIMARY KEY, n int);
CREATE VIEW shown_tallies AS SELECT id, coalesce(n, 0) AS n, 7 AS seven FROM tallies;
INSERT INTO shown_tallies (id) VALUES (1) RETURNING old.*, new.*;
--> id integer | n integer | seven integer | id integer | n integer | seven integer
--> NULL | NULL | NULL | 1 | 0 | 7
DELETE FROM shown_tallies RETURNING old.n, new.n, new.seven, new IS NULL AS gone;
--> n integer | n integer | seven integer | gone boolean
--> 0 | NULL | NULL | t
