/** SQL errors about binary values and PostgreSQL's catalogs: numbers 1200 to 1249. */

import type { SqlErrorSpecs } from './error-spec.ts'

export const catalogErrors = {
  INVALID_BINARY: { number: 1200, state: '22P03', text: 'incorrect binary data format for type {0}' },
  WRONG_ELEMENT_TYPE: {
    number: 1202,
    state: '42804',
    text: 'binary data has array element type {0} instead of expected {1}',
  },
} as const satisfies SqlErrorSpecs
