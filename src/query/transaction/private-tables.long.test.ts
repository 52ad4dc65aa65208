/** Large transactions: what others see, what is left afterward, and the limits. A dialect script checks the results. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { limits } from '../../protocol/limits.ts'
import { kindAt, kinds, tableAt } from '../../sql/rows/storage-keys.ts'
import { withoutLargeCommits } from '../../testing/node-sim/transactions/row-limit.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

const LARGE = limits.sqlChangedRows + 1
/** Eighteen such rows exceed the limit on bytes, which is quicker to reach than that on rows. */
const WIDE = "repeat('x', 1000000)"
const load = (first = 1) => `INSERT INTO t SELECT n, ${WIDE} FROM generate_series(${first}, ${first + 17}) n`

/** The cells of the last result, or the SQLSTATE of the first error. */
async function run(session: LocalSession, ...statements: string[]) {
  let cells = ''
  for (const sql of statements) {
    const answer = await session.query(sql)
    if ('error' in answer) return answer.error.C
    cells = answer.rows.flat().join()
  }
  return cells
}

async function twoSessions(...setup: string[]) {
  const a = new LocalSession(new SqlNode().withBackfill())
  assert.equal(await run(a, 'CREATE TABLE t (id int PRIMARY KEY, v text)', ...setup), '')
  return [a, new LocalSession(a.node, { processId: 2 })] as const
}

/** The number of stored records of a kind, by table id. */
function stored({ node }: LocalSession, kind: number) {
  const counts = new Map<number, number>()
  for (const { key } of node.executor.store.range('', '\xff', Number.POSITIVE_INFINITY, 0))
    if (key.startsWith('\0\x01', 4) && kindAt(key) === kind)
      counts.set(tableAt(key), (counts.get(tableAt(key)) ?? 0) + 1)
  return counts
}

test('P23: others read the old table and wait to write, until the commit switches it', async () => {
  const [a, b] = await twoSessions()
  assert.equal(
    await run(a, 'BEGIN', load(), "UPDATE t SET v = 'new' WHERE id < 3", 'DELETE FROM t WHERE id = 3'),
    '',
  )
  assert.equal(stored(a, kinds.row).size, 1)
  assert.equal(await run(b, 'SELECT count(*), max(v) FROM t'), '0,')
  const write = run(b, "UPDATE t SET v = v || '!' WHERE id = 1 RETURNING v")
  assert.equal(await run(a, 'COMMIT'), '')
  assert.equal(await write, 'new!')
  assert.equal(await run(b, 'SELECT count(*) FROM t'), '17')
  // Live queries and exports find rows through the change log.
  for (const kind of [kinds.row, kinds.change])
    assert.deepEqual([...stored(a, kind)], [[a.node.table('t').id, 17]])
})

const endings = {
  'a rollback': (a: LocalSession) => run(a, 'ROLLBACK'),
  'a rollback to a savepoint': (a: LocalSession) => run(a, 'ROLLBACK TO s', 'COMMIT'),
  'an error': (a: LocalSession) => run(a, 'INSERT INTO t VALUES (1)'),
  'a dropped table': (a: LocalSession) => run(a, 'TRUNCATE t', 'COMMIT'),
  'a closed connection': async (a: LocalSession) => (await a.connection()).close(),
  'a restored backup': async (a: LocalSession) =>
    a.node.executor.engine.beginAfterRestore(Date.now(), Date.now()),
}

for (const [name, end] of Object.entries(endings)) {
  test(`P23: ${name} leaves no staged record`, async () => {
    const [a, b] = await twoSessions()
    assert.equal(await run(a, 'BEGIN', 'SAVEPOINT s', load()), '')
    assert.equal(stored(a, kinds.row).size, 1)
    await end(a)
    assert.equal(await run(b, 'SELECT * FROM t'), '')
    assert.deepEqual([...stored(a, kinds.row)], [])
  })
}

