/** Tests of O15: when an attempt is reused, and when one command both locks and draws. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { lowerLimits, withoutStoredLocks } from '../../testing/node-sim/transactions/row-limit.ts'
import { CountingSession } from '../../testing/queries/counting-session.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'
import { Transaction } from './state/transaction.ts'

const INSERT = 'INSERT INTO child (parent) VALUES (1) RETURNING id'
const UPDATE = 'UPDATE parent SET n = n + 1 WHERE id = 1 RETURNING n'

/** The first session is in a transaction block. */
async function sessions(): Promise<[CountingSession, CountingSession]> {
  const node = new SqlNode().withBackfill()
  const first = new CountingSession(node)
  await first.run(
    'CREATE TABLE parent (id int PRIMARY KEY, n int)',
    'CREATE TABLE child (id serial PRIMARY KEY, parent int REFERENCES parent, tags text[])',
    'INSERT INTO parent VALUES (1, 0)',
    'BEGIN',
    UPDATE,
    'ROLLBACK',
    'BEGIN',
  )
  node.executor.isRecording = true
  return [first, new CountingSession(node)]
}

/** The log commands and read barriers since the last call. */
function roundTrips({ node }: CountingSession): string[] {
  return node.executor.seen
    .splice(0)
    .filter(({ command, options }) => command.spec.kind !== 'read' || options.consistency !== 'stale')
    .map(({ command }) => command.spec.name.replace('internal|', ''))
}

/** Starts a statement, and holds its `lock` command back until the executor releases it. */
async function untilLock(
  { node: { executor }, query }: CountingSession,
  text: string,
): Promise<() => Promise<string>> {
  executor.isHolding = true
  const { held } = executor
  const answered = query(text)
  while (executor.held === held) await setImmediate()
  while (executor.held > held && executor.seen.at(-1)?.command.spec.name !== 'internal|lock')
    executor.releaseLast()
  executor.isHolding = false
  return async () => {
    const answer = await answered
    return 'error' in answer ? `${answer.error.C}` : answer.rows.join()
  }
}

test('O15: an insert, an update and a commit take three commands and two attempts', async ({ mock }) => {
  const [session] = await sessions()
  const attempts = mock.method(Transaction.prototype, 'privateState')
  await session.run(INSERT, UPDATE, 'COMMIT')
  assert.deepEqual(roundTrips(session), ['lock', 'lock', 'held'])
  assert.equal(attempts.mock.callCount(), 2)
})

test('O15: concurrent inserts on one node predict different values', async () => {
  const [first, second] = await sessions()
  await second.run('BEGIN')
  const answers = [await untilLock(first, INSERT), await untilLock(second, INSERT)]
  first.node.executor.release()
  assert.deepEqual(await Promise.all(answers.map((answer) => answer())), ['1', '2'])
  assert.deepEqual(roundTrips(first), ['lock', 'lock'])
})

for (const [statement, overtaker, expected] of [
  [UPDATE, UPDATE, '2'],
  [UPDATE, 'DELETE FROM parent', ''],
  [UPDATE, 'TRUNCATE parent CASCADE', ''],
  [UPDATE, 'ALTER TABLE parent ADD CHECK (n = 0)', '23514'],
  [INSERT, INSERT, '2'],
  [INSERT, 'INSERT INTO child VALUES (1, 1)', '23505'],
  [INSERT, 'DELETE FROM parent', '23503'],
  [INSERT, "SELECT setval('child_id_seq', 7)", '8'],
  [INSERT, 'ALTER SEQUENCE child_id_seq RESTART 5', '5'],
  ['DELETE FROM parent WHERE id = 1', INSERT, '23503'],
] as const) {
  test(`O15: ${statement}, overtaken by ${overtaker}`, async () => {
    const [first, second] = await sessions()
    const answer = await untilLock(first, statement)
    await second.run(overtaker)
    first.node.executor.release()
    assert.equal(await answer(), expected)
    await first.run('COMMIT')
  })
}

