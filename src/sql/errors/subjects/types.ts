/** SQL errors about type names, casts and the input of values. */

import type { SqlErrorSpecs } from '../error-spec.ts'

export const typeErrors = {
  INVALID_TEXT: { number: 100, state: '22P02', text: 'invalid input syntax for type {0}: "{1}"' },
  CANNOT_CAST: { number: 105, state: '42846', text: 'cannot cast type {0} to {1}' },
  MILLISECONDS_AS_TIMESTAMP: {
    number: 7152,
    state: '22008',
    text: 'a number that looks like milliseconds would be a timestamp in 1970, which counts microseconds: pass new Date(number)',
  },
  TYPES_DIFFER: { number: 203, state: '42804', text: '{0} types {1} cannot be matched' },
  TYPE_NOT_FOUND: { number: 302, state: '42704', text: 'type "{0}" does not exist' },
  CANNOT_CAST_RECORD: {
    number: 3600,
    state: '42846',
    text: 'cannot cast type record to {0}',
    fields: { detail: '{1}' },
  },
  INVALID_TYPE_DEFINITION: { number: 3603, state: '42P16', text: '{0}' },
  INVALID_BASE_TYPE: { number: 3604, state: '42804', text: '"{0}" is not a valid base type for a domain' },
  COLUMN_FAILS_DOMAIN: {
    number: 3605,
    state: '23514',
    text: 'column "{0}" of table "{1}" contains values that violate the new constraint',
  },
  DOMAIN_NOT_NULL: { number: 3601, state: '23502', text: 'domain {0} does not allow null values' },
  DOMAIN_CHECK: {
    number: 3602,
    state: '23514',
    text: 'value for domain {0} violates check constraint "{1}"',
    fields: { constraint: '{1}' },
  },
  INVALID_TYPE_PARAMETER: { number: 303, state: '22023', text: '{0} {1} is not between {2} and {3}' },
  VALUE_TOO_LONG: {
    number: 424,
    state: '22001',
    text: "value too long for column '{0}': the maximum is {1} characters, but {2} were given",
  },
  TOO_LONG_FOR_TYPE: { number: 803, state: '22001', text: 'value too long for type {0}' },
  UNKNOWN_LABEL: { number: 804, state: '22P02', text: 'invalid input value for enum {0}: "{1}"' },
  CANNOT_ASSIGN: {
    number: 807,
    state: '42804',
    text: 'a value of type {1} is expected, but the expression is of type {0}',
    hint: 'rewrite or cast the expression',
  },
  MODIFIER_NOT_ALLOWED: { number: 808, state: '42601', text: 'type modifier is not allowed for type "{0}"' },
  NO_COMPARISON: { number: 809, state: '42883', text: 'could not identify {0} operator for type {1}' },
  CANNOT_CONVERT: { number: 812, state: '42846', text: '{0} could not convert type {1} to {2}' },
  ENCODING_TOO_LARGE: {
    number: 830,
    state: '54000',
    text: 'the statement or transaction is too large: its encoding, with enum labels, exceeds {0} bytes',
    hint: 'each use of an enum value repeats all labels of its type; use fewer, or = ANY with an array',
  },
  NOT_COMPARABLE: {
    number: 861,
    state: '42883',
    text: 'could not identify an equality operator for type {0}',
    hint: 'cast it to jsonb',
  },
  INVALID_LABEL: {
    number: 1020,
    state: '42602',
    text: 'invalid enum label "{0}"',
    fields: { detail: 'Labels must be 63 bytes or less.' },
  },
  NO_ROOM_FOR_LABEL: {
    number: 1021,
    state: '54000',
    text: 'too many labels have been inserted at this position of enum "{0}"',
    hint: 'add the label at another position, or create a new type',
  },
  DUPLICATE_LABEL: { number: 1026, state: '23505', text: 'enum label "{0}" is listed more than once' },
  INVALID_BINARY: { number: 1200, state: '22P03', text: 'incorrect binary data format for type {0}' },
  WRONG_ELEMENT_TYPE: {
    number: 1202,
    state: '42804',
    text: 'binary data has array element type {0} instead of expected {1}',
  },
  VALUE_TOO_LONG_TO_PARSE: {
    number: 1690,
    state: '54000',
    text: 'a value in the input of COPY has more than {0} bytes (limit postgresParsedLength)',
  },
} as const satisfies SqlErrorSpecs
