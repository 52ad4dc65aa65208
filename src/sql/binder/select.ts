/** Binding of the clauses of one SELECT. */

import { SqlFailure } from '../errors/failure.ts'
import { type Expression, nodesOf } from '../expression/expression.ts'
import { bind, bindCondition } from '../expression-binder/bind.ts'
import { coerce } from '../expression-binder/coerce.ts'
import { conjunctsOf, isSameExpression, matchByValue } from '../expression-binder/conditions.ts'
import { ExpressionIndex } from '../expression-binder/expression-index.ts'
import { assume, type StatementInputs } from '../expression-binder/inputs.ts'
import { comparable } from '../expression-binder/json-operands.ts'
import { chargeNodes } from '../expression-binder/plan-size.ts'
import type { NameScope } from '../expression-binder/scope.ts'
import type { CollationUse } from '../functions/function.ts'
import { plainSelect } from '../parser/queries.ts'
import type { ExpressionSyntax, QuerySyntax, SelectSyntax } from '../parser/query-syntax.ts'
import { blockScope } from './block-scope.ts'
import { type CommonTable, leavesOf, type QueryBlock } from './bound-query.ts'
import { withDeletedRows } from './deleted-rows.ts'
import { type BoundSource, bindFrom } from './from-clause.ts'
import { AggregateList, groupedBy, type IsRepeated } from './grouping.ts'
import { bindOutputReference, groupKey, itemNamed, sortKey, withSeparateKeys } from './references.ts'
import { withRowMarks } from './row-marks.ts'
import { type PlannedItem, planItems } from './select-list.ts'
import { SetCallList } from './set-calls.ts'
import { NO_NAMES } from './source-names.ts'
import type { BoundSelect, Environment } from './statement.ts'
import { COMPUTED, isPostgresCompatible } from './table-columns.ts'
import { WindowList } from './windows.ts'

/** What surrounds a SELECT: its WITH, ORDER BY and LIMIT. */
export interface BlockContext {
  readonly syntax: QuerySyntax
  readonly environment: Environment
  /** The number of the query's first relation. */
  readonly first: number
  readonly with: readonly CommonTable[]
}

export function bindSelect(select: SelectSyntax, block: BlockContext): BoundSelect {
  const { environment, first } = block
  if (select.into !== undefined) throw new SqlFailure('MISPLACED_INTO', [], select.into.at)
  if (select.from !== null) return bindClauses(select, bindFrom(select.from, environment, first), block)
  const source = { kind: 'values', relation: environment.statement.newRelation(), rows: [[]] } as const
  return bindClauses(select, { source, names: NO_NAMES }, block)
}

/** Binds SELECT * from a source that is already bound. */
export function bindSelectAll(from: BoundSource, block: BlockContext): BoundSelect {
  const { at } = block.syntax.body
  return bindClauses(plainSelect([{ kind: 'star', table: '', at }], null, at), from, block)
}

function bindClauses(select: SelectSyntax, { source, names }: BoundSource, block: BlockContext): BoundSelect {
  const { syntax, environment, first } = block
  const { statement } = environment
  const { inputs } = statement.context
  // Only DISTINCT has to match literals by value. Other plans stay valid for all values.
  const isRepeated = (a: Expression, b: Expression): boolean =>
    select.distinct === 'all'
      ? isSameExpression(a, b, { meter: inputs.meter })
      : matchByValue([a], [b], inputs)
  const newIndex = (): ExpressionIndex<number> =>
    new ExpressionIndex(select.distinct === 'all' ? [] : inputs.values)
  const aggregates = new AggregateList(statement.newRelation(), newIndex(), isRepeated)
  const hasGroupingSets = select.groupingSets !== null
  if (hasGroupingSets) statement.isSimple = false
  const rowScope = blockScope(environment, { names, first, aggregate: null })
  const groupScope = blockScope(environment, { names, first, aggregate: aggregates.collect })
  const scope = { ...groupScope, hasGroupingSets }
  const where = select.where === null ? [] : conjunctsOf(bindCondition(select.where, rowScope))
  const windows = new WindowList(select.windows, scope, statement, first)
  const setCalls = new SetCallList(statement)
  const outputScope = { ...scope, window: windows.collect, setCall: setCalls.collect }
  const items = selectList(select, { source, names }, outputScope, block)
  for (const list of [aggregates, setCalls]) list.isListComplete = true
  const arranged = arrange(select.distinct, syntax, items, outputScope, newIndex(), isRepeated)
  const having = select.having === null ? null : bindHaving(select.having, items, scope)
  const keyScope = { ...rowScope, hasGroupingSets, setCall: setCalls.collect }
  const listed = hasGroupingSets ? withSortedLiterals(items, arranged) : items
  const keys = select.group.map((key) => groupKey(key, listed, names, keyScope, aggregates))
  const { ofKeys, ofItems } = setCalls.expansions(keys, arranged.items, having)
  let bound: QueryBlock = {
    with: block.with,
    from: withDeletedRows(source, where, inputs),
    where,
    grouping: null,
    marks: [],
    write: null,
    expansions: ofItems,
    expandsLast: ofItems.length > 0 && ofKeys.length === 0 && expandsLast(syntax, arranged, setCalls),
    windows: windows.all,
    columns: items.map(({ shown }) => shown),
    ...withComparableKeys(arranged, inputs),
    ...bindLimit(block),
  }
  if (keys.length > 0 || hasGroupingSets || having !== null || aggregates.all.length > 0) {
    const args = ofKeys.flatMap(({ calls }) => calls.flatMap((call) => call.args))
    for (const expression of [...keys, ...args, ...(having === null ? [] : [having])])
      windows.refuseIn(expression)
    bound = groupedBy(
      bound,
      {
        keys,
        sets: select.groupingSets,
        expansions: ofKeys,
        aggregates,
        having: having === null ? [] : conjunctsOf(having),
      },
      statement,
    )
  }
  const query = statement.complete(
    withRowMarks(bound, syntax.locking ?? [], names, statement),
    first,
    syntax.at,
  )
  return { query, items: items.map((item, i) => overGroups(item, query.items[i] as Expression)) }
}

