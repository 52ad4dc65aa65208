/** Lock waits as clients of one node see them. */

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { limits } from '../../protocol/limits.ts'
import { eventually } from '../../testing/frontends/frontend-fixture.ts'
import { realClock } from '../../testing/frontends/real-clock.ts'
import { postgresFixtureFor } from '../../testing/postgres/port-fixture.ts'
import { scramLogin } from '../../testing/postgres/scram-client.ts'
import { answerText, type WireClient } from '../../testing/postgres/wire-client.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

const increment = (id: number): string => `UPDATE t SET n = n + 1 WHERE id = ${id}`

type Ask = ((text: string) => Promise<string>) & { readonly client: WireClient; readonly pid: string }

async function askerOf(client: WireClient): Promise<Ask> {
  const ask = async (text: string): Promise<string> => answerText(await client.query(text))
  return Object.assign(ask, { client, pid: await ask('SELECT pg_backend_pid()') })
}

async function setUp(t: TestContext) {
  const node = new SqlNode({ clock: realClock })
  const fixture = await postgresFixtureFor(t, {}, node.executor)
  const connect = async (): Promise<Ask> => askerOf(await fixture.root())
  const [a, b, operator] = [await connect(), await connect(), await connect()]
  await a('CREATE TABLE t (id int PRIMARY KEY, n int CHECK (n < 100))')
  await a('INSERT INTO t VALUES (1, 0), (2, 0)')
  const stats = () => node.executor.engine.locks.stats
  const waiters = (count: number) => eventually(() => stats().waiters === count)
  const logIn = async (name: string): Promise<Ask> => {
    await operator(`CREATE USER ${name} WITH PASSWORD 'Long-enough-1' ROLE user`)
    const client = fixture.raw()
    await scramLogin(client, name, 'Long-enough-1', 1)
    return askerOf(client)
  }
  return { node, a, b, operator, stats, waiters, logIn }
}

test('P14: single statements, schema changes and requests wait for a lock, and leave none behind', async (t) => {
  const { node, a, b, operator, stats, waiters } = await setUp(t)
  await a(`BEGIN; ${increment(1)}`)
  assert.equal(await b(increment(2)), 'UPDATE 1')
  const single = b(`${increment(1)} RETURNING n`)
  await waiters(1)
  const idempotency = { key: Buffer.from('k'), fingerprint: Buffer.alloc(16) }
  const request = () =>
    node.answer(`BEGIN; ${increment(2)}; ${increment(1)}; COMMIT`, [], {}, { idempotency })
  const first = request()
  await waiters(2)
  const change = operator('ALTER TABLE t ADD COLUMN c int')
  await waiters(3)
  await a('COMMIT')
  assert.deepEqual([await single, (await first).error, await change], ['2', null, 'ALTER TABLE'])
  assert.equal((await request()).isReplay, true)
  assert.equal(await a('SELECT n FROM t ORDER BY id'), '3;2')
  assert.equal(stats().holders, 0)
})

test('P14: a write that waits for a row has its table too, so a later table lock cannot deadlock', async (t) => {
  const { a, b, operator, waiters } = await setUp(t)
  await a(`BEGIN; ${increment(1)}`)
  const single = b(increment(1))
  await waiters(1)
  const exclusive = operator(`BEGIN; LOCK TABLE t; ${increment(1)}`)
  await waiters(2)
  await a('COMMIT')
  await exclusive
  assert.equal(await operator('SELECT n FROM t WHERE id = 1'), '3')
  assert.deepEqual([await operator('COMMIT'), await single], ['COMMIT', 'UPDATE 1'])
})

test('P14: a write that fails after its wait releases its locks', async (t) => {
  const { a, b, stats, waiters } = await setUp(t)
  await b('SELECT pg_advisory_lock(1)')
  await a('BEGIN; UPDATE t SET n = 99 WHERE id = 1')
  const failing = b(increment(1))
  await waiters(1)
  await a('COMMIT')
  assert.equal(await failing, 'ERROR 23514')
  assert.equal(stats().grants, 1)
})

