/** Large commits (O16, O17), with the limits on rows and locks at a hundredth of their size. */

import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { TableRows } from '../../engine/write-plans/table-rows.ts'
import { limits } from '../../protocol/limits.ts'
import { lowerLimits, withoutStoredLocks } from '../../testing/node-sim/transactions/row-limit.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

let restoreLimits = (): void => {}
before(() => {
  restoreLimits = lowerLimits({
    sqlChangedRows: 50,
    sqlCommitRows: 200,
    sqlHolderLocks: 200,
  })
})
after(() => restoreLimits())

const TABLE = 'CREATE TABLE t (id int PRIMARY KEY, a int UNIQUE, b int UNIQUE, v text)'
const insert = (first: number, count: number): string =>
  `INSERT INTO t SELECT n, n, n FROM generate_series(${first}, ${first + count - 1}) n`
const FAMILY = [
  'CREATE TABLE c (id int PRIMARY KEY, t int REFERENCES t ON DELETE CASCADE)',
  'CREATE TABLE g (c int REFERENCES c ON DELETE CASCADE)',
]
const TABLE_LOCKS =
  "SELECT relation::regclass FROM pg_locks WHERE locktype = 'relation' AND mode NOT LIKE 'Row%'"

/** The cells of the last result, or the SQLSTATE of the first error. */
async function run(session: LocalSession, ...statements: string[]): Promise<string> {
  let cells = ''
  for (const sql of statements) {
    const answer = await session.query(sql)
    if ('error' in answer) return `${answer.error.C}`
    cells = answer.rows.flat().join()
  }
  return cells
}

const connect = (): LocalSession => new LocalSession(new SqlNode().withBackfill())

async function open(...setup: string[]): Promise<LocalSession> {
  const session = connect()
  assert.equal(await run(session, TABLE, insert(1, 200), insert(201, 200), ...setup), '')
  return session
}

const another = ({ node }: LocalSession, processId = 2): LocalSession => new LocalSession(node, { processId })

async function untilWaiting({ node }: LocalSession, count: number): Promise<void> {
  while (node.executor.engine.locks.stats.waiters < count) await setImmediate()
}

test('O16: every route changes the most rows in place, and checks their keys as a set', async () => {
  const a = await open()
  for (const statements of [
    ['UPDATE t SET id = id + 1, a = 601 - a WHERE id > 200'],
    ['BEGIN', 'UPDATE t SET id = id + 1 WHERE id > 202', 'ROLLBACK'],
    ['BEGIN', 'UPDATE t SET a = 601 - a WHERE id > 200', 'COMMIT'],
    ['UPDATE t SET b = 601 - t.b FROM t other WHERE other.id = t.id AND t.id > 200'],
    ['WITH gone AS (DELETE FROM t WHERE id <= 100 RETURNING id) INSERT INTO t SELECT -id FROM gone'],
    [`INSERT INTO t VALUES ${Array.from({ length: 200 }, (_, at) => `(${1_000 + at})`)}`],
  ])
    assert.equal(await run(a, ...statements), '', `${statements}`)
  const idempotency = { key: Buffer.from('k'), fingerprint: Buffer.from('f') }
  for (let round = 0; round < 2; round++)
    assert.equal(
      (await a.node.answer(insert(2_000, 200), [], {}, { dialect: 'postgres', idempotency })).error,
      null,
    )
  assert.equal(await run(a, 'SELECT a, b, (SELECT count(*) FROM t) FROM t WHERE id = 401'), '400,201,800')
})

test('O16: cascades fire triggers and publish to topics', async () => {
  const a = await open(
    ...FAMILY,
    'INSERT INTO c SELECT n, 1 FROM generate_series(1, 66) n',
    'INSERT INTO g SELECT id FROM c',
    'CREATE TABLE log (id int); INSERT INTO log VALUES (0)',
    'CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO log VALUES (OLD.c); RETURN OLD; END $$',
    'CREATE TRIGGER note BEFORE DELETE ON g FOR EACH ROW EXECUTE FUNCTION note()',
    'CREATE TOPIC feed',
    'ALTER TOPIC feed ADD SOURCE c ON DELETE',
  )
  assert.equal(await run(a, 'DELETE FROM t WHERE id = 1', 'SELECT count(*) FROM log'), '67')
  const messages = await a.query('CONSUME FROM feed FROM EARLIEST LIMIT 1000')
  assert.equal('rows' in messages && messages.rows.length, 66)
})

