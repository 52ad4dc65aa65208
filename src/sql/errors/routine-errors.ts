/** SQL errors of PL/pgSQL and COPY: numbers 1550 to 1599, and 1690 to 1709. */

import type { SqlErrorSpecs } from './error-spec.ts'

export const routineErrors = {
  ROUTINE_SYNTAX: { number: 1550, state: '42601', text: '{0}' },
  NO_DATA_FOUND: { number: 1551, state: 'P0002', text: 'query returned no rows' },
  SEVERAL_ROWS_FOUND: { number: 1552, state: 'P0003', text: 'query returned more than one row' },
  SEVERAL_VALUES: { number: 1553, state: '21000', text: 'query returned more than one row' },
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
  COPY_FORMAT: { number: 1570, state: '22P04', text: '{0}', hint: '{1}' },
  COPY_OPTION_VALUE: { number: 1571, state: '22023', text: '{0}' },
  COPY_OPTION_USE: { number: 1572, state: '0A000', text: '{0}' },
  COPY_COLUMN: { number: 1573, state: '42P10', text: '{0}' },
  COPY_FAILED: { number: 1574, state: '57014', text: 'COPY from stdin failed: {0}' },
  COPY_TOO_LARGE: {
    number: 1575,
    state: '54000',
    text: 'the input of COPY has more than {0} {1} (limit {2})',
    hint: "outside a transaction, SET wide_statements = 'batches' commits any number of rows in parts",
  },
  VALUE_TOO_LONG_TO_PARSE: {
    number: 1690,
    state: '54000',
    text: 'a value in the input of COPY has more than {0} bytes (limit postgresParsedLength)',
  },
  INSERTED_IN_PART: {
    number: 1691,
    state: '57014',
    text: '{0} row(s) were inserted and committed in {1} batch(es) before this error: {2}',
    hint: 'the batches ran in the order of the input',
  },
} as const satisfies SqlErrorSpecs
