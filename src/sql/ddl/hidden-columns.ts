/**
 * Hidden columns (F15, F16): each stores one key or predicate of an index that replicas cannot evaluate. Its name is
 * the text of the expression, for violations and EXPLAIN.
 */

import { columnAt } from '../binder/column-numbers.ts'
import { withCurrentNames } from '../printer/current-names.ts'
import type { ColumnDefinition, IndexDefinition, TableDefinition } from '../schema/definition.ts'
import { hiddenColumnsOf, isGateway, type StoredGatewayExpression } from '../schema/gateway-expressions.ts'
import { checkColumnSlots, withoutField } from './columns.ts'
import type { DdlSideEffects } from './side-effects.ts'

/** Adds the index, and a hidden column for each of its gateway expressions. Throws SqlFailure. */
export function withStoredIndex(
  table: TableDefinition,
  index: IndexDefinition,
  { hasRows, effects }: { readonly hasRows: boolean; readonly effects: DdlSideEffects },
  at: number,
): TableDefinition {
  const columns = [...table.columns]
  const hide = (generated: StoredGatewayExpression): number => {
    if (hasRows) effects.rewrite('an index with this expression', at)
    // No stored row survives the statement, so none has a value of an earlier hidden column.
    const free = columns.findIndex(({ isHidden, droppedIn }) => isHidden && droppedIn !== 0)
    if (free === -1) checkColumnSlots(columns, at)
    const id = columns[free]?.id ?? Math.max(0, ...columns.map((column) => column.id)) + 1
    columns[free === -1 ? columns.length : free] = {
      id,
      name: generated.source,
      type: generated.expression.type,
      maxLength: 0,
      earlier: [],
      isNullable: true,
      isAlwaysGenerated: false,
      default: null,
      addedIn: table.version,
      initial: null,
      droppedIn: 0,
      generated,
      isHidden: true,
    }
    return id
  }
  const ids = [...index.columns]
  const keys = index.keys?.map((key, position) => {
    if (!isGateway(key.expression)) return key
    ids[position] = hide(key.expression)
    return withoutField(key, 'expression')
  })
  const predicate = isGateway(index.predicate) && {
    expression: columnAt({ kind: 'boolean' }, hide(index.predicate)),
    values: [],
  }
  const indexes = [
    ...table.indexes,
    { ...index, columns: ids, ...(keys && { keys }), ...(predicate && { predicate }) },
  ]
  return { ...table, columns, indexes }
}

/** Drops the hidden columns of the index. */
export function withoutHiddenColumns(table: TableDefinition, index: IndexDefinition): TableDefinition {
  const hidden = hiddenColumnsOf(table, index)
  if (hidden.length === 0) return table
  const columns = table.columns.map((column) =>
    hidden.includes(column)
      ? { ...withoutField(column, 'generated'), name: '', droppedIn: table.version }
      : column,
  )
  return { ...table, columns }
}

/** Must follow the renaming of a column. */
export function withHiddenNames(columns: readonly ColumnDefinition[]): readonly ColumnDefinition[] {
  return columns.map((column) =>
    column.isHidden && isGateway(column.generated)
      ? { ...column, name: withCurrentNames(column.generated, { columns }, null) }
      : column,
  )
}