test('O16: a holder that cannot store its locks escalates, and a savepoint brings back its row locks', async (t) => {
  t.after(withoutStoredLocks())
  const a = await open()
  const b = another(a)
  const lock = (id: number): Promise<string> => run(b, `SELECT id FROM t WHERE id = ${id} FOR UPDATE NOWAIT`)
  await run(a, 'BEGIN', "UPDATE t SET v = '' WHERE id <= 100", 'SAVEPOINT s')
  assert.equal(await run(a, insert(1_000, 90), TABLE_LOCKS), 't')
  const blocked = lock(300)
  await untilWaiting(a, 1)
  await run(a, 'ROLLBACK TO s')
  assert.deepEqual([await blocked, await lock(1)], ['300', '55P03'])
  assert.equal(await run(a, 'SELECT count(*) FROM (SELECT FROM t FOR UPDATE NOWAIT) s'), '400')
  assert.equal(await run(a, insert(2_000, 200), 'COMMIT'), '')
})

test('O16: statements that escalate on one table do not deadlock', async (t) => {
  t.after(withoutStoredLocks())
  const a = await open('BEGIN', insert(0, 1))
  const updates = [0, 1, 2].map((part) =>
    run(another(a, 2 + part), `UPDATE t SET a = -a, b = -b FROM (VALUES (3)) m (n) WHERE id % n = ${part}`),
  )
  await untilWaiting(a, 3)
  await run(a, 'COMMIT')
  assert.deepEqual(await Promise.all(updates), ['', '', ''])
  assert.equal(await run(a, 'SELECT count(*) FROM t WHERE a < 0'), '400')
})

test('O16: a statement that waits to escalate leaves its rows to the other writers', async (t) => {
  t.after(withoutStoredLocks())
  const a = await open('BEGIN', insert(0, 1))
  const large = run(
    another(a),
    'UPDATE t SET a = -a, v = v || n FROM (VALUES (150)) m (n) WHERE id BETWEEN 1 AND n RETURNING 1',
  )
  await untilWaiting(a, 1)
  assert.equal(await run(a, "UPDATE t SET v = 'x' WHERE id = 1", 'COMMIT'), '')
  assert.equal((await large).split(',').length, 150)
  assert.equal(await run(a, 'SELECT a, v FROM t WHERE id = 1'), '-1,x150')
})

test('O16: a holder escalates a table that it writes before one that it only references', async (t) => {
  t.after(withoutStoredLocks())
  const a = await open(
    'CREATE TABLE pair (id int PRIMARY KEY, x int REFERENCES t, y int REFERENCES t, z int REFERENCES t, w int REFERENCES t)',
    'INSERT INTO pair SELECT -generate_series(1, 20)',
  )
  const pairs = 'INSERT INTO pair SELECT n, n, n + 100, n + 200, n + 300 FROM generate_series(1, 48) n'
  assert.equal(await run(a, 'BEGIN', pairs, TABLE_LOCKS), 'pair')
})

test("O16: a per-user table takes the most rows, and a holder escalates to its owner's rows", async (t) => {
  t.after(withoutStoredLocks())
  const a = await open()
  await a.node.rows("CREATE TABLE own (id INT PRIMARY KEY, a INT UNIQUE) WITH (TYPE = 'USER')")
  assert.equal(await run(a, 'BEGIN', 'INSERT INTO own SELECT generate_series(1, 200)', TABLE_LOCKS), '')
  assert.equal(await run(a, 'COMMIT', 'UPDATE own SET a = id'), '')
  assert.equal(await run(a, 'BEGIN', 'UPDATE own SET a = -id', 'COMMIT', 'SELECT min(a) FROM own'), '-200')
})

test('O16: transactions that fill the lock table store their locks, and none waits', async (t) => {
  t.after(lowerLimits({ sqlLockTableBytes: 60_000 }))
  const a = await open()
  const sessions = Array.from({ length: 12 }, (_, at) => another(a, 2 + at))
  for (const [at, session] of sessions.entries())
    assert.equal(await run(session, 'BEGIN', insert(1_000 + 40 * at, 40)), '')
  assert.ok(a.node.executor.engine.locks.stats.bytes < 70_000)
  const duplicate = run(a, 'INSERT INTO t VALUES (0, 1479)')
  await untilWaiting(a, 1)
  for (const session of sessions) assert.equal(await run(session, 'COMMIT'), '')
  assert.equal(await duplicate, '23505')
  assert.equal(await run(a, 'SELECT count(*) FROM t'), '880')
})

test('O16: if they cannot, they take turns, and all commit', async (t) => {
  t.after(withoutStoredLocks())
  t.after(lowerLimits({ sqlLockTableBytes: 60_000 }))
  const a = await open()
  const sessions = Array.from({ length: 12 }, (_, at) => another(a, 2 + at))
  const writes = sessions.map((session, at) =>
    run(session, 'BEGIN', ...[0, 1, 2, 3].map((part) => insert(1_000 + 40 * at + 10 * part, 10))),
  )
  await untilWaiting(a, 7)
  assert.equal(await run(a, "SELECT count(*) FROM pg_locks WHERE locktype = 'overdraft' AND granted"), '1')
  await Promise.all(
    sessions.map(async (session, at) =>
      assert.equal((await writes[at]) || (await run(session, 'COMMIT')), ''),
    ),
  )
  assert.equal(await run(a, 'SELECT count(*) FROM t'), '880')
})

