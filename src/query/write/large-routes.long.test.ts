/** Large statements (L2, L4): their locks, and how they overlap other sessions. */

import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { clusterError } from '../../api/sql.ts'
import { Rows } from '../../engine/state/rows.ts'
import { KeyLookups } from '../../engine/write-plans/key-lookups.ts'
import { TableRows } from '../../engine/write-plans/table-rows.ts'
import { checkAllTables } from '../../testing/engine/table-invariants.ts'
import { lowerLimits, withoutStoredLocks } from '../../testing/node-sim/transactions/row-limit.ts'
import { intercept } from '../../testing/patch.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { COPY_DONE, copyData, exchange, query } from '../../testing/postgres/messages.ts'
import { postgresFixtureFor } from '../../testing/postgres/port-fixture.ts'
import { fieldsOf } from '../../testing/postgres/wire-client.ts'
import type { RowList } from '../../testing/queries/sql-node.ts'
import { Holder } from '../locks/holder.ts'
import { PausedQueries } from '../runtime/paused-queries.ts'
import { Batcher } from '../transaction/batcher.ts'
import { TableAppender } from '../transaction/table-appender.ts'
import { RowLocker } from './row-locker.ts'

after(lowerLimits({ sqlChangedRows: 50, sqlCommitRows: 100, sqlHolderLocks: 200 }))

const TABLE = 'CREATE TABLE t (id int PRIMARY KEY, v int DEFAULT 0)'
const insert = (first: number, last: number): string =>
  `INSERT INTO t SELECT generate_series(${first}, ${last})`
const CHILDREN = [
  'CREATE TABLE c (id int PRIMARY KEY, t int REFERENCES t ON DELETE CASCADE)',
  'INSERT INTO c SELECT n, 1 FROM generate_series(1, 300) n',
]
const TABLE_LOCKS =
  "SELECT relation::regclass FROM pg_locks WHERE locktype = 'relation' AND mode NOT LIKE 'Row%'"
const KEY = { key: Buffer.from('k'), fingerprint: Buffer.from('f') }

/** The cells of the last result, or the SQLSTATE of the first error. */
async function run(session: Pick<LocalSession, 'query'>, ...statements: string[]): Promise<string> {
  let cells = ''
  for (const sql of statements) {
    const answer = await session.query(sql)
    if ('error' in answer) return `${answer.error.C}`
    cells = answer.rows.flat().join()
  }
  return cells
}

async function open(...setup: string[]): Promise<[LocalSession, LocalSession]> {
  const a = new LocalSession()
  assert.equal(await run(a, TABLE, insert(1, 300), ...setup), '')
  return [a, new LocalSession(a.node, { processId: 2 })]
}

async function untilWaiting({ node }: LocalSession, count = 1): Promise<void> {
  while (node.executor.engine.locks.stats.waiters < count) await setImmediate()
}

/** The write plans that `work` sends to the replicas. */
async function plansOf({ node: { executor } }: LocalSession, work: () => Promise<unknown>): Promise<number> {
  executor.isRecording = true
  executor.seen.length = 0
  await work()
  return executor.seen.filter(({ command }) => /changerows|deleterows|once$/.test(command.spec.name)).length
}

test('O16: the stored locks of a large statement block only its rows, until a savepoint releases them', async () => {
  const [a, b] = await open(
    insert(1_000, 1_000),
    'BEGIN',
    'UPDATE t SET v = 1 WHERE abs(id) BETWEEN 151 AND 300',
  )
  const { locks } = a.node.executor.engine
  const c = new LocalSession(a.node, { processId: 3 })
  const write = (id: number) => run(b, `INSERT INTO t VALUES (${id}) ON CONFLICT (id) DO UPDATE SET v = 5`)
  for (const [sql, id] of [
    ['UPDATE t SET v = 2 WHERE abs(id) <= 150', 150],
    ['DELETE FROM t WHERE abs(id) <= 150', 1],
    [insert(301, 500), 500],
  ] as const) {
    assert.equal(await run(a, 'SAVEPOINT s', sql, TABLE_LOCKS), '')
    assert.ok(locks.stats.grants <= 2, `${sql}: ${locks.stats.grants} grants`)
    assert.equal(await write(1_000), '')
    const waiter = write(id)
    await untilWaiting(a)
    assert.equal(await run(a, 'ROLLBACK TO s'), '')
    assert.deepEqual(
      [await waiter, await run(c, 'SELECT FROM t WHERE id = 300 FOR SHARE NOWAIT')],
      ['', '55P03'],
      sql,
    )
  }
  assert.equal(await run(a, 'SELECT count(*) FROM (SELECT FROM t FOR UPDATE SKIP LOCKED) s'), '302')
  assert.equal(await run(b, 'SELECT count(*) FROM (SELECT FROM t FOR KEY SHARE SKIP LOCKED) s'), '0')
  assert.equal(await run(a, 'COMMIT', 'SELECT sum(v) FROM t'), '165')
})

