/**
 * Write plan requests: submits statements to the log as one command. It finds their missing inputs, sends the write
 * plans, and finds the inputs again if too much had changed by the time they were applied.
 */

import { StatementFailure } from '../../api/command-error.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { extentOf, type Value } from '../../sql/types/value.ts'
import type { ResultsSection } from '../../sql/write-format/codec.ts'
import type { WriteInputs, WritePlan } from '../../sql/write-format/write-plan.ts'
import { failureOfRow } from '../../sql/write-plan/prepared-write.ts'
import type { StatementCall } from '../call.ts'
import type { GatewayContext } from '../gateway-context.ts'
import { thrownError } from '../runtime/outcome.ts'
import { type AppliedWritePlans, type ReplayedWrite, sendWritePlans, type WritePlanBatch } from './send.ts'
import { type FoundInputs, isFinder, type WriteDeps, type WriteStep } from './statement-part.ts'

export interface WritePlanRequestOptions {
  readonly deps: WriteDeps
  readonly call: StatementCall
  readonly context: GatewayContext
  /** False for ROLLBACK: the statements run, but their changes are discarded. */
  readonly isKept: boolean
  readonly results: ResultsSection | undefined
}

const NOT_FOUND: FoundInputs = { rows: [], keys: [], found: null }

/** A failure has the index of its step, and says which of the step's rows has caused it. */
export function* requestWritePlans(
  options: WritePlanRequestOptions,
  steps: readonly WriteStep[],
): Pauses<AppliedWritePlans | ReplayedWrite> {
  const plans: WritePlan[] = []
  const sizes: number[] = []
  let size = 0
  /** The size of the log entry is checked after each step, because a parameter can be used many times. */
  const setInputs = (at: number, { rows, keys, found }: FoundInputs): void => {
    const { template, values } = steps[at] as WriteStep
    const inputs = { values, rows, keys, found }
    const own = sizeOf(inputs)
    size += own - (sizes[at] ?? 0)
    sizes[at] = own
    plans[at] = { template, inputs }
    if (size > limits.requestBytes) throw new SqlFailure('WRITE_TOO_LARGE', [`${limits.requestBytes}`])
  }
  let at = 0
  try {
    for (const { inputs } of steps) {
      setInputs(at, isFinder(inputs) ? NOT_FOUND : inputs)
      at++
    }
    for (;;) {
      for (at = 0; at < steps.length; at++) {
        const { inputs } = steps[at] as WriteStep
        if (isFinder(inputs)) setInputs(at, yield* inputs())
      }
      const outcome = yield* sendWritePlans(options.deps.host, options.call, batchOf(options, steps, plans))
      if (outcome.kind !== 'search') return outcome
    }
  } catch (thrown) {
    const error = thrownError(thrown)
    if (error === undefined) throw thrown
    if (at === steps.length) at = (thrown instanceof StatementFailure && thrown.statement) || 0
    const { rows } = steps[at] as WriteStep
    throw new StatementFailure(
      error.kind === 'sql' ? { ...error, failure: failureOfRow(error.failure, rows) } : error,
      at,
    )
  }
}

function batchOf(
  { call, context, isKept, results }: WritePlanRequestOptions,
  steps: readonly WriteStep[],
  plans: readonly WritePlan[],
): WritePlanBatch {
  return {
    plans,
    wantsRows: steps.some(({ output }) => output !== null),
    results,
    // Q7: a statement that searched for its rows keeps the time of that search, or of the start of its transaction.
    // statement_timestamp(), defaults that depend on a setting, and now() in the checks of policies are computed here.
    // All must show the same time.
    nowMs:
      call.session.transactionMs !== null ||
      context.hasShownTime ||
      call.environment.timeZone !== 'UTC' ||
      call.environment.intervalStyle !== 'postgres' ||
      steps.some(({ inputs, template }) => isFinder(inputs) || 'checks' in template)
        ? context.nowMs
        : 0,
    isKept,
    mayBecomeQuery: steps.every(({ mayBecomeQuery }) => mayBecomeQuery),
    isBounded: steps.every(({ isBounded }) => isBounded),
    checksSchema: call.hints.checksSchema,
  }
}

/** The memory overhead of a key and of a value. */
const KEY_OVERHEAD = 64
const VALUE_OVERHEAD = 8

function sizeOf({ values, rows, keys }: WriteInputs): number {
  let size = encodedSizeOf(values)
  for (const row of rows) size += encodedSizeOf(row.values)
  for (const key of keys) size += KEY_OVERHEAD + key.length
  return size
}

function encodedSizeOf(values: readonly Value[]): number {
  let size = 0
  for (const value of values) {
    size += VALUE_OVERHEAD + (typeof value === 'string' ? Buffer.byteLength(value) : extentOf(value))
  }
  return size
}
