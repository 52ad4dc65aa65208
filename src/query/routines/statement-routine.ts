/** The routine that a statement runs as its own work, such as the block of DO or the triggers of TRUNCATE. */

import type { Pauses } from '../../sql/expression/pauses.ts'
import type { StatementCall } from '../call.ts'
import { onOwnDriver } from '../runtime/driver.ts'
import { positioned, type RoutineRun, runRoutine } from './routine-run.ts'

/** `body` starts on an empty stack, however deeply the statement is nested. Its failure gets the position `at`. */
export function runForStatement<T>(
  call: StatementCall,
  body: (run: RoutineRun) => Pauses<T>,
  at = -1,
): Pauses<T> {
  function* later(run: RoutineRun): Pauses<T> {
    yield 'again'
    return yield* body(run)
  }
  // Nothing has been committed, whatever became of the last command.
  return onOwnDriver(
    runRoutine(call, call.executor, later, ({ error }) => ({
      ...positioned(error, at),
      effect: 'none',
    })),
  )
}
