/** SQL errors about views. */

import type { SqlErrorSpecs } from '../error-spec.ts'

export const viewErrors = {
  USED_BY_VIEW: {
    number: 956,
    state: '0A000',
    text: 'cannot alter type of a column used by a view or rule',
    fields: { detail: 'view {0} depends on column "{1}"' },
  },
  INVALID_VIEW: { number: 961, state: '42P16', text: '{0}' },
  VIEW_COLUMN_COUNT: {
    number: 962,
    state: '42601',
    text: 'CREATE VIEW specifies more column names than columns',
  },
  RECURSIVE_VIEW: { number: 963, state: '42P17', text: 'view "{0}" would depend on itself' },
  VIEW_PARAMETER: { number: 966, state: '42P02', text: 'a view cannot have parameters' },
  READ_ONLY_VIEW: {
    number: 968,
    state: '0A000',
    text: 'cannot write to view "{0}" with this statement',
    hint: 'use INSERT, UPDATE or DELETE in the postgres dialect, or write to its table',
  },
  VIEW_NOT_UPDATABLE: {
    number: 5500,
    state: '55000',
    text: 'cannot {0} view "{1}"',
    fields: { detail: 'Views {2} are not automatically updatable.' },
  },
  VIEW_COLUMN_NOT_UPDATABLE: {
    number: 5501,
    state: '0A000',
    text: 'cannot {0} column "{1}" of view "{2}"',
    fields: { detail: 'View columns that are not columns of their base relation are not updatable.' },
  },
  CHECK_OPTION_VIOLATION: {
    number: 5502,
    state: '44000',
    text: 'new row violates check option for view "{0}"',
  },
  CONFLICT_OUTSIDE_VIEW: {
    number: 5503,
    state: '42501',
    text: 'permission denied to update a conflicting row that view "{0}" does not show',
  },
  CHECK_OPTION_NOT_UPDATABLE: {
    number: 5504,
    state: '0A000',
    text: 'WITH CHECK OPTION is supported only on automatically updatable views',
    hint: 'Views {0} are not automatically updatable.',
  },

  NOT_POPULATED: {
    number: 4500,
    state: '55000',
    text: 'materialized view "{0}" has not been populated',
    hint: 'Use the REFRESH MATERIALIZED VIEW command.',
  },
  MATERIALIZED_WRITE: { number: 4501, state: '42809', text: 'cannot {0} materialized view "{1}"' },
  MATERIALIZED_OWN_ROWS: {
    number: 4502,
    state: '0A000',
    text: 'a materialized view cannot read the {0} table "{1}", whose rows belong to their users',
    hint: 'use CREATE VIEW',
  },
  CONCURRENT_FIRST_REFRESH: {
    number: 4503,
    state: '0A000',
    text: 'CONCURRENTLY cannot be used when the materialized view is not populated',
  },
  CONCURRENT_REFRESH_KEY: {
    number: 4504,
    state: '55000',
    text: 'cannot refresh materialized view "{0}" concurrently',
    hint: 'Create a unique index with no WHERE clause on one or more columns of the materialized view.',
  },
  NOT_REFRESHABLE: { number: 4505, state: '0A000', text: '"{0}" is not a materialized view' },
} as const satisfies SqlErrorSpecs