test('P15: a large statement reads again only the rows that have changed, unless those are too many', async (t) => {
  const reads = t.mock.method(RowLocker.prototype, 'lock')
  for (const [changed, read] of [
    [5, 6],
    [60, 300],
  ] as const) {
    const [a, b] = await open()
    await run(
      b,
      'BEGIN',
      `UPDATE t SET v = id % 2 - 1 WHERE id > ${300 - changed}`,
      'DELETE FROM t WHERE id = 9',
    )
    reads.mock.resetCalls()
    const update = run(a, 'UPDATE t SET v = v + 10 WHERE v >= 0')
    await untilWaiting(a)
    assert.deepEqual([await run(b, 'COMMIT'), await update], ['', ''])
    assert.equal(reads.mock.calls.flatMap(({ arguments: [, keys] }) => keys).length, read)
    const skipped = Math.ceil(changed / 2)
    assert.equal(await run(a, 'SELECT count(*), sum(v) FROM t'), `299,${10 * (299 - skipped) - skipped}`)
  }
})

test('O16: a large statement that has lost a deadlock runs again under the lock of its table', async () => {
  const [a, b] = await open('BEGIN')
  const c = new LocalSession(a.node, { processId: 3 })
  await run(b, 'BEGIN', 'UPDATE t SET v = 10 WHERE id = 290')
  await run(c, 'BEGIN', 'UPDATE t SET v = 10 WHERE id = 200')
  const large = run(a, 'UPDATE t SET v = v + 1', TABLE_LOCKS)
  await untilWaiting(a)
  const small = run(b, 'UPDATE t SET v = 10 WHERE id = 1', 'COMMIT')
  await untilWaiting(a, 2)
  await run(c, 'COMMIT')
  assert.deepEqual(await Promise.all([large, small]), ['t', ''])
  assert.equal(await run(a, 'COMMIT', 'SELECT sum(v) FROM t'), '330')
})

test('O16: only so many transactions store locks, because each costs every other writer a read', async (t) => {
  t.after(lowerLimits({ sqlStoringHolders: 1 }))
  const [a, b] = await open('CREATE TABLE u AS TABLE t', 'BEGIN', 'UPDATE t SET v = 1')
  const { locks } = a.node.executor.engine
  assert.equal(await run(b, 'BEGIN', 'UPDATE u SET v = 1', TABLE_LOCKS), 'u')
  assert.equal(await run(b, 'ROLLBACK', 'BEGIN', 'SELECT FROM u FOR SHARE', TABLE_LOCKS), 'u')
  assert.equal(locks.holders().filter(({ stored }) => stored !== null).length, 1)
  assert.equal(await run(b, 'ROLLBACK'), '')
  assert.equal(await run(a, 'UPDATE u SET v = 2', TABLE_LOCKS), '')
  assert.equal(await run(a, 'COMMIT'), '')
  assert.equal(await run(b, 'BEGIN', 'UPDATE u SET v = 3', TABLE_LOCKS), '')
})

test('L2: without stored locks, a statement locks its table instead of more rows than the limit', async (t) => {
  t.after(withoutStoredLocks())
  const [a, b] = await open()
  const { locks } = a.node.executor.engine
  assert.equal(await run(a, 'BEGIN', 'UPDATE t SET v = 1 WHERE id <= 100', TABLE_LOCKS), '')
  assert.equal(await run(b, 'UPDATE t SET v = 1 WHERE id = 101'), '')
  for (const sql of ['UPDATE t SET v = 2', 'DELETE FROM t', insert(301, 500)]) {
    assert.equal(await run(a, 'ROLLBACK', 'BEGIN', sql, TABLE_LOCKS), 't')
    assert.ok(locks.stats.grants <= 2, sql)
  }
})

