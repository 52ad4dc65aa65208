/** DO (P26): runs a PL/pgSQL block in the session's transaction. */

import type { StatementError } from '../../api/sql.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { RunnerOf } from '../call.ts'
import { refusedWith } from '../runtime/outcome.ts'
import type { ReadDeps } from '../scans/reads.ts'
import { compileRoutine, Interpreter } from './interpreter.ts'
import { type Routine, type RoutineError, RoutineRun } from './routine-run.ts'

/** The count of an outermost block is 1 if it has left something to commit, from which a request learns its effect. */
export const doBlock: RunnerOf<'do', ReadDeps> = (host, call, { body, at }, done, deps) => {
  const { transaction, executor, control } = call
  if (transaction === null) return done(refusedWith('UPGRADING'))
  const before = transaction.state
  function* block(run: RoutineRun): Routine<() => void> {
    yield* new Interpreter(run, compileRoutine(run, { body, outputs: [] }), 'inline_code_block').call()
    return succeed
  }
  const succeed = (): void => {
    const { writeSet, draft, notifications } = transaction.state
    const isSame =
      writeSet === before.writeSet && draft === before.draft && notifications === before.notifications
    done({
      kind: 'result',
      result: { kind: 'done', message: 'DO', count: isSame || control.depth > 0 ? 0 : 1 },
    })
  }
  // Nothing has been committed, whatever became of the last command.
  const fail = ({ error, report }: RoutineError): void =>
    done({ kind: 'error', error: { ...positioned(error, at), report, effect: 'none' } })
  const run = new RoutineRun(deps, executor, block, fail)
  // Each block starts on an empty stack, however deeply it is nested.
  host.clock.defer(() => run.wake())
}

/** A position in the text of a nested statement would mean nothing to the client. */
function positioned(error: StatementError, at: number): StatementError {
  if (error.kind !== 'sql') return error
  const { code, values, row } = error.failure
  return { kind: 'sql', failure: new SqlFailure(code, values, at, row) }
}
