/** Tests of aggregates: they match PostgreSQL, and those that it lacks match their usual definitions. */

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { SqlNode } from '../../testing/queries/sql-node.ts'
import { disagreement, PostgresOracle } from '../../testing/sql/oracle.ts'

const COLUMNS = 'id INT PRIMARY KEY, k TEXT, n INT, x DOUBLE PRECISION, d NUMERIC(12, 2), s TEXT, m TIMESTAMP'
const ROWS = `
  (1, 'a', 3, 1.5, 2.50, 'b', '2026-01-01 10:00:00'), (2, 'a', 1, -2.25, 1.10, 'a', '2026-01-01 12:30:00'),
  (3, 'a', 3, 7, NULL, 'b', NULL), (4, 'a', NULL, 0.5, 9.99, 'c', '2025-12-31 00:00:00.25'),
  (5, 'b', 8, NULL, 4.00, 'c', '2026-02-01'), (6, 'b', 2, 3, 4.00, NULL, '2026-01-15 08:00:00'),
  (7, 'c', 5, 5, 5.00, 'x', '2024-02-29')`

const SHARED = [
  'percentile_cont(0.5) WITHIN GROUP (ORDER BY x)',
  'percentile_cont(0.3) WITHIN GROUP (ORDER BY n DESC)',
  'percentile_cont(1) WITHIN GROUP (ORDER BY d)',
  "percentile_cont(0.3) WITHIN GROUP (ORDER BY m - TIMESTAMP '2025-01-01')",
  'percentile_cont(NULL) WITHIN GROUP (ORDER BY x)',
  'percentile_cont(n) WITHIN GROUP (ORDER BY x)',
  'percentile_cont(0.5) WITHIN GROUP (ORDER BY n) FILTER (WHERE n > 1)',
  'percentile_disc(0.5) WITHIN GROUP (ORDER BY s)',
  'percentile_disc(0) WITHIN GROUP (ORDER BY m)',
  'percentile_disc(0.25) WITHIN GROUP (ORDER BY d DESC)',
  'mode() WITHIN GROUP (ORDER BY s)',
  'mode() WITHIN GROUP (ORDER BY n DESC)',
  'sum(n) WITHIN GROUP (ORDER BY n)',
  'percentile_cont(0.5)',
  'any_value(s) IS NOT NULL',
  "sum(m - TIMESTAMP '2025-01-01')",
  "avg(m - TIMESTAMP '2025-01-01')",
  ...['count', 'avgx', 'avgy', 'sxx', 'syy', 'sxy', 'slope', 'intercept', 'r2'].map(
    (name) => `regr_${name}(x, n)`,
  ),
]

describe('beside PostgreSQL', () => {
  let oracle: PostgresOracle
  before(async () => {
    oracle = await PostgresOracle.open()
    await oracle.reset()
    for (const text of [`CREATE TABLE o.t (${COLUMNS})`, `INSERT INTO o.t VALUES ${ROWS}`]) {
      assert.equal(disagreement(await oracle.theirs(text), await oracle.ours(text), true), '')
    }
  })
  after(() => oracle.close())

  test('aggregates of a table, of its groups and of nothing', async () => {
    const texts = SHARED.flatMap((aggregate) => [
      `SELECT ${aggregate} FROM o.t`,
      `SELECT k, ${aggregate} FROM o.t GROUP BY k ORDER BY k`,
      `SELECT ${aggregate} FROM o.t WHERE id > 100`,
    ])
    const wrong: string[] = []
    for (const text of ['SELECT percentile_cont(1.5) WITHIN GROUP (ORDER BY x) FROM o.t', ...texts]) {
      const difference = disagreement(await oracle.theirs(text), await oracle.ours(text), true)
      if (difference !== '') wrong.push(`${text}\n${difference}`)
    }
    assert.deepEqual(wrong, [])
  })
})

const node = new SqlNode()

before(async () => {
  await node.rows('CREATE TABLE many (id INT PRIMARY KEY, half INT, text TEXT)')
  for (let from = 0; from < 20_000; from += 5_000) {
    const rows = Array.from({ length: 5_000 }, (_none, i) => {
      const id = ((from + i) * 7919) % 20_000
      return `(${id}, ${Math.floor(id / 2)}, 'text ${id % 300}')`
    })
    await node.rows(`INSERT INTO many VALUES ${rows.join()}`)
  }
})

test('estimates are near the truth, and exact for few values', async () => {
  const [found = []] = await node.rows(
    `SELECT APPROX_DISTINCT(id), APPROX_DISTINCT(half), APPROX_DISTINCT(text), APPROX_MEDIAN(id),
      APPROX_PERCENTILE_CONT(id, 0.01), APPROX_PERCENTILE_CONT(half, 0.99) FROM many`,
  )
  const truth = [20_000, 10_000, 300, 9_999.5, 199.99, 9_899]
  for (const [at, expected] of truth.entries()) {
    const share = Number(found[at]) / expected
    assert.ok(share > 0.95 && share < 1.05, `${found[at]} instead of ${expected}`)
  }
  assert.deepEqual(await node.rows('SELECT APPROX_MEDIAN(id), APPROX_DISTINCT(id) FROM many WHERE id < 4'), [
    [1.5, 4],
  ])
})

test('estimates know infinities', async () => {
  const share = (part: number): string =>
    `APPROX_PERCENTILE_CONT(CASE WHEN id < 12000 THEN '-inf' ELSE 'inf' END::DOUBLE, ${part})`
  const text = `SELECT ${share(0.25)}, ${share(0.5)}, ${share(0.9)}, ${share(1)} FROM many`
  assert.deepEqual(await node.rows(text), [[-Infinity, -Infinity, Infinity, Infinity]])
})

test('what is sorted for an aggregate is said by WITHIN GROUP alone', async () => {
  for (const call of ['QUANTILE_CONT(id, 0.25 ORDER BY id DESC)', 'MODE(id ORDER BY half)']) {
    await assert.rejects(node.rows(`SELECT ${call} FROM many`), {
      code: 'NOT_SUPPORTED',
      hint: /WITHIN GROUP/,
    })
  }
})

test('aggregates that PostgreSQL does not have', async () => {
  const text = `SELECT MEDIAN(id), MEDIAN(DISTINCT id % 4), FIRST_VALUE(text ORDER BY id DESC), LAST_VALUE(id),
    NTH_VALUE(id, 3), NTH_VALUE(id, 99), QUANTILE_CONT(id, 0.25) FROM many WHERE id < 9`
  assert.deepEqual(await node.rows(text), [[4, 1.5, 'text 8', 8, 2, null, 2]])
})

test('Q11: what a median holds is counted, and given back', async () => {
  const median =
    'SELECT MEDIAN(LENGTH(REPEAT(text, 2))), MODE() WITHIN GROUP (ORDER BY REPEAT(text, 1000)) FROM many'
  // Repeat beyond the node's memory budget, so that a leak would make the last query fail.
  for (let run = 0; run < 5; run++) await assert.rejects(node.rows(median), { code: 'QUERY_TOO_LARGE' })
  assert.deepEqual(await node.rows('SELECT MEDIAN(id) FROM many'), [[9_999.5]])
})
