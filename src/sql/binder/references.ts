/**
 * Select list references: GROUP BY, ORDER BY and DISTINCT ON may refer to an item by position or by name. In GROUP BY
 * and HAVING a table column takes precedence over an output name; elsewhere it is the other way round.
 */

import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../errors/failure.ts'
import { type Expression, nodesOf, type SortKey } from '../expression/expression.ts'
import { bind } from '../expression-binder/bind.ts'
import { orderBy } from '../expression-binder/bind-call.ts'
import { castTo, resolveUnknown } from '../expression-binder/coerce.ts'
import { withWrittenCollation } from '../expression-binder/collation.ts'
import { isSameExpression, matchByValue } from '../expression-binder/conditions.ts'
import { assume, assumeValues, type StatementInputs } from '../expression-binder/inputs.ts'
import { chargeNodes } from '../expression-binder/plan-size.ts'
import type { NameScope } from '../expression-binder/scope.ts'
import type { ExpressionSyntax, OrderSyntax } from '../parser/query-syntax.ts'
import { isByteCollation } from '../schema/collations.ts'
import type { Value } from '../types/value.ts'
import type { AggregateList } from './grouping.ts'
import type { PlannedItem } from './select-list.ts'
import { bestMatches, type SourceNames } from './source-names.ts'

/** Units of the cost meter for comparing two names. */
const COMPARISON_COST = 30

export function groupKey(
  syntax: ExpressionSyntax,
  items: readonly PlannedItem[],
  names: SourceNames,
  scope: NameScope,
  aggregates: AggregateList,
): Expression {
  const name = bareName(syntax)
  const isColumn = name !== null && names.find(name, scope.inputs.environment.dialect).length > 0
  // A name that an item has too is not ambiguous.
  const isListed =
    isColumn &&
    syntax.kind === 'parameter' &&
    syntax.variable?.conflict === 'error' &&
    namesOf(items).has(name.toLowerCase())
  const meant: ExpressionSyntax = isListed
    ? { kind: 'column', table: '', name, isQuoted: false, at: syntax.at }
    : syntax
  const key = isColumn ? bind(meant, scope) : bindOutputReference(syntax, items, scope, 'GROUP BY')
  aggregates.refuseIn(key, syntax.at)
  return scope.hasGroupingSets ? listedConstant(key, items, scope.inputs) : key
}

/**
 * In PostgreSQL, a constant key stands for the first equal item, which is NULL in the sets that lack the key. A literal
 * without a type equals nothing.
 */
function listedConstant(key: Expression, items: readonly PlannedItem[], inputs: StatementInputs): Expression {
  // A view has no parameters, and its literals follow those of the statement that reads it.
  const isStored = inputs.environment.dependsOn !== undefined
  const isConstant = (part: Expression): boolean =>
    part.kind === 'value'
      ? part.isOuter !== true && part.isVariable !== true && (isStored || part.index < inputs.literals)
      : part.kind === 'constant'
  if (inputs.environment.dialect !== 'postgres' || !isConstant(key)) return key
  inputs.meter.charge(COMPARISON_COST * items.length)
  if (items.some(({ expression }) => expression === key)) return key
  const constants = items
    .flatMap(({ expression, inputType }) => (inputType ? [] : expression))
    .filter(isConstant)
  // With other literals, another item could be the equal one.
  for (const constant of [key, ...constants]) assumeValues(constant, inputs)
  return constants.find((constant) => isSameExpression(constant, key, inputs)) ?? key
}

/**
 * In PostgreSQL, equal items that GROUP BY names separately are different keys, and a grouping set may have only one
 * of them. Keys are identified by their expressions here, so each repetition gets one more cast to its own type.
 */
export function withSeparateKeys(
  listed: readonly PlannedItem[],
  group: readonly ExpressionSyntax[],
  names: SourceNames,
  inputs: StatementInputs,
): readonly PlannedItem[] {
  const itemOf = (key: ExpressionSyntax): PlannedItem | undefined => {
    if (key.kind === 'ordinal') return listed[key.number - 1]
    if (key.kind !== 'column') return undefined
    inputs.meter.charge(COMPARISON_COST * listed.length)
    const [column] =
      (key.table === '' ? names : names.tables.get(key.table))?.find(key.name, 'postgres') ?? []
    return listed.find(({ shown, expression }) =>
      column === undefined
        ? key.table === '' && shown.name === key.name
        : isSameExpression(expression, column.expression),
    )
  }
  const named = new Set(group.map(itemOf))
  const keys: Expression[] = []
  return listed.map((item) => {
    if (!named.has(item)) return item
    const { type } = item.expression
    const repeats = keys.filter((key) => matchByValue([key], [item.expression], inputs))
    keys.push(item.expression)
    if (repeats.length === 0) return item
    if (repeats.length > limits.sqlNesting) throw new SqlFailure('TOO_DEEP', [`${limits.sqlNesting}`])
    chargeNodes(inputs, repeats.length)
    const expression = repeats.reduce((inner) => castTo(inner, type), item.expression)
    return { ...item, expression, untyped: expression }
  })
}

