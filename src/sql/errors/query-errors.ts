/** SQL errors about queries: numbers 500 to 599. */

import type { SqlErrorSpecs } from './error-spec.ts'

export const queryErrors = {
  QUERY_TOO_LARGE: {
    number: 500,
    state: '53200',
    text: '{0} needs more than {1} bytes of memory (limit queryBytes)',
  },
  CPU_LIMIT: {
    number: 540,
    state: '54000',
    text: 'the statement or transaction needs more than about {0} seconds of CPU time at once (limit commandCost)',
    hint: 'change fewer rows per statement or transaction, or apply fewer functions to long values',
    isStatementLevel: true,
  },
  MEMORY_LIMIT: {
    number: 541,
    state: '54000',
    text: 'the statement or transaction needs more than {0} MiB of memory at once (limit commandMemoryBytes)',
    hint: 'change fewer rows per statement or transaction, or use long values fewer times in one row',
    isStatementLevel: true,
  },
  WRITE_TOO_LARGE: {
    number: 542,
    state: '54000',
    text: 'the values and keys of the statement or transaction total more than {0} bytes (limit requestBytes)',
    hint: 'change fewer rows per statement or transaction; a parameter counts each time that it is used',
    isStatementLevel: true,
  },
  STATEMENT_TOO_LONG: {
    number: 501,
    state: '54000',
    text: 'SQL query too long: more than {0} bytes (limit sqlBytes)',
  },
  TOO_MANY_PARAMETERS: {
    number: 502,
    state: '54000',
    text: 'more than {0} parameters (limit sqlParameters)',
  },
  PARAMETERS_WITH_BATCH: {
    number: 503,
    state: '0A000',
    text: 'Parameters not supported with multi-statement batches',
    hint: 'put all the statements between BEGIN and COMMIT, or use batch() in the client (statements over HTTP)',
  },
  SHARED_PARAMETERS: {
    number: 543,
    state: '54000',
    text: '{0} statements share {1} parameters of {2} bytes; counted once for each statement, the limits are {3} parameters and {4} bytes',
    hint: 'give each statement its own parameters with batch() in the client (statements over HTTP)',
  },
  NOT_ONE_STATEMENT: {
    number: 544,
    state: '42601',
    text: 'each item of a batch must contain exactly one statement, but this one contains {0}',
  },
  NOT_IN_BATCH: {
    number: 545,
    state: '25001',
    text: '{0} cannot run inside a batch',
    hint: 'a batch is already a transaction, and may contain only INSERT, UPDATE, DELETE and SELECT',
  },
  MISSING_PARAMETER: {
    number: 504,
    state: '08P01',
    text: 'the statement has {0} parameters, but {1} were given',
  },
  NO_TRANSACTION: {
    number: 505,
    state: '25P01',
    text: '{0} without BEGIN',
    hint: 'send the whole transaction in one request: BEGIN; …; COMMIT',
  },
  OPEN_TRANSACTION: {
    number: 506,
    state: '25001',
    text: 'Request completed with an open explicit transaction; rolled back automatically',
  },
  QUERIES_TOO_LARGE: {
    number: 508,
    state: '53200',
    text: 'the queries running on this node need more than {0} bytes of memory in total (limit queriesBytes)',
    hint: 'try again later',
  },
  UNKNOWN_SOURCE: { number: 509, state: '42P01', text: 'missing FROM-clause entry for table "{0}"' },
  STAR_WITHOUT_TABLE: { number: 510, state: '42601', text: 'SELECT * with no tables specified is not valid' },
  UNEVEN_VALUES: { number: 511, state: '42601', text: 'VALUES lists must all be the same length' },
  VALUES_TYPES: { number: 512, state: '42804', text: 'VALUES types of column {0} cannot be matched' },
  NOT_IN_LIST: { number: 513, state: '42P10', text: '{0} position {1} is not in select list' },
  AMBIGUOUS_NAME: { number: 514, state: '42702', text: '{0} "{1}" is ambiguous' },
  UNGROUPED_COLUMN: {
    number: 515,
    state: '42803',
    text: 'column "{0}" must appear in the GROUP BY clause or be used in an aggregate function',
  },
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
  STATE_GONE: {
    number: 519,
    state: '53000',
    text: 'snapshot too old: the data that the query was reading is no longer available',
    hint: 'narrow the query, or retry it when the write load is lower',
  },
  TOO_MANY_ALIASES: {
    number: 521,
    state: '42P10',
    text: 'table "{0}" has {1} columns available but {2} columns specified',
  },
  QUERY_TIMEOUT: { number: 520, state: '57014', text: 'canceling statement due to statement timeout' },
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
  ADMIN_ONLY: {
    number: 524,
    state: '42501',
    text: 'Admin privileges (DBA or System role) required for {0}',
  },
  NOT_PERMITTED: { number: 525, state: '42501', text: 'Insufficient privileges to {0}' },
  /** The error is the same whether or not the table exists. */
  TABLE_HIDDEN: { number: 526, state: '42501', text: 'Requested table is not available' },
  SCHEMA_CHANGES: {
    number: 507,
    state: '40001',
    text: 'the schema changed repeatedly while the statement was running; retry it',
  },
} as const satisfies SqlErrorSpecs