test('L2: a statement that turns large sees what others have committed since its snapshot', async () => {
  const [a, b] = await open()
  await run(b, 'BEGIN', 'UPDATE t SET v = 10 WHERE id = 290', 'DELETE FROM t WHERE id = 291')
  // With a session lock, it cannot start again.
  const update = run(a, 'SELECT pg_advisory_lock(1)', 'UPDATE t SET v = v + n FROM (VALUES (1)) one (n)')
  await untilWaiting(a)
  assert.equal(await run(b, 'COMMIT'), '')
  assert.equal(await update, '')
  assert.equal(await run(a, 'SELECT count(*), sum(v) FROM t'), '299,309')
})

test('L2: without stored locks, large statements on one table take turns', async (t) => {
  t.after(withoutStoredLocks())
  const [a, b] = await open('BEGIN', insert(0, 0))
  const statements = [
    'UPDATE t SET v = v + 1',
    'UPDATE t SET v = v + n FROM (VALUES (1)) one (n)',
    insert(301, 600),
  ]
  const writes = [...statements, insert(601, 900)].map((sql, at) =>
    run(new LocalSession(a.node, { processId: 3 + at }), sql),
  )
  await untilWaiting(a, 4)
  await run(a, 'COMMIT')
  assert.deepEqual(await Promise.all(writes), ['', '', '', ''])
  assert.equal(await run(b, 'SELECT count(*), sum(v) FILTER (WHERE id BETWEEN 1 AND 300) FROM t'), '901,600')
})

test('L2: under repeatable read, a large statement fails on a row that has changed', async () => {
  const [a, b] = await open('BEGIN ISOLATION LEVEL REPEATABLE READ', 'SELECT FROM t')
  await run(b, 'UPDATE t SET v = 1 WHERE id = 290')
  assert.equal(await run(a, 'SAVEPOINT s', 'UPDATE t SET v = 2'), '40001')
  assert.equal(
    await run(a, 'ROLLBACK TO s', 'UPDATE t SET v = 2 WHERE id <> 290', 'COMMIT', 'SELECT sum(v) FROM t'),
    '599',
  )
})

test('L2: a statement can be canceled between its batches', async (t) => {
  const [a] = await open(...CHILDREN)
  const connection = await a.connection()
  const { measure } = Batcher.prototype
  const runs = t.mock.method(
    Batcher.prototype,
    'measure',
    function (this: Batcher, ...args: Parameters<typeof measure>) {
      if (runs.mock.callCount() === 4) connection.cancel()
      return measure.apply(this, args)
    },
  )
  for (const sql of ['UPDATE t SET v = 1', 'DELETE FROM c']) {
    runs.mock.resetCalls()
    assert.equal(await run(a, sql), '57014')
    assert.equal(runs.mock.callCount(), 5)
  }
  assert.equal(await run(a, 'SELECT sum(v), (SELECT count(*) FROM c) FROM t'), '0,300')
})

test('L2: USER tables, sources of topics and tables with policies take large statements', async () => {
  const [a] = await open('CREATE TOPIC feed', 'ALTER TOPIC feed ADD SOURCE t ON UPDATE')
  await a.node.rows("CREATE TABLE own (id INT PRIMARY KEY, v INT UNIQUE) WITH (TYPE = 'USER')")
  assert.equal(
    await run(a, 'INSERT INTO own SELECT id FROM t', 'UPDATE own SET v = id', 'SELECT count(v) FROM own'),
    '300',
  )
  const secured = [
    'CREATE ROLE r',
    'GRANT ALL ON t TO r',
    'GRANT CONNECT ON DATABASE postgres TO r',
    'ALTER TABLE t ENABLE ROW LEVEL SECURITY',
  ]
  assert.equal(
    await run(a, ...secured, 'CREATE POLICY p ON t USING (id > 50) WITH CHECK (v < 299)', 'SET ROLE r'),
    '',
  )
  assert.equal(await run(a, 'UPDATE t SET v = id'), '42501')
  assert.equal(await run(a, 'UPDATE t SET v = 1', 'RESET ROLE', 'SELECT sum(v) FROM t'), '250')
  const messages = await a.query('CONSUME FROM feed FROM EARLIEST LIMIT 1000')
  assert.equal('rows' in messages && messages.rows.length, 250)
})

