/** Large transactions: what others see, what is left afterward, and the limits. A dialect script checks the results. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { LAYERS_LEVEL } from '../../protocol/cluster-versions.ts'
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

/** L15: a table with rows is copied only below the cluster version of layers. */
let engineLevel = LAYERS_LEVEL - 1

/** For what also holds with layers, where only a load makes a table private (L13). */
function testBothVersions(title: string, body: (t: TestContext) => Promise<void>): void {
  test(title, body)
  test(`${title}, with layers`, (t) => {
    engineLevel++
    t.after(() => engineLevel--)
    return body(t)
  })
}

async function twoSessions(...setup: string[]) {
  const a = new LocalSession(new SqlNode({ engineLevel }).withBackfill())
  const table = ['CREATE TABLE t (id int PRIMARY KEY, v text)', "INSERT INTO t VALUES (0, 'old')"]
  assert.equal(await run(a, ...table, ...setup), '')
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

testBothVersions(
  'P23: others read the old table and wait to write, until the commit switches it',
  async () => {
    const [a, b] = await twoSessions()
    assert.equal(
      await run(a, 'BEGIN', load(), "UPDATE t SET v = 'new' WHERE id < 3", 'DELETE FROM t WHERE id = 3'),
      '',
    )
    assert.equal(stored(a, kinds.row).size, 2)
    assert.equal(await run(b, 'SELECT count(*), max(v) FROM t'), '1,old')
    const write = run(b, "UPDATE t SET v = v || '!' WHERE id = 1 RETURNING v")
    assert.equal(await run(a, 'COMMIT'), '')
    assert.equal(await write, 'new!')
    assert.equal(await run(b, 'SELECT count(*) FROM t'), '18')
    // Live queries and exports find rows through the change log.
    for (const kind of [kinds.row, kinds.change])
      assert.deepEqual([...stored(a, kind)], [[a.node.table('t').id, 18]])
  },
)

const endings = {
  'a rollback': (a: LocalSession) => run(a, 'ROLLBACK'),
  'a rollback to a savepoint': (a: LocalSession) => run(a, 'ROLLBACK TO s', 'COMMIT'),
  'an error': (a: LocalSession) => run(a, 'INSERT INTO t VALUES (1)'),
  'a dropped table': (a: LocalSession) => run(a, 'TRUNCATE t', "INSERT INTO t VALUES (0, 'old')", 'COMMIT'),
  'a closed connection': async (a: LocalSession) => (await a.connection()).close(),
  'a restored backup': async (a: LocalSession) =>
    a.node.executor.engine.beginAfterRestore(Date.now(), Date.now()),
}

for (const [name, end] of Object.entries(endings)) {
  testBothVersions(`P23: ${name} leaves no staged record`, async () => {
    const [a, b] = await twoSessions()
    assert.equal(await run(a, 'BEGIN', 'SAVEPOINT s', load()), '')
    assert.equal(stored(a, kinds.row).size, 2)
    await end(a)
    assert.equal(await run(b, 'SELECT * FROM t'), '0,old')
    assert.deepEqual([...stored(a, kinds.row)], [[a.node.table('t').id, 1]])
  })
}

testBothVersions(
  'P23: a savepoint from before staged rows is refused, and never restores them in part',
  async () => {
    const [a] = await twoSessions()
    assert.equal(await run(a, 'BEGIN', 'SAVEPOINT first', load(), 'SAVEPOINT second', load(100)), '')
    assert.equal(await run(a, 'ROLLBACK TO second'), '0A000')
    assert.equal(await run(a, 'SELECT count(*) FROM t'), '25P02')
    assert.equal(await run(a, 'ROLLBACK TO first', 'COMMIT', 'SELECT count(*) FROM t'), '1')
  },
)

testBothVersions('P23: the last savepoint survives the staging of small writes', async () => {
  const [a] = await twoSessions()
  await run(a, 'BEGIN', load())
  for (let id = 100; id < 130; id++) {
    const insert = `INSERT INTO t VALUES (${id}, ${WIDE})`
    assert.equal(await run(a, 'SAVEPOINT s', insert, insert), '23505')
    assert.equal(await run(a, 'ROLLBACK TO s', insert, 'RELEASE s'), '')
  }
  assert.ok(Math.max(...stored(a, kinds.row).values()) > 30)
  assert.equal(await run(a, 'COMMIT', 'SELECT count(*), count(v) FROM t'), '49,49')
})

test('P17, P23: under repeatable read, a table that has changed since the snapshot is not copied', async () => {
  for (const change of ["UPDATE t SET v = 'other'", 'DELETE FROM t']) {
    const [a, b] = await twoSessions()
    await run(a, 'BEGIN ISOLATION LEVEL REPEATABLE READ', 'SELECT count(*) FROM t')
    await run(b, change)
    assert.equal(await run(a, load()), '40001')
  }
})

test('P23: a table with many rows is copied only after LOCK TABLE', async () => {
  const [a] = await twoSessions()
  const { tables } = a.node.executor.engine
  tables.commit()
  assert.equal(await run(a, load()), '54000')
  assert.equal(await run(a, 'BEGIN', 'LOCK TABLE t', load(), 'COMMIT', 'SELECT count(*) FROM t'), '19')
})

testBothVersions('P23: a transaction that runs out of locks continues without them', async () => {
  const columns = Array.from({ length: 20 }, (_, at) => `c${at}`)
  const [a] = await twoSessions(`CREATE TABLE u (${columns.map((name) => `${name} int UNIQUE`)})`)
  const insert = (first: number) =>
    `INSERT INTO u SELECT ${columns.map(() => 'n')} FROM generate_series(${first}, ${first + 599}) n`
  assert.equal(await run(a, 'BEGIN', insert(0), insert(600), 'COMMIT', 'SELECT count(c7) FROM u'), '1200')
})

testBothVersions('P23: a list of VALUES may be longer than one command', async (t) => {
  t.after(withoutLargeCommits())
  const [a] = await twoSessions()
  const values = Array.from({ length: LARGE }, (_, at) => `(${at + 1})`)
  assert.equal(await run(a, `INSERT INTO t VALUES ${values}`, 'SELECT count(*) FROM t'), `${LARGE + 1}`)
})

testBothVersions('P23: an HTTP request is large in postgres, once, but not in classic', async (t) => {
  t.after(withoutLargeCommits())
  const [a] = await twoSessions()
  const { node } = a
  assert.match(await node.message(`INSERT INTO t (id) SELECT generate_series(1, ${LARGE})`), /sqlChangedRows/)
  const idempotency = { key: Buffer.from('k'), fingerprint: Buffer.from('f') }
  for (let round = 0; round < 2; round++)
    assert.equal((await node.answer(load(), [], {}, { dialect: 'postgres', idempotency })).error, null)
  assert.equal(await run(a, 'SELECT count(*) FROM t'), '19')
})

testBothVersions(
  'P23: a large statement locks and reads the rows that its transaction has written to another table',
  async () => {
    const [a] = await twoSessions('CREATE TABLE u (id int PRIMARY KEY)')
    const insert = `INSERT INTO t SELECT id + n, ${WIDE} FROM u, generate_series(1, 18) n FOR UPDATE OF u`
    assert.equal(await run(a, 'BEGIN', 'INSERT INTO u VALUES (1)', insert, 'SELECT count(*) FROM t'), '19')
  },
)

testBothVersions('P23: wide rows are updated and deleted in parts', async () => {
  const [a] = await twoSessions('ALTER TABLE t ADD n int', load(), load(100))
  assert.equal(await run(a, 'UPDATE t SET n = 1', 'SELECT sum(n) FROM t'), '37')
  assert.equal(await run(a, 'DELETE FROM t', 'SELECT count(*) FROM t'), '0')
})

test('P12, P23: a large statement whose cascades lead back to its table is refused', async () => {
  const [a] = await twoSessions(
    load(),
    'CREATE TABLE c (id int PRIMARY KEY, x int REFERENCES t ON DELETE SET NULL, y int REFERENCES t ON DELETE CASCADE)',
    'ALTER TABLE t ADD c int REFERENCES c ON DELETE SET NULL, ADD n int, ADD k int GENERATED ALWAYS AS (n) STORED UNIQUE',
    'ALTER TABLE t ADD parent int REFERENCES t (k) ON UPDATE CASCADE',
  )
  assert.equal(await run(a, 'DELETE FROM t'), '54000')
  assert.equal(await run(a, 'UPDATE t SET n = id'), '54000')
})

testBothVersions('P12, P23: a row may lose its parent if a later batch deletes it', async () => {
  const [a] = await twoSessions(
    load(),
    'CREATE TABLE c (owner int REFERENCES t ON DELETE CASCADE, other int REFERENCES t)',
    'INSERT INTO c VALUES (18, 1), (0, 2)',
  )
  assert.equal(await run(a, 'DELETE FROM t WHERE id > 0'), '23503')
  assert.equal(await run(a, 'DELETE FROM t', 'SELECT count(*) FROM c'), '0')
})

test('P23: a large statement starts again if another table takes the name while it waits', async () => {
  const [a, b] = await twoSessions('CREATE TABLE other (id int PRIMARY KEY, v text)')
  await run(b, 'BEGIN', 'INSERT INTO t VALUES (-1)')
  const write = run(a, load())
  while ((await run(b, 'SELECT count(*) FROM pg_locks WHERE NOT granted')) === '0');
  assert.equal(await run(b, 'ALTER TABLE t RENAME TO old', 'ALTER TABLE other RENAME TO t', 'COMMIT'), '')
  assert.equal(await write, '')
  assert.equal(await run(b, 'SELECT (SELECT count(*) FROM t), count(*) FROM old'), '18,2')
})
