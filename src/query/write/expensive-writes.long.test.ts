/** Expensive writes (Q21): their expressions run in time slices, and what replicas must do waits for its turn. */

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { AccountQueue } from '../../api/account-queue.ts'
import { CostMeter } from '../../protocol/cost-meter.ts'
import { limits } from '../../protocol/limits.ts'
import { realClock } from '../../testing/frontends/real-clock.ts'
import { lowerLimits } from '../../testing/node-sim/transactions/row-limit.ts'
import { intercept } from '../../testing/patch.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { answerText } from '../../testing/postgres/wire-client.ts'
import { type RowList, SqlNode } from '../../testing/queries/sql-node.ts'

const ROWS = 200
const slow = (text: string): string => `length(replace(repeat(${text}, 200), 'a', 'bb'))`
const SLOW = slow('s')
const FILL = `SELECT id, repeat('a', 50), 0 FROM generate_series(1, ${ROWS}) id`

async function run(session: LocalSession, ...statements: string[]): Promise<string> {
  let text = ''
  for (const sql of statements) {
    const answer = await session.query(sql)
    text = answerText(answer)
    assert.ok('rows' in answer, `${sql}: ${JSON.stringify(answer)}`)
  }
  return text
}

async function open(): Promise<LocalSession> {
  const session = new LocalSession()
  await run(session, 'CREATE TABLE t (id int PRIMARY KEY, s text, n int)', `INSERT INTO t ${FILL}`)
  return session
}

/** Returns a function that gives the highest cost of one uninterrupted step since its last call. */
function watchSteps(t: TestContext): () => number {
  let highest = 0
  t.after(
    intercept(CostMeter.prototype, 'charge', ({ self, original }, units) => {
      original(units)
      highest = Math.max(highest, self.cost)
    }),
  )
  return () => {
    const cost = highest
    highest = 0
    return cost
  }
}

test('Q21: the expressions of every kind of write run in time slices', async (t) => {
  const session = await open()
  const highestCost = watchSteps(t)
  const ids = Array.from({ length: ROWS }, (_none, at) => at + 1)
  const update = `UPDATE t SET n = n + ${SLOW}`
  const writes = [
    [update],
    [`${update} WHERE id IN (${ids})`],
    [`UPDATE t SET n = n + 20000 WHERE id IN (${ids}) AND ${SLOW} > 0`],
    [`UPDATE t SET n = n + 20000 RETURNING ${SLOW}`],
    [`INSERT INTO t VALUES (${ids.join('), (')}) ON CONFLICT (id) DO UPDATE SET n = t.n + ${slow('t.s')}`],
    [`BEGIN; UPDATE t SET s = s WHERE id = 1; ${update}; COMMIT`],
    ['BEGIN', update, 'COMMIT'],
    ['BEGIN ISOLATION LEVEL REPEATABLE READ', update, 'COMMIT'],
    [`DO $$ BEGIN ${update}; END $$`],
  ]
  for (const [at, statements] of writes.entries()) {
    await run(session, ...statements)
    assert.ok(highestCost() <= limits.sqlCheapWriteCost, statements.join('; ').slice(0, 200))
    assert.equal(await run(session, 'SELECT DISTINCT n FROM t'), `${20_000 * (at + 1)}`)
  }
})

test('Q21: so do those of a request, which takes effect once under its idempotency key', async (t) => {
  const session = await open()
  const highestCost = watchSteps(t)
  const update = `UPDATE t SET n = n + ${SLOW}`
  const requests = (['classic', 'postgres'] as const).flatMap((dialect) =>
    [update, `BEGIN; ${update}; SELECT sum(${SLOW}) FROM t; COMMIT`].map((text) => ({ dialect, text })),
  )
  for (const [at, { dialect, text }] of requests.entries()) {
    const idempotency = { key: Buffer.from(`key ${at}`), fingerprint: Buffer.alloc(32) }
    for (let copy = 0; copy < 2; copy++)
      assert.equal((await session.node.answer(text, [], {}, { dialect, idempotency })).error, null)
    assert.ok(highestCost() <= limits.sqlCheapWriteCost, `${dialect}: ${text}`)
    assert.equal(await run(session, 'SELECT DISTINCT n FROM t'), `${20_000 * (at + 1)}`)
  }
})