test('L4: a write stays one command if its role cannot escalate where foreign keys lock rows', async (t) => {
  t.after(lowerLimits({ sqlHolderLocks: 60 }))
  const [a] = await open(
    'CREATE TABLE c (id serial PRIMARY KEY, t int REFERENCES t ON DELETE CASCADE, u int REFERENCES t, v int)',
    'INSERT INTO c SELECT -id, 300 FROM t WHERE id <= 90',
    'CREATE ROLE of_c; GRANT ALL ON c, c_id_seq TO of_c; CREATE ROLE of_t; GRANT ALL ON t TO of_t',
    'GRANT CONNECT ON DATABASE postgres TO of_c, of_t',
  )
  for (const [role, sql] of [
    ['of_c', 'INSERT INTO c SELECT 1000 + n, n, 100 + n FROM generate_series(1, 90) n'],
    ['of_c', 'INSERT INTO c (t, u) SELECT n, 100 + n FROM generate_series(1, 90) n'],
    ['of_c', 'UPDATE c SET t = t + 100, u = u + 100 WHERE id > 1000'],
    ['of_t', 'DELETE FROM t WHERE id = 300'],
  ] as const)
    assert.equal(await run(a, `SET ROLE ${role}`, sql), '', sql)
  assert.equal(await run(a, 'RESET ROLE', 'SELECT count(*), max(u) FROM c'), '180,290')
  await run(a, 'SET ROLE of_c')
  assert.equal(await run(a, 'BEGIN; UPDATE c SET id = id + 1000 WHERE id > 1000; COMMIT'), '')
  assert.equal(await plansOf(a, () => run(a, 'UPDATE c SET v = 1 WHERE id BETWEEN 1 AND 55')), 0)
  assert.equal(await run(a, 'SELECT sum(v) FROM c'), '55')
})

test('L4: a statement that has given up its command runs again after a deadlock or a conflict', async () => {
  const update = 'UPDATE t SET v = v + 1 WHERE id <= 90'
  const [a, b] = await open()
  const c = new LocalSession(a.node, { processId: 3 })
  await run(b, 'BEGIN', 'UPDATE t SET v = 10 WHERE id = 90')
  await run(c, 'BEGIN', 'UPDATE t SET v = 10 WHERE id = 50')
  const deadlocked = run(a, update)
  await untilWaiting(a)
  const small = run(b, 'UPDATE t SET v = 10 WHERE id = 1', 'COMMIT')
  await untilWaiting(a, 2)
  await run(c, 'COMMIT')
  assert.deepEqual(await Promise.all([deadlocked, small]), ['', ''])

  await run(b, 'BEGIN', 'UPDATE t SET v = v + 100 WHERE id = 90')
  const overtaken = run(a, "SET default_transaction_isolation = 'repeatable read'", update)
  await untilWaiting(a)
  await run(b, 'COMMIT')
  assert.equal(await overtaken, '')
  assert.equal(await run(b, 'SELECT sum(v) FROM t'), '310')
})

test('L2, L13: a table that the transaction has created, loaded or rewritten takes large statements', async () => {
  const update = 'UPDATE t SET v = v + 1 FROM (VALUES (1), (2)) twice'
  const numbered = ['CREATE SEQUENCE s', "INSERT INTO t SELECT nextval('s') FROM generate_series(1, 300)"]
  for (const load of [
    [insert(1, 300)],
    numbered,
    [insert(1, 300), 'COMMIT', 'BEGIN', 'ALTER TABLE t ALTER id TYPE numeric'],
  ]) {
    const a = new LocalSession()
    const writes = ['UPDATE t SET v = 1 WHERE id = 300', update, 'UPDATE t SET id = id + 1']
    assert.equal(
      await run(a, 'BEGIN', TABLE, ...load, ...writes, 'COMMIT', 'SELECT sum(v), max(id) FROM t'),
      '301,301',
    )
  }
})

