/** The results that a request gives for BEGIN and for the end of a transaction. */

import type { StatementResult } from '../../api/sql.ts'
import type { QueryHost } from '../host.ts'
import { cached } from '../runtime/cached.ts'
import { message } from '../runtime/outcome.ts'

/** Each node numbers its transactions, so that they can be told apart in logs. Building its status is expensive. */
const numberingOf = cached((host: QueryHost) => ({ bootId: host.status().bootId, last: 0 }))

export function transactionMessages(
  host: QueryHost,
  isKept: boolean,
): readonly [StatementResult, StatementResult] {
  const numbers = numberingOf(host)
  const id = `${numbers.bootId}-${++numbers.last}`
  return [
    message(`Transaction started (${id})`),
    message(`Transaction ${isKept ? 'committed' : 'rolled back'} (${id})`),
  ]
}

/** Converts a result for ROLLBACK, so that clients do not count its rows as changed. */
export function rolledBack(result: StatementResult): StatementResult {
  if (result.kind !== 'changed') return result
  const { verb, count, returned } = result
  if (returned !== null) return { kind: 'rows', ...returned }
  return message(`${verb.toUpperCase()} of ${count} row(s), rolled back`)
}
