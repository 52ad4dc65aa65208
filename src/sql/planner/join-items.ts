/**
 * Join items: a FROM clause and its conditions, flattened into a list that can be joined in many orders (P9). Inner
 * joins become plain items, and their conditions join those of WHERE. The right side of a left join, and a subquery of
 * EXISTS or IN, becomes a dependent item, which keeps its own conditions.
 */

import {
  type BoundQuery,
  leavesOf,
  mapExpressions,
  type Source,
  type Subquery,
} from '../binder/bound-query.ts'
import { type ColumnExpression, relationOf } from '../binder/column-numbers.ts'
import { type CallExpression, columnsOf, type Expression } from '../expression/expression.ts'
import { condition } from '../expression-binder/coerce.ts'
import { usesOuterValue } from '../expression-binder/conditions.ts'
import { assume } from '../expression-binder/inputs.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import { withImpliedByOr } from './alternatives.ts'
import { replaceColumns } from './column-uses.ts'
import {
  equalSides,
  isMovable,
  joinConditions,
  lateralColumns,
  nullRejected,
  partition,
  relationsIn,
  relationsOfSource,
} from './conjuncts.ts'
import { columnsOfRelation, type Planning, type PlanScope } from './planning.ts'
import { prepareBlock } from './prepare-block.ts'
import { onlyFilters } from './table-query.ts'

export interface JoinItem {
  readonly type: 'inner' | 'left' | 'semi' | 'anti'
  readonly source: Source
  /** Empty for the type `inner`. */
  readonly on: readonly Expression[]
}

export interface JoinItems {
  readonly items: readonly JoinItem[]
  readonly conjuncts: readonly Expression[]
}

/** Further subqueries stay in their conditions, so that the join order is found in bounded time. */
const MAX_SEMI_JOINS = 16

export function joinItems(from: Source, where: readonly Expression[], scope: PlanScope): JoinItems {
  const { planning } = scope
  const items: JoinItem[] = []
  let joined: readonly Expression[] = []
  const rejected = new Set(where.flatMap(nullRejected))
  const isRejected = (side: Source): boolean =>
    leavesOf(side).some(({ relation }) => rejected.has(relation)) && planning.allows('reduced outer joins')
  const add = (source: Source): void => {
    if (source.kind !== 'join') {
      items.push({ type: 'inner', source, on: [] })
      return
    }
    const { type, left, right, on } = source
    // An outer join is not needed on a side whose rows of NULLs a later condition discards.
    const fillsRight = type !== 'inner' && !isRejected(right)
    const fillsLeft = type === 'full' && !isRejected(left)
    if (fillsLeft && fillsRight) items.push({ type: 'inner', source, on: [] })
    else if (fillsLeft || fillsRight) {
      add(fillsRight ? left : right)
      items.push({ type: 'left', source: fillsRight ? right : left, on: withImpliedByOr(on, planning) })
    } else {
      joined = on.concat(joined)
      for (const relation of on.flatMap(nullRejected)) rejected.add(relation)
      add(left)
      add(right)
    }
  }
  add(from)
  const most = items.length + MAX_SEMI_JOINS
  const remainsOf = (conjunct: Expression): readonly Expression[] => {
    const item = items.length < most ? semiJoinOf(conjunct, scope) : null
    if (item === null) return [conjunct]
    // A subquery within EXISTS that uses only the outer query's columns is a condition of that query.
    const own = relationsOfSource(item.source)
    const isLifted = (one: Expression): boolean =>
      item.type === 'semi' &&
      isExists(one, planning) &&
      !relationsIn(one).some((relation) => own.has(relation)) &&
      planning.allows('lifted conditions')
    const [lifted, on] = partition(item.on, isLifted)
    items.push({ ...item, on })
    return lifted.flatMap(remainsOf)
  }
  const conjuncts = withImpliedByOr(joined.concat(where).flatMap(remainsOf), planning)
  return { items: withConstants(items, conjuncts, planning), conjuncts }
}

function withoutNot(conjunct: Expression): Expression {
  return conjunct.kind === 'call' && conjunct.function === FUNCTION.not
    ? (conjunct.args[0] as Expression)
    : conjunct
}

