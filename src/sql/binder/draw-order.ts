/**
 * The order of draws from sequences in a write (P6). PostgreSQL computes SET and the only row of VALUES in the order of
 * the table's columns, defaults included. It computes several rows one by one, each with its omitted columns last. A
 * write here computes defaults after the values of a whole batch, so those whose order matters must become values.
 * Where they cannot, the statement writes row by row, and is refused if a later value of the same row needs the draw.
 */

import { SqlFailure } from '../errors/failure.ts'
import type { Expression } from '../expression/expression.ts'
import { sequencesIn } from '../expression-binder/bind-sequence-call.ts'
import { rewriteExpression } from '../expression-binder/hoist.ts'
import { SEQUENCE } from '../functions/postgres/sequence-numbers.ts'
import { type ColumnDefinition, liveColumns, type TableDefinition } from '../schema/definition.ts'
import { BOOLEAN } from '../types/sql-type.ts'
import { type BoundAssignment, type InsertClauses, type SelectedRows, withDefaults } from './bound-write.ts'
import type { StatementBinding } from './statement.ts'
import { sequencesUsedBy, type UsedSequences } from './used-sequences.ts'
import { withStoredValues } from './zoned-defaults.ts'

/** For SET, or with `isInsert` for an INSERT of MERGE. Throws SqlFailure. */
export function orderedAssignments(
  assignments: readonly BoundAssignment[],
  table: TableDefinition,
  statement: StatementBinding,
  isInsert = false,
): readonly BoundAssignment[] {
  const given = new Map(assignments.map((each) => [each.column, each]))
  const used = usedByCells(assignments, statement)
  const order = liveColumns(table)
  return order.flatMap((column) => {
    const own = given.get(column.id)
    if (own === undefined ? !isInsert : own.value !== null) return own ?? []
    noteGatewayDefault(column, order, given, used, statement)
    const value = defaultAsValue(column, used)
    return value === null ? (own ?? []) : { column: column.id, value }
  })
}

/** Throws SqlFailure. */
export function withOrderedDraws(
  insert: InsertClauses,
  table: TableDefinition,
  statement: StatementBinding,
): InsertClauses {
  const { source, defaults } = insert
  const all = liveColumns(table)
  const listed = new Set(source.columns.map(({ id }) => id))
  const omitted = all.filter(({ id }) => !listed.has(id))
  if (source.kind !== 'values') {
    const used = sequencesUsedBy([source.query], statement)
    if (!hasOneRow(source) && omitted.some((column) => drawsFrom(column, used)))
      statement.draws.needsRowOrder = true
    return insert
  }
  const used = usedByCells(
    source.rows.flatMap((row) => row.cells),
    statement,
  )
  const shared = new Map(all.map((column) => [column, defaultAsValue(column, used)]))
  const order = source.rows.length === 1 ? all : [...source.columns, ...omitted]
  const columns = order.filter((column) => listed.has(column.id) || shared.get(column))
  const rows = source.rows.map(({ at, cells: own }) => {
    const given = new Map(withDefaults(own, defaults).map((cell) => [cell.column, cell]))
    for (const column of order)
      if (!given.has(column.id)) noteGatewayDefault(column, order, given, used, statement)
    return {
      at,
      cells: columns.flatMap((column) => {
        const value = shared.get(column)
        return given.get(column.id) ?? (value ? { column: column.id, value, at } : [])
      }),
    }
  })
  return { ...insert, source: { kind: 'values', columns, rows } }
}

export function drawnTooLate({ name }: ColumnDefinition): SqlFailure {
  return new SqlFailure('NOT_SUPPORTED', [
    `using a sequence from which the default of "${name}" draws in the same write`,
    'give that column a value',
  ])
}

function hasOneRow({ query: { from, expansions, grouping } }: SelectedRows): boolean {
  return from.kind === 'values' && from.rows.length === 1 && expansions.length === 0 && grouping === null
}

function usedByCells(cells: readonly BoundAssignment[], statement: StatementBinding): UsedSequences {
  return sequencesUsedBy(
    cells.flatMap(({ value }) => value ?? []),
    statement,
  )
}

/** With `mayGuess`, a sequence that is found at run time counts as any. */
function drawsFrom({ default: stored }: ColumnDefinition, used: UsedSequences, mayGuess = true): boolean {
  const drawn = stored === null ? [] : sequencesIn(stored.expression, stored.values)
  return drawn.some((oid) => used.has(0) || used.has(oid) || (mayGuess && used.has(null)))
}

/** Null unless the default must become a value, and can. */
function defaultAsValue(column: ColumnDefinition, used: UsedSequences): Expression | null {
  const { default: stored } = column
  if (stored === null || stored.gateway !== undefined || !drawsFrom(column, used)) return null
  return rewriteExpression(withStoredValues(stored.expression, stored.values), asDrawOfDefault)
}

function asDrawOfDefault(part: Expression): Expression | null {
  if (part.kind !== 'call' || part.function !== SEQUENCE.next) return null
  return { ...part, args: [...part.args, { kind: 'constant', type: BOOLEAN, value: true }] }
}

/** Such a default runs after the `given` values of its row. `used` is for all rows. Throws SqlFailure. */
function noteGatewayDefault(
  column: ColumnDefinition,
  order: readonly ColumnDefinition[],
  given: ReadonlyMap<number, BoundAssignment>,
  used: UsedSequences,
  statement: StatementBinding,
): void {
  const { default: stored } = column
  if (stored?.gateway === undefined || used.size === 0) return
  const { draws } = statement
  const following = order.slice(order.indexOf(column) + 1).flatMap(({ id }) => given.get(id) ?? [])
  const later = usedByCells(following, statement)
  // A sequence that is found at run time is usually another table's, which is no reason to refuse.
  if (drawsFrom(column, later, false)) throw drawnTooLate(column)
  if (drawsFrom(column, used)) draws.needsRowOrder = true
  // Only running them shows which sequences its routines draw from.
  draws.usedAfterDefault ??= new Map()
  draws.usedAfterDefault.set(stored, later.union(draws.usedAfterDefault.get(stored) ?? new Set()))
}
