/**
 * The order of draws from sequences in a write (P6). PostgreSQL computes SET and the only row of VALUES in the order of
 * the table's columns, defaults included. It computes several rows one by one, each with its omitted columns last. A
 * write here computes defaults after the values of a whole batch, so those whose order matters must become values.
 */

import { SqlFailure } from '../errors/failure.ts'
import type { Expression } from '../expression/expression.ts'
import { sequencesIn, usesSequence } from '../expression-binder/bind-sequence-call.ts'
import { rewriteExpression } from '../expression-binder/hoist.ts'
import { SEQUENCE } from '../functions/postgres/sequence-numbers.ts'
import { type ColumnDefinition, liveColumns, type TableDefinition } from '../schema/definition.ts'
import { BOOLEAN } from '../types/sql-type.ts'
import { type BoundAssignment, type InsertClauses, withDefaults } from './bound-write.ts'
import { withStoredValues } from './zoned-defaults.ts'

/** For SET, or with `isInsert` for an INSERT of MERGE. Throws SqlFailure. */
export function orderedAssignments(
  assignments: readonly BoundAssignment[],
  table: TableDefinition,
  isInsert = false,
): readonly BoundAssignment[] {
  const given = new Map(assignments.map((each) => [each.column, each]))
  return liveColumns(table).flatMap((column) => {
    const own = given.get(column.id)
    if (own === undefined ? !isInsert : own.value !== null) return own ?? []
    return isShared(column, assignments) ? { column: column.id, value: defaultOf(column) } : (own ?? [])
  })
}

/** Throws SqlFailure. */
export function withOrderedDraws(insert: InsertClauses, table: TableDefinition): InsertClauses {
  const { source, defaults } = insert
  if (source.kind !== 'values') return insert
  const all = liveColumns(table)
  const listed = new Set(source.columns.map(({ id }) => id))
  const cells = source.rows.flatMap((row) => row.cells)
  const shared = new Set(all.filter((column) => isShared(column, cells)))
  const order =
    source.rows.length === 1 ? all : [...source.columns, ...all.filter(({ id }) => !listed.has(id))]
  const columns = order.filter((column) => listed.has(column.id) || shared.has(column))
  const rows = source.rows.map(({ at, cells: own }) => {
    const given = new Map(withDefaults(own, defaults).map((cell) => [cell.column, cell]))
    return {
      at,
      cells: columns.flatMap(
        (column) =>
          given.get(column.id) ??
          (shared.has(column) ? { column: column.id, value: defaultOf(column), at } : []),
      ),
    }
  })
  return { ...insert, source: { kind: 'values', columns, rows } }
}

/** Whether the value of another column uses a sequence that this column's default draws from. */
function isShared({ id, default: stored }: ColumnDefinition, cells: readonly BoundAssignment[]): boolean {
  const drawn = stored === null ? [] : sequencesIn(stored.expression, stored.values)
  // A sequence that is found by its name at run time is usually another table's, which is no reason to refuse.
  const mayGuess = stored?.gateway === undefined
  return drawn.some((oid) =>
    cells.some(({ column, value }) => column !== id && value !== null && usesSequence(value, oid, mayGuess)),
  )
}

function asDrawOfDefault(part: Expression): Expression | null {
  if (part.kind !== 'call' || part.function !== SEQUENCE.next) return null
  return { ...part, args: [...part.args, { kind: 'constant', type: BOOLEAN, value: true }] }
}

function defaultOf({ default: stored, name }: ColumnDefinition): Expression {
  if (stored !== null && stored.gateway === undefined)
    return rewriteExpression(withStoredValues(stored.expression, stored.values), asDrawOfDefault)
  throw new SqlFailure('NOT_SUPPORTED', [
    `using a sequence from which the default of "${name}" draws in the same write`,
    'give that column a value',
  ])
}
