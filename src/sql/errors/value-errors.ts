/** SQL errors about values and types: numbers 100 to 199. */

import type { SqlErrorSpecs } from './error-spec.ts'

export const valueErrors = {
  INVALID_TEXT: { number: 100, state: '22P02', text: 'invalid input syntax for type {0}: "{1}"' },
  OUT_OF_RANGE: { number: 101, state: '22003', text: '{0} out of range' },
  DIVISION_BY_ZERO: { number: 102, state: '22012', text: 'division by zero' },
  DECIMAL_OVERFLOW: {
    number: 103,
    state: '22003',
    text: 'numeric field overflow',
    hint: 'DECIMAL({0}, {1}) allows at most {2} digits before the decimal point',
  },
  DATE_OUT_OF_RANGE: { number: 104, state: '22008', text: 'date/time field value out of range: "{0}"' },
  CANNOT_CAST: { number: 105, state: '42846', text: 'cannot cast type {0} to {1}' },
  WRONG_DIMENSIONS: { number: 106, state: '22000', text: 'expected {0} dimensions, not {1}' },
  HAS_FRACTION: {
    number: 108,
    state: '22003',
    text: '{0} has a fractional part, but {1} is an integer type',
    hint: 'use CAST(… AS {1}) to round it',
  },
  JSON_TOO_DEEP: {
    number: 109,
    state: '54001',
    text: 'JSON is nested more than {0} levels deep (limit sqlJsonDepth)',
  },
  KEY_TOO_LONG: {
    number: 107,
    state: '54000',
    text: 'the key is {0} bytes long; the maximum is {1} (limit sqlKeyBytes)',
  },
} as const satisfies SqlErrorSpecs
