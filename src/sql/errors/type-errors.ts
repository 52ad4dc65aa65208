/** SQL errors about PostgreSQL's types, casts and numbers: numbers 800 to 849, and 1920 to 1949. */

import type { SqlErrorSpecs } from './error-spec.ts'

export const typeErrors = {
  INPUT_OUT_OF_RANGE: { number: 800, state: '22003', text: 'value "{1}" is out of range for type {0}' },
  FLOAT_OUT_OF_RANGE: { number: 801, state: '22003', text: 'value out of range: {0}' },
  NUMERIC_TOO_LONG: {
    number: 802,
    state: '22003',
    text: 'value overflows numeric format',
    hint: 'a numeric has at most {0} digits; use round() to shorten intermediate results',
  },
  TOO_LONG_FOR_TYPE: { number: 803, state: '22001', text: 'value too long for type {0}' },
  UNKNOWN_LABEL: { number: 804, state: '22P02', text: 'invalid input value for enum {0}: "{1}"' },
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
  CANNOT_ASSIGN: {
    number: 807,
    state: '42804',
    text: 'a value of type {1} is expected, but the expression is of type {0}',
    hint: 'rewrite or cast the expression',
  },
  MODIFIER_NOT_ALLOWED: { number: 808, state: '42601', text: 'type modifier is not allowed for type "{0}"' },
  NO_COMPARISON: { number: 809, state: '42883', text: 'could not identify {0} operator for type {1}' },
  RESULT_OUT_OF_RANGE: { number: 810, state: '22003', text: '{0} is out of range' },
  INVALID_BUCKETS: { number: 811, state: '2201G', text: '{0}' },
  NULL_THRESHOLD: { number: 813, state: '22004', text: 'thresholds array must not contain NULLs' },
  CANNOT_CONVERT: { number: 812, state: '42846', text: '{0} could not convert type {1} to {2}' },
  ENCODING_TOO_LARGE: {
    number: 830,
    state: '54000',
    text: 'the statement or transaction is too large: its encoding, with enum labels, exceeds {0} bytes',
    hint: 'each use of an enum value repeats all labels of its type; use fewer, or = ANY with an array',
  },
  // Vectors, with pgvector's texts.
  EMPTY_VECTOR: { number: 1920, state: '22000', text: 'vector must have at least 1 dimension' },
  VECTOR_TOO_LONG: { number: 1921, state: '54000', text: 'vector cannot have more than {0} dimensions' },
  VECTOR_NOT_FINITE: { number: 1922, state: '22000', text: '{0} not allowed in vector' },
  VECTOR_OUT_OF_RANGE: { number: 1923, state: '22003', text: '"{0}" is out of range for type vector' },
  UNEXPECTED_DIMENSIONS: { number: 1924, state: '22000', text: 'expected {0} dimensions, not {1}' },
  DIFFERENT_DIMENSIONS: { number: 1925, state: '22000', text: 'different vector dimensions {0} and {1}' },
  NULL_IN_VECTOR: { number: 1926, state: '22004', text: 'array must not contain nulls' },
  UNUSED_NOT_ZERO: { number: 1927, state: '22000', text: 'expected unused to be 0, not {0}' },
  NOT_AN_EMBEDDING: {
    number: 1928,
    state: '42804',
    text: "column '{0}' has type {1}, but {2} requires an EMBEDDING column",
  },
} as const satisfies SqlErrorSpecs
