/** SQL errors about schema changes in transactions, and about table rewrites: numbers 1400 to 1449. */

import type { SqlErrorSpecs } from './error-spec.ts'

const IN_TABLE = { schema: '{0}', table: '{1}', constraint: '{2}' } as const

export const migrationErrors = {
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
  INDEX_HAS_DUPLICATES: {
    number: 1403,
    state: '23505',
    text: 'could not create unique index "{2}"',
    fields: { ...IN_TABLE, detail: 'Key ({3})=({4}) is duplicated.' },
  },
  SOME_ROW_FAILS_CHECK: {
    number: 1404,
    state: '23514',
    text: 'check constraint "{2}" of relation "{1}" is violated by some row',
    fields: IN_TABLE,
  },
  STREAM_INDEX_IN_TRANSACTION: {
    number: 1406,
    state: '0A000',
    text: 'a transaction cannot build an index on a STREAM table that has rows',
    hint: 'create the index outside a transaction',
  },
  IDS_EXHAUSTED: { number: 1405, state: '54000', text: 'the cluster has used up its OIDs or table ids' },
} as const satisfies SqlErrorSpecs
