/**
 * Steps of generated requests, for the test of retries (R13). In their texts, `#` stands for the position of the step.
 * The sequence `ids` starts at FIRST_ID, so that its values can be told from other numbers.
 */

export const FIRST_ID = 7_000_000

export const RETRY_SCHEMA = `
  CREATE ROLE clerk; CREATE SCHEMA other;
  CREATE SEQUENCE ids START ${FIRST_ID}; CREATE SEQUENCE mark;
  CREATE TABLE item (id bigint PRIMARY KEY DEFAULT nextval('ids'), n int, note text);
  CREATE TABLE log (step int, state text); CREATE TABLE other.log (step int, state text);
  CREATE TABLE gate (step int PRIMARY KEY, n int); CREATE TABLE fence (n int); CREATE TABLE outage (state text);
  CREATE TABLE watched (n int);
  CREATE TOPIC feed; ALTER TOPIC feed ADD SOURCE watched ON INSERT;
  CREATE FUNCTION remember() RETURNS trigger LANGUAGE plpgsql
    AS $$ BEGIN PERFORM set_config('app.value', 'trigger ' || NEW.n, false); RETURN NEW; END $$;
  CREATE TRIGGER remember BEFORE INSERT ON watched FOR EACH ROW EXECUTE FUNCTION remember();
  CREATE FUNCTION add_item(n int) RETURNS bigint LANGUAGE sql
    AS $$ SELECT set_config('app.value', 'function ' || n, false);
      INSERT INTO public.item (n) VALUES (n) RETURNING id $$;
  CREATE PROCEDURE move_on(n int) LANGUAGE plpgsql
    AS $$ BEGIN SET timezone = 'Asia/Tokyo'; PERFORM setval('public.mark', n * 1000); END $$;
  CREATE FUNCTION set_mark(n int) RETURNS bigint STABLE LANGUAGE sql AS $$ SELECT setval('public.mark', n * 1000) $$;
  CREATE FUNCTION last_id() RETURNS bigint STABLE LANGUAGE plpgsql
    AS $$ BEGIN RETURN currval('public.ids'); EXCEPTION WHEN object_not_in_prerequisite_state THEN RETURN 0; END $$;
  CREATE FUNCTION needs_luck(state text) RETURNS void LANGUAGE plpgsql AS $$ BEGIN
    IF state IN (TABLE public.outage) THEN RAISE 'not now' USING ERRCODE = state; END IF;
  END $$;
  GRANT CONNECT ON DATABASE kvorum TO clerk; GRANT ALL ON SCHEMA public, other TO clerk;
  GRANT ALL ON ALL TABLES IN SCHEMA public, other TO clerk; GRANT ALL ON ALL SEQUENCES IN SCHEMA public TO clerk`

export const RETRY_RESET = `
  DELETE FROM item; DELETE FROM log; DELETE FROM other.log; DELETE FROM gate; DELETE FROM watched;
  INSERT INTO gate SELECT g, 0 FROM generate_series(1, 9) g; INSERT INTO item VALUES (1, 0), (2, 0);
  DROP TABLE IF EXISTS made, copied; DROP VIEW IF EXISTS shown; DROP USER IF EXISTS visitor;
  ALTER TABLE fence DROP COLUMN IF EXISTS added; SELECT setval('mark', 1)`

export const RETRY_STATE = `
  TABLE log; TABLE other.log; TABLE item; TABLE gate; TABLE watched; TABLE fence;
  SELECT relname FROM pg_class WHERE relname IN ('made', 'copied', 'shown') ORDER BY 1;
  SELECT last_value / 1000 FROM mark`

/** It follows each step, and records all that the session has at that point. Its table depends on the search path. */
export const PROBE = `INSERT INTO log SELECT #, concat_ws(' ', current_user, current_setting('timezone'),
  coalesce(md5(current_setting('app.value', true)), 'unset'), public.last_id(),
  (SELECT count(*) FROM pg_locks WHERE locktype = 'advisory'))`

/** What another session runs to make a step fail for now, with `state`. A ROLLBACK ends the obstacle. */
export interface RetryObstacle {
  readonly text: string
  readonly state: string
}

export interface RetryStep {
  readonly text: string
  readonly obstacle?: RetryObstacle
}

const ROW_LOCK = { text: 'BEGIN; SELECT FROM gate WHERE step = # FOR UPDATE', state: '55P03' }
const TABLE_LOCK = { text: 'BEGIN; LOCK TABLE fence', state: '55P03' }

