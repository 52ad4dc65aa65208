/** Temporary objects (F11) among sessions, roles and failures. PostgreSQL's answers are in temporary-tables.sql. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { actorOf } from '../../api/actor.ts'
import { ROOT } from '../../api/execute.ts'
import { must } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import { POSTGRES } from '../../sql/environment.ts'
import { parse } from '../../sql/parser/parse.ts'
import { temporaryNamespacesOf } from '../../sql/schema/temporary.ts'
import type { Machine } from '../../testing/node-sim/machine.ts'
import { SmallCluster } from '../../testing/node-sim/small-cluster.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { SimSqlConnection } from '../../testing/postgres/sim-connection.ts'
import { RoleNode } from '../../testing/queries/role-node.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'
import { setTableVersions } from '../../testing/queries/table-versions.ts'
import { TaskCluster } from '../../testing/queries/task-cluster.ts'
import { PlanCache } from '../plan-cache.ts'

const OBJECTS = `CREATE TEMP TABLE t (id serial PRIMARY KEY, n int); INSERT INTO t (n) VALUES (7);
  CREATE TEMP VIEW v AS TABLE t`

/** The cells of the result, or the SQLSTATE of the error. */
async function ask(session: LocalSession, text: string): Promise<string> {
  const answer = await session.query(text)
  return 'error' in answer ? `${answer.error.C}` : answer.rows.flat().join(' ')
}

function temporaryCount({ node }: Machine): number {
  return temporaryNamespacesOf(must(node, 'node').engine.tables.definitions).length
}

test('F11: other sessions, listings and copies do not have the objects of a session', async () => {
  const node = new SqlNode()
  const [owner, other] = [new LocalSession(node), new LocalSession(node)]
  await ask(owner, `CREATE TABLE kept (n bigint); ${OBJECTS}`)
  const [schema, oid, sequence] = (
    await ask(
      owner,
      "SELECT pg_my_temp_schema()::regnamespace, pg_my_temp_schema(), 't_id_seq'::regclass::oid",
    )
  ).split(' ')
  assert.equal(await ask(other, 'CREATE TEMP TABLE own (n int); TABLE t'), '42P01')
  for (const [text, answer] of [
    [`TABLE ${schema}.t`, '42P01'],
    [`SET LOCAL search_path = ${schema}; TABLE t`, '42P01'],
    [`CREATE TABLE ${schema}.planted (n int)`, '3F000'],
    [`DROP SCHEMA ${schema} CASCADE`, '3F000'],
    [`SELECT pg_is_other_temp_schema(${oid})`, 't'],
    [`SELECT nextval(${sequence})`, '0A000'],
    [`INSERT INTO kept VALUES (nextval(${sequence}))`, '0A000'],
    [`SELECT count(*) FROM pg_class WHERE relname = 't' OR oid = ${sequence}`, '0'],
    ["SELECT count(*) FROM pg_namespace WHERE nspname ~ 'temp'", '0'],
  ] as const)
    assert.equal(await ask(other, text), answer, text)
  assert.match(await node.message(`SELECT * FROM "kvorum.${schema}".t`), /not found|does not exist/)
  for (const table of ['namespaces', 'tables', 'columns', 'definitions', 'audit_log'])
    assert.doesNotMatch(`${await node.rows(`SELECT * FROM system.${table}`)}`, /pg_temp/, table)
  assert.equal(await ask(owner, `TABLE ${schema}.v`), '1 7')

  await ask(other, 'CREATE DATABASE source')
  await ask(new LocalSession(node, { database: 'source' }), OBJECTS)
  assert.equal(await ask(other, 'CREATE DATABASE copy TEMPLATE source'), '')
  assert.equal(await ask(other, 'DROP DATABASE source'), '')
  const names = temporaryNamespacesOf(node.executor.engine.tables.definitions).map(({ name }) => name)
  assert.deepEqual(names, [`kvorum.${schema}`])
})

test('F11: nothing permanent can depend on a temporary object, and its schema cannot be changed', async () => {
  const session = new LocalSession()
  await ask(session, `${OBJECTS}; CREATE TYPE pg_temp.mood AS ENUM ('sad')`)
  for (const text of [
    "CREATE TABLE kept (n int DEFAULT nextval('t_id_seq'))",
    'CREATE TABLE kept (m mood)',
    'CREATE FUNCTION f() RETURNS int RETURN (SELECT n FROM t)',
    'CREATE MATERIALIZED VIEW kept AS TABLE t',
    'CREATE MATERIALIZED VIEW pg_temp.kept AS SELECT 1',
    'CREATE TEMP TABLE files (f file)',
    'CREATE EXTENSION citext SCHEMA pg_temp',
    'SET LOCAL search_path = pg_temp; CREATE FUNCTION f() RETURNS int RETURN 1',
    'ALTER SCHEMA pg_temp RENAME TO lasting',
    'DROP SCHEMA pg_temp CASCADE',
  ])
    assert.equal(await ask(session, text), '0A000', text)
})

