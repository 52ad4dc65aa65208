/** SQL errors about the definitions of tables, columns and indexes. */

import type { SqlErrorSpecs } from '../error-spec.ts'

export const tableErrors = {
  TABLE_NOT_FOUND: {
    number: 300,
    state: '42P01',
    text: "Table '{1}' not found in namespace '{0}'",
    hint: '{2}',
  },
  TABLE_EXISTS: { number: 307, state: '42P07', text: 'Table {0}.{1} already exists' },
  NO_PRIMARY_KEY: {
    number: 308,
    state: '42P16',
    text: '{1} tables require a PRIMARY KEY column',
    hint: "ALTER NAMESPACE {0} SET OPTIONS (compatibility = 'postgresql') permits tables without one",
  },
  MULTIPLE_PRIMARY_KEYS: { number: 309, state: '42P16', text: 'Multiple PRIMARY KEY definitions found' },
  DUPLICATE_COLUMN: {
    number: 310,
    state: '42701',
    text: "Duplicate column name '{0}'. Column names are case-insensitive.",
  },
  COLUMN_NOT_FOUND: { number: 311, state: '42703', text: "Column '{0}' does not exist" },
  INVALID_COLUMN_TYPE: { number: 312, state: '42P16', text: "column '{0}' cannot be of type {1}: {2}" },
  INVALID_OPTION: { number: 314, state: '22023', text: '{0}' },
  INDEX_EXISTS: { number: 315, state: '42P07', text: "Index '{1}' already exists in namespace '{0}'" },
  CONSTRAINT_EXISTS: { number: 316, state: '42710', text: "Constraint '{0}' already exists" },
  MANAGED_TABLE: {
    number: 317,
    state: '42501',
    text: "Cannot alter system table '{0}'. System tables are managed internally.",
  },
  COLUMN_EXISTS: { number: 319, state: '42701', text: "Column '{0}' already exists" },
  COLUMN_IN_USE: { number: 320, state: '2BP01', text: "Cannot {0} column '{1}': {2}" },
  NOT_NULL_WITHOUT_DEFAULT: {
    number: 321,
    state: '23502',
    text: "Cannot add column '{0}' NOT NULL without a DEFAULT: the table has rows",
  },
  TYPE_CHANGE: {
    number: 322,
    state: '42804',
    text: "Cannot change column '{0}' from {1} to {2}: {3}",
    hint: 'add a column of the new type, UPDATE it from the old column, then drop the old column',
  },
  CONSTRAINT_NOT_FOUND: { number: 323, state: '42704', text: "Constraint '{0}' does not exist" },
  INDEX_NOT_FOUND: { number: 324, state: '42704', text: "Index '{1}' not found in namespace '{0}'" },
  OTHER_TABLE_KIND: {
    number: 329,
    state: '42809',
    text: "Table '{0}' is a {1} table, not a {2} table",
    hint: 'DROP TABLE drops a table of any kind',
  },
  SYSTEM_COLUMN_NAME: {
    number: 964,
    state: '42701',
    text: 'column name "{0}" conflicts with a system column name',
  },
  AMBIGUOUS_TABLE: { number: 969, state: '42P09', text: 'table reference "{0}" is ambiguous' },
  COLUMN_STATE: { number: 1016, state: '55000', text: 'column "{0}" of relation "{1}" {2}' },
  INDEX_STATE: { number: 2460, state: '55000', text: 'index "{0}" {1}' },
  INVALID_DEFINITION: { number: 1017, state: '42P17', text: '{0}' },
  NO_OPERATOR_CLASS: {
    number: 1018,
    state: '42704',
    text: 'data type {0} has no default operator class for access method "btree"',
  },
  NO_DEFAULT_CLASS: {
    number: 3702,
    state: '42704',
    text: 'data type {0} has no default operator class for access method "{1}"',
    hint: '{2}',
  },
  UNKNOWN_OPERATOR_CLASS: {
    number: 3703,
    state: '42704',
    text: 'operator class "{0}" does not exist for access method "{1}"',
    hint: '{2}',
  },
  WRONG_OPERATOR_CLASS: {
    number: 3704,
    state: '42804',
    text: 'operator class "{0}" does not accept data type {1}',
  },
  COLUMN_IN_KEY: { number: 1019, state: '42P16', text: 'column "{0}" is in a primary key' },
  NO_AUTOMATIC_CAST: {
    number: 1022,
    state: '42804',
    text: '{0} cannot be cast automatically to type {1}',
  },
  TOO_MANY_NAMES: { number: 1358, state: '42601', text: 'too many column names were specified' },
} as const satisfies SqlErrorSpecs
