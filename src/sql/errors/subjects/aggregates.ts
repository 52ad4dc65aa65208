/** SQL errors about aggregates, grouping and window functions. */

import type { SqlErrorSpecs } from '../error-spec.ts'

export const aggregateErrors = {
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
  INVALID_NTILE: { number: 269, state: '22014', text: 'argument of ntile must be greater than zero' },
  INVALID_NTH_VALUE: { number: 270, state: '22016', text: 'argument of nth_value must be greater than zero' },
  FRAME_OFFSET_TYPE: {
    number: 271,
    state: '42804',
    text: 'argument of {0} must be type bigint, not type {1}',
  },
  INVALID_RANGE_OFFSET: {
    number: 272,
    state: '22013',
    text: 'invalid preceding or following size in window function',
  },
  UNGROUPED_COLUMN: {
    number: 515,
    state: '42803',
    text: 'column "{0}" must appear in the GROUP BY clause or be used in an aggregate function',
  },
  NOT_WITHIN_GROUP: {
    number: 522,
    state: '42809',
    text: '{0} is not an ordered-set aggregate, so it cannot have WITHIN GROUP',
  },
  SHARE_OF_ROW: {
    number: 523,
    state: '42803',
    text: 'the fraction argument of {0} must be the same for all rows',
  },
  TOO_MANY_GROUPING_SETS: {
    number: 596,
    state: '54001',
    text: 'more than {0} grouping sets (limit sqlGroupingSets)',
  },
  CUBE_TOO_LARGE: { number: 597, state: '54011', text: 'CUBE is limited to {0} elements' },
  GROUPING_ARGUMENT: {
    number: 598,
    state: '42803',
    text: 'arguments to GROUPING must be grouping expressions of the associated query level',
  },
  GROUPING_TOO_WIDE: { number: 599, state: '54023', text: 'GROUPING is limited to {0} arguments' },
} as const satisfies SqlErrorSpecs
