/** SQL errors about locking clauses, and about writes that are part of a query: numbers 1350 to 1399. */

import type { SqlErrorSpecs } from './error-spec.ts'

export const lockingErrors = {
  LOCKING_CONFLICTS: { number: 1350, state: '0A000', text: '{0} is not allowed with {1}' },
  LOCKED_SOURCE: { number: 1351, state: '0A000', text: '{0} cannot be applied to {1}' },
  LOCKED_UNKNOWN: {
    number: 1352,
    state: '42P01',
    text: 'relation "{0}" in {1} clause not found in FROM clause',
  },
  NESTED_WRITE: {
    number: 1353,
    state: '0A000',
    text: 'WITH clause containing a data-modifying statement must be at the top level',
  },
  NO_RETURNING: { number: 1354, state: '0A000', text: 'WITH query "{0}" does not have a RETURNING clause' },
  FIELD_COUNT: { number: 1355, state: '42601', text: 'number of columns does not match number of values' },
  NO_WRITE_PLAN: {
    number: 1356,
    state: '0A000',
    text: 'this {0} needs a write set, which a transaction that runs as one command does not have',
    hint: 'send the statement by itself',
  },
  MISPLACED_INTO: { number: 1357, state: '42601', text: 'SELECT ... INTO is not allowed here' },
  TOO_MANY_NAMES: { number: 1358, state: '42601', text: 'too many column names were specified' },
} as const satisfies SqlErrorSpecs
