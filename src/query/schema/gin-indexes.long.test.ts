/** GIN indexes (F19): their entries on every write path, and their limits, which are lowered here. */

import assert from 'node:assert/strict'
import { after, before, type TestContext, test } from 'node:test'
import { commandRow, internalCommands } from '../../engine/commands/command-table.ts'
import { GinWriter } from '../../engine/write-plans/gin-writer.ts'
import { must } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import { decodeMessage } from '../../raft/message-codec.ts'
import { substitutionNotice } from '../../sql/ddl/index-methods.ts'
import { indexAt, tableRange } from '../../sql/rows/storage-keys.ts'
import { checkTable } from '../../testing/engine/table-invariants.ts'
import { orThrow } from '../../testing/or-throw.ts'
import { intercept, patch } from '../../testing/patch.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { SimSqlConnection } from '../../testing/postgres/sim-connection.ts'
import { ANN, BOB, TaskCluster } from '../../testing/queries/task-cluster.ts'
import { PeerLink } from '../../transport/link.ts'

const { sqlRowTokens, sqlChangedTokens } = limits
before(() => Object.assign(limits, { sqlRowTokens: 100, sqlChangedTokens: 300 }))
after(() => Object.assign(limits, { sqlRowTokens, sqlChangedTokens }))

/** Each element counts as two tokens, because of its size. */
const tags = (count: number, from = 0): string =>
  `'{${Array.from({ length: count }, (_none, at) => from + at)}}'`
const TABLE = 'CREATE TABLE t (id int PRIMARY KEY, a int[], b int[], n int)'
const INDEX = 'CREATE INDEX i ON t USING gin (a)'
const load = (from: number, to: number): string =>
  `INSERT INTO t SELECT n, ${tags(20)} FROM generate_series(${from}, ${to}) n`

class Database extends LocalSession {
  readonly store = this.node.executor.store

  static with(...statements: readonly string[]): Promise<Database> {
    return new Database().run(TABLE, ...statements)
  }

  /** Returns a function that says whether a commit has been too large for one log entry since this call. */
  watchLayers(t: TestContext): () => boolean {
    const { mock } = t.mock.method(commandRow(internalCommands.stageLayer.code), 'execute')
    return () => mock.callCount() > 0
  }

  async run(...statements: readonly string[]): Promise<this> {
    for (const text of statements) assert.equal(await this.error(text), '', text)
    return this
  }

  async error(text: string): Promise<string> {
    const answer = await this.query(text)
    return 'error' in answer ? `${answer.error.C} ${answer.error.M}` : ''
  }

  /** Also verifies that they match the rows. */
  get entries(): string[] {
    const table = this.node.table('t')
    const { from, to } = tableRange(table.id)
    checkTable(this.store, table)
    return this.store.range(from, to, Infinity).flatMap(({ key }) => (indexAt(key) === null ? [] : key))
  }
}

test('F18, F19: entries follow their rows, with and without a transaction', async () => {
  const changes = [
    ["INSERT INTO t VALUES (1, '{1,2,2,NULL}', '{1}'), (2, '{2,3}', NULL), (3, '{}', '{7}')", 6],
    ['UPDATE t SET id = 3 - id WHERE id < 3', 6],
    ["INSERT INTO t VALUES (3) ON CONFLICT (id) DO UPDATE SET a = '{8,9}'", 8],
    ['UPDATE t SET n = 1 WHERE id = 2', 5],
    ['UPDATE t SET n = NULL, a = a || 4', 11],
    ['ALTER TABLE t ALTER a TYPE numeric[]', 11],
    ['DELETE FROM t WHERE id > 1', 3],
  ] as const
  for (const inTransaction of [false, true]) {
    const db = await Database.with('CREATE INDEX ON t USING gin (a, b) WHERE n IS NULL')
    for (const [text, count] of changes) {
      await db.run(...(inTransaction ? ['BEGIN', text, 'COMMIT'] : [text]))
      assert.equal(db.entries.length, count, text)
    }
  }
})

test('F21: BRIN on a scalar builds a B-tree, and GiST on a tsvector builds a GIN index', async () => {
  const db = await Database.with(
    'ALTER TABLE t ADD v tsvector',
    'CREATE INDEX ON t USING brin (n)',
    'CREATE INDEX ON t USING gist (v)',
    "INSERT INTO t (id, n, v) VALUES (1, 1, 'a b c')",
  )
  assert.equal(db.entries.length, 1 + 3)
})

