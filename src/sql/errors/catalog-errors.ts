/** SQL errors about binary values and PostgreSQL's catalogs: numbers 1200 to 1249, and 1710 to 1729. */

import type { SqlErrorSpecs } from './error-spec.ts'

export const catalogErrors = {
  INVALID_BINARY: { number: 1200, state: '22P03', text: 'incorrect binary data format for type {0}' },
  WRONG_ELEMENT_TYPE: {
    number: 1202,
    state: '42804',
    text: 'binary data has array element type {0} instead of expected {1}',
  },
  OWN_ROWS_ONLY: {
    number: 1710,
    state: '42501',
    text: 'query would be affected by row-level security: the {0} table "{1}" shows each account only its own rows',
    hint: 'run pg_dump with --enable-row-security to dump those rows, or with --exclude-table-data to dump none',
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
