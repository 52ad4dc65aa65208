/** A schema with routines, triggers, policies, materialized views, types and partitions, for dumps and copies. */

/** PostgreSQL accepts it too. Several objects use one that is younger, or that is not on the default search path. */
export const FIXTURE_CODE = `CREATE SCHEMA code;
  SET search_path = code;
  CREATE TYPE state AS ENUM ('open', 'done');
  CREATE DOMAIN effort AS integer DEFAULT 1 CHECK (VALUE > 0);
  CREATE FUNCTION open_tasks() RETURNS bigint LANGUAGE sql AS 'SELECT 0';
  CREATE TABLE tasks (id integer PRIMARY KEY, hours effort, state state DEFAULT 'open');
  CREATE TABLE history (line text PRIMARY KEY);
  CREATE TABLE quotas (id integer PRIMARY KEY, task integer UNIQUE NULLS NOT DISTINCT);
  CREATE UNIQUE INDEX ON quotas (task DESC) NULLS NOT DISTINCT WHERE id > 0;
  INSERT INTO quotas VALUES (1, NULL);
  CREATE TABLE ranks (task integer PRIMARY KEY, rank integer UNIQUE DEFERRABLE INITIALLY DEFERRED);
  INSERT INTO ranks VALUES (1, 1), (2, 2);
  INSERT INTO tasks VALUES (1, 2);
  ALTER DOMAIN effort ADD CONSTRAINT short CHECK (VALUE < 9) NOT VALID;
  CREATE FUNCTION label(t text) RETURNS text IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN code.trimmed(t); END';
  CREATE FUNCTION trimmed(t text) RETURNS text IMMUTABLE RETURN btrim(t);
  CREATE DOMAIN tag AS text CHECK (label(VALUE) ~ '^[a-z]');
  CREATE FUNCTION last_task() RETURNS integer STABLE RETURN (SELECT max(id) FROM tasks);
  CREATE TABLE tags (name tag PRIMARY KEY DEFAULT label('new'), short text GENERATED ALWAYS AS (label(name)) STORED,
    task integer DEFAULT last_task(), added date CHECK (added <= CURRENT_DATE));
  CREATE UNIQUE INDEX ON tags (label(name)) WHERE name !~ 'x';
  INSERT INTO tags VALUES (' new');
  CREATE TYPE ranked AS (rank bigint, task tasks);
  CREATE FUNCTION days(hours integer) RETURNS numeric IMMUTABLE STRICT RETURN round(hours / 8.0, 2);
  CREATE FUNCTION days(task tasks) RETURNS numeric LANGUAGE sql AS 'SELECT code.days(task.hours)';
  CREATE FUNCTION ranking(wanted state = 'open'::state, minimum numeric = days(1)) RETURNS SETOF ranked
    LANGUAGE sql STABLE ROWS 5 SECURITY DEFINER SET search_path = code, public
    AS 'SELECT rank() OVER (ORDER BY hours), t FROM tasks t WHERE state = wanted AND days(t) >= minimum';
  CREATE VIEW agenda AS SELECT r.rank, days(r.task) AS days FROM ranking() r;
  CREATE OR REPLACE FUNCTION open_tasks() RETURNS bigint LANGUAGE sql AS 'SELECT count(*) FROM code.agenda';
  CREATE FUNCTION sizes(a agenda[], t tasks[], e effort) RETURNS SETOF agenda LANGUAGE sql AS 'SELECT unnest(a)';
  CREATE PROCEDURE add_task(id integer) LANGUAGE sql AS $$ INSERT INTO code.tasks VALUES (id);
    INSERT INTO code.tags DEFAULT VALUES ON CONFLICT (code.label(name)) WHERE name !~ 'x' DO NOTHING $$;
  CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $body$
    DECLARE unused code.history.line%TYPE; task code.tasks%ROWTYPE := NEW;
    BEGIN INSERT INTO code.history VALUES (TG_ARGV[0] || $$; $$ || task.id); RETURN NULL; END $body$;
  CREATE TRIGGER noted AFTER INSERT OR UPDATE OF state ON tasks FOR EACH ROW WHEN (days(NEW.id) > 0)
    EXECUTE FUNCTION note('it''s new');
  CREATE TRIGGER paused AFTER INSERT ON tasks FOR EACH ROW EXECUTE FUNCTION note('paused');
  ALTER TABLE tasks DISABLE TRIGGER paused;
  COMMENT ON FUNCTION days(tasks) IS 'an overload';
  COMMENT ON TRIGGER noted ON tasks IS 'a trigger';
  ALTER TABLE tasks ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
  CREATE POLICY listed ON tasks USING (state = 'open' OR EXISTS (SELECT FROM history h WHERE h.line = label(id::text)));
  CREATE POLICY short ON tasks AS RESTRICTIVE FOR UPDATE WITH CHECK (days(hours) < (SELECT max(days) FROM agenda));
  COMMENT ON POLICY listed ON tasks IS 'a policy';
  CREATE SCHEMA extensions;
  CREATE EXTENSION pg_trgm SCHEMA extensions;
  CREATE EXTENSION pgcrypto SCHEMA extensions;
  SET search_path = code, extensions;
  CREATE FUNCTION fingerprint(line text) RETURNS bytea IMMUTABLE RETURN digest(line, 'sha1');
  CREATE TABLE keys (name text CHECK (similarity(name, 'root') < 1), secret bytea DEFAULT gen_random_bytes(8));
  CREATE VIEW news AS SELECT line FROM history WHERE line % 'new';
  CREATE INDEX ON history USING gin (line gin_trgm_ops, (ARRAY[line])) WITH (fastupdate = off);
  CREATE MATERIALIZED VIEW planned AS SELECT sum(days) AS days FROM agenda;
  CREATE MATERIALIZED VIEW summary (line) AS SELECT label(' plan ') || count(*) FROM planned WITH NO DATA;
  CREATE UNIQUE INDEX ON summary (line);
  REFRESH MATERIALIZED VIEW summary;
  CREATE MATERIALIZED VIEW unfilled AS SELECT id / 0 AS n FROM tasks WITH NO DATA;
  COMMENT ON MATERIALIZED VIEW summary IS 'a materialized view';
  CREATE TABLE shifts (state state, hours integer CHECK (hours > 0), line text REFERENCES history,
    PRIMARY KEY (state, hours)) PARTITION BY LIST (state);
  CREATE INDEX ON shifts (hours DESC);
  CREATE TABLE open_shifts PARTITION OF shifts FOR VALUES IN ('open');
  CREATE TABLE other_shifts PARTITION OF shifts DEFAULT;
  INSERT INTO shifts VALUES ('open', 1), ('done', 2);
  CREATE VIEW short_tasks WITH (security_barrier = on) AS SELECT id, hours FROM tasks WHERE hours < 4 WITH CHECK OPTION;
  ALTER VIEW short_tasks ALTER COLUMN id SET DEFAULT last_task() + 1;
  CREATE TABLE desks (room text, seat integer, EXCLUDE (label(room) WITH =,
    coalesce(seat, -1) WITH =) WHERE (room <> ''));
  CREATE UNLOGGED TABLE drafts (id integer PRIMARY KEY WITH (fillfactor = 80), body text) WITH (fillfactor = 70);
  CREATE INDEX drafts_by_body ON drafts (body) WITH (deduplicate_items = off);
  ALTER TABLE drafts CLUSTER ON drafts_by_body, REPLICA IDENTITY USING INDEX drafts_pkey,
    ALTER body SET STATISTICS 5, ALTER body SET STORAGE EXTERNAL, ALTER body SET (n_distinct = -1);
  CREATE TABLE blobs (name text, size bigint, PRIMARY KEY (name, size)) PARTITION BY HASH (name, size);
  CREATE TABLE blobs_0 PARTITION OF blobs FOR VALUES WITH (MODULUS 2, REMAINDER 0);
  CREATE TABLE blobs_1 PARTITION OF blobs FOR VALUES WITH (MODULUS 2, REMAINDER 1);
  INSERT INTO blobs SELECT 'blob ' || n, n FROM generate_series(1, 9) n;
  CREATE FUNCTION counted() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM count(*) FROM added; RETURN NULL; END';
  CREATE FUNCTION passed() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
  CREATE TRIGGER counted AFTER INSERT ON shifts REFERENCING NEW TABLE AS added EXECUTE FUNCTION counted();
  CREATE CONSTRAINT TRIGGER passed AFTER INSERT ON shifts INITIALLY DEFERRED FOR EACH ROW WHEN (NEW.hours > 1)
    EXECUTE FUNCTION passed();
  ALTER TABLE open_shifts DISABLE TRIGGER passed;
  CREATE FUNCTION joined(text[]) RETURNS text RETURN array_to_string($1, '+');
  CREATE AGGREGATE listed(text) (SFUNC = array_append, STYPE = text[], INITCOND = '{all}', FINALFUNC = joined);
  CREATE VIEW listing AS SELECT listed(hours::text ORDER BY hours) AS line FROM shifts;
  CREATE EXTENSION unaccent SCHEMA extensions;
  CREATE TEXT SEARCH CONFIGURATION plain (COPY = english);
  ALTER TEXT SEARCH CONFIGURATION plain ALTER MAPPING FOR word WITH unaccent, simple;
  COMMENT ON TEXT SEARCH CONFIGURATION plain IS 'a configuration';
  CREATE TABLE notes (body text PRIMARY KEY, words tsvector GENERATED ALWAYS AS (to_tsvector('plain', body)) STORED);
  CREATE INDEX ON notes USING gin (to_tsvector('plain', body));
  INSERT INTO notes VALUES ('tasks');
  CREATE VIEW newest AS SELECT max(line) AS line FROM history;
  CREATE FUNCTION add_line() RETURNS trigger LANGUAGE plpgsql AS $$ DECLARE added code.newest := NEW;
    BEGIN INSERT INTO code.history VALUES (added.line); RETURN NEW; END $$;
  CREATE TRIGGER adds INSTEAD OF INSERT ON newest FOR EACH ROW EXECUTE FUNCTION add_line();
  COMMENT ON TRIGGER adds ON newest IS 'a trigger on a view';
  CREATE PUBLICATION "Some" FOR TABLE notes, shifts, TABLES IN SCHEMA extensions WITH (publish = 'insert, truncate');
  COMMENT ON PUBLICATION "Some" IS 'a publication';
  RESET search_path`

/** It uses every object, and can run once. Its answer also shows that loading the rows has fired no trigger. */
export const FIXTURE_CODE_USE = `CALL code.add_task(2);
  DO $$ BEGIN INSERT INTO code.shifts VALUES ('done', 2), ('done', 4) ON CONFLICT (state, hours) DO NOTHING; END $$;
  SELECT concat_ws(' / ', code.open_tasks(),
    (SELECT sum(days) FROM code.sizes(ARRAY(SELECT a FROM code.agenda a), '{}', 1)), string_agg(line, ','),
    (SELECT short FROM code.tags), (SELECT line FROM code.summary), (SELECT sum(hours) FROM code.shifts),
    (SELECT line FROM code.listing), (SELECT words || to_tsvector('code.plain', 'é') FROM code.notes))
  FROM code.history`
export const FIXTURE_CODE_ANSWER = "2 / 0.38 / it's new; 2 / new / plan1 / 7 / all+1+2+4 / 'e':2 'task':1"