test('F21: a vector index has no entries, and gives a notice', async () => {
  const setup = [
    'CREATE EXTENSION vector',
    'ALTER TABLE t ADD v vector(2)',
    "INSERT INTO t (id, v) VALUES (1, '[1,2]')",
  ]
  const create = 'CREATE INDEX near ON t USING hnsw (v vector_l2_ops)'
  const db = await Database.with(...setup, create, "INSERT INTO t (id, v) VALUES (2, '[3,4]')")
  assert.deepEqual(db.entries, [])
  assert.match(substitutionNotice(must(db.node.table('t').indexes[0], 'index')) ?? '', /searches are exact/)
})

test('F19: an update writes only the difference', async (t) => {
  const db = await Database.with(INDEX, load(1, 1))
  const put = t.mock.method(db.store, 'put')
  await db.run(`UPDATE t SET a = ${tags(20, 1)}`)
  assert.equal(put.mock.calls.filter(({ arguments: [key] }) => indexAt(key) === 1).length, 2)
})

test('F19: the limit on a row covers all indexes, also one that is being built', async () => {
  const db = await Database.with(INDEX, `INSERT INTO t VALUES (1, ${tags(30)}, ${tags(21)})`)
  const [second, refusal] = ['CREATE INDEX ON t USING gin (b)', /^54000 .*sqlRowTokens/]
  assert.match(await db.error(`INSERT INTO t VALUES (2, ${tags(51)})`), refusal)
  assert.match(await db.error(second), refusal)
  await db.run('BEGIN')
  assert.match(await db.error(second), refusal)
  await db.run('ROLLBACK', 'BEGIN', `UPDATE t SET b = ${tags(20)}`, second, 'COMMIT')
  assert.equal(db.entries.length, 50)
  assert.match(await db.error('UPDATE t SET b = b || 99'), refusal)
  assert.deepEqual((await db.run('DELETE FROM t')).entries, [])
})

const LARGE_WRITES = {
  'one statement': [INDEX, load(1, 20)],
  'a list of values': [
    INDEX,
    `INSERT INTO t VALUES ${Array.from({ length: 20 }, (_none, id) => `(${id}, ${tags(20)})`)}`,
  ],
  'small statements': [INDEX, 'BEGIN', load(1, 7), load(8, 14), load(15, 20), 'COMMIT'],
  'an update': [
    load(1, 20),
    'ALTER TABLE t ADD c int[]',
    'CREATE INDEX ON t USING gin (c)',
    'UPDATE t SET c = a',
  ],
  'a delete': [load(1, 40), INDEX, 'DELETE FROM t WHERE id > 20'],
  'a build on uncommitted rows': [load(1, 10), 'BEGIN', load(11, 20), INDEX, 'COMMIT'],
  'writes after such a build': ['BEGIN', load(1, 7), INDEX, load(8, 14), 'COMMIT', load(15, 20)],
  'an update of another column after a build': [load(1, 20), 'BEGIN', INDEX, 'UPDATE t SET n = 1', 'COMMIT'],
  'the old rows of an update before a build': [
    load(1, 20),
    'BEGIN',
    'UPDATE t SET n = 1 WHERE id <= 5',
    INDEX,
    'COMMIT',
  ],
  'a delete before a build': [load(1, 40), 'BEGIN', 'DELETE FROM t WHERE id > 20', INDEX, 'COMMIT'],
  'the second part of a rewritten batch': [
    load(1, 20),
    INDEX,
    'ALTER TABLE t ADD c text GENERATED ALWAYS AS (repeat(normalize(id::text), 3000000 * (id = 1)::int)) STORED',
  ],
  'a rewrite': [load(1, 20), INDEX, 'ALTER TABLE t ALTER a TYPE numeric[]'],
}

for (const [name, statements] of Object.entries(LARGE_WRITES)) {
  test(`F19, P23: a transaction commits although ${name} has too many tokens for one entry`, async () => {
    assert.equal((await Database.with(...statements)).entries.length, 400)
  })
}

test('F19: a row counts once in a transaction, and not at all if its indexed values stay', async (t) => {
  const db = await Database.with(load(1, 20))
  const isLarge = db.watchLayers(t)
  await db.run('BEGIN', INDEX, 'COMMIT', 'BEGIN', 'UPDATE t SET n = 1')
  for (let from = 1; from < 10; from++) await db.run(`UPDATE t SET a = ${tags(20, from)} WHERE id = 1`)
  assert.equal((await db.run('COMMIT')).entries.length, 400)
  assert.equal(isLarge(), false)
  await db.run('DELETE FROM t WHERE n = 1')
  assert.equal(isLarge(), true)
})

test('F19: a token that an update keeps counts once, but only if the committed row has it', async (t) => {
  const db = await Database.with(INDEX, load(1, 4))
  const isLarge = db.watchLayers(t)
  const shift = (from: number): string => `UPDATE t SET a = ${tags(20, from)}`
  await db.run(shift(1), 'BEGIN', shift(2), 'COMMIT')
  assert.equal(isLarge(), false)
  await db.run(
    'BEGIN',
    `${shift(50)} WHERE id < 4`,
    `${shift(51)} WHERE id < 4`,
    `${shift(51)} WHERE id = 4`,
    'COMMIT',
  )
  assert.equal(isLarge(), true)
  assert.equal(db.entries.length, 80)
})

