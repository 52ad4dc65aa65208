/** SQL errors about transaction blocks, savepoints, cursors and notifications: numbers 1450 to 1499. */

import type { SqlErrorSpecs } from './error-spec.ts'

export const connectionErrors = {
  BLOCK_REQUIRED: { number: 1450, state: '25P01', text: '{0} can only be used in transaction blocks' },
  UNKNOWN_SAVEPOINT: { number: 1451, state: '3B001', text: 'savepoint "{0}" does not exist' },
  TRANSACTION_MODE_FIXED: { number: 1452, state: '25001', text: '{0}' },
  CONNECTION_LIMIT: { number: 1453, state: '54000', text: 'a connection may have at most {0} (limit {1})' },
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
  IDLE_SESSION: { number: 1456, state: '57P05', text: 'terminating connection due to idle-session timeout' },
  UNKNOWN_CURSOR: { number: 1457, state: '34000', text: 'cursor "{0}" does not exist' },
  CURSOR_FORWARD_ONLY: { number: 1458, state: '55000', text: 'cursor can only scan forward' },
  EXECUTE_ARGUMENTS: {
    number: 1459,
    state: '42601',
    text: 'wrong number of parameters for prepared statement "{0}"',
    fields: { detail: 'Expected {1} parameters but got {2}.' },
  },
  INVALID_NOTIFICATION: { number: 1460, state: '22023', text: '{0}' },
  NOTIFICATIONS_TOO_LARGE: {
    number: 1461,
    state: '54000',
    text: 'the notifications of a transaction may total at most {0} bytes (limit sqlNotifyBytes)',
  },
} as const satisfies SqlErrorSpecs
