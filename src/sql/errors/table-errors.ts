/** SQL errors about constraints, indexes, sequences and enums, in PostgreSQL's words: numbers 1000 to 1049. */

import type { SqlErrorSpecs } from './error-spec.ts'

/** The first values of every violation are the schema, the table, and the constraint or column. */
const IN_TABLE = { schema: '{0}', table: '{1}' } as const

export const tableErrors = {
  UNIQUE_VIOLATION: {
    number: 1000,
    state: '23505',
    text: 'duplicate key value violates unique constraint "{2}"',
    fields: { ...IN_TABLE, constraint: '{2}', detail: 'Key ({3})=({4}) already exists.' },
  },
  NOT_NULL_VIOLATION: {
    number: 1001,
    state: '23502',
    text: 'null value in column "{2}" of relation "{1}" violates not-null constraint',
    fields: { ...IN_TABLE, column: '{2}', detail: 'Failing row contains ({3}).' },
  },
  ROW_FAILS_CHECK: {
    number: 1002,
    state: '23514',
    text: 'new row for relation "{1}" violates check constraint "{2}"',
    fields: { ...IN_TABLE, constraint: '{2}', detail: 'Failing row contains ({3}).' },
  },
  COLUMN_HAS_NULLS: {
    number: 1003,
    state: '23502',
    text: 'column "{0}" of relation "{1}" contains null values',
  },
  SEQUENCE_EXHAUSTED: {
    number: 1004,
    state: '2200H',
    text: 'nextval: reached {0} value of sequence "{1}" ({2})',
  },
  SEQUENCE_BOUNDS: {
    number: 1005,
    state: '22003',
    text: 'setval: value {0} is out of bounds for sequence "{1}" ({2}..{3})',
  },
  NOTHING_DRAWN: { number: 1006, state: '55000', text: '{0} is not yet defined in this session' },
  TOO_MANY_DRAWS: {
    number: 1007,
    state: '54000',
    text: 'a query may use at most {0} sequences, and call their functions at most {1} times',
    hint: 'reserve a larger range with setval()',
    isStatementLevel: true,
  },
  SEQUENCE_CONTENDED: {
    number: 1008,
    state: '40001',
    text: 'other sessions change the sequence faster than this statement can run',
    hint: 'try again',
  },
  NO_SUCH_RELATION: { number: 1009, state: '42P01', text: 'relation "{0}" does not exist' },
  OBJECT_EXISTS: { number: 1012, state: '42710', text: '{0} "{1}" already exists' },
  OBJECT_REQUIRED: {
    number: 1014,
    state: '2BP01',
    text: 'cannot drop {0} because {1} requires it',
    hint: 'You can drop {1} instead.',
  },
  CONFLICTING_CLAUSES: { number: 1015, state: '42601', text: '{0}' },
  COLUMN_STATE: { number: 1016, state: '55000', text: 'column "{0}" of relation "{1}" {2}' },
  INVALID_DEFINITION: { number: 1017, state: '42P17', text: '{0}' },
  NO_OPERATOR_CLASS: {
    number: 1018,
    state: '42704',
    text: 'data type {0} has no default operator class for access method "btree"',
  },
  COLUMN_IN_KEY: { number: 1019, state: '42P16', text: 'column "{0}" is in a primary key' },
  INVALID_LABEL: {
    number: 1020,
    state: '42602',
    text: 'invalid enum label "{0}"',
    fields: { detail: 'Labels must be 63 bytes or less.' },
  },
  NO_ROOM_FOR_LABEL: {
    number: 1021,
    state: '54000',
    text: 'too many labels have been inserted at this position of enum "{0}"',
    hint: 'add the label at another position, or create a new type',
  },
  NO_AUTOMATIC_CAST: {
    number: 1022,
    state: '42804',
    text: '{0} cannot be cast automatically to type {1}',
  },
  SEQUENCE_OWNER: {
    number: 1023,
    state: '55000',
    text: 'sequence must be in same schema as table it is linked to',
  },
  NOT_DEFAULT: {
    number: 1025,
    state: '428C9',
    text: 'cannot assign a non-DEFAULT value to column "{0}"',
    fields: { detail: 'Column "{0}" is a generated column.' },
  },
  ROW_NOT_EVALUATED: {
    number: 1027,
    state: '22000',
    text: 'nothing was changed, because an existing row causes an error: {0}',
  },
  DUPLICATE_LABEL: { number: 1026, state: '23505', text: 'enum label "{0}" is listed more than once' },
} as const satisfies SqlErrorSpecs
