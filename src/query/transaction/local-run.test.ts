/** Tests of O15: when an attempt is reused, and when one command both locks and draws. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { lowerLimits } from '../../testing/node-sim/transactions/row-limit.ts'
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

test('O15: an attempt that has skipped its GIN entries is repeated', async ({ mock }) => {
  const [session] = await sessions()
  await session.run('CREATE INDEX ON child USING gin (tags)', 'COMMIT', 'BEGIN')
  const attempts = mock.method(Transaction.prototype, 'privateState')
  await session.run("INSERT INTO child (tags) VALUES ('{a}')")
  assert.equal(attempts.mock.callCount(), 2)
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
  const answer = await untilLock(first, INSERT)
  await second.run(INSERT)
  roundTrips(first)
  executor.release()
  assert.equal(await answer(), '2')
  assert.deepEqual(roundTrips(first), ['lock', 'held', 'lock'], 'the overdraft, the draw and the right key')
})
