/**
 * WritePlanRequest: submits statements to the log as one command. It finds their missing inputs, sends the write plans,
 * and finds the inputs again if too much had changed by the time they were applied.
 */

import type { StatementError } from '../../api/sql.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { extentOf, type Value } from '../../sql/types/value.ts'
import type { ResultsSection } from '../../sql/write-format/codec.ts'
import type { WriteInputs, WritePlan } from '../../sql/write-format/write-plan.ts'
import type { StatementCall } from '../call.ts'
import type { GatewayContext } from '../gateway-context.ts'
import { failed } from '../runtime/outcome.ts'
import { StepLoop } from '../runtime/step-loop.ts'
import { type AppliedWritePlans, type ReplayedWrite, sendWritePlans } from './send.ts'
import {
  type FinderDone,
  type InputFinder,
  isFinder,
  type WriteDeps,
  type WriteStep,
} from './statement-part.ts'

export type WritePlanRequestOutcome =
  | AppliedWritePlans
  | ReplayedWrite
  /** The schema has changed. */
  | { readonly kind: 'again' }
  /** `statement` is the index of the failed step, if that is known. */
  | { readonly kind: 'error'; readonly error: StatementError; readonly statement?: number }

export interface WritePlanRequestOptions {
  readonly deps: WriteDeps
  readonly call: StatementCall
  readonly context: GatewayContext
  /** False for ROLLBACK: the statements run, but their changes are discarded. */
  readonly isKept: boolean
  readonly results: ResultsSection | undefined
}

type FindInputs = (finder: InputFinder, done: FinderDone) => void

export class WritePlanRequest {
  readonly #options: WritePlanRequestOptions
  readonly #steps: readonly WriteStep[]
  readonly #done: (outcome: WritePlanRequestOutcome) => void
  /** An entry is null until it has been found. */
  readonly #inputs: (Omit<WriteInputs, 'values'> | null)[]
  /** The size of each step as far as it is known, and their sum. */
  readonly #sizes: number[] = []
  #size = 0

  constructor(
    options: WritePlanRequestOptions,
    steps: readonly WriteStep[],
    done: (outcome: WritePlanRequestOutcome) => void,
  ) {
    this.#options = options
    this.#steps = steps
    this.#done = done
    this.#inputs = steps.map(({ inputs }) => (isFinder(inputs) ? null : inputs))
  }

  begin(): void {
    if (!this.#steps.every((_step, at) => this.#fits(at))) return
    this.#findAll((finder, done) => finder.begin(done))
  }

  /** Finds the missing inputs of the steps, in order, and then sends the write plans. */
  #findAll(findInputs: FindInputs): void {
    let at = 0
    const loop = new StepLoop(() => {
      if (at === this.#steps.length) this.#send()
      else this.#find(at++, findInputs, loop)
    })
    loop.next()
  }

  #find(at: number, findInputs: FindInputs, loop: StepLoop): void {
    const { inputs } = this.#steps[at] as WriteStep
    if (!isFinder(inputs)) return loop.next()
    let isAnswered = false
    const onFound: FinderDone = (outcome) => {
      isAnswered = true
      if (outcome.kind === 'error') return this.#done({ ...outcome, statement: at })
      if (outcome.kind === 'again') return this.#done(outcome)
      this.#inputs[at] = outcome.inputs
      if (this.#fits(at)) loop.next()
    }
    try {
      findInputs(inputs, onFound)
    } catch (error) {
      // The original caller may have returned long ago, so nothing else would catch this. An exception from after the
      // search is not the search's error, and has been answered already.
      if (isAnswered || !(error instanceof SqlFailure)) throw error
      onFound(failed(error))
    }
  }

  /** Counts step `at`, and ends the request if the log entry would be too large: a parameter can be used many times. */
  #fits(at: number): boolean {
    const size = sizeOf((this.#steps[at] as WriteStep).values, this.#inputs[at] ?? null)
    this.#size += size - (this.#sizes[at] ?? 0)
    this.#sizes[at] = size
    if (this.#size <= limits.requestBytes) return true
    const failure = new SqlFailure('WRITE_TOO_LARGE', [`${limits.requestBytes}`])
    this.#done({ kind: 'error', error: { kind: 'sql', failure }, statement: at })
    return false
  }

  #send(): void {
    const { deps, call, context, isKept, results } = this.#options
    const plans = this.#steps.map(({ template, values }, i): WritePlan => {
      const { rows, keys, found } = this.#inputs[i] as Omit<WriteInputs, 'values'>
      return { template, inputs: { values, rows, keys, found } }
    })
    const sent = {
      plans,
      wantsRows: this.#steps.some(({ output }) => output !== null),
      results,
      // Q7: a statement that searched for its rows keeps the time of that search, or of the start of its transaction.
      // statement_timestamp(), and defaults that depend on a setting, are computed here. All must show the same time.
      nowMs:
        call.session.transactionMs !== null ||
        context.hasShownTime ||
        call.environment.timeZone !== 'UTC' ||
        call.environment.intervalStyle !== 'postgres' ||
        this.#steps.some(({ inputs }) => isFinder(inputs))
          ? context.nowMs
          : 0,
      isKept,
      mayBecomeQuery: this.#steps.every(({ mayBecomeQuery }) => mayBecomeQuery),
    }
    sendWritePlans(deps.host, call, sent, (outcome) => {
      if (outcome.kind === 'plan') this.#done({ kind: 'again' })
      else if (outcome.kind !== 'search') this.#done(outcome)
      else this.#findAll((finder, done) => finder.follow(done))
    })
  }
}

/** The memory overhead of a key and of a value. */
const KEY_OVERHEAD = 64
const VALUE_OVERHEAD = 8

function sizeOf(values: readonly Value[], inputs: Omit<WriteInputs, 'values'> | null): number {
  let size = encodedSizeOf(values)
  for (const row of inputs?.rows ?? []) size += encodedSizeOf(row.values)
  for (const key of inputs?.keys ?? []) size += KEY_OVERHEAD + key.length
  return size
}

function encodedSizeOf(values: readonly Value[]): number {
  let size = 0
  for (const value of values) {
    size += VALUE_OVERHEAD + (typeof value === 'string' ? Buffer.byteLength(value) : extentOf(value))
  }
  return size
}
