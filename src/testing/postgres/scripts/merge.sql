-- F13: MERGE.
CREATE TABLE stock (id int PRIMARY KEY, n int NOT NULL DEFAULT 7 CHECK (n < 1000), code text UNIQUE);
CREATE TABLE moves (id int, delta int);
INSERT INTO stock VALUES (1, 10, 'a'), (2, 20, 'b'), (3, 30, 'c'), (4, 40, 'd');
--> INSERT 0 4
INSERT INTO moves VALUES (1, 5), (2, -20), (3, 0), (5, 50), (6, -1), (NULL, -2);
--> INSERT 0 6
MERGE INTO stock s USING moves m ON s.id = m.id
  WHEN MATCHED AND delta = 0 THEN DO NOTHING
  WHEN NOT MATCHED AND delta < 0 THEN DO NOTHING
  WHEN MATCHED AND n + delta = 0 THEN DELETE
  WHEN MATCHED THEN UPDATE SET n = n + delta
  WHEN NOT MATCHED THEN INSERT VALUES (id, delta);
--> MERGE 3
SELECT * FROM stock;
--> id integer | n integer | code text
--> 1 | 15 | a
--> 3 | 30 | c
--> 4 | 40 | d
--> 5 | 50 | NULL

-- Sources.
WITH big AS (SELECT * FROM moves WHERE delta > 5) MERGE INTO stock USING big ON stock.id = big.id WHEN MATCHED THEN UPDATE SET code = 'big';
--> MERGE 1
MERGE INTO stock t USING moves a JOIN moves b ON b.id = a.id + 1 ON t.id = b.id WHEN MATCHED THEN UPDATE SET n = a.delta;
--> MERGE 1
MERGE INTO stock USING generate_series(7, 8) g ON id = g WHEN NOT MATCHED THEN INSERT (id, n) VALUES (g, DEFAULT);
--> MERGE 2
MERGE INTO stock USING (VALUES (9, 9, 'nine')) v ON false WHEN NOT MATCHED THEN INSERT VALUES (v.*);
--> MERGE 1
MERGE INTO stock t USING stock s ON t.id = s.id + 1 WHEN MATCHED AND t.id > 7 THEN UPDATE SET (n, code) = (SELECT s.n + 1, s.id::text);
--> MERGE 2
WITH gone AS (DELETE FROM moves WHERE delta < 0 RETURNING *) MERGE INTO stock t USING gone ON t.id = gone.id WHEN NOT MATCHED AND gone.id > 0 THEN INSERT VALUES (gone.id, delta);
--> MERGE 2
MERGE INTO stock t USING moves m ON t.id = m.id AND EXISTS (SELECT FROM moves o WHERE o.id > t.id)
  WHEN MATCHED AND n > (SELECT min(delta) FROM moves) THEN UPDATE SET n = (SELECT count(*) FROM stock WHERE id > t.id)
  WHEN NOT MATCHED THEN INSERT VALUES (m.id + 100);
--> MERGE 2
WITH stock AS (SELECT 1 AS one) MERGE INTO stock t USING stock ON id = one WHEN MATCHED THEN UPDATE SET n = DEFAULT;
--> MERGE 1
SELECT * FROM stock;
--> id integer | n integer | code text
--> 1 | 7 | a
--> 105 | 7 | NULL
--> 2 | -20 | NULL
--> 3 | -20 | c
--> 4 | 40 | d
--> 5 | 50 | big
--> 6 | -1 | NULL
--> 7 | 7 | NULL
--> 8 | 8 | 7
--> 9 | 8 | 8

