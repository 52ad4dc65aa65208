/** SQL errors about strings, bytes, patterns and regular expressions. */

import type { SqlErrorSpecs } from '../error-spec.ts'

export const stringErrors = {
  PATTERN_ENDS_IN_ESCAPE: {
    number: 210,
    state: '22025',
    text: 'LIKE pattern must not end with escape character',
  },
  INVALID_ESCAPE: { number: 211, state: '22019', text: 'invalid escape string: "{0}"' },
  PATTERN_TOO_SLOW: {
    number: 212,
    state: '54000',
    text: 'the LIKE pattern is too complex: it needs more than {0} comparisons per character',
    hint: 'shorten the parts of the pattern between % signs',
  },
  TEXT_TOO_LONG: {
    number: 213,
    state: '54000',
    text: 'the string would be longer than {0} characters (limit sqlTextLength)',
  },
  NEGATIVE_LENGTH: { number: 214, state: '22011', text: 'negative substring length not allowed' },
  TEXT_TOO_LONG_FOR: {
    number: 222,
    state: '54000',
    text: '{0} accepts strings of at most {1} characters, but got {2} (limit sqlCallSteps)',
  },
  LITERAL_TOO_LONG: {
    number: 5890,
    state: '54000',
    text: 'a literal of type {0} may have {1} characters, but has {2} (limit sqlSlowLiteralLength); pass it as a parameter',
  },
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
