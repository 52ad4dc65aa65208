/** SQL errors about write sets and isolation: numbers 1630 to 1689. */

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
  TOO_LARGE_TO_COPY: {
    number: 1660,
    state: '54000',
    text: 'changing so many rows in one transaction copies the table "{0}", which has more than {1} rows (limit sqlCopiedRows)',
    hint: "run LOCK TABLE first to allow the copy, which blocks the table's other writers, or commit in batches, as SET wide_statements = 'batches' does",
    isStatementLevel: true,
  },
  SAVEPOINT_STAGED: {
    number: 1661,
    state: '0A000',
    text: 'rolling back to this savepoint is not supported, because a large transaction has stored rows since',
    hint: 'roll back the whole transaction, or to a savepoint from before it became large',
  },
} as const satisfies SqlErrorSpecs
