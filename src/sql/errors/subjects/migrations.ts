/** SQL errors about schema changes that are pending, rewrite a table or run in a transaction. */

import type { SqlErrorSpecs } from '../error-spec.ts'

export const migrationErrors = {
  ROWS_NOT_SEEN: {
    number: 328,
    state: '57014',
    text: "the change to '{0}' is still validating rows; it will either take effect completely or be rolled back",
    hint: 'see {1} for the outcome',
  },
  TABLE_BUSY: {
    number: 330,
    state: '55P03',
    text: "nothing was changed: another change to '{0}' is still validating rows",
    hint: 'retry when it has ended; system.jobs lists it, and KILL JOB cancels it',
  },
  CHANGE_ROLLED_BACK: { number: 331, state: '40000', text: 'the schema change was rolled back: {0}' },
  SCHEMA_CONFLICT: {
    number: 1400,
    state: '40001',
    text: 'the schema changes of this transaction conflict with a concurrent change',
    hint: 'roll back and run the transaction again',
    isStatementLevel: true,
  },
  TOO_MUCH_DDL: {
    number: 1401,
    state: '54000',
    text: 'the schema changes of a transaction may total {0} bytes (limit sqlTransactionSchemaBytes)',
    hint: 'use several transactions',
  },
  TOO_LARGE_TO_REWRITE: {
    number: 1402,
    state: '54000',
    text: '{0} rewrites the table "{1}", which has more than {2} (limit {3})',
    hint: 'add a new column or table, fill it in batches, and then rename it',
  },
  IDS_EXHAUSTED: { number: 1405, state: '54000', text: 'the cluster has used up its OIDs or table ids' },
  STREAM_INDEX_IN_TRANSACTION: {
    number: 1406,
    state: '0A000',
    text: 'a transaction cannot build an index on a STREAM table that has rows',
    hint: 'create the index outside a transaction',
  },
  SHARDED_TABLE_ROWS: {
    number: 1420,
    state: '0A000',
    text: 'the sharded table {0} counts as having rows, even if it is empty: {1}',
    hint: 'create a new table instead, or TRUNCATE this one in the same transaction if no user needs its rows',
  },
  SHARDED_VALIDATION: {
    number: 1421,
    state: '0A000',
    text: 'a transaction cannot index or validate the sharded table {0}, which counts as having rows even if it is empty',
    hint:
      'add each index or constraint with a statement of its own, outside a transaction; ' +
      'if a check is still refused, add it as NOT VALID',
  },
} as const satisfies SqlErrorSpecs