test('P14: a write that loses its privileges while it waits is not applied', async (t) => {
  const { node, a, operator, stats, waiters } = await setUp(t)
  await operator("CREATE USER app WITH PASSWORD 'Long-enough-1' ROLE service")
  await a(`BEGIN; ${increment(1)}`)
  const request = node.answer(increment(1), [], { principal: await node.principalOf('app') })
  await waiters(1)
  assert.equal(await operator('ALTER USER app SET ROLE user'), 'ALTER ROLE')
  await a('COMMIT')
  assert.notEqual((await request).error, null)
  assert.equal(await a('SELECT n FROM t WHERE id = 1'), '1')
  assert.equal(stats().holders, 0)
})

test('P14: a write in batches waits for a lock too', async (t) => {
  const { a, b, stats, waiters } = await setUp(t)
  await a('INSERT INTO t SELECT n, 0 FROM generate_series(3, 3000) n')
  await a('INSERT INTO t SELECT n, 0 FROM generate_series(3001, 6000) n')
  await a(`BEGIN; ${increment(5900)}`)
  await b('SET wide_statements = batches')
  const batches = b('UPDATE t SET n = n + 1')
  await waiters(1)
  await a('COMMIT')
  assert.equal(await batches, 'UPDATE 6000')
  assert.equal(await a('SELECT sum(n) FROM t'), '6001')
  assert.equal(stats().holders, 0)
})

test('P16: timeouts and cancellation end a wait, and the statement has no effect', async (t) => {
  const { node, a, b, operator, stats, waiters } = await setUp(t)
  await a(`SELECT pg_advisory_lock(1); BEGIN; ${increment(1)}`)
  for (const statement of [increment(1), `BEGIN; ${increment(1)}`, 'SELECT pg_advisory_lock(1)']) {
    for (const [setting, error] of [
      ['lock_timeout', 'ERROR 55P03'],
      ['statement_timeout', 'ERROR 57014'],
    ]) {
      await b(`SET ${setting} = 20`)
      assert.equal(await b(statement), error)
      assert.equal(stats().holders, 1)
      await b('ROLLBACK; RESET ALL')
    }
    const canceled = b(statement)
    await waiters(1)
    assert.equal(await operator(`SELECT pg_cancel_backend(${b.pid})`), 't')
    assert.equal(await canceled, 'ERROR 57014')
    await b('ROLLBACK')
  }
  const late = await node.answer(increment(1), [], { deadlineMs: realClock.monotonicMs() + 20 })
  assert.deepEqual(
    [late.error?.kind === 'sql' && late.error.failure.code, late.effect],
    ['QUERY_TIMEOUT', 'none'],
  )
  assert.equal(await a('COMMIT; SELECT n FROM t WHERE id = 1'), '1')
})

test('P20: a write that is terminated while it waits is known not to be applied', async (t) => {
  const { a, b, operator, waiters } = await setUp(t)
  await a(`BEGIN; ${increment(1)}`)
  const terminated = b(increment(1))
  await waiters(1)
  await operator(`SELECT pg_terminate_backend(${b.pid})`)
  assert.equal(await terminated, 'FATAL 57P01')
  assert.equal(await a('COMMIT; SELECT n FROM t WHERE id = 1'), '1')
})

test('P16: a deadlock of a row lock and an advisory lock fails the request that closes it', async (t) => {
  const { a, b, waiters } = await setUp(t)
  await a(`BEGIN; ${increment(1)}`)
  await b('SELECT pg_advisory_lock(1)')
  const survivor = a('SELECT pg_advisory_xact_lock(1), 1')
  await waiters(1)
  // A single statement is retried after a deadlock, but its session lock would close this one again.
  assert.equal(await b(increment(1)), 'ERROR 40P01')
  await b('SELECT pg_advisory_unlock(1)')
  assert.equal(await survivor, ',1')
})

