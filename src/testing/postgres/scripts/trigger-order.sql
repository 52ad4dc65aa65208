-- An AFTER trigger whose name sorts before those of foreign keys still sees the rows that an action is about to change.
CREATE TABLE parent (id int PRIMARY KEY);
CREATE TABLE child (id int PRIMARY KEY, parent int REFERENCES parent ON DELETE CASCADE ON UPDATE SET NULL);
CREATE TABLE toy (child int REFERENCES child ON DELETE CASCADE);
CREATE TABLE seen (n serial, what text);
CREATE FUNCTION see() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
  INSERT INTO seen (what) SELECT format('%s %s %s: %s children, %s toys', TG_NAME, TG_OP, OLD.id,
    (SELECT count(*) FROM child WHERE parent = OLD.id), (SELECT count(*) FROM toy WHERE child = OLD.id)); RETURN NULL; END $$;
CREATE TRIGGER "Archive" AFTER DELETE OR UPDATE ON parent FOR EACH ROW EXECUTE FUNCTION see();
CREATE TRIGGER "Tidy" AFTER DELETE OR UPDATE ON parent FOR EACH ROW EXECUTE FUNCTION see();
INSERT INTO parent SELECT generate_series(1, 5);
--> INSERT 0 5
INSERT INTO child SELECT id, id FROM parent;
--> INSERT 0 5
INSERT INTO toy SELECT id FROM child WHERE id > 1;
--> INSERT 0 4
DELETE FROM parent WHERE id = 1;
--> DELETE 1
UPDATE parent SET id = 20 WHERE id = 2;
--> UPDATE 1
SELECT what FROM seen ORDER BY n;
--> what text
--> Archive DELETE 1: 1 children, 0 toys
--> Tidy DELETE 1: 0 children, 0 toys
--> Archive UPDATE 2: 1 children, 1 toys
--> Tidy UPDATE 2: 0 children, 1 toys
TRUNCATE seen;
CREATE TRIGGER "0 child" AFTER DELETE ON child FOR EACH ROW EXECUTE FUNCTION see();
DROP TRIGGER "Tidy" ON parent;
DELETE FROM parent WHERE id IN (3, 4);
--> DELETE 2
SELECT what FROM seen;
--> what text
--> 0 child DELETE 3: 0 children, 1 toys
--> 0 child DELETE 4: 0 children, 1 toys
--> Archive DELETE 3: 1 children, 1 toys
--> Archive DELETE 4: 1 children, 1 toys
-- Such a trigger can save the children.
CREATE FUNCTION adopt() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN UPDATE child SET parent = 20 WHERE parent = OLD.id; RETURN NULL; END $$;
CREATE TRIGGER "Adopt" AFTER DELETE ON parent FOR EACH ROW EXECUTE FUNCTION adopt();
DELETE FROM parent WHERE id = 5;
--> DELETE 1
TABLE child;
--> id integer | parent integer
--> 2 | NULL
--> 5 | 20
-- TG_ARGV starts at 0 in the functions that it is passed to.
CREATE FUNCTION first_of(a text[]) RETURNS text LANGUAGE sql AS $$ SELECT a[0] $$;
CREATE FUNCTION bounds_of(a text[]) RETURNS text LANGUAGE plpgsql AS $$ BEGIN RETURN array_lower(a, 1) || first_of(a) || a[1]; END $$;
CREATE FUNCTION pass() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO seen (what) VALUES (first_of(TG_ARGV)), (bounds_of(TG_ARGV)); RETURN NULL; END $$;
CREATE TRIGGER pass AFTER INSERT ON toy FOR EACH ROW EXECUTE FUNCTION pass('x', 'y');
TRUNCATE seen;
INSERT INTO toy VALUES (5);
--> INSERT 0 1
SELECT what FROM seen ORDER BY n;
--> what text
--> x
--> 0xy
SELECT first_of('{x,y}') AS a, array_lower('{x}'::text[], 1) AS b;
--> a text | b integer
--> NULL | 1
-- A parameter that is assigned another array takes that array's bounds.
CREATE FUNCTION shifted(a text[]) RETURNS text LANGUAGE plpgsql AS $$ DECLARE given text[] := a; s text; BEGIN a := a[1:]; s := a[1]; a := ARRAY['p', 'q']; s := s || a[1]; a := given; RETURN s || a[0]; END $$;
CREATE OR REPLACE FUNCTION pass() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO seen (what) VALUES (shifted(TG_ARGV)); RETURN NULL; END $$;
TRUNCATE seen;
INSERT INTO toy VALUES (5);
--> INSERT 0 1
SELECT what FROM seen;
--> what text
--> ypx
-- Arrays with different lower bounds are never equal in PostgreSQL.
CREATE OR REPLACE FUNCTION shifted(a text[]) RETURNS text LANGUAGE sql AS $$ SELECT (a[0:] = ARRAY['x', 'y'])::text $$;
INSERT INTO toy VALUES (5);
--> INSERT 0 1
SELECT what FROM seen;
--> what text
--> true
--> ypx
CREATE OR REPLACE FUNCTION shifted(a text[]) RETURNS text LANGUAGE sql AS $$ SELECT (a = ARRAY['x', 'y'])::text $$;
INSERT INTO toy VALUES (5);
--> refused
