/** SQL errors about namespaces, tables and schema changes: numbers 300 to 399. */

import type { SqlErrorSpecs } from './error-spec.ts'

export const schemaErrors = {
  TABLE_NOT_FOUND: {
    number: 300,
    state: '42P01',
    text: "Table '{1}' not found in namespace '{0}'",
    hint: '{2}',
  },
  NAMESPACE_NOT_FOUND: { number: 301, state: '3F000', text: "Namespace '{0}' not found" },
  TYPE_NOT_FOUND: { number: 302, state: '42704', text: 'type "{0}" does not exist' },
  INVALID_TYPE_PARAMETER: { number: 303, state: '22023', text: '{0} {1} is not between {2} and {3}' },
  INVALID_NAME: { number: 304, state: '42602', text: '{0}' },
  NAMESPACE_EXISTS: { number: 305, state: '42P06', text: "Namespace '{0}' already exists" },
  CREATE_NAMESPACE_FIRST: {
    number: 306,
    state: '3F000',
    text: "Namespace '{0}' does not exist. Create it first with CREATE NAMESPACE {0}",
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
  SCHEMA_LIMIT: { number: 313, state: '54000', text: 'too many {0}: the maximum is {1} (limit {2})' },
  INVALID_OPTION: { number: 314, state: '22023', text: '{0}' },
  INDEX_EXISTS: { number: 315, state: '42P07', text: "Index '{1}' already exists in namespace '{0}'" },
  CONSTRAINT_EXISTS: { number: 316, state: '42710', text: "Constraint '{0}' already exists" },
  MANAGED_TABLE: {
    number: 317,
    state: '42501',
    text: "Cannot alter system table '{0}'. System tables are managed internally.",
  },
  NAMESPACE_NOT_EMPTY: {
    number: 318,
    state: '2BP01',
    text: "Cannot drop namespace '{0}': namespace contains {1} table(s). Drop all tables first or use CASCADE.",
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
  SETTING_NOT_FOUND: {
    number: 325,
    state: '42704',
    text: 'unrecognized setting "{0}"',
    hint: 'SHOW ALL lists the settings of the cluster',
  },
  ROW_BREAKS_CHECK: {
    number: 326,
    state: '23514',
    text: 'nothing was changed, because an existing row violates the new constraint: {0}',
  },
  ROW_BREAKS_INDEX: {
    number: 327,
    state: '23505',
    text: 'nothing was changed, because an existing row violates the new constraint: {0}',
  },
  OTHER_TABLE_KIND: {
    number: 329,
    state: '42809',
    text: "Table '{0}' is a {1} table, not a {2} table",
    hint: 'DROP TABLE drops a table of any kind',
  },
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
  NEEDS_ATOMIC_CHANGES: {
    number: 332,
    state: '55000',
    text: 'nothing was changed: {0} requires cluster version 10',
    hint: 'finish upgrading the cluster, or split the statement',
  },
} as const satisfies SqlErrorSpecs
