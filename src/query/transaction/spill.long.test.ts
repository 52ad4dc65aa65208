/** Transactions whose write sets and lists spill (L1, L2), with a threshold of a few rows. */

import assert from 'node:assert/strict'
import { after, afterEach, before, type TestContext, test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { ROOT } from '../../api/execute.ts'
import { KeyConstraints } from '../../engine/write-plans/key-constraints.ts'
import { TableRows } from '../../engine/write-plans/table-rows.ts'
import { codedError } from '../../lib/coded-error.ts'
import { limits } from '../../protocol/limits.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { eventually } from '../../testing/frontends/frontend-fixture.ts'
import { lowerLimits } from '../../testing/node-sim/transactions/row-limit.ts'
import { LocalSession, RecordedOutput } from '../../testing/postgres/local-session.ts'
import { SpilledRows } from '../connection/spilled-rows.ts'
import { drive } from '../runtime/driver.ts'
import { TableStaging } from './layer/stage-table.ts'
import { SpilledList, TransactionFile } from './state/transaction-file.ts'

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

/** Runs `work` with batches of ten rows, and returns the most rows whose keys one local run has checked. */
async function largestCheck(t: TestContext, work: () => Promise<void>): Promise<number> {
  const { mock } = t.mock.method(KeyConstraints.prototype, 'note')
  const restore = lowerLimits({ sqlChangedRows: 10 })
  await work().finally(restore)
  mock.restore()
  return Math.max(0, ...mock.calls.map(({ arguments: [, changes] }) => changes.length))
}

test('L2: deferred constraints are checked in batches, and only if a due one is involved', async (t) => {
  await begin(
    'CREATE TABLE c (id int PRIMARY KEY, t int CONSTRAINT parent REFERENCES t INITIALLY DEFERRED, ' +
      'v int CONSTRAINT once UNIQUE INITIALLY DEFERRED)',
  )
  const check = (expected: string) => async () =>
    assert.equal(await run('SAVEPOINT s', 'SET CONSTRAINTS ALL IMMEDIATE'), expected)
  assert.equal(await run(insert(101, 100)), '')
  assert.equal(await largestCheck(t, check('')), 0)
  assert.equal(await run('ROLLBACK TO s', 'INSERT INTO c SELECT id, id, id FROM t'), '')
  assert.equal(await largestCheck(t, check('')), 10)
  for (const [sql, state] of [
    ['UPDATE c SET t = 999 WHERE id = 200', '23503'],
    ['UPDATE c SET v = 1 WHERE id = 200', '23505'],
    ['DELETE FROM t WHERE id = 99', '23503'],
  ] as const) {
    assert.equal(await run('ROLLBACK TO s', sql), '')
    await largestCheck(t, check(state))
    assert.equal(await run('ROLLBACK TO s', 'DELETE FROM c WHERE id IN (99, 200)'), '')
    assert.equal(await run('INSERT INTO t VALUES (99, -1) ON CONFLICT DO NOTHING'), '')
    await largestCheck(t, check(''))
    assert.equal(
      await run('ROLLBACK TO s', 'INSERT INTO c VALUES (99, 99, 99), (200, 200, 200)', 'SAVEPOINT s'),
      '',
    )
  }
})

test('L2: CREATE INDEX indexes spilled rows in batches', async (t) => {
  await begin('ALTER TABLE t ADD tags int[]', 'UPDATE t SET tags = ARRAY[id]')
  assert.equal(await run(insert(101, 100), 'UPDATE t SET k = -id, tags = ARRAY[-id] WHERE id > 50'), '')
  const { mock } = t.mock.method(TableRows.prototype, 'backfillIndex')
  const restore = lowerLimits({ sqlChangedRows: 10 })
  try {
    assert.equal(
      await run('SAVEPOINT s', 'CREATE UNIQUE INDEX ON t (abs(nullif(k, 1) - 1)) WHERE id > 90'),
      '',
    )
    assert.equal(await run('ROLLBACK TO s', 'CREATE UNIQUE INDEX ON t ((id % 140)) WHERE id > 50'), '23505')
    assert.equal(
      await run('ROLLBACK TO s', 'CREATE INDEX ON t USING gin (tags)', 'CREATE INDEX ON t ((-k))'),
      '',
    )
  } finally {
    restore()
  }
  assert.ok(mock.calls.filter(({ arguments: [, rows] }) => rows.length === 10).length > 45)
  for (const step of ['SELECT 1', 'COMMIT']) {
    assert.equal(await run(step, 'SELECT id FROM t WHERE -k = 177'), '177')
    assert.equal(
      await run('SELECT id FROM t WHERE tags && ARRAY[50, 51, -52, -200] ORDER BY id'),
      '50,52,200',
    )
  }
})

test('L2: AFTER triggers fire in order from a queue that has spilled', async (t) => {
  const firedWith = async (sqlWriteSetBytes: number): Promise<string> => {
    await begin(
      'CREATE TABLE log (n serial, line text)',
      `CREATE OR REPLACE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
        INSERT INTO log (line) VALUES (concat_ws(' ', TG_NAME, TG_OP, OLD, NEW)); RETURN NULL; END $$`,
      'CREATE TRIGGER a AFTER INSERT OR UPDATE ON t FOR EACH ROW WHEN (NEW.k > 2) EXECUTE FUNCTION note()',
      'CREATE TRIGGER b AFTER INSERT OR UPDATE OR DELETE ON t FOR EACH ROW EXECUTE FUNCTION note()',
      'CREATE TRIGGER s AFTER INSERT OR UPDATE OR DELETE ON t EXECUTE FUNCTION note()',
    )
    const restore = lowerLimits({ sqlWriteSetBytes })
    return run(
      `INSERT INTO t SELECT n + n % 2 * 1000, -n, n % 5 FROM generate_series(1, 40) n
        ON CONFLICT (id) DO UPDATE SET k = excluded.k WHERE t.id % 3 > 0`,
      'WITH gone AS (DELETE FROM t WHERE id < 10 RETURNING id) UPDATE t SET k = 4 FROM gone WHERE t.id = gone.id + 10',
      'SELECT line FROM log ORDER BY n',
    ).finally(restore)
  }
  const expected = await firedWith(2 ** 30)
  assert.match(expected, /^b INSERT .*a UPDATE .*s DELETE/)
  const { mock } = t.mock.method(SpilledList.prototype, 'shift')
  assert.equal(await run('ROLLBACK'), '')
  assert.equal(await firedWith(4_000), expected)
  assert.ok(mock.callCount() > 1)
})

test('L2: a list returns its rows in order, and reuses the space of those that it has returned', async () => {
  const file = new TransactionFile(hosts.meta, ROOT)
  const list = new SpilledList({ file })
  const rows = Array.from({ length: 300 }, (_, at) => [at, '\xff'.repeat(1_000), Buffer.from([at])])
  const sizes: number[] = []
  function* fillAndEmpty(): Pauses<unknown[]> {
    for (const row of rows) yield* list.push(row)
    sizes.push(files.metrics.heldBytes)
    const taken: unknown[] = []
    while (list.length > 0) taken.push(...(yield* list.shift()))
    return taken
  }
  for (let round = 0; round < 2; round++)
    assert.deepEqual(
      await new Promise((...ends) => drive(hosts.meta.scheduler, fillAndEmpty(), ...ends)),
      rows,
    )
  file.release()
  assert.ok(Number(sizes[0]) > 200_000 && sizes[0] === sizes[1], `${sizes}`)
})

test('L2: the rows of RETURNING may exceed the memory of a query, and are not sent if the disk fails', async (t) => {
  await begin()
  t.after(lowerLimits({ queryBytes: 4 * 1024 * 1024 }))
  const UPDATE = "UPDATE t SET k = 8 RETURNING id, repeat('x', 60000)"
  const { mock } = t.mock.method(SpilledRows.prototype, 'add')
  const answer = await session.query(UPDATE)
  assert.deepEqual(
    'rows' in answer ? answer.rows.map(([id, text]) => `${id} ${text?.length}`) : answer,
    Array.from({ length: 100 }, (_, at) => `${at + 1} 60000`),
  )
  assert.equal(mock.callCount(), 99)
  disk.capacity = files.fallbackBytes = 0
  assert.equal(await run('ROLLBACK', `WITH one AS (SELECT 1) ${UPDATE}`), '53100')
  assert.equal(await run('SELECT max(k) FROM t'), '6')
})

test('L1: a commit passes over many rows that were inserted and deleted again in steps', async (t) => {
  await begin()
  t.after(lowerLimits({ sqlLayerCost: 500_000 }))
  const { mock } = t.mock.method(TableStaging.prototype, 'run')
  assert.equal(await run(insert(101, 100), 'DELETE FROM t WHERE id > 100', 'COMMIT', 'CHECK DATABASE'), '')
  assert.deepEqual([mock.callCount(), await run('SELECT count(*), count(k) FROM t')], [1, '100,100'])
})

test('L2: a client that is never full gets spilled rows in time slices', async () => {
  await begin()
  const connection = await session.connection()
  const output = new RecordedOutput(connection)
  connection.query('WITH d AS (DELETE FROM t) SELECT generate_series(1, 100000)', output)
  while (output.rows.length === 0) await setImmediate()
  assert.ok(output.rows.length < 100_000)
  assert.deepEqual([await output.ended, output.rows.length, output.rows.at(-1)], [null, 100_000, ['100000']])
})
