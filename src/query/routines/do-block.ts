/** DO (P26): runs a PL/pgSQL block in the session's transaction. */

import type { CallbackRunnerOf } from '../call.ts'
import { refusedWith } from '../runtime/outcome.ts'
import type { ReadDeps } from '../scans/reads.ts'
import { runInlineBlock } from './plpgsql/language.ts'
import { positioned, type Routine, type RoutineError, RoutineRun } from './routine-run.ts'

/** The count of an outermost block is 1 if it has left something to commit, from which a request learns its effect. */
export const doBlock: CallbackRunnerOf<'do', ReadDeps> = (_host, call, { body, at }, done, deps) => {
  const { transaction, executor, control } = call
  if (transaction === null) return done(refusedWith('UPGRADING'))
  const before = transaction.state
  function* block(run: RoutineRun): Routine<() => void> {
    yield* runInlineBlock(run, body)
    return succeed
  }
  const succeed = (): void => {
    const isSame = !transaction.hasChanged(before)
    done({
      kind: 'result',
      result: { kind: 'done', message: 'DO', count: isSame || control.depth > 0 ? 0 : 1 },
    })
  }
  // Nothing has been committed, whatever became of the last command.
  const fail = ({ error, report }: RoutineError): void =>
    done({ kind: 'error', error: { ...positioned(error, at), report, effect: 'none' } })
  // F2: the block must call the newest routines. Each block starts on an empty stack, however deeply it is nested.
  deps.reads.confirmCallback(deps.reads.optionsOf(call, []), (error) => {
    if (error !== null) return done({ kind: 'error', error })
    control.isFresh ||= call.options.consistency === 'linearizable'
    new RoutineRun(deps, executor, block, fail).schedule()
  })
}
