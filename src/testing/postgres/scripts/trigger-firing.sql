-- When triggers fire, in which order, and what they see. Each query on `fired` also empties it.
CREATE TABLE fired (n serial PRIMARY KEY, what text);
CREATE FUNCTION trace() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO fired (what) VALUES (concat_ws(' ', TG_TABLE_NAME, TG_NAME, TG_OP, OLD, NEW, TG_ARGV[0])); IF TG_OP = 'DELETE' THEN RETURN OLD; END IF; RETURN NEW; END $$;
CREATE FUNCTION skip_row() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN NULL; END $$;
PREPARE fired AS WITH taken AS (DELETE FROM fired RETURNING *) SELECT what FROM taken ORDER BY n;

CREATE TABLE item (id int PRIMARY KEY, gone int, qty int DEFAULT 5, twice int GENERATED ALWAYS AS (2 * qty) STORED);
ALTER TABLE item DROP gone;
CREATE TRIGGER before_all BEFORE INSERT OR UPDATE OR DELETE OR TRUNCATE ON item EXECUTE FUNCTION trace('first');
CREATE TRIGGER before_row BEFORE INSERT OR UPDATE OR DELETE ON item FOR EACH ROW EXECUTE FUNCTION trace();
CREATE TRIGGER after_row AFTER INSERT OR UPDATE OR DELETE ON item FOR EACH ROW EXECUTE FUNCTION trace();
CREATE TRIGGER after_all AFTER INSERT OR UPDATE OR DELETE OR TRUNCATE ON item EXECUTE FUNCTION trace('last');
INSERT INTO item VALUES (1, DEFAULT), (2, 7) RETURNING *;
--> id integer | qty integer | twice integer
--> 1 | 5 | 10
--> 2 | 7 | 14
UPDATE item SET qty = DEFAULT WHERE id = 2;
--> UPDATE 1
DELETE FROM item WHERE id = 9;
--> DELETE 0
EXECUTE fired;
--> what text
--> item after_all DELETE last
--> item after_all INSERT last
--> item after_all UPDATE last
--> item after_row INSERT (1,5,10)
--> item after_row INSERT (2,7,14)
--> item after_row UPDATE (2,7,14) (2,5,10)
--> item before_all DELETE first
--> item before_all INSERT first
--> item before_all UPDATE first
--> item before_row INSERT (1,5,)
--> item before_row INSERT (2,7,)
--> item before_row UPDATE (2,7,14) (2,5,)
INSERT INTO item VALUES (1, 1), (3, 3), (2, 2) ON CONFLICT (id) DO UPDATE SET qty = excluded.qty WHERE item.id = 1 RETURNING *;
--> id integer | qty integer | twice integer
--> 1 | 1 | 2
--> 3 | 3 | 6
EXECUTE fired;
--> what text
--> item after_all INSERT last
--> item after_all UPDATE last
--> item after_row INSERT (3,3,6)
--> item after_row UPDATE (1,5,10) (1,1,2)
--> item before_all INSERT first
--> item before_all UPDATE first
--> item before_row INSERT (1,1,)
--> item before_row INSERT (2,2,)
--> item before_row INSERT (3,3,)
--> item before_row UPDATE (1,5,10) (1,1,)
ALTER TABLE item DISABLE TRIGGER before_row;
INSERT INTO item VALUES (1, 8), (4, 4) ON CONFLICT (id) DO UPDATE SET qty = excluded.qty;
--> INSERT 0 2
INSERT INTO item VALUES (1, 8) ON CONFLICT DO NOTHING;
--> INSERT 0 0
EXECUTE fired;
--> what text
--> item after_all INSERT last
--> item after_all INSERT last
--> item after_all UPDATE last
--> item after_row INSERT (4,4,8)
--> item after_row UPDATE (1,1,2) (1,8,16)
--> item before_all INSERT first
--> item before_all INSERT first
--> item before_all UPDATE first
WITH a AS (INSERT INTO item VALUES (5)), d AS (DELETE FROM item WHERE id = 4 RETURNING id) INSERT INTO item SELECT id + 2 FROM d;
--> INSERT 0 1
TRUNCATE item;
EXECUTE fired;
--> what text
--> item after_all DELETE last
--> item after_all INSERT last
--> item after_all TRUNCATE last
--> item after_row DELETE (4,4,8)
--> item after_row INSERT (5,5,10)
--> item after_row INSERT (6,5,10)
--> item before_all DELETE first
--> item before_all INSERT first
--> item before_all TRUNCATE first

