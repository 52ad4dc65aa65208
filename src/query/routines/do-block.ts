/** DO (P26) and CALL, which run a PL/pgSQL block or a procedure in the session's transaction. */

import { must } from '../../lib/assert.ts'
import type { RunnerOf, StatementCall } from '../call.ts'
import type { SqlDispatcher } from '../execute.ts'
import { message } from '../runtime/outcome.ts'
import { runInlineBlock } from './plpgsql/language.ts'
import { runForStatement } from './routine-run.ts'

/** The count of an outermost block is 1 if it has left something to commit, from which a request learns its effect. */
export const doBlock: RunnerOf<'do'> = function* (call, { body, at }) {
  const { reads, control } = call
  const transaction = must(call.transaction, 'transaction of a DO block')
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

/** It is planned as a query that has the procedure in FROM, and returns a row only if that has outputs. */
export const callProcedure: RunnerOf<'call', { readonly dispatcher: SqlDispatcher }> = function* (
  call,
  _statement,
  { dispatcher },
) {
  const rows: StatementCall['rows'] = (columns) =>
    columns.length > 0 ? call.rows(columns) : { add: () => 0 }
  const result = yield* dispatcher.query({ ...call, rows })
  return result.kind === 'rows' && result.columns.length === 0 ? message('CALL') : result
}
