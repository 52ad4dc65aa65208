/** SQL errors about sessions, their settings and their prepared statements: numbers 1050 to 1099. */

import type { SqlErrorSpecs } from './error-spec.ts'

export const sessionErrors = {
  UNKNOWN_SETTING: { number: 1050, state: '42704', text: 'unrecognized configuration parameter "{0}"' },
  INVALID_SETTING: {
    number: 1051,
    state: '22023',
    text: 'invalid value for parameter "{0}": "{1}"',
    hint: '{2}',
  },
  FIXED_SETTING: { number: 1052, state: '55P02', text: 'parameter "{0}" cannot be changed' },
  SETTING_TAKES_ONE: { number: 1053, state: '22023', text: 'SET {0} takes only one argument' },
  SETTINGS_TOO_LARGE: {
    number: 1054,
    state: '54000',
    text: 'the settings of a session may total at most {0} characters (limit sqlSettingsLength)',
  },
  READ_ONLY: { number: 1055, state: '25006', text: 'cannot execute {0} in a read-only transaction' },
  CANCELED: { number: 1056, state: '57014', text: 'canceling statement due to user request' },
  TRANSACTION_FAILED: {
    number: 1057,
    state: '25P02',
    text: 'current transaction is aborted, commands ignored until end of transaction block',
  },
  RESULT_TYPE_CHANGED: { number: 1058, state: '0A000', text: 'cached plan must not change result type' },
  PREPARED_EXISTS: { number: 1059, state: '42P05', text: 'prepared statement "{0}" already exists' },
  PREPARED_NOT_FOUND: { number: 1060, state: '26000', text: 'prepared statement "{0}" does not exist' },
  PREPARED_SEVERAL: {
    number: 1061,
    state: '42601',
    text: 'cannot insert multiple commands into a prepared statement',
  },
  PREPARED_TOO_LARGE: {
    number: 1062,
    state: '53200',
    text: 'the prepared statements of this {0} need more than {1} bytes of memory (limit {2})',
    hint: 'close the statements that are no longer needed, or use DEALLOCATE ALL',
  },
  UNKNOWN_TYPE_OID: { number: 1063, state: '42704', text: 'type with OID {0} does not exist' },
  NO_PARAMETER: { number: 1064, state: '42P02', text: 'there is no parameter {0}' },
  PRIVILEGES_CHANGED: {
    number: 1065,
    state: '42501',
    text: 'the privileges of the account changed while the query was running',
  },
  SNAPSHOT_TOO_OLD: {
    number: 1066,
    state: '72000',
    text: 'snapshot too old',
    hint: 'a query that waits for its client is ended when others need the room; retry it, or read its rows faster',
  },
  BLOCK_FORBIDDEN: { number: 1067, state: '25001', text: '{0} cannot run inside a transaction block' },
  SETTING_NEEDS_NAME: { number: 1068, state: '22004', text: 'SET requires parameter name' },
} as const satisfies SqlErrorSpecs