test('L2: wide rows are changed in smaller batches, and rewritten', async (t) => {
  const [a] = await open('ALTER TABLE t ADD s text')
  t.after(
    lowerLimits({
      sqlChangedBytes: 400_000,
      sqlFoundBytes: 800_000,
      queryBytes: 4_000_000,
      sqlWriteSetBytes: 500_000,
    }),
  )
  for (const sql of [
    "UPDATE t SET s = repeat('x', 50000) WHERE id <= 40",
    'UPDATE t SET v = 1 WHERE id <= 40',
    'DELETE FROM t WHERE id > 40',
  ])
    assert.equal(await run(a, sql), '', sql)
  const restore = lowerLimits({ sqlChangedBytes: 2_500_000, queryBytes: 20_000_000 })
  const rewritten = await run(a, 'UPDATE t SET s = s || s', 'ALTER TABLE t ALTER v TYPE numeric USING 2 * v')
  restore()
  assert.equal(rewritten || (await run(a, 'SELECT sum(v), sum(length(s)) FROM t')), '80,4000000')
  assert.equal(await run(a, 'DELETE FROM t', 'SELECT count(*) FROM t'), '0')
})

test('L2: each page of a cascade continues where the last has ended', async (t) => {
  const [a] = await open(...CHILDREN)
  const pages = t.mock.method(KeyLookups.prototype, 'pageOfChildren')
  assert.equal(
    await run(a, 'BEGIN', 'LOCK TABLE t, c', 'DELETE FROM t WHERE id = 1', 'SELECT count(*) FROM c'),
    '0',
  )
  assert.deepEqual(
    pages.mock.calls.map(({ result }) => result?.size),
    Array(30).fill(10),
  )
})

test('L4: a cascade that is too large for its write plan goes on in a transaction, once for its key', async () => {
  for (const text of [
    'DELETE FROM t WHERE id = 1',
    'UPDATE t SET v = v + 1 WHERE id = 2; DELETE FROM t WHERE id = 1',
  ]) {
    const [a] = await open(...CHILDREN)
    const send = () => a.node.answer(text, [], {}, { dialect: 'postgres', idempotency: KEY })
    assert.equal((await send()).error, null)
    assert.equal(await run(a, 'INSERT INTO t VALUES (1)', 'SELECT count(*) FROM c'), '0')
    assert.equal((await send()).error, null)
    assert.equal(await run(a, 'SELECT count(*), sum(v) FROM t'), `300,${text.startsWith('UPDATE') ? 1 : 0}`)
  }
})

test('L4: a write plan that must search again can leave the log, although it has sent its key', async (t) => {
  const [a, b] = await open('CREATE TABLE u (id int PRIMARY KEY)')
  t.after(lowerLimits({ sqlChangedRows: 2_000, sqlCommitRows: 2_000, sqlLayerCost: 1e9 }))
  const { executor } = a.node
  const execute = executor.execute.bind(executor)
  executor.execute = (command, ...rest) => {
    if (!command.spec.name.endsWith('once') || !command.args.some(({ length }) => length > 200))
      return execute(command, ...rest)
    executor.execute = execute
    void run(b, 'UPDATE t SET v = 1 WHERE id = 1').then(() => {
      lowerLimits({ sqlLayerCost: 0 })
      execute(command, ...rest)
    })
  }
  const text = 'INSERT INTO u SELECT id FROM t WHERE v = 0 ORDER BY id LIMIT 400'
  assert.equal((await a.node.answer(text, [], {}, { dialect: 'postgres', idempotency: KEY })).error, null)
  assert.equal(await run(a, 'SELECT count(*) FROM u'), '299')
})

test('L4: a write plan is not sent if it is expensive, unless it needs its final `_seq`', async (t) => {
  const [a] = await open('ALTER TABLE t ADD s text', "UPDATE t SET s = repeat('x', 100000) WHERE id <= 40")
  t.after(lowerLimits({ sqlLayerCost: 5_000_000 }))
  const update = (from: number, to: number) => `UPDATE t SET v = v + 1 WHERE id > ${from} AND id <= ${to}`
  for (const [sql, plans] of [
    [update(0, 40), 0],
    [update(40, 80), 1],
    [`${update(0, 20)} AND v > 0; ${update(20, 40)} AND v > 0`, 0],
    [update(100, 160), 0],
    [`${update(0, 40)} RETURNING _seq`, 1],
    [`${update(100, 160)} RETURNING _seq`, 1],
  ] as const)
    assert.equal(await plansOf(a, () => run(a, sql)), plans, sql)
  assert.equal(await run(a, 'SELECT sum(v) FROM t'), '280')
})

