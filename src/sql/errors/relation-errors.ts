/** SQL errors about joins, subqueries, WITH and set operations: numbers 580 to 599. */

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
    number: 599,
    state: '54001',
    text: 'the query is too complex to plan (limit sqlPlanningCost)',
    hint: 'use fewer tables, subqueries and join conditions, and list the columns that you need instead of *',
  },
} as const satisfies SqlErrorSpecs