function isExists(conjunct: Expression, { statement }: Planning): boolean {
  const call = withoutNot(conjunct)
  return call.kind === 'call' && statement.subqueries[call.subquery ?? -1]?.kind === 'exists'
}

/**
 * From WHERE a.x = 1 and LEFT JOIN b ON b.x = a.x follows that only rows with b.x = 1 can match. The same holds for a
 * semi-join or anti-join. A plain table is left alone, because a lookup join finds those rows as well.
 */
function withConstants(
  items: readonly JoinItem[],
  conjuncts: readonly Expression[],
  planning: Planning,
): readonly JoinItem[] {
  if (items.every(({ type, source }) => type === 'inner' || source.kind === 'table')) return items
  const relations = new Set(items.flatMap(({ source }) => [...relationsOfSource(source)]))
  const constants = new Map<number, Expression>()
  for (const [a, b] of equivalences(conjuncts, relations).conjuncts.flatMap(equalSides))
    if (a.kind === 'column' && b.kind === 'value') constants.set(a.column, b)
  return items.map((item) => {
    const implied = joinConditions(item.on, relationsOfSource(item.source)).keys.flatMap(([a, b]) => {
      const constant = a.kind === 'column' ? constants.get(a.column) : undefined
      if (constant === undefined || b.kind !== 'column') return []
      // The column is now that constant or NULL, which is enough for later joins on it.
      constants.set(b.column, constant)
      // A value of an outer row would make the source run again for each of them.
      if (item.source.kind === 'table' || usesOuterValue(constant) || !planning.allows('join constants'))
        return []
      return [condition(FUNCTION.equal, [b, constant])]
    })
    return { ...item, on: [...item.on, ...implied] }
  })
}

/** Turns [NOT] EXISTS or IN into a join item. NOT IN stays a hashed subquery, which knows whether it has a NULL. */
function semiJoinOf(conjunct: Expression, scope: PlanScope): JoinItem | null {
  const call = withoutNot(conjunct) as CallExpression
  const isNegated = call !== conjunct
  if (call.subquery === undefined) return null
  const { statement } = scope.planning
  const { kind, comparison, operands: count, query: bound } = statement.subqueries[call.subquery] as Subquery
  const query = kind === 'exists' ? withoutLimit(bound, scope.planning) : bound
  const isIn = kind === 'any' && comparison === FUNCTION.equal && !isNegated
  const operands = call.args.slice(0, count)
  const isOperand = (operand: Expression): boolean => isMovable(operand) && columnsOf(operand).size > 0
  // The rows that a subquery locks or writes are few, and should be looked up. The join must then run only once.
  const runsOnce = scope.planning.hasLocks && query.outer.length + scope.outer.size === 0
  if ((!isIn && kind !== 'exists') || (query.isVolatile && !runsOnce) || !operands.every(isOperand))
    return null
  const equalTo = (values: readonly Expression[]): Expression[] =>
    operands.map((operand, i) => condition(FUNCTION.equal, [operand, values[i] as Expression]))
  const isCorrelated = query.outer.some(({ column }) => !scope.outer.has(column))
  if ((!isIn && !isCorrelated) || !scope.planning.allows('semi-joins')) return null
  const flat = !query.isVolatile && onlyFilters(query) ? withoutLateral(query, scope) : null
  if (flat !== null) {
    // The arguments differ from the outer columns where those belonged to a merged view.
    const args = new Map(query.outer.map(({ column }, i) => [column, call.args[count + i] as Expression]))
    const { from, where, items } = mapExpressions(
      prepareBlock(isIn ? flat : { ...flat, items: [] }, scope),
      (one) => replaceColumns(one, args),
    )
    const on = [...withImpliedByOr(where, scope.planning), ...equalTo(items)]
    const hasKey = joinConditions(on, relationsOfSource(from)).keys.length > 0
    if (hasKey) return { type: isNegated ? 'anti' : 'semi', source: from, on }
  }
  if (isCorrelated) return null
  const relation = statement.newRelation()
  return {
    type: 'semi',
    source: { kind: 'query', relation, query },
    on: equalTo(columnsOfRelation(query, relation)),
  }
}

