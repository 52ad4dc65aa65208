/** Transaction blocks on one node: their locks, their limits, their routes, and notifications. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextIteration } from 'node:timers/promises'
import { limits } from '../../protocol/limits.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { TestAccount } from '../../testing/queries/accounts.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

const LOCK = 'SELECT id FROM t WHERE id = $ FOR UPDATE NOWAIT'

/** Returns the SQLSTATE of the error, or else the rows or the tag of the last statement. */
async function run(session: LocalSession, text: string): Promise<string> {
  const answer = await session.query(text)
  return 'error' in answer ? (answer.error.C ?? '') : answer.rows.join(';') || answer.tag
}

async function open(node = new SqlNode()): Promise<[LocalSession, LocalSession]> {
  const session = new LocalSession(node)
  await run(session, 'CREATE TABLE t (id int PRIMARY KEY, n int)')
  await run(session, 'INSERT INTO t VALUES (1, 0), (2, 0)')
  return [session, new LocalSession(node)]
}

async function received(session: LocalSession): Promise<string[]> {
  const connection = await session.connection()
  const payloads: string[] = []
  for (let next = connection.takeNotification(); next !== null; next = connection.takeNotification())
    payloads.push(next.payload)
  return payloads
}

test('P19: an error releases the locks since the last savepoint at once, and a disconnect all of them', async () => {
  const [a, b] = await open()
  const tryLocks = async (): Promise<string[]> => [
    await run(b, LOCK.replace('$', '1')),
    await run(b, LOCK.replace('$', '2')),
  ]
  await run(a, 'BEGIN; UPDATE t SET n = 1 WHERE id = 1; SAVEPOINT s; UPDATE t SET n = 1')
  assert.deepEqual(await tryLocks(), ['55P03', '55P03'])
  assert.equal(await run(a, 'SELECT 1 / 0'), '22012')
  assert.deepEqual(await tryLocks(), ['55P03', '2'])
  ;(await a.connection()).close()
  assert.equal(await run(b, 'UPDATE t SET n = n + 5 RETURNING n'), '5;5')
})

test('P19: a statement that is canceled while it waits for a lock leaves the earlier work intact', async () => {
  const [a, b] = await open()
  await run(a, 'BEGIN; UPDATE t SET n = 1 WHERE id = 2')
  await run(b, 'BEGIN; INSERT INTO t VALUES (3, 3); SAVEPOINT s; INSERT INTO t VALUES (4, 4)')
  const waiting = run(b, 'UPDATE t SET n = 9')
  while (a.node.executor.engine.locks.holders().every(({ waiting }) => waiting === null))
    await nextIteration()
  ;(await b.connection()).cancel()
  assert.equal(await waiting, '57014')
  assert.equal(await run(b, 'ROLLBACK TO s; COMMIT; TABLE t'), '1,0;2,0;3,3')
})

test('P24: writes that arrive as a whole transaction take one command', async (t) => {
  const [a] = await open()
  const execute = t.mock.method(a.node.executor, 'execute')
  await run(a, 'BEGIN')
  assert.equal(await run(a, 'INSERT INTO t VALUES (3, 0); UPDATE t SET n = 1 WHERE id = 3; COMMIT'), 'COMMIT')
  const commands = execute.mock.calls.map(({ arguments: [{ spec }] }) => spec.name)
  // Q21: the first execution of a plan begins with a trial.
  assert.deepEqual(commands.sort(), ['internal|changerows', 'internal|localread'])
})

test('a transaction cannot commit once its account has changed, and cannot change accounts', async () => {
  const [a] = await open()
  const account = new TestAccount('ann', 'service')
  const ann = new LocalSession(a.node, { principal: account.principal })
  await run(ann, 'BEGIN; DELETE FROM t')
  account.change({ role: 'user' })
  assert.equal(await run(ann, 'COMMIT'), '42501')
  assert.equal(await run(a, 'DELETE FROM t'), 'DELETE 2')
  assert.equal(await run(a, "CREATE USER bob WITH PASSWORD 'long enough secret'; ROLLBACK"), '0A000')
})