test('P16: a single statement that closes a deadlock releases its locks and is retried', async (t) => {
  const { a, b, operator, stats, waiters } = await setUp(t)
  await a(`BEGIN; ${increment(1)}`)
  await b(`BEGIN; ${increment(2)}`)
  const both = operator('UPDATE t SET n = n + 10 WHERE id IN (1, 2)')
  await waiters(1)
  const second = b(increment(1))
  await waiters(2)
  await a('COMMIT')
  assert.equal(await second, 'UPDATE 1')
  await b('COMMIT')
  assert.equal(await both, 'UPDATE 2')
  assert.equal(await a('SELECT n FROM t ORDER BY id'), '12;11')
  assert.equal(stats().deadlocks, 1)
})

test('advisory locks are shared or exclusive, and end with their connection or request', async (t) => {
  const { node, a, b, stats, waiters } = await setUp(t)
  await a(
    'SELECT pg_advisory_lock_shared(1), pg_advisory_lock(2), pg_advisory_lock_shared(2), pg_advisory_unlock(2)',
  )
  const tries =
    'SELECT pg_try_advisory_xact_lock_shared(n), pg_try_advisory_xact_lock(n) FROM generate_series(1, 3) n'
  assert.equal(await b(tries), 't,f;t,f;t,t')
  const request = node.answer('SELECT pg_advisory_lock(1)', [], {}, { dialect: 'postgres' })
  await waiters(1)
  a.client.close()
  assert.equal((await request).error, null)
  assert.equal(stats().holders, 0)
})

test('an advisory lock is held during a later pg_sleep of its statement', async (t) => {
  const { a, b, operator, stats } = await setUp(t)
  const sleeping = a('SELECT pg_advisory_xact_lock(1), pg_sleep(60)')
  await eventually(() => stats().grants === 1)
  assert.equal(await b('SELECT pg_try_advisory_lock(1)'), 'f')
  await operator(`SELECT pg_cancel_backend(${a.pid})`)
  assert.equal(await sleeping, 'ERROR 57014')
  assert.equal(await b('SELECT pg_try_advisory_lock(1)'), 't')
})

test('F4: a value that is drawn under a lock follows those of its previous holder', async (t) => {
  const { a, b, waiters, stats } = await setUp(t)
  await a('CREATE SEQUENCE s')
  await a('SELECT pg_advisory_lock(3)')
  const drawn = b(`SELECT CASE WHEN n = 3 THEN pg_advisory_xact_lock(n) IS NULL ELSE false END, nextval('s')
    FROM generate_series(1, 3) n`)
  await waiters(1)
  assert.equal(await a("SELECT nextval('s'), pg_advisory_unlock(3)"), '3,t')
  assert.equal(await drawn, 'f,1;f,2;f,4')
  assert.equal(stats().holders, 0)
})

test('F4: a query that is planned again does not have its session lock twice', async (t) => {
  const { a, b, waiters, stats } = await setUp(t)
  await a('CREATE SEQUENCE s')
  await a('BEGIN; ALTER SEQUENCE s RESTART 50')
  const drawn = b("SELECT pg_try_advisory_lock(1), nextval('s')")
  await waiters(1)
  await a('COMMIT')
  assert.equal(await drawn, 't,50')
  assert.equal(await b('SELECT pg_advisory_unlock(1), pg_advisory_unlock(1)'), 't,f')
  assert.equal(stats().holders, 0)
})

test('F6: a query that is planned again for its sequence keeps the writes of its routine once', async (t) => {
  const { a, b, waiters } = await setUp(t)
  await a(
    `CREATE SEQUENCE s; CREATE FUNCTION f() RETURNS void LANGUAGE plpgsql AS 'BEGIN ${increment(1)}; END'`,
  )
  await a('BEGIN; ALTER SEQUENCE s RESTART 50')
  const drawn = b("BEGIN; SELECT f(), nextval('s')")
  await waiters(1)
  await a('COMMIT')
  assert.equal(await drawn, ',50')
  assert.equal(await b('COMMIT; SELECT n FROM t WHERE id = 1'), '1')
})

