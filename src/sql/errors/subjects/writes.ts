/** SQL errors about INSERT, UPDATE and DELETE. */

import type { SqlErrorSpecs } from '../error-spec.ts'

const WIDE =
  "add a condition such as AND key < value to change fewer rows, or start the request with SET wide_statements = 'batches'; TRUNCATE empties a table of any size"

export const writeErrors = {
  TOO_MANY_ROWS: {
    number: 405,
    state: '54000',
    text: 'the statement would change {0} rows; the maximum is {1} (limit sqlChangedRows): nothing was changed',
    hint: WIDE,
    isStatementLevel: true,
  },
  TOO_MANY_COMMIT_ROWS: {
    number: 1662,
    state: '54000',
    text: 'the statement would change {0} rows; the maximum is {1} (limit sqlCommitRows): nothing was changed',
    hint: WIDE,
    isStatementLevel: true,
  },
  COMMIT_TOO_EXPENSIVE: {
    number: 1663,
    state: '54000',
    text: 'changing these {0} rows in one commit takes too much CPU time or memory (limits commandCost, commandMemoryBytes, queryBytes)',
    hint: WIDE,
    isStatementLevel: true,
  },
  ROW_TEXT_TOO_LONG: {
    number: 8450,
    state: '54000',
    text: 'the text form of the row would be longer than {0} characters (limit sqlRowTextLength), so it could not be dumped',
    hint: 'store large arrays and composite values in several rows',
  },
  TOO_MANY_BYTES: {
    number: 406,
    state: '54000',
    text: 'the statement would write {0} bytes; the maximum is {1} (limit sqlChangedBytes): nothing was changed',
    hint: 'write fewer or smaller rows per statement or transaction',
    isStatementLevel: true,
  },
  TOO_MANY_INDEX_TOKENS: {
    number: 3700,
    state: '54000',
    text: 'the changed rows have more than {0} tokens in GIN indexes (limit sqlChangedTokens): nothing was changed',
    hint: 'write fewer or smaller rows per statement or transaction',
    isStatementLevel: true,
  },
  ROW_TOO_LARGE_FOR_GIN: {
    number: 3701,
    state: '54000',
    text: 'a row has more than {0} tokens in the GIN indexes of its table (limit sqlRowTokens)',
    hint: 'index a part of the value, or leave such rows out with a partial index',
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
  TOO_MANY_READ: {
    number: 420,
    state: '54000',
    text: 'a SELECT inside a transaction would read {0} rows; the maximum is {1}',
    hint: 'read fewer rows, or run the SELECT outside the transaction',
  },
  TOO_MANY_STEPS: {
    number: 421,
    state: '54000',
    text: 'the function calls of the statement would take more than {0} steps (limit sqlSteps): nothing was changed',
    hint: 'change fewer rows at once, or use shorter strings',
    isStatementLevel: true,
  },
  TOO_MUCH_FOUND: {
    number: 422,
    state: '54000',
    text: 'the matching rows total {0} bytes; the maximum is {1} (limit sqlFoundBytes): nothing was changed',
    hint: WIDE,
    isStatementLevel: true,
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
  STREAM_CHANGE: {
    number: 428,
    state: '0A000',
    text: '{0} not supported for STREAM tables',
    hint: 'insert a new row instead; rows are removed when their TTL expires',
  },
  WRITE_TOO_LARGE: {
    number: 542,
    state: '54000',
    text: 'the values and keys of the statement or transaction total more than {0} bytes (limit requestBytes)',
    hint: 'change fewer rows per statement or transaction; a parameter counts each time that it is used',
    isStatementLevel: true,
  },
  NOT_DEFAULT: {
    number: 1025,
    state: '428C9',
    text: 'cannot assign a non-DEFAULT value to column "{0}"',
    fields: { detail: 'Column "{0}" is a generated column.' },
  },
  NESTED_WRITE: {
    number: 1353,
    state: '0A000',
    text: 'WITH clause containing a data-modifying statement must be at the top level',
  },
  NO_RETURNING: { number: 1354, state: '0A000', text: 'WITH query "{0}" does not have a RETURNING clause' },
  FIELD_COUNT: { number: 1355, state: '42601', text: 'number of columns does not match number of values' },
  NO_WRITE_PLAN: {
    number: 1356,
    state: '0A000',
    text: 'this {0} needs a write set, which a transaction that runs as one command does not have',
    hint: 'send the statement by itself',
  },
  INSERTED_IN_PART: {
    number: 1691,
    state: '57014',
    text: '{0} row(s) were inserted and committed in {1} batch(es) before this error: {2}',
    hint: 'the batches ran in the order of the input',
  },
  TRIGGERED_CHANGE: {
    number: 2160,
    state: '27000',
    text: 'tuple to be {0} was already modified by an operation triggered by the current command',
    hint: 'Consider using an AFTER trigger instead of a BEFORE trigger to propagate changes to other rows.',
  },
  NESTED_LARGE_WRITE: {
    number: 2161,
    state: '54000',
    text: 'a function cannot write to table "{0}" while that table is being altered',
    hint: 'call the function in a separate statement',
  },
} as const satisfies SqlErrorSpecs