/** Like open(), with USER tables and a session of the role `user`, whose transactions must fit one commit. */
async function openAsUser(...setup: string[]): Promise<LocalSession> {
  const root = connect()
  await root.node.rows("CREATE USER ann WITH PASSWORD 'secret-1'")
  const ann = new LocalSession(root.node, { principal: await root.node.principalOf('ann'), processId: 2 })
  for (const sql of [TABLE, ...times(8, (at) => [insert(1 + 50 * at, 50)]), ...setup]) {
    const text = sql.startsWith('CREATE TABLE') ? `${sql} WITH (TYPE = 'USER')` : sql
    assert.equal(await run(/^(CREATE|ALTER)/.test(sql) ? root : ann, text), '', sql)
  }
  return ann
}

const times = (count: number, sql: (at: number) => string[]): string[] =>
  Array.from({ length: count }, (_, at) => sql(at)).flat()
const EXPENSIVE = {
  'index entries': [times(8, (at) => [`CREATE INDEX ON t ((a + ${at}))`]), 'UPDATE t SET a = -a'],
  'topic messages': [
    times(4, (at) => [`CREATE TOPIC f${at}`, `ALTER TOPIC f${at} ADD SOURCE t ON UPDATE`]),
    "UPDATE t SET v = 'x'",
  ],
  'foreign keys': [
    times(8, (at) => [`CREATE TABLE c${at} (t int REFERENCES t)`, `INSERT INTO c${at} VALUES (400)`]),
    'DELETE FROM t',
  ],
  'deleted rows': [["UPDATE t SET v = repeat('x', 2000) WHERE id <= 200"], 'DELETE FROM t'],
} as const

for (const [name, [setup, change]] of Object.entries(EXPENSIVE)) {
  test(`O16: a statement, and not COMMIT, finds that the ${name} are too much`, async (t) => {
    t.after(lowerLimits({ sqlHolderLocks: 20_000 }))
    const byName = name === 'deleted rows' ? { sqlChangedBytes: 200_000 } : { commandCost: 15_000_000 }
    for (const lowered of [byName, { commandMemoryBytes: 900_000 }]) {
      const a = await openAsUser(...setup, 'BEGIN')
      const restore = lowerLimits(lowered)
      let [rows, error] = [0, '']
      for (; error === ''; rows += 10)
        error = await run(a, 'SAVEPOINT s', `${change} WHERE id > ${rows} AND id <= ${rows + 10}`)
      const outcome = await run(a, 'ROLLBACK TO s', 'COMMIT')
      restore()
      assert.ok(rows > limits.sqlChangedRows && rows <= limits.sqlCommitRows, `${error} at ${rows} rows`)
      assert.equal(outcome, '')
    }
  })
}

test('O16: the forecast adds up changes to different indexes of a row, but not repeated ones', async (t) => {
  const a = await openAsUser(
    `CREATE TABLE c (${times(8, (at) => [`k${at} int REFERENCES t (a)`])}, id int PRIMARY KEY)`,
    'INSERT INTO c (id) SELECT generate_series(1, 100)',
  )
  t.after(lowerLimits({ commandMemoryBytes: 900_000, sqlHolderLocks: 20_000 }))
  assert.equal(await run(a, 'BEGIN', ...times(8, (at) => [`UPDATE c SET k0 = id + ${at}`])), '')
  assert.equal(await run(a, ...times(8, (at) => ['SAVEPOINT s', `UPDATE c SET k${at} = id`])), '54000')
  assert.equal(await run(a, 'ROLLBACK TO s', 'COMMIT'), '')
})

test('O16: the forecast includes foreign keys that are added after the rows', async (t) => {
  const a = await open('BEGIN', `CREATE TABLE c (${times(10, (at) => [`k${at} int`])})`)
  t.after(lowerLimits({ commandMemoryBytes: 900_000 }))
  const load = `INSERT INTO c SELECT ${times(10, () => ['n'])} FROM generate_series(1, 100) n`
  const keys = times(10, (at) => [`ALTER TABLE c ADD FOREIGN KEY (k${at}) REFERENCES t (a)`])
  assert.equal(await run(a, load, ...keys, 'COMMIT', 'SELECT count(*) FROM c'), '100')
})

