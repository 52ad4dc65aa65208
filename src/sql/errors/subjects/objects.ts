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
