/**
 * Steps that together have every kind of statement, for the test of retries (R13). Where it can, a step goes on to
 * change or undo what a statement has done, so that running that statement again would fail or show in the state.
 */

import type { Dialect } from '../../sql/environment.ts'

export interface KindStep {
  readonly text: string
  /** The default is `postgres`. */
  readonly dialect?: Dialect
  /** It runs before the request, in `postgres`. */
  readonly setUp?: string
  /** The SQLSTATE with which a request refuses the last statement. */
  readonly refusal?: string
}

export const KINDS_SCHEMA = 'CREATE TABLE log (step int, state text)'

export const KINDS_STATE = `
  TABLE log; SELECT statements FROM system.definitions;
  SELECT action, target, details FROM system.audit_log ORDER BY 1, 2, 3;
  SELECT job_id, status FROM system.jobs; TABLE system.topic_offsets`

/** They follow each step, and record what it has left in the session. */
export const KIND_PROBES: Readonly<Record<Dialect, string>> = {
  postgres: `INSERT INTO public.log SELECT 1, concat_ws(' ', current_user, current_setting('timezone'),
    current_setting('search_path'), current_setting('app.value', true))`,
  classic: 'SHOW search_path; SHOW wide_statements; INSERT INTO "default".log VALUES (1, NULL)',
}

const TABLE = 'CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (1, 0), (2, 0)'
export const TOPIC = `CREATE TABLE t (id int PRIMARY KEY); CREATE TOPIC feed;
  ALTER TOPIC feed ADD SOURCE t ON INSERT WITH (payload = 'key'); INSERT INTO t VALUES (1), (2), (3)`
export const USER_TABLE =
  "CREATE USER ann WITH PASSWORD 'long enough'; CREATE USER TABLE own (id int PRIMARY KEY)"
const TO_LOG = 'INSERT INTO log SELECT id, n FROM t'

const DATA: readonly KindStep[] = [
  {
    setUp: TABLE,
    text: `INSERT INTO t VALUES (3, 0); UPDATE t SET n = n + 1; SELECT sum(n) FROM t; DELETE FROM t WHERE id = 3;
      MERGE INTO t USING (VALUES (1)) v (id) ON t.id = v.id WHEN MATCHED THEN UPDATE SET n = n + 1; ${TO_LOG}`,
  },
  {
    setUp: TABLE,
    text: `EXPLAIN (COSTS OFF) TABLE t; EXPLAIN (ANALYZE, COSTS OFF, TIMING OFF, SUMMARY OFF) UPDATE t SET n = n + 1; ${TO_LOG}`,
  },
  {
    setUp: USER_TABLE,
    text: "EXECUTE AS USER 'ann' (INSERT INTO own VALUES (1)); EXECUTE AS USER 'ann' (DELETE FROM own); DROP USER ann",
  },
  {
    text: `CREATE PROCEDURE p() LANGUAGE sql AS 'INSERT INTO log VALUES (2)'; CALL p(); DO 'BEGIN CALL p(); END';
      ALTER PROCEDURE p RENAME TO q; DROP PROCEDURE q`,
  },
  { setUp: TABLE, text: 'SUBSCRIBE TO t; DESCRIBE t; SHOW TABLES; CHECK TABLE t; DROP TABLE t' },
]

const SESSION: readonly KindStep[] = [
  {
    setUp: TABLE,
    text: `BEGIN; LOCK t; SET CONSTRAINTS ALL DEFERRED; UPDATE t SET n = n + 1; COMMIT;
      BEGIN; DELETE FROM t; ROLLBACK; ${TO_LOG}`,
  },
  { text: "SET app.value = 'set'; SHOW app.value; RESET app.value; SET TIME ZONE INTERVAL '2' HOUR" },
  { text: "SET app.value = 'set'; RESET ALL; SHOW ALL" },
  { text: "SET app.value = 'set'; DISCARD ALL; DISCARD PLANS; DISCARD SEQUENCES; DISCARD TEMP" },
  { setUp: TABLE, text: 'VACUUM t; ANALYZE t; TRUNCATE t; ALTER EXTENSION plpgsql UPDATE' },
  { text: 'NOTIFY channel; UNLISTEN *; CLOSE ALL; DEALLOCATE ALL' },
  { setUp: 'CREATE SCHEMA app', text: 'USE app' },
  { dialect: 'classic', setUp: 'CREATE SCHEMA app', text: "USE app; SET wide_statements = 'batches'" },
]