test('savepoints, channels and open transactions are bounded', async () => {
  const [a] = await open()
  await run(a, 'BEGIN')
  assert.equal(await run(a, 'SAVEPOINT s;'.repeat(limits.sqlSavepoints)), 'SAVEPOINT')
  assert.equal(await run(a, 'SAVEPOINT s'), '54000')
  const channels = Array.from({ length: limits.sqlChannels }, (_, at) => `LISTEN c${at};`)
  assert.equal(await run(a, `ROLLBACK; ${channels.join('')}`), 'LISTEN')
  assert.equal(await run(a, 'LISTEN more'), '54000')
  assert.equal(await run(a, `BEGIN; ${'UNLISTEN c0; SAVEPOINT s;'.repeat(200)}`), '53200')
  const { principal } = new TestAccount('ann', 'user')
  const sessions = Array.from(
    { length: limits.sqlOpenTransactions / 10 },
    () => new LocalSession(a.node, { principal }),
  )
  for (const session of sessions) assert.equal(await run(session, 'BEGIN; SELECT 1'), '1')
  const last = new LocalSession(a.node, { principal })
  assert.equal(await run(last, 'BEGIN; SELECT 1'), '53000')
  assert.equal(await run(a, 'ROLLBACK; BEGIN; SELECT 1'), '1')
  await run(sessions[0] as LocalSession, 'COMMIT')
  assert.equal(await run(last, 'ROLLBACK; BEGIN; SELECT 1'), '1')
})

test('P19: notifications stay within their database and owner, and wait for the end of a transaction', async () => {
  const [a, b] = await open()
  await run(a, 'CREATE DATABASE other')
  const ann = { principal: new TestAccount('ann', 'user').principal }
  const others = [{ database: 'other' }, ann, { principal: new TestAccount('bob', 'user').principal }].map(
    (options) => new LocalSession(a.node, options),
  )
  for (const session of [b, ...others]) await run(session, 'LISTEN news')
  await run(b, 'BEGIN')
  await run(a, "INSERT INTO t VALUES (3, 0) RETURNING pg_notify('news', id::text)")
  await run(a, "WITH d AS (DELETE FROM t RETURNING id) SELECT pg_notify('news', 'gone') FROM d")
  assert.equal(await run(a, "NOTIFY news, 'lost'; SELECT 1 / 0"), '22012')
  await run(new LocalSession(a.node, ann), "NOTIFY news, 'own'")
  assert.deepEqual(await Promise.all([b, ...others].map(received)), [[], [], ['own'], []])
  await run(b, 'COMMIT')
  assert.deepEqual(await received(b), ['3', 'gone'])
})

test('P19: a listener that takes no notifications is disconnected before it misses one', async () => {
  const [a, prompt] = await open()
  const reasons: string[] = []
  const slow = new LocalSession(a.node, { terminate: (reason) => reasons.push(reason) })
  for (const session of [slow, prompt]) await run(session, 'LISTEN news')
  const send = (count: number): Promise<string> =>
    run(a, `SELECT count(pg_notify('news', repeat('x', 7000) || g)) FROM generate_series(1, ${count}) g`)
  assert.equal(await send(200), '54000')
  for (let round = 0; round < 13; round++) {
    assert.equal(await send(100), '100')
    assert.equal((await received(prompt)).length, 100)
  }
  assert.match(reasons.join(), /^because it may have missed a notification: [^,]*$/)
  assert.deepEqual(await received(slow), [])
})

test('P19: a snapshot install disconnects the listeners, and only them', async (t) => {
  const [a] = await open()
  const listen = t.mock.method(a.node.executor, 'listen')
  const ended: string[] = []
  for (const text of ['LISTEN news', 'LISTEN news; COMMIT; UNLISTEN news'])
    await run(new LocalSession(a.node, { terminate: () => ended.push(text) }), text)
  for (const call of listen.mock.calls) call.arguments[0].reset()
  await nextIteration()
  assert.deepEqual(ended, ['LISTEN news'])
})
