/** Analysis of conditions by the relations that they refer to. */

import { leavesOf, queriesOf, type Source } from '../binder/bound-query.ts'
import { type ColumnExpression, relationOf } from '../binder/column-numbers.ts'
import { columnsOf, type Expression } from '../expression/expression.ts'
import { usesOuterValue } from '../expression-binder/conditions.ts'
import { isVolatile, maySuspend } from '../expression-binder/hoist.ts'
import { CASTS, FUNCTION } from '../functions/function-numbers.ts'
import { functionOf } from '../functions/function-table.ts'
import { CONTAINER } from '../functions/postgres/container-numbers.ts'
import type { JoinKey } from './plan.ts'
import type { Planning, PlanScope } from './planning.ts'

export function relationsIn(expression: Expression): readonly number[] {
  return [...new Set([...columnsOf(expression)].map(relationOf))]
}

export function relationsOfSource(source: Source): ReadonlySet<number> {
  return new Set(leavesOf(source).map(({ relation }) => relation))
}

/** Whether the expression has columns, and all of them belong to `relations`. */
export function isWithin(expression: Expression, relations: ReadonlySet<number>): boolean {
  const used = relationsIn(expression)
  return used.length > 0 && used.every((relation) => relations.has(relation))
}

/** Whether the expression may be evaluated elsewhere, or more than once for a row. */
export function isMovable(expression: Expression): boolean {
  return !isVolatile(expression) && !maySuspend(expression)
}

/** Unlike isVolatile(), this looks into subqueries. */
export function hasVolatileCall(expression: Expression, { statement }: Planning): boolean {
  const hasVolatileQuery = (part: Expression): boolean =>
    part.kind === 'call' &&
    (statement.subqueries[part.subquery ?? -1]?.query.isVolatile === true || part.args.some(hasVolatileQuery))
  return isVolatile(expression) || hasVolatileQuery(expression)
}

/** Whether a source or its join conditions call a volatile function, or lock or write rows. */
export function hasVolatileParts(source: Source, on: readonly Expression[], planning: Planning): boolean {
  const expressions = source.kind === 'values' ? on.concat(source.rows.flat()) : on
  if (expressions.some((one) => hasVolatileCall(one, planning))) return true
  if (source.kind === 'secured table') return source.conditions.some((one) => hasVolatileCall(one, planning))
  if (source.kind !== 'join') return queriesOf(source).some((query) => query.isVolatile)
  return hasVolatileParts(source.left, source.on, planning) || hasVolatileParts(source.right, [], planning)
}

export function partition<Item>(items: readonly Item[], test: (item: Item) => boolean): [Item[], Item[]] {
  const groups: [Item[], Item[]] = [[], []]
  for (const item of items) groups[test(item) ? 0 : 1].push(item)
  return groups
}

/** The operands of a = b, in both orders; none for any other condition. */
export function equalSides(condition: Expression): readonly JoinKey[] {
  if (condition.kind !== 'call' || condition.function !== FUNCTION.equal || !isMovable(condition)) return []
  const [a, b] = condition.args as [Expression, Expression]
  return [
    [a, b],
    [b, a],
  ]
}

export interface JoinConditions {
  readonly keys: readonly JoinKey[]
  readonly rest: readonly Expression[]
}

function splitKeys(conjuncts: readonly Expression[], isKey: (sides: JoinKey) => boolean): JoinConditions {
  const keys: JoinKey[] = []
  const rest: Expression[] = []
  for (const condition of conjuncts) {
    const key = equalSides(condition).find(isKey)
    if (key === undefined) rest.push(condition)
    else keys.push(key)
  }
  return { keys, rest }
}

/** Finds the equalities between the relations in `right` and other ones. */
export function joinConditions(conjuncts: readonly Expression[], right: ReadonlySet<number>): JoinConditions {
  return splitKeys(conjuncts, ([a, b]) => {
    const used = relationsIn(a)
    return used.length > 0 && !used.some((relation) => right.has(relation)) && isWithin(b, right)
  })
}

/** Finds the equalities between outer columns, on the left of each key, and the query's own columns. */
export function correlatedConditions(conjuncts: readonly Expression[]): JoinConditions {
  return splitKeys(
    conjuncts,
    ([a, b]) => usesOuterValue(a) && columnsOf(a).size === 0 && !usesOuterValue(b) && columnsOf(b).size > 0,
  )
}

/** The columns of earlier sources in the same FROM clause that a source refers to. */
export function lateralColumns(source: Source, { outer }: PlanScope): readonly ColumnExpression[] {
  const own = relationsOfSource(source)
  return leavesOf(source)
    .flatMap(queriesOf)
    .flatMap((query) => query.outer)
    .filter(({ column }) => !outer.has(column) && !own.has(relationOf(column)))
}

const STRICT: ReadonlySet<number> = new Set([
  FUNCTION.equal,
  FUNCTION.notEqual,
  FUNCTION.less,
  FUNCTION.lessOrEqual,
  FUNCTION.greater,
  FUNCTION.greaterOrEqual,
  FUNCTION.like,
  FUNCTION.ilike,
  FUNCTION.not,
])

/**
 * The relations for which the expression is NULL if all their columns are. It looks only through calls that cannot
 * fail, because an inner join may evaluate its conditions on rows that have no match.
 */
function nullWith(expression: Expression): readonly number[] {
  if (expression.kind !== 'call') return relationsIn(expression)
  const { function: number, args, type } = expression
  if (STRICT.has(number)) return args.flatMap(nullWith)
  const isTextForm =
    type.kind === 'text' && (CASTS.has(number) || ['lower', 'upper'].includes(functionOf(number).name))
  return isTextForm || number === FUNCTION.in ? nullWith(args[0] as Expression) : []
}

/** The relations for which the condition cannot be true if all their columns are NULL. */
export function nullRejected(condition: Expression): readonly number[] {
  if (condition.kind !== 'call') return nullWith(condition)
  const { args } = condition
  const first = args[0] as Expression
  switch (condition.function) {
    case FUNCTION.and:
      return [...new Set(args.flatMap(nullRejected))]
    case FUNCTION.or:
      return args
        .map(nullRejected)
        .reduce((all, branch) => [...new Set(all)].filter((one) => branch.includes(one)))
    case FUNCTION.isTrue:
    case FUNCTION.isFalse:
    case CONTAINER.inArray:
      return nullWith(first)
    case FUNCTION.not:
      return first.kind === 'call' && first.function === FUNCTION.isNull
        ? first.args.flatMap(nullWith)
        : nullWith(first)
    default:
      return nullWith(condition)
  }
}
