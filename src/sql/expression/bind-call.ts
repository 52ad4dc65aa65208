/** Binding of calls by name: functions, and aggregates where the scope allows them. */

import { must } from '../../lib/assert.ts'
import { nearestWord } from '../../lib/suggest.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { Aggregate, AggregateFunction, AggregateOrder } from '../functions/aggregate.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import {
  aggregatesNamed,
  callableNames,
  functionsNamed,
  windowFunctionsNamed,
} from '../functions/function-table.ts'
import { resolve } from '../functions/resolve.ts'
import type { OrderSyntax, WindowSyntax } from '../parser/query-syntax.ts'
import { typeText } from '../types/print.ts'
import { callOf, castArguments, isRowIndependent, resultOf } from './call.ts'
import type { Expression } from './expression.ts'
import type { Binder, CallSyntax } from './scope.ts'
import { refuseUnsupportedFunction } from './unsupported.ts'

const ASCENDING = { isDescending: false, nullsFirst: null }

export function bindCall(binder: Binder, syntax: CallSyntax): Expression {
  const { name, args, at } = syntax
  if (syntax.window !== null) return bindWindowCall(binder, syntax, syntax.window)
  const aggregates = aggregatesNamed(name)
  if (aggregates.length > 0) return bindAggregate(binder, aggregates, syntax)
  if (windowFunctionsNamed(name).length > 0 && !syntax.isWithinGroup)
    throw new SqlFailure('NEEDS_OVER', [name], at)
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
  const call = callOf(callees, bound, at, inputs) ?? refuseCall(name, bound, at)
  const isSchema = call.kind === 'call' && call.function === FUNCTION.currentSchema
  if (!isSchema || inputs.namespace === undefined) return call
  return { kind: 'constant', type: call.type, value: inputs.namespace }
}

function bindWindowCall(
  { scope, takesAggregates }: Binder,
  syntax: CallSyntax,
  over: WindowSyntax,
): Expression {
  if (scope.window === undefined) throw new SqlFailure('NO_WINDOW_HERE', [syntax.name], syntax.at)
  if (!takesAggregates) throw new SqlFailure('WINDOW_IN_AGGREGATE', [], syntax.at)
  return scope.window(syntax, over)
}

/** Throws an error with the argument types, and the valid signatures or a similar name as a hint. */
export function refuseCall(name: string, args: readonly Expression[], at: number): never {
  const shown = `${name}(${args.map(({ type }) => typeText(type)).join(', ')})`
  const named = [...functionsNamed(name), ...aggregatesNamed(name), ...windowFunctionsNamed(name)]
  const forms = named.flatMap(({ signatures }) =>
    signatures.map(({ text }) => `${name}(${text.replace(/ ?->.*/, '').replaceAll(' ', ', ')})`),
  )
  const near = named.length > 0 ? null : nearestWord(name, callableNames())
  const hint = near === null ? [...new Set(forms)].join(', ') : `did you mean ${near}?`
  throw new SqlFailure('UNKNOWN_FUNCTION', [shown, hint], at)
}

export function orderBy(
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
  if (found === null || (name === 'count' && args.length === 0)) return refuseCall(name, bound, at)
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
    filter:
      syntax.filter === null
        ? null
        : binder.inner({ ...scope, window: undefined }).condition(syntax.filter, 'FILTER'),
    order: isOrderedSet
      ? [orderBy(must(cast[0], 'argument'), isWithinGroup ? syntax.order[0] : undefined)]
      : syntax.order.map((key) => orderBy(inner.bind(key.expression), key)),
  }
  return scope.aggregate(aggregate)
}
