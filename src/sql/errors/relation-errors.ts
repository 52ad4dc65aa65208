/** SQL errors about joins, subqueries, WITH, sets of rows and grouping sets: numbers 579 to 599. */

import type { SqlErrorSpecs } from './error-spec.ts'

export const relationErrors = {
  DUPLICATE_ALIAS: {
    number: 580,
    state: '42712',
    text: 'table name "{0}" specified more than once',
    hint: 'give each use of the table its own alias',
  },
  DUPLICATE_WITH: { number: 581, state: '42712', text: 'WITH query name "{0}" specified more than once' },
  USING_REPEATED: {
    number: 582,
    state: '42701',
    text: 'column name "{0}" appears more than once in USING clause',
  },
  USING_UNKNOWN: {
    number: 583,
    state: '42703',
    text: 'column "{0}" specified in USING clause does not exist in {1} table',
  },
  USING_AMBIGUOUS: {
    number: 584,
    state: '42702',
    text: 'common column name "{0}" appears more than once in {1} table',
  },
  LATERAL_IN_OUTER_JOIN: {
    number: 585,
    state: '42P10',
    text: 'the combining JOIN type must be INNER or LEFT for a LATERAL reference',
  },
  SUBQUERY_NOT_SCALAR: { number: 586, state: '42601', text: 'subquery must return only one column' },
  SUBQUERY_COLUMNS: { number: 587, state: '42601', text: 'subquery has too {0} columns' },
  SUBQUERY_ROWS: {
    number: 588,
    state: '21000',
    text: 'more than one row returned by a subquery used as an expression',
  },
  SET_COLUMNS: { number: 589, state: '42601', text: 'each {0} query must have the same number of columns' },
  INVALID_RECURSION: { number: 590, state: '42P19', text: 'recursive query "{0}" {1}' },
  TOO_MANY_JOINS: {
    number: 591,
    state: '54001',
    text: 'more than {0} tables in one FROM clause (limit sqlJoinedTables)',
  },
  TOO_MANY_RELATIONS: {
    number: 592,
    state: '54001',
    text: 'the statement has too many tables and subqueries: more than {0} relations (limit sqlRelations)',
  },
  PLAN_TOO_COMPLEX: {
    number: 579,
    state: '54001',
    text: 'the query is too complex to plan (limit sqlPlanningCost)',
    hint: 'use fewer tables, subqueries and join conditions, and list the columns that you need instead of *',
  },
  NO_SET_HERE: {
    number: 593,
    state: '0A000',
    text: 'set-returning function {0} is not allowed {1}',
    hint: 'call it in the FROM clause of a SELECT',
  },
  COLUMN_DEFINITIONS: {
    number: 594,
    state: '42601',
    text: 'a column definition list, such as AS x (a INT, b TEXT), is {0} for {1}',
  },
  DEFINITION_REPEATED: { number: 595, state: '42701', text: 'column name "{0}" specified more than once' },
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