-- BEFORE triggers chain in the order of their names, and constraints see the result.
CREATE TABLE stock (id int PRIMARY KEY, qty int NOT NULL CHECK (qty < 50), note text, ratio int GENERATED ALWAYS AS (100 / qty) STORED);
CREATE FUNCTION add_to_qty() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.qty := coalesce(NEW.qty, 0) + TG_ARGV[0]::int; RETURN NEW; END $$;
CREATE TRIGGER b BEFORE INSERT OR UPDATE OF qty ON stock FOR EACH ROW WHEN (NEW.qty = 13) EXECUTE FUNCTION skip_row();
CREATE TRIGGER a BEFORE INSERT OR UPDATE OF qty ON stock FOR EACH ROW EXECUTE FUNCTION add_to_qty(10);
CREATE TRIGGER changed AFTER UPDATE ON stock FOR EACH ROW WHEN (OLD.* IS DISTINCT FROM NEW.*) EXECUTE FUNCTION trace();
INSERT INTO stock VALUES (1, NULL), (2, 3), (3, 0) RETURNING *;
--> id integer | qty integer | note text | ratio integer
--> 1 | 10 | NULL | 10
--> 3 | 10 | NULL | 10
INSERT INTO stock VALUES (4, 45);
--> error 23514
UPDATE stock SET note = CASE id WHEN 1 THEN 'x' END;
--> UPDATE 2
UPDATE stock SET qty = 4 - v.id FROM (VALUES (1), (3)) v (id) WHERE v.id = stock.id RETURNING stock.*, v.id;
--> id integer | qty integer | note text | ratio integer | id integer
--> 3 | 11 | NULL | 9 | 3
INSERT INTO stock VALUES (1, 1) ON CONFLICT (id) DO UPDATE SET qty = excluded.qty RETURNING qty;
--> qty integer
--> 21
EXECUTE fired;
--> what text
--> stock changed UPDATE (1,10,,10) (1,10,x,10)
--> stock changed UPDATE (1,10,x,10) (1,21,x,4)
--> stock changed UPDATE (3,10,,10) (3,11,,9)

-- A BEFORE trigger or a volatile function sees the earlier rows of its statement.
CREATE TABLE seat (id int PRIMARY KEY, earlier bigint);
CREATE FUNCTION seats() RETURNS bigint LANGUAGE plpgsql AS $$ BEGIN RETURN (SELECT count(*) FROM seat); END $$;
INSERT INTO seat SELECT n, seats() FROM generate_series(1, 3) n RETURNING *, seats();
--> id integer | earlier bigint | seats bigint
--> 1 | 0 | 1
--> 2 | 1 | 2
--> 3 | 2 | 3
INSERT INTO seat VALUES (4, seats()), (5, seats()) RETURNING *;
--> id integer | earlier bigint
--> 4 | 3
--> 5 | 4
CREATE FUNCTION count_seats() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.earlier := seats(); RETURN NEW; END $$;
CREATE TRIGGER counted BEFORE INSERT ON seat FOR EACH ROW EXECUTE FUNCTION count_seats();
INSERT INTO seat VALUES (6), (7) RETURNING *;
--> id integer | earlier bigint
--> 6 | 5
--> 7 | 6
CREATE FUNCTION drop_next() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN DELETE FROM seat WHERE id = OLD.id + TG_ARGV[0]::int; RETURN NEW; END $$;
CREATE TRIGGER drops BEFORE UPDATE ON seat FOR EACH ROW EXECUTE FUNCTION drop_next(1);
UPDATE seat SET earlier = 0;
--> error 27000
CREATE OR REPLACE TRIGGER drops BEFORE UPDATE ON seat FOR EACH ROW EXECUTE FUNCTION drop_next(0);
UPDATE seat SET earlier = 0 WHERE id = 1;
--> error 27000
CREATE OR REPLACE TRIGGER drops AFTER DELETE ON seat FOR EACH ROW WHEN (pg_trigger_depth() < 2 AND seats() > 0) EXECUTE FUNCTION drop_next(1);
DELETE FROM seat WHERE id = 1;
--> DELETE 1
SELECT array_agg(id ORDER BY id), pg_trigger_depth() FROM seat;
--> array_agg integer[] | pg_trigger_depth integer
--> {4,5,6,7} | 0

-- A trigger sees the last value that its own row has drawn, and a stable one sees no row of its statement.
CREATE TABLE ticket (id serial, drawn bigint);
CREATE FUNCTION note_draw() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.drawn := currval('ticket_id_seq'); RETURN NEW; END $$;
CREATE FUNCTION sees_none() RETURNS trigger STABLE LANGUAGE plpgsql AS $$ BEGIN ASSERT NOT EXISTS (TABLE ticket); RETURN NULL; END $$;
CREATE TRIGGER a BEFORE INSERT ON ticket FOR EACH ROW EXECUTE FUNCTION note_draw();
CREATE TRIGGER b AFTER INSERT ON ticket EXECUTE FUNCTION sees_none();
INSERT INTO ticket SELECT nextval('ticket_id_seq') FROM generate_series(1, 3) RETURNING *;
--> id integer | drawn bigint
--> 1 | 1
--> 2 | 2
--> 3 | 3
CREATE FUNCTION run_argument() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN EXECUTE TG_ARGV[0]; RETURN NULL; END $$;
CREATE TRIGGER c BEFORE TRUNCATE ON ticket EXECUTE FUNCTION run_argument('DROP TABLE seat');
TRUNCATE ticket, seat;
--> error 55006

