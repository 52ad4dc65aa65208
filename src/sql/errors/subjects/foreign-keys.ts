/** SQL errors about foreign keys. */

import type { SqlErrorSpecs } from '../error-spec.ts'

const VIOLATED = { schema: '{0}', table: '{1}', constraint: '{2}', detail: '{3}' } as const

export const foreignKeyErrors = {
  ORPHAN_ROW: {
    number: 1300,
    state: '23503',
    text: 'insert or update on table "{1}" violates foreign key constraint "{2}": {3}',
    fields: VIOLATED,
  },
  STILL_REFERENCED: {
    number: 1301,
    state: '23503',
    text: 'update or delete on table "{4}" violates foreign key constraint "{2}" on table "{1}": {3}',
    fields: VIOLATED,
  },
  /** What remains of a violation whose row the user may not see. */
  HIDDEN_ORPHAN: { number: 1302, state: '23503', text: '{0}' },
  KEY_NOT_READY: {
    number: 1303,
    state: '55006',
    text: 'foreign key "{1}" of table "{0}" is still being validated or indexed: nothing was changed',
    hint: 'try again when that has finished',
    isStatementLevel: true,
  },
  INVALID_FOREIGN_KEY: { number: 1304, state: '42830', text: '{0}' },
  NO_REFERENCED_KEY: {
    number: 1305,
    state: '42704',
    text: 'there is no primary key for referenced table "{0}"',
  },
  NO_KEY_COLUMN: {
    number: 1306,
    state: '42703',
    text: 'column "{0}" referenced in foreign key constraint does not exist',
  },
  KEY_TYPES: {
    number: 1307,
    state: '42804',
    text: 'foreign key constraint "{0}" cannot be implemented',
    fields: { detail: 'Key columns "{1}" and "{2}" are of incompatible types: {3} and {4}.' },
  },
  SET_COLUMN_NOT_IN_KEY: {
    number: 1308,
    state: '42P10',
    text: 'column "{0}" referenced in ON DELETE SET action must be part of foreign key',
  },
  TRUNCATE_REFERENCED: {
    number: 1309,
    state: '0A000',
    text: 'cannot truncate a table referenced in a foreign key constraint',
    hint: 'Truncate table "{0}" at the same time, or use TRUNCATE ... CASCADE.',
    fields: { detail: 'Table "{0}" references "{1}".' },
  },
  WRONG_CONSTRAINT_KIND: { number: 1310, state: '42809', text: 'constraint "{0}" {1}' },
  KEY_TABLE_KINDS: {
    number: 1311,
    state: '42P16',
    text: 'a foreign key of {0} table "{1}" cannot reference {2} table "{3}"',
    hint: 'both tables must be SHARED tables, or both USER tables',
  },
  HIDDEN_CASCADE: {
    number: 1312,
    state: '23000',
    text: 'a foreign key action violates a constraint of a table that only administrators may read',
  },
  /** F29: its values are the OID of the table, and the number and values of the error that the gateway may show. */
  CASCADE_DATA_ERROR: {
    number: 1315,
    state: '22000',
    text: 'a foreign key action failed on the values of a row',
  },
  CASCADE_TOO_LARGE: {
    number: 1313,
    state: '54000',
    text: 'foreign key "{0}" would change more than {1} rows (limit sqlChangedRows): nothing was changed',
    hint: 'delete or update the referencing rows in batches first',
    isStatementLevel: true,
  },
  /** The third value is the OID of the referencing table. */
  CASCADE_EXCEEDS_COMMIT: {
    number: 1316,
    state: '54000',
    text: 'foreign key "{0}" would change more than {1} rows (limit sqlCommitRows): nothing was changed',
    hint: 'delete or update the referencing rows in batches first',
    isStatementLevel: true,
  },
  ROW_CASCADE_TOO_LARGE: {
    number: 1317,
    state: '54000',
    text: 'the cascade of one row through foreign key "{0}" does not fit into a commit of {1} rows (limits sqlCommitRows, sqlChangedBytes): nothing was changed',
    hint: "change the referencing rows first, outside a transaction: SET wide_statements = 'batches'; {2}",
    isStatementLevel: true,
  },
  DEFERRED_CHECK_FAILS: {
    number: 1314,
    state: '55006',
    text: 'cannot alter a table or foreign key while a deferred check of that key would fail',
    hint: 'correct the rows first',
    fields: { detail: '{0}' },
  },
} as const satisfies SqlErrorSpecs