/** PostgreSQL calls set-returning functions after DISTINCT ON if there is an ORDER BY, and neither uses one. */
function expandsLast(
  syntax: QuerySyntax,
  { items, order, distinct }: Arranged,
  setCalls: SetCallList,
): boolean {
  if (distinct?.isOn !== true || syntax.order.length === 0) return false
  const keys = [...distinct.items, ...order.map(({ item }) => item)]
  return !keys.some((item) => setCalls.isCalledIn(items[item] as Expression))
}

function bindLimit({
  syntax,
  environment,
  first,
}: BlockContext): Pick<QueryBlock, 'limit' | 'offset' | 'withTies' | 'take'> {
  const scope = blockScope(environment, { names: NO_NAMES, first, aggregate: null })
  const count = (count: ExpressionSyntax | null): Expression | null =>
    count && coerce(bind(count, scope), { kind: 'bigint' }, 'assignment', count.at, scope.inputs)
  return {
    limit: count(syntax.limit),
    offset: count(syntax.offset),
    withTies: syntax.withTies,
    take: estimatedLimit(syntax, scope.inputs),
  }
}

/** Grouping may have rewritten the item. A string literal or NULL keeps its untyped form unless it became a key. */
function overGroups(item: PlannedItem, expression: Expression): PlannedItem {
  const untyped = expression.kind === 'value' || expression.kind === 'constant' ? item.untyped : expression
  return expression === item.expression && untyped === item.untyped ? item : { ...item, expression, untyped }
}

function selectList(
  select: SelectSyntax,
  { source, names }: BoundSource,
  scope: NameScope,
  { syntax, environment: { statement, omitsSystemColumns } }: BlockContext,
): readonly PlannedItem[] {
  const isResult = statement.isOutermost && statement.context.isInView !== true && syntax.order.length === 0
  const itemScope = isResult ? { ...scope, resultItems: select.items } : scope
  const table = leavesOf(source).find((leaf) => leaf.kind === 'table')?.table ?? null
  const written = select.from?.kind === 'table' ? select.from.table.namespace : undefined
  const isPlain = isPostgresCompatible(table, statement.context, written)
  const listed = planItems(select.items, { names, isPlain, omitsSystemColumns }, itemScope)
  const separatesKeys = select.groupingSets !== null && statement.dialect === 'postgres'
  const items = separatesKeys ? withSeparateKeys(listed, select.group, names, scope.inputs) : listed
  return source.kind === 'table' && select.groupingSets === null
    ? items
    : items.map((item) => ({ ...item, shown: { ...item.shown, ...COMPUTED } }))
}

function bindHaving(syntax: ExpressionSyntax, items: readonly PlannedItem[], scope: NameScope): Expression {
  if (scope.inputs.environment.dialect === 'postgres') return bindCondition(syntax, scope, 'HAVING')
  const item = (name: string): Expression | null => itemNamed(name, items, scope, 'HAVING', syntax.at)
  return bindCondition(syntax, { ...scope, item }, 'HAVING')
}

