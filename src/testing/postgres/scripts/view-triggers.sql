-- INSTEAD OF triggers, and the statement triggers of views.
CREATE DOMAIN amount AS int CHECK (VALUE >= 0);
CREATE TABLE owner (id int PRIMARY KEY, name varchar(5));
CREATE TABLE pet (id serial PRIMARY KEY, owner int REFERENCES owner, name text, age amount);
CREATE TABLE log (at serial, line text);
INSERT INTO owner VALUES (1, 'ann'), (2, 'bob');
--> INSERT 0 2
CREATE VIEW pets AS SELECT p.id, p.name, o.name AS owner, age FROM pet p JOIN owner o ON o.id = p.owner ORDER BY p.id;
CREATE FUNCTION write_pet() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$ BEGIN IF NEW.name = 'skip' THEN RETURN NULL; ELSIF TG_OP = 'INSERT' THEN INSERT INTO public.pet (owner, name, age) SELECT id, NEW.name, NEW.age FROM public.owner WHERE name = NEW.owner RETURNING id INTO NEW.id; ELSIF TG_OP = 'UPDATE' THEN UPDATE public.pet SET name = NEW.name, age = NEW.age WHERE id = OLD.id; ELSE DELETE FROM public.pet WHERE id = OLD.id; RETURN OLD; END IF; RETURN NEW; END $$;
CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$ BEGIN INSERT INTO public.log (line) VALUES (concat_ws(' ', TG_TABLE_NAME, TG_WHEN, TG_LEVEL, TG_OP, OLD, NEW)); RETURN coalesce(NEW, OLD); END $$;
INSERT INTO pets (name) VALUES ('rex');
--> error 55000
CREATE TRIGGER writes INSTEAD OF INSERT OR UPDATE OR DELETE ON pets FOR EACH ROW EXECUTE FUNCTION write_pet();
CREATE TRIGGER wrote INSTEAD OF UPDATE ON pets FOR EACH ROW EXECUTE FUNCTION note();
CREATE TRIGGER early BEFORE UPDATE OF name OR DELETE ON pets EXECUTE FUNCTION note();
CREATE TRIGGER late AFTER INSERT OR UPDATE ON pets EXECUTE FUNCTION note();
ALTER VIEW pets ALTER owner SET DEFAULT 'ann';
INSERT INTO pets (name, age) VALUES ('rex', 3), ('skip', 1), ('tom', DEFAULT) RETURNING *;
--> id integer | name text | owner character varying(5) | age integer
--> 1 | rex | ann | 3
--> 2 | tom | ann | NULL
INSERT INTO pets (name, owner) SELECT name || '2', 'bob' FROM pets;
--> INSERT 0 2
INSERT INTO pets (name) VALUES ('skip') ON CONFLICT DO NOTHING;
--> INSERT 0 0
INSERT INTO pets (name) VALUES ('x') ON CONFLICT (id) DO NOTHING;
--> error 42P10
INSERT INTO pets (name, age) VALUES ('skip', -1);
--> error 23514
INSERT INTO pets (name, owner) VALUES ('skip', 'too long');
--> error 22001
UPDATE pets SET age = coalesce(age, 0) + 1 WHERE owner = 'ann' RETURNING pets;
--> pets user-defined
--> (1,rex,ann,4)
--> (2,tom,ann,1)
UPDATE pets p SET (name, age) = (SELECT upper(p.name), 9) FROM owner o WHERE o.name = p.owner AND o.id = 2 AND p.id = 3 RETURNING p.*, o.id;
--> id integer | name text | owner character varying(5) | age integer | id integer
--> 3 | REX2 | bob | 9 | 2
UPDATE pets SET name = 'skip' WHERE id = 1;
--> UPDATE 0
WITH gone AS (DELETE FROM pets WHERE id = 4 RETURNING name) SELECT * FROM gone;
--> name text
--> tom2
DELETE FROM pets WHERE false;
--> DELETE 0
SELECT line FROM log ORDER BY at;
--> line text
--> pets AFTER STATEMENT INSERT
--> pets AFTER STATEMENT INSERT
--> pets AFTER STATEMENT INSERT
--> pets INSTEAD OF ROW UPDATE (1,rex,ann,3) (1,rex,ann,4)
--> pets INSTEAD OF ROW UPDATE (2,tom,ann,) (2,tom,ann,1)
--> pets AFTER STATEMENT UPDATE
--> pets BEFORE STATEMENT UPDATE
--> pets INSTEAD OF ROW UPDATE (3,rex2,bob,) (3,REX2,bob,9)
--> pets AFTER STATEMENT UPDATE
--> pets BEFORE STATEMENT UPDATE
--> pets AFTER STATEMENT UPDATE
--> pets BEFORE STATEMENT DELETE
--> pets BEFORE STATEMENT DELETE
BEGIN;
DELETE FROM pets;
--> DELETE 3
ROLLBACK;
UPDATE pets SET age = 6 / (id - 2) + 9;
--> error 22012
TABLE pet;
--> id integer | owner integer | name text | age integer
--> 1 | 1 | rex | 4
--> 2 | 1 | tom | 1
--> 3 | 2 | REX2 | 9

