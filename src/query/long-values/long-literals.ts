/**
 * Long literals (F22): the casts of a statement's literals and parameters, if these are long in total. Like long
 * constants, they are computed in time slices first. The statement then starts again, and its casts find the results.
 * They are still charged, and fail in the same order and at the same positions.
 */

import { createHash } from 'node:crypto'
import type { LongWork } from '../../lib/long-work.ts'
import type { StatementUses } from '../../sql/binder/uses.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { sizeOfValues } from '../../sql/executor/pipeline/retained-values.ts'
import type { CallExpression, Expression, KnownCasts } from '../../sql/expression/expression.ts'
import { inSlices } from '../../sql/expression/long-calls.ts'
import type { Pauses, Waiter } from '../../sql/expression/suspension.ts'
import type { StatementInputs } from '../../sql/expression-binder/inputs.ts'
import { shareKeys } from '../../sql/functions/postgres/container-forms.ts'
import { isIdenticalType } from '../../sql/types/compatibility.ts'
import { elementOf, hasKind, type SqlType } from '../../sql/types/sql-type.ts'
import { extentOf, isList, type Value } from '../../sql/types/value.ts'
import type { StatementCall } from '../call.ts'
import { GatewayContext } from '../gateway-context.ts'
import type { QueryDeps } from '../reads/select.ts'
import { Restart } from '../runtime/outcome.ts'
import { statementWaiter } from '../write/triggers/trigger-waiter.ts'
import { longCast } from './long-casts.ts'

/** Literals of this total length take a few tens of milliseconds at most. */
export const SHORT_LITERALS = 128 * 1024
/** V8 hashes longer strings by their length alone. */
const HASHED_LENGTH = 16_383

export interface BoundInputs {
  readonly uses: StatementUses
  readonly inputs: StatementInputs
}

interface CastResult {
  readonly call: CallExpression
  readonly result: Value | SqlFailure
}

class CastResults implements KnownCasts {
  nowMs: number | undefined
  /** By signatureOf(), and then by keyOf(). */
  readonly #results = new Map<string, Map<Value, CastResult>>()

  resultOf(call: CallExpression, operand: Value): Value | undefined {
    const result = this.find(call, operand)
    if (result instanceof SqlFailure) throw result
    return result
  }

  find(call: CallExpression, operand: Value): Value | SqlFailure | undefined {
    const known = this.#results.get(signatureOf(call))?.get(keyOf(operand))
    return known !== undefined && isUnchanged(known.call.type, call.type) ? known.result : undefined
  }

  add(call: CallExpression, operand: Value, result: Value | SqlFailure): void {
    const signature = signatureOf(call)
    const results = this.#results.get(signature) ?? new Map()
    this.#results.set(signature, results.set(keyOf(operand), { call, result }))
  }
}

/** The other arguments are the time zone and the interval style. */
function signatureOf({ function: number, type, args }: CallExpression): string {
  let signature = `${number} ${typeKeyOf(type)}`
  for (const arg of args) signature += ` ${arg.kind === 'constant' ? arg.value : typeKeyOf(arg.type)}`
  return signature
}

function typeKeyOf(type: SqlType): string {
  switch (type.kind) {
    case 'array':
      return `${typeKeyOf(type.element)}[${type.variant}]`
    case 'enum':
      return `${type.oid}`
    case 'record':
      return `${type.named?.oid}`
    case 'decimal':
      return `${type.precision}.${type.scale}`
    case 'embedding':
      return `(${type.dimensions})`
    default:
      return `${type.kind}/${type.variant}/${type.modifiers}`
  }
}

/** An array is found by its identity. No text can equal the key of a long one, which is not well-formed. */
function keyOf(operand: Value): Value {
  if (typeof operand !== 'string' || operand.length <= HASHED_LENGTH) return operand
  return `\udc00${createHash('sha256').update(operand).digest('base64')}`
}

/** A later attempt may have a newer schema, in which an enum has other labels. */
function isUnchanged(a: SqlType, b: SqlType): boolean {
  return isIdenticalType(a, b) && (elementOf(a) === elementOf(b) || !hasKind(a, 'enum'))
}

/** Whether the statement needs castLongLiterals(). */
export function hasLongLiterals(call: StatementCall, uses: StatementUses, values: readonly Value[]): boolean {
  if (uses.inputCasts === undefined || call.hints.knownCasts !== undefined) return false
  let length = 0
  for (const { input } of uses.inputCasts) length += extentOf(values[input] as Value)
  return length > SHORT_LITERALS
}

/** `statements` are those of the step that begins with `call`. Always throws Restart, unless it is canceled. */
export function* castLongLiterals(
  deps: QueryDeps,
  call: StatementCall,
  statements: Iterable<BoundInputs>,
): Pauses<never> {
  const context = new GatewayContext(deps.host, call)
  const results = new CastResults()
  const waiter = statementWaiter(deps, call, context)
  const work = inSlices(waiter, () => castAll(statements, results, waiter))
  yield* deps.reads.inSlices(call, work, context)
  if (context.hasShownTime) results.nowMs = context.nowMs
  call.hints.knownCasts = results
  throw new Restart('constants')
}

function* castAll(statements: Iterable<BoundInputs>, results: CastResults, waiter: Waiter): LongWork<void> {
  const { context } = waiter.frame

  function* resultOf(cast: Expression, input: Value, isLiteral: boolean): LongWork<Value | SqlFailure> {
    if (cast.kind !== 'call') return input
    const operand = yield* resultOf(cast.args[0] as Expression, input, isLiteral)
    if (operand === null || operand instanceof SqlFailure) return operand
    let result = results.find(cast, operand)
    if (result !== undefined) return result
    try {
      result = yield* longCast(cast, operand, context, isLiteral)
    } catch (error) {
      // It counts only if the statement reaches the cast.
      if (!(error instanceof SqlFailure)) throw error
      result = error
    }
    if (!(result instanceof SqlFailure)) waiter.batchMemory.take(sizeOfValues([result]), 'A literal')
    results.add(cast, operand, result)
    yield
    return result
  }

  for (const { uses, inputs } of statements) {
    for (const { cast, input } of uses.inputCasts ?? []) {
      const result = yield* resultOf(cast, inputs.values[input] as Value, input < inputs.literals)
      if (uses.searchesArrays && !(result instanceof SqlFailure) && isList(result)) yield* shareKeys(result)
    }
    yield
  }
}