test('P23: savepoints and exception handlers take back any number of rows after a load', async () => {
  const [a] = await twoSessions('CREATE INDEX ON t (length(v))')
  const content = 'SELECT count(*), sum(id), sum(length(v)) FROM t WHERE length(v) >= 0'
  assert.equal(await run(a, 'BEGIN', 'SAVEPOINT first', load(), 'SAVEPOINT second'), '')
  assert.deepEqual([...stored(a, kinds.row).values()], [18])
  for (const change of [load(100), "UPDATE t SET id = id + 1, v = v || 'y'", 'DELETE FROM t', 'TRUNCATE t']) {
    assert.equal(await run(a, change, 'ROLLBACK TO second', content), '18,171,18000000', change)
    const handled = `DO $$ BEGIN ${change}; RAISE 'undone'; EXCEPTION WHEN raise_exception THEN NULL; END $$`
    assert.equal(await run(a, handled, content), '18,171,18000000', handled)
  }
  assert.equal(await run(a, 'ROLLBACK TO first', content), '0,,')
  const kept = [
    load(),
    'SAVEPOINT third',
    load(100),
    "UPDATE t SET v = v || 'y'",
    'DELETE FROM t WHERE id % 2 = 0',
  ]
  assert.equal(await run(a, ...kept, 'COMMIT', content), '18,1062,18000018')
  for (const kind of [kinds.row, kinds.change, kinds.index])
    assert.deepEqual([...stored(a, kind)], [[a.node.table('t').id, 18]])
})

test('P23: a transaction that runs out of locks continues without them', async () => {
  const columns = Array.from({ length: 20 }, (_, at) => `c${at}`)
  const [a] = await twoSessions(`CREATE TABLE u (${columns.map((name) => `${name} int UNIQUE`)})`)
  const insert = (first: number) =>
    `INSERT INTO u SELECT ${columns.map(() => 'n')} FROM generate_series(${first}, ${first + 599}) n`
  assert.equal(await run(a, 'BEGIN', insert(0), insert(600), 'COMMIT', 'SELECT count(c7) FROM u'), '1200')
})

test('P23: a list of VALUES may be longer than one command', async (t) => {
  t.after(withoutLargeCommits())
  const [a] = await twoSessions()
  const values = Array.from({ length: LARGE }, (_, at) => `(${at + 1})`)
  assert.equal(await run(a, `INSERT INTO t VALUES ${values}`, 'SELECT count(*) FROM t'), `${LARGE}`)
})

test('P23: an HTTP request takes effect once, at any size', async () => {
  const [a] = await twoSessions()
  const { node } = a
  const idempotency = { key: Buffer.from('k'), fingerprint: Buffer.from('f') }
  for (let round = 0; round < 2; round++)
    assert.equal((await node.answer(load(), [], {}, { dialect: 'postgres', idempotency })).error, null)
  assert.equal(await run(a, 'SELECT count(*) FROM t'), '18')
})

test('P23: a large statement locks and reads the rows that its transaction has written to another table', async () => {
  const [a] = await twoSessions('CREATE TABLE u (id int PRIMARY KEY)')
  const insert = `INSERT INTO t SELECT id + n, ${WIDE} FROM u, generate_series(1, 18) n FOR UPDATE OF u`
  assert.equal(await run(a, 'BEGIN', 'INSERT INTO u VALUES (1)', insert, 'SELECT count(*) FROM t'), '18')
})

test('P23: wide rows are updated and deleted in parts', async () => {
  const [a] = await twoSessions('ALTER TABLE t ADD n int', load(), load(100))
  assert.equal(await run(a, 'UPDATE t SET n = 1', 'SELECT sum(n) FROM t'), '36')
  assert.equal(await run(a, 'DELETE FROM t', 'SELECT count(*) FROM t'), '0')
})

test('P12, P23: a row may lose its parent if a later batch deletes it', async () => {
  const [a] = await twoSessions(
    load(),
    'INSERT INTO t VALUES (0)',
    'CREATE TABLE c (owner int REFERENCES t ON DELETE CASCADE, other int REFERENCES t)',
    'INSERT INTO c VALUES (18, 1), (0, 2)',
  )
  assert.equal(await run(a, 'DELETE FROM t WHERE id > 0'), '23503')
  assert.equal(await run(a, 'DELETE FROM t', 'SELECT count(*) FROM c'), '0')
})
