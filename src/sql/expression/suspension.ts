/**
 * Suspension (F4): the one way for an expression to wait. A call that has to pause throws through the expression.
 * Whoever evaluates it runs the rest of the call, and evaluates the row again.
 *
 * Invariant: until the row is finished, each call that is not immutable keeps its result. Every evaluation of the row
 * therefore takes the same branches, and no effect happens twice.
 */

import { SqlFailure } from '../errors/failure.ts'
import { extentOf, type Tuple, type Value } from '../types/value.ts'
import type { EvalFrame, Evaluate, Waiter, WaitingCall } from './expression.ts'
import type { PauseReason, Pauses } from './pauses.ts'

export type { PauseReason, Pauses, Waiter, WaitingCall }

/** Thrown through an expression whose call has to pause. The row is evaluated again once `rest` has run. */
export class Suspension {
  readonly rest: Pauses

  constructor(rest: Pauses) {
    this.rest = rest
  }
}

type Site = WaitingCall | Evaluate

/** A call's error, which need not be an Error. */
class Thrown {
  readonly error: unknown

  constructor(error: unknown) {
    this.error = error
  }
}

const UNFINISHED_ROW = 'A row with subqueries or function calls'

/** The calls of the row that is being evaluated. Expressions find it in `Tuple.calls`. */
export class RowCalls {
  /** Every expression of the row may be suspended, and not only those that were planned to wait. */
  readonly isRepeatable: boolean
  readonly #waiter: Waiter
  /** The calls of this evaluation that have ended, in order. */
  readonly #sites: Site[] = []
  readonly #results: (Value | Thrown)[] = []
  #bytes = 0
  /** The results of the previous evaluation that are still to be repeated. Those of one site are in reverse order. */
  #earlier: Map<Site, (Value | Thrown)[]> | null = null

  constructor(waiter: Waiter, isRepeatable = true) {
    this.isRepeatable = isRepeatable
    this.#waiter = waiter
  }

  /** Must be called when the row has been evaluated or has failed. */
  endRow(): void {
    while (this.#sites.pop() !== undefined) this.#results.pop()
    this.#bytes = 0
    this.#earlier = null
  }

  /** Evaluates one row to its end. `evaluate` may be repeated, so it must change nothing itself. */
  *finish<Result>(evaluate: () => Result): Pauses<Result> {
    try {
      for (;;) {
        try {
          return evaluate()
        } catch (error) {
          if (!(error instanceof Suspension)) throw error
          yield* error.rest
        }
      }
    } finally {
      this.endRow()
    }
  }

  /** Evaluates a call that never waits itself, unless it has a result already. */
  keep(call: Evaluate, row: Tuple, frame: EvalFrame): Value {
    const known = this.#earlier?.get(call)?.pop()
    return this.#answer(call, known === undefined ? call(row, frame) : known)
  }

  /** Runs a call unless it has a result already. Throws Suspension if it pauses. */
  wait(call: WaitingCall, args: readonly Value[]): Value {
    const known = this.#earlier?.get(call)?.pop()
    if (known !== undefined) return this.#answer(call, known)
    const { meter } = this.#waiter.frame.context
    const held = meter?.heldBytes ?? 0
    const work = this.#run(call, args, held + this.#bytes)
    const step = work.next()
    if (step.done !== true) throw new Suspension(this.#resume(call, step.value, work))
    meter?.release(meter.heldBytes - held)
    return this.#answer(call, step.value)
  }

  #answer(site: Site, result: Value | Thrown): Value {
    this.#sites.push(site)
    this.#results.push(result)
    if (result instanceof Thrown) throw result.error
    this.#bytes += extentOf(result)
    return result
  }

  /** `heldBytes` is what the unfinished row holds. It counts while the call runs, because nested calls add it up. */
  *#run(call: WaitingCall, args: readonly Value[], heldBytes: number): Pauses<Value | Thrown> {
    const { batchMemory } = this.#waiter
    batchMemory.take(heldBytes, UNFINISHED_ROW)
    try {
      return yield* call(this.#waiter, args)
    } catch (error) {
      return new Thrown(error)
    } finally {
      batchMemory.take(-heldBytes, UNFINISHED_ROW)
    }
  }

  *#resume(call: WaitingCall, pause: PauseReason, work: Pauses<Value | Thrown>): Pauses {
    const earlier = new Map<Site, (Value | Thrown)[]>()
    try {
      yield pause
      earlier.set(call, [yield* work])
    } finally {
      // If the row is abandoned during the first pause, nothing else would close the call.
      work.return(null)
    }
    for (let site = this.#sites.pop(); site !== undefined; site = this.#sites.pop()) {
      const results = earlier.get(site) ?? []
      results.push(this.#results.pop() as Value | Thrown)
      earlier.set(site, results)
    }
    this.#bytes = 0
    this.#earlier = earlier
  }
}

/** Compiles a call that may pause. `name` is for the error where nothing can wait. */
export function waiting(name: string, args: readonly Evaluate[], call: WaitingCall): Evaluate {
  return (row, frame) => {
    const values = args.map((arg) => arg(row, frame))
    const calls = row.calls as RowCalls | undefined
    if (calls === undefined) throw new SqlFailure('NOT_SUPPORTED', [`calling ${name}() here`, ''])
    return calls.wait(call, values)
  }
}

/** Wraps a call that is not immutable, so that it is not repeated when a later call of its row pauses. */
export function kept(call: Evaluate): Evaluate {
  return (row, frame) => {
    const calls = row.calls as RowCalls | undefined
    return calls === undefined ? call(row, frame) : calls.keep(call, row, frame)
  }
}

/** Pauses until `start` has called back, unless it does so at once. */
export function* awaited<Result>(
  waiter: Pick<Waiter, 'ready'>,
  start: (done: (result: Result) => void) => void,
): Pauses<Result> {
  const results: Result[] = []
  let isWaiting = false
  start((result) => {
    results.push(result)
    if (isWaiting) waiter.ready()
  })
  isWaiting = true
  while (results.length === 0) yield 'waiting'
  return results[0] as Result
}