-- A simple view passes its writes on to the triggers.
CREATE VIEW anns WITH (security_barrier) AS SELECT name AS called, age FROM pets WHERE owner = 'ann' AND name <> 'no' WITH CHECK OPTION;
INSERT INTO anns VALUES ('kit', 1) RETURNING *;
--> called text | age integer
--> kit | 1
INSERT INTO anns VALUES ('no', 1);
--> error 44000
UPDATE anns SET age = age + 1 WHERE age > 1 RETURNING *;
--> called text | age integer
--> rex | 5
CREATE ROLE vt_user;
DO $$ BEGIN EXECUTE format('GRANT CONNECT ON DATABASE %I TO PUBLIC', current_database()); END $$;
GRANT UPDATE ON pets TO vt_user;
GRANT DELETE ON anns TO vt_user;
SET ROLE vt_user;
UPDATE pets SET age = 2;
--> UPDATE 4
UPDATE pets SET age = 2 RETURNING name;
--> error 42501
DELETE FROM pets;
--> error 42501
DELETE FROM anns;
--> DELETE 3
CREATE TRIGGER own INSTEAD OF INSERT ON pets FOR EACH ROW EXECUTE FUNCTION note();
--> error 42501
RESET ROLE;
GRANT TRIGGER ON pets TO vt_user;
GRANT EXECUTE ON FUNCTION note TO vt_user;
SET ROLE vt_user;
CREATE TRIGGER own INSTEAD OF INSERT ON pets FOR EACH ROW EXECUTE FUNCTION note();
DROP TRIGGER writes ON pets;
--> error 42501
RESET ROLE;
DROP TRIGGER own ON pets;
DROP OWNED BY vt_user;
DROP ROLE vt_user;
TABLE pet;
--> id integer | owner integer | name text | age integer
--> 3 | 2 | REX2 | 2

-- Definitions and catalogs.
CREATE TRIGGER t INSTEAD OF INSERT ON pet FOR EACH ROW EXECUTE FUNCTION note();
--> error 42809
CREATE TRIGGER t INSTEAD OF INSERT ON pets EXECUTE FUNCTION note();
--> error 0A000
CREATE TRIGGER t INSTEAD OF UPDATE OF name ON pets FOR EACH ROW EXECUTE FUNCTION note();
--> error 0A000
CREATE TRIGGER t INSTEAD OF INSERT ON pets FOR EACH ROW WHEN (true) EXECUTE FUNCTION note();
--> error 0A000
CREATE TRIGGER t BEFORE INSERT ON pets FOR EACH ROW EXECUTE FUNCTION note();
--> error 42809
CREATE TRIGGER t BEFORE TRUNCATE ON pets EXECUTE FUNCTION note();
--> error 42809
ALTER TABLE pets DISABLE TRIGGER writes;
--> error 42809
ALTER TRIGGER wrote ON pets RENAME TO written;
COMMENT ON TRIGGER written ON pets IS 'noted';
DROP TRIGGER IF EXISTS missing ON pets;
CREATE OR REPLACE VIEW pets AS SELECT p.id, p.name, o.name AS owner, age, 1 AS one FROM pet p JOIN owner o ON o.id = p.owner;
SELECT tgname, tgtype, pg_get_triggerdef(oid), obj_description(oid, 'pg_trigger') FROM pg_trigger WHERE NOT tgisinternal;
--> tgname name | tgtype smallint | pg_get_triggerdef text | obj_description text
--> early | 26 | CREATE TRIGGER early BEFORE DELETE OR UPDATE OF name ON public.pets FOR EACH STATEMENT EXECUTE FUNCTION note() | NULL
--> late | 20 | CREATE TRIGGER late AFTER INSERT OR UPDATE ON public.pets FOR EACH STATEMENT EXECUTE FUNCTION note() | NULL
--> writes | 93 | CREATE TRIGGER writes INSTEAD OF INSERT OR DELETE OR UPDATE ON public.pets FOR EACH ROW EXECUTE FUNCTION write_pet() | NULL
--> written | 81 | CREATE TRIGGER written INSTEAD OF UPDATE ON public.pets FOR EACH ROW EXECUTE FUNCTION note() | noted
SELECT trigger_name, event_manipulation, action_timing FROM information_schema.triggers;
--> trigger_name name | event_manipulation character varying | action_timing character varying
--> early | DELETE | BEFORE
--> early | UPDATE | BEFORE
--> late | INSERT | AFTER
--> late | UPDATE | AFTER
--> writes | DELETE | INSTEAD OF
--> writes | INSERT | INSTEAD OF
--> writes | UPDATE | INSTEAD OF
--> written | UPDATE | INSTEAD OF
SELECT relname, relhastriggers, pg_relation_is_updatable(oid, true), pg_relation_is_updatable(oid, false), pg_column_is_updatable(oid, 1::smallint, true) FROM pg_class WHERE relname IN ('pets', 'anns');
--> relname name | relhastriggers boolean | pg_relation_is_updatable integer | pg_relation_is_updatable integer | pg_column_is_updatable boolean
--> anns | f | 28 | 0 | t
--> pets | t | 28 | 0 | t
SELECT table_name, is_updatable, is_trigger_updatable, is_trigger_deletable, is_trigger_insertable_into FROM information_schema.views WHERE table_schema = 'public';
--> table_name name | is_updatable character varying(3) | is_trigger_updatable character varying(3) | is_trigger_deletable character varying(3) | is_trigger_insertable_into character varying(3)
--> anns | NO | NO | NO | NO
--> pets | NO | YES | YES | YES
DROP FUNCTION write_pet;
--> error 2BP01
DROP FUNCTION write_pet CASCADE;
DELETE FROM pets;
--> error 55000
UPDATE pets SET one = 2 RETURNING *;
--> id integer | name text | owner character varying(5) | age integer | one integer
--> 3 | REX2 | bob | 2 | 2
DROP VIEW pets CASCADE;
DROP FUNCTION note;
