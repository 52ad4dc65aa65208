/** Binding of calls by name: functions, and aggregates where the scope allows them. */

import { must } from '../../lib/assert.ts'
import { nearestWord } from '../../lib/suggest.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { Aggregate, AggregateFunction, AggregateOrder } from '../functions/aggregate.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import { aggregatesNamed, callableNames, functionsNamed } from '../functions/function-table.ts'
import { resolve } from '../functions/resolve.ts'
import type { ExpressionSyntax, OrderSyntax } from '../parser/query-syntax.ts'
import { typeText } from '../types/print.ts'
import { callOf, castArguments, isRowIndependent, resultOf } from './call.ts'
import type { Expression } from './expression.ts'
import type { Binder } from './scope.ts'
import { refuseUnsupportedFunction } from './unsupported.ts'

const ASCENDING = { isDescending: false, nullsFirst: null }

type CallSyntax = Extract<ExpressionSyntax, { readonly kind: 'call' }>

export function bindCall(binder: Binder, syntax: CallSyntax): Expression {
  const { name, args, at } = syntax
  if (syntax.window !== null) throw new SqlFailure('NOT_SUPPORTED', ['a window function', ''], at)
  const aggregates = aggregatesNamed(name)
  if (aggregates.length > 0) return bindAggregate(binder, aggregates, syntax)
  const callees = functionsNamed(name)
  // Refuse before binding the arguments, which may not bind at all, as in FILE("photo").
  if (callees.length === 0) refuseUnsupportedFunction(name, at)
  for (const [isPresent, what] of [
    [syntax.isDistinct, 'DISTINCT'],
    [syntax.filter !== null, 'FILTER'],
    [syntax.order.length > 0, 'ORDER BY'],
  ] as const) {
    if (isPresent) throw new SqlFailure('NOT_AN_AGGREGATE', [what, name], at)
  }
  const { inputs } = binder.scope
  const bound = args.map((arg) => binder.bind(arg))
  const call = callOf(callees, bound, at, inputs) ?? refuse(name, bound, at)
  const isSchema = call.kind === 'call' && call.function === FUNCTION.currentSchema
  if (!isSchema || inputs.namespace === undefined) return call
  return { kind: 'constant', type: call.type, value: inputs.namespace }
}

/** Throws an error with the argument types, and the valid signatures or a similar name as a hint. */
function refuse(name: string, args: readonly Expression[], at: number): never {
  const shown = `${name}(${args.map(({ type }) => typeText(type)).join(', ')})`
  const named = [...functionsNamed(name), ...aggregatesNamed(name)]
  const forms = named.flatMap(({ signatures }) =>
    signatures.map(({ text }) => `${name}(${text.replace(/ ?->.*/, '').replaceAll(' ', ', ')})`),
  )
  const near = named.length > 0 ? null : nearestWord(name, callableNames())
  const hint = near === null ? forms.join(', ') : `did you mean ${near}?`
  throw new SqlFailure('UNKNOWN_FUNCTION', [shown, hint], at)
}

function orderBy(
  expression: Expression,
  { isDescending, nullsFirst }: Pick<OrderSyntax, 'isDescending' | 'nullsFirst'> = ASCENDING,
): AggregateOrder {
  return { expression, isDescending, nullsFirst: nullsFirst ?? isDescending }
}

function bindAggregate(binder: Binder, named: readonly AggregateFunction[], syntax: CallSyntax): Expression {
  const { name, isDistinct, isWithinGroup, at } = syntax
  const { scope } = binder
  if (scope.aggregate === null || !binder.takesAggregates)
    throw new SqlFailure('NO_AGGREGATE_HERE', [name], at)
  if (isWithinGroup && !named.some(({ isOrderedSet }) => isOrderedSet))
    throw new SqlFailure('NOT_WITHIN_GROUP', [name], at)
  // The sorted expression becomes the first argument: PERCENTILE_CONT(0.5) WITHIN GROUP (ORDER BY x).
  const args = isWithinGroup
    ? [...syntax.order.map(({ expression }) => expression), ...syntax.args]
    : syntax.args
  const [first] = args
  const isCountStar = name === 'count' && args.length === 1 && first?.kind === 'star'
  const inner = binder.inner()
  const bound = isCountStar ? [] : args.map((arg) => inner.bind(arg))
  const found = resolve(
    named,
    bound.map(({ type }) => type),
  )
  if (found === null || (name === 'count' && args.length === 0)) return refuse(name, bound, at)
  const cast = castArguments(found.signature, bound, name, at, scope.inputs)
  const { isOrderedSet } = found.callee
  if (isOrderedSet && !isWithinGroup && syntax.order.length > 0) {
    const hint = `use ${name}(…) WITHIN GROUP (ORDER BY …)`
    throw new SqlFailure('NOT_SUPPORTED', [`ORDER BY in the arguments of ${name}`, hint], at)
  }
  if (isOrderedSet && !cast.slice(1).every(isRowIndependent)) throw new SqlFailure('SHARE_OF_ROW', [name], at)
  const aggregate: Aggregate = {
    aggregate: found.callee,
    type: resultOf(found.signature, cast, scope.inputs),
    args: cast,
    isDistinct,
    filter: syntax.filter === null ? null : inner.condition(syntax.filter, 'FILTER'),
    order: isOrderedSet
      ? [orderBy(must(cast[0], 'argument'), isWithinGroup ? syntax.order[0] : undefined)]
      : syntax.order.map((key) => orderBy(inner.bind(key.expression), key)),
  }
  return scope.aggregate(aggregate)
}