test('P13: a session that exceeds its limit keeps the locks that it has', async (t) => {
  const { a, stats } = await setUp(t)
  const { sqlHolderLocks } = limits
  Object.assign(limits, { sqlHolderLocks: 200 })
  t.after(() => Object.assign(limits, { sqlHolderLocks }))
  assert.equal(await a('SELECT pg_advisory_lock(n) FROM generate_series(1, 300) n'), 'ERROR 53200')
  assert.equal(await a('SELECT pg_advisory_unlock(1), pg_advisory_unlock(300)'), 't,f')
  await a('DISCARD ALL')
  assert.equal(stats().holders, 0)
})

test('an operator finds a blocker and ends it', async (t) => {
  const { a, b, operator, waiters } = await setUp(t)
  await a(`SET application_name = shop; BEGIN; ${increment(1)}`)
  const blocked = b(increment(1))
  await waiters(1)
  const activity = (pid: string) =>
    operator(`SELECT state, wait_event_type, wait_event, application_name, xact_start IS NOT NULL,
      pg_blocking_pids(pid), usename, node, right(query, 12) FROM pg_stat_activity WHERE pid = ${pid}`)
  assert.equal(await activity(a.pid), 'idle in transaction,Client,ClientRead,shop,t,{},root,n1,WHERE id = 1')
  assert.equal(await activity(b.pid), `active,Lock,tuple,,t,{${a.pid}},root,n1,WHERE id = 1`)
  assert.equal(
    await operator(
      "SELECT pid, relation::regclass, granted FROM pg_locks WHERE locktype = 'tuple' ORDER BY 3",
    ),
    `${b.pid},t,f;${a.pid},t,t`,
  )
  await operator(`SELECT pg_terminate_backend(pid) FROM unnest(pg_blocking_pids(${b.pid})) pid`)
  assert.equal(await blocked, 'UPDATE 1')
})

test("P13: one user's locks and activity tell another nothing", async (t) => {
  const { a, operator, logIn } = await setUp(t)
  const [ann, bob] = [await logIn('ann'), await logIn('bob')]
  assert.doesNotMatch(await a('SELECT query FROM pg_stat_activity'), /Long-enough/)
  for (const ask of [a, ann, bob]) assert.equal(await ask('SELECT pg_try_advisory_lock(1)'), 't')
  assert.equal(
    await bob('SELECT pid FROM pg_locks UNION ALL SELECT pid FROM pg_stat_activity'),
    `${bob.pid};${bob.pid}`,
  )
  assert.equal(await bob(`SELECT pg_terminate_backend(${ann.pid})`), 'ERROR 42501')
  assert.equal(await operator('SELECT count(*) FROM pg_locks'), '3')
})

test('P13: LOCK TABLE keeps writers out, and needs their privileges', async (t) => {
  const { a, b, operator, logIn } = await setUp(t)
  await b('SET lock_timeout = 10')
  await a('BEGIN; LOCK t IN SHARE UPDATE EXCLUSIVE MODE')
  assert.equal(await b(increment(1)), 'UPDATE 1')
  assert.equal(await b('LOCK t IN SHARE UPDATE EXCLUSIVE MODE NOWAIT; SELECT 1'), 'ERROR 55P03')
  await a('LOCK t')
  assert.equal(await b(increment(1)), 'ERROR 55P03')
  assert.equal(await b('SELECT sum(n) FROM t'), '1')
  await operator('CREATE USER TABLE notes (id int PRIMARY KEY)')
  const ann = await logIn('ann')
  assert.equal(await ann('LOCK notes IN ROW EXCLUSIVE MODE; SELECT 1'), '1')
  for (const statement of [
    'LOCK notes',
    'LOCK notes IN SHARE UPDATE EXCLUSIVE MODE',
    'LOCK t IN ACCESS SHARE MODE',
  ])
    assert.match(await ann(`${statement}; SELECT 1`), /^ERROR (42501|42P01)$/)
})
