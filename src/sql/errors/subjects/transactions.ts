/** SQL errors about transaction blocks, savepoints, isolation and write sets. */

import type { SqlErrorSpecs } from '../error-spec.ts'

export const transactionErrors = {
  NOT_IN_TRANSACTION: {
    number: 415,
    state: '25001',
    text: '{0} cannot run inside a transaction block',
    hint: 'a transaction may contain only INSERT, UPDATE, DELETE and SELECT',
  },
  NO_TRANSACTION: {
    number: 505,
    state: '25P01',
    text: '{0} without BEGIN',
    hint: 'send the whole transaction in one request: BEGIN; …; COMMIT',
  },
  OPEN_TRANSACTION: {
    number: 506,
    state: '25001',
    text: 'Request completed with an open explicit transaction; rolled back automatically',
  },
  READ_ONLY: { number: 1055, state: '25006', text: 'cannot execute {0} in a read-only transaction' },
  TRANSACTION_FAILED: {
    number: 1057,
    state: '25P02',
    text: 'current transaction is aborted, commands ignored until end of transaction block',
  },
  BLOCK_FORBIDDEN: { number: 1067, state: '25001', text: '{0} cannot run inside a transaction block' },
  BLOCK_REQUIRED: { number: 1450, state: '25P01', text: '{0} can only be used in transaction blocks' },
  UNKNOWN_SAVEPOINT: { number: 1451, state: '3B001', text: 'savepoint "{0}" does not exist' },
  TRANSACTION_MODE_FIXED: { number: 1452, state: '25001', text: '{0}' },
  TOO_MANY_TRANSACTIONS: {
    number: 1454,
    state: '53000',
    text: '{0} already has {1} open transactions (limit sqlOpenTransactions)',
    hint: 'retry later, or use another node',
  },
  IDLE_IN_TRANSACTION: {
    number: 1455,
    state: '25P03',
    text: 'terminating connection due to idle-in-transaction timeout',
  },
  ALREADY_ANSWERED: {
    number: 1600,
    state: '40000',
    text: 'another request with the same idempotency key has committed first',
  },
  UNKNOWN_TRANSACTION: {
    number: 1601,
    state: '25P01',
    text: 'this node has no such transaction; it has timed out or ended, or it belongs to another node',
    hint: 'start the transaction again, and send all its requests to one node',
  },
  TRANSACTION_BUSY: {
    number: 1602,
    state: '55006',
    text: 'another request of this transaction is still running',
  },
  TRANSACTION_BOUNDS: {
    number: 1603,
    state: '25000',
    text: 'an interactive transaction must start with BEGIN, and nothing may follow its COMMIT or ROLLBACK',
  },
  FAILED_AT_COMMIT: {
    number: 1604,
    state: '25P02',
    text: 'the transaction was rolled back, because one of its statements had failed',
    hint: 'to continue after an error, roll back to a savepoint',
  },
  TRANSACTION_TERMINATED: { number: 1605, state: '57P01', text: 'the transaction was ended {0}' },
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
  CROSS_GROUP: {
    number: 2050,
    state: '0A000',
    text: '{0} is in a shard, and cannot be combined here with {1}, which belongs to the meta group; {2}',
  },
  LOCKS_ENDED: {
    number: 2051,
    state: '40001',
    text: 'could not serialize access because the transaction has lost its locks in a shard',
    hint: 'a schema change ends the transactions that have locked its table; roll back and run the transaction again',
  },
} as const satisfies SqlErrorSpecs