-- A row can be changed only once. DO NOTHING does not count.
MERGE INTO stock USING (VALUES (1), (1)) v (k) ON id = k WHEN MATCHED THEN UPDATE SET n = 1;
--> error 21000
MERGE INTO stock USING (VALUES (1, 1), (1, 2)) v (k, w) ON id = k WHEN MATCHED AND w = 1 THEN DELETE WHEN MATCHED THEN UPDATE SET n = 1;
--> error 21000
MERGE INTO stock USING (VALUES (1, 1), (1, 2)) v (k, w) ON id = k WHEN MATCHED AND w = 1 THEN UPDATE SET n = 1 WHEN MATCHED THEN DO NOTHING;
--> MERGE 1
MERGE INTO stock USING (VALUES (50), (50)) v (k) ON id = k WHEN NOT MATCHED THEN INSERT VALUES (k);
--> error 23505
MERGE INTO stock USING (VALUES (1), (50)) v (k) ON id = k WHEN MATCHED THEN DELETE WHEN NOT MATCHED THEN INSERT VALUES (k, 1000);
--> error 23514
-- One action takes the unique value that another has given up.
MERGE INTO stock USING (VALUES (1), (3), (4), (60)) v (k) ON id = k
  WHEN MATCHED AND k = 3 THEN UPDATE SET code = 'a', n = 33
  WHEN MATCHED AND k = 1 THEN UPDATE SET code = 'z'
  WHEN MATCHED THEN DELETE
  WHEN NOT MATCHED THEN INSERT VALUES (k, 0, 'd');
--> MERGE 4
SELECT * FROM stock WHERE id IN (1, 3, 4, 50, 60);
--> id integer | n integer | code text
--> 1 | 1 | z
--> 3 | 33 | a
--> 60 | 0 | d

-- Invalid statements.
MERGE INTO stock USING moves ON true WHEN MATCHED THEN DELETE WHEN MATCHED AND n = 1 THEN DELETE;
--> error 42601
MERGE INTO stock USING moves ON true WHEN MATCHED THEN INSERT DEFAULT VALUES;
--> error 42601
MERGE INTO stock USING moves ON true WHEN NOT MATCHED THEN INSERT VALUES (1), (2);
--> error 42601
MERGE INTO stock USING moves ON true WHEN NOT MATCHED THEN INSERT VALUES (n);
--> error 42703
MERGE INTO stock USING moves ON true WHEN NOT MATCHED THEN INSERT (id, n) VALUES (1);
--> error 42601
MERGE INTO stock USING moves ON true WHEN NOT MATCHED AND stock.n = 1 THEN DO NOTHING;
--> error 42P01
MERGE INTO stock USING moves ON id = 1 WHEN MATCHED THEN DELETE;
--> error 42702
MERGE INTO stock USING stock ON true WHEN MATCHED THEN DELETE;
--> error 42712
MERGE INTO stock USING (SELECT stock.id) s ON true WHEN MATCHED THEN DELETE;
--> error 42P01
MERGE INTO stock USING moves ON true WHEN MATCHED AND count(*) > 0 THEN DELETE;
--> error 42803
MERGE INTO stock USING moves ON true WHEN MATCHED AND n THEN DELETE;
--> error 42804
MERGE INTO stock USING moves ON true WHEN MATCHED THEN UPDATE SET n = 1, n = 2;
--> error 42601
WITH w AS (UPDATE stock SET n = 0 WHERE id = 1 RETURNING id) MERGE INTO stock t USING w ON t.id = w.id WHEN MATCHED THEN UPDATE SET n = 1;
--> error 21000
WITH w AS (DELETE FROM stock WHERE id = 1 RETURNING id) MERGE INTO stock t USING w ON t.id = w.id WHEN MATCHED THEN DELETE WHEN NOT MATCHED THEN INSERT VALUES (w.id);
--> error 21000
WITH RECURSIVE r AS (SELECT 1) MERGE INTO stock USING r ON true WHEN MATCHED THEN DELETE;
--> error 42601
BEGIN READ ONLY;
MERGE INTO stock USING moves ON true WHEN MATCHED THEN DO NOTHING WHEN NOT MATCHED THEN DO NOTHING;
--> MERGE 0
COMMIT;
BEGIN READ ONLY;
WITH w AS (DELETE FROM moves RETURNING 1) MERGE INTO stock USING w ON true WHEN MATCHED THEN DO NOTHING;
--> error 25006
ROLLBACK;
BEGIN READ ONLY;
MERGE INTO stock USING (SELECT 1 FROM moves FOR UPDATE) s ON true WHEN MATCHED THEN DO NOTHING;
--> error 25006
ROLLBACK;
BEGIN READ ONLY;
MERGE INTO stock USING moves ON false WHEN MATCHED THEN DELETE;
--> error 25006
ROLLBACK;

