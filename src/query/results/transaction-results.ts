/** The results that a request gives for BEGIN and for the end of a transaction. */

import type { StatementResult } from '../../api/sql.ts'
import type { QueryHost } from '../host.ts'

/** Each node numbers its transactions, so that they can be told apart in logs. Building its status is expensive. */
const numbering = new WeakMap<QueryHost, { readonly bootId: string; last: number }>()

export function transactionMessages(
  host: QueryHost,
  isKept: boolean,
): readonly [StatementResult, StatementResult] {
  const numbers = numbering.get(host) ?? { bootId: host.status().bootId, last: 0 }
  numbering.set(host, numbers)
  const id = `${numbers.bootId}-${++numbers.last}`
  return [
    doneResult(`Transaction started (${id})`),
    doneResult(`Transaction ${isKept ? 'committed' : 'rolled back'} (${id})`),
  ]
}

/** Converts a result for ROLLBACK, so that clients do not count its rows as changed. */
export function rolledBack(result: StatementResult): StatementResult {
  if (result.kind !== 'changed') return result
  const { verb, count, returned } = result
  if (returned !== null) return { kind: 'rows', ...returned }
  return doneResult(`${verb.toUpperCase()} of ${count} row(s), rolled back`)
}

export function doneResult(message: string): StatementResult {
  return { kind: 'done', message, count: 0 }
}