test('F11: they invalidate no plan and no planned schema change of others, and leave nothing behind', async () => {
  const node = new SqlNode()
  const session = new LocalSession(node)
  const { tables } = node.executor.engine
  let plans = 0
  const cache = new PlanCache(
    () => ++plans,
    () => null,
  )
  const parsed = must(parse('TABLE kept', 'postgres')[0], 'statement')
  const call = { parsed, parameters: [], namespace: 'default', environment: POSTGRES }
  const plan = (): number =>
    cache.get({ ...call, actor: must(actorOf(ROOT), 'actor'), definitions: tables.definitions }).plan
  await ask(session, 'CREATE TABLE kept (n int); CREATE FUNCTION f() RETURNS int RETURN 1')
  const before = tables.definitions
  plan()
  for (let round = 0; round < 50; round++) {
    const create = 'CREATE TEMP TABLE t (id serial PRIMARY KEY, up int REFERENCES t)'
    for (const text of [create, 'INSERT INTO t DEFAULT VALUES', 'DROP TABLE t', `${create} ON COMMIT DROP`]) {
      assert.equal(await ask(session, text), '')
      assert.equal(plan(), 1)
    }
  }
  await ask(session, 'DISCARD ALL')
  const after = tables.definitions
  // Only the reservations of ids have raised the epoch.
  assert.ok(after.epoch - before.epoch < 10, `${after.epoch - before.epoch} epochs`)
  assert.deepEqual(
    [after.rulesEpoch, after.bytes, after.namespaces, after.objects],
    [before.rulesEpoch, before.bytes, before.namespaces, before.objects],
  )
  assert.deepEqual(tables.maintenance.jobs, [])
  await ask(session, 'ALTER TABLE kept ADD m int')
  assert.equal(plan(), 2)
})

test('F11: ON COMMIT also applies to large transactions and to writes that could be one command', async () => {
  const session = new LocalSession()
  const fill = `INSERT INTO t SELECT generate_series(1, ${limits.sqlCommitRows + 1})`
  await ask(session, 'CREATE TEMP TABLE t (n int) ON COMMIT DELETE ROWS')
  for (const text of [fill, 'INSERT INTO t VALUES (1); INSERT INTO t VALUES (2)']) {
    assert.equal(await ask(session, text), '')
    assert.equal(await ask(session, 'SELECT count(*) FROM t'), '0')
  }
  assert.equal(await ask(session, `DROP TABLE t; CREATE TEMP TABLE t (n int) ON COMMIT DROP; ${fill}`), '')
  assert.equal(session.node.executor.engine.tables.definitions.tableCount, 0)
})

test('F11: ON COMMIT follows the deferred checks, and applies to MERGE', async () => {
  const session = new LocalSession()
  await ask(session, 'CREATE TEMP TABLE t (n int UNIQUE INITIALLY DEFERRED) ON COMMIT DELETE ROWS')
  assert.equal(await ask(session, 'INSERT INTO t VALUES (1), (1)'), '23505')
  const merge = 'MERGE INTO t USING (SELECT 1 AS m) s ON n = m WHEN NOT MATCHED THEN INSERT VALUES (m)'
  assert.equal(await ask(session, merge), '')
  assert.equal(await ask(session, 'SELECT count(*) FROM t'), '0')
})

test('F11: an HTTP request has them for one transaction, and commits none', async () => {
  const node = new SqlNode()
  const send = async (text: string): Promise<string> => {
    const { error } = await node.answer(text, [], {}, { dialect: 'postgres' })
    return error?.kind === 'sql' ? error.failure.form.state : `${error?.code ?? 'ok'}`
  }
  await send('CREATE TABLE kept (n int)')
  const work = `${OBJECTS}; INSERT INTO kept SELECT n FROM v`
  assert.equal(await send(work), '25P01')
  assert.equal(await send(`BEGIN; ${work}; COMMIT; BEGIN; ${work}; COMMIT`), 'ok')
  assert.equal(await send(`DO $$ BEGIN ${work}; END $$; TABLE t`), '42P01')
  assert.deepEqual(await node.rows('SELECT n FROM kept'), [[7], [7], [7]])
  assert.deepEqual(temporaryNamespacesOf(node.executor.engine.tables.definitions), [])
})

