/** SQL errors about databases, schemas, views and the dependencies between objects: numbers 950 to 999. */

import type { SqlErrorSpecs } from './error-spec.ts'

export const objectErrors = {
  OTHER_DATABASE: {
    number: 950,
    state: '0A000',
    text: 'cross-database references are not implemented: "{0}"',
  },
  NO_SCHEMA_SELECTED: { number: 951, state: '3F000', text: 'no schema has been selected to create in' },
  SCHEMA_NOT_FOUND: { number: 952, state: '3F000', text: 'schema "{0}" does not exist' },
  WRONG_OBJECT_KIND: { number: 953, state: '42809', text: '"{0}" is not {1}', hint: '{2}' },
  NAME_TAKEN: { number: 954, state: '42P07', text: 'relation "{0}" already exists' },
  HAS_DEPENDENTS: {
    number: 955,
    state: '2BP01',
    text: 'cannot drop {0} because other objects depend on it',
    hint: 'Use DROP ... CASCADE to drop the dependent objects too.',
    fields: { detail: '{1}' },
  },
  USED_BY_VIEW: {
    number: 956,
    state: '0A000',
    text: 'cannot alter type of a column used by a view or rule',
    fields: { detail: 'view {0} depends on column "{1}"' },
  },
  UNKNOWN_DATABASE: { number: 957, state: '3D000', text: 'database "{0}" does not exist' },
  DATABASE_EXISTS: { number: 958, state: '42P04', text: 'database "{0}" already exists' },
  DATABASE_IN_USE: { number: 959, state: '55006', text: 'cannot drop {0}' },
  RESERVED_SCHEMA_NAME: {
    number: 960,
    state: '42939',
    text: 'unacceptable schema name "{0}"',
    fields: { detail: '{1}' },
  },
  INVALID_VIEW: { number: 961, state: '42P16', text: '{0}' },
  VIEW_COLUMN_COUNT: {
    number: 962,
    state: '42601',
    text: 'CREATE VIEW specifies more column names than columns',
  },
  RECURSIVE_VIEW: { number: 963, state: '42P17', text: 'view "{0}" would depend on itself' },
  SYSTEM_COLUMN_NAME: {
    number: 964,
    state: '42701',
    text: 'column name "{0}" conflicts with a system column name',
  },
  UNKNOWN_OBJECT: { number: 965, state: '42704', text: '{0} "{1}" does not exist' },
  UNKNOWN_QUALIFIED_FUNCTION: { number: 967, state: '42883', text: 'function {0} does not exist' },
  READ_ONLY_VIEW: {
    number: 968,
    state: '0A000',
    text: 'cannot write to view "{0}": views are read-only',
    hint: 'write to its table instead',
  },
  AMBIGUOUS_TABLE: { number: 969, state: '42P09', text: 'table reference "{0}" is ambiguous' },
  VIEW_PARAMETER: { number: 966, state: '42P02', text: 'a view cannot have parameters' },
} as const satisfies SqlErrorSpecs