/** Binds ORDER BY and DISTINCT. Their expressions become items, unless the select list has them already. */
function arrange(
  distinct: SelectSyntax['distinct'],
  syntax: QuerySyntax,
  listed: readonly PlannedItem[],
  scope: NameScope,
  index: ExpressionIndex<number>,
  isRepeated: IsRepeated,
): Arranged {
  const items = listed.map(({ expression }) => expression)
  let indexed = 0
  const itemOf = (expression: Expression): number => {
    for (; indexed < items.length; indexed++) index.bucketOf([items[indexed] as Expression]).push(indexed)
    const found = index
      .bucketOf([expression])
      .find((item) => isRepeated(items[item] as Expression, expression))
    return found ?? items.push(expression) - 1
  }
  const written: (Expression | null)[] = []
  const order = syntax.order.map((one) => {
    const { expression, ...direction } = sortKey(one, listed, scope)
    const item = itemOf(expression)
    written.push(one.patternOperator === undefined ? expression : null)
    return { item, ...direction }
  })
  if (distinct === 'all') return { items, order, written, distinct: null }
  if (distinct === 'distinct') {
    if (items.length > listed.length) throw new SqlFailure('DISTINCT_ORDER')
    return { items, order, written, distinct: { items: items.map((_item, i) => i), isOn: false } }
  }
  const expressions = distinct.map((one) => bindOutputReference(one, listed, scope, 'DISTINCT ON'))
  const on = new Map(expressions.map((expression) => [itemOf(expression), expression]))
  // DISTINCT ON keeps the first row of each set in ORDER BY order, so ORDER BY must start with its expressions.
  const left = new Set(on.keys())
  for (const { item } of order) {
    if (left.size > 0 && !on.has(item)) throw new SqlFailure('DISTINCT_ON_ORDER')
    left.delete(item)
  }
  // PostgreSQL sorts by the rest of them too, and applications rely on that order.
  if (scope.inputs.environment.dialect === 'postgres')
    for (const item of left) {
      order.push({ item, isDescending: false, nullsFirst: false })
      written.push(on.get(item) ?? null)
    }
  return { items, order, written, distinct: { items: [...on.keys()], isOn: true } }
}

interface Arranged extends Pick<QueryBlock, 'items' | 'order' | 'distinct'> {
  /** Each key of `order` as it was written, which may have another collation than its item. Null to sort by bytes. */
  readonly written: readonly (Expression | null)[]
}

/** In PostgreSQL, ORDER BY gives a literal its type before GROUP BY looks for an item that equals its key. */
function withSortedLiterals(items: readonly PlannedItem[], { order }: Arranged): readonly PlannedItem[] {
  const sorted = new Set(order.map(({ item }) => item))
  return items.map((item, at) => (sorted.has(at) ? { ...item, inputType: null } : item))
}

/** An item that is not compared as it is gets a hidden item for ORDER BY and DISTINCT. */
function withComparableKeys(
  { items: listed, order, written, distinct }: Arranged,
  inputs: StatementInputs,
): Omit<Arranged, 'written'> {
  const items = [...listed]
  const hidden = new Map<number, number[]>()
  const keyOf = (item: number, expression: Expression | null, use: CollationUse): number => {
    const key = expression && comparable(expression, inputs, use)
    if (key === null || key === expression) return item
    const others = hidden.get(item) ?? []
    const known = others.find((other) => matchByValue([items[other] as Expression], [key], inputs))
    if (known !== undefined) return known
    chargeNodes(inputs, nodesOf(key))
    hidden.set(item, [...others, items.length])
    return items.push(key) - 1
  }
  const sorted = order.map((key, at) => ({ ...key, item: keyOf(key.item, written[at] ?? null, 'order') }))
  // The rows that DISTINCT ON takes for equal must be neighbors in the sorted input.
  const distinctKey = (item: number): number =>
    (distinct?.isOn ? sorted[order.findIndex((key) => key.item === item)]?.item : undefined) ??
    keyOf(item, listed[item] as Expression, 'equality')
  return {
    order: sorted,
    distinct: distinct && { ...distinct, items: distinct.items.map(distinctKey) },
    items,
  }
}

/** The order of magnitude of LIMIT plus OFFSET. The plan is valid only for that magnitude. */
function estimatedLimit({ limit, offset }: QuerySyntax, inputs: StatementInputs): number {
  if (limit === null) return Number.POSITIVE_INFINITY
  const [taken = 0, skipped = 0] = [limit, offset].map((syntax) => {
    if (syntax?.kind !== 'literal' && syntax?.kind !== 'parameter') return 0
    const index = syntax.kind === 'literal' ? syntax.index : inputs.literals + syntax.number - 1
    return Number(assume(inputs, index, syntax === limit ? roundedLimit : roundedCount))
  })
  return Math.max(1, taken + skipped)
}

function roundedCount(value: unknown): number {
  return 2 ** Math.ceil(Math.log2(Number(value))) || 0
}

function roundedLimit(value: unknown): number {
  return value === null ? Number.POSITIVE_INFINITY : roundedCount(value)
}
