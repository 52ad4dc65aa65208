/** DO (P26): runs a PL/pgSQL block in the session's transaction. */

import type { RunnerOf } from '../call.ts'
import { refusal } from '../runtime/outcome.ts'
import { runInlineBlock } from './plpgsql/language.ts'
import { runForStatement } from './statement-routine.ts'

/** The count of an outermost block is 1 if it has left something to commit, from which a request learns its effect. */
export const doBlock: RunnerOf<'do'> = function* (call, { body, at }) {
  const { reads, transaction, control } = call
  if (transaction === null) throw refusal('UPGRADING')
  const before = transaction.state
  // F2: the block must call the newest routines.
  yield* reads.confirm(reads.optionsOf(call, []))
  control.statement.isFresh ||= call.options.consistency === 'linearizable'
  yield* runForStatement(call, (run) => runInlineBlock(run, body), at)
  return {
    kind: 'done',
    message: 'DO',
    count: transaction.hasChanged(before) && control.statement.depth === 0 ? 1 : 0,
  }
}
