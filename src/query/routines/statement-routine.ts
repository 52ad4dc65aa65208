/** The routine that a schema statement runs as a part of its own work, such as the triggers of TRUNCATE. */

import { StatementFailure } from '../../api/command-error.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { TransactionCall } from '../call.ts'
import type { ReadDeps } from '../scans/reads.ts'
import { RoutineError, type RoutineRun, runRoutine } from './routine-run.ts'

/** `body` starts in a new time slice. Its failure has no effect, because the transaction is rolled back. */
export function* runForStatement<T>(
  deps: ReadDeps,
  call: TransactionCall,
  body: (run: RoutineRun) => Pauses<T>,
): Pauses<T> {
  try {
    return yield* runRoutine(deps, call.executor, function* (run) {
      yield 'again'
      return yield* body(run)
    })
  } catch (thrown) {
    throw thrown instanceof RoutineError ? new StatementFailure({ ...thrown.error, effect: 'none' }) : thrown
  }
}