test('F11: they need the role service or TEMPORARY, and belong to their creator', async () => {
  const roles = await new RoleNode().run(
    'root',
    "CREATE ROLE app LOGIN PASSWORD 'a long password'",
    'GRANT CONNECT ON DATABASE kvorum TO app',
    "CREATE TABLE secrets AS SELECT 'real' AS word",
    "CREATE FUNCTION word() RETURNS text SECURITY DEFINER LANGUAGE sql AS 'SELECT word FROM secrets'",
    'GRANT EXECUTE ON FUNCTION word TO app',
  )
  await roles.node.rows("CREATE USER worker WITH PASSWORD 'a long password' ROLE service")
  assert.match(await roles.ask('app', OBJECTS), /^ERROR 42501 permission denied to create temporary/)
  assert.match(await roles.ask('app', 'CREATE TEMP VIEW v AS SELECT 1'), /^ERROR 42501/)
  await roles.run('root', 'GRANT TEMPORARY ON DATABASE kvorum TO app')
  for (const [who, owner] of [
    ['app', 'app'],
    ['worker', 'kvorum_service'],
  ] as const) {
    await roles.run(who, 'DROP TABLE IF EXISTS t', OBJECTS, 'CREATE INDEX ON t (n)', 'TRUNCATE t')
    assert.equal(await roles.ask(who, "SELECT tableowner FROM pg_tables WHERE tablename = 't'"), owner)
    await roles.run(who, 'DROP VIEW v', 'DROP TABLE t', "CREATE TEMP TABLE secrets AS SELECT 'fake' AS word")
    assert.equal(await roles.ask(who, 'TABLE secrets'), 'fake')
    assert.match(await roles.ask(who, 'DROP TABLE secrets, public.secrets'), /^ERROR 42501/)
  }
  assert.match(await roles.ask('app', 'SELECT word()'), /^ERROR 42501/)
  await roles.run('root', 'ALTER FUNCTION word SET search_path = public, pg_temp')
  assert.equal(await roles.ask('app', 'SELECT word()'), 'real')
})

test('F11: they survive a new leader and advisory unlocks, but not their connection or their node', () => {
  const cluster = new SmallCluster()
  const { leader } = cluster
  const [ownerNode, otherNode] = cluster.machines.filter((each) => each !== leader) as [Machine, Machine]
  const [owner, leaving] = [ownerNode, ownerNode].map((node) => new SimSqlConnection(cluster, node)) as [
    SimSqlConnection,
    SimSqlConnection,
  ]
  for (const each of [owner, leaving]) each.run(`${OBJECTS}; SELECT pg_advisory_lock_shared(1)`)
  owner.run('SELECT pg_advisory_unlock_all()')
  leaving.run('BEGIN; ALTER TABLE t ADD m int')
  assert.equal(temporaryCount(ownerNode), 2)
  cluster.ask(ownerNode, (_node, done) => done(leaving.connection.close() ?? true))
  cluster.until('the first is dropped', () => temporaryCount(otherNode) === 1)
  leader.crash()
  cluster.pass(1.5 * limits.sqlHolderLeaseMs)
  assert.equal(owner.run('TABLE v'), '1,7')
  cluster.startAll()
  ownerNode.crash()
  cluster.until('the second is dropped', () => temporaryCount(otherNode) === 0)
  const { tables, locks } = must(otherNode.node, 'node').engine
  assert.deepEqual(
    [tables.definitions.tableCount, tables.definitions.objects, locks.stats.holders],
    [0, [], 0],
  )
})

test('F11: a session whose node is cut off is closed before they are dropped', () => {
  const cluster = new SmallCluster()
  const { follower } = cluster
  const owner = new SimSqlConnection(cluster, follower)
  owner.run(OBJECTS)
  cluster.until('the leader has them', () => temporaryCount(cluster.leader) > 0)
  cluster.network.isolate(follower.name)
  cluster.until('it is dropped', () => temporaryCount(cluster.leader) === 0)
  assert.match(`${owner.closedBecause}`, /lost contact/)
})

