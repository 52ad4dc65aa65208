/** SQL errors about locks and locking clauses. */

import type { SqlErrorSpecs } from '../error-spec.ts'

export const lockErrors = {
  LOCK_TIMEOUT: { number: 1270, state: '55P03', text: 'canceling statement due to lock timeout' },
  LOCK_BUSY: { number: 1271, state: '55P03', text: 'could not obtain lock on {0}' },
  DEADLOCK: {
    number: 1272,
    state: '40P01',
    text: 'deadlock detected',
    hint: 'retry the transaction, and take locks in the same order everywhere',
    fields: { detail: '{0}' },
  },
  TOO_MANY_LOCKS: {
    number: 1273,
    state: '53200',
    text: 'too many locks: {0}',
    hint: 'use smaller transactions, or end the sessions that pg_locks shows',
  },
  LOCKS_LOST: {
    number: 1274,
    state: '57P01',
    text: 'the locks of this session were released because its node lost contact with the cluster',
  },
  TOO_MANY_ADVISORY_CALLS: {
    number: 1275,
    state: '54000',
    text: 'a statement may call advisory lock functions at most {0} times',
  },
  /** Only the stored answers of older versions have it. */
  ADVISORY_LOCKS_CONTENDED: {
    number: 1276,
    state: '55P03',
    text: 'other sessions took or released the advisory locks of this statement in each of {0} attempts',
  },
  NOT_LOCKABLE: { number: 1277, state: '42809', text: 'cannot lock relation "{0}"' },
  LOCKING_CONFLICTS: { number: 1350, state: '0A000', text: '{0} is not allowed with {1}' },
  LOCKED_SOURCE: { number: 1351, state: '0A000', text: '{0} cannot be applied to {1}' },
  LOCKED_UNKNOWN: {
    number: 1352,
    state: '42P01',
    text: 'relation "{0}" in {1} clause not found in FROM clause',
  },
} as const satisfies SqlErrorSpecs
