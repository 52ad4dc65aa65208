/**
 * The attempt loop: the only code that catches Restart and starts work again. Every statement runs in it
 * (statements/attempts.ts). Work that must keep its transaction, its locks or an earlier effect runs in a nested one,
 * whose scope says what to restore. Work that cannot be repeated at all turns Restart into an error.
 */

import { StatementFailure } from '../../api/command-error.ts'
import type { SqlErrorName } from '../../sql/errors/failure.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { isPauses, type MayPause, type Pauses } from '../../sql/expression/pauses.ts'
import { resultOf } from './driver.ts'
import { Restart } from './outcome.ts'

export interface AttemptScope<Result> {
  attempt(): MayPause<Result>
  /** Prepares the attempt after a Restart. Unless it returns true, the Restart passes to the enclosing loop. */
  restore?(restart: Restart): MayPause<boolean>
  /** Gets anything else that an attempt throws. It throws the final failure, or returns to have another attempt. */
  recover?(thrown: unknown): MayPause<void>
  /** Follows the last attempt, with the result or the StatementFailure of the loop, if it has either. */
  end?(outcome: Result | StatementFailure | undefined): MayPause<void>
}

export function* runAttempts<Result>(scope: AttemptScope<Result>): Pauses<Result> {
  let outcome: Result | StatementFailure | undefined
  try {
    for (;;) {
      try {
        const work = scope.attempt()
        const result = isPauses(work) ? yield* work : work
        outcome = result
        return result
      } catch (thrown) {
        if (thrown instanceof Restart) {
          if (!(yield* resultOf(scope.restore?.(thrown) ?? false))) throw thrown
        } else if (scope.recover === undefined) throw thrown
        else yield* resultOf(scope.recover(thrown))
      }
    }
  } catch (thrown) {
    if (thrown instanceof StatementFailure) outcome = thrown
    throw thrown
  } finally {
    const ending = scope.end?.(outcome)
    if (isPauses(ending)) yield* ending
  }
}

/** What work that cannot be repeated throws in place of `thrown`. A Restart becomes the given error. */
export function refuseRestart(thrown: unknown, code: SqlErrorName, values: readonly string[] = []): unknown {
  return thrown instanceof Restart ? new StatementFailure(new SqlFailure(code, values)) : thrown
}
