/** Tests of F20: generated conditions select the same rows from a table with GIN indexes as from one without. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { commandRow } from '../../engine/commands/command-table.ts'
import { SeededRandom } from '../../lib/random.ts'
import { IndexBackfill } from '../../services/jobs/index-backfill.ts'
import { extendedTest } from '../../testing/extended.ts'
import { runLeaderJobs } from '../../testing/leader-jobs.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { CountingSession } from '../../testing/queries/counting-session.ts'
import { SEARCH_COLUMNS, SearchGenerator } from '../../testing/queries/search-conditions.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'
import { pick } from '../../testing/sql/random-values.ts'

const ROWS = 300

class Twins {
  readonly session: CountingSession
  readonly #random: SeededRandom
  readonly #generator: SearchGenerator
  #rows = 0

  constructor(seed: number, node?: SqlNode) {
    this.session = new CountingSession(node)
    this.#random = new SeededRandom(seed)
    this.#generator = new SearchGenerator(this.#random)
  }

  async create(keyType: string): Promise<void> {
    await this.session.run('CREATE EXTENSION pg_trgm; CREATE EXTENSION btree_gin')
    await this.both(`CREATE TABLE # (id ${keyType} PRIMARY KEY, ${SEARCH_COLUMNS})`)
    await this.insert(ROWS)
  }

  /** Runs a statement with each table in place of #. Returns whether it has found rows through an index. */
  async both(text: string): Promise<boolean> {
    const rowsOf = async (table: string): Promise<string[]> => {
      const rows = (await this.session.run(text.replaceAll('#', table))).map(String)
      return text.includes('ORDER BY') ? rows : rows.sort()
    }
    const expected = await rowsOf('plain')
    const { indexEntries } = await this.session.reads(async () =>
      assert.deepEqual(await rowsOf('t'), expected, text),
    )
    return indexEntries > 0 && expected.length > 0
  }

  async insert(count: number): Promise<void> {
    const rows = Array.from({ length: count }, () => `('${this.#rows++}', ${this.#generator.row()})`)
    await this.both(`INSERT INTO # VALUES ${rows}`)
  }

  async write(): Promise<void> {
    const where = (): string =>
      `WHERE ${this.#generator.condition(1)} AND id::int % 9 = ${this.#random.below(9)}`
    await this.both(
      `UPDATE # SET (n, tags, amounts, doc, words, name) = (${this.#generator.row()}) ${where()} RETURNING id`,
    )
    await this.both(`DELETE FROM # ${where()} RETURNING id`)
    await this.insert(5)
  }

  /** Returns the share of the searches that found rows through an index. */
  async search(count: number): Promise<number> {
    let indexed = 0
    for (let i = 0; i < count; i++) {
      if (i % 15 === 0) await this.write()
      const order = pick(this.#random, [
        '',
        '',
        '',
        'ORDER BY id LIMIT 8',
        'ORDER BY id DESC',
        'ORDER BY n, id LIMIT 5',
      ])
      if (await this.both(`SELECT id FROM # WHERE ${this.#generator.condition()} ${order}`)) indexed++
    }
    return indexed / count
  }
}

const indexesOn = (...keys: string[]): string[] => keys.map((key) => `CREATE INDEX ON t USING gin ${key}`)
const ALL_COLUMNS = '(n, tags, amounts, doc, words, name gin_trgm_ops)'

test('F20: one index on all columns, with and without statistics, and in transactions', async () => {
  const twins = new Twins(1)
  await twins.create('int')
  await twins.session.run(...indexesOn(ALL_COLUMNS))
  for (const step of [
    'SET pg_trgm.similarity_threshold = 0.5',
    'BEGIN; SET LOCAL pg_trgm.word_similarity_threshold = 0.2',
    'ROLLBACK; ANALYZE',
    'BEGIN ISOLATION LEVEL SERIALIZABLE; SET LOCAL pg_trgm.similarity_threshold = 0',
    'COMMIT',
  ]) {
    await twins.session.run(step)
    assert.ok((await twins.search(30)) > 0, step)
  }
})

extendedTest(
  'F20: partial and expression indexes next to a B-tree, built by a transaction that has written',
  async () => {
    const twins = new Twins(2)
    await twins.create('text')
    await twins.session.run('BEGIN')
    await twins.write()
    await twins.session.run(
      'CREATE INDEX ON t (n)',
      ...indexesOn('(tags)', '(words)', '(doc jsonb_path_ops)', "((doc->'cat'))", '(name gin_trgm_ops)'),
      ...indexesOn('(amounts, tags, doc) WHERE n < 5'),
    )
    await twins.search(30)
    await twins.session.run('COMMIT')
    assert.ok((await twins.search(90)) > 0.1)
  },
)

test('F20: searches and writes between the commands of a concurrent build', async () => {
  const node = new SqlNode()
  const { executor } = node
  const twins = new Twins(3, node)
  const proposed: (() => void)[] = []
  const jobs = runLeaderJobs([new IndexBackfill(executor.engine)], executor.store, {
    leaderTimeMs: Date.now,
    submit: ({ code, args }, done) =>
      proposed.push(() =>
        executor.execute({ spec: commandRow(code), database: 0, args }, node.options(), done),
      ),
  })
  await twins.create('bigint')
  // The statement polls with a clock that stands still, so the definition shows the end of the build.
  void new LocalSession(node).query(`CREATE INDEX CONCURRENTLY ON t USING gin ${ALL_COLUMNS}`)
  const isBuilt = (): boolean =>
    executor.engine.tables.definitions.tables.some(({ indexes }) => indexes[0]?.state === 'ready')
  for (let round = 0; !isBuilt(); round++) {
    assert.ok(round < 20, 'The build must end')
    jobs.tick(1_000 * round)
    // An open transaction would keep the build from starting.
    if (round > 0) await twins.session.run('BEGIN')
    await twins.search(4)
    proposed.shift()?.()
    await twins.search(4)
    await twins.session.run('COMMIT')
  }
  assert.ok((await twins.search(30)) > 0)
})
