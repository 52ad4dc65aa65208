/** pg_stat_statements and log_min_duration_statement, as clients of one node see them. */

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { eventually } from '../../testing/frontends/frontend-fixture.ts'
import { realClock } from '../../testing/frontends/real-clock.ts'
import { postgresFixtureFor } from '../../testing/postgres/port-fixture.ts'
import { scramLogin } from '../../testing/postgres/scram-client.ts'
import { answerText, type WireClient } from '../../testing/postgres/wire-client.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

const UPDATE = 'UPDATE t SET n = 7 WHERE id = 1'

async function setUp(t: TestContext) {
  const node = new SqlNode({ clock: realClock })
  const fixture = await postgresFixtureFor(t, {}, node.executor)
  const askerOf = (client: WireClient) => async (text: string) => answerText(await client.query(text))
  const [a, b] = [askerOf(await fixture.root()), askerOf(await fixture.root())]
  await a('CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (1, 0), (2, 0)')
  const logIn = async (name: string) => {
    await a(`CREATE USER ${name} WITH PASSWORD 'Long-secret-1' ROLE user`)
    const client = fixture.raw()
    await scramLogin(client, name, 'Long-secret-1', 1)
    return askerOf(client)
  }
  const shown = (columns: string, prefix: string) =>
    a(`SELECT ${columns} FROM pg_stat_statements WHERE query LIKE '${prefix}%' ORDER BY query`)
  return { node, a, b, logIn, shown }
}

test('a statement is counted once on every route, and can be reset alone', async (t) => {
  const { node, a, shown } = await setUp(t)
  assert.equal(await a('CREATE EXTENSION pg_stat_statements'), 'CREATE EXTENSION')
  await a(UPDATE)
  await a(`${UPDATE}; UPDATE t SET n = 8 WHERE id = 3`)
  for (const text of ['BEGIN', UPDATE, 'COMMIT', `PREPARE p AS ${UPDATE}`, 'EXECUTE p']) await a(text)
  await a(`DO $$ BEGIN ${UPDATE}; END $$`)
  await node.answer(UPDATE, [], {}, { dialect: 'postgres' })
  assert.equal(await shown('query, calls, rows', 'UPDATE'), 'UPDATE t SET n = $1 WHERE id = $2,6,5')
  await a(`SELECT pg_stat_statements_reset(0, 0, ${await shown('queryid', 'UPDATE')})`)
  assert.deepEqual([await shown('calls', 'UPDATE'), await shown('calls', 'DO')], ['SELECT 0', '1'])
})

test('P27: an account sees only its own statements, and nobody sees secrets', async (t) => {
  const { a, logIn, shown } = await setUp(t)
  const [ann, bob] = [await logIn('ann'), await logIn('bob')]
  for (const text of ["SELECT 'secret' AS hers", 'SET app.key = secret', 'SELECT "secret"']) await ann(text)
  await bob('SELECT 1 AS his')
  assert.equal(await bob('SELECT query FROM pg_stat_statements'), 'SELECT $1 AS his')
  assert.equal(await bob('SELECT pg_stat_statements_reset()'), 'ERROR 42501')
  assert.equal(await bob('SET log_min_duration_statement = 0'), 'ERROR 42501')
  assert.doesNotMatch(await shown('query', ''), /secret/)
  await a("SELECT pg_stat_statements_reset(oid) FROM pg_roles WHERE rolname = 'bob'")
  assert.equal(await shown('query', 'SELECT $1'), 'SELECT $1 AS hers')
})

test('waits for locks are counted and logged, also if they time out', async (t) => {
  const { node, a, b, shown } = await setUp(t)
  const onSlow = t.mock.method(node.executor.backends.statements, 'onSlow')
  assert.equal(await b('SHOW log_min_duration_statement'), '-1')
  await a('BEGIN; SELECT FROM t FOR UPDATE')
  await b('SET lock_timeout = 30')
  await b("SET log_min_duration_statement = '20ms'")
  assert.equal(await b(UPDATE), 'ERROR 55P03')
  assert.match(onSlow.mock.calls.at(-1)?.arguments[0].identity.query ?? '', /^UPDATE/)
  const waited = 'interrupted_calls, lock_wait_time BETWEEN 20 AND total_exec_time'
  assert.equal(await shown(waited, 'UPDATE'), '1,t')
  const request = node.answer('DELETE FROM t', [], {}, { dialect: 'postgres' })
  await eventually(() => node.executor.engine.locks.stats.waiters === 1)
  await a('SELECT pg_sleep(0.03); COMMIT')
  assert((await request).workMs >= 20, 'the time for the slow log')
  assert.equal(await shown(waited, 'DELETE'), '0,t')
})

test('the time for which a cursor waits for its client does not count', async (t) => {
  const { a, shown } = await setUp(t)
  await a('BEGIN; DECLARE c CURSOR FOR SELECT i FROM generate_series(1, 9) i; FETCH c')
  const beganMs = performance.now()
  await a('SELECT pg_sleep(0.2)')
  const pausedMs = performance.now() - beganMs
  await a('FETCH ALL c; COMMIT')
  assert.equal(await shown(`rows, total_exec_time < ${pausedMs}`, 'SELECT i'), '9,t')
})

test('concurrent readers gather the statistics one after another', async (t) => {
  const node = new SqlNode()
  const { backends } = node.executor
  const list = backends.list.bind(backends)
  let [open, most] = [0, 0]
  t.mock.method(backends, 'list', (...args: Parameters<typeof list>) => {
    most = Math.max(most, ++open)
    setImmediate(() => {
      open--
      list(...args)
    })
  })
  await Promise.all(
    [1, 2, 3].map(() => node.answer('TABLE pg_stat_statements', [], {}, { dialect: 'postgres' })),
  )
  assert.equal(most, 1)
})

test('closing a cursor is no interruption, and the arguments of EXECUTE are no statement', async (t) => {
  const { a, shown } = await setUp(t)
  await a('BEGIN; DECLARE c CURSOR FOR SELECT i FROM generate_series(1, 9) i; FETCH c; COMMIT')
  await a('PREPARE p (int) AS SELECT $1; EXECUTE p (1)')
  assert.equal(await shown('calls, interrupted_calls', 'SELECT i'), '1,0')
  assert.equal(await shown('query', 'SELECT CAST'), 'SELECT 0')
})
