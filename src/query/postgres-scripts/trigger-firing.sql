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
UPDATE item SET qty = DEFAULT WHERE id = 2;
DELETE FROM item WHERE id = 9;
EXECUTE fired;
INSERT INTO item VALUES (1, 1), (3, 3), (2, 2) ON CONFLICT (id) DO UPDATE SET qty = excluded.qty WHERE item.id = 1 RETURNING *;
EXECUTE fired;
ALTER TABLE item DISABLE TRIGGER before_row;
INSERT INTO item VALUES (1, 8), (4, 4) ON CONFLICT (id) DO UPDATE SET qty = excluded.qty;
INSERT INTO item VALUES (1, 8) ON CONFLICT DO NOTHING;
EXECUTE fired;
WITH a AS (INSERT INTO item VALUES (5)), d AS (DELETE FROM item WHERE id = 4 RETURNING id) INSERT INTO item SELECT id + 2 FROM d;
TRUNCATE item;
EXECUTE fired;

-- BEFORE triggers chain in the order of their names, and constraints see the result.
CREATE TABLE stock (id int PRIMARY KEY, qty int NOT NULL CHECK (qty < 50), note text, ratio int GENERATED ALWAYS AS (100 / qty) STORED);
CREATE FUNCTION add_to_qty() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.qty := coalesce(NEW.qty, 0) + TG_ARGV[0]::int; RETURN NEW; END $$;
CREATE TRIGGER b BEFORE INSERT OR UPDATE OF qty ON stock FOR EACH ROW WHEN (NEW.qty = 13) EXECUTE FUNCTION skip_row();
CREATE TRIGGER a BEFORE INSERT OR UPDATE OF qty ON stock FOR EACH ROW EXECUTE FUNCTION add_to_qty(10);
CREATE TRIGGER changed AFTER UPDATE ON stock FOR EACH ROW WHEN (OLD.* IS DISTINCT FROM NEW.*) EXECUTE FUNCTION trace();
INSERT INTO stock VALUES (1, NULL), (2, 3), (3, 0) RETURNING *;
INSERT INTO stock VALUES (4, 45);
UPDATE stock SET note = CASE id WHEN 1 THEN 'x' END;
UPDATE stock SET qty = 4 - v.id FROM (VALUES (1), (3)) v (id) WHERE v.id = stock.id RETURNING stock.*, v.id;
INSERT INTO stock VALUES (1, 1) ON CONFLICT (id) DO UPDATE SET qty = excluded.qty RETURNING qty;
EXECUTE fired;

-- A BEFORE trigger or a volatile function sees the earlier rows of its statement.
CREATE TABLE seat (id int PRIMARY KEY, earlier bigint);
CREATE FUNCTION seats() RETURNS bigint LANGUAGE plpgsql AS $$ BEGIN RETURN (SELECT count(*) FROM seat); END $$;
INSERT INTO seat SELECT n, seats() FROM generate_series(1, 3) n RETURNING *, seats();
INSERT INTO seat VALUES (4, seats()), (5, seats()) RETURNING *;
CREATE FUNCTION count_seats() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.earlier := seats(); RETURN NEW; END $$;
CREATE TRIGGER counted BEFORE INSERT ON seat FOR EACH ROW EXECUTE FUNCTION count_seats();
INSERT INTO seat VALUES (6), (7) RETURNING *;
CREATE FUNCTION drop_next() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN DELETE FROM seat WHERE id = OLD.id + TG_ARGV[0]::int; RETURN NEW; END $$;
CREATE TRIGGER drops BEFORE UPDATE ON seat FOR EACH ROW EXECUTE FUNCTION drop_next(1);
UPDATE seat SET earlier = 0;
CREATE OR REPLACE TRIGGER drops BEFORE UPDATE ON seat FOR EACH ROW EXECUTE FUNCTION drop_next(0);
UPDATE seat SET earlier = 0 WHERE id = 1;
CREATE OR REPLACE TRIGGER drops AFTER DELETE ON seat FOR EACH ROW WHEN (pg_trigger_depth() < 2 AND seats() > 0) EXECUTE FUNCTION drop_next(1);
DELETE FROM seat WHERE id = 1;
SELECT array_agg(id ORDER BY id), pg_trigger_depth() FROM seat;

-- Foreign key actions fire triggers, also through a table that has none.
CREATE TABLE team (id int PRIMARY KEY);
CREATE TABLE member (id int PRIMARY KEY REFERENCES team ON DELETE CASCADE ON UPDATE CASCADE);
CREATE TABLE task (id int PRIMARY KEY, member int DEFAULT 3 REFERENCES member ON DELETE SET DEFAULT ON UPDATE CASCADE, parent int REFERENCES task ON DELETE CASCADE);
INSERT INTO team VALUES (1), (2), (3), (4);
INSERT INTO member SELECT id FROM team;
INSERT INTO task VALUES (10, 1, NULL), (11, 2, 10), (12, 3, 11);
CREATE TRIGGER before_all BEFORE UPDATE OR DELETE OR TRUNCATE ON task EXECUTE FUNCTION trace();
CREATE TRIGGER before_row BEFORE UPDATE OF member OR DELETE ON task FOR EACH ROW EXECUTE FUNCTION trace();
CREATE TRIGGER after_row AFTER UPDATE OR DELETE ON task FOR EACH ROW EXECUTE FUNCTION trace();
CREATE TRIGGER after_all AFTER UPDATE OR DELETE ON task EXECUTE FUNCTION trace();
UPDATE team SET id = 7 WHERE id = 1;
DELETE FROM team WHERE id = 2;
DELETE FROM team WHERE id = 3;
DELETE FROM team WHERE id = 4;
UPDATE task SET member = 99 WHERE id = 10;
EXECUTE fired;
DELETE FROM task WHERE id = 10;
TRUNCATE team CASCADE;
EXECUTE fired;

-- A trigger that only assigns a column runs in the write plan, with the same results.
CREATE TABLE page (id int PRIMARY KEY, body text, version smallint DEFAULT 1, updated timestamptz);
CREATE FUNCTION touch() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.updated = now(); RETURN NEW; END $$;
CREATE FUNCTION next_version() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.version := OLD.version + 1; RETURN NEW; END $$;
CREATE TRIGGER touch BEFORE UPDATE ON page FOR EACH ROW EXECUTE FUNCTION touch();
CREATE TRIGGER next_version BEFORE UPDATE OF body ON page FOR EACH ROW EXECUTE FUNCTION next_version();
INSERT INTO page VALUES (1, 'a', 1), (2, 'b', 32767);
UPDATE page SET body = 'c', version = 9, updated = '2000-01-01' WHERE id = 1 RETURNING version, updated = now();
UPDATE page SET version = 9 WHERE body = 'c' RETURNING version, updated = now();
INSERT INTO page VALUES (1, 'd', 50), (3, 'e', 50) ON CONFLICT (id) DO UPDATE SET body = excluded.body RETURNING version, updated = now();
UPDATE page SET body = 'f', version = 1 / (id - 1) WHERE id = 1;
UPDATE page SET body = 'f', updated = 'never' WHERE id = 1;
UPDATE page SET body = 'f' WHERE id = 2;