const SCHEMA: readonly KindStep[] = [
  { text: 'CREATE DATABASE shop; ALTER DATABASE shop SET work_mem = 1024; DROP DATABASE shop' },
  {
    text: "CREATE SCHEMA a; ALTER NAMESPACE a SET OPTIONS (x = 'y'); ALTER SCHEMA a RENAME TO b; DROP SCHEMA b",
  },
  {
    setUp: TABLE,
    text: "CREATE TABLE u AS TABLE t; ALTER TABLE u ADD CHECK (n = 0); COMMENT ON TABLE u IS 'copy'",
  },
  { setUp: TABLE, text: 'CREATE INDEX i ON t (n); REINDEX INDEX i; ALTER INDEX i RENAME TO j; DROP INDEX j' },
  { setUp: TABLE, text: "CREATE INDEX ON t USING gin (to_tsvector('simple', n::text))" },
  {
    setUp: `CREATE TABLE whole (n int) PARTITION BY LIST (n); CREATE TABLE part (n int); INSERT INTO part VALUES (1);
      CREATE INDEX part_n ON part (n)`,
    text: `ALTER TABLE whole ATTACH PARTITION part FOR VALUES IN (1); CREATE INDEX whole_n ON ONLY whole (n);
      ALTER INDEX whole_n ATTACH PARTITION part_n; ALTER TABLE whole DETACH PARTITION part`,
  },
  {
    setUp: "CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'",
    text: `CREATE TRIGGER g BEFORE INSERT ON log FOR EACH ROW EXECUTE FUNCTION f(); ALTER TRIGGER g ON log RENAME TO h;
      DROP TRIGGER h ON log`,
  },
  {
    setUp: `${TABLE}; CREATE TABLE whole (n int) PARTITION BY LIST (n);
      CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO log VALUES (2); RETURN NULL; END';
      CREATE TRIGGER g AFTER TRUNCATE ON t EXECUTE FUNCTION f()`,
    text: 'CREATE TABLE part PARTITION OF whole DEFAULT; ALTER TABLE whole ADD m int; CREATE INDEX ON whole (m); TRUNCATE t',
  },
  { text: 'CREATE POLICY p ON log USING (true); ALTER POLICY p ON log RENAME TO q; DROP POLICY q ON log' },
  { text: 'CREATE VIEW v AS TABLE log; ALTER VIEW v RENAME TO w; DROP VIEW w' },
  {
    text: `CREATE MATERIALIZED VIEW m AS TABLE log; INSERT INTO log VALUES (2); REFRESH MATERIALIZED VIEW m;
      INSERT INTO log TABLE m; DROP MATERIALIZED VIEW m`,
  },
  { text: 'CREATE SEQUENCE s; ALTER SEQUENCE s RESTART 5; ALTER SEQUENCE s RENAME TO r; DROP SEQUENCE r' },
  { text: "CREATE TYPE e AS ENUM ('a'); ALTER TYPE e ADD VALUE 'b'; DROP TYPE e" },
  { text: 'CREATE COLLATION c FROM "C"; DROP COLLATION c' },
  { text: "ALTER DATABASE kvorum LOCALE 'C'" },
  { text: 'CREATE DOMAIN d AS int; ALTER DOMAIN d ADD CHECK (VALUE > 0); DROP DOMAIN d' },
  {
    text: `CREATE TEXT SEARCH CONFIGURATION c (COPY = simple);
      ALTER TEXT SEARCH CONFIGURATION c DROP MAPPING FOR word; DROP TEXT SEARCH CONFIGURATION c`,
  },
  {
    setUp: 'CREATE SCHEMA app',
    text: 'CREATE EXTENSION pgcrypto; ALTER EXTENSION pgcrypto SET SCHEMA app; DROP EXTENSION pgcrypto',
  },
  {
    text: 'CREATE TOPIC news; ALTER TOPIC news SET RETENTION WITH (retention_seconds = 60); CLEAR TOPIC news; DROP TOPIC news',
  },
]

