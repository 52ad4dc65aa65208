/** The distance filter of ORDER BY … LIMIT must drop most rows, and never change a result. */

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { SeededRandom } from '../../lib/random.ts'
import { DistanceFilter } from '../../sql/executor/operators/distance-filter.ts'
import type { StoredRow } from '../../sql/rows/row-codec.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'
import { pick } from '../../testing/sql/random-values.ts'

type Shape = (random: SeededRandom) => number[]

/** One step of the filter's unrolled loop, and a remainder. */
const DIMENSIONS = 11
const ONES = `'[${Array(DIMENSIONS).fill(1)}]'`

const spread: Shape = (random) => Array.from({ length: DIMENSIONS }, () => 2 * random.float() - 1)
const SHAPES: readonly Shape[] = [
  spread,
  // Ties, and distances that differ only by rounding.
  (random) => spread(random).map(Math.round),
  (random) => spread(random).map((x) => 1_000 + x / 1_000),
  // Squares that overflow or underflow in single precision.
  (random) => spread(random).map((x, _at, [first = 0]) => x * 10 ** Math.round(30 * first)),
]
const mixed: Shape = (random) =>
  random.below(20) === 0 ? Array(DIMENSIONS).fill(0) : pick(random, SHAPES)(random)

class Searches {
  readonly random = new SeededRandom(1)
  /** The number of rows that filters have dropped. */
  dropped = 0
  readonly #session = new LocalSession()
  #isFiltering = true