const PLAIN_STEPS = [
  "SET search_path = other, public; SET app.value = 'plain #'",
  'SET ROLE clerk; RESET ROLE',
  "SET TIME ZONE INTERVAL '2' HOUR; SHOW timezone",
  'USE other; SET search_path = other, public',
  'BEGIN; SET search_path = other, public; INSERT INTO item (n) VALUES (#); COMMIT',
  `BEGIN; SET ROLE clerk; UPDATE item SET n = n + 1; COMMIT; ${PROBE}; RESET ROLE`,
  "BEGIN; SET LOCAL app.value = 'local'; SET timezone = 'Europe/Paris'; COMMIT",
  "BEGIN; SET app.value = 'undone'; SELECT nextval('ids'); ROLLBACK",
  "SET timezone = 'Europe/Paris'; BEGIN; RESET ALL; COMMIT",
  "BEGIN; SET app.value = 'long answer'; SELECT repeat('x', 5000); COMMIT",
  "SELECT set_config('app.value', (SELECT count(*) FROM log)::text, false)",
  "SELECT length(set_config('app.value', repeat('x', 5000), false))",
  "INSERT INTO item (note) VALUES (set_config('app.value', 'in a write', false))",
  "INSERT INTO item (note) VALUES (set_config('app.value', 'in a long write', false)) RETURNING repeat(note, 500)",
  "DO $$ BEGIN SET app.value = 'block #'; INSERT INTO item (n) VALUES (#); END $$",
  'CALL move_on(#)',
  'SELECT add_item(#)',
  'INSERT INTO watched VALUES (#)',
  "SELECT setval('mark', # * 1000)",
  "SELECT setval('mark', # * 1000 + (SELECT count(*) FROM log))",
  "BEGIN; SELECT setval('mark', # * 1000); INSERT INTO item (n) VALUES (#); COMMIT",
  "BEGIN; SELECT setval('mark', # * 1000); ROLLBACK",
  "INSERT INTO item (n) SELECT setval('mark', # * 1000)",
  'SELECT set_mark(#)',
  "SELECT nextval('ids')",
  "SELECT nextval('ids'); BEGIN; DISCARD SEQUENCES; COMMIT",
  'INSERT INTO item (n) VALUES (#)',
  'INSERT INTO item (n) VALUES (#), (#) RETURNING id',
  "INSERT INTO item (id) SELECT nextval('ids') FROM generate_series(1, 3)",
  'BEGIN; INSERT INTO item (n) VALUES (#); UPDATE item SET n = n + 1; COMMIT',
  'BEGIN; INSERT INTO item (n) VALUES (#); UPDATE item SET n = 5 RETURNING n; ROLLBACK',
  "BEGIN; SET LOCAL app.value = ''; INSERT INTO item (n) VALUES (#); ROLLBACK",
  'UPDATE item SET n = n + 1 WHERE id = 1 RETURNING n',
  'DELETE FROM item WHERE id = (SELECT min(id) FROM item)',
  'MERGE INTO item USING (VALUES (1)) v (id) ON item.id = v.id WHEN MATCHED THEN UPDATE SET n = n + 1',
  'WITH added AS (INSERT INTO item (n) VALUES (#) RETURNING id) TABLE added',
  'SELECT pg_advisory_lock(#)',
  'BEGIN; SELECT pg_advisory_lock(#); INSERT INTO item (n) VALUES (#); COMMIT',
  'SELECT pg_advisory_lock(#); DO $$ BEGIN PERFORM pg_advisory_unlock(#); END $$',
  "NOTIFY channel; SELECT pg_notify('channel', '#')",
  'SELECT count(*) FROM item; ANALYZE item; DISCARD ALL',
  'CREATE TABLE public.made (n int); INSERT INTO made VALUES (#)',
  'CREATE TABLE public.copied AS TABLE item',
  "BEGIN; CREATE VIEW public.shown AS TABLE item; SET app.value = 'with a view'; COMMIT",
  'TRUNCATE watched',
  "CREATE USER visitor WITH PASSWORD 'long enough'",
  'CONSUME FROM feed FROM LATEST LIMIT 1',
]

export const RETRY_STEPS: readonly RetryStep[] = [
  ...PLAIN_STEPS.map((text) => ({ text })),
  { text: "SET lock_timeout = '1ms'; UPDATE gate SET n = n + 1 WHERE step = #", obstacle: ROW_LOCK },
  { text: 'SELECT n FROM gate WHERE step = # FOR UPDATE NOWAIT', obstacle: ROW_LOCK },
  { text: 'BEGIN; LOCK TABLE fence NOWAIT; INSERT INTO item (n) VALUES (#); COMMIT', obstacle: TABLE_LOCK },
  { text: "SET lock_timeout = '1ms'; ALTER TABLE fence ADD COLUMN added int", obstacle: TABLE_LOCK },
  ...['55006', '55P03', '57P03', '58030'].map((state) => ({
    text: `SELECT needs_luck('${state}')`,
    obstacle: { text: `INSERT INTO outage VALUES ('${state}')`, state },
  })),
]
