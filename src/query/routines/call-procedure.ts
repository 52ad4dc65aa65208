/** CALL: it is planned as a query that has the procedure in FROM, and returns a row only if that has outputs. */

import type { RunnerOf, StatementCall } from '../call.ts'
import { message, refusal } from '../runtime/outcome.ts'
import type { SqlDispatcher } from '../writes/dispatcher.ts'

export const callProcedure: RunnerOf<'call', { readonly dispatcher: SqlDispatcher }> = function* (
  call,
  _statement,
  { dispatcher },
) {
  if (call.transaction === null) throw refusal('UPGRADING')
  const rows: StatementCall['rows'] = (columns) =>
    columns.length > 0 ? call.rows(columns) : { add: () => 0 }
  const result = yield* dispatcher.query({ ...call, rows })
  return result.kind === 'rows' && result.columns.length === 0 ? message('CALL') : result
}