test('Q21: a write that cannot have the locks of a query, or that returns _seq, still runs at apply', async (t) => {
  t.after(lowerLimits({ sqlUserLockBytes: 2_000 }))
  const { node } = new LocalSession()
  await node.rows(
    "CREATE USER ann WITH PASSWORD 'secret-1'; CREATE USER TABLE t (id int PRIMARY KEY, s text, n int)",
  )
  const principal = await node.principalOf('ann')
  const session = new LocalSession(node, { principal })
  const update = `UPDATE t SET n = n + ${SLOW}`
  for (let id = 1; id <= ROWS; id++) await run(session, `INSERT INTO t VALUES (${id}, repeat('a', 50), 0)`)
  await run(session, update, `BEGIN; ${update}; COMMIT`)
  await node.rowsAs(principal, update)
  const { results } = await node.answer(`${update} RETURNING _seq`, [], { principal })
  assert.ok(results[0]?.kind === 'changed' && results[0].returned !== null)
  assert.ok((results[0].returned.sink as RowList).rows.every(([seq]) => seq !== null))
  assert.equal(await run(session, 'SELECT DISTINCT n FROM t'), '80000')
  assert.equal(node.executor.engine.locks.stats.holders, 0)
})

test('Q21: the concurrent writes of an account with few locks do not run out of them', async (t) => {
  t.after(lowerLimits({ sqlUserLockBytes: 400 * ROWS }))
  const { node } = new LocalSession()
  await node.rows("CREATE USER ann WITH PASSWORD 'secret-1'")
  const principal = await node.principalOf('ann')
  const tables = ['a', 'b', 'c', 'd']
  for (const table of tables) {
    await node.rows(`CREATE USER TABLE ${table} (id text PRIMARY KEY, s text, n int)`)
    await node.rowsAs(principal, `INSERT INTO ${table} ${FILL.replace('id,', "repeat('k', 50) || id,")}`)
  }
  const updates = tables.map((table) => node.message(`UPDATE ${table} SET n = n + ${SLOW}`, principal))
  assert.deepEqual(await Promise.all(updates), Array(4).fill('changed'))
})

test('Q21: a query that has run before the estimate does not run again', async () => {
  const session = await open()
  const upsert = (id: string, n: string): string =>
    `INSERT INTO t SELECT ${id}, '', ${n} FROM generate_series(1, ${ROWS}) g
     ON CONFLICT (id) DO UPDATE SET n = ${slow('t.s')}`
  const drawing = upsert("nextval('q')", '0')
  await run(session, 'CREATE SEQUENCE q')
  for (const statements of [[drawing], ['BEGIN', 'UPDATE t SET n = 0 WHERE id = 1', drawing, 'COMMIT']]) {
    await run(session, 'ALTER SEQUENCE q RESTART', ...statements)
    assert.equal(await run(session, 'SELECT count(*) FROM t'), `${ROWS}`)
  }
  await run(session, upsert('g', 'pg_try_advisory_lock(g)::int'), 'SELECT pg_advisory_unlock(1)')
  assert.equal(await run(session, 'SELECT pg_advisory_unlock(1)::int'), '0')
  const request = `BEGIN; SELECT nextval('q'); UPDATE t SET n = ${SLOW}; COMMIT`
  assert.equal((await session.node.answer(request, [], {}, { dialect: 'postgres' })).error, null)
  assert.equal(await run(session, 'SELECT last_value FROM q'), `${ROWS + 1}`)
})

test('Q21: concurrent statements do not conflict, at any isolation level', async () => {
  const first = await open()
  const sessions = [first, new LocalSession(first.node, { processId: 2 })]
  for (const session of sessions) await run(session, 'SET default_transaction_isolation = serializable')
  await Promise.all(sessions.map((session) => run(session, `UPDATE t SET n = n + ${SLOW}`)))
  assert.equal(await run(first, 'SELECT DISTINCT n FROM t'), '40000')
})

