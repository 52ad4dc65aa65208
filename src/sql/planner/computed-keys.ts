/**
 * Computed keys: in id = (SELECT MAX(id) …) or id < outer.id + 2, the value is computed before the table is read, so
 * that it can select a range of a key or index.
 */

import { leavesOf, type Source, type TableSource } from '../binder/bound-query.ts'
import { indexOf, relationOf } from '../binder/column-numbers.ts'
import { isPointLookup } from '../executor/key-ranges.ts'
import { type CallExpression, columnsOf, type Expression } from '../expression/expression.ts'
import { condition } from '../expression-binder/coerce.ts'
import {
  branchesOf,
  comparisonOf,
  conjunctsOf,
  isOr,
  isSameExpression,
  usesOuterValue,
} from '../expression-binder/conditions.ts'
import { isVolatile, maySuspend } from '../expression-binder/hoist.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import { isSameType } from '../types/compatibility.ts'
import { isNarrowed } from './access-path.ts'
import { correlatedConditions, hasVolatileParts, isMovable, relationsIn } from './conjuncts.ts'
import type { LateralNode } from './plan.ts'
import { planScan } from './plan-scan.ts'
import { outerValue, type PlanScope } from './planning.ts'
import { ANY_ORDER, isIndexed, isWorthHashing, type OrderRequest } from './sources.ts'
import { ginKeysOf, isSearch } from './token-matching.ts'

/** A keyset condition has one branch for each sort key. */
const MAX_KEYSET_BRANCHES = 8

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

/** Replaces such calculations in the conditions by slots, which a lateral join must fill from `parameters`. */
export function withComputedKeys(
  from: Source,
  written: readonly Expression[],
  request: OrderRequest,
  scope: PlanScope,
): { readonly conjuncts: readonly Expression[]; readonly parameters: LateralNode['parameters'] } {
  const bounds = new Set(written.flatMap((conjunct) => keysetBound(conjunct, from, scope) ?? []))
  const where = [...written, ...bounds]
  const keys = new Map<Expression, ComputedKey>()
  for (const conjunct of where) {
    const key = computedKeyOf(conjunct, from, scope)
    if (key !== null) keys.set(conjunct, key)
  }
  if (keys.size === 0) return { conjuncts: where, parameters: [] }
  const tables = leavesOf(from).filter((leaf) => leaf.kind === 'table')
  // F28: a value that is computed first depends on no row, so its comparison can pass the barrier.
  const secured = leavesOf(from).filter((leaf) => leaf.kind === 'secured table')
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
      used.has(value) ||
      bounds.has(conjunct) ||
      (maySuspend(expression) && [...tables, ...secured].some((one) => isIndexed(one, column)))
    if (!isKept) keys.delete(conjunct)
  }
  return {
    conjuncts: where.map((conjunct) => keys.get(conjunct)?.conjunct ?? conjunct),
    parameters: [...keys.values()].map(({ slot, expression }) => ({ slot, expression })),
  }
}

/**
 * Prisma writes a cursor as (a = (SELECT …) AND b <= (SELECT …)) OR a < (SELECT …). This returns the bound that it
 * implies for an indexed column: a <= GREATEST of its subqueries. Only the first condition of each branch counts,
 * because it may guard the others.
 */
function keysetBound(conjunct: Expression, from: Source, { planning }: PlanScope): Expression | null {
  if (!isOr(conjunct) || !maySuspend(conjunct)) return null
  const branches = branchesOf(conjunct)
  if (branches.length > MAX_KEYSET_BRANCHES) return null
  const firsts = branches.flatMap((branch) => comparisonOf(conjunctsOf(branch)[0] as Expression) ?? [])
  const column = firsts[0]?.left
  if (firsts.length < branches.length || column?.kind !== 'column') return null
  const args = firsts.flatMap(({ right }) => right)
  const isBound = (arg: Expression): boolean =>
    maySuspend(arg) && columnsOf(arg).size === 0 && !usesOuterValue(arg) && isSameType(arg.type, column.type)
  if (!firsts.every(({ left }) => isSameExpression(left, column)) || !args.every(isBound)) return null
  const isUpper = firsts.every(({ operator }) => ['=', '<', '<='].includes(operator))
  const isLower = firsts.every(({ operator }) => ['=', '>', '>='].includes(operator))
  if (isUpper === isLower || !isInAnyKey(from, column.column) || !planning.allows('implied by OR'))
    return null
  if (hasVolatileParts(from, args, planning)) return null
  const extreme = isUpper ? FUNCTION.greatest : FUNCTION.least
  return condition(isUpper ? FUNCTION.lessOrEqual : FUNCTION.greaterOrEqual, [
    column,
    { kind: 'call', type: column.type, function: extreme, args },
  ])
}

function isInAnyKey(from: Source, column: number): boolean {
  const source = leavesOf(from).find(({ relation }) => relation === relationOf(column))
  if (source?.kind !== 'table') return false
  const { primaryKey, indexes } = source.table
  return [primaryKey, ...indexes.map(({ columns }) => columns)].some((ids) => ids.includes(indexOf(column)))
}

/** F20: the operands of a condition that a GIN index might serve. */
function searchOf(conjunct: Expression, from: Source) {
  if (!isSearch(conjunct)) return null
  const [left, ...right] = (conjunct as CallExpression).args
  const isIndexed = leavesOf(from).some((leaf) => leaf.kind === 'table' && ginKeysOf(leaf.table).length > 0)
  return isIndexed ? { operator: 'search', left, right } : null
}

function computedKeyOf(conjunct: Expression, from: Source, { planning }: PlanScope): ComputedKey | null {
  const { operator = 'in', left, right = [] } = comparisonOf(conjunct) ?? searchOf(conjunct, from) ?? {}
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
  const tokens = after.union.length === 1 ? after.union[0]?.tokens : undefined
  if (tokens !== undefined) return tokens.flatMap(({ operands }) => operands)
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