-- Identity, generated and array columns.
CREATE TABLE made (id int GENERATED ALWAYS AS IDENTITY, a int, twice int GENERATED ALWAYS AS (2 * a) STORED, tags int[], word text DEFAULT regexp_replace('ab', 'b', 'c'));
MERGE INTO made USING generate_series(1, 3) g ON false WHEN NOT MATCHED AND g = 2 THEN INSERT DEFAULT VALUES WHEN NOT MATCHED THEN INSERT (a, tags[1], word) VALUES (g, g, 'given');
--> MERGE 3
MERGE INTO made USING (SELECT 9 AS g) s ON false WHEN NOT MATCHED THEN INSERT (id) VALUES (g);
--> error 428C9
MERGE INTO made USING (SELECT 9 AS g) s ON false WHEN NOT MATCHED THEN INSERT (id, a) OVERRIDING SYSTEM VALUE VALUES (g, g);
--> MERGE 1
MERGE INTO made USING (SELECT 9 AS g) s ON true WHEN MATCHED THEN UPDATE SET twice = 1;
--> error 428C9
MERGE INTO made USING (SELECT 9 AS g) s ON true
  WHEN MATCHED AND a = 1 THEN UPDATE SET a = 5, tags[2] = g
  WHEN MATCHED AND a = 3 THEN UPDATE SET id = DEFAULT, twice = DEFAULT, word = DEFAULT;
--> MERGE 2
SELECT * FROM made;
--> id integer | a integer | twice integer | tags integer[] | word text
--> 1 | 5 | 10 | {1,9} | given
--> 2 | NULL | NULL | NULL | ac
--> 4 | 3 | 6 | {3} | ac
--> 9 | 9 | 18 | NULL | ac

-- Parameters and routines.
PREPARE put (int, int) AS MERGE INTO stock USING (SELECT $1 AS k) s ON id = k WHEN MATCHED THEN UPDATE SET n = n + $2 WHEN NOT MATCHED THEN INSERT VALUES (k, $2);
EXECUTE put (70, 1);
--> MERGE 1
EXECUTE put (70, 2);
--> MERGE 1
CREATE FUNCTION drop_item(wanted int) RETURNS text LANGUAGE plpgsql AS $$ DECLARE rows int; BEGIN
  MERGE INTO stock USING (SELECT wanted AS k) s ON id = k WHEN MATCHED THEN DELETE; GET DIAGNOSTICS rows = ROW_COUNT; RETURN FOUND || ' ' || rows; END $$;
CREATE FUNCTION bump(k int) RETURNS int LANGUAGE sql AS $$ MERGE INTO stock USING (SELECT) s ON id = k WHEN MATCHED THEN UPDATE SET n = n + 1; SELECT n FROM stock WHERE id = k $$;
SELECT bump(70), drop_item(70), drop_item(70);
--> bump integer | drop_item text | drop_item text
--> 4 | true 1 | false 0
CREATE FUNCTION counted() RETURNS int LANGUAGE sql AS 'SELECT count(*)::int FROM stock WHERE id >= 200';
MERGE INTO stock USING generate_series(200, 202) g ON false WHEN NOT MATCHED THEN INSERT VALUES (g, counted());
--> MERGE 3
SELECT id, n FROM stock WHERE id >= 200;
--> id integer | n integer
--> 200 | 0
--> 201 | 1
--> 202 | 2

