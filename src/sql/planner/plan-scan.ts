/** Planning of a scan: the access path and the estimates for one table and the conditions on it. */

import type { TableSource } from '../binder/bound-query.ts'
import { indexOf, relationOf, renumbered } from '../binder/column-numbers.ts'
import { columnsOf, type Expression } from '../expression/expression.ts'
import { conjunction, isSameExpression, usesOuterValue } from '../expression-binder/conditions.ts'
import { isVolatile } from '../expression-binder/hoist.ts'
import { assume } from '../expression-binder/inputs.ts'
import { likePrefix } from '../functions/like.ts'
import { isSameType } from '../types/compatibility.ts'
import { type AccessRequest, chooseAccessPath, LOOKUP_COST } from './access-path.ts'
import { testOfInputs } from './index-matching.ts'
import type { ScanNode } from './plan.ts'
import type { Planning } from './planning.ts'
import { selectivityOf } from './selectivity.ts'

/** Guesses for what has no row count. */
const SYSTEM_ROWS = 100
/** The same for a catalog that grows with the schema. Its indexes find rows, but have no order. */
const CATALOG_ROWS = 5_000

export function planScan(
  { relation, table, isDeleted }: TableSource,
  conjuncts: readonly Expression[],
  { order, take, requiresOrder = false }: Pick<AccessRequest, 'order' | 'take' | 'requiresOrder'>,
  planning: Planning,
): ScanNode {
  const { rowsOf, inputs } = planning.statement.context
  const byId = (expression: Expression): Expression =>
    relation === 0 ? expression : renumbered(expression, indexOf)
  const filter = conjunction(conjuncts.map(byId))
  const isSystem = table.kind === 'system'
  const tableRows = !isSystem ? rowsOf(table.id) : table.indexes.length > 0 ? CATALOG_ROWS : SYSTEM_ROWS
  planning.sizes.set(relation, { rows: tableRows, table })
  const hasBeginning = (pattern: Expression): boolean => {
    const given = pattern.kind === 'value' ? planning.taken[pattern.index] : undefined
    return (
      given?.kind === 'value' && assume(inputs, given.index, (value) => likePrefix(value) !== '') === true
    )
  }
  const isOwn = order?.every(({ expression }) =>
    [...columnsOf(expression)].every((column) => relationOf(column) === relation),
  )
  const usable = isDeleted ? { ...table, indexes: [] } : table
  const path = chooseAccessPath(usable, {
    tableRows,
    where: planning.allows('key ranges') ? filter : null,
    order:
      isOwn === false || (isSystem && order !== null && order.length > 0)
        ? UNKNOWN_ORDER
        : (order?.map((key) => ({ ...key, expression: byId(key.expression) })) ?? null),
    take,
    requiresOrder,
    hasBeginning,
    holds: testOfInputs(inputs, planning.taken),
    extremeOf: (number, values) => extremeOf(number, values, planning),
  })
  const rows = Math.max(1, Math.min(path.rows, tableRows * (filter === null ? 1 : selectivityOf(filter))))
  const cost = path.rows * (path.index === null ? 1 : LOOKUP_COST)
  const isRepeatable = !isSystem && !conjuncts.some(isVolatile)
  return { kind: 'scan', relation, table, isDeleted, access: path, filter, isRepeatable, rows, cost }
}

const MAX_EXTREME_VALUES = 8

/** Hoists the LEAST or GREATEST of hoisted values. Outer values are not known that early, so they must all be one. */
function extremeOf(number: number, values: readonly Expression[], { taken }: Planning): Expression | null {
  const [first] = values
  if (first === undefined || values.length > MAX_EXTREME_VALUES) return null
  if (values.every((value) => isSameExpression(value, first))) return first
  const { type } = first
  const args = values.map((value) =>
    value.kind === 'value' && !usesOuterValue(value) && isSameType(value.type, type)
      ? taken[value.index]
      : undefined,
  )
  if (!args.every((arg) => arg !== undefined)) return null
  if (args.every((arg) => isSameExpression(arg, args[0] as Expression))) return first
  return { kind: 'value', type, index: taken.push({ kind: 'call', type, function: number, args }) - 1 }
}

/** An order that no access path has. */
const UNKNOWN_ORDER: AccessRequest['order'] = [
  {
    expression: { kind: 'constant', type: { kind: 'boolean' }, value: null },
    isDescending: false,
    nullsFirst: false,
  },
]
