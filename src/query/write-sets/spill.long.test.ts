/** Transactions whose write sets and lists spill (L1, L2), with a threshold of a few rows. */

import assert from 'node:assert/strict'
import { after, afterEach, before, test } from 'node:test'
import { codedError } from '../../lib/coded-error.ts'
import { limits } from '../../protocol/limits.ts'
import { eventually } from '../../testing/frontends/frontend-fixture.ts'
import { lowerLimits } from '../../testing/node-sim/transactions/row-limit.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'

const session = new LocalSession()
const { spillDisk: disk, hosts } = session.node.executor
const { temporaryFiles: files, transactionMemory } = hosts.meta
const { capacity } = disk

/** The cells of the last result, or the SQLSTATE of the first error. */
async function run(...statements: string[]): Promise<string> {
  let cells = ''
  for (const sql of statements) {
    const answer = await session.query(sql)
    if ('error' in answer) return `${answer.error.C}`
    cells = answer.rows.flat().join()
  }
  return cells
}

const insert = (first: number, count: number): string =>
  `INSERT INTO t SELECT n, n * 37 % 100003, n % 7 FROM generate_series(${first}, ${first + count - 1}) n`

let restoreLimits = (): void => {}
let writtenBytes = 0
before(() => {
  restoreLimits = lowerLimits({ sqlWriteSetBytes: 4_000 })
})
after(() => restoreLimits())

async function begin(...setup: string[]): Promise<void> {
  const table = 'CREATE TABLE t (id int PRIMARY KEY, u int UNIQUE, k int); CREATE INDEX ON t (k)'
  assert.equal(
    await run('DROP TABLE IF EXISTS c, log, t CASCADE', table, insert(1, 100), ...setup, 'BEGIN'),
    '',
  )
  writtenBytes = files.writtenBytes
}

const assertSpilled = (): void => assert.ok(files.writtenBytes > writtenBytes, 'nothing has spilled')

afterEach(async () => {
  disk.intercept = () => null
  disk.capacity = capacity
  files.fallbackBytes = limits.queryBytes
  await run('ROLLBACK')
  await eventually(() => disk.files.size === 0)
  assert.deepEqual([files.metrics.heldBytes, transactionMemory.bytes], [0, 0])
})

test('L1: queries, constraints and the commit see spilled changes', async () => {
  await begin()
  assert.equal(
    await run(insert(101, 100), 'UPDATE t SET k = 9 WHERE id % 2 = 0', 'DELETE FROM t WHERE id % 5 = 0'),
    '',
  )
  assertSpilled()
  const checks = async (): Promise<string[]> => [
    await run('SELECT count(*), sum(id) FROM t'),
    await run('SELECT id FROM t WHERE k = 9 ORDER BY id DESC LIMIT 3'),
    await run('SELECT k FROM t WHERE id = 102'),
    await run('SELECT id FROM t WHERE u IN (37 * 105, 37 * 106)'),
  ]
  const expected = ['160,16000', '198,196,194', '9', '106']
  assert.deepEqual(await checks(), expected)
  assert.equal(await run('SAVEPOINT s', 'INSERT INTO t VALUES (500, 37 * 106, 0)'), '23505')
  assert.equal(await run('ROLLBACK TO s', 'COMMIT'), '')
  assert.deepEqual(await checks(), expected)
})

test('L1: every savepoint survives, and many of them take little memory', async () => {
  await begin()
  for (let at = 0; at < 40; at++) assert.equal(await run(`SAVEPOINT s${at}`, insert(101 + 5 * at, 5)), '')
  assertSpilled()
  assert.ok(transactionMemory.bytes < 200_000, `${transactionMemory.bytes}`)
  for (const at of [39, 38, 21, 20, 1]) {
    assert.equal(await run(`ROLLBACK TO s${at}`, 'SELECT count(k) FROM t'), `${100 + 5 * at}`)
    assert.equal(await run('UPDATE t SET k = k + 1'), '')
  }
  assert.equal(await run('COMMIT', 'SELECT count(*), min(k) FROM t'), '105,1')
})

