/** CALL: it is planned as a query that has the procedure in FROM, and returns a row only if that has outputs. */

import type { CallbackRunnerOf, StatementCall } from '../call.ts'
import { messageResult, refusedWith } from '../runtime/outcome.ts'
import type { SqlDispatcher } from '../writes/dispatcher.ts'

export const callProcedure: CallbackRunnerOf<'call', { readonly dispatcher: SqlDispatcher }> = (
  _host,
  call,
  _statement,
  done,
  { dispatcher },
) => {
  if (call.transaction === null) return done(refusedWith('UPGRADING'))
  const rows: StatementCall['rows'] = (columns) =>
    columns.length > 0 ? call.rows(columns) : { add: () => 0 }
  dispatcher.queryCallback({ ...call, rows }, (outcome) => {
    const result = outcome.kind === 'result' ? outcome.result : null
    done(result?.kind === 'rows' && result.columns.length === 0 ? messageResult('CALL') : outcome)
  })
}