test('L4: a change that is too expensive for one command runs in batches', async (t) => {
  const a = await open()
  t.after(lowerLimits({ sqlChangedRows: 20, commandCost: 6_000_000 }))
  assert.equal(
    await run(a, 'UPDATE t SET a = -a WHERE id <= 200', 'SELECT count(*) FROM t WHERE a < 0'),
    '200',
  )
})

test('L4: so does one whose deferred keys are too expensive', async (t) => {
  const keys = times(16, (at) => [`k${at} int DEFAULT 1 REFERENCES t INITIALLY DEFERRED`])
  const a = await open(`CREATE TABLE c (${keys})`, 'INSERT INTO c DEFAULT VALUES')
  t.after(lowerLimits({ sqlChangedRows: 20, commandCost: 12_000_000 }))
  assert.equal(await run(a, 'DELETE FROM t WHERE id > 200', 'SELECT count(*) FROM t'), '200')
})

test('O16: the batches of a statement behave as one statement', async () => {
  const a = await open(
    'CREATE TABLE tree (id int PRIMARY KEY, up int REFERENCES tree, at timestamptz DEFAULT now())',
    'INSERT INTO tree SELECT -generate_series(1, 20)',
  )
  const rows = (row: (at: number) => string): string => `VALUES ${times(100, (at) => [`(${row(at)})`])}`
  for (const [expected, ...statements] of [
    [
      '100,1',
      `INSERT INTO tree ${rows((at) => `${at}, 99`)}`,
      'SELECT count(*), count(DISTINCT at) FROM tree WHERE up = 99',
    ],
    ['23503', `INSERT INTO tree ${rows((at) => `${at}, ${at === 3 ? 100 : 99}`)}`],
    ['23503', 'WITH w AS (INSERT INTO tree SELECT n, n - 1 FROM generate_series(1, 99) n) SELECT'],
    ['23505', `INSERT INTO tree ${rows((at) => `${at % 99}`)}`],
    ['21000', `INSERT INTO tree ${rows((at) => `${at % 99}`)} ON CONFLICT (id) DO UPDATE SET up = -1`],
    ['23505', 'UPDATE t SET a = -(a % 99) WHERE id <= 100'],
    [
      '100',
      'UPDATE t SET a = CASE WHEN id > 40 THEN 141 - a ELSE -a END WHERE id <= 100',
      'SELECT a FROM t WHERE id = 41',
    ],
    [
      '450',
      `UPDATE t SET id = id + 50 WHERE id IN (${times(100, (at) => [`${351 + at}`])})`,
      'SELECT max(id) FROM t',
    ],
  ]) {
    assert.equal(await run(a, 'BEGIN', ...statements), expected, statements[0])
    await run(a, 'ROLLBACK')
  }
})

test('O16: no local run of a long statement does more than a batch', async (t) => {
  const a = await open()
  const runs = t.mock.method(TableRows.prototype, 'change')
  for (const sql of [
    insert(1_000, 200),
    'UPDATE t SET a = -a WHERE id <= 200',
    'DELETE FROM t USING t other WHERE t.id = 2 * other.id',
  ])
    assert.equal(await run(a, 'BEGIN', sql, 'ROLLBACK'), '')
  assert.equal(Math.max(...runs.mock.calls.map(({ arguments: [changes] }) => changes.length)), 10)
})

test('L13: a large insert into an empty table is a load, unless the table has another writer', async () => {
  for (const statements of [[insert(1, 60)], [`INSERT INTO t VALUES ${times(60, (at) => [`(${at + 1})`])}`]])
    for (const hasRival of [false, true]) {
      const a = connect()
      await run(a, TABLE)
      if (hasRival) await run(another(a), 'BEGIN', insert(0, 1))
      const { id } = a.node.table('t')
      assert.equal(await run(a, ...statements, 'SELECT count(*) FROM t'), '60')
      assert.equal(a.node.table('t').id === id, hasRival)
    }
})

test('L1: repeated large updates under savepoints spill before memory runs out', async (t) => {
  const a = await open("UPDATE t SET v = repeat('x', 600) WHERE id <= 200")
  t.after(lowerLimits({ queryBytes: 670_000, sqlChangedBytes: 167_000, sqlWriteSetBytes: 84_000 }))
  const update = (rows: number): string => `UPDATE t SET a = a + 1000 WHERE id <= ${rows}`
  const updates = [
    update(200),
    ...times(8, (at) => [`SAVEPOINT s${at}`, update(200)]),
    ...times(20, () => ['SAVEPOINT small', update(20)]),
  ]
  const value = 'SELECT a FROM t WHERE id = 1'
  assert.equal(await run(a, 'BEGIN', ...updates, 'ROLLBACK TO small', value), '28001')
  assert.equal(await run(a, 'ROLLBACK TO s0', 'COMMIT', value), '1001')
})