/** Drops a positive LIMIT from the subquery of EXISTS, if that leaves a plain filter. Several ORMs add LIMIT 1. */
export function withoutLimit(query: BoundQuery, { statement }: Planning): BoundQuery {
  const { limit } = query
  const count = limit?.kind === 'call' && limit.function === FUNCTION.cast ? limit.args[0] : limit
  const unlimited = { ...query, limit: null, withTies: false }
  if (count?.kind !== 'value' || !onlyFilters(unlimited)) return query
  const isPositive = assume(statement.context.inputs, count.index, (value) =>
    /^[1-9]\d{0,8}$/.test(`${value}`),
  )
  return isPositive === true ? unlimited : query
}

/** The subquery in a form in which only WHERE and the select list refer to the query around it, or else null. */
function withoutLateral(query: BoundQuery, scope: PlanScope): BoundQuery | null {
  if (!isLateral(query.from, scope)) return query
  let { where } = query
  const lift = (source: Source): Source => {
    if (source.kind !== 'join' || source.type === 'full') return source
    if (source.type === 'left') return { ...source, left: lift(source.left) }
    where = source.on.concat(where)
    return { ...source, right: lift(source.right), left: lift(source.left), on: [] }
  }
  const from = lift(query.from)
  return !isLateral(from, scope) && scope.planning.allows('lifted conditions')
    ? { ...query, from, where }
    : null
}

/** Whether anything in the FROM clause of a subquery refers to the query around it. */
function isLateral(from: Source, scope: PlanScope): boolean {
  const own = relationsOfSource(from)
  const isForeign = (expression: Expression): boolean =>
    [...columnsOf(expression)].some((column) => !scope.outer.has(column) && !own.has(relationOf(column)))
  const refers = (source: Source): boolean => {
    if (source.kind === 'values') return source.rows.some((row) => row.some(isForeign))
    return (
      source.kind === 'join' && (source.on.some(isForeign) || refers(source.left) || refers(source.right))
    )
  }
  return lateralColumns(from, scope).length > 0 || refers(from)
}

/** Larger sets of equal columns are left as written, because their pairs grow quadratically. */
const MAX_CLASS = 8

export interface Equivalences {
  /** The given conjuncts, followed by those that they imply. */
  readonly conjuncts: readonly Expression[]
  /** For each equality within a class of equal columns, that class. Every pair of a class has an equality. */
  readonly classes: ReadonlyMap<Expression, readonly ColumnExpression[]>
}

/** From a = b and b = c follows a = c, and from a = b and a = 1 follows b = 1. Only columns of `relations` count. */
export function equivalences(given: readonly Expression[], relations: ReadonlySet<number>): Equivalences {
  const isColumn = (side: Expression): side is ColumnExpression =>
    side.kind === 'column' && relations.has(relationOf(side.column))
  const classOf = new Map<number, ColumnExpression[]>()
  const written = new Map<string, Expression>()
  const constants = new Map<number, Expression>()
  for (const conjunct of given) {
    for (const [a, b] of equalSides(conjunct)) {
      if (isColumn(a) && b.kind === 'value') constants.set(a.column, b)
      if (!isColumn(a) || !isColumn(b)) continue
      written.set(`${a.column} ${b.column}`, conjunct)
      const [first, second] = [classOf.get(a.column) ?? [a], classOf.get(b.column) ?? [b]]
      if (first === second || a.column === b.column || first.length + second.length > MAX_CLASS) continue
      const merged = [...first, ...second]
      for (const { column } of merged) classOf.set(column, merged)
    }
  }
  const conjuncts = [...given]
  const classes = new Map<Expression, readonly ColumnExpression[]>()
  const imply = (a: Expression, b: Expression): Expression => {
    const implied = condition(FUNCTION.equal, [a, b])
    conjuncts.push(implied)
    return implied
  }
  for (const members of new Set(classOf.values())) {
    const constant = members.map(({ column }) => constants.get(column)).find((value) => value !== undefined)
    members.forEach((a, i) => {
      if (constant !== undefined && !constants.has(a.column)) imply(a, constant)
      for (const b of members.slice(i + 1))
        classes.set(written.get(`${a.column} ${b.column}`) ?? imply(a, b), members)
    })
  }
  return { conjuncts, classes }
}