test('F11: ON COMMIT also applies if the last trigger of a statement ends with an INSERT', async () => {
  for (const [written, log] of [
    ['emptied', 'kept'],
    ['kept', 'emptied'],
  ]) {
    const session = new LocalSession()
    await ask(
      session,
      `CREATE TEMP TABLE emptied (n int) ON COMMIT DELETE ROWS; CREATE TABLE kept (n int);
      CREATE FUNCTION log() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO ${log} VALUES (1); RETURN NULL; END';
      CREATE TRIGGER log AFTER INSERT ON ${written} FOR EACH ROW EXECUTE FUNCTION log()`,
    )
    assert.equal(await ask(session, `INSERT INTO ${written} VALUES (1)`), '')
    assert.equal(await ask(session, 'SELECT (TABLE kept), count(*) FROM emptied'), '1 0', written)
  }
})

test('F11: a schema change that was planned before a temporary one is planned again if that matters', () => {
  const cluster = new SmallCluster()
  const admin = new SimSqlConnection(cluster, cluster.leader)
  admin.run('CREATE TABLE kept (n int); CREATE ROLE reader')
  admin.run('CREATE DATABASE shop')
  /** `change` waits for the locks of `temporary`, and is then sent again. */
  const race = (owner: SimSqlConnection, temporary: string, change: string): string => {
    owner.run(`BEGIN; ${temporary}`)
    admin.send(change)
    cluster.pass(200)
    assert.equal(admin.answer, null)
    assert.equal(owner.run('COMMIT'), 'COMMIT')
    return admin.wait()
  }
  const owner = new SimSqlConnection(cluster, cluster.follower)
  owner.run('CREATE TEMP VIEW v AS TABLE kept')
  race(owner, 'CREATE OR REPLACE TEMP VIEW v AS SELECT 1 AS n', 'DROP TABLE kept CASCADE')
  assert.equal(owner.run('TABLE v'), '1')
  assert.equal(
    race(owner, 'CREATE TEMP TABLE t (); GRANT SELECT ON t TO reader', 'DROP ROLE reader'),
    'ERROR 2BP01',
  )
  race(
    new SimSqlConnection(cluster, cluster.follower, 'shop'),
    'CREATE TEMP TABLE t ()',
    'DROP DATABASE shop',
  )
  assert.equal(temporaryCount(cluster.leader), 1)
})

test('F26: a service cannot rename the temporary table of an administrator to hide another', async () => {
  const roles = new RoleNode()
  await roles.node.rows("CREATE USER worker WITH PASSWORD 'a long password' ROLE service")
  await roles.run(
    'root',
    `CREATE FUNCTION prepare() RETURNS void SECURITY DEFINER LANGUAGE plpgsql AS $$ BEGIN ${OBJECTS}; END $$`,
    'GRANT CONNECT ON DATABASE kvorum TO worker',
    'GRANT EXECUTE ON FUNCTION prepare TO worker',
  )
  await roles.run('worker', 'SELECT prepare()', 'CREATE TEMP TABLE own ()', 'ALTER TABLE own RENAME TO mine')
  for (const object of ['TABLE t', 'VIEW v'])
    assert.match(await roles.ask('worker', `ALTER ${object} RENAME TO secrets`), /^ERROR 42501/, object)
})

test('F11: the copy of a permanent namespace cannot get the name of a temporary one', async () => {
  const node = new SqlNode()
  const session = new LocalSession(node)
  await node.rows('CREATE NAMESPACE pg_temp_1')
  assert.equal(await ask(session, 'CREATE TABLE pg_temp_1.t AS SELECT 1; TABLE pg_temp_1.t'), '1')
  assert.equal(await ask(session, 'CREATE DATABASE copy TEMPLATE kvorum'), '0A000')
})

for (const kind of ['TEMP TABLE', 'TABLE'])
  test(`TRUNCATE does not use up the versions of a ${kind}`, async () => {
    const session = new LocalSession()
    const { engine } = session.node.executor
    await ask(session, `CREATE ${kind} t (gone int, n int UNIQUE)`)
    await ask(session, 'ALTER TABLE t DROP gone, ALTER n TYPE bigint, ADD m int DEFAULT 5')
    await setTableVersions(session.node, 15_999_999)
    await ask(session, 'INSERT INTO t VALUES (8); ALTER TABLE t ADD late int DEFAULT 6')
    assert.equal(engine.tables.definitions.tables[0]?.version, 16_000_000)
    assert.equal(await ask(session, 'BEGIN; TRUNCATE t; ROLLBACK; TABLE t'), '8 5 6')
    for (const round of [1, 2]) {
      assert.equal(
        await ask(session, `INSERT INTO t VALUES (9); TRUNCATE t; INSERT INTO t VALUES (${round}, 5, 7)`),
        '',
      )
      assert.equal(await ask(session, 'TABLE t'), `${round} 5 7`)
    }
  })