-- Foreign keys hold for the statement.
CREATE TABLE tree (id int PRIMARY KEY, parent int REFERENCES tree ON DELETE CASCADE ON UPDATE CASCADE);
MERGE INTO tree USING (VALUES (3, 2), (2, 1), (1, NULL), (5, NULL), (6, 5)) v (k, p) ON id = k WHEN NOT MATCHED THEN INSERT VALUES (k, p);
--> MERGE 5
MERGE INTO tree USING (VALUES (2), (7)) v (k) ON id = k WHEN MATCHED THEN DELETE WHEN NOT MATCHED THEN INSERT VALUES (k, 99);
--> error 23503
MERGE INTO tree USING (VALUES (2), (5)) v (k) ON id = k WHEN MATCHED AND k = 2 THEN DELETE WHEN MATCHED THEN UPDATE SET id = 50;
--> MERGE 2
SELECT * FROM tree;
--> id integer | parent integer
--> 1 | NULL
--> 50 | NULL
--> 6 | 50

-- Triggers fire in the order of the rows, and statement triggers once for each verb.
CREATE TABLE log (at serial, line text);
CREATE TABLE watched (id int PRIMARY KEY, a int, b int);
INSERT INTO watched VALUES (1, 0, 0), (2, 0, 0), (3, 0, 0), (5, 0, 0);
--> INSERT 0 4
CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
  INSERT INTO log (line) VALUES (concat_ws(' ', TG_NAME, TG_OP, OLD, NEW)); RETURN CASE WHEN NEW.a = -1 THEN NULL ELSE coalesce(NEW, OLD) END; END $$;
CREATE TRIGGER bs BEFORE INSERT OR UPDATE OR DELETE ON watched EXECUTE FUNCTION note();
CREATE TRIGGER br BEFORE INSERT OR UPDATE OR DELETE ON watched FOR EACH ROW EXECUTE FUNCTION note();
CREATE TRIGGER ar AFTER INSERT OR UPDATE OF b OR DELETE ON watched FOR EACH ROW EXECUTE FUNCTION note();
CREATE TRIGGER st AFTER INSERT OR UPDATE OR DELETE ON watched EXECUTE FUNCTION note();
MERGE INTO watched USING generate_series(1, 5) g ON id = g
  WHEN MATCHED AND g = 2 THEN DELETE WHEN MATCHED AND g = 3 THEN UPDATE SET b = 1 WHEN MATCHED THEN UPDATE SET a = g WHEN NOT MATCHED THEN INSERT VALUES (g);
--> MERGE 5
SELECT line FROM log ORDER BY at;
--> line text
--> bs INSERT
--> bs UPDATE
--> bs DELETE
--> br UPDATE (1,0,0) (1,1,0)
--> br DELETE (2,0,0)
--> br UPDATE (3,0,0) (3,0,1)
--> br INSERT (4,,)
--> br UPDATE (5,0,0) (5,5,0)
--> ar UPDATE (1,0,0) (1,1,0)
--> ar DELETE (2,0,0)
--> ar UPDATE (3,0,0) (3,0,1)
--> ar INSERT (4,,)
--> ar UPDATE (5,0,0) (5,5,0)
--> st DELETE
--> st UPDATE
--> st INSERT
-- A row that a trigger has skipped can get another action.
MERGE INTO watched USING (VALUES (1, -1), (1, 8)) v (k, w) ON id = k WHEN MATCHED THEN UPDATE SET a = w;
--> MERGE 1
SELECT * FROM watched;
--> id integer | a integer | b integer
--> 1 | 8 | 0
--> 3 | 0 | 1
--> 4 | NULL | NULL
--> 5 | 5 | 0
CREATE FUNCTION meddle() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN DELETE FROM watched WHERE id = 3; RETURN NEW; END $$;
CREATE TRIGGER meddling BEFORE UPDATE ON watched FOR EACH ROW EXECUTE FUNCTION meddle();
MERGE INTO watched USING (VALUES (1), (3)) v (k) ON id = k WHEN MATCHED THEN UPDATE SET a = 2;
--> error 27000