/** Each begins with a statement that has nothing to do, but would have if it ran again. */
const SKIPPED: readonly KindStep[] = [
  {
    text: 'DROP TABLE IF EXISTS u; DROP DATABASE IF EXISTS shop; CREATE TABLE u (n int); CREATE DATABASE shop',
  },
  { setUp: TABLE, text: 'CREATE TABLE IF NOT EXISTS t AS TABLE log; DROP TABLE t' },
  {
    setUp: 'CREATE MATERIALIZED VIEW m AS TABLE log',
    text: 'CREATE MATERIALIZED VIEW IF NOT EXISTS m AS TABLE log; DROP MATERIALIZED VIEW m',
  },
  { setUp: TABLE, text: 'ALTER TABLE t ADD IF NOT EXISTS n serial; ALTER TABLE t DROP n' },
  {
    setUp: 'CREATE DOMAIN d AS int',
    text: 'ALTER DOMAIN d DROP CONSTRAINT IF EXISTS c; ALTER DOMAIN d ADD CONSTRAINT c CHECK (VALUE > 0)',
  },
  { setUp: 'CREATE ROLE a', text: 'REVOKE ALL ON log FROM a; GRANT SELECT ON log TO a' },
  { text: "DROP USER IF EXISTS bob; CREATE USER bob WITH PASSWORD 'long enough'" },
]

const ROLES: readonly KindStep[] = [
  { text: 'CREATE ROLE a; ALTER ROLE a CREATEDB; DROP ROLE a' },
  { text: 'CREATE PUBLICATION p; ALTER PUBLICATION p RENAME TO q; DROP PUBLICATION q' },
  { text: "CREATE ROLE a LOGIN PASSWORD 'long enough'; ALTER ROLE a PASSWORD 'even longer'; DROP ROLE a" },
  {
    setUp: 'CREATE ROLE a; CREATE ROLE b',
    text: 'GRANT a TO b; REVOKE a FROM b; GRANT ALL ON log TO a; REVOKE INSERT ON log FROM a',
  },
  {
    setUp: `${TABLE}; CREATE ROLE a; CREATE ROLE b`,
    text: 'ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO a; ALTER TABLE t OWNER TO a; REASSIGN OWNED BY a TO b; DROP OWNED BY b',
  },
]

/** Nothing runs the jobs of the test's node, and their numbers start at 1. */
const ADMINISTRATION: readonly KindStep[] = [
  {
    text: "CREATE USER bob WITH PASSWORD 'long enough'; ALTER USER bob SET EMAIL 'bob@example.com'; DROP USER bob",
  },
  { text: "CREATE ROLE a LOGIN PASSWORD 'long enough'; DROP USER a PURGE" },
  { text: 'EXPORT USER DATA; SHOW EXPORT' },
  { text: "CREATE STORAGE s PATH 's'; ALTER STORAGE s SET NAME 'other'; STORAGE CHECK s; DROP STORAGE s" },
  { setUp: TABLE, text: 'FLUSH TABLE t; STORAGE COMPACT TABLE t' },
  { text: "BACKUP DATABASE TO 'b'; KILL JOB 'BK-000000000001'; KILL LIVE QUERY 'root-1-a'" },
  { dialect: 'classic', text: "CLUSTER TRANSFER LEADER 'node2'" },
  {
    setUp: TOPIC,
    text: "CONSUME FROM feed GROUP 'g' FROM EARLIEST LIMIT 2; ACK feed GROUP 'g' UPTO OFFSET 1; RESET CONSUMER GROUP 'g' ON feed TO 0",
  },
  { setUp: TOPIC, text: "ACK feed GROUP 'g' UPTO OFFSET 1; DROP CONSUMER GROUP 'g' ON feed" },
]

const REFUSED = [
  'CHECKPOINT',
  'COMMIT AND CHAIN',
  'ROLLBACK AND CHAIN',
  'SAVEPOINT s',
  'RELEASE s',
  'ROLLBACK TO s',
  'DECLARE c CURSOR WITH HOLD FOR TABLE log',
  'FETCH c',
  'CLOSE c',
  'PREPARE q AS TABLE log',
  'EXECUTE q',
  'LISTEN channel',
  'COPY log FROM STDIN',
  'COPY log TO STDOUT',
  'CREATE FUNCTION pg_temp.f() RETURNS int RETURN 1',
]

export const KIND_STEPS: readonly KindStep[] = [
  ...DATA,
  ...SESSION,
  ...SCHEMA,
  ...SKIPPED,
  ...ROLES,
  ...ADMINISTRATION,
  ...REFUSED.map((text) => ({ text, refusal: '0A000' })),
  { text: "SET TRANSACTION SNAPSHOT '1'", refusal: '25P01' },
]
