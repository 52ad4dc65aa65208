/** SQL errors about schema objects of any kind: their names, dependencies and dumps. */

import type { SqlErrorSpecs } from '../error-spec.ts'

export const objectErrors = {
  INVALID_NAME: { number: 304, state: '42602', text: '{0}' },
  SCHEMA_LIMIT: { number: 313, state: '54000', text: 'too many {0}: the maximum is {1} (limit {2})' },
  WRONG_OBJECT_KIND: { number: 953, state: '42809', text: '"{0}" is not {1}', hint: '{2}' },
  NAME_TAKEN: { number: 954, state: '42P07', text: 'relation "{0}" already exists' },
  HAS_DEPENDENTS: {
    number: 955,
    state: '2BP01',
    text: 'cannot drop {0} because other objects depend on it',
    hint: 'Use DROP ... CASCADE to drop the dependent objects too.',
    fields: { detail: '{1}' },
  },
  UNKNOWN_OBJECT: { number: 965, state: '42704', text: '{0} "{1}" does not exist' },
  INVALID_ROUTINE: { number: 2610, state: '42P13', text: '{0}', hint: '{1}' },
  INVALID_ROUTINE_OPTION: { number: 2611, state: '22023', text: '{0}' },
  ROUTINE_NOT_FOUND: { number: 2612, state: '42883', text: '{0}' },
  ROUTINE_NOT_UNIQUE: {
    number: 2613,
    state: '42725',
    text: '{0} name "{1}" is not unique',
    hint: 'Specify the argument list to select the {0} unambiguously.',
  },
  WRONG_ROUTINE_KIND: { number: 2614, state: '42809', text: '{0}' },
  ROUTINE_NAME_TAKEN: { number: 2615, state: '42723', text: 'function {0} already exists in schema "{1}"' },
  TOO_MANY_ROUTINE_PARAMETERS: {
    number: 2616,
    state: '54023',
    text: 'functions cannot have more than {0} arguments',
  },
  NOT_OWNER: { number: 2617, state: '42501', text: 'must be owner of {0}' },
  PSEUDO_TYPE_IN_PLPGSQL: { number: 2618, state: '0A000', text: 'PL/pgSQL functions cannot {0}' },
  SEVERAL_FUNCTIONS: { number: 2619, state: '42725', text: 'more than one function named "{0}"' },
  MALFORMED_SIGNATURE: {
    number: 2620,
    state: '22P02',
    text: 'expected a function name and its argument types in parentheses',
  },
  NO_SUCH_RELATION: { number: 1009, state: '42P01', text: 'relation "{0}" does not exist' },
  OBJECT_EXISTS: { number: 1012, state: '42710', text: '{0} "{1}" already exists' },
  OBJECT_REQUIRED: {
    number: 1014,
    state: '2BP01',
    text: 'cannot drop {0} because {1} requires it',
    hint: 'You can drop {1} instead.',
  },
  SCHEMA_NOT_DUMPED: {
    number: 1711,
    state: '0A000',
    text: 'pg_dump would skip the schema "{0}", because PostgreSQL reserves the prefix "pg_"',
    hint: 'rename it with ALTER SCHEMA',
  },
  COLUMN_NOT_DUMPED: {
    number: 1712,
    state: '0A000',
    text: 'PostgreSQL could not restore column "{0}" of table "{1}", because {2}',
    hint: '{3}',
  },
} as const satisfies SqlErrorSpecs
