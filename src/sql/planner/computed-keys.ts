/**
 * Computed keys: in id = (SELECT MAX(id) …) or id < outer.id + 2, the value is computed before the table is read, so
 * that it can select a range of a key or index.
 */

import { leavesOf, type Source, type TableSource } from '../binder/bound-query.ts'
import { isPointLookup } from '../executor/key-ranges.ts'
import { type CallExpression, columnsOf, type Expression } from '../expression/expression.ts'
import { comparisonOf, usesOuterValue } from '../expression-binder/conditions.ts'
import { hasSubquery, isVolatile } from '../expression-binder/hoist.ts'
import { isNarrowed } from './access-path.ts'
import { correlatedConditions, isMovable, relationsIn } from './conjuncts.ts'
import type { LateralNode } from './plan.ts'
import { planScan } from './plan-scan.ts'
import { outerValue, type PlanScope } from './planning.ts'
import { ANY_ORDER, isIndexed, isWorthHashing, type OrderRequest } from './sources.ts'

/** A comparison of a column with a calculation that is the same for all rows. */
interface ComputedKey {
  /** -1 for an expression, which an index may have. */
  readonly column: number
  readonly expression: Expression
  readonly slot: number
  /** The value of the slot, and the comparison with it. */
  readonly value: Expression
  readonly conjunct: Expression
}

/** Replaces such calculations in `where` by slots, which a lateral join must fill from `parameters`. */
export function withComputedKeys(
  from: Source,
  where: readonly Expression[],
  request: OrderRequest,
  scope: PlanScope,
): { readonly conjuncts: readonly Expression[]; readonly parameters: LateralNode['parameters'] } {
  const keys = new Map<Expression, ComputedKey>()
  for (const conjunct of where) {
    const key = computedKeyOf(conjunct, scope)
    if (key !== null) keys.set(conjunct, key)
  }
  if (keys.size === 0) return { conjuncts: where, parameters: [] }
  const tables = leavesOf(from).filter((leaf) => leaf.kind === 'table')
  const own = new Map(tables.map(({ relation }) => [relation, [] as Expression[]]))
  for (const conjunct of where) {
    const [relation = -1, other] = relationsIn(conjunct)
    if (other === undefined && isMovable(keys.get(conjunct)?.conjunct ?? conjunct))
      own.get(relation)?.push(conjunct)
  }
  const order = from.kind === 'table' ? request : ANY_ORDER
  const used = new Set(
    tables.flatMap((one) => usedValues(one, own.get(one.relation) ?? [], keys, order, scope)),
  )
  for (const [conjunct, { column, expression, value }] of keys) {
    const isKept =
      used.has(value) || (hasSubquery(expression) && tables.some((one) => isIndexed(one, column)))
    if (!isKept) keys.delete(conjunct)
  }
  return {
    conjuncts: where.map((conjunct) => keys.get(conjunct)?.conjunct ?? conjunct),
    parameters: [...keys.values()].map(({ slot, expression }) => ({ slot, expression })),
  }
}

function computedKeyOf(conjunct: Expression, { planning }: PlanScope): ComputedKey | null {
  const { operator = 'in', left, right = [] } = comparisonOf(conjunct) ?? {}
  const [column, expression] =
    left !== undefined && columnsOf(left).size > 0 ? [left, right[0]] : [right[0], left]
  if (operator === 'in' || operator === '<>' || column === undefined || expression?.kind !== 'call')
    return null
  if (isVolatile(expression) || columnsOf(expression).size > 0) return null
  if (!isMovable(column) || columnsOf(column).size === 0) return null
  const slot = planning.newSlot()
  const value = outerValue(expression.type, slot)
  const call = conjunct as CallExpression
  const args = call.args.map((arg) => (arg === expression ? value : arg))
  return {
    column: column.kind === 'column' ? column.column : -1,
    expression,
    slot,
    value,
    conjunct: { ...call, args },
  }
}

/**
 * The values that the table's access path would use if `keys` were computed. An index may have few distinct values, so
 * without statistics they narrow a path but do not displace one, and only a whole primary key displaces a hash table.
 */
function usedValues(
  source: TableSource,
  conjuncts: readonly Expression[],
  keys: ReadonlyMap<Expression, ComputedKey>,
  request: OrderRequest,
  scope: PlanScope,
): readonly (Expression | undefined)[] {
  if (!conjuncts.some((one) => keys.has(one))) return []
  const computed = conjuncts.map((one) => keys.get(one)?.conjunct ?? one)
  const before = planScan(source, conjuncts.filter(isMovable), request, scope.planning).access
  const after = planScan(source, computed, request, scope.planning).access
  const isHashed =
    !before.points.flat().some(usesOuterValue) &&
    isWorthHashing(before.tableRows, scope) &&
    correlatedConditions(conjuncts.filter(isMovable)).keys.length > 0
  const isSelective = after.low === null && after.high === null && after.cost * scope.runs < before.cost
  const isBetter =
    isPointLookup(source.table, after) ||
    (isSelective && scope.planning.estimatorOf(source.table).hasStatistics) ||
    (!isHashed && (!isNarrowed(before) || after.index === before.index))
  // A calculation can fail, so it is not done early for the little that the key suffix of an index adds.
  const columns = [...after.points, [after.low?.value, after.high?.value]].slice(
    0,
    after.index?.columns.length,
  )
  return isBetter ? columns.flat() : []
}
