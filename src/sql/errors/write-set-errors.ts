/** SQL errors about write sets and isolation: numbers 1630 to 1659. */

import type { SqlErrorSpecs } from './error-spec.ts'

export const writeSetErrors = {
  CONCURRENT_UPDATE: {
    number: 1630,
    state: '40001',
    text: 'could not serialize access due to concurrent {0}',
  },
  READS_CHANGED: {
    number: 1631,
    state: '40001',
    text: 'could not serialize access due to read/write dependencies among transactions',
    hint: 'The transaction might succeed if retried.',
  },
  TRANSACTION_TOO_LARGE: {
    number: 1632,
    state: '54000',
    text: 'a transaction may change at most {0} {1} (limit {2})',
    hint: 'commit in smaller batches',
    isStatementLevel: true,
  },
  COMMIT_OUTDATED: {
    number: 1633,
    state: 'XX000',
    text: 'internal error: table {0} has changed although the transaction had locked it; nothing was committed',
  },
  TRANSACTIONS_TOO_LARGE: {
    number: 1645,
    state: '53200',
    text: 'the open transactions of {0} need more than {1} bytes of memory in total (limit {2})',
    hint: 'try again later, or end the idle transactions that pg_stat_activity shows',
  },
} as const satisfies SqlErrorSpecs
