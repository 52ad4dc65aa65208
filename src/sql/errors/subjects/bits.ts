/** SQL errors about bit strings. */

import type { SqlErrorSpecs } from '../error-spec.ts'

export const bitErrors = {
  INVALID_BIT_DIGIT: { number: 3120, state: '22P02', text: '"{0}" is not a valid {1} digit' },
  WRONG_BIT_LENGTH: {
    number: 3121,
    state: '22026',
    text: 'bit string length {0} does not match type bit({1})',
  },
  BITS_TOO_LONG: { number: 3122, state: '22001', text: 'bit string too long for type bit varying({0})' },
  DIFFERENT_BIT_LENGTHS: { number: 3123, state: '22026', text: 'cannot {0} bit strings of different sizes' },
  BIT_INDEX_OUT_OF_RANGE: { number: 3124, state: '2202E', text: 'bit index {0} out of valid range (0..{1})' },
  TOO_MANY_BITS: {
    number: 3125,
    state: '54000',
    text: 'a bit string may have at most {0} bits (limit sqlBits)',
  },
} as const satisfies SqlErrorSpecs