-- Foreign key actions fire triggers, also through a table that has none.
CREATE TABLE team (id int PRIMARY KEY);
CREATE TABLE member (id int PRIMARY KEY REFERENCES team ON DELETE CASCADE ON UPDATE CASCADE);
CREATE TABLE task (id int PRIMARY KEY, member int DEFAULT 3 REFERENCES member ON DELETE SET DEFAULT ON UPDATE CASCADE, parent int REFERENCES task ON DELETE CASCADE);
INSERT INTO team VALUES (1), (2), (3), (4);
--> INSERT 0 4
INSERT INTO member SELECT id FROM team;
--> INSERT 0 4
INSERT INTO task VALUES (10, 1, NULL), (11, 2, 10), (12, 3, 11);
--> INSERT 0 3
CREATE TRIGGER before_all BEFORE UPDATE OR DELETE OR TRUNCATE ON task EXECUTE FUNCTION trace();
CREATE TRIGGER before_row BEFORE UPDATE OF member OR DELETE ON task FOR EACH ROW EXECUTE FUNCTION trace();
CREATE TRIGGER after_row AFTER UPDATE OR DELETE ON task FOR EACH ROW EXECUTE FUNCTION trace();
CREATE TRIGGER after_all AFTER UPDATE OR DELETE ON task EXECUTE FUNCTION trace();
UPDATE team SET id = 7 WHERE id = 1;
--> UPDATE 1
DELETE FROM team WHERE id = 2;
--> DELETE 1
DELETE FROM team WHERE id = 3;
--> error 23503
DELETE FROM team WHERE id = 4;
--> DELETE 1
UPDATE task SET member = 99 WHERE id = 10;
--> error 23503
EXECUTE fired;
--> what text
--> task after_all UPDATE
--> task after_all UPDATE
--> task after_all UPDATE
--> task after_row UPDATE (10,1,) (10,7,)
--> task after_row UPDATE (11,2,10) (11,3,10)
--> task before_all UPDATE
--> task before_all UPDATE
--> task before_all UPDATE
--> task before_row UPDATE (10,1,) (10,7,)
--> task before_row UPDATE (11,2,10) (11,3,10)
DELETE FROM task WHERE id = 10;
--> DELETE 1
TRUNCATE team CASCADE;
EXECUTE fired;
--> what text
--> task after_all DELETE
--> task after_row DELETE (10,7,)
--> task after_row DELETE (11,3,10)
--> task after_row DELETE (12,3,11)
--> task before_all DELETE
--> task before_all TRUNCATE
--> task before_row DELETE (10,7,)
--> task before_row DELETE (11,3,10)
--> task before_row DELETE (12,3,11)