test('F11: temporary objects have limits of their own, and leave room for permanent ones', async () => {
  const node = await new RoleNode().run(
    'root',
    "CREATE ROLE ann LOGIN PASSWORD 'a long password'",
    'GRANT CONNECT, TEMPORARY ON DATABASE kvorum TO ann; GRANT ALL ON SCHEMA public TO ann',
  )
  const usage = () => node.node.executor.engine.tables.definitions.usage
  const before = usage()
  const wide = (name: string): string =>
    `CREATE TEMP TABLE ${name} (id serial, a text DEFAULT '${'x'.repeat(400_000)}')`
  const fill = async (who: string): Promise<string> => {
    let answer = ''
    for (let at = 0; !answer.startsWith('ERROR'); at++) answer = await node.ask(who, wide(`t${at}`))
    return answer
  }
  assert.match(await fill('ann'), /temporary objects: .* for roles below service/)
  await node.run('root', wide('spare'))
  assert.match(await fill('root'), /sqlTemporarySchemaBytes/)
  assert.deepEqual({ ...usage(), sqlTemporaryObjects: 0, sqlTemporarySchemaBytes: 0 }, before)
  await node.run('ann', 'CREATE TABLE kept (id serial); DROP TABLE t0', 'DISCARD TEMP')
  await node.run('root', 'TRUNCATE spare', 'DISCARD TEMP')
  assert.equal(usage().sqlTemporaryObjects, 0)
  await node.run('ann', wide('again'))
})

test('F11: a read-only transaction can write them, but cannot draw from a permanent sequence', async () => {
  const session = new LocalSession()
  await ask(session, `CREATE SEQUENCE s; CREATE TEMP TABLE u (n int DEFAULT nextval('s')); ${OBJECTS}`)
  await ask(session, 'SET default_transaction_read_only = on')
  for (const text of ['INSERT INTO u DEFAULT VALUES', "INSERT INTO u VALUES (nextval('s'))"]) {
    assert.equal(await ask(session, text), '25006', text)
    assert.equal(await ask(session, `${text}; SELECT 1`), '25006', text)
  }
  assert.equal(await ask(session, 'INSERT INTO t (n) VALUES (8) RETURNING id'), '2')
})

test('F11: a session that has lost them does not go on with the permanent tables that they hid', () => {
  const cluster = new SmallCluster()
  const { leader, follower } = cluster
  const [admin, owner] = [new SimSqlConnection(cluster, leader), new SimSqlConnection(cluster, follower)]
  admin.run('CREATE TABLE t AS SELECT 1 AS n')
  owner.run('CREATE TEMP TABLE t (n int)')
  // A real connection takes a moment to close, and may have received further statements by then.
  owner.connection.close = () => {}
  cluster.until('the leader has it', () => temporaryCount(leader) > 0)
  cluster.network.isolate(follower.name)
  cluster.until('it is dropped', () => temporaryCount(leader) === 0)
  cluster.network.heal()
  cluster.until('its node knows that', () => temporaryCount(follower) === 0)
  assert.match(owner.run('DELETE FROM t'), /^(ERROR|FATAL)/)
  assert.equal(admin.run('TABLE t'), '1')
})

test('M7: the shards know nothing of them, and a statement cannot use both', () => {
  const cluster = new TaskCluster({ names: ['n1'] })
  const node = must(cluster.gateway.node, 'node')
  const session = new SimSqlConnection(cluster.nodes, cluster.gateway)
  const { version } = node.engine.sharding
  session.run(OBJECTS)
  assert.equal(session.run("INSERT INTO notes VALUES (1, 'own')"), 'INSERT 0 1')
  assert.equal(session.run('TABLE v'), '1,7')
  for (const text of ['SELECT * FROM notes, t', 'INSERT INTO t (n) SELECT id FROM notes']) {
    session.run(text)
    assert.match(`${session.result?.error?.message}`, /is in a shard.*temporary table 't'/, text)
  }
  assert.equal(node.engine.sharding.version, version)
  assert.equal(session.run('CREATE TABLE later (n int)'), 'CREATE TABLE')
  const counts = node.engines.map(({ tables }) => temporaryNamespacesOf(tables.definitions).length)
  assert.deepEqual(counts, [1, 0, 0])
})
