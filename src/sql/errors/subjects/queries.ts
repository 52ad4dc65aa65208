/** SQL errors about the clauses of a query: its sources, joins, subqueries, set operations and order. */

import type { SqlErrorSpecs } from '../error-spec.ts'

export const queryErrors = {
  UNKNOWN_SOURCE: { number: 509, state: '42P01', text: 'missing FROM-clause entry for table "{0}"' },
  STAR_WITHOUT_TABLE: { number: 510, state: '42601', text: 'SELECT * with no tables specified is not valid' },
  UNEVEN_VALUES: { number: 511, state: '42601', text: 'VALUES lists must all be the same length' },
  VALUES_TYPES: { number: 512, state: '42804', text: 'VALUES types of column {0} cannot be matched' },
  NOT_IN_LIST: { number: 513, state: '42P10', text: '{0} position {1} is not in select list' },
  AMBIGUOUS_NAME: { number: 514, state: '42702', text: '{0} "{1}" is ambiguous' },
  DISTINCT_ORDER: {
    number: 516,
    state: '42P10',
    text: 'for SELECT DISTINCT, ORDER BY expressions must appear in select list',
  },
  DISTINCT_ON_ORDER: {
    number: 517,
    state: '42P10',
    text: 'SELECT DISTINCT ON expressions must match initial ORDER BY expressions',
  },
  NEGATIVE_LIMIT: { number: 518, state: '2201W', text: '{0} must not be negative' },
  TOO_MANY_ALIASES: {
    number: 521,
    state: '42P10',
    text: 'table "{0}" has {1} columns available but {2} columns specified',
  },
  PLAN_TOO_COMPLEX: {
    number: 579,
    state: '54001',
    text: 'the query is too complex to plan (limit sqlPlanningCost)',
    hint: 'use fewer tables, subqueries and join conditions, and list the columns that you need instead of *',
  },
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
} as const satisfies SqlErrorSpecs
