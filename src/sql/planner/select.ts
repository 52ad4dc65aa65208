/**
 * Query planner for SELECT and VALUES over at most one table. Names and types are resolved against one snapshot of the
 * catalogue. Subexpressions that do not depend on rows are hoisted and computed once per execution.
 */

import { SqlFailure } from '../errors/failure.ts'
import { bind, bindCondition } from '../expression/bind.ts'
import { coerce } from '../expression/coerce.ts'
import { isSameExpression } from '../expression/conditions.ts'
import type { Expression } from '../expression/expression.ts'
import { hoist, isVolatile } from '../expression/hoist.ts'
import type { StatementInputs } from '../expression/inputs.ts'
import { assume, assumeValues } from '../expression/inputs.ts'
import { emptyScope, type NameScope } from '../expression/scope.ts'
import { likePrefix } from '../functions/like.ts'
import type { ExpressionSyntax, QuerySyntax, SelectSyntax } from '../parser/query-syntax.ts'
import { isOwned } from '../schema/definition.ts'
import type { Value } from '../types/value.ts'
import { type AccessRequest, chooseAccessPath, type SortKey } from './access-path.ts'
import { selectsDeletedRows } from './deleted-rows.ts'
import { AggregateList, columnAt, GroupRewriter, mapAggregate } from './grouping.ts'
import type { Grouping, PlanSource, SelectPlan, TableSource } from './plan.ts'
import { bindOutputReference, groupKey, itemNamed, sortKey } from './references.ts'
import { type PlanContext, type Relation, relationOf, valuesRelation } from './relation.ts'
import { type PlannedItem, planItems } from './select-list.ts'
import { checkedBody } from './unsupported.ts'

/** Throws SqlFailure. */
export function planSelect(query: QuerySyntax, requested: PlanContext): SelectPlan {
  const context = { ...requested, inputs: { ...requested.inputs, namespace: requested.namespace } }
  const body = checkedBody(query)
  if (body.kind === 'select') return new Planner(context, relationOf(body, context)).plan(query, body)
  const all: SelectSyntax = {
    kind: 'select',
    at: body.at,
    distinct: 'all',
    items: [{ expression: { kind: 'star', table: '', at: body.at }, alias: '' }],
    from: null,
    where: null,
    group: [],
    groupingSets: null,
    having: null,
    windows: [],
  }
  return new Planner(context, valuesRelation(body.rows, context)).plan(query, all)
}

/** All expressions that are evaluated over the rows or their groups. */
interface Outputs extends OutputExpressions {
  readonly grouping: Grouping | null
}

class Planner {
  readonly #context: PlanContext
  readonly #relation: Relation
  readonly #aggregates: AggregateList

  constructor(context: PlanContext, relation: Relation) {
    this.#context = context
    this.#relation = relation
    this.#aggregates = new AggregateList(context.inputs)
  }

