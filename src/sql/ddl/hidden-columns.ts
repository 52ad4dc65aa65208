/**
 * Hidden columns (F15, F16): each stores one key or predicate of an index that replicas cannot evaluate. Its name is
 * the text of the expression, for violations and EXPLAIN.
 */

import { limits } from '../../protocol/limits.ts'
import { columnAt } from '../binder/column-numbers.ts'
import { withCurrentNames } from '../printer/current-names.ts'
import type { ColumnDefinition, IndexDefinition, TableDefinition } from '../schema/definition.ts'
import { isGateway, type StoredGatewayExpression } from '../schema/gateway-expressions.ts'
import { indexExpressions } from '../schema/index-keys.ts'
import { withCollatedKeys } from './collated-keys.ts'
import { checkColumnSlots, withoutField } from './columns.ts'
import type { DdlSideEffects } from './side-effects.ts'
import type { DdlContext } from './stored-expression.ts'

/** Adds the index, and a hidden column for each of its gateway expressions. Throws SqlFailure. */
export function withStoredIndex(
  table: TableDefinition,
  declared: IndexDefinition,
  { hasRows, effects, inputs }: DdlContext & { readonly hasRows: boolean; readonly effects: DdlSideEffects },
  at: number,
): TableDefinition {
  const index = withCollatedKeys(table, declared, inputs.environment)
  const columns = [...table.columns]
  const needed = indexExpressions(index).filter(isGateway).length
  // A rewrite can use the slots of dropped hidden columns.
  const keepsRows = hasRows && effects.mayFillRows && columns.length + needed <= limits.sqlColumnSlots
  const hide = (generated: StoredGatewayExpression): number => {
    if (hasRows && !keepsRows) effects.rewrite('an index with this expression', at)
    // A stored row may still have the value of an earlier hidden column.
    const free = keepsRows ? -1 : columns.findIndex(({ isHidden, droppedIn }) => isHidden && droppedIn !== 0)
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

/** Must follow the renaming of a column. */
export function withHiddenNames(columns: readonly ColumnDefinition[]): readonly ColumnDefinition[] {
  return columns.map((column) =>
    column.isHidden && isGateway(column.generated)
      ? { ...column, name: withCurrentNames(column.generated, { columns }, null) }
      : column,
  )
}
