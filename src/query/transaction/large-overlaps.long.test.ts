/** Large statements (O16, O17) that overlap other sessions, with the limits on rows at a hundredth of their size. */

import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { lowerLimits } from '../../testing/node-sim/transactions/row-limit.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

let restoreLimits = (): void => {}
before(() => {
  restoreLimits = lowerLimits({ sqlChangedRows: 50, sqlCommitRows: 200 })
})
after(() => restoreLimits())

const SNAPSHOT = 'BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT'
const load = (first: number, last: number): string =>
  `INSERT INTO d SELECT generate_series(${first}, ${last})`

/** The cells of the last result, or the SQLSTATE of the error. */
async function run(session: LocalSession, ...statements: string[]): Promise<string> {
  const answer = await session.query(statements.join(';'))
  return 'error' in answer ? `${answer.error.C}` : answer.rows.flat().join()
}

async function open(...setup: string[]): Promise<[LocalSession, LocalSession]> {
  const a = new LocalSession()
  const tables = ['t', 'd'].map((name) => `CREATE TABLE ${name} (id int PRIMARY KEY, v int)`)
  assert.equal(await run(a, ...tables, 'INSERT INTO t SELECT generate_series(1, 60), 0', ...setup), '')
  return [a, new LocalSession(a.node, { processId: 2 })]
}

async function untilWaiting({ node }: LocalSession): Promise<void> {
  while (node.executor.engine.locks.stats.waiters === 0) await setImmediate()
}

test('O16: INSERT … SELECT does not copy half of a concurrent transaction', async () => {
  const [a, b] = await open(load(100, 120))
  await run(b, 'BEGIN', load(30, 30))
  const sum = run(a, 'BEGIN', 'INSERT INTO d SELECT id, v FROM t', 'SELECT sum(v) FROM d')
  await untilWaiting(a)
  await run(b, 'DELETE FROM d WHERE id = 30', 'UPDATE t SET v = id - 30 WHERE id IN (1, 59)', 'COMMIT')
  assert.equal(await sum, '0')
})

test('O16: a listed row that comes to match between two batches is no target', async () => {
  const [a, b] = await open('UPDATE t SET v = 1 WHERE id = 30')
  await run(b, 'BEGIN', 'UPDATE t SET v = 1 WHERE id IN (1, 30, 59)')
  const deleted = run(
    a,
    'BEGIN',
    `DELETE FROM t WHERE v = 1 AND id IN (${[...Array(60).keys()]}) RETURNING id`,
  )
  await untilWaiting(a)
  await run(b, 'COMMIT')
  assert.equal(await deleted, '30')
})

test('O17: a small load in a large transaction keeps its savepoints', async () => {
  const [a] = await open()
  await run(a, 'BEGIN', 'UPDATE t SET v = 1', load(1, 12), 'SAVEPOINT a', load(13, 27), 'SAVEPOINT b')
  assert.equal(await run(a, load(0, 0), 'ROLLBACK TO a', 'COMMIT', 'SELECT count(*) FROM d'), '12')
})

test('O17: a load with a snapshot does not conflict with an unrelated insert', async () => {
  const [a, b] = await open()
  await run(a, SNAPSHOT)
  await run(b, load(0, 0))
  assert.equal(await run(a, load(1, 60), 'COMMIT', 'SELECT count(*) FROM d'), '61')
})

test('O17: a load into an empty table skips no sequence values', async () => {
  const [a] = await open('CREATE SEQUENCE s')
  await run(a, "INSERT INTO d SELECT nextval('s') FROM generate_series(1, 60)")
  assert.equal(await run(a, 'SELECT max(id) FROM d'), '60')
})

test('O16: batches ignore a pending foreign key of their snapshot whose parent has been dropped', async () => {
  const node = new SqlNode()
  const [a, b] = [new LocalSession(node), new LocalSession(node, { processId: 2 })]
  await run(a, 'CREATE TABLE gone (id int PRIMARY KEY)')
  await run(a, 'CREATE TABLE d (id int PRIMARY KEY, v int REFERENCES d)', load(1, 60))
  void run(b, 'ALTER TABLE d ADD FOREIGN KEY (id) REFERENCES gone')
  while (!node.executor.engine.tables.definitions.tables.some(({ pending }) => pending)) await setImmediate()
  await run(a, SNAPSHOT)
  // The next schema change starts the validation, which fails.
  const c = new LocalSession(node.withBackfill(), { processId: 3 })
  await run(c, 'CREATE TABLE other (id int)')
  assert.equal(await run(c, 'DROP TABLE gone'), '')
  assert.equal(await run(a, 'UPDATE d SET v = 1', 'COMMIT', 'SELECT sum(v) FROM d'), '60')
})