test('L1: a cursor WITH HOLD reads its spilled version after the commit', async () => {
  await begin()
  assert.equal(
    await run(insert(101, 3_000), 'DECLARE held CURSOR WITH HOLD FOR SELECT id FROM t', 'FETCH held'),
    '1',
  )
  assertSpilled()
  assert.equal(await run('DELETE FROM t WHERE id > 200', 'COMMIT', 'MOVE 3098 held', 'FETCH 2 held'), '3100')
  assert.equal(await run('CLOSE held'), '')
})

test('L1: a routine spills between its statements, and its exception blocks roll back', async () => {
  await begin()
  const loop = `DO $$ BEGIN FOR n IN 101..400 LOOP BEGIN
    INSERT INTO t VALUES (n, -n, 0); PERFORM 1 / (n % 3);
    EXCEPTION WHEN division_by_zero THEN END; END LOOP; END $$`
  assert.equal(await run(loop), '')
  assertSpilled()
  assert.ok(transactionMemory.bytes < 100_000, `${transactionMemory.bytes}`)
  assert.equal(await run('COMMIT', 'SELECT count(k) FROM t'), '300')
})

test('F7: a spilled row is not taken for one that a trigger has changed', async () => {
  await begin(
    'CREATE TABLE log (id int)',
    `CREATE OR REPLACE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
      INSERT INTO log VALUES (NEW.id);
      IF NEW.k = -1 THEN UPDATE t SET k = 0 WHERE id = NEW.id + 1; END IF;
      RETURN NEW; END $$`,
    'CREATE TRIGGER note BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION note()',
  )
  assert.equal(await run(insert(101, 20), 'UPDATE t SET k = 1', 'SELECT count(*) FROM log'), '120')
  assertSpilled()
  assert.equal(await run('UPDATE t SET k = -1'), '27000')
})

test('L1: without a disk, the records stay in memory up to a limit, and then only the statement fails', async () => {
  for (const state of ['53100', '58030']) {
    await begin()
    if (state === '53100') disk.capacity = 0
    else disk.intercept = (operation) => (operation === 'write' ? codedError('EIO', 'write') : null)
    files.fallbackBytes = 30_000
    assert.equal(await run(insert(101, 100), 'SAVEPOINT s'), '')
    assert.equal(await run(insert(201, 1_000)), state)
    assert.equal(await run('ROLLBACK TO s', 'COMMIT', 'SELECT count(k) FROM t'), '200')
    disk.capacity = capacity
  }
})

test('L1: a failed read fails its statement or commit, and loses no row silently', async () => {
  const reads = ['SELECT count(k) FROM t', 'SELECT * FROM t WHERE id = 150', 'DELETE FROM t WHERE id = 150']
  for (const sql of [
    ...reads,
    'SELECT b.* FROM t a JOIN t b ON b.id = a.id + 100 WHERE a.id = 1',
    'COMMIT',
  ]) {
    await begin()
    assert.equal(await run(insert(101, 100)), '')
    disk.intercept = (operation) => (operation === 'read' ? codedError('EIO', 'read') : null)
    assert.equal(await run(sql), '58030', sql)
    disk.intercept = () => null
    assert.equal(await run('ROLLBACK', 'SELECT count(k) FROM t'), '100')
  }
})

test('L1: a connection that closes during a spill leaves no file', async () => {
  await begin()
  const other = new LocalSession(session.node, { processId: 2 })
  const connection = await other.connection()
  let isClosed = false
  disk.intercept = (operation) => {
    if (operation === 'write' && !isClosed) connection.close()
    isClosed ||= operation === 'write'
    return null
  }
  await other.query('BEGIN')
  void other.query(insert(101, 100))
  await eventually(() => isClosed && disk.files.size === 0)
  assert.equal(await run(insert(101, 1), 'SELECT count(k) FROM t'), '101')
})
