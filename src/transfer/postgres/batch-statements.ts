/**
 * The SQL of a batch (D9): at most one DELETE, one UPDATE and one INSERT for each table, in that order. Deletes free
 * unique values, and one UPDATE can swap them. The values of a column are one parameter, an array of texts.
 */
import type { FollowedTable, NetChanges, TableChanges } from './net-changes.ts'
import { type StreamTuple, type StreamValue, UNCHANGED } from './pgoutput-decoder.ts'

/** `parameter` returns the placeholder for a value. */
export type BatchStatement = (parameter: (value: string) => string) => string

/** What a statement of changingExactly() fails with. */
export const WRONG_COUNT = '22012'

/** The statement fails, and with it its transaction, unless it changes `count` rows. */
export function changingExactly(count: number, statement: string): string {
  return `WITH changed AS (${statement} RETURNING 1) SELECT 1 / (count(*) = ${count})::int FROM changed`
}

export function batchStatements({ truncated, tables }: NetChanges): BatchStatement[] {
  const truncations = truncated.size === 0 ? [] : [() => `TRUNCATE ${[...truncated].join(', ')}`]
  const writes = [deletion, update, insertion].flatMap((build) => [...tables.values()].map(build))
  // One lock for a table costs far less than one for each row.
  const targets = new Set([...tables.keys()].map(({ target }) => target))
  const locks = targets.size === 0 ? [] : [() => `LOCK TABLE ${[...targets].join(', ')} IN EXCLUSIVE MODE`]
  return [...locks, ...truncations, ...writes.filter((statement) => statement !== null)]
}

/** A text that differs for any two rows whose values are printed differently, also for types without equality. */
export function rowText(values: readonly string[]): string {
  return `ARRAY[${values.map((value) => `${value}::text`)}]::text[]::text`
}

export function textArray(values: readonly (StreamValue | undefined)[]): string {
  const items = values.map((value) =>
    typeof value === 'string' ? `"${value.replace(/["\\]/g, '\\$&')}"` : 'NULL',
  )
  return `{${items.join(',')}}`
}

/** The relation `v`, which has the values that a statement needs. */
class ValueColumns {
  readonly #arrays: string[] = []

  /** Returns the expression for the column. */
  add(values: readonly (StreamValue | undefined)[], type = 'text'): string {
    return `v.c${this.#arrays.push(textArray(values))}::${type}`
  }

  /** Adds the column `at` of the rows. */
  of({ columns }: FollowedTable, rows: readonly StreamTuple[], at: number): string {
    const values = rows.map((row) => row[at])
    return this.add(values, columns[at]?.type)
  }

  text(parameter: (value: string) => string): string {
    const arrays = this.#arrays.map((array) => `${parameter(array)}::text[]`)
    return `unnest(${arrays}) v (${arrays.map((_, at) => `c${at + 1}`)})`
  }
}

function keyMatch(table: FollowedTable, rows: readonly StreamTuple[], values: ValueColumns): string {
  const conditions = table.key?.map((at) => `t.${table.columns[at]?.name} = ${values.of(table, rows, at)}`)
  return conditions?.join(' AND ') ?? ''
}

function deletion({ table, deletes }: TableChanges): BatchStatement | null {
  if (deletes.length === 0) return null
  const { target, columns, key } = table
  const rows = deletes.map(({ row }) => row)
  const total = deletes.reduce((sum, { count }) => sum + count, 0)
  const values = new ValueColumns()
  if (key !== null) {
    const match = keyMatch(table, rows, values)
    return (parameter) =>
      changingExactly(total, `DELETE FROM ${target} t USING ${values.text(parameter)} WHERE ${match}`)
  }
  const stored = rowText(columns.map(({ name }) => `t.${name}`))
  const wanted = rowText(columns.map((_, at) => values.of(table, rows, at)))
  const counts = deletes.map(({ count }) => `${count}`)
  const index = values.add(counts.map((_, at) => `${at}`))
  const numbers = `${values.add(counts, 'int')} AS copies, row_number() OVER (PARTITION BY ${index}) AS nth`
  // One scan of the table finds all of them.
  return (parameter) =>
    changingExactly(
      total,
      `DELETE FROM ${target} WHERE ctid IN (SELECT id FROM (SELECT t.ctid AS id, ${numbers}
        FROM ${target} t JOIN ${values.text(parameter)} ON ${stored} = ${wanted}) found WHERE nth <= copies)`,
    )
}

function update({ table, updates }: TableChanges): BatchStatement | null {
  if (updates.length === 0) return null
  const { target, columns, key } = table
  const rows = updates.map(({ row }) => row)
  const origins = updates.map(({ origin }) => origin)
  const values = new ValueColumns()
  const match = keyMatch(table, origins, values)
  const assignments = columns.flatMap(({ name }, at) => {
    const isKey = key?.includes(at) === true
    if (updates.every(({ origin, row }) => row[at] === (isKey ? origin[at] : UNCHANGED))) return []
    const value = values.of(table, rows, at)
    if (!rows.some((row) => row[at] === UNCHANGED)) return [`${name} = ${value}`]
    const isSent = values.add(rows.map((row) => (row[at] === UNCHANGED ? null : '')))
    return [`${name} = CASE WHEN ${isSent} IS NULL THEN t.${name} ELSE ${value} END`]
  })
  // The rows must exist even if nothing has changed.
  const list = assignments.join(', ') || `${columns[0]?.name} = t.${columns[0]?.name}`
  return (parameter) =>
    changingExactly(
      rows.length,
      `UPDATE ${target} t SET ${list} FROM ${values.text(parameter)} WHERE ${match}`,
    )
}

function insertion({ table, inserts }: TableChanges): BatchStatement | null {
  if (inserts.length === 0) return null
  const { target, columns } = table
  if (columns.length === 0)
    return () => `INSERT INTO ${target} SELECT FROM generate_series(1, ${inserts.length})`
  const values = new ValueColumns()
  const items = columns.map((_, at) => values.of(table, inserts, at))
  return (parameter) =>
    `INSERT INTO ${target} (${columns.map(({ name }) => name)}) SELECT ${items} FROM ${values.text(parameter)}`
}
