/** SQL errors of INSERT, UPDATE and DELETE: numbers 400 to 499. */

import type { SqlErrorSpecs } from './error-spec.ts'

const WIDE =
  "add a condition such as AND key < value to change fewer rows, or start the request with SET wide_statements = 'batches'; TRUNCATE empties a table of any size"

export const writeErrors = {
  DUPLICATE_KEY: {
    number: 400,
    state: '23505',
    text: "Primary key violation: value '{1}' already exists in column '{0}'",
  },
  DUPLICATE_VALUE: {
    number: 401,
    state: '23505',
    text: "Unique constraint violation: value '{1}' already exists in column '{0}'",
  },
  NULL_VALUE: {
    number: 402,
    state: '23502',
    text: "NOT NULL constraint violation: column '{0}' cannot be NULL",
  },
  CHECK_VIOLATION: {
    number: 403,
    state: '23514',
    text: "CHECK constraint violation: a row of '{0}' violates '{1}'",
  },
  TOO_MANY_ROWS: {
    number: 405,
    state: '54000',
    text: 'the statement would change {0} rows; the maximum is {1} (limit sqlChangedRows): nothing was changed',
    hint: WIDE,
    isStatementLevel: true,
  },
  TOO_MANY_BYTES: {
    number: 406,
    state: '54000',
    text: 'the statement would write {0} bytes; the maximum is {1} (limit sqlChangedBytes): nothing was changed',
    hint: 'write fewer or smaller rows per statement or transaction',
    isStatementLevel: true,
  },
  SECOND_CHANGE: {
    number: 407,
    state: '21000',
    text: 'ON CONFLICT DO UPDATE would change a row for the second time',
    hint: 'no two rows of one statement may have the same key',
  },
  SYSTEM_TABLE: {
    number: 408,
    state: '42501',
    text: "Cannot {0} system table '{1}'",
    hint: 'system tables are read-only views of the state of the cluster',
  },
  VALUE_COUNT: {
    number: 409,
    state: '42601',
    text: 'INSERT has {0} columns but {1} values',
  },
  SAME_COLUMN: { number: 410, state: '42701', text: "column '{0}' is specified more than once" },
  SYSTEM_COLUMN: { number: 411, state: '428C9', text: "column '{0}' cannot be set" },
  NO_CONSTRAINT: {
    number: 412,
    state: '42P10',
    text: 'there is no unique constraint on the columns of ON CONFLICT',
  },
  SEARCH_OVERTAKEN: {
    number: 413,
    state: '40001',
    text: "the rows of '{0}' change faster than they can be searched: nothing was changed",
    hint: 'try again, or select the rows by primary key',
  },
  ROWS_GONE: {
    number: 414,
    state: '02000',
    text: 'the statement was applied and changed {0} row(s), but its result rows are no longer available',
    hint: 'read the rows with SELECT',
  },
  NOT_IN_TRANSACTION: {
    number: 415,
    state: '25001',
    text: '{0} cannot run inside a transaction block',
    hint: 'a transaction may contain only INSERT, UPDATE, DELETE and SELECT',
  },
  INTERNAL: {
    number: 416,
    state: 'XX000',
    text: 'internal error while evaluating an expression: nothing was changed',
    hint: 'please report the statement',
  },
  ANSWER_FAILED: {
    number: 417,
    state: '02000',
    text: 'the statement was applied, but its result could not be computed: {0}',
    hint: 'read the rows with SELECT',
  },
  TOO_MANY_IDS: {
    number: 418,
    state: '54000',
    text: 'a query may generate at most {0} ids',
    hint: 'this limit does not apply to ids generated for inserted rows',
  },
  OLD_ROW_VIOLATION: {
    number: 419,
    state: '23514',
    text: "CHECK constraint violation: the row of '{0}' with {2} = {3} violates '{1}'",
  },
  TOO_MANY_READ: {
    number: 420,
    state: '54000',
    text: 'a SELECT inside a transaction would read {0} rows; the maximum is {1}',
    hint: 'read fewer rows, or run the SELECT outside the transaction',
  },
  VALUE_TOO_LONG: {
    number: 424,
    state: '22001',
    text: "value too long for column '{0}': the maximum is {1} characters, but {2} were given",
  },
  STEPS_ENDED: {
    number: 425,
    state: '57014',
    text: '{0} row(s) were changed and committed in {1} batch(es) before this error: {2}',
    hint: 'the batches ran in key order; the remaining rows are unchanged',
  },
  ALWAYS_GENERATED: {
    number: 426,
    state: '428C9',
    text: "column '{0}' is GENERATED ALWAYS and cannot be given a value",
    hint: 'omit the column, or use INSERT … OVERRIDING SYSTEM VALUE',
  },
  /** It names neither the user nor the row, which other users may not see. */
  ROW_OF_ONE_USER: { number: 427, state: '23514', text: 'a row of one of the users violates the constraint' },
  STREAM_CHANGE: {
    number: 428,
    state: '0A000',
    text: '{0} not supported for STREAM tables',
    hint: 'insert a new row instead; rows are removed when their TTL expires',
  },
  TOO_MUCH_FOUND: {
    number: 422,
    state: '54000',
    text: 'the matching rows total {0} bytes; the maximum is {1} (limit sqlFoundBytes): nothing was changed',
    hint: WIDE,
    isStatementLevel: true,
  },
  TOO_MANY_STEPS: {
    number: 421,
    state: '54000',
    text: 'the function calls of the statement would take more than {0} steps (limit sqlSteps): nothing was changed',
    hint: 'change fewer rows at once, or use shorter strings',
    isStatementLevel: true,
  },
} as const satisfies SqlErrorSpecs
