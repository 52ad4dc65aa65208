/** Tests of foreign keys at apply: against a model, with cache misses, and at the limits. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededRandom } from '../../lib/random.ts'
import { limits } from '../../protocol/limits.ts'
import type { WriteOutcome } from '../../sql/write-format/outcome.ts'
import { SqlEngine } from '../../testing/engine/sql-engine.ts'
import { checkTable } from '../../testing/engine/table-invariants.ts'
import { MapStore } from '../../testing/storage/map-store.ts'

const list = (length: number, item: (at: number) => string): string =>
  Array.from({ length }, (_none, at) => item(at)).join()
const said = (outcome: WriteOutcome): string =>
  outcome.kind === 'failed' ? outcome.failure.code : outcome.kind

type ModelRow = (number | null)[]
type Model = Record<'a' | 'b' | 'c', ModelRow[]>
type ModelTable = keyof Model

const SCHEMA = [
  'a (id INT PRIMARY KEY, x INT UNIQUE, y INT REFERENCES a (x) ON DELETE SET NULL ON UPDATE SET NULL)',
  `b (id INT PRIMARY KEY, x BIGINT REFERENCES a ON DELETE CASCADE ON UPDATE CASCADE,
    y INT REFERENCES b ON DELETE CASCADE ON UPDATE CASCADE)`,
  'c (id INT PRIMARY KEY, x INT REFERENCES b, y INT REFERENCES a (x) DEFERRABLE INITIALLY DEFERRED)',
]
const COLUMNS = ['id', 'x', 'y']
const KEYS = [
  { table: 'a', column: 2, parent: 'a', referenced: 1, action: 'set null' },
  { table: 'b', column: 1, parent: 'a', referenced: 0, action: 'cascade' },
  { table: 'b', column: 2, parent: 'b', referenced: 0, action: 'cascade' },
  { table: 'c', column: 1, parent: 'b', referenced: 0, action: 'immediate' },
  { table: 'c', column: 2, parent: 'a', referenced: 1, action: 'deferred' },
] as const

/** Deletes the row if `after` is null. */
function change(model: Model, table: ModelTable, row: ModelRow, after: ModelRow | null): void {
  const before = [...row]
  if (after === null) model[table] = model[table].filter((each) => each !== row)
  else row.splice(0, row.length, ...after)
  for (const { table: child, column, parent, referenced, action } of KEYS) {
    const old = before[referenced]
    if (parent !== table || old === null || old === after?.[referenced]) continue
    for (const each of model[child].filter((candidate) => candidate[column] === old)) {
      if (action === 'set null') change(model, child, each, each.with(column, null))
      if (action === 'cascade')
        change(model, child, each, after && each.with(column, after[referenced] ?? null))
    }
  }
}

function isValid(model: Model, isEnd: boolean): boolean {
  const isUnique = (rows: ModelRow[], column: number): boolean =>
    rows.every((row) => row[column] === null || rows.find((other) => other[column] === row[column]) === row)
  const hasParents = ({ table, column, parent, referenced, action }: (typeof KEYS)[number]): boolean =>
    (action === 'deferred' && !isEnd) ||
    model[table].every(
      (row) => row[column] === null || model[parent].some((each) => each[referenced] === row[column]),
    )
  return (
    Object.values(model).every((rows) => isUnique(rows, 0)) && isUnique(model.a, 1) && KEYS.every(hasParents)
  )
}

/** Applies a random statement to the model, and returns its text. */
function step(model: Model, random: SeededRandom): string {
  const table = (['a', 'b', 'b', 'c'] as const)[random.below(4)] as ModelTable
  const id = random.below(10)
  const value = (): number | null => (random.below(4) === 0 ? null : random.below(10))
  const kind = random.below(10)
  if (kind < 5) {
    const row = [id, value(), value()]
    model[table].push(row)
    return `INSERT INTO ${table} VALUES (${row.map(String)})`
  }
  const column = random.below(3)
  const found = model[table].filter((row) => row[kind === 9 ? column : 0] === id)
  if (kind === 9) {
    for (const row of found) change(model, table, row, null)
    return `DELETE FROM ${table} WHERE ${COLUMNS[column]} = ${id}`
  }
  const assigned = column === 0 ? random.below(10) : value()
  for (const row of found) change(model, table, row, row.with(column, assigned))
  return `UPDATE ${table} SET ${COLUMNS[column]} = ${assigned} WHERE id = ${id}`
}

