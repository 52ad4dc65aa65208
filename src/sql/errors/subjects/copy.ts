/** SQL errors about COPY. */

import type { SqlErrorSpecs } from '../error-spec.ts'

export const copyErrors = {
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
} as const satisfies SqlErrorSpecs