/** Two accounts and a table with a slow check. The log applies nothing until `applyAll` is called. */
async function withSlowCheck(t: TestContext) {
  const added = t.mock.method(AccountQueue.prototype, 'add')
  const node = new SqlNode({ clock: realClock })
  const root = new LocalSession(node)
  await run(
    root,
    `CREATE TABLE t (id int PRIMARY KEY, s text, n int CHECK (n = 0 OR ${slow('repeat(s, 10)')} > 0))`,
    `INSERT INTO t ${FILL}`,
    "CREATE USER ann WITH PASSWORD 'secret-1' ROLE service",
  )
  const ann = await node.principalOf('ann')
  const { executor } = node
  const execute = executor.execute.bind(executor)
  const log: (() => void)[] = []
  executor.execute = (command, options, done) => {
    if (command.spec.kind === 'read') execute(command, options, done)
    else log.push(() => execute(command, options, done))
  }
  const finished: string[] = []
  const send = (name: string, sql: string) => {
    const session = new LocalSession(node, name.startsWith('ann') ? { principal: ann } : {})
    return session.query(sql).then((answer) => finished.push(`${name}: ${answerText(answer)}`))
  }
  /** Sends a write, and waits until it has asked for its turn. */
  const enqueue = async (name: string, sql: string): Promise<void> => {
    const before = added.mock.callCount()
    send(name, sql)
    while (added.mock.callCount() === before) await setImmediate()
  }
  const applyAll = async (answers: number): Promise<void> => {
    while (finished.length < answers) {
      log.shift()?.()
      await setImmediate()
    }
  }
  return { log, finished, send, enqueue, applyAll }
}

const part = (at: number): string => `UPDATE t SET n = 1 WHERE id % 10 = ${at}`

test('Q21: accounts take turns with expensive writes, and cheap ones pass them', async (t) => {
  const { log, finished, send, enqueue, applyAll } = await withSlowCheck(t)
  for (const at of [0, 1, 2]) await enqueue(`root ${at}`, part(at))
  await enqueue('ann', part(3))
  send('cheap', "INSERT INTO t VALUES (0, '', 0)")
  while (log.length < 2) await setImmediate()
  await applyAll(5)
  const order = finished.map((line) => line.split(':')[0])
  assert.deepEqual(order.slice(0, 2), ['root 0', 'cheap'])
  assert.ok(order.indexOf('ann') < order.indexOf('root 2'), `${order}`)
})

test('Q21: a write can time out while it waits for its turn, and then has no effect', async (t) => {
  const { finished, send, enqueue, applyAll } = await withSlowCheck(t)
  await enqueue('first', part(0))
  send('late', `SET statement_timeout = 20; ${part(1)}`)
  while (finished.length === 0) await setImmediate()
  assert.match(`${finished}`, /^late: .*57014$/)
  send('next', part(2))
  await applyAll(3)
  send('count', 'SELECT count(*) FROM t WHERE n = 1')
  await applyAll(4)
  assert.equal(finished.at(-1), `count: ${ROWS / 5}`)
})

test('Q21: a write that waits for a lock lets the commit of its holder have a turn', async () => {
  const holder = new LocalSession()
  const { engine } = holder.node.executor
  await run(
    holder,
    `CREATE TABLE t (id int PRIMARY KEY, s text, n int CHECK (${slow('repeat(s, 10)')} > 0))`,
    `INSERT INTO t ${FILL} LIMIT 20`,
  )
  await run(holder, 'BEGIN', 'UPDATE t SET n = n + 1')
  const waiting = run(new LocalSession(holder.node, { processId: 2 }), 'UPDATE t SET n = n + 1')
  while (engine.locks.stats.waiters === 0) await setImmediate()
  await run(holder, 'COMMIT')
  await waiting
  assert.equal(await run(holder, 'SELECT DISTINCT n FROM t'), '2')
})