test('P12: random transactions leave the rows of a model, on replicas with different cache misses', () => {
  const outcomes = new Set<string>()
  for (let seed = 1; seed <= 4; seed++) {
    const random = new SeededRandom(seed)
    const sql = new SqlEngine()
    const tables = SCHEMA.map((text) => sql.create(`CREATE TABLE ${text}`))
    let model: Model = { a: [], b: [], c: [] }
    for (let round = 0; round < 600; round++) {
      const next = structuredClone(model)
      let isAccepted = true
      const texts = Array.from({ length: 1 + random.below(2) }, () => {
        const text = step(next, random)
        isAccepted &&= isValid(next, false)
        return text
      })
      const outcome = said(sql.run(texts.join('; ')))
      const context = `seed ${seed}, round ${round}: ${texts.join('; ')}: ${outcome}`
      outcomes.add(outcome)
      assert.equal(outcome === 'done', isAccepted && isValid(next, true), context)
      if (outcome === 'done') model = next
      const expected = Object.values(model).map((rows) => rows.toSorted(([a], [b]) => Number(a) - Number(b)))
      assert.deepEqual(
        tables.map((table) => sql.rows(table)),
        expected,
        context,
      )
    }
    for (const table of tables) checkTable(sql.store, table)
    const replica = new SqlEngine(new MapStore({ random, missShare: 0.5 }))
    const execute = replica.write.bind(replica)
    replica.write = (code, args) => {
      replica.store.release()
      return execute(code, args)
    }
    replica.replay(sql)
    assert.deepEqual(replica.dump(), sql.dump())
  }
  assert.ok(outcomes.has('ORPHAN_ROW') && outcomes.has('STILL_REFERENCED'))
})

/** The number of times that a statement runs when nothing is in memory. */
function attemptsOf(sql: SqlEngine, text: string): number {
  const run = sql.prepare(text)
  const { store } = sql
  const fetch = store.fetch
  let attempts = 1
  store.release()
  store.missShare = 1
  store.fetch = (...args) => {
    attempts++
    fetch.apply(store, args)
  }
  assert.equal(said(run()), 'done')
  store.missShare = 0
  store.fetch = fetch
  return attempts
}

test('P12: checks and cascades read in batches', () => {
  const sql = new SqlEngine(new MapStore({ random: new SeededRandom(1) }))
  sql.create('CREATE TABLE p (id INT PRIMARY KEY)')
  const child = sql.create('CREATE TABLE c (id INT PRIMARY KEY, p INT REFERENCES p ON DELETE CASCADE)')
  sql.run(`INSERT INTO p VALUES ${list(200, (at) => `(${at})`)}`)
  const inserts = attemptsOf(
    sql,
    `INSERT INTO c VALUES ${list(900, (at) => `(${at}, ${at < 200 ? at : 0})`)}`,
  )
  const deletes = attemptsOf(sql, 'DELETE FROM p')
  assert.ok(inserts < 15 && deletes < 20, `${inserts} and ${deletes} attempts`)
  assert.deepEqual(sql.rows(child), [])
})

test('Q8: cascades count toward the limit of changed rows, at any depth', () => {
  const most = limits.sqlChangedRows
  const sql = new SqlEngine()
  const table = sql.create('CREATE TABLE t (id INT PRIMARY KEY, up INT REFERENCES t ON DELETE CASCADE)')
  sql.run('INSERT INTO t VALUES (0, NULL)')
  sql.run(`INSERT INTO t VALUES ${list(most, (at) => `(${at + 1}, ${at})`)}`)
  assert.equal(said(sql.run('DELETE FROM t WHERE id = 0')), 'TOO_MANY_ROWS')
  assert.equal(sql.as('', 'DELETE FROM t WHERE id = 1'), 1)
  assert.deepEqual(sql.rows(table), [[0, null]])
  for (const from of [1, most + 1]) sql.run(`INSERT INTO t VALUES ${list(most, (at) => `(${from + at}, 0)`)}`)
  assert.equal(said(sql.run('DELETE FROM t WHERE id = 0')), 'CASCADE_TOO_LARGE')
})

test('Q12: in USER tables, a key sees and changes only the rows of one owner', () => {
  const sql = new SqlEngine()
  sql.create('CREATE USER TABLE p (id INT PRIMARY KEY)')
  const child = sql.create('CREATE USER TABLE c (id INT PRIMARY KEY, p INT REFERENCES p ON DELETE CASCADE)')
  sql.as('ann', 'INSERT INTO p VALUES (1), (2); INSERT INTO c VALUES (1, 1)')
  sql.as('bob', 'INSERT INTO p VALUES (1); INSERT INTO c VALUES (1, 1)')
  assert.equal(said(sql.run('INSERT INTO c VALUES (2, 2)')), 'ORPHAN_ROW')
  sql.as('bob', 'DELETE FROM p')
  assert.deepEqual(sql.rows(child), [])
  sql.owner = 'ann'
  assert.deepEqual(sql.rows(child), [[1, 1]])
})
