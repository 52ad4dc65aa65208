/** Tests of the cases in which scans, grouping and top-N sorts must leave their loops over whole columns. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SqlNode } from '../../testing/queries/sql-node.ts'

/** More rows than a point read takes, so that queries scan. */
const ROWS = 2_000
const ids = Array.from({ length: ROWS }, (_none, id) => id)

async function nodeWith(columns: string, rowOf: (id: number) => string): Promise<SqlNode> {
  const node = new SqlNode()
  await node.rows(`CREATE TABLE t (id INT PRIMARY KEY, ${columns})`)
  await node.rows(`INSERT INTO t VALUES ${ids.map((id) => `(${id}, ${rowOf(id)})`)}`)
  return node
}

test('P8: a row that fails in a span does not affect the rows before it, and is not skipped', async () => {
  const node = await nodeWith('n INT', (id) => `${id}`)
  const query = 'SELECT n FROM t WHERE n >= 3 AND 100 / (n - 9) < 0'
  assert.deepEqual((await node.rows(`${query} LIMIT 6`)).flat(), [3, 4, 5, 6, 7, 8])
  assert.deepEqual(await node.rows(`SELECT n FROM (${query}) q WHERE n = 8 OR RANDOM() > 2 LIMIT 1`), [[8]])
  await assert.rejects(node.rows(`${query} LIMIT 7`), /division by zero/)
})

test('a scan reads no further than its LIMIT needs, and loses no row where a batch ends', async () => {
  const node = await nodeWith('n INT', (id) => `${id % 3}`)
  for (const condition of ['n = 1', 'n + 0 = 1']) {
    const plan = await node.rows(`EXPLAIN ANALYZE SELECT id FROM t WHERE ${condition} LIMIT 3`)
    assert.match(`${plan.at(-1)}`, /^Returned 3 rows, read 8 rows/)
    const rest = await node.rows(`SELECT id FROM t WHERE NOT ${condition}`)
    assert.deepEqual(
      rest.flat(),
      ids.filter((id) => id % 3 !== 1),
    )
  }
})

test('a span may hold rows of several schema versions, and a long row', async () => {
  const node = await nodeWith('n INT, s TEXT', (id) => `${id}, '${'x'.repeat(id === 20 ? 40_000 : 1)}'`)
  await node.rows('ALTER TABLE t ADD COLUMN added INT DEFAULT 7')
  await node.rows('UPDATE t SET added = 8 WHERE id % 5 = 0')
  await node.rows('ALTER TABLE t ALTER COLUMN n TYPE DOUBLE')
  await node.rows('UPDATE t SET n = -1.5 WHERE id % 7 = 0')
  const rows = await node.rows(
    "SELECT id, n, added, LENGTH(s) FROM t WHERE added > 7 AND n < 50 AND s LIKE 'x%'",
  )
  const expected = ids.map((id) => [id, id % 7 === 0 ? -1.5 : id, 8, id === 20 ? 40_000 : 1] as const)
  assert.deepEqual(
    rows,
    expected.filter(([id, n]) => id % 5 === 0 && n < 50),
  )
})

test('the long default of an added column ends a batch, although no row stores it', async () => {
  const node = await nodeWith('n INT', () => '1')
  await node.rows(`ALTER TABLE t ADD COLUMN added TEXT DEFAULT '${'x'.repeat(20_000)}'`)
  // A batch of 64 KiB has four such rows. The query needs only the first batch, but asks for ten rows.
  const plan = await node.rows('EXPLAIN ANALYZE SELECT added FROM t, generate_series(id, 10) LIMIT 10')
  assert.match(`${plan.at(-1)}`, /^Returned 10 rows, read 4 rows/, plan.join('\n'))
})

test('arithmetic in an aggregate fails only where it would for a single row', async () => {
  const node = await nodeWith('a INT, b INT', (id) => (id === 1_500 ? 'NULL, 2000000000' : '1, 1'))
  assert.deepEqual(await node.rows('SELECT SUM(a + b * 2), COUNT(a), COUNT(*) FROM t'), [
    [3 * (ROWS - 1), ROWS - 1, ROWS],
  ])
  await assert.rejects(node.rows('SELECT SUM(b * 2) FROM t'), { code: 'OUT_OF_RANGE', at: 4 })
})

test('groups whose keys look alike stay apart', async () => {
  const node = await nodeWith(
    's TEXT, n INT',
    (id) => `${["'abc'", "'axc'", "''", 'NULL'][id % 4]}, ${((id >> 2) % 2) * 256}`,
  )
  const groups = await node.rows('SELECT s, n, COUNT(*) FROM t GROUP BY s, n ORDER BY s, n')
  assert.deepEqual(
    groups,
    ['', 'abc', 'axc', null].flatMap((s) => [0, 256].map((n) => [s, n, ROWS / 8])),
  )
})

test('a top-N sort skips no NULL, NaN or tie that belongs to its result', async () => {
  const special: Record<number, string> = { 900: 'NULL', 1100: "'NaN'", 1300: "'-Infinity'" }
  const node = await nodeWith('d DOUBLE', (id) => special[id] ?? `${id % 10}`)
  for (const order of ['d', 'd DESC', 'd NULLS FIRST', 'd DESC NULLS LAST']) {
    const query = `SELECT id FROM t ORDER BY ${order}, id DESC`
    assert.deepEqual(await node.rows(`${query} LIMIT 5`), (await node.rows(query)).slice(0, 5), order)
  }
})
