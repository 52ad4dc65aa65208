/** SQL errors about times, strings and regular expressions in the `postgres` dialect: numbers 900 to 949. */

import type { SqlErrorSpecs } from './error-spec.ts'

export const scalarErrors = {
  INVALID_TIME_TEXT: { number: 900, state: '22007', text: 'invalid input syntax for type {0}: "{1}"' },
  TIME_OUT_OF_RANGE: { number: 901, state: '22008', text: '{0}' },
  ZONE_OFFSET_OUT_OF_RANGE: {
    number: 902,
    state: '22009',
    text: 'time zone displacement out of range: "{0}"',
  },
  UNKNOWN_TIME_ZONE: { number: 903, state: '22023', text: 'time zone "{0}" not recognized' },
  INTERVAL_FIELD_OUT_OF_RANGE: {
    number: 904,
    state: '22015',
    text: 'interval field value out of range: "{0}"',
  },
  TIME_UNIT_NOT_SUPPORTED: { number: 905, state: '0A000', text: 'unit "{0}" not supported for type {1}' },
  INVALID_TIME_FORMAT: { number: 906, state: '22007', text: '{0}' },
  INVALID_NUMBER_FORMAT: { number: 907, state: '42601', text: '{0}' },
  INVALID_REGEX: { number: 910, state: '2201B', text: 'invalid regular expression: {0}' },
  REGEX_TOO_SLOW: {
    number: 911,
    state: '54000',
    text: 'matching the regular expression needs more than {0} steps (limit sqlCallSteps)',
    hint: 'shorten the pattern or the string',
  },
  INVALID_ESCAPE_STRING: { number: 912, state: '22025', text: 'invalid escape string' },
  TOO_MANY_SEPARATORS: {
    number: 913,
    state: '2200C',
    text: 'SQL regular expression may not contain more than two escape-double-quote separators',
  },
  INVALID_UTF8: { number: 920, state: '22021', text: 'invalid byte sequence for encoding "UTF8"{0}' },
  BYTE_INDEX_OUT_OF_RANGE: { number: 921, state: '2202E', text: 'index {0} out of valid range, 0..{1}' },
  NULL_IDENTIFIER: {
    number: 922,
    state: '22004',
    text: 'null values cannot be formatted as an SQL identifier',
  },
  INVALID_CHARACTER_CODE: { number: 923, state: '54000', text: '{0}' },
  UNTRANSLATABLE_CHARACTER: {
    number: 924,
    state: '22P05',
    text: 'character "{0}" has no equivalent in encoding "{1}"',
  },
} as const satisfies SqlErrorSpecs