test('F19: all nodes send heartbeats in the middle of a write with many tokens', (t) => {
  for (const name of ['sqlRowTokens', 'sqlChangedTokens'])
    t.after(patch(limits as Record<string, unknown>, name, () => 100_000))
  const { nodes, gateway } = new TaskCluster({ names: ['n1', 'n2', 'n3'] })
  const connection = new SimSqlConnection(nodes, gateway)
  for (const text of ['CREATE TABLE t (a int[])', INDEX]) connection.run(text)
  let isWriting = false
  const sent = new Set<string>()
  t.after(
    intercept(GinWriter.prototype, 'change', ({ original }, ...args) => {
      isWriting = true
      try {
        original(...args)
      } finally {
        isWriting = false
      }
    }),
  )
  t.after(
    intercept(PeerLink.prototype, 'send', ({ self, original }, type, group, chunks) => {
      // M25: a shard's frame begins with the generations.
      const payload = Buffer.concat(chunks.slice(group === 0 ? 0 : 1))
      if (isWriting) sent.add(must(decodeMessage(payload, group), 'message').kind).add(self.own.name)
      return original(type, group, chunks)
    }),
  )
  assert.equal(connection.run(`INSERT INTO t VALUES (${tags(5_000)})`), 'INSERT 0 1')
  nodes.pass(100)
  assert.deepEqual([sent.has('heartbeat'), sent.has('heartbeatResponse'), sent.size], [true, true, 5])
})

test('F19: a version of a row that is never committed does not count', async () => {
  const db = await Database.with(INDEX, 'INSERT INTO t SELECT generate_series(1, 6)')
  const { id } = db.node.table('t')
  await db.run('BEGIN', `UPDATE t SET a = ${tags(20, 1)}`)
  for (let row = 1; row <= 6; row++) await db.run(`UPDATE t SET a = ${tags(20, 2)} WHERE id = ${row}`)
  assert.equal((await db.run('COMMIT')).entries.length, 120)
  assert.equal(db.node.table('t').id, id)
})

test('F19: the expression of a new index may fail on a row that the transaction has replaced', async () => {
  const db = await Database.with('INSERT INTO t (id, n) VALUES (1, 0)', 'BEGIN', 'UPDATE t SET n = 1')
  await db.run('CREATE INDEX ON t USING gin ((ARRAY[1 / n]))', 'COMMIT')
  assert.equal(db.entries.length, 1)
})

test('F19: the database check finds missing and extra entries', async () => {
  const db = await Database.with(INDEX, load(1, 1))
  assert.deepEqual(await db.node.rows('CHECK DATABASE'), [])
  const { entries } = db
  for (const key of entries.slice(0, 3)) db.store.put(key, null)
  db.store.put(`${entries[0]}x`, Buffer.alloc(0))
  assert.deepEqual(
    (await db.node.rows('CHECK DATABASE')).map((row) => row[2]),
    ['Rows are missing from the index i: 1, such as (id)=(1)', 'Entries of the index i match no row: 1'],
  )
})

test('F19: shards fill an index, and expiry and a purge remove its entries', () => {
  const cluster = new TaskCluster({ names: ['n1'] })
  const { nodes, gateway } = cluster
  const connection = new SimSqlConnection(nodes, gateway)
  const entries = (name: string): number[] => {
    const range = tableRange(must(gateway.node?.engine.tables.definitions.table('default', name), name).id)
    return [1, 2].map((shard) =>
      nodes.ask(gateway, ({ groups }, done) =>
        groups.all[shard]?.readRange(
          range,
          1_000,
          orThrow((rows) => done(rows.filter(({ key }) => indexAt(key) !== null).length)),
        ),
      ),
    )
  }
  cluster.rows('CREATE STREAM TABLE events (id INT PRIMARY KEY, text TEXT) WITH (TTL_SECONDS = 20)')
  connection.run('CREATE EXTENSION pg_trgm')
  for (const name of ['notes', 'events'])
    assert.equal(connection.run(`CREATE INDEX ON ${name} USING gin (text gin_trgm_ops)`), 'CREATE INDEX')
  cluster.sendAs(ANN, "INSERT INTO events VALUES (1, 'ab')")
  assert.deepEqual([...entries('notes'), ...entries('events')], [6, 6, 3, 0])
  cluster.rows(`DROP USER ${BOB} PURGE`)
  nodes.pass(130_000)
  assert.deepEqual([...entries('notes'), ...entries('events')], [6, 0, 0, 0])
})
