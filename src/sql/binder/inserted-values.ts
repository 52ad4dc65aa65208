/** The VALUES list of an INSERT, whose cells are cast to their columns one by one and may be DEFAULT. */

import { SqlFailure } from '../errors/failure.ts'
import { mapRows } from '../errors/rows.ts'
import type { Expression } from '../expression/expression.ts'
import { bind } from '../expression-binder/bind.ts'
import { coerce } from '../expression-binder/coerce.ts'
import type { StatementInputs } from '../expression-binder/inputs.ts'
import { OpenType } from '../expression-binder/open-type.ts'
import type { NameScope } from '../expression-binder/scope.ts'
import type { ExpressionSyntax, InsertSyntax } from '../parser/query-syntax.ts'
import type { ColumnDefinition } from '../schema/definition.ts'
import { isSameType } from '../types/compatibility.ts'
import type { SqlType, TypeKind } from '../types/sql-type.ts'
import { refuseGenerated } from './assigned-columns.ts'
import type { InsertedCell, ListedRows } from './bound-write.ts'
import { checkRowLengths } from './set-operations.ts'

type ListedInsert = Pick<InsertSyntax, 'columns' | 'source' | 'isOverriding' | 'at'>

/** With `sharesCasts`, the cast of a literal or parameter is bound once for each column and type. */
export function bindListedRows(
  syntax: ListedInsert,
  rows: readonly (readonly ExpressionSyntax[])[],
  columns: readonly ColumnDefinition[],
  scope: NameScope,
  sharesCasts: boolean,
): ListedRows {
  const { inputs } = scope
  const casts: Map<TypeKind, { readonly from: SqlType; readonly value: Expression }>[] = []
  const calls = new Map<string, Expression>()
  const cellOf = (cell: ExpressionSyntax, position: number): InsertedCell => {
    const column = columns[position] as ColumnDefinition
    const { id, type } = column
    const { at } = cell
    refuseGenerated(column, at, syntax.isOverriding)
    const input = sharesCasts ? plainInputOf(cell, inputs) : null
    if (input === null) {
      const own: NameScope =
        cell.kind === 'subscript'
          ? { ...scope, assignedColumn: { kind: 'constant', type, value: null } }
          : scope
      const bindCell = (): Expression => coerce(bind(cell, own), type, 'assignment', at, inputs)
      const name = sharedCallOf(cell, inputs)
      const value = name === null ? bindCell() : calls.getOrInsertComputed(`${id} ${name}`, bindCell)
      return { column: id, value, at }
    }
    const from = inputs.types[input] as SqlType
    casts[position] ??= new Map()
    let known = casts[position].get(from.kind)
    if (known === undefined || !isSameType(known.from, from)) {
      known = { from, value: coerce({ kind: 'value', type: from, index: 0 }, type, 'assignment', at, inputs) }
      casts[position].set(from.kind, known)
    }
    return { column: id, value: known.value, at, input }
  }
  checkRowLengths(rows)
  const bound = mapRows(rows, (row) => {
    checkValueCount(syntax, columns, row)
    const cells: InsertedCell[] = []
    row.forEach((cell, position) => {
      if (cell.kind !== 'default') cells.push(cellOf(cell, position))
    })
    return { at: row[0]?.at ?? syntax.at, cells }
  })
  return { kind: 'values', columns: columns.slice(0, rows[0]?.length), rows: bound }
}

/** Identifies a call such as now(), which ORMs repeat in every row. It is null if each call must be observed. */
function sharedCallOf(cell: ExpressionSyntax, { onBound, onRoutine }: StatementInputs): string | null {
  if (cell.kind !== 'call' || cell.args.length > 0 || (onBound ?? onRoutine) !== undefined) return null
  return JSON.stringify({ ...cell, at: 0 })
}

/** The index of a literal or parameter that can share its cast; otherwise null. */
function plainInputOf(cell: ExpressionSyntax, { types, literals }: StatementInputs): number | null {
  if (cell.kind !== 'literal' && cell.kind !== 'parameter') return null
  const index = cell.kind === 'literal' ? cell.index : literals + cell.number - 1
  const type = types[index] as SqlType
  // Each decimal has its own precision and scale, and each open type must see its coercion.
  return type.kind === 'decimal' || type instanceof OpenType ? null : index
}

/** Without a column list, a row may leave out the last columns. */
export function checkValueCount(
  syntax: ListedInsert,
  columns: readonly ColumnDefinition[],
  row: readonly ExpressionSyntax[],
): void {
  const mayBeShort = syntax.columns.length === 0 || syntax.source === 'default'
  if (row.length > columns.length || (row.length < columns.length && !mayBeShort))
    throw new SqlFailure('VALUE_COUNT', [`${columns.length}`, `${row.length}`], row[0]?.at ?? syntax.at)
}