test('O15: a wrong prediction does not lock the key of the value that another session has drawn', async () => {
  const [first, second] = await sessions()
  const { executor } = first.node
  const answer = await untilLock(first, INSERT)
  await second.run("SELECT nextval('child_id_seq')")
  executor.isHolding = true
  executor.release()
  executor.isHolding = false
  await second.run('INSERT INTO child VALUES (1, 1)')
  executor.release()
  assert.equal(await answer(), '2')
})

test('O15: nothing is drawn while another transaction has the table', async () => {
  const [first, second] = await sessions()
  const answer = await untilLock(first, INSERT)
  await second.run('BEGIN', 'LOCK TABLE child')
  first.node.executor.release()
  assert.deepEqual(await second.run(INSERT), [['1']])
  await second.run('COMMIT')
  assert.equal(await answer(), '2')
})

test('O15: a large attempt skips its GIN entries and is repeated, and a small one is reused', async ({
  mock,
}) => {
  const [session] = await sessions()
  await session.run('CREATE INDEX ON child USING gin (tags)', 'COMMIT', 'BEGIN')
  const attempts = mock.method(Transaction.prototype, 'privateState')
  await session.run("INSERT INTO child (tags) VALUES ('{a}')")
  assert.equal(attempts.mock.callCount(), 1)
  await session.run("INSERT INTO child (tags) VALUES (ARRAY['a', repeat('b', 18000)])")
  assert.equal(attempts.mock.callCount(), 3)
  await session.run('COMMIT', 'SET enable_seqscan = off')
  assert.deepEqual(await session.run("SELECT id FROM child WHERE tags @> '{a}' ORDER BY id"), [['1'], ['2']])
})

for (const [option, expected] of [
  ['CYCLE', ['2', '3', '1']],
  ['NO CYCLE', ['2', '3', '2200H']],
] as const) {
  test(`O15: predictions reach the end of a sequence with ${option}`, async () => {
    const [first, second] = await sessions()
    const third = new CountingSession(first.node)
    await second.run(`ALTER SEQUENCE child_id_seq MAXVALUE 3 RESTART 2 ${option}`, 'BEGIN')
    await third.run('BEGIN')
    const answers: (() => Promise<string>)[] = []
    for (const session of [first, second, third]) answers.push(await untilLock(session, INSERT))
    first.node.executor.release()
    assert.deepEqual(await Promise.all(answers.map((answer) => answer())), expected)
  })
}

test('O15: a full lock table does not make a statement lock the key of a wrong prediction', async (t) => {
  const [first, second] = await sessions()
  const { executor } = first.node
  t.after(lowerLimits({ sqlLockTableBytes: 1 }))
  t.after(withoutStoredLocks())
  const answer = await untilLock(first, INSERT)
  await second.run(INSERT)
  roundTrips(first)
  executor.release()
  assert.equal(await answer(), '2')
  assert.deepEqual(roundTrips(first), ['lock', 'held', 'lock'], 'the overdraft, the draw and the right key')
})

/** Adds a table with a unique key and another index. */
async function withUsers(): Promise<[CountingSession, CountingSession]> {
  const [first, second] = await sessions()
  await second.run(
    'CREATE TABLE users (id int PRIMARY KEY, email text UNIQUE, team int, n int DEFAULT 0)',
    'CREATE INDEX ON users (team)',
    "INSERT INTO users SELECT g, 'u' || g, least(g / 3, 20) FROM generate_series(1, 400) g",
  )
  roundTrips(first)
  return [first, second]
}

test('a write by a unique key takes the round trips of one by the primary key, and no snapshot', async ({
  mock,
}) => {
  const [first, second] = await withUsers()
  const pin = mock.method(first.node.executor.store, 'pin')
  assert.deepEqual(await second.run("UPDATE users SET n = 1 WHERE email = 'u7' RETURNING id"), [['7']])
  assert.deepEqual(roundTrips(first), ['changerows'])
  await first.run("UPDATE users SET email = 'v7' WHERE email = 'u7' AND n = 1")
  assert.deepEqual(roundTrips(first), ['lock'])
  assert.deepEqual(await first.run("SELECT id FROM users WHERE email = 'u7'"), [])
  assert.deepEqual(await first.run("DELETE FROM users WHERE email = 'v7' RETURNING id"), [['7']])
  assert.deepEqual(await first.run('UPDATE users SET n = 2 WHERE team = 2 RETURNING id'), [['6'], ['8']])
  assert.equal(pin.mock.callCount(), 0)
  assert.equal((await first.run('UPDATE users SET n = 2 WHERE team = 20 RETURNING id')).length, 341)
})