test('L2: COPY adds any number of rows to a table that has some, and checks its keys at the end', async (t) => {
  const client = await (await postgresFixtureFor(t)).root()
  assert.equal(
    await run(client, 'CREATE TABLE t (id int PRIMARY KEY, up int REFERENCES t)', insert(1, 300)),
    '',
  )
  const copy = (first: number, last: number, up: number): Buffer[] => {
    const lines = Array.from({ length: last - first + 1 }, (_none, at) => `${first + at}\t${up}\n`)
    return [query('COPY t FROM STDIN'), copyData(lines.join('')), COPY_DONE]
  }
  const errorOf = async (messages: Buffer[]): Promise<unknown> => {
    client.socket.write(Buffer.concat(messages))
    const { C, W } = fieldsOf(
      (await client.untilReady()).find(({ type }) => type === 'E')?.body ?? Buffer.alloc(1),
    )
    return [C, W]
  }
  assert.equal(await exchange(client, ...copy(301, 600, 600)), 'G C(COPY 300) Z')
  assert.deepEqual(await errorOf(copy(601, 900, 901)), ['23503', undefined])
  assert.deepEqual(await errorOf(copy(-200, 1, 1)), ['23505', 'COPY t, line 202'])
  await run(client, 'BEGIN')
  assert.equal(await exchange(client, ...copy(601, 900, 1)), 'G C(COPY 300) Z(T)')
  await run(client, 'SAVEPOINT s')
  assert.equal(await exchange(client, ...copy(901, 1200, 1)), 'G C(COPY 300) Z(T)')
  assert.equal(await run(client, 'ROLLBACK TO s', 'COMMIT', 'SELECT count(*) FROM t'), '900')
})

test('P23: an INSERT into an empty table appends its rows, and checks them as any other does', async (t) => {
  const [a] = await open()
  const changes = t.mock.method(TableRows.prototype, 'change')
  const columns = `id int PRIMARY KEY, u int UNIQUE, t int REFERENCES t CHECK (t > 0), s serial,
    at timestamptz DEFAULT now(), g int GENERATED ALWAYS AS (2 * id) STORED`
  const summary = `SELECT count(*), sum(g), count(DISTINCT s), bool_and(at = now()),
    (SELECT id FROM e WHERE u = -250) FROM e`
  const load = async (values: string, definition = columns, tail = ''): Promise<string> => {
    await run(a, 'ROLLBACK', 'DROP TABLE IF EXISTS e', `CREATE TABLE e (${definition})`)
    changes.mock.resetCalls()
    return run(a, 'BEGIN', `INSERT INTO e SELECT ${values} FROM generate_series(1, 300) n ${tail}`, summary)
  }
  assert.equal(await load('n, -n, n'), '300,90300,300,t,250')
  assert.equal(changes.mock.callCount(), 0)
  assert.equal(await run(a, 'UPDATE e SET u = 0 WHERE id = 7', 'COMMIT', 'SELECT id FROM e WHERE u = 0'), '7')
  assert.equal(await load('n % 290, -n, n'), '23505')
  assert.equal(await load('n, n % 290, n'), '23505')
  assert.equal(await load('n, n, n + 1'), '23503')
  assert.equal(await load('n, n, 300 - n'), '23514')
  // These need the write set.
  assert.equal(
    await load('n, -n, 301 - n', columns.replace('REFERENCES t', 'REFERENCES e')),
    '300,90300,300,t,250',
  )
  assert.equal(await load('least(n, 260), -n, n', columns, 'ON CONFLICT DO NOTHING'), '260,67860,260,t,250')
  await run(a, 'ROLLBACK')
})

test('P23: an append fails if any of its batches is not stored, although it does not wait for each', async (t) => {
  const [a] = await open('CREATE TABLE e (id int PRIMARY KEY)')
  let left = 0
  t.after(
    intercept(Holder.prototype, 'writeKeepingLocks', async ({ original }, call, command, done) => {
      await setImmediate()
      if (left-- === 0) done(clusterError('OVERLOADED'))
      else original(call, command, done)
    }),
  )
  for (let stored = 0; ; stored++) {
    left = stored
    const answer = await run(a, 'INSERT INTO e SELECT generate_series(1, 300)')
    const isStored = left >= 0
    assert.deepEqual(
      [answer === '', await run(a, 'SELECT count(*) FROM e')],
      [isStored, isStored ? '300' : '0'],
    )
    if (isStored) return assert.ok(stored > 2)
  }
})