-- Privileges and policies.
CREATE ROLE merge_clerk;
DO $$ BEGIN EXECUTE format('GRANT CONNECT ON DATABASE %I TO merge_clerk', current_database()); END $$;
CREATE TABLE doc (id int PRIMARY KEY, level int);
INSERT INTO doc VALUES (1, 1), (2, 2), (3, 3), (9, 9);
--> INSERT 0 4
GRANT INSERT, UPDATE ON doc TO merge_clerk;
SET ROLE merge_clerk;
MERGE INTO doc USING (SELECT 4 AS k) s ON false WHEN NOT MATCHED THEN INSERT VALUES (k, 1);
--> MERGE 1
MERGE INTO doc USING (SELECT 4 AS k) s ON id = k WHEN MATCHED THEN UPDATE SET level = 1;
--> error 42501
MERGE INTO doc USING (SELECT 4 AS k) s ON false WHEN MATCHED AND (SELECT level = 1) THEN UPDATE SET level = 1;
--> error 42501
MERGE INTO doc USING (SELECT 4 AS k) s ON false WHEN NOT MATCHED THEN INSERT VALUES (5, 1) WHEN MATCHED THEN DELETE;
--> error 42501
MERGE INTO doc USING (SELECT 4 AS k) s ON false WHEN NOT MATCHED THEN INSERT VALUES (5, 1) WHEN MATCHED THEN DO NOTHING;
--> error 42501
MERGE INTO doc USING moves ON false WHEN NOT MATCHED THEN INSERT VALUES (5, 1);
--> error 42501
RESET ROLE;
GRANT SELECT, DELETE ON doc TO merge_clerk;
ALTER TABLE doc ENABLE ROW LEVEL SECURITY;
CREATE POLICY sees ON doc FOR SELECT USING (level < 5);
CREATE POLICY adds ON doc FOR INSERT WITH CHECK (level <> 0);
CREATE POLICY edits ON doc FOR UPDATE USING (level < 3) WITH CHECK (level > 0);
CREATE POLICY drops ON doc FOR DELETE USING (level = (SELECT 1));
SET ROLE merge_clerk;
MERGE INTO doc USING (SELECT 3 AS k) s ON id = k WHEN MATCHED THEN UPDATE SET level = 1;
--> error 42501
MERGE INTO doc USING (SELECT 2 AS k) s ON id = k WHEN MATCHED THEN UPDATE SET level = 0;
--> error 42501
MERGE INTO doc USING (SELECT 2 AS k) s ON id = k WHEN MATCHED THEN UPDATE SET level = 6;
--> error 42501
MERGE INTO doc USING (SELECT 2 AS k) s ON id = k WHEN MATCHED THEN DELETE;
--> error 42501
MERGE INTO doc USING (SELECT 6 AS k) s ON id = k WHEN NOT MATCHED THEN INSERT VALUES (k, 0);
--> error 42501
MERGE INTO doc USING (SELECT 9 AS k) s ON id = k WHEN MATCHED THEN DELETE WHEN NOT MATCHED THEN INSERT VALUES (k, 1);
--> error 23505
MERGE INTO doc USING (SELECT 0 AS k) s ON 1 / (level - 9) = 5 WHEN MATCHED THEN DELETE;
--> MERGE 0
MERGE INTO doc USING (VALUES (1), (2), (3), (7)) s (k) ON id = k
  WHEN MATCHED AND level = 1 THEN DELETE WHEN MATCHED AND level = 2 THEN UPDATE SET level = 4 WHEN NOT MATCHED THEN INSERT VALUES (k, 8);
--> MERGE 3
RESET ROLE;
SELECT * FROM doc;
--> id integer | level integer
--> 2 | 4
--> 3 | 3
--> 4 | 1
--> 7 | 8
--> 9 | 9
DROP OWNED BY merge_clerk;
DROP ROLE merge_clerk;

