/** Vector indexes (D32, D34, D35) in a simulated cluster. */

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { SeededRandom } from '../../lib/random.ts'
import type { IndexDefinition, TableDefinition } from '../../sql/schema/definition.ts'
import { isBuildingInBackground } from '../../sql/schema/pending-change.ts'
import { extendedTest } from '../../testing/extended.ts'
import { SmallCluster } from '../../testing/node-sim/small-cluster.ts'
import { lowerLimits } from '../../testing/node-sim/transactions/row-limit.ts'
import { SimSqlConnection } from '../../testing/postgres/sim-connection.ts'

const [ROWS, DIMENSIONS] = [3_000, 32]

/** Points around 50 centers, which depend on the seed. */
class Embeddings {
  readonly #random: SeededRandom
  readonly #centers: number[][]

  constructor(seed: number, spread = 10) {
    this.#random = new SeededRandom(seed)
    this.#centers = Array.from({ length: 50 }, () => this.#around(new Array(DIMENSIONS).fill(10), spread))
  }

  next(): string {
    return `'[${this.#around(must(this.#centers[this.#random.below(50)], 'center'), 5)}]'`
  }

  #around(center: number[], reach: number): number[] {
    return center.map((each) => Math.round(100 * (each + reach * (2 * this.#random.float() - 1))) / 100)
  }
}

class Fixture {
  readonly cluster = new SmallCluster()
  readonly gateway = this.cluster.follower
  readonly session = this.connect()
  embeddings = new Embeddings(1)

  constructor(context: TestContext, key = 'v vector_l2_ops') {
    context.after(lowerLimits({ sqlTrainedVectors: ROWS }))
    this.run(`CREATE EXTENSION vector; CREATE TABLE t (id int PRIMARY KEY, tag int, v vector(${DIMENSIONS}));
      CREATE INDEX i ON t USING hnsw (${key})`)
  }

  connect(): SimSqlConnection {
    return new SimSqlConnection(this.cluster, this.gateway, 'postgres')
  }

  run(text: string, session = this.session): string {
    const answer = session.run(text)
    assert.equal(session.result?.error, null, text.slice(0, 300))
    return answer
  }

  ids(text: string): string[] {
    return this.run(`SELECT string_agg(id::text, ' ') FROM (${text}) found`).match(/\d+/g) ?? []
  }

  write(from: number, count: number): this {
    for (let start = from; start < from + count; start += 1_000) {
      const length = Math.min(1_000, from + count - start)
      const rows = Array.from(
        { length },
        (_, at) => `(${start + at}, ${at % 100}, ${this.embeddings.next()})`,
      )
      this.run(`INSERT INTO t VALUES ${rows} ON CONFLICT (id) DO UPDATE SET v = excluded.v`)
    }
    return this
  }

  get table(): TableDefinition {
    return must(must(this.gateway.node, 'node').engine.tables.definitions.table('default', 't'), 'table')
  }

  get trained(): IndexDefinition | undefined {
    return this.table.indexes.find(({ cells }) => cells !== undefined)
  }

  /** Waits until the index has other cells than `old`, and nothing is left of those. */
  train(old?: IndexDefinition): this {
    const isTrained = (): boolean => this.trained !== undefined && this.trained.id !== old?.id
    this.cluster.until('the training', () => isTrained() && this.table.indexes.length === 2)
    return this
  }

  /** Compares searches with their exact forms. They must use the index, and return as many rows. */
  recall(queryOf: (vector: string) => string, count = 10): number {
    let [found, wanted] = [0, 0]
    for (let left = count; left > 0; left--) {
      const query = queryOf(this.embeddings.next())
      const ids = this.ids(query)
      // Policies forbid EXPLAIN ANALYZE.
      const isAnalyzed = left === count && this.table.rowSecurity === undefined
      if (left === count) assert.match(this.run(`EXPLAIN ${query}`), /Search .* using index i/, query)
      if (isAnalyzed) assert.match(this.run(`EXPLAIN ANALYZE ${query}`), /distances: /, query)
      this.run('SET enable_indexscan = off')
      if (isAnalyzed) assert.doesNotMatch(this.run(`EXPLAIN ANALYZE ${query}`), /distances: /)
      const exact = this.ids(query)
      this.run('RESET enable_indexscan')
      assert.deepEqual([ids.length, new Set(ids).size], [exact.length, exact.length], query)
      assert.deepEqual(
        ids.filter((id) => exact.includes(id)),
        exact.filter((id) => ids.includes(id)),
        query,
      )
      found += ids.filter((id) => exact.includes(id)).length
      wanted += exact.length
    }
    return found / wanted
  }

  verify(): void {
    assert.ok(this.recall(nearest) >= 0.9)
    assert.match(this.run('CHECK DATABASE'), /^(CHECK.*|SELECT 0|)$/)
  }
}

const nearest = (vector: string): string => `SELECT id FROM t ORDER BY v <-> ${vector} LIMIT 10`

extendedTest(
  'D35: an index trains itself, and again when it has grown or its vectors are replaced',
  (context) => {
    const db = new Fixture(context).write(0, ROWS - 1)
    const catalogs = 'SELECT (SELECT count(*) FROM pg_class), (SELECT array_agg(indexdef) FROM pg_indexes)'
    const listed = db.run(catalogs)
    db.cluster.pass(5_000)
    assert.equal(db.table.indexes.filter(({ cells }) => cells).length, 0)
    db.write(ROWS - 1, 1)
      .train()
      .verify()
    assert.equal(db.run(catalogs), listed)
    const first = db.trained
    db.run('UPDATE t SET tag = tag + 1')
    db.write(0, ROWS / 2).cluster.pass(10_000)
    assert.equal(db.trained, first, 'vectors of the same kind need no training')
    db.embeddings = new Embeddings(2)
    db.write(0, ROWS).train(first).verify()
    const second = db.trained
    db.write(ROWS, ROWS).train(second).verify()
    const third = db.trained
    db.run('REINDEX INDEX i')
    db.verify()
    db.train(third)
    const { definitions } = must(db.gateway.node, 'node').engine.tables
    assert.ok(definitions.bytes < 2 * must(db.trained?.cells, 'cells').centroids.length + 50_000)
    db.run('TRUNCATE t')
    assert.equal(db.table.indexes.length, 1)
  },
)

test('D34: a search returns its full limit in order, under filters, joins and policies', (context) => {
  const db = new Fixture(context).write(0, 2 * ROWS).train()
  db.run(`CREATE TABLE tags AS SELECT n AS tag, n % 2 AS odd FROM generate_series(0, 99) n;
    ALTER TABLE tags ADD PRIMARY KEY (tag); ANALYZE`)
  const queries: ((vector: string) => string)[] = [
    (vector) => `SELECT id FROM t WHERE tag < 50 ORDER BY v <-> ${vector} LIMIT 10`,
    (vector) => `SELECT id FROM t ORDER BY ${vector} <-> v, id LIMIT 30 OFFSET 0`,
    (vector) => `SELECT id FROM t JOIN tags USING (tag) WHERE odd = 1 ORDER BY v <-> ${vector} LIMIT 5`,
    (vector) => `SELECT id FROM t ORDER BY v <-> (SELECT ${vector}::vector FROM tags LIMIT 1) LIMIT 10`,
    (vector) => `SELECT id, rank() OVER (ORDER BY v <-> ${vector}) FROM t ORDER BY v <-> ${vector} LIMIT 10`,
  ]
  for (const query of queries) assert.ok(db.recall(query, 5) >= 0.9, query(''))
  const vector = db.embeddings.next()
  db.run(`INSERT INTO t VALUES (100000, -1, NULL), (100001, -1, ${db.embeddings.next()})`)
  assert.deepEqual(db.ids(`SELECT id FROM t WHERE tag * tag * tag < 0 ORDER BY v <-> ${vector} LIMIT 3`), [
    '100001',
    '100000',
  ])
  assert.equal(db.ids(nearest('NULL')).length, 10)
  assert.equal(db.session.run(nearest("'[1,2]'")), 'ERROR 22000')
  for (const exact of [
    `SELECT id FROM t ORDER BY l2_distance(v, ${vector}) LIMIT 10`,
    `SELECT id FROM t ORDER BY v <=> ${vector} LIMIT 10`,
    `SELECT id FROM t ORDER BY v <-> ${vector} DESC LIMIT 10`,
    `SELECT id FROM t ORDER BY v <-> ${vector}`,
    `SELECT id FROM t WHERE id < 100 ORDER BY v <-> ${vector} LIMIT 10`,
    `${nearest(vector)} FOR UPDATE`,
  ])
    assert.doesNotMatch(db.run(`EXPLAIN ${exact}`), /Search/, exact)
  const cellsRead = (): number =>
    Number(/cells: (\d+)/.exec(db.run(`EXPLAIN ANALYZE ${nearest(vector)}`))?.[1])
  const usual = cellsRead()
  for (const setting of ['hnsw.ef_search = 200', 'ivfflat.probes = 50']) {
    db.run(`BEGIN; SET LOCAL ${setting}`)
    assert.ok(cellsRead() > 4 * usual, setting)
    db.run('END')
  }
  db.run(`BEGIN; INSERT INTO t VALUES (100002, 0, ${vector})`)
  assert.equal(db.ids(nearest(vector))[0], '100002')
  db.run('ROLLBACK; BEGIN ISOLATION LEVEL SERIALIZABLE')
  assert.doesNotMatch(db.run(`EXPLAIN ${nearest(vector)}`), /Search/)
  db.run(`END; CREATE ROLE reader; GRANT SELECT ON t TO reader; ALTER TABLE t ENABLE ROW LEVEL SECURITY;
    GRANT CONNECT ON DATABASE kvorum TO reader; GRANT USAGE ON SCHEMA public TO reader;
    CREATE POLICY own ON t USING (tag % 10 = 3 OR tag < 0); SET ROLE reader`)
  assert.ok(db.recall((each) => `SELECT id FROM t ORDER BY v <-> ${each} LIMIT 3`, 10) >= 0.9)
})

test('D34: the pages of a search are parts of one sequence, also where it becomes exact', (context) => {
  const db = new Fixture(context)
  // Without distinct clusters, a search misses some rows.
  db.embeddings = new Embeddings(1, 2)
  db.write(0, 2 * ROWS).train()
  db.run('ANALYZE')
  let missed = 0
  for (const [filter, size, count] of [
    ['true', 20, 8],
    ['tag < 50', 7, 8],
    ['true', 100, 12],
    ['tag * tag * tag < 27000', 20, 14],
  ] as const) {
    const query = `SELECT id FROM t WHERE ${filter} ORDER BY v <-> ${db.embeddings.next()}`
    const pagesOf = (rows: number, pages: number): string[] =>
      Array.from({ length: pages }, (_, at) => db.ids(`${query} LIMIT ${rows} OFFSET ${at * rows}`)).flat()
    const paged = pagesOf(size, count)
    assert.equal(new Set(paged).size, size * count, query)
    assert.deepEqual(pagesOf(size - 2, 3), paged.slice(0, 3 * (size - 2)), query)
    const exact = db.ids(query)
    assert.deepEqual(
      paged,
      exact.filter((id) => paged.includes(id)),
      query,
    )
    missed += exact.indexOf(must(paged.at(-1), 'last row')) + 1 - paged.length
  }
  assert.ok(missed > 0)
})

test('D34: pages of different sizes neither repeat nor skip a row', (context) => {
  const db = new Fixture(context)
  db.embeddings = new Embeddings(1, 2)
  db.write(0, 2 * ROWS).train()
  db.run(
    'CREATE TABLE tags AS SELECT generate_series(0, 99) tag; ALTER TABLE tags ADD PRIMARY KEY (tag); ANALYZE',
  )
  const limits = [5, 50, 10, 200, 20, 500, 20]
  let missed = 0
  for (const rest of [
    '',
    'WHERE tag < 50',
    'WHERE tag * tag * tag < 8000',
    'JOIN tags USING (tag) WHERE id % 2 = 0 OR tag < 90',
  ]) {
    const query = `SELECT id FROM t ${rest} ORDER BY v <-> ${db.embeddings.next()}`
    assert.match(db.run(`EXPLAIN ${query} LIMIT 10`), /Search/, query)
    const paged: string[] = []
    for (const limit of limits) paged.push(...db.ids(`${query} LIMIT ${limit} OFFSET ${paged.length}`))
    assert.equal(new Set(paged).size, 805, query)
    assert.deepEqual(db.ids(`${query} LIMIT 805`), paged, query)
    const exact = db.ids(query)
    assert.deepEqual(db.ids(`${query} LIMIT ${exact.length}`).sort(), exact.toSorted(), query)
    missed += exact.indexOf(must(paged.at(-1), 'last row')) + 1 - paged.length
  }
  assert.ok(missed > 0)
})

for (const [key, distance] of [
  ['v vector_cosine_ops', 'v <=>'],
  ['v vector_ip_ops', 'v <#>'],
  [`(v::halfvec(${DIMENSIONS})) halfvec_cosine_ops`, `v::halfvec(${DIMENSIONS}) <=>`],
] as const) {
  extendedTest(`D32: writes maintain an index on ${key}`, (context) => {
    const db = new Fixture(context, key).write(0, ROWS + 1_000).train()
    db.write(ROWS, 2_000)
    db.run(`DELETE FROM t WHERE id % 7 = 0; UPDATE t SET id = id + 100000 WHERE id % 11 = 0;
      UPDATE t SET v = NULL WHERE id % 13 = 0; UPDATE t SET v = v - v WHERE id % 17 = 0`)
    assert.ok(db.recall((vector) => `SELECT id FROM t ORDER BY ${distance} ${vector} LIMIT 10`) >= 0.9)
    assert.match(db.run('CHECK DATABASE'), /^(CHECK.*|SELECT 0|)$/)
    db.run(`ALTER TABLE t ALTER v TYPE vector(${DIMENSIONS}) USING v + v; ALTER TABLE t ADD note text`)
    assert.match(db.run('CHECK DATABASE'), /^(CHECK.*|SELECT 0|)$/)
    db.run('DROP INDEX i')
    db.cluster.until('the removal', () => db.table.indexes.length === 0)
  })
}

test('D35: a build that is canceled, or whose leader dies, is completed later', (context) => {
  const db = new Fixture(context).write(0, ROWS)
  const isBuilding = (): boolean => isBuildingInBackground(db.table)
  context.after(lowerLimits({ sqlEntryBatchBytes: 2_000 }))
  db.cluster.until('the build', isBuilding)
  db.run('ALTER TABLE t ADD note text')
  assert.equal(db.table.indexes.filter(({ cells }) => cells).length, 0)
  db.cluster.until('the next build', isBuilding)
  db.write(ROWS - 20, 40)
  db.cluster.leader.kill()
  db.train()
  db.cluster.startAll()
  db.verify()
})

extendedTest(
  'D35: updates of other columns cause no build, even if the vectors have no clusters',
  (context) => {
    const db = new Fixture(context)
    db.embeddings = new Embeddings(1, 0)
    const { trained } = db.write(0, ROWS).train()
    db.run('UPDATE t SET tag = tag + 1')
    db.cluster.pass(10_000)
    assert.equal(db.trained?.id, trained?.id)
  },
)

extendedTest('D34: a vector that is far from all clusters finds its neighbors too', (context) => {
  const db = new Fixture(context).write(0, 2 * ROWS).train()
  db.embeddings = new Embeddings(2)
  const recall = db.recall(nearest, 20)
  assert.ok(recall >= 0.9, `${recall}`)
})

extendedTest('D35: a few writes are enough to reach the number of vectors for a training', (context) => {
  const db = new Fixture(context).write(0, ROWS - 10)
  db.run('INSERT INTO t SELECT generate_series(10000, 20000)')
  db.cluster.pass(10_000)
  assert.equal(db.trained, undefined)
  const first = db.write(ROWS, 10).train().trained
  // These are less than a tenth of the rows.
  db.embeddings = new Embeddings(2)
  db.write(0, 1_200).train(first)
})