test('P23: an append looks up only the keys that are not above all earlier ones', async (t) => {
  const [a] = await open('CREATE TABLE e (id int PRIMARY KEY, u int UNIQUE)')
  const lookups = t.mock.method(Rows.prototype, 'needEach')
  const load = (values: string): Promise<string> => {
    lookups.mock.resetCalls()
    return run(a, 'ROLLBACK', 'BEGIN', `INSERT INTO e SELECT ${values} FROM generate_series(1, 300) n`)
  }
  assert.equal(await load('n % 299, n'), '23505')
  assert.equal(await load('n, n % 299'), '23505')
  assert.equal(await load('-n, -n'), '')
  const unordered = lookups.mock.callCount()
  assert.equal(await load('n, n'), '')
  assert.ok(2 * lookups.mock.callCount() < unordered, `${lookups.mock.callCount()} of ${unordered}`)
  await run(a, 'ROLLBACK')
})

test('a load that reads its own table sees it empty throughout', async () => {
  const [a] = await open('CREATE TABLE e (id int PRIMARY KEY, seen bigint)')
  const { id } = a.node.table('e')
  const load =
    'INSERT INTO e SELECT n, (SELECT count(*) FROM e WHERE id < n AND n > 200) FROM generate_series(1, 300) n'
  assert.equal(await run(a, load, 'SELECT count(*), max(seen) FROM e'), '300,0')
  assert.notEqual(a.node.table('e').id, id)
})

test('the routines of a write plan that gives way take effect once', async () => {
  const [a] = await open(
    'CREATE TABLE calls (n int); CREATE TABLE copied (n int); INSERT INTO copied VALUES (0)',
    'CREATE FUNCTION noted(n int) RETURNS int LANGUAGE sql AS $$ INSERT INTO calls VALUES (n) RETURNING n $$',
  )
  const insert = 'INSERT INTO copied SELECT noted(id) FROM t WHERE id <= 60'
  assert.equal(await run(a, insert, 'BEGIN', insert, 'COMMIT', 'SELECT count(*) FROM calls'), '120')
})

test('both dialects change as many rows, for each kind of account', async () => {
  for (const dialect of ['classic', 'postgres'] as const) {
    const { node } = new LocalSession()
    await node.rows(
      "CREATE USER ann WITH PASSWORD 'secret-1'; CREATE USER TABLE own (id INT PRIMARY KEY, v INT)",
    )
    const principal = await node.principalOf('ann')
    const countsOf = async (as: object, ...texts: string[]): Promise<unknown[]> => {
      const counts = []
      for (const text of texts) {
        const { results, error } = await node.answer(text, [], as, { dialect })
        counts.push(error?.kind === 'sql' ? error.failure.form.state : results.at(-1)?.count)
      }
      return counts
    }
    const fill = (first: number, last: number) =>
      `INSERT INTO own (id) SELECT * FROM generate_series(${first}, ${last})`
    const writes = [fill(1, 100), 'UPDATE own SET v = 1', fill(101, 300), fill(301, 301), 'DELETE FROM own']
    assert.deepEqual(await countsOf({}, ...writes), [100, 100, 200, 1, 301], dialect)
    assert.deepEqual(await countsOf({ principal }, ...writes), [100, 100, '54000', 1, '54000'], dialect)
  }
})

test('L4: the query of an INSERT has its side effects once, wherever its many rows come from', async () => {
  const [a] = await open('CREATE TABLE u (n bigint); INSERT INTO u VALUES (0); CREATE SEQUENCE s')
  const drawing = [
    "SELECT nextval('s') + 0 * generate_series(1, 70)",
    "SELECT nextval('s') FROM generate_series(1, 70) UNION ALL SELECT 0",
  ]
  const locking = 'INSERT INTO u SELECT pg_try_advisory_lock(id)::int FROM t WHERE id <= 70'
  for (const first of ['SELECT', 'BEGIN']) {
    await run(a, first)
    for (const query of drawing) {
      const insert = `INSERT INTO u ${query}`
      assert.equal(await run(a, "SELECT setval('s', 1)", insert, "SELECT currval('s')"), '71', query)
    }
    assert.equal(await run(a, locking, 'SELECT pg_advisory_unlock(1), pg_advisory_unlock(1)'), 't,f')
    await run(a, 'SELECT pg_advisory_unlock_all()', 'COMMIT')
  }
})