-- An unquoted body follows renames, and depends on the columns that it uses.
CREATE TABLE goal (gone int, id int GENERATED ALWAYS AS IDENTITY, n int DEFAULT 7, tags text[], note text, spare int);
ALTER TABLE goal DROP gone;
CREATE TABLE feed (id int, n int);
INSERT INTO feed VALUES (10, 1), (20, 2), (30, 3), (40, 4);
--> INSERT 0 4
CREATE PROCEDURE absorb(step int) BEGIN ATOMIC MERGE INTO goal g USING feed ON g.id = feed.id
  WHEN MATCHED AND g.n = 2 THEN DELETE WHEN MATCHED THEN UPDATE SET n = g.n + step, tags[1] = 'x'
  WHEN NOT MATCHED AND n < 3 THEN INSERT OVERRIDING SYSTEM VALUE VALUES (id, n)
  WHEN NOT MATCHED AND n = 3 THEN INSERT (note, n, tags[1]) VALUES ('new', DEFAULT, 'y') WHEN NOT MATCHED THEN INSERT DEFAULT VALUES; END;
CREATE FUNCTION skim() RETURNS void BEGIN ATOMIC WITH w AS (SELECT id FROM feed) MERGE INTO ONLY goal USING w JOIN feed f USING (id) ON goal.id = f.id
  WHEN MATCHED THEN UPDATE SET (n, tags) = (SELECT goal.n + f.n, goal.tags) WHEN NOT MATCHED THEN DO NOTHING; DELETE FROM ONLY feed WHERE false; END;
CALL absorb(100);
ALTER TABLE goal RENAME note TO remark;
ALTER TABLE goal RENAME n TO amount;
ALTER TABLE goal RENAME TO aim;
ALTER TABLE feed RENAME TO goal;
ALTER TABLE aim DROP spare, ADD note text, ADD n int;
ALTER TABLE aim DROP amount;
--> error 2BP01
DROP TABLE goal;
--> error 2BP01
CALL absorb(100);
SELECT skim();
--> skim void
--> NULL
SELECT id >= 10, amount, tags, remark, note, n FROM aim;
--> ?column? boolean | amount integer | tags text[] | remark text | note text | n integer
--> f | 7 | NULL | NULL | NULL | NULL
--> f | 7 | NULL | NULL | NULL | NULL
--> f | 7 | {y} | new | NULL | NULL
--> f | 7 | {y} | new | NULL | NULL
--> t | 102 | {x} | NULL | NULL | NULL
-- Newer minor versions print AS before the alias.
SELECT pg_get_functiondef('absorb'::regproc);
--> pg_get_functiondef text
--> 'CREATE OR REPLACE PROCEDURE public.absorb(IN step integer)\n LANGUAGE sql\nBEGIN ATOMIC\n MERGE INTO aim g\n    USING goal\n    ON (g.id = goal.id)\n    WHEN MATCHED\n     AND (g.amount = 2)\n     THEN DELETE\n    WHEN MATCHED\n     THEN UPDATE SET amount = (g.amount + absorb.step), tags[1] = 'x'::text\n    WHEN NOT MATCHED\n     AND (goal.n < 3)\n     THEN INSERT (id, amount) OVERRIDING SYSTEM VALUE\n      VALUES (goal.id, goal.n)\n    WHEN NOT MATCHED\n     AND (goal.n = 3)\n     THEN INSERT (remark, amount, tags[1])\n      VALUES ('new'::text, DEFAULT, 'y'::text)\n    WHEN NOT MATCHED\n     THEN INSERT DEFAULT VALUES;\nEND\n'
SELECT pg_get_functiondef('skim'::regproc);
--> pg_get_functiondef text
--> 'CREATE OR REPLACE FUNCTION public.skim()\n RETURNS void\n LANGUAGE sql\nBEGIN ATOMIC\n WITH w AS (\n          SELECT goal.id\n            FROM goal\n         )\n  MERGE INTO ONLY aim\n    USING (w\n      JOIN goal f USING (id))\n    ON (aim.id = f.id)\n    WHEN MATCHED\n     THEN UPDATE SET (amount, tags) = ( SELECT (aim.amount + f.n),\n             aim.tags)\n    WHEN NOT MATCHED\n     THEN DO NOTHING;\n DELETE FROM ONLY goal\n   WHERE false;\nEND\n'
