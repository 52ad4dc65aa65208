/**
 * Long constants (F22): long calls without columns, such as to_tsvector($1). Hoisted expressions cannot pause, so these
 * are computed in time slices first. The statement then starts again, and finds the results by their arguments.
 */

import { createHash } from 'node:crypto'
import { ByteWriter } from '../../lib/byte-writer.ts'
import type { StatementUses } from '../../sql/binder/uses.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { sizeOfValues } from '../../sql/executor/pipeline/retained-values.ts'
import { compile, evaluateOnce } from '../../sql/expression/compile.ts'
import type { CallExpression, EvalFrame, Expression } from '../../sql/expression/expression.ts'
import { type Pauses, RowCalls, type Waiter } from '../../sql/expression/suspension.ts'
import { hasLongCall } from '../../sql/expression-binder/hoist.ts'
import { LONG_KINDS } from '../../sql/types/descriptors.ts'
import { extentOf, type Value } from '../../sql/types/value.ts'
import { writeValue } from '../../sql/types/value-codec.ts'
import type { StatementCall } from '../call.ts'
import { GatewayContext } from '../gateway-context.ts'
import type { QueryDeps } from '../reads/select.ts'
import { Restart } from '../runtime/outcome.ts'
import { statementWaiter } from '../write/triggers/trigger-waiter.ts'

/** By keyOf(). */
type CallResults = Map<string, Value | SqlFailure>

/** Documents of this total length take a few milliseconds. */
const SHORT_LENGTH = 16_384

function isDocument({ type }: Expression): boolean {
  return type.kind !== 'tsquery' && LONG_KINDS.has(type.kind)
}

/** An error counts only if the statement reaches its call, which a CASE may prevent. */
function failureOf(error: unknown): SqlFailure {
  if (error instanceof SqlFailure && error.form.isStatementLevel !== true) return error
  throw error
}

/** Whether the statement needs computeLongConstants(). `values` are its inputs. */
export function hasLongConstants(
  { host }: QueryDeps,
  call: StatementCall,
  { longConstants }: StatementUses,
  values: readonly Value[],
): boolean {
  if (longConstants === undefined || call.hints.longConstants !== undefined) return false
  const frame = { values, context: new GatewayContext(host, call) }
  let length = 0
  for (const { args } of longConstants) {
    for (const arg of args.filter(isDocument)) {
      if (hasLongCall(arg)) return true
      try {
        length += extentOf(evaluateOnce(arg, frame))
      } catch (error) {
        failureOf(error)
      }
      if (length > SHORT_LENGTH) return true
    }
  }
  return false
}

/** Always throws: Restart, or the failure of a call. */
export function* computeLongConstants(
  deps: QueryDeps,
  call: StatementCall,
  { longConstants = [] }: StatementUses,
  values: readonly Value[],
): Pauses<never> {
  const context = new GatewayContext(deps.host, call)
  const results: CallResults = new Map()
  call.hints.longConstants = {
    resultOf: (constant, args) => {
      const result = results.get(keyOf(constant, args))
      if (result instanceof SqlFailure) throw result
      return result
    },
  }
  const work = compute(longConstants, { values, context }, statementWaiter(deps, call, context), results)
  yield* deps.reads.inSlices(call, work, context)
  throw new Restart('constants')
}

function* compute(
  constants: readonly CallExpression[],
  frame: EvalFrame,
  waiter: Waiter,
  results: CallResults,
): Pauses {
  const row = { at: () => null, calls: new RowCalls(waiter) }
  for (const call of constants) {
    if (!waiter.slice.shouldContinue()) yield 'again'
    let key = ''
    let result: Value | SqlFailure
    try {
      const values = call.args.map((arg) => evaluateOnce(arg, frame))
      key = keyOf(call, values)
      if (results.has(key)) continue
      const evaluate = compile({
        ...call,
        args: call.args.map(({ type }, index) => ({ kind: 'value', type, index })),
      })
      result = yield* row.calls.finish(() => evaluate(row, { values, context: frame.context }))
    } catch (error) {
      result = failureOf(error)
    }
    waiter.batchMemory.take(sizeOfValues([key, result instanceof SqlFailure ? null : result]), 'A constant')
    results.set(key, result)
  }
}

function keyOf(call: CallExpression, args: readonly Value[]): string {
  const writer = new ByteWriter()
  for (const value of [call.function, ...args]) writeValue(writer, value)
  return createHash('sha256').update(writer.finish()).digest('base64')
}
