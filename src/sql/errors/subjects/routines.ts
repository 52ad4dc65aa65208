/** SQL errors about PL/pgSQL. */

import type { SqlErrorSpecs } from '../error-spec.ts'

export const routineErrors = {
  ROUTINE_SYNTAX: { number: 1550, state: '42601', text: '{0}' },
  RAISED: { number: 2000, state: 'P0001', text: '{0}', hint: '{1}' },
  STATEMENTS_TOO_DEEP: {
    number: 2001,
    state: '54001',
    text: 'statements are nested more than {0} levels deep (limit sqlStatementDepth)',
  },
  NOT_VOLATILE: { number: 2180, state: '0A000', text: '{0} is not allowed in a non-volatile function' },
  WRITE_NEEDS_KEY: {
    number: 2181,
    state: '25006',
    text: 'a function cannot write in a query that was sent without an idempotency key',
    hint: 'send the request with an Idempotency-Key header, or between BEGIN and COMMIT',
  },
  TRANSACTION_TERMINATION: { number: 2182, state: '2D000', text: '{0}', hint: '{1}' },
  TABLE_IN_USE: {
    number: 2183,
    state: '55006',
    text: 'cannot change table "{0}" because it is being used by active queries in this session',
  },
  CANNOT_RESTART: {
    number: 2184,
    state: '40001',
    text: 'the statement has to start again, but one of its functions has released an advisory lock',
  },
  NO_DATA_FOUND: { number: 1551, state: 'P0002', text: 'query returned no rows', fields: { detail: '{0}' } },
  SEVERAL_ROWS_FOUND: {
    number: 1552,
    state: 'P0003',
    text: 'query returned more than one row',
    fields: { detail: '{0}' },
  },
  SEVERAL_VALUES: { number: 1553, state: '21000', text: 'query returned more than one row' },
  UNKNOWN_CONDITION: { number: 2100, state: '42704', text: 'unrecognized exception condition "{0}"' },
  UNKNOWN_VARIABLE: { number: 2101, state: '42704', text: 'variable "{0}" does not exist' },
  UNKNOWN_ROW_SOURCE: { number: 2102, state: '42P01', text: 'relation "{0}" does not exist' },
  VARIABLE_NEEDS_DEFAULT: {
    number: 2103,
    state: '22004',
    text: 'variable "{0}" must have a default value, since it is declared NOT NULL',
  },
  VARIABLE_NOT_NULL: {
    number: 2104,
    state: '22004',
    text: 'null value cannot be assigned to variable "{0}" declared NOT NULL',
  },
  INVALID_PROGRAM: { number: 2105, state: '42P13', text: '{0}' },
  RETURNED_STRUCTURE: { number: 2106, state: '42804', text: '{0}', fields: { detail: '{1}' } },
  NO_RETURN: { number: 2107, state: '2F005', text: 'control reached end of {0} without RETURN' },
  CASE_NOT_FOUND: {
    number: 2108,
    state: '20000',
    text: 'case not found',
    hint: 'CASE statement is missing ELSE part.',
  },
  LOOP_STEP: { number: 2109, state: '22023', text: 'BY value of FOR loop must be greater than zero' },
  NULL_IN_ROUTINE: { number: 1554, state: '22004', text: '{0} cannot be null' },
  UNASSIGNED_RECORD: { number: 1555, state: '55000', text: 'record "{0}" is not assigned yet' },
  UNKNOWN_RECORD_FIELD: { number: 1556, state: '42703', text: 'record "{0}" has no field "{1}"' },
  CONSTANT_ASSIGNED: { number: 1557, state: '22005', text: 'variable "{0}" is declared CONSTANT' },
  OUTSIDE_HANDLER: { number: 1558, state: '0Z002', text: '{0} cannot be used outside an exception handler' },
  FUNCTION_EXISTS: {
    number: 1559,
    state: '42723',
    text: 'function "{0}" already exists with same argument types',
  },
  ROUTINE_TYPE: { number: 1561, state: '42804', text: '{0}' },
} as const satisfies SqlErrorSpecs
