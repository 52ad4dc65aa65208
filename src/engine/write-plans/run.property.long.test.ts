/** Property test of random statements against a model. Each is applied some time after its rows were searched. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededRandom } from '../../lib/random.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import { SqlEngine } from '../../testing/engine/sql-engine.ts'
import { checkTable } from '../../testing/engine/table-invariants.ts'
import {
  MODEL_TABLE,
  type ModelOutcome,
  type ModelStatement,
  type ModelTable,
  StatementGenerator,
} from '../../testing/engine/table-model.ts'
import { MapStore } from '../../testing/storage/map-store.ts'

const RUNS = 25
const STATEMENTS = 40

/** With a unique index on u and another one on a and b. */
function modelTable(sql: SqlEngine, kind: string): TableDefinition {
  const table = sql.create(MODEL_TABLE.replace('TABLE', `${kind} TABLE`))
  const [, a, b, u] = table.columns.map(({ id }) => id) as [number, number, number, number]
  return sql.replace(table.id, {
    ...table,
    version: table.version + 1,
    indexes: [
      { id: 1, name: 't_u', columns: [u], isUnique: true, state: 'ready', problem: '' },
      { id: 2, name: 't_a_b', columns: [a, b], isUnique: false, state: 'ready', problem: '' },
    ],
  })
}

/** All or nothing. */
function runAll(statements: readonly ModelStatement[], before: ModelTable): (ModelOutcome | null)[] {
  const outcomes: (ModelOutcome | null)[] = []
  let table = before
  for (const { run } of statements) {
    const outcome = run(table)
    outcomes.push(outcome)
    if (outcome === null) break
    table = outcome.table
  }
  return outcomes
}

/** In a table with owners, each owner has separate rows with the same keys. */
const TABLES = [
  { kind: 'SHARED', owners: [''] },
  { kind: 'USER', owners: ['a', 'a\0', 'b'] },
] as const

test('Q6, Q9, Q12: statements searched for earlier do what they say when they are applied, on every replica', () => {
  for (let seed = 0; seed < 2 * RUNS; seed++) {
    const { kind, owners } = TABLES[seed % 2] as (typeof TABLES)[number]
    const random = new SeededRandom(seed)
    const maker = new StatementGenerator(random)
    const sql = new SqlEngine()
    const other = new SqlEngine(new MapStore({ random: new SeededRandom(seed), missShare: 0.2 }))
    const table = modelTable(sql, kind)
    modelTable(other, kind)
    const models = new Map<string, ModelTable>(owners.map((owner) => [owner, new Map()]))
    /** Statements whose rows were searched, but which are not applied yet. */
    const waiting: {
      readonly owner: string
      readonly statements: readonly ModelStatement[]
      readonly run: ReturnType<SqlEngine['prepare']>
    }[] = []
    for (let at = 0; at < STATEMENTS; at++) {
      const statements = Array.from({ length: random.below(4) === 0 ? 3 : 1 }, () => maker.next())
      const owner = owners[random.below(owners.length)] as string
      sql.owner = owner
      waiting.push({ owner, statements, run: sql.prepare(statements.map(({ text }) => text).join('; ')) })
      if (waiting.length < 4 && random.below(2) === 0) continue
      const [next] = waiting.splice(random.below(waiting.length), 1)
      if (next === undefined) continue
      const texts = next.statements.map(({ text }) => text).join('; ')
      const outcome = next.run()
      const model = models.get(next.owner) as ModelTable
      const expected = runAll(next.statements, model)
      const isDone = expected.every((one) => one !== null)
      assert.equal(
        outcome.kind,
        isDone ? 'done' : 'failed',
        `seed ${seed}: ${texts}: ${JSON.stringify(outcome)}`,
      )
      if (outcome.kind === 'done') {
        const counts = outcome.statements.map(({ count }) => count)
        assert.deepEqual(
          counts,
          expected.map((one) => one?.count),
          `seed ${seed}: ${texts}`,
        )
        models.set(next.owner, expected.at(-1)?.table ?? model)
      }
      for (const [one, of] of models) {
        const rows = [...of.values()].sort((a, b) => a.id - b.id).map(({ id, a, b, u }) => [id, a, b, u])
        sql.owner = one
        assert.deepEqual(sql.rows(table), rows, `seed ${seed}: ${texts}`)
      }
    }
    const counts = owners.map((owner) => checkTable(sql.store, table, owner))
    assert.equal(
      counts.reduce((sum, count) => sum + count),
      sql.engine.tables.rowsOf(table.id),
    )
    other.replay(sql)
    assert.deepEqual(other.dump(), sql.dump(), `seed ${seed}`)
    assert.deepEqual(other.engine.save(), sql.engine.save())
  }
})
