/** Routes follow from what a statement uses, whatever its text looks like. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { TestAccount } from '../../testing/queries/accounts.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

/** Returns the message of the error, or else the rows of the last statement. */
async function run(session: LocalSession, text: string): Promise<string> {
  const answer = await session.query(text)
  return 'error' in answer ? (answer.error.M ?? '') : answer.rows.join(';')
}

async function open(): Promise<LocalSession> {
  const session = new LocalSession(new SqlNode())
  const setup = `CREATE TABLE t (id int PRIMARY KEY, s text); INSERT INTO t VALUES (1);
    CREATE VIEW ping AS SELECT pg_notify('news', 'hello')::text AS s;
    CREATE VIEW guard AS SELECT pg_try_advisory_xact_lock(1); LISTEN news`
  assert.equal(await run(session, setup), '')
  return session
}

async function countNotifications(session: LocalSession): Promise<number> {
  const connection = await session.connection()
  let count = 0
  while (connection.takeNotification() !== null) count++
  return count
}

test('P19: a view notifies outside a transaction, for connections and for requests', async () => {
  const session = await open()
  for (const text of [
    'SELECT * FROM ping',
    'EXPLAIN ANALYZE SELECT * FROM ping',
    'INSERT INTO t SELECT 2, s FROM ping ON CONFLICT DO NOTHING',
    'BEGIN; DELETE FROM t WHERE id = 2; INSERT INTO t SELECT 2, s FROM ping; COMMIT',
  ]) {
    await run(session, text)
    assert.equal(await countNotifications(session), 1, text)
    assert.equal((await session.node.answer(text, [], {}, { dialect: 'postgres' })).error, null, text)
    assert.equal(await countNotifications(session), 1, text)
  }
})

test('R13: a request with a key notifies once, also through a view', async () => {
  for (const text of ["SELECT pg_notify('news', '')", 'TABLE ping', 'SELECT 1; TABLE ping']) {
    const session = await open()
    const idempotency = { key: Buffer.from('k'), fingerprint: Buffer.alloc(16) }
    for (const isRepeat of [false, true]) {
      const { error, isReplay } = await session.node.answer(
        text,
        [],
        {},
        { dialect: 'postgres', idempotency },
      )
      assert.deepEqual([error, isReplay], [null, isRepeat], text)
    }
    assert.equal(await countNotifications(session), 1, text)
  }
})

test('P11: the advisory lock of a view lasts until the end of its transaction', async () => {
  const text = "TABLE guard; SELECT _seq FROM t; SELECT count(*) FROM pg_locks WHERE locktype = 'advisory'"
  assert.equal(await run(await open(), text), '1')
})

for (const [word, text] of [
  ['pg_notify(', "UPDATE t SET s = 'a' $ WHERE id = 1"],
  ['_seq', "UPDATE t SET s = 'a' $ WHERE id = 1; SELECT s FROM t"],
  ['pg_advisory_xact_lock', "UPDATE t SET s = 'a' $ WHERE id = 1; SELECT _seq FROM t"],
] as const) {
  test(`P11: ${word} in a comment or a string changes no route`, async () => {
    const commandsWith = async (inserted: string): Promise<string[]> => {
      const session = await open()
      const { executor } = session.node
      executor.isRecording = true
      assert.ok('rows' in (await session.query(text.replace('$', inserted))))
      return executor.seen.map(({ command }) => command.spec.name)
    }
    const plain = await commandsWith('')
    assert.deepEqual(await commandsWith(`/* ${word} */`), plain)
    assert.deepEqual(await commandsWith(`|| '${word}'`), plain)
  })
}

test('P7: neither a cached plan nor a binding error gets an account past authorization', async () => {
  const root = await open()
  await run(root, 'CREATE VIEW v AS TABLE t')
  const user = new LocalSession(root.node, { principal: new TestAccount('ann', 'user').principal })
  const hidden = await run(user, 'TABLE missing')
  for (const text of [
    'TABLE t',
    'TABLE v',
    'SELECT nothing FROM t',
    "UPDATE t SET s = 'b' WHERE id = 1",
    'UPDATE t SET nothing = 1',
    'UPDATE v SET id = 1',
    'DELETE FROM t USING v WHERE false',
    'INSERT INTO t VALUES (1, 2, 3)',
    'DELETE FROM t WHERE id = 7; DELETE FROM t WHERE id = 8',
    'PREPARE p AS TABLE t',
  ]) {
    assert.notEqual(await run(root, text), hidden, text)
    assert.equal(await run(user, text), hidden, text)
  }
})

test('the arguments of EXECUTE can open the transaction', async () => {
  const session = await open()
  await run(session, 'PREPARE p (text) AS SELECT $1')
  assert.equal(await run(session, "EXECUTE p (pg_notify('news', ''))"), '')
  assert.equal(await countNotifications(session), 1)
  await run(session, 'BEGIN')
  assert.equal(await run(session, 'EXECUTE p (pg_try_advisory_xact_lock(1))'), 'true')
  assert.equal(await run(session, "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory'"), '1')
})