test('L4: a write that returns `_seq` has the final one, or is refused', async () => {
  for (const dialect of ['classic', 'postgres'] as const) {
    const [{ node }] = await open()
    const nullsOf = async (text: string): Promise<unknown> => {
      const { results, error } = await node.answer(`${text} RETURNING _seq`, [], {}, { dialect })
      if (error !== null) return error.kind === 'sql' && error.failure.form.state
      assert.ok(results[0]?.kind === 'changed' && results[0].returned !== null)
      return (results[0].returned.sink as RowList).rows.filter(([seq]) => seq === null).length
    }
    const listed = (first: number, length: number): string =>
      `INSERT INTO t (id) VALUES ${Array.from({ length }, (_none, at) => `(${first + at})`)}`
    assert.equal(await nullsOf('UPDATE t SET v = 1 WHERE id <= 100'), 0)
    assert.equal(await nullsOf('UPDATE t SET v = 2'), '54000')
    assert.equal(await nullsOf(listed(1_000, 100)), 0)
    assert.equal(await nullsOf(listed(2_000, 101)), '54000')
    assert.deepEqual(await node.rows('SELECT count(*), sum(v) FROM t'), [[400, 100]])
  }
})

test('L13: a load whose query loses its snapshot starts again, and leaves nothing of its first attempt', async (t) => {
  const [a] = await open('CREATE TABLE e (id int, v int); CREATE INDEX ON e (id)')
  const sends = t.mock.method(TableAppender.prototype, 'send')
  let isEvicted = false
  t.after(
    intercept(PausedQueries.prototype, 'waitFor', ({ original }, work, release, principal) => {
      if (sends.mock.callCount() === 3 && !isEvicted) {
        isEvicted = true
        release?.()
      }
      return original(work, release, principal)
    }),
  )
  const source = 'SELECT t.id, (SELECT v FROM t o WHERE o.id = t.id + n) FROM t, generate_series(0, 9) n'
  assert.equal(await run(a, `INSERT INTO e ${source}`, 'SELECT count(*) FROM e WHERE id > 0'), '3000')
  assert.equal(new Set(sends.mock.calls.map((call) => call.this)).size, 2)
  const { store, engine } = a.node.executor
  checkAllTables(store.range('', '\xff', Number.POSITIVE_INFINITY, 0), engine.tables)
  assert.equal(engine.locks.stats.holders, 0)
})

test('L2: a large update in classic may move keys, and leave other rows as they are', async () => {
  const [a] = await open('UPDATE t SET v = id; CREATE UNIQUE INDEX ON t (v)')
  const moved = (column: string): string => `CASE WHEN id % 7 = 0 THEN ${column} ELSE ${column} + 7 END`
  for (const column of ['v', 'id']) {
    const { results, error } = await a.node.answer(`UPDATE t SET ${column} = ${moved(column)}`)
    assert.deepEqual([error, results[0]?.kind === 'changed' && results[0].count], [null, 258])
  }
  assert.equal(await run(a, 'SELECT count(*), sum(id), sum(v) FROM t'), '300,46956,46956')
})

test('L2: a large update in classic returns an unchanged row once, although its join repeats it', async () => {
  const [a] = await open(
    'CREATE TABLE p (id int PRIMARY KEY, v int) PARTITION BY HASH (id)',
    'CREATE TABLE p0 PARTITION OF p FOR VALUES WITH (MODULUS 1, REMAINDER 0); INSERT INTO p TABLE t',
  )
  const twice = '(SELECT id AS k FROM t UNION ALL SELECT id FROM t) twice'
  for (const table of ['p', 't']) {
    const text = `UPDATE ${table} SET v = id % 2 FROM ${twice} WHERE k = id RETURNING id`
    const [result] = (await a.node.answer(text)).results
    assert.deepEqual(result?.kind === 'changed' && [result.count, result.returned?.count], [150, 300], table)
  }
})
