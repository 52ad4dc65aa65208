/** SQL errors about temporary objects. */

import type { SqlErrorSpecs } from '../error-spec.ts'

export const temporaryErrors = {
  NOT_TEMPORARY_SCHEMA: {
    number: 4200,
    state: '42P16',
    text: 'cannot create temporary relation in non-temporary schema',
  },
  ON_COMMIT_PERMANENT: {
    number: 4201,
    state: '42P16',
    text: 'ON COMMIT can only be used on temporary tables',
  },
  KEY_PERSISTENCE: {
    number: 4202,
    state: '42P16',
    text: 'constraints on {0} tables may reference only {0} tables',
  },
  ON_COMMIT_KEY: {
    number: 4203,
    state: '0A000',
    text: 'unsupported ON COMMIT and foreign key combination',
    fields: { detail: 'Table "{0}" references "{1}", but they do not have the same ON COMMIT setting.' },
  },
  TEMPORARY_MOVE: {
    number: 4204,
    state: '0A000',
    text: 'cannot move objects into or out of temporary schemas',
  },
  NEEDS_TEMPORARY: {
    number: 4205,
    state: '0A000',
    text: '"{0}" is permanent, and cannot depend on the temporary object "{1}"',
  },
  TEMPORARY_DENIED: {
    number: 4206,
    state: '42501',
    text: 'permission denied to create temporary tables in database "{0}"',
    hint: 'use an account with the role service, or GRANT CONNECT, TEMPORARY ON DATABASE',
  },
  TEMPORARY_IN_REQUEST: {
    number: 4207,
    state: '25P01',
    text: 'over HTTP, a temporary object lasts only until its transaction ends',
    hint: "create and use it between BEGIN and COMMIT, or connect with PostgreSQL's protocol",
  },
  TEMPORARY_SHADOWS: {
    number: 4208,
    state: '42501',
    text: 'the temporary object "{0}" belongs to another role, and would hide one in the schema "{1}"',
    hint: 'qualify the name, or put pg_temp at the end of search_path',
  },
  OTHER_TEMPORARY: { number: 4209, state: '0A000', text: 'cannot access temporary tables of other sessions' },
} as const satisfies SqlErrorSpecs