-- A trigger that only assigns a column runs in the write plan, with the same results.
CREATE TABLE page (id int PRIMARY KEY, body text, version smallint DEFAULT 1, updated timestamptz);
CREATE FUNCTION touch() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.updated = now(); RETURN NEW; END $$;
CREATE FUNCTION next_version() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.version := OLD.version + 1; RETURN NEW; END $$;
CREATE TRIGGER touch BEFORE UPDATE ON page FOR EACH ROW EXECUTE FUNCTION touch();
CREATE TRIGGER next_version BEFORE UPDATE OF body ON page FOR EACH ROW EXECUTE FUNCTION next_version();
INSERT INTO page VALUES (1, 'a', 1), (2, 'b', 32767);
--> INSERT 0 2
UPDATE page SET body = 'c', version = 9, updated = '2000-01-01' WHERE id = 1 RETURNING version, updated = now();
--> version smallint | ?column? boolean
--> 2 | t
UPDATE page SET version = 9 WHERE body = 'c' RETURNING version, updated = now();
--> version smallint | ?column? boolean
--> 9 | t
INSERT INTO page VALUES (1, 'd', 50), (3, 'e', 50) ON CONFLICT (id) DO UPDATE SET body = excluded.body RETURNING version, updated = now();
--> version smallint | ?column? boolean
--> 10 | t
--> 50 | NULL
UPDATE page SET body = 'f', version = 1 / (id - 1) WHERE id = 1;
--> error 22012
UPDATE page SET body = 'f', updated = 'never' WHERE id = 1;
--> error 22007
CREATE FUNCTION trace_page() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO fired (what) VALUES (concat_ws(' ', TG_NAME, TG_OP, OLD.id, OLD.version, NEW.id, NEW.version, NEW.updated = now())); RETURN NULL; END $$;
CREATE TRIGGER each_row AFTER INSERT OR UPDATE OR DELETE ON page FOR EACH ROW EXECUTE FUNCTION trace_page();
CREATE TRIGGER once AFTER DELETE ON page EXECUTE FUNCTION trace_page();
INSERT INTO page VALUES (1, 'g', 1, now()), (4, 'g', 1, now()) ON CONFLICT DO NOTHING;
--> INSERT 0 1
UPDATE page SET body = 'h', id = id + 10 WHERE id > 2 RETURNING id, version;
--> id integer | version smallint
--> 13 | 51
--> 14 | 2
CREATE TRIGGER unused AFTER UPDATE OF version ON page EXECUTE FUNCTION trace_page();
UPDATE page SET body = 'i' WHERE id = 1;
--> UPDATE 1
DELETE FROM page WHERE id = 13;
--> DELETE 1
DELETE FROM page WHERE id = 13;
--> DELETE 0
EXECUTE fired;
--> what text
--> each_row DELETE 13 51
--> each_row INSERT 4 1 t
--> each_row UPDATE 1 10 1 11 t
--> each_row UPDATE 3 50 13 51 t
--> each_row UPDATE 4 1 14 2 t
--> once DELETE
--> once DELETE
UPDATE page SET body = 'f' WHERE id = 2;
--> error 22003

-- A foreign key action counts as a trigger. Its AFTER triggers fire outside it.
CREATE TABLE depths (what text, depth int);
CREATE FUNCTION note_depth() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO depths VALUES (concat_ws(' ', TG_TABLE_NAME, TG_WHEN, TG_LEVEL), pg_trigger_depth()); RETURN coalesce(NEW, OLD); END $$;
CREATE TABLE trunk (id int PRIMARY KEY);
CREATE TABLE branch (id int PRIMARY KEY, trunk int REFERENCES trunk ON DELETE CASCADE);
CREATE TABLE leaf (branch int REFERENCES branch ON DELETE SET NULL);
CREATE TRIGGER a BEFORE DELETE ON branch FOR EACH ROW EXECUTE FUNCTION note_depth();
CREATE TRIGGER b BEFORE DELETE ON branch EXECUTE FUNCTION note_depth();
CREATE TRIGGER c AFTER DELETE ON branch FOR EACH ROW EXECUTE FUNCTION note_depth();
CREATE TRIGGER d AFTER DELETE ON branch FOR EACH ROW WHEN (pg_trigger_depth() = 0) EXECUTE FUNCTION note_depth();
CREATE TRIGGER a BEFORE UPDATE ON leaf FOR EACH ROW EXECUTE FUNCTION note_depth();
INSERT INTO trunk VALUES (1); INSERT INTO branch VALUES (1, 1); INSERT INTO leaf VALUES (1);
--> INSERT 0 1
DELETE FROM trunk;
--> DELETE 1
SELECT * FROM depths;
--> what text | depth integer
--> branch AFTER ROW | 1
--> branch BEFORE ROW | 2
--> branch BEFORE STATEMENT | 2
--> leaf BEFORE ROW | 2

-- An assigned value must fit its domain, even if a trigger replaces it or skips the row.
CREATE DOMAIN quantity AS int NOT NULL CHECK (VALUE > 0);
CREATE TABLE bins (id int PRIMARY KEY, qty quantity, note text);
INSERT INTO bins VALUES (1, 1);
--> INSERT 0 1
CREATE FUNCTION keep_qty() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.qty := OLD.qty; RETURN NEW; END $$;
CREATE TRIGGER t BEFORE UPDATE ON bins FOR EACH ROW EXECUTE FUNCTION keep_qty();
UPDATE bins SET qty = -1;
--> error 23514
UPDATE bins SET qty = -1 WHERE id = 2;
--> UPDATE 0
UPDATE bins SET qty = 5 RETURNING qty;
--> qty integer
--> 1
INSERT INTO bins VALUES (1, 1) ON CONFLICT (id) DO UPDATE SET qty = NULL;
--> error 23502
CREATE OR REPLACE FUNCTION keep_qty() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN NULL; END $$;
CREATE TRIGGER u BEFORE INSERT ON bins FOR EACH ROW EXECUTE FUNCTION keep_qty();
INSERT INTO bins VALUES (2, -1);
--> error 23514
ALTER DOMAIN quantity ADD CHECK (VALUE > 5) NOT VALID;
UPDATE bins SET note = 'not assigned';
--> UPDATE 0
