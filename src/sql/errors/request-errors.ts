/** SQL errors about the transactions of HTTP requests: numbers 1600 to 1629. */

import type { SqlErrorSpecs } from './error-spec.ts'

export const requestErrors = {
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
} as const satisfies SqlErrorSpecs