test('partial and expression indexes serve such writes too, whatever the values of the first', async ({
  mock,
}) => {
  const [first, second] = await withUsers()
  await second.run(
    'ALTER TABLE users DROP CONSTRAINT users_email_key',
    'CREATE UNIQUE INDEX ON users (upper(email)) WHERE n IS NOT NULL',
    "CREATE UNIQUE INDEX ON users (n) WHERE email = 'u1'",
    'UPDATE users SET n = id',
  )
  const update = (where: string) => second.run(`UPDATE users SET team = 0 WHERE ${where} RETURNING id`)
  for (const id of [1, 2]) assert.deepEqual(await update(`n = ${id} AND email = 'u${id}'`), [[`${id}`]])
  const pin = mock.method(first.node.executor.store, 'pin')
  for (const id of [7, 8])
    assert.deepEqual(await update(`upper(email) = 'U${id}' AND n IS NOT NULL`), [[`${id}`]])
  assert.equal(pin.mock.callCount(), 0)
})

test('a write by a unique key finds the row that has the value by the time of its lock', async () => {
  const [first, second] = await withUsers()
  const answer = await untilLock(first, "UPDATE users SET n = 1 WHERE email = 'u7' RETURNING id")
  await second.run("UPDATE users SET email = NULL WHERE id = 7; UPDATE users SET email = 'u7' WHERE id = 8")
  first.node.executor.release()
  assert.equal(await answer(), '8')
  // Two such writes could deadlock if they kept the lock of the row that they have left.
  assert.deepEqual(await second.run('SELECT id FROM users WHERE id = 7 FOR UPDATE NOWAIT'), [['7']])
})

for (const where of ["email = 'nobody'", "email = 'u7' AND n = 5", 'team = -1', 'n = 5']) {
  test(`a write WHERE ${where} finds no row, and sends only a read barrier`, async () => {
    for (const session of await withUsers()) {
      for (const text of ['UPDATE users SET n = 1', 'DELETE FROM users']) {
        assert.deepEqual(await session.run(`${text} WHERE ${where} RETURNING id`), [])
        assert.deepEqual(roundTrips(session), ['readrows'])
      }
    }
  })
}

test('a write that finds no row waits for an exclusive lock, and then sees what its holder has done', async () => {
  for (const before of ['', 'BEGIN']) {
    const [first, second] = await withUsers()
    await first.run('LOCK TABLE users', "INSERT INTO users VALUES (0, 'new')")
    await second.run(before)
    const answer = second.run('UPDATE users SET n = 1 WHERE id = 0 RETURNING id')
    const third = new CountingSession(first.node)
    await third.run(before)
    const searched = third.run("UPDATE users SET team = 1 WHERE email = 'new' RETURNING id")
    while (first.node.executor.engine.locks.stats.waiters < 2) await setImmediate()
    await first.run('COMMIT')
    assert.deepEqual(await answer, [['0']])
    await second.run('COMMIT')
    assert.deepEqual(await searched, [['0']])
  }
})

test('O15: a cascade is reused unless a table that it has searched has changed', async ({ mock }) => {
  const [first, second] = await sessions()
  await second.run(
    'CREATE TABLE line (id serial PRIMARY KEY, parent int REFERENCES parent ON DELETE CASCADE)',
    'INSERT INTO parent VALUES (2, 0); INSERT INTO line (parent) VALUES (1), (2)',
  )
  const attempts = mock.method(Transaction.prototype, 'privateState')
  await first.run('DELETE FROM parent WHERE id = 1')
  assert.equal(attempts.mock.callCount(), 1)
  const answer = await untilLock(first, 'DELETE FROM parent WHERE id = 2 RETURNING id')
  await second.run('INSERT INTO line (parent) VALUES (2)')
  first.node.executor.release()
  assert.equal(await answer(), '2')
  assert.deepEqual(await first.run('SELECT * FROM line'), [])
})
