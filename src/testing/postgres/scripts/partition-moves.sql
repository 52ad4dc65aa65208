-- Rows that an update moves to another partition.
CREATE TABLE t (id int PRIMARY KEY, n serial, v text CHECK (v <> 'bad'), twice int GENERATED ALWAYS AS (2 * id) STORED) PARTITION BY RANGE (id);
CREATE TABLE low PARTITION OF t FOR VALUES FROM (0) TO (10);
CREATE TABLE high (v text CONSTRAINT t_v_check CHECK (v <> 'bad'), gone int, twice int GENERATED ALWAYS AS (2 * id) STORED, n int NOT NULL, id int NOT NULL);
ALTER TABLE high DROP gone;
ALTER TABLE t ATTACH PARTITION high FOR VALUES FROM (10) TO (20);
INSERT INTO t (id, v) VALUES (9, 'c'), (8, 'b'), (1, 'a'), (15, 'd');
--> INSERT 0 4
UPDATE t SET id = id + 1 RETURNING tableoid::regclass, *;
--> tableoid regclass | id integer | n integer | v text | twice integer
--> high | 10 | 1 | c | 20
--> high | 16 | 4 | d | 32
--> low | 2 | 3 | a | 4
--> low | 9 | 2 | b | 18
UPDATE t SET id = 19 - id WHERE id IN (2, 16);
--> UPDATE 2
UPDATE t SET id = 30 WHERE id = 3;
--> error 23514
UPDATE t SET id = 10 WHERE id = 3;
--> error 23505
UPDATE t SET id = 12, v = 'bad' WHERE id = 3;
--> error 23514
UPDATE low SET id = 12 WHERE id = 3;
--> error 23514
INSERT INTO t (id) VALUES (3) ON CONFLICT (id) DO UPDATE SET id = 12;
--> error 0A000
MERGE INTO t USING (VALUES (3), (9)) s (id) ON t.id = s.id WHEN MATCHED AND s.id = 3 THEN UPDATE SET id = 13 WHEN MATCHED THEN UPDATE SET v = 'merged';
--> MERGE 2
UPDATE t SET id = s.id - 10 FROM (VALUES (13), (13)) s (id) WHERE s.id = t.id RETURNING t.id;
--> id integer
--> 3
SELECT tableoid::regclass, * FROM t;
--> tableoid regclass | id integer | n integer | v text | twice integer
--> high | 10 | 1 | c | 20
--> high | 17 | 3 | a | 34
--> low | 3 | 4 | d | 6
--> low | 9 | 2 | merged | 18
CREATE TABLE child (id int REFERENCES low ON DELETE CASCADE ON UPDATE CASCADE);
INSERT INTO child VALUES (3), (9);
--> INSERT 0 2
UPDATE t SET id = id + 1 WHERE id = 3;
--> UPDATE 1
UPDATE t SET id = 14 WHERE id = 4;
--> UPDATE 1
TABLE child;
--> id integer
--> 9

-- The triggers of an update, a delete and an insert fire. Each can change or skip the row.
CREATE TABLE log (at serial, line text);
CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO log (line) VALUES (concat_ws(' ', TG_TABLE_NAME, TG_WHEN, TG_OP, OLD.id, NEW.id)); IF TG_OP = 'UPDATE' AND NEW.v = 'jump' THEN NEW.id := 5; END IF; IF coalesce(NEW.v, OLD.v) = 'no ' || TG_OP THEN RETURN NULL; END IF; RETURN coalesce(NEW, OLD); END $$;
CREATE TRIGGER early BEFORE INSERT OR UPDATE OR DELETE ON low FOR EACH ROW EXECUTE FUNCTION note();
CREATE TRIGGER late AFTER INSERT OR UPDATE OR DELETE ON low FOR EACH ROW EXECUTE FUNCTION note();
CREATE TRIGGER early BEFORE INSERT OR UPDATE OR DELETE ON high FOR EACH ROW EXECUTE FUNCTION note();
CREATE TRIGGER late AFTER INSERT OR UPDATE OR DELETE ON high FOR EACH ROW EXECUTE FUNCTION note();
UPDATE t SET v = 'jump' WHERE id = 14 RETURNING id;
--> id integer
--> 5
UPDATE t SET v = 'no DELETE' WHERE id = 10;
--> UPDATE 1
UPDATE t SET id = 0 WHERE id = 10 RETURNING id;
--> id integer
UPDATE t SET id = 0, v = 'no INSERT' WHERE id = 17 RETURNING id;
--> id integer
SELECT line FROM log ORDER BY at;
--> line text
--> high BEFORE UPDATE 14 14
--> high BEFORE DELETE 14
--> low BEFORE INSERT 5
--> high AFTER DELETE 14
--> low AFTER INSERT 5
--> high BEFORE UPDATE 10 10
--> high AFTER UPDATE 10 10
--> high BEFORE UPDATE 10 0
--> high BEFORE DELETE 10
--> high BEFORE UPDATE 17 0
--> high BEFORE DELETE 17
--> low BEFORE INSERT 0
--> high AFTER DELETE 17
SELECT id FROM t;
--> id integer
--> 10
--> 5
--> 9

-- A moved row must pass the policies of an update, and needs no other privilege.
CREATE TABLE job (state text, owner int) PARTITION BY LIST (state);
CREATE TABLE job_open PARTITION OF job FOR VALUES IN ('open');
CREATE TABLE job_rest PARTITION OF job DEFAULT;
INSERT INTO job SELECT 'open', n % 2 FROM generate_series(1, 3000) n;
--> INSERT 0 3000
CREATE ROLE mover;
DO $$ BEGIN EXECUTE format('GRANT CONNECT ON DATABASE %I TO PUBLIC', current_database()); END $$;
GRANT UPDATE ON job TO mover;
ALTER TABLE job ENABLE ROW LEVEL SECURITY;
CREATE POLICY own ON job FOR UPDATE USING (owner = 1);
SET ROLE mover;
UPDATE job SET state = 'done', owner = 0;
--> error 42501
UPDATE job SET state = NULL;
--> UPDATE 1500
RESET ROLE;
SELECT tableoid::regclass, owner, count(*) FROM job GROUP BY 1, 2;
--> tableoid regclass | owner integer | count bigint
--> job_open | 0 | 1500
--> job_rest | 1 | 1500
DROP TABLE job;
DROP ROLE mover;
