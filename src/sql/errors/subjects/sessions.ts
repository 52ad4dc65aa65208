/** SQL errors about what a session keeps: settings, cursors and notifications. */

import type { SqlErrorSpecs } from '../error-spec.ts'

export const sessionErrors = {
  SETTING_NOT_FOUND: {
    number: 325,
    state: '42704',
    text: 'unrecognized setting "{0}"',
    hint: 'SHOW ALL lists the settings of the cluster',
  },
  UNKNOWN_SETTING: { number: 1050, state: '42704', text: 'unrecognized configuration parameter "{0}"' },
  INVALID_SETTING: {
    number: 1051,
    state: '22023',
    text: 'invalid value for parameter "{0}": "{1}"',
    hint: '{2}',
  },
  FIXED_SETTING: { number: 1052, state: '55P02', text: 'parameter "{0}" cannot be changed' },
  SETTING_OF_LOGIN: {
    number: 5100,
    state: '55P02',
    text: 'parameter "{0}" cannot be set after connection start; use the connection option -c, or ALTER ROLE … SET',
  },
  SETTING_TAKES_ONE: { number: 1053, state: '22023', text: 'SET {0} takes only one argument' },
  SETTINGS_TOO_LARGE: {
    number: 1054,
    state: '54000',
    text: 'the settings of a session may total at most {0} characters (limit sqlSettingsLength)',
  },
  SETTING_NEEDS_NAME: { number: 1068, state: '22004', text: 'SET requires parameter name' },
  CONNECTION_LIMIT: { number: 1453, state: '54000', text: 'a connection may have at most {0} (limit {1})' },
  IDLE_SESSION: { number: 1456, state: '57P05', text: 'terminating connection due to idle-session timeout' },
  UNKNOWN_CURSOR: { number: 1457, state: '34000', text: 'cursor "{0}" does not exist' },
  CURSOR_IN_LOOP: { number: 5410, state: '24000', text: 'cannot drop pinned portal "{0}"' },
  NOT_A_CURSOR_QUERY: {
    number: 5411,
    state: '42P11',
    text: 'cannot open a statement that returns no rows as a cursor',
  },
  CURSOR_HAS_MOVED: {
    number: 5412,
    state: '40001',
    text: 'the statement has to start again, but one of its functions has moved or closed a cursor',
  },
  CURSOR_FORWARD_ONLY: { number: 1458, state: '55000', text: 'cursor can only scan forward' },
  INVALID_NOTIFICATION: { number: 1460, state: '22023', text: '{0}' },
  NOTIFICATIONS_TOO_LARGE: {
    number: 1461,
    state: '54000',
    text: 'the notifications of a transaction may total at most {0} bytes (limit sqlNotifyBytes)',
  },
} as const satisfies SqlErrorSpecs