  plan(query: QuerySyntax, select: SelectSyntax): SelectPlan {
    const relation = this.#relation
    const rowScope = relation.scope(null)
    const scope = relation.scope(this.#aggregates.collect)
    const where = select.where === null ? null : bindCondition(select.where, rowScope)
    const items = planItems(select.items, relation, scope)
    const order = query.order.map((one) => sortKey(one, items, scope))
    const having = select.having === null ? null : this.#having(select.having, items, scope)
    const requested = {
      items: items.map(({ expression }) => expression),
      order,
      on: isList(select.distinct)
        ? select.distinct.map((one) => bindOutputReference(one, items, scope, 'DISTINCT ON'))
        : [],
      grouping: null,
    }
    const isGrouped = select.group.length > 0 || having !== null || this.#aggregates.all.length > 0
    const outputs = isGrouped
      ? this.#group(
          requested,
          having,
          select.group.map((key) => groupKey(key, items, rowScope)),
        )
      : requested
    const arranged = planSortAndDistinct(outputs, select.distinct === 'distinct', this.#context.inputs)
    // These expressions were matched by value, so the plan is valid only for inputs with the same values.
    const compared = [
      ...(outputs.grouping?.keys ?? []),
      ...(arranged.distinct === null ? [] : arranged.items),
    ]
    for (const expression of compared) assumeValues(expression, this.#context.inputs)
    return this.#finish(query, items, where, outputs.grouping, arranged)
  }

  #having(syntax: ExpressionSyntax, items: readonly PlannedItem[], scope: NameScope): Expression {
    const item = (name: string): Expression | null => itemNamed(name, items, scope, 'HAVING', syntax.at)
    return bindCondition(syntax, { ...scope, item }, 'HAVING')
  }

  #group({ items, order, on }: Outputs, having: Expression | null, keys: readonly Expression[]): Outputs {
    const groups = new GroupRewriter(keys, this.#relation, this.#context.inputs)
    const over = (expression: Expression): Expression => groups.over(expression)
    const overAll = {
      items: items.map(over),
      order: order.map((key) => ({ ...key, expression: over(key.expression) })),
      on: on.map(over),
      having: having === null ? null : over(having),
    }
    const settle = (expression: Expression): Expression => groups.resolveAggregates(expression)
    return {
      items: overAll.items.map(settle),
      order: overAll.order.map((key) => ({ ...key, expression: settle(key.expression) })),
      on: overAll.on.map(settle),
      grouping: {
        keys: groups.keys,
        aggregates: this.#aggregates.all,
        having: overAll.having === null ? null : settle(overAll.having),
        isFirst: false,
      },
    }
  }

  /** Hoists constant subexpressions and chooses the access path. */
  #finish(
    query: QuerySyntax,
    items: readonly PlannedItem[],
    where: Expression | null,
    grouping: Grouping | null,
    { order, distinct, isSortedLast, ...arranged }: SortDistinctPlan,
  ): SelectPlan {
    const taken: Expression[] = []
    let makesIds = false
    const hoistPart = (expression: Expression): Expression => {
      const found = hoist(expression, taken, true)
      makesIds ||= isVolatile(found)
      return found
    }
    const condition = where === null ? null : hoistPart(where)
    const isDeleted = where !== null && selectsDeletedRows(where, this.#context.inputs)
    const inAnyOrder = grouping !== null || (isSortedLast && order.length > 0)
    const extreme = grouping === null ? null : orderOfExtreme(grouping)
    const take =
      grouping === null && distinct === null ? this.#estimatedLimit(query) : Number.POSITIVE_INFINITY
    const request = {
      hasBeginning: (pattern: Expression): boolean => {
        const given = pattern.kind === 'value' ? taken[pattern.index] : undefined
        const hasText = (value: Value): boolean => likePrefix(value) !== ''
        return given?.kind === 'value' && assume(this.#context.inputs, given.index, hasText) === true
      },
      where: condition,
      order: extreme !== null ? [extreme] : inAnyOrder ? null : isSortedLast ? [] : order,
      take: extreme === null ? take : 1,
    }
    const { table } = this.#relation
    // The row counter of a table is not kept per owner.
    const isCounted =
      where === null && grouping !== null && countsRows(grouping) && !(table !== null && isOwned(table))
    const source = this.#source(request, { isDeleted, isCounted }, hoistPart)
    const isOrdered = source.kind === 'table' && source.access.isOrdered
    const isInOrder = isOrdered && !inAnyOrder && !isSortedLast
    const plan = {
      columns: items.map(({ shown }) => shown),
      source,
      where: condition,
      grouping:
        grouping === null
          ? null
          : { ...hoistGrouping(grouping, hoistPart), isFirst: extreme !== null && isOrdered },
      items: arranged.items.map(hoistPart),
      distinct,
      order: order.map((key) => ({ ...key, expression: hoistPart(key.expression) })),
      isInOrder,
      isSortedLast,
      limit: this.#count(query.limit, hoistPart),
      offset: this.#count(query.offset, hoistPart),
      taken,
    }
    return { ...plan, isVolatile: makesIds }
  }

  #source(
    request: Omit<AccessRequest, 'tableRows'>,
    how: Pick<TableSource, 'isDeleted' | 'isCounted'>,
    hoistPart: (part: Expression) => Expression,
  ): PlanSource {
    const { table, rows } = this.#relation
    if (rows !== null) return { kind: 'values', rows: rows.map((row) => row.map(hoistPart)) }
    if (table === null) return { kind: 'none' }
    if (table.kind === 'system') return { kind: 'system', table }
    const tableRows = this.#context.rowsOf(table.id)
    const access = chooseAccessPath(how.isDeleted ? { ...table, indexes: [] } : table, {
      ...request,
      tableRows,
    })
    return { kind: 'table', table, access, ...how }
  }

  /** LIMIT and OFFSET. */
  #count(syntax: ExpressionSyntax | null, hoistPart: (part: Expression) => Expression): Expression | null {
    if (syntax === null) return null
    return hoistPart(
      coerce(bind(syntax, emptyScope(this.#context.inputs)), { kind: 'bigint' }, 'assignment', syntax.at),
    )
  }

  /** The order of magnitude of LIMIT plus OFFSET. The plan is valid only for that magnitude. */
  #estimatedLimit({ limit, offset }: QuerySyntax): number {
    if (limit === null) return Number.POSITIVE_INFINITY
    const { inputs } = this.#context
    const [taken = 0, skipped = 0] = [limit, offset].map((syntax) => {
      if (syntax?.kind !== 'literal' && syntax?.kind !== 'parameter') return 0
      const index = syntax.kind === 'literal' ? syntax.index : inputs.literals + syntax.number - 1
      return 10 ** Number(assume(inputs, index, (value) => Math.ceil(Math.log10(Number(value) + 1))))
    })
    return taken + skipped
  }
}

function isList(distinct: SelectSyntax['distinct']): distinct is readonly ExpressionSyntax[] {
  return typeof distinct !== 'string'
}

/** Whether the query computes only COUNT(*) over all rows. */
function countsRows({ keys, aggregates }: Grouping): boolean {
  return (
    keys.length === 0 &&
    aggregates.length > 0 &&
    aggregates.every(
      ({ aggregate, args, filter }) =>
        aggregate.names.includes('count') && args.length === 0 && filter === null,
    )
  )
}

/** The order that puts the result first: ascending for MIN(x), descending for MAX(x); otherwise null. */
function orderOfExtreme({ keys, aggregates }: Grouping): SortKey | null {
  const [first] = aggregates
  if (first === undefined || aggregates.length > 1 || keys.length > 0 || first.filter !== null) return null
  const [expression] = first.args
  const isDescending = first.aggregate.names.includes('max')
  if (!isDescending && !first.aggregate.names.includes('min')) return null
  return expression?.kind === 'column' ? { expression, isDescending, nullsFirst: isDescending } : null
}

function hoistGrouping(
  { keys, aggregates, having }: Grouping,
  hoistPart: (part: Expression) => Expression,
): Omit<Grouping, 'isFirst'> {
  return {
    keys: keys.map(hoistPart),
    aggregates: aggregates.map((aggregate) => mapAggregate(aggregate, hoistPart)),
    having: having === null ? null : hoistPart(having),
  }
}

type SortDistinctPlan = Pick<SelectPlan, 'items' | 'order' | 'distinct' | 'isSortedLast'>

interface OutputExpressions {
  readonly items: readonly Expression[]
  readonly order: readonly SortKey[]
  /** The expressions of DISTINCT ON. */
  readonly on: readonly Expression[]
}

/**
 * Decides whether DISTINCT or ORDER BY runs first, and on which expressions. Literals that have equal values in
 * `inputs` count as the same expression.
 */
function planSortAndDistinct(
  { items, order, on }: OutputExpressions,
  isDistinct: boolean,
  inputs: StatementInputs,
): SortDistinctPlan {
  const indexIn: IndexIn = (expressions, expression) =>
    expressions.findIndex((one) => isSameExpression(one, expression, inputs))
  if (isDistinct) return distinctRows(items, order, indexIn)
  if (on.length > 0) return distinctOn(items, order, on, indexIn)
  return { items, order, distinct: null, isSortedLast: false }
}

/** Returns -1 if the expression is not in the list. */
type IndexIn = (expressions: readonly Expression[], expression: Expression) => number

function distinctRows(
  items: readonly Expression[],
  order: readonly SortKey[],
  indexIn: IndexIn,
): SortDistinctPlan {
  const positions = order.map((key) => {
    const position = indexIn(items, key.expression)
    if (position < 0) throw new SqlFailure('DISTINCT_ORDER')
    return { ...key, expression: columnAt(key.expression, position) }
  })
  return { items, order: positions, distinct: items.map((_item, position) => position), isSortedLast: true }
}

/** DISTINCT ON keeps the first row of each set in ORDER BY order, so ORDER BY must start with its expressions. */
function distinctOn(
  items: readonly Expression[],
  order: readonly SortKey[],
  on: readonly Expression[],
  indexIn: IndexIn,
): SortDistinctPlan {
  const left = new Set(on.map((expression) => indexIn(on, expression)))
  for (const { expression } of order) {
    if (left.size === 0) break
    const position = indexIn(on, expression)
    if (position < 0) throw new SqlFailure('DISTINCT_ON_ORDER')
    left.delete(position)
  }
  const all = [...items]
  const distinct = on.map((expression) => {
    const position = indexIn(all, expression)
    return position < 0 ? all.push(expression) - 1 : position
  })
  return { items: all, order, distinct, isSortedLast: false }
}
