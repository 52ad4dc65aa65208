-- Transition tables, constraint triggers, and triggers on partitioned tables. Each query on `fired` also empties it.
CREATE TABLE fired (n serial PRIMARY KEY, what text);
PREPARE fired AS WITH taken AS (DELETE FROM fired RETURNING *) SELECT string_agg(what, ' ; ' ORDER BY n) FROM taken;
CREATE FUNCTION trace() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO fired (what) VALUES (concat_ws(' ', TG_TABLE_NAME, TG_NAME, TG_OP, OLD, NEW)); IF TG_OP = 'DELETE' THEN RETURN OLD; END IF; RETURN NEW; END $$;
CREATE FUNCTION rows_of() RETURNS trigger LANGUAGE plpgsql AS $$ DECLARE a text; b text; BEGIN IF TG_OP <> 'INSERT' THEN SELECT string_agg(o::text, '' ORDER BY id) INTO a FROM o; END IF; IF TG_OP <> 'DELETE' THEN EXECUTE 'SELECT string_agg(x::text, '''' ORDER BY id) FROM n x' INTO b; END IF; INSERT INTO fired (what) VALUES (concat_ws(' ', TG_TABLE_NAME, TG_LEVEL, TG_OP, 'old', a, 'new', b)); RETURN NULL; END $$;

CREATE TABLE owner (id int PRIMARY KEY);
INSERT INTO owner VALUES (1), (2), (3);
--> INSERT 0 3
CREATE TABLE item (id int PRIMARY KEY, gone int, owner int REFERENCES owner ON DELETE CASCADE ON UPDATE CASCADE, qty int DEFAULT 5, twice int GENERATED ALWAYS AS (2 * qty) STORED);
ALTER TABLE item DROP gone;
CREATE INDEX ON item (regexp_replace(qty::text, '1', '2'));
CREATE TRIGGER ins AFTER INSERT ON item REFERENCING NEW TABLE AS n EXECUTE FUNCTION rows_of();
CREATE TRIGGER upd AFTER UPDATE ON item REFERENCING NEW TABLE n OLD TABLE o FOR EACH STATEMENT EXECUTE FUNCTION rows_of();
CREATE TRIGGER del AFTER DELETE ON item REFERENCING OLD TABLE AS o EXECUTE FUNCTION rows_of();
INSERT INTO item VALUES (1, 1), (2, 1), (3, 2);
--> INSERT 0 3
UPDATE item SET qty = 6 WHERE id = 1;
--> UPDATE 1
UPDATE item SET qty = qty + id WHERE id > 1;
--> UPDATE 2
DELETE FROM item WHERE id = 9;
--> DELETE 0
EXECUTE fired;
--> string_agg text
--> item STATEMENT INSERT old new (1,1,5,10)(2,1,5,10)(3,2,5,10) ; item STATEMENT UPDATE old (1,1,5,10) new (1,1,6,12) ; item STATEMENT UPDATE old (2,1,5,10)(3,2,5,10) new (2,1,7,14)(3,2,8,16) ; item STATEMENT DELETE old new
INSERT INTO item VALUES (1, 1, 1), (4, 3, 4) ON CONFLICT (id) DO UPDATE SET qty = excluded.qty;
--> INSERT 0 2
MERGE INTO item USING (VALUES (2), (3), (5)) s (id) ON item.id = s.id WHEN MATCHED AND s.id = 2 THEN DELETE WHEN MATCHED THEN UPDATE SET qty = 0 WHEN NOT MATCHED THEN INSERT VALUES (s.id, 1);
--> MERGE 3
EXECUTE fired;
--> string_agg text
--> item STATEMENT UPDATE old (1,1,6,12) new (1,1,1,2) ; item STATEMENT INSERT old new (4,3,4,8) ; item STATEMENT DELETE old (2,1,7,14) new ; item STATEMENT UPDATE old (3,2,8,16) new (3,2,0,0) ; item STATEMENT INSERT old new (5,1,5,10)
UPDATE owner SET id = 7 WHERE id = 3;
--> UPDATE 1
DELETE FROM owner WHERE id < 3;
--> DELETE 2
EXECUTE fired;
--> string_agg text
--> item STATEMENT UPDATE old (4,3,4,8) new (4,7,4,8) ; item STATEMENT DELETE old (1,1,1,2)(3,2,0,0)(5,1,5,10) new
CREATE TRIGGER per_row AFTER INSERT ON item REFERENCING NEW TABLE AS n FOR EACH ROW WHEN (NEW.id = 10) EXECUTE FUNCTION rows_of();
WITH a AS (INSERT INTO item VALUES (10, 7)) INSERT INTO item VALUES (11, 7);
--> INSERT 0 1
EXECUTE fired;
--> string_agg text
--> item ROW INSERT old new (10,7,5,10)(11,7,5,10) ; item STATEMENT INSERT old new (10,7,5,10)(11,7,5,10)
SELECT pg_get_triggerdef(oid), tgoldtable, tgnewtable FROM pg_trigger WHERE tgrelid = 'item'::regclass AND NOT tgisinternal;
--> pg_get_triggerdef text | tgoldtable name | tgnewtable name
--> CREATE TRIGGER del AFTER DELETE ON public.item REFERENCING OLD TABLE AS o FOR EACH STATEMENT EXECUTE FUNCTION rows_of() | o | NULL
--> CREATE TRIGGER ins AFTER INSERT ON public.item REFERENCING NEW TABLE AS n FOR EACH STATEMENT EXECUTE FUNCTION rows_of() | NULL | n
--> CREATE TRIGGER per_row AFTER INSERT ON public.item REFERENCING NEW TABLE AS n FOR EACH ROW WHEN ((new.id = 10)) EXECUTE FUNCTION rows_of() | NULL | n
--> CREATE TRIGGER upd AFTER UPDATE ON public.item REFERENCING OLD TABLE AS o NEW TABLE AS n FOR EACH STATEMENT EXECUTE FUNCTION rows_of() | o | n
SELECT trigger_name, action_reference_old_table, action_reference_new_table FROM information_schema.triggers;
--> trigger_name name | action_reference_old_table name | action_reference_new_table name
--> del | o | NULL
--> ins | NULL | n
--> per_row | NULL | n
--> upd | o | n

-- The name hides a table, but not in a view, a WITH query or another function. It has no system columns.
CREATE TABLE n (id int);
INSERT INTO n VALUES (100);
--> INSERT 0 1
CREATE VIEW of_n AS SELECT id FROM n;
CREATE FUNCTION in_n() RETURNS int LANGUAGE sql AS 'SELECT id FROM n';
CREATE TABLE probe (id int, command text);
CREATE FUNCTION probe() RETURNS trigger LANGUAGE plpgsql AS $$ DECLARE found text; BEGIN EXECUTE (SELECT command FROM n) INTO found; INSERT INTO fired (what) VALUES (found); RETURN NULL; END $$;
CREATE TRIGGER probe AFTER INSERT ON probe REFERENCING NEW TABLE AS n EXECUTE FUNCTION probe();
INSERT INTO probe VALUES (1, 'SELECT concat_ws('' '', n.id, v.id, p.id, in_n(), (WITH n AS (SELECT 5 AS id) SELECT id FROM n)) FROM n, of_n v, public.n p');
--> INSERT 0 1
INSERT INTO probe VALUES (2, 'UPDATE public.n p SET id = p.id + (SELECT id FROM n) FROM n m (k) WHERE k = 2 RETURNING p.id');
--> INSERT 0 1
INSERT INTO probe VALUES (3, 'SELECT to_jsonb(n) - ''command'' FROM n');
--> INSERT 0 1
EXECUTE fired;
--> string_agg text
--> 1 100 100 100 5 ; 102 ; {"id": 3}
INSERT INTO probe VALUES (1, 'DELETE FROM n');
--> error 0A000
INSERT INTO probe VALUES (1, 'SELECT _seq FROM n');
--> error 42703
INSERT INTO probe VALUES (1, 'SELECT * FROM o');
--> error 42P01

CREATE TRIGGER bad BEFORE INSERT ON item REFERENCING NEW TABLE AS n EXECUTE FUNCTION trace();
--> error 42P17
CREATE TRIGGER bad AFTER INSERT OR UPDATE ON item REFERENCING NEW TABLE AS n EXECUTE FUNCTION trace();
--> error 0A000
CREATE TRIGGER bad AFTER UPDATE OF qty ON item REFERENCING NEW TABLE AS n EXECUTE FUNCTION trace();
--> error 0A000
CREATE TRIGGER bad AFTER TRUNCATE ON item REFERENCING OLD TABLE AS n EXECUTE FUNCTION trace();
--> error 0A000
CREATE TRIGGER bad AFTER INSERT ON item REFERENCING OLD TABLE AS n EXECUTE FUNCTION trace();
--> error 42P17
CREATE TRIGGER bad AFTER DELETE ON item REFERENCING NEW TABLE AS n EXECUTE FUNCTION trace();
--> error 42P17
CREATE TRIGGER bad AFTER UPDATE ON item REFERENCING NEW TABLE AS n OLD TABLE AS n EXECUTE FUNCTION trace();
--> error 42P17
CREATE TRIGGER bad AFTER UPDATE ON item REFERENCING NEW TABLE AS n NEW TABLE AS m EXECUTE FUNCTION trace();
--> error 42P17
CREATE TRIGGER bad AFTER UPDATE ON item REFERENCING NEW ROW AS n EXECUTE FUNCTION trace();
--> error 0A000

-- Constraint triggers.
CREATE TABLE entry (id int PRIMARY KEY, amount int);
CREATE FUNCTION balanced() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN IF (SELECT sum(amount) FROM entry) <> 0 THEN RAISE check_violation; END IF; RETURN NULL; END $$;
CREATE CONSTRAINT TRIGGER balanced AFTER INSERT OR UPDATE OR DELETE ON entry DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION balanced();
CREATE CONSTRAINT TRIGGER late AFTER INSERT OR UPDATE OF amount ON entry INITIALLY DEFERRED FOR EACH ROW WHEN (NEW.id < 100) EXECUTE FUNCTION trace();
CREATE CONSTRAINT TRIGGER movable AFTER DELETE ON entry DEFERRABLE FOR EACH ROW EXECUTE FUNCTION trace();
CREATE CONSTRAINT TRIGGER prompt AFTER INSERT ON entry FOR EACH ROW EXECUTE FUNCTION trace();
SELECT pg_get_triggerdef(t.oid), tgdeferrable, tginitdeferred, conname, contype, condeferrable, condeferred, convalidated, conkey, pg_get_constraintdef(c.oid) FROM pg_trigger t JOIN pg_constraint c ON c.oid = tgconstraint WHERE tgrelid = 'entry'::regclass;
--> pg_get_triggerdef text | tgdeferrable boolean | tginitdeferred boolean | conname name | contype "char" | condeferrable boolean | condeferred boolean | convalidated boolean | conkey smallint[] | pg_get_constraintdef text
--> CREATE CONSTRAINT TRIGGER balanced AFTER INSERT OR DELETE OR UPDATE ON public.entry DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION balanced() | t | t | balanced | t | t | t | t | NULL | TRIGGER DEFERRABLE INITIALLY DEFERRED
--> CREATE CONSTRAINT TRIGGER late AFTER INSERT OR UPDATE OF amount ON public.entry DEFERRABLE INITIALLY DEFERRED FOR EACH ROW WHEN ((new.id < 100)) EXECUTE FUNCTION trace() | t | t | late | t | t | t | t | NULL | TRIGGER DEFERRABLE INITIALLY DEFERRED
--> CREATE CONSTRAINT TRIGGER movable AFTER DELETE ON public.entry DEFERRABLE INITIALLY IMMEDIATE FOR EACH ROW EXECUTE FUNCTION trace() | t | f | movable | t | t | f | t | NULL | TRIGGER DEFERRABLE
--> CREATE CONSTRAINT TRIGGER prompt AFTER INSERT ON public.entry NOT DEFERRABLE INITIALLY IMMEDIATE FOR EACH ROW EXECUTE FUNCTION trace() | f | f | prompt | t | f | f | t | NULL | TRIGGER
INSERT INTO entry VALUES (1, 5);
--> error 23514
INSERT INTO entry VALUES (1, 5), (2, -5);
--> INSERT 0 2
EXECUTE fired;
--> string_agg text
--> entry prompt INSERT (1,5) ; entry prompt INSERT (2,-5) ; entry late INSERT (1,5) ; entry late INSERT (2,-5)
BEGIN;
UPDATE entry SET amount = 6 WHERE id = 1;
--> UPDATE 1
SAVEPOINT a;
INSERT INTO entry VALUES (3, 1);
--> INSERT 0 1
ROLLBACK TO a;
UPDATE entry SET amount = -6 WHERE id = 2;
--> UPDATE 1
EXECUTE fired;
--> string_agg text
--> NULL
COMMIT;
EXECUTE fired;
--> string_agg text
--> entry late UPDATE (1,5) (1,6) ; entry late UPDATE (2,-5) (2,-6)
BEGIN;
UPDATE entry SET amount = 7 WHERE id = 1;
--> UPDATE 1
COMMIT;
--> error 23514
SELECT * FROM entry;
--> id integer | amount integer
--> 1 | 6
--> 2 | -6
BEGIN;
UPDATE entry SET amount = 7 WHERE id = 1;
--> UPDATE 1
SAVEPOINT a;
SET CONSTRAINTS late IMMEDIATE;
EXECUTE fired;
--> string_agg text
--> entry late UPDATE (1,6) (1,7)
SET CONSTRAINTS ALL IMMEDIATE;
--> error 23514
ROLLBACK TO a;
ALTER TABLE entry ADD note text;
--> error 55006
ROLLBACK TO a;
TRUNCATE entry;
--> error 55006
ROLLBACK TO a;
DROP TABLE entry;
--> error 55006
ROLLBACK TO a;
ALTER TABLE entry DISABLE TRIGGER balanced;
--> error 55006
ROLLBACK TO a;
SET CONSTRAINTS prompt DEFERRED;
--> error 42809
ROLLBACK TO a;
SET CONSTRAINTS movable DEFERRED;
DELETE FROM entry WHERE id = 1;
--> DELETE 1
DELETE FROM entry;
--> DELETE 1
EXECUTE fired;
--> string_agg text
--> NULL
COMMIT;
EXECUTE fired;
--> string_agg text
--> entry late UPDATE (1,6) (1,7) ; entry movable DELETE (1,7) ; entry movable DELETE (2,-6)
BEGIN;
INSERT INTO entry VALUES (1, 0);
--> INSERT 0 1
SET CONSTRAINTS ALL IMMEDIATE;
ALTER TABLE entry ADD note text;
INSERT INTO entry VALUES (2, 1);
--> error 23514
ROLLBACK;
DO $$ BEGIN INSERT INTO entry VALUES (1, 1); INSERT INTO entry VALUES (2, -1); COMMIT; BEGIN INSERT INTO entry VALUES (3, 1); RAISE 'undone'; EXCEPTION WHEN OTHERS THEN NULL; END; END $$;
EXECUTE fired;
--> string_agg text
--> entry prompt INSERT (1,1) ; entry prompt INSERT (2,-1) ; entry late INSERT (1,1) ; entry late INSERT (2,-1)
BEGIN;
INSERT INTO entry VALUES (3, 1);
--> INSERT 0 1
SET LOCAL session_replication_role = replica;
COMMIT;
--> error 23514
-- A deferred trigger can defer further events, and can repair a deferred key.
CREATE TABLE chain (id int PRIMARY KEY, next int REFERENCES chain DEFERRABLE INITIALLY DEFERRED);
CREATE FUNCTION extend() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO chain VALUES (NEW.next, nullif(NEW.next + 1, 4)); RETURN NULL; END $$;
CREATE CONSTRAINT TRIGGER "A" AFTER INSERT ON chain INITIALLY DEFERRED FOR EACH ROW WHEN (NEW.next IS NOT NULL) EXECUTE FUNCTION extend();
INSERT INTO chain VALUES (1, 2);
--> INSERT 0 1
SELECT * FROM chain;
--> id integer | next integer
--> 1 | 2
--> 2 | 3
--> 3 | NULL
CREATE CONSTRAINT TRIGGER bad BEFORE INSERT ON entry FOR EACH ROW EXECUTE FUNCTION trace();
--> error 42601
CREATE CONSTRAINT TRIGGER bad AFTER INSERT ON entry EXECUTE FUNCTION trace();
--> error 42601
CREATE OR REPLACE CONSTRAINT TRIGGER bad AFTER INSERT ON entry FOR EACH ROW EXECUTE FUNCTION trace();
--> error 0A000
CREATE OR REPLACE TRIGGER late AFTER INSERT ON entry FOR EACH ROW EXECUTE FUNCTION trace();
--> error 42710
ALTER TABLE entry ADD CONSTRAINT late CHECK (id > 0);
--> error 42710
CREATE CONSTRAINT TRIGGER bad AFTER INSERT ON entry FROM owner FOR EACH ROW EXECUTE FUNCTION trace();
--> refused

-- Partitioned tables.
INSERT INTO owner VALUES (1), (2);
--> INSERT 0 2
CREATE TABLE log (id int PRIMARY KEY, owner int REFERENCES owner ON DELETE CASCADE ON UPDATE CASCADE, v text) PARTITION BY RANGE (id);
CREATE TABLE log1 PARTITION OF log FOR VALUES FROM (0) TO (10);
CREATE TRIGGER before_row BEFORE INSERT OR UPDATE OF v ON log FOR EACH ROW WHEN (NEW.v <> 'quiet') EXECUTE FUNCTION trace();
CREATE TRIGGER before_all BEFORE INSERT OR DELETE OR TRUNCATE ON log EXECUTE FUNCTION trace();
CREATE TRIGGER ins AFTER INSERT ON log REFERENCING NEW TABLE AS n EXECUTE FUNCTION rows_of();
CREATE TRIGGER upd AFTER UPDATE ON log REFERENCING OLD TABLE o NEW TABLE n EXECUTE FUNCTION rows_of();
CREATE TRIGGER del AFTER DELETE ON log REFERENCING OLD TABLE AS o EXECUTE FUNCTION rows_of();
CREATE TABLE log2 (v text, owner int, id int NOT NULL);
ALTER TABLE log ATTACH PARTITION log2 FOR VALUES FROM (10) TO (20);
CREATE TABLE log3 PARTITION OF log DEFAULT;
INSERT INTO log VALUES (1, 1, 'a'), (11, 1, 'b'), (21, 2, 'quiet');
--> INSERT 0 3
INSERT INTO log2 VALUES ('c', 2, 12);
--> INSERT 0 1
EXECUTE fired;
--> string_agg text
--> log before_all INSERT ; log1 before_row INSERT (1,1,a) ; log2 before_row INSERT (b,1,11) ; log STATEMENT INSERT old new (1,1,a)(11,1,b)(21,2,quiet) ; log2 before_row INSERT (c,2,12)
UPDATE log SET v = upper(v) WHERE id < 12;
--> UPDATE 2
INSERT INTO log VALUES (11, 1, 'quiet'), (13, 1, 'quiet') ON CONFLICT (id) DO UPDATE SET v = excluded.v;
--> INSERT 0 2
DELETE FROM log WHERE id = 13;
--> DELETE 1
EXECUTE fired;
--> string_agg text
--> log1 before_row UPDATE (1,1,a) (1,1,A) ; log2 before_row UPDATE (b,1,11) (B,1,11) ; log STATEMENT UPDATE old (1,1,a)(11,1,b) new (1,1,A)(11,1,B) ; log before_all INSERT ; log STATEMENT UPDATE old (11,1,B) new (11,1,quiet) ; log STATEMENT INSERT old new (13,1,quiet) ; log before_all DELETE ; log STATEMENT DELETE old (13,1,quiet) new
UPDATE owner SET id = 3 WHERE id = 2;
--> UPDATE 1
DELETE FROM owner WHERE id = 1;
--> DELETE 1
EXECUTE fired;
--> string_agg text
--> item STATEMENT UPDATE old new ; log STATEMENT UPDATE old (12,2,c)(21,2,quiet) new (12,3,c)(21,3,quiet) ; log before_all DELETE ; item STATEMENT DELETE old new ; log STATEMENT DELETE old (1,1,A)(11,1,quiet) new
-- A row that moves to another partition is an update to the statement triggers.
UPDATE log SET id = 2 WHERE id = 12;
--> UPDATE 1
EXECUTE fired;
--> string_agg text
--> log1 before_row INSERT (2,3,c) ; log STATEMENT UPDATE old (12,3,c) new (2,3,c)
PREPARE copies AS SELECT pg_get_triggerdef(t.oid), t.tgenabled, p.tgrelid::regclass FROM pg_trigger t JOIN pg_trigger p ON p.oid = t.tgparentid WHERE NOT t.tgisinternal;
ALTER TRIGGER before_row ON log RENAME TO each_row;
ALTER TABLE log RENAME v TO w;
ALTER TABLE log DISABLE TRIGGER each_row;
ALTER TABLE log1 ENABLE TRIGGER each_row;
COMMENT ON TRIGGER each_row ON log IS 'for all';
EXECUTE copies;
--> pg_get_triggerdef text | tgenabled "char" | tgrelid regclass
--> CREATE TRIGGER each_row BEFORE INSERT OR UPDATE OF w ON public.log1 FOR EACH ROW WHEN ((new.w <> 'quiet'::text)) EXECUTE FUNCTION trace() | O | log
--> CREATE TRIGGER each_row BEFORE INSERT OR UPDATE OF w ON public.log2 FOR EACH ROW WHEN ((new.w <> 'quiet'::text)) EXECUTE FUNCTION trace() | D | log
--> CREATE TRIGGER each_row BEFORE INSERT OR UPDATE OF w ON public.log3 FOR EACH ROW WHEN ((new.w <> 'quiet'::text)) EXECUTE FUNCTION trace() | D | log
DROP TRIGGER each_row ON log1;
--> error 2BP01
ALTER TRIGGER each_row ON log1 RENAME TO mine;
--> refused
CREATE OR REPLACE TRIGGER each_row AFTER INSERT ON log1 FOR EACH ROW EXECUTE FUNCTION trace();
--> error 42710
CREATE TRIGGER bad AFTER INSERT ON log REFERENCING NEW TABLE AS n FOR EACH ROW EXECUTE FUNCTION trace();
--> error 0A000
CREATE TRIGGER bad AFTER INSERT ON log1 REFERENCING NEW TABLE AS n FOR EACH ROW EXECUTE FUNCTION trace();
--> error 0A000
CREATE OR REPLACE TRIGGER each_row AFTER UPDATE OF w ON log FOR EACH ROW EXECUTE FUNCTION trace('x');
ALTER TABLE log DETACH PARTITION log2;
EXECUTE copies;
--> pg_get_triggerdef text | tgenabled "char" | tgrelid regclass
--> CREATE TRIGGER each_row AFTER UPDATE OF w ON public.log1 FOR EACH ROW EXECUTE FUNCTION trace('x') | O | log
--> CREATE TRIGGER each_row AFTER UPDATE OF w ON public.log3 FOR EACH ROW EXECUTE FUNCTION trace('x') | O | log
CREATE TRIGGER each_row AFTER INSERT ON log2 FOR EACH ROW EXECUTE FUNCTION trace();
ALTER TABLE log ATTACH PARTITION log2 FOR VALUES FROM (10) TO (20);
--> error 42710
ALTER TABLE log DROP w;
--> error 2BP01
ALTER TABLE log DROP w CASCADE;
CREATE CONSTRAINT TRIGGER checked AFTER INSERT ON log DEFERRABLE FOR EACH ROW EXECUTE FUNCTION trace();
BEGIN;
SET CONSTRAINTS checked DEFERRED;
INSERT INTO log VALUES (3), (22);
--> INSERT 0 2
EXECUTE fired;
--> string_agg text
--> log before_all INSERT ; log STATEMENT INSERT old new (3,)(22,)
COMMIT;
TRUNCATE log;
EXECUTE fired;
--> string_agg text
--> log1 checked INSERT (3,) ; log3 checked INSERT (22,) ; log before_all TRUNCATE
DROP TRIGGER checked ON log;
EXECUTE copies;
--> pg_get_triggerdef text | tgenabled "char" | tgrelid regclass
CREATE TRIGGER again AFTER INSERT ON log FOR EACH ROW EXECUTE FUNCTION trace();
DROP FUNCTION trace CASCADE;
EXECUTE copies;
--> pg_get_triggerdef text | tgenabled "char" | tgrelid regclass

-- OR REPLACE on the parent also replaces a partition's own trigger of that name.
CREATE FUNCTION pass() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
CREATE TRIGGER own BEFORE UPDATE ON log1 FOR EACH STATEMENT EXECUTE FUNCTION pass();
CREATE TRIGGER own AFTER INSERT ON log FOR EACH ROW EXECUTE FUNCTION pass();
--> error 42710
CREATE OR REPLACE TRIGGER own AFTER INSERT ON log FOR EACH ROW EXECUTE FUNCTION pass();
EXECUTE copies;
--> pg_get_triggerdef text | tgenabled "char" | tgrelid regclass
--> CREATE TRIGGER own AFTER INSERT ON public.log1 FOR EACH ROW EXECUTE FUNCTION pass() | O | log
--> CREATE TRIGGER own AFTER INSERT ON public.log3 FOR EACH ROW EXECUTE FUNCTION pass() | O | log
DROP TRIGGER own ON log1;
--> error 2BP01
