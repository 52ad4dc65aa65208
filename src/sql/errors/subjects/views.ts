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
    text: 'cannot write to view "{0}": views are read-only',
    hint: 'write to its table instead',
  },
} as const satisfies SqlErrorSpecs
