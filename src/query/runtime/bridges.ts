/** Bridges between generators and the parts of query/ that still report outcomes to callbacks. */

import { StatementFailure } from '../../api/command-error.ts'
import type { StatementResult } from '../../api/sql.ts'
import type { Scheduler } from '../../lib/scheduler.ts'
import { awaited, type Pauses } from '../../sql/expression/suspension.ts'
import { currentDriver, drive } from './driver.ts'
import {
  type FailedOutcome,
  NeedsTransaction,
  outcomeOfThrown,
  Restart,
  type StatementCallback,
} from './outcome.ts'

export type Unsuccessful = (FailedOutcome & { readonly statement?: number }) | { readonly kind: 'again' }

interface BridgeHost {
  readonly scheduler: Scheduler
  readonly onBug: (error: Error) => void
}

/** What a generator throws in place of the outcome. */
export function thrownOf(outcome: Unsuccessful): unknown {
  if (outcome.kind === 'again') return new Restart('schema')
  return outcome.needsTransaction
    ? new NeedsTransaction()
    : new StatementFailure(outcome.error, outcome.statement)
}

/** The reverse of thrownOf(). */
export function outcomeOf(host: BridgeHost, thrown: unknown): Unsuccessful {
  if (thrown instanceof Restart) return { kind: 'again' }
  if (thrown instanceof NeedsTransaction)
    return { kind: 'error', error: thrown.error, needsTransaction: true }
  return outcomeOfThrown(host, thrown)
}

/** Waits for a callback, and throws an outcome of 'error' or 'again'. What `start` throws is a planning error. */
export function* fromCallback<Success extends { readonly kind: string } | null>(
  start: (done: (outcome: Success | Unsuccessful) => void) => void,
): Pauses<Success> {
  const driver = currentDriver()
  const outcome = yield* awaited(driver, start)
  driver.waits++
  if (outcome?.kind === 'error' || outcome?.kind === 'again') throw thrownOf(outcome as Unsuccessful)
  return outcome as Success
}

export function* fromRunner(start: (done: StatementCallback) => void): Pauses<StatementResult> {
  return (yield* fromCallback<{ readonly kind: 'result'; readonly result: StatementResult }>(start)).result
}

/** Runs a generator for a caller that has callbacks. It never throws. */
export function toCallback<Result>(
  host: BridgeHost,
  work: Pauses<Result>,
  done: (result: Result) => void,
  fail: (outcome: Unsuccessful) => void,
): void {
  drive(host.scheduler, work, done, (thrown) => fail(outcomeOf(host, thrown)))
}

/** Like toCallback(), but a planning error is thrown to the caller. */
export function toRunner(host: BridgeHost, work: Pauses<StatementResult>, done: StatementCallback): void {
  let isPlanning = true
  function* watched(): Pauses<StatementResult> {
    const driver = currentDriver()
    try {
      return yield* work
    } finally {
      isPlanning = driver.waits === 0
    }
  }
  const fail = (thrown: unknown): void => {
    if (isPlanning && ![Restart, NeedsTransaction, StatementFailure].some((kind) => thrown instanceof kind))
      throw thrown
    done(outcomeOf(host, thrown))
  }
  drive(host.scheduler, watched(), (result) => done({ kind: 'result', result }), fail)
}
