/** SQL errors about databases, namespaces and schemas. */

import type { SqlErrorSpecs } from '../error-spec.ts'

export const namespaceErrors = {
  NAMESPACE_NOT_FOUND: { number: 301, state: '3F000', text: "Namespace '{0}' not found" },
  NAMESPACE_EXISTS: { number: 305, state: '42P06', text: "Namespace '{0}' already exists" },
  CREATE_NAMESPACE_FIRST: {
    number: 306,
    state: '3F000',
    text: "Namespace '{0}' does not exist. Create it first with CREATE NAMESPACE {0}",
  },
  NAMESPACE_NOT_EMPTY: {
    number: 318,
    state: '2BP01',
    text: "Cannot drop namespace '{0}': namespace contains {1} table(s). Drop all tables first or use CASCADE.",
  },
  OTHER_DATABASE: {
    number: 950,
    state: '0A000',
    text: 'cross-database references are not implemented: "{0}"',
  },
  NO_SCHEMA_SELECTED: { number: 951, state: '3F000', text: 'no schema has been selected to create in' },
  SCHEMA_NOT_FOUND: { number: 952, state: '3F000', text: 'schema "{0}" does not exist' },
  UNKNOWN_DATABASE: { number: 957, state: '3D000', text: 'database "{0}" does not exist' },
  DATABASE_EXISTS: { number: 958, state: '42P04', text: 'database "{0}" already exists' },
  DATABASE_IN_USE: { number: 959, state: '55006', text: 'cannot drop {0}' },
  DATABASE_HAS_SESSIONS: {
    number: 7150,
    state: '55006',
    text: 'database "{0}" is being accessed by other users',
    hint: 'close its sessions, or let DROP DATABASE … WITH (FORCE) end them',
    fields: { detail: 'There {1} using the database.' },
  },
  ALIASED_IF_EXISTS: {
    number: 7151,
    state: '42P09',
    text: "'public.{0}' stands for 'default.{0}', which a statement with IF EXISTS does not change under that name",
    hint: 'write default.{1}, or run CREATE NAMESPACE public to declare the alias',
  },
  BUILT_IN_TEMPLATE: {
    number: 2461,
    state: '0A000',
    text: 'the database template1 is always empty, and cannot be changed',
    hint: 'create another database, and name it in CREATE DATABASE … TEMPLATE',
  },
  NOT_COPYABLE: { number: 2462, state: '0A000', text: 'cannot copy the template database: {0} "{1}" {2}' },
  RESERVED_SCHEMA_NAME: {
    number: 960,
    state: '42939',
    text: 'unacceptable schema name "{0}"',
    fields: { detail: '{1}' },
  },
  ELEMENT_OF_OTHER_SCHEMA: {
    number: 5520,
    state: '42P15',
    text: 'CREATE specifies a schema ({0}) different from the one being created ({1})',
  },
} as const satisfies SqlErrorSpecs
