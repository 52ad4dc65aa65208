/** SQL errors about text search configurations, headlines and the built-in triggers. */

import type { SqlErrorSpecs } from '../error-spec.ts'

export const textSearchErrors = {
  /** PostgreSQL reports these two as violations of the keys of its catalogs. */
  MAPPING_EXISTS: { number: 5420, state: '23505', text: 'mapping for token type "{0}" already exists' },
  SEARCH_CONFIG_EXISTS: {
    number: 5421,
    state: '23505',
    text: 'text search configuration "{0}" already exists',
  },
  UNKNOWN_SEARCH_OBJECT: {
    number: 3130,
    state: '42704',
    text: 'text search {0} does not exist',
    hint: '{1}',
  },
  TRIGGER_MISUSED: { number: 3131, state: '39P01', text: '{0}() {1}' },
  SEARCH_COLUMN_TYPE: { number: 3132, state: '42804', text: 'column "{0}" is not of {1} type' },
  NULL_CONFIGURATION: { number: 3133, state: '22004', text: 'configuration column "{0}" must not be null' },
} as const satisfies SqlErrorSpecs
