/** SQL errors about names, types and functions in expressions: numbers 200 to 299. */

import type { SqlErrorSpecs } from './error-spec.ts'

export const expressionErrors = {
  UNKNOWN_COLUMN: { number: 200, state: '42703', text: 'column "{0}" does not exist', hint: '{1}' },
  UNKNOWN_FUNCTION: { number: 201, state: '42883', text: 'function {0} does not exist', hint: '{1}' },
  NO_OPERATOR: {
    number: 202,
    state: '42883',
    text: 'operator does not exist: {0}',
    hint: 'use CAST(… AS type) to give both sides the same type',
  },
  TYPES_DIFFER: { number: 203, state: '42804', text: '{0} types {1} cannot be matched' },
  NOT_A_CONDITION: {
    number: 204,
    state: '42804',
    text: 'argument of {0} must be type boolean, not type {1}',
  },
  NO_AGGREGATE_HERE: {
    number: 205,
    state: '42803',
    text: 'aggregate function {0} is not allowed here',
    hint: 'use HAVING to filter by an aggregate; aggregates cannot be nested',
  },
  NOT_AN_AGGREGATE: {
    number: 206,
    state: '42809',
    text: '{0} specified, but {1} is not an aggregate function',
  },
  ROWS_DIFFER: { number: 207, state: '42601', text: 'unequal number of entries in row expressions' },
  EXPRESSION_TOO_LARGE: {
    number: 208,
    state: '54001',
    text: 'expanding the expression copies more than {0} subexpressions (limit sqlExpressionCopies)',
  },
  NEEDS_EMBEDDING: {
    number: 209,
    state: '42804',
    text: '{0} requires arguments of type EMBEDDING',
    hint: "for example, CAST('[0.1, 0.2]' AS EMBEDDING(2))",
  },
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
  INVALID_ARGUMENT: { number: 215, state: '22023', text: '{0}' },
  UNKNOWN_TIME_UNIT: { number: 216, state: '22023', text: 'unit "{0}" not recognized for type {1}' },
  NO_LOGARITHM: { number: 217, state: '2201E', text: 'cannot take logarithm of {0}' },
  NO_POWER: { number: 218, state: '2201F', text: '{0}' },
  JSON_TOO_LARGE: {
    number: 219,
    state: '54000',
    text: 'the JSON comparison needs more than {0} steps (limit sqlJsonSteps)',
  },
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
  TEXT_TOO_LONG_FOR: {
    number: 222,
    state: '54000',
    text: '{0} accepts strings of at most {1} characters, but got {2} (limit sqlCallSteps)',
  },
  ARRAY_IN_LIST: {
    number: 223,
    state: '42804',
    text: 'an array or object cannot be one item of a list of {0} values: use sql.list(), or = ANY($1) with a flat array',
  },
  ORDER_BY_PARAMETER: {
    number: 224,
    state: '42601',
    text: 'ORDER BY a parameter would not sort, because it is a value and not a column name',
    hint: 'in the TypeScript client, use sql.identifier()',
  },
  ARRAY_AS_PATTERN: {
    number: 225,
    state: '42804',
    text: 'an array cannot be the pattern of {0}',
    hint: 'write one condition for each pattern',
  },
  NO_WINDOW_HERE: {
    number: 260,
    state: '42P20',
    text: 'window function {0} is not allowed here',
    hint: 'window functions cannot be nested, and belong in the select list or ORDER BY; to filter by one, use a subquery',
  },
  WINDOW_IN_AGGREGATE: {
    number: 261,
    state: '42803',
    text: 'aggregate function calls cannot contain window function calls',
  },
  NEEDS_OVER: { number: 262, state: '42809', text: 'window function {0} requires an OVER clause' },
  NOT_A_WINDOW_FUNCTION: {
    number: 263,
    state: '42809',
    text: 'OVER specified, but {0} is not a window function nor an aggregate function',
  },
  UNKNOWN_WINDOW: { number: 264, state: '42704', text: 'window "{0}" does not exist' },
  INVALID_WINDOW: { number: 265, state: '42P20', text: '{0}' },
  FRAME_OFFSET_OF_ROW: { number: 266, state: '42P10', text: 'argument of {0} must not contain variables' },
  NULL_FRAME_OFFSET: { number: 267, state: '22004', text: 'frame {0} offset must not be null' },
  NEGATIVE_FRAME_OFFSET: { number: 268, state: '22013', text: 'frame {0} offset must not be negative' },
  INVALID_RANGE_OFFSET: {
    number: 272,
    state: '22013',
    text: 'invalid preceding or following size in window function',
  },
  INVALID_NTILE: { number: 269, state: '22014', text: 'argument of ntile must be greater than zero' },
  INVALID_NTH_VALUE: { number: 270, state: '22016', text: 'argument of nth_value must be greater than zero' },
  FRAME_OFFSET_TYPE: {
    number: 271,
    state: '42804',
    text: 'argument of {0} must be type bigint, not type {1}',
  },
} as const satisfies SqlErrorSpecs
