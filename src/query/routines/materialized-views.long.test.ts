/** Tests of materialized views (F12): privileges, concurrency and long use. Their SQL is in postgres/scripts/. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { encodeSchemaChange } from '../../sql/schema/schema-change.ts'
import { until } from '../../testing/live/live-node.ts'
import { RoleNode } from '../../testing/queries/role-node.ts'

const DENIED = /^ERROR 42501/

async function withShop() {
  const roles = new RoleNode()
  await roles.run(
    'root',
    'CREATE ROLE app LOGIN',
    'CREATE ROLE guest LOGIN',
    'CREATE DATABASE shop OWNER app',
  )
  await roles.run('root', 'GRANT CONNECT ON DATABASE shop TO guest')
  return roles.run('app@shop', 'CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1), (2)')
}

test('F12: a refresh runs as the author, whoever asks for it', async () => {
  const roles = await withShop()
  await roles.run('root@shop', 'CREATE TABLE secret AS SELECT 7 AS n')
  await roles.run(
    'app@shop',
    'CREATE MATERIALIZED VIEW who AS SELECT current_user::text',
    "CREATE FUNCTION peek() RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN (SELECT n FROM secret); END'",
    'CREATE MATERIALIZED VIEW loot AS SELECT peek() WITH NO DATA',
    "CREATE MATERIALIZED VIEW path AS SELECT set_config('search_path', 'elsewhere', false)",
  )
  assert.equal(await roles.ask('root@shop', 'REFRESH MATERIALIZED VIEW who; TABLE who'), 'app')
  assert.match(await roles.ask('root@shop', 'REFRESH MATERIALIZED VIEW loot'), DENIED)
  assert.equal(
    await roles.ask('root@shop', 'REFRESH MATERIALIZED VIEW path; SHOW search_path'),
    '"$user", public',
  )
  assert.match(await roles.ask('app@shop', 'CREATE MATERIALIZED VIEW m AS TABLE secret WITH NO DATA'), DENIED)
  await roles.run('root@shop', 'GRANT SELECT ON secret TO app')
  await roles.run('app@shop', 'CREATE MATERIALIZED VIEW m AS TABLE secret')
  await roles.run('root@shop', 'REVOKE SELECT ON secret FROM app')
  assert.match(await roles.ask('root@shop', 'REFRESH MATERIALIZED VIEW m'), DENIED)
  assert.equal(await roles.ask('app@shop', 'TABLE m'), '7')
})

test("F26: neither a role's view nor its SECURITY DEFINER function releases an administrator's lock", async () => {
  const roles = await withShop()
  await roles.run(
    'app@shop',
    'CREATE MATERIALIZED VIEW m AS SELECT pg_advisory_unlock(1) WITH NO DATA',
    'CREATE FUNCTION unlock() RETURNS bool SECURITY DEFINER RETURN pg_advisory_unlock(1)',
  )
  await roles.run('root@shop', 'SELECT pg_advisory_lock(1)')
  for (const text of ['REFRESH MATERIALIZED VIEW m', 'SELECT unlock()'])
    assert.match(await roles.ask('root@shop', text), DENIED, text)
  assert.equal(await roles.ask('app@shop', 'SELECT pg_try_advisory_lock(1)'), 'f')
})

test('F12: readers need a grant on the view only, and its owner needs none to refresh it', async () => {
  const roles = await withShop()
  await roles.run('app@shop', 'CREATE MATERIALIZED VIEW m AS TABLE t')
  assert.match(await roles.ask('guest@shop', 'TABLE m'), DENIED)
  await roles.run(
    'app@shop',
    'GRANT ALL ON m TO guest; REVOKE ALL ON m FROM app; REFRESH MATERIALIZED VIEW m',
  )
  assert.equal(await roles.ask('guest@shop', 'SELECT sum(id) FROM m'), '3')
  assert.match(await roles.ask('guest@shop', 'REFRESH MATERIALIZED VIEW m'), DENIED)
  await roles.run('root@shop', 'ALTER MATERIALIZED VIEW m OWNER TO guest')
  assert.match(await roles.ask('guest@shop', 'REFRESH MATERIALIZED VIEW m'), /^ERROR 42501 .* table t$/)
})

test("F12: the author's policies apply", async () => {
  const roles = await withShop()
  await roles.run(
    'app@shop',
    'ALTER TABLE t ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY; CREATE POLICY p ON t USING (id = 2)',
    'CREATE MATERIALIZED VIEW m AS TABLE t',
  )
  assert.equal(await roles.ask('root@shop', 'REFRESH MATERIALIZED VIEW m; TABLE m'), '2')
})

test('F12: it shows neither the rows of a user, nor a restricted table to a service', async () => {
  const roles = new RoleNode()
  await roles.run(
    'root',
    "CREATE USER worker PASSWORD 'tea-for-two' ROLE service",
    "CREATE USER TABLE own (id int PRIMARY KEY); CREATE TABLE kept (id int) WITH (access_level = 'dba')",
    'CREATE VIEW source AS SELECT 1 AS id; CREATE MATERIALIZED VIEW m AS TABLE source',
  )
  assert.equal(await roles.ask('worker', 'REFRESH MATERIALIZED VIEW m; TABLE m'), '1')
  assert.match(
    await roles.ask('root', 'CREATE MATERIALIZED VIEW other AS SELECT id FROM own'),
    /^ERROR 0A000/,
  )
  await roles.run('root', 'CREATE OR REPLACE VIEW source AS SELECT id FROM own')
  assert.match(await roles.ask('root', 'REFRESH MATERIALIZED VIEW m'), /^ERROR 0A000/)
  await roles.run('root', 'CREATE OR REPLACE VIEW source AS SELECT id FROM kept; REFRESH MATERIALIZED VIEW m')
  assert.match(await roles.ask('worker', 'TABLE m'), DENIED)
})

test('F12: other sessions read the old rows until a refresh commits, and the next refresh waits', async () => {
  const roles = await withShop()
  await roles.run('root', "CREATE USER reader PASSWORD 'tea-for-two' ROLE service")
  const count = () => roles.ask('reader@shop', 'SELECT count(*) FROM m')
  await roles.run('app@shop', 'CREATE MATERIALIZED VIEW m AS TABLE t')
  await roles.run(
    'app@shop',
    'BEGIN; INSERT INTO t SELECT generate_series(3, 25000); REFRESH MATERIALIZED VIEW m',
  )
  const next = roles.ask('root@shop', 'REFRESH MATERIALIZED VIEW m')
  assert.equal(await count(), '2')
  await roles.run('app@shop', 'DELETE FROM t WHERE id = 1; COMMIT')
  assert.equal(await next, 'REFRESH MATERIALIZED VIEW')
  assert.equal(await count(), '24999')
})

test('F12: a schema change that has waited for a new view finds that the view needs its table', async () => {
  const policy = 'CREATE TABLE p (id int); CREATE POLICY p ON p USING (id IN (SELECT id FROM t))'
  for (const [creation, change, refusal] of [
    ['CREATE MATERIALIZED VIEW m AS TABLE t', 'DROP TABLE t', /^ERROR 2BP01/],
    [
      'CREATE MATERIALIZED VIEW m AS TABLE t WITH NO DATA',
      'ALTER TABLE t ALTER id TYPE text',
      /^ERROR 0A000/,
    ],
    [policy, 'DROP TABLE t', /^ERROR 2BP01/],
  ] as const) {
    const roles = new RoleNode()
    await roles.run('root', 'CREATE TABLE t (id int)', `BEGIN; ${creation}`)
    const waiting = roles.ask('root@postgres', change)
    await until(() => roles.node.executor.engine.locks.stats.waiters === 1)
    await roles.run('root', 'COMMIT')
    assert.match(await waiting, refusal)
  }
})

test('F12: refreshes never use up the schema versions of a table', async () => {
  const roles = new RoleNode()
  const { node } = roles
  await roles.run('root', `CREATE MATERIALIZED VIEW m AS SELECT 'a' AS v; CREATE INDEX i ON m ((v ~ 'a'))`)
  const { id, version } = node.table('m')
  const after = { ...node.table('m'), version: 65_535 - 2 }
  const tables = [{ id, before: version, after, isEmptied: false, isEmpty: false }]
  const command = {
    spec: internalCommands.changeSchema,
    database: 0,
    args: [encodeSchemaChange({ namespaces: [], tables })],
  }
  await new Promise((resolve) => node.executor.execute(command, node.options(), resolve))
  assert.equal(node.table('m').version, after.version)
  await roles.run('root', 'REFRESH MATERIALIZED VIEW m')
  assert.equal(node.table('m').version, 3)
  assert.equal(await roles.ask('root', "SELECT v FROM m WHERE v ~ 'a'"), 'a')
})

test('F12: the audit action of a materialized view has no spaces', async () => {
  const roles = await new RoleNode().run('root', 'CREATE MATERIALIZED VIEW m AS SELECT 1')
  assert.equal(await roles.ask('root', 'SELECT action FROM system.audit_log'), 'CREATE_MATERIALIZED_VIEW')
})