export function sortKey(order: OrderSyntax, items: readonly PlannedItem[], scope: NameScope): SortKey {
  const { inputs } = scope
  if (
    order.expression.kind === 'parameter' &&
    order.expression.variable === undefined &&
    order.expression.isArgument !== true &&
    assume(inputs, inputs.literals + order.expression.number - 1, mayMeanColumn)
  )
    throw new SqlFailure('ORDER_BY_PARAMETER', [], order.expression.at)
  return orderBy(bindOutputReference(order.expression, items, scope, 'ORDER BY'), order)
}

/** Binds an expression in which the name of an item takes precedence over a column. */
export function bindOutputReference(
  syntax: ExpressionSyntax,
  items: readonly PlannedItem[],
  scope: NameScope,
  clause: string,
): Expression {
  if (syntax.kind === 'ordinal') {
    const { dialect, dependsOn } = scope.inputs.environment
    // The clause would be ignored, as it is in the stored views that have it.
    if (syntax.hasCollate && dialect === 'postgres' && dependsOn === undefined)
      throw new SqlFailure('NOT_COLLATABLE', ['integer'], syntax.at)
    return itemAt(syntax.number, items, scope, clause, syntax.at)
  }
  const name = bareName(syntax)
  const named = name === null ? null : itemNamed(name, items, scope, clause, syntax.at)
  return named ?? collatedItem(syntax, items, scope, clause) ?? resolveUnknown(bind(syntax, scope))
}

/** D16: unlike PostgreSQL, earlier releases accept the name of an item before COLLATE. A column takes precedence. */
function collatedItem(
  syntax: ExpressionSyntax,
  items: readonly PlannedItem[],
  scope: NameScope,
  clause: string,
): Expression | null {
  if (syntax.kind !== 'collate' || !isByteCollation(syntax.collation.name)) return null
  const { operand, collation } = syntax
  if (
    operand.kind !== 'column' ||
    operand.table !== '' ||
    scope.column('', operand.name, operand.at) !== null
  )
    return null
  const item = itemNamed(operand.name, items, scope, clause, operand.at)
  return item && withWrittenCollation(item, collation, scope.inputs)
}

/** The name of an item also hides a variable of a routine. */
function bareName(syntax: ExpressionSyntax): string | null {
  const written =
    syntax.kind === 'column' ? syntax : syntax.kind === 'parameter' ? syntax.variable : undefined
  return written?.table === '' ? written.name : null
}

function itemAt(
  number: number,
  items: readonly PlannedItem[],
  scope: NameScope,
  clause: string,
  at: number,
): Expression {
  const item = items[number - 1]
  if (item !== undefined) return repeated(item, scope)
  throw new SqlFailure('NOT_IN_LIST', [clause, `${number}`], at)
}

/** The item's expression, to appear in the plan once more. */
function repeated({ expression }: PlannedItem, { inputs }: NameScope): Expression {
  chargeNodes(inputs, nodesOf(expression))
  return expression
}

/** For a select list, its items by their names in lower case. A search for each reference would be quadratic. */
const namesOfLists = new WeakMap<readonly PlannedItem[], Map<string, PlannedItem[]>>()

function namesOf(items: readonly PlannedItem[]): ReadonlyMap<string, PlannedItem[]> {
  const known = namesOfLists.get(items)
  if (known !== undefined) return known
  const names = new Map<string, PlannedItem[]>()
  for (const item of items) {
    const name = item.shown.name.toLowerCase()
    const named = names.get(name)
    if (named === undefined) names.set(name, [item])
    else named.push(item)
  }
  namesOfLists.set(items, names)
  return names
}

/** Null when no item has the name. */
export function itemNamed(
  name: string,
  items: readonly PlannedItem[],
  scope: NameScope,
  clause: string,
  at: number,
): Expression | null {
  const { meter, environment } = scope.inputs
  const similar = namesOf(items).get(name.toLowerCase()) ?? []
  meter.charge(COMPARISON_COST * similar.length)
  const named = bestMatches(similar, name, environment.dialect)
  const [first] = named
  if (first === undefined) return null
  if (!named.every(({ expression }) => isSameExpression(expression, first.expression, { meter })))
    throw new SqlFailure('AMBIGUOUS_NAME', [clause, name], at)
  // The others are the same, so the next reference need not compare them.
  if (named.length === similar.length) similar.length = 1
  return repeated(first, scope)
}

/** A parameter that can be neither the name nor the position of a column asks for no order, and gets none. */
function mayMeanColumn(value: Value): boolean {
  return value !== null && value !== '' && value !== 0 && typeof value !== 'boolean'
}
