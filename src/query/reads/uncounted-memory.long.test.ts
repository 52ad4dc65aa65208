/** Tests of Q11: a query keeps no long values in memory without counting them, however many operators it has. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { extendedTest } from '../../testing/extended.ts'
import { liveBytes } from '../../testing/garbage.ts'
import { list } from '../../testing/queries/expensive-queries.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

const COPIES = 12
const LONG_BYTES = 2_000_000
/** STRPOS makes the runtime allocate the characters of such a value. */
const LONG = `REPEAT('€', ${LONG_BYTES / 2} + k)`
const LONG_ROW = `(SELECT k, ${LONG} AS t FROM one LIMIT 1) a`
/** It runs last, and takes several time slices. */
const SLOW = 'SELECT COUNT(*) FROM generate_series(1, 100000)'

const repeated = (subquery: string): string => `SELECT ${list(COPIES, () => `(${subquery})`)}, (${SLOW})`

function nested(wrap: (inner: string) => string, first = SLOW, count = COPIES): string {
  return count === 0 ? first : nested(wrap, wrap(first), count - 1)
}

/** A long value, and then a short one that `inner` computes. */
const longThen = (inner: string): string =>
  `(SELECT UPPER(${LONG}) AS t FROM one UNION ALL SELECT (${inner})::TEXT) u`

const FORGETFUL: Readonly<Record<string, string>> = {
  'the outer values of LATERAL': repeated(
    `SELECT n FROM ${LONG_ROW}, LATERAL (SELECT STRPOS(t, '€') AS n LIMIT 1) b`,
  ),
  'the outer values of a subquery': repeated(`SELECT (SELECT STRPOS(t, '€')) FROM ${LONG_ROW}`),
  'the outer values of IN': repeated(`SELECT 1 IN (SELECT STRPOS(t, '€')) FROM ${LONG_ROW}`),
  'the rows of a recursion that ends early': repeated(
    `WITH RECURSIVE r (n, t) AS (SELECT 1, ${LONG} FROM one UNION ALL SELECT STRPOS(t, '€'), '' FROM r)
    SELECT n FROM r OFFSET 1 LIMIT 1`,
  ),
  'the previous batch': nested((inner) => `SELECT SUM(STRPOS(t, '€')) FROM ${longThen(inner)}`),
  'the rejected keys of a top-N sort': nested(
    (inner) =>
      `SELECT t FROM (SELECT '' AS t UNION ALL SELECT t FROM ${longThen(inner)}) v ORDER BY t LIMIT 1`,
  ),
  'the keys of a join': nested(
    (inner) => `SELECT COUNT(*) FROM (SELECT k FROM one UNION ALL SELECT (${inner})) a
      LEFT JOIN (VALUES ('')) b (t) ON t = UPPER(${LONG})`,
  ),
}

async function withOneRow(): Promise<SqlNode> {
  const node = new SqlNode()
  await node.rows('CREATE TABLE one (k INT PRIMARY KEY); INSERT INTO one VALUES (1)')
  return node
}

for (const [name, text] of Object.entries(FORGETFUL)) {
  test(`Q11: ${name} can be collected while the query goes on`, async () => {
    const node = await withOneRow()
    const before = liveBytes()
    let most = 0
    let isRunning = true
    const running = node.rows(text).finally(() => (isRunning = false))
    while (isRunning) {
      most = Math.max(most, liveBytes() - before)
      await new Promise(setImmediate)
    }
    assert.equal((await running).length, 1)
    assert.ok(most < (COPIES * LONG_BYTES) / 2, `${most} bytes`)
  })
}

test('Q11: the values that wait for nested subqueries count for the query', async () => {
  const node = await withOneRow()
  const long = "REPEAT('x', 10000000 + k)"
  for (const wrap of [
    (inner: string) => `SELECT LENGTH(t) + n FROM (SELECT ${long} AS t, (${inner}) AS n FROM one LIMIT 1) a`,
    (inner: string) => `SELECT (${long} IN (SELECT (${inner})::TEXT))::INT FROM one`,
    (inner: string) => `SELECT ((SELECT ${long}) IS NULL)::INT + (${inner}) FROM one`,
  ]) {
    await assert.rejects(node.rows(nested(wrap, 'SELECT 1')), { code: 'QUERY_TOO_LARGE' }, wrap('…'))
  }
})

test('Q11: the long rows and key ranges of open scans count for the query', async () => {
  const node = await withOneRow()
  await node.rows(`CREATE TABLE pairs (a TEXT, b INT, long TEXT, PRIMARY KEY (a, b));
    INSERT INTO pairs VALUES ('x', 1, REPEAT('x', 8000000)), (REPEAT('y', 4000), 1, '')`)
  for (const [first, condition] of [
    ["'x'", 'b > 0'],
    ["REPEAT('y', 4000)", `b IN (${list(1_000, String)})`],
  ]) {
    const scan = (at: number): string =>
      `LATERAL (SELECT a FROM pairs WHERE a = t${at}.a AND ${condition} LIMIT 1) t${at + 1}`
    const joined = (count: number): string => `SELECT 1 FROM (VALUES (${first})) t0 (a), ${list(count, scan)}`
    assert.deepEqual(await node.rows(joined(2)), [[1]])
    await assert.rejects(node.rows(joined(40)), { code: 'QUERIES_TOO_LARGE' }, first)
  }
})

test('Q11: the plans of running queries count for the node', async () => {
  const node = await withOneRow()
  await node.rows(`CREATE TABLE wide (k INT PRIMARY KEY, ${list(900, (at) => `c${at} INT`)})`)
  const text = `SELECT (${SLOW}) UNION ALL SELECT COUNT(*) FROM (${list(10, () => 'TABLE wide', ' UNION ')}) u`
  const outcomes = await Promise.all(Array.from({ length: 100 }, () => node.message(text)))
  assert.equal(outcomes[0], 'rows')
  assert.match(`${outcomes.at(-1)}`, /limit queriesBytes/)
  assert.equal(await node.message(text), 'rows')
})

extendedTest('Q11: a long expression counts for the node, also in a query on one table', async () => {
  const node = await withOneRow()
  // Plans are made one at a time, so the queries overlap only if each takes several time slices.
  await node.rows('INSERT INTO one SELECT * FROM generate_series(2, 100)')
  const text = `SELECT GREATEST(${list(15_000, () => 'k', ',')}) FROM one`
  const outcomes = await Promise.all(Array.from({ length: 60 }, () => node.message(text)))
  assert.equal(outcomes[0], 'rows')
  assert.match(`${outcomes.at(-1)}`, /limit queriesBytes/)
  assert.equal(await node.message(text), 'rows')
})

test('Q11: EXPLAIN cuts a long value before it escapes it', async () => {
  const node = await withOneRow()
  for (const verb of ['SELECT 1', 'DELETE']) {
    const lines = await node.rows(`EXPLAIN ${verb} FROM one WHERE k::TEXT = REPEAT('''', 1000000)`)
    assert.match(`${lines}`, /= '{201}…'\)/)
  }
})
