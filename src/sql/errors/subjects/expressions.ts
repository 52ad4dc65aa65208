/** SQL errors about the columns, operators and function calls in expressions. */

import type { SqlErrorSpecs } from '../error-spec.ts'

export const expressionErrors = {
  UNKNOWN_COLUMN: { number: 200, state: '42703', text: 'column "{0}" does not exist', hint: '{1}' },
  UNKNOWN_FUNCTION: { number: 201, state: '42883', text: 'function {0} does not exist', hint: '{1}' },
  NO_OPERATOR: {
    number: 202,
    state: '42883',
    text: 'operator does not exist: {0}',
    hint: 'use CAST(… AS type) to give both sides the same type',
  },
  NOT_A_CONDITION: {
    number: 204,
    state: '42804',
    text: 'argument of {0} must be type boolean, not type {1}',
  },
  ROWS_DIFFER: { number: 207, state: '42601', text: 'unequal number of entries in row expressions' },
  EXPRESSION_TOO_LARGE: {
    number: 208,
    state: '54001',
    text: 'expanding the expression copies more than {0} subexpressions (limit sqlExpressionCopies)',
  },
  INVALID_ARGUMENT: { number: 215, state: '22023', text: '{0}' },
  PROGRAM_TOO_LARGE: {
    number: 220,
    state: '54001',
    text: 'the expression has more than {0} subexpressions or is nested too deeply',
  },
  LIST_TOO_LONG: {
    number: 221,
    state: '54000',
    text: 'the lists have more than {0} values (limit sqlParameters)',
  },
  AMBIGUOUS_CALL: {
    number: 805,
    state: '42725',
    text: '{0} is not unique',
    hint: 'add explicit type casts to choose among the candidates',
  },
  UNKNOWN_POLYMORPHIC_TYPE: {
    number: 806,
    state: '42804',
    text: 'could not determine polymorphic type because input has type unknown',
  },
  UNKNOWN_QUALIFIED_FUNCTION: { number: 967, state: '42883', text: 'function {0} does not exist' },
} as const satisfies SqlErrorSpecs
