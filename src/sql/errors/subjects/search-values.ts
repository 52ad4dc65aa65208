/** SQL errors about the values tsvector and tsquery. */

import type { SqlErrorSpecs } from '../error-spec.ts'

export const searchValueErrors = {
  SEARCH_SYNTAX: { number: 3100, state: '42601', text: '{0}: "{1}"' },
  LEXEME_TOO_LONG: { number: 3101, state: '54000', text: 'word is too long ({0} bytes, max {1} bytes)' },
  SEARCH_VALUE_TOO_LONG: {
    number: 3102,
    state: '54000',
    text: 'string is too long for {0} ({1} bytes, max {2} bytes)',
  },
  TSQUERY_TOO_COMPLEX: {
    number: 3103,
    state: '54001',
    text: 'the tsquery has more than {0} (limit {1})',
    hint: 'search for fewer words',
  },
  NULL_IN_SEARCH_ARRAY: { number: 3104, state: '22004', text: '{0} array may not contain nulls' },
  EMPTY_LEXEME: { number: 3105, state: '2200F', text: 'lexeme array may not contain empty strings' },
} as const satisfies SqlErrorSpecs