  constructor(t: TestContext) {
    const { prototype } = DistanceFilter
    const { mayPass } = prototype
    const passes = (filter: DistanceFilter, row: StoredRow): boolean => {
      if (!this.#isFiltering || mayPass.call(filter, row)) return true
      this.dropped++
      return false
    }
    prototype.mayPass = function (row) {
      return passes(this, row)
    }
    t.after(() => Object.assign(prototype, { mayPass }))
  }

  async run(text: string): Promise<unknown> {
    const answer = await this.#session.query(text)
    assert.ok('rows' in answer, `${text.slice(0, 200)}: ${JSON.stringify(answer)}`)
    return answer.rows
  }

  /** Rows of an id and two copies of a vector, for VALUES. */
  rows(shape: Shape, count: number, first = 0): string {
    return Array.from({ length: count }, (_, i) => {
      const vector = this.random.below(100) === 0 ? 'NULL' : `'[${shape(this.random)}]'`
      return `(${first + i}, ${vector}, ${vector})`
    }).join()
  }

  /** Runs a query with and without filters. A question mark stands for a vector. */
  async compare(template: string, shape = spread): Promise<void> {
    const query = template.replaceAll('?', `'[${shape(this.random)}]'`)
    this.#isFiltering = false
    const expected = await this.run(query)
    this.#isFiltering = true
    assert.deepEqual(await this.run(query), expected, query)
  }
}

const CREATE = `CREATE EXTENSION vector;
  CREATE TABLE t (id int PRIMARY KEY, v vector(${DIMENSIONS}), e embedding(${DIMENSIONS}))`

test('filters keep the result for every distance, with ties, NULLs, zeros and extreme values', async (t) => {
  const searches = new Searches(t)
  await searches.run(CREATE)
  const keys = [
    ...['<->', '<=>', '<#>'].map((operator) => `v ${operator} ?`),
    ...['l2_distance', 'cosine_distance', 'inner_product'].flatMap((name) => [
      `${name}(?, v)`,
      `${name}(e, ?)`,
    ]),
    ...['cosine_score(e, ?)', 'l2_score(e, ?)', '1 - (v <=> ?)', '1e17 - (v <-> ?)', 'e <=> ?'],
  ]
  for (const shape of [...SHAPES, mixed]) {
    await searches.run(`TRUNCATE t; INSERT INTO t VALUES ${searches.rows(shape, 100)}`)
    for (const key of keys)
      for (const direction of ['', pick(searches.random, ['DESC NULLS LAST', 'DESC', 'NULLS FIRST'])])
        await searches.compare(
          `SELECT id FROM t ORDER BY ${key} ${direction}, id DESC LIMIT 3 OFFSET 1`,
          shape,
        )
  }
  assert.ok(searches.dropped > 2_000, `${searches.dropped}`)
})

test('filters keep the result in larger queries, in transactions and after ALTER TABLE', async (t) => {
  const searches = new Searches(t)
  await searches.run(`${CREATE}; INSERT INTO t VALUES ${searches.rows(spread, 150)}`)
  const filtered = async (template: string): Promise<void> => {
    searches.dropped = 0
    await searches.compare(template)
    assert.ok(searches.dropped > 20, `${template}: ${searches.dropped}`)
  }
  const nearest = 'SELECT * FROM t ORDER BY v <-> ? LIMIT 3'
  await filtered('SELECT id FROM t WHERE id % 3 > 0 ORDER BY v <=> ? LIMIT 3')
  await filtered('SELECT id FROM t ORDER BY v <-> (SELECT v FROM t WHERE id = 7) LIMIT 3')
  await filtered(`SELECT n.id, t.e FROM (${nearest}) n JOIN t ON t.id = n.id + 1 ORDER BY 1`)
  await filtered(`SELECT a.id, n.id FROM t a, LATERAL (SELECT id FROM t ORDER BY v <#> a.v LIMIT 2) n
    WHERE a.id < 5 ORDER BY 1, 2`)
  for (const template of [
    'SELECT a.id FROM t a JOIN t b ON b.id = 2 * a.id ORDER BY a.v <-> ? LIMIT 3',
    'SELECT id, count(*) OVER () FROM t ORDER BY v <-> ? LIMIT 3',
    'SELECT DISTINCT v <-> ? FROM t ORDER BY 1 LIMIT 3',
    'SELECT id FROM t ORDER BY v <-> ? FETCH FIRST 3 ROWS WITH TIES',
    'SELECT id FROM t ORDER BY v <-> ? LIMIT 3 FOR UPDATE SKIP LOCKED',
    'SELECT id FROM t ORDER BY v <-> ? LIMIT 0',
    'SELECT id FROM t ORDER BY v <-> NULL LIMIT 3',
    'SELECT id FROM t ORDER BY v <-> (SELECT b.v FROM t b WHERE b.id = t.id + 1) LIMIT 3',
    'WITH c AS MATERIALIZED (SELECT * FROM t) SELECT (SELECT count(*) FROM c), id FROM c ORDER BY v <-> ? LIMIT 3',
  ])
    await searches.compare(template)

  await searches.run(`BEGIN; DELETE FROM t WHERE id % 4 = 0; UPDATE t SET v = v * v WHERE id % 4 = 1;
    INSERT INTO t VALUES ${searches.rows(spread, 50, 150)}`)
  await filtered(nearest)
  await searches.run(`COMMIT; ALTER TABLE t DROP e, ADD note text DEFAULT 'a', ADD w vector DEFAULT ${ONES};
    INSERT INTO t (id, v, w) VALUES ${searches.rows(spread, 150, 200)}`)
  await filtered(nearest)
  await filtered('SELECT * FROM t ORDER BY w <-> ?, id LIMIT 3')

  await searches.run("INSERT INTO t (id, w) VALUES (999, '[100]')")
  await assert.rejects(searches.run(`SELECT id FROM t ORDER BY w <-> ${ONES} LIMIT 1`), /different vector/)
})

test('vector_search() uses a filter', async (t) => {
  const searches = new Searches(t)
  const node = new SqlNode()
  await node.rows(`CREATE TABLE t (id INT PRIMARY KEY, v EMBEDDING(${DIMENSIONS}), e EMBEDDING(${DIMENSIONS}));
    INSERT INTO t VALUES ${searches.rows(spread, 300)}`)
  await node.rows(`SELECT * FROM vector_search('default.t', 'e', ${ONES})`)
  assert.ok(searches.dropped > 100, `${searches.dropped}`)
})
