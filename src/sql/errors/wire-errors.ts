/** SQL errors of PostgreSQL's wire protocol: numbers 1100 to 1149. */

import type { SqlErrorSpecs } from './error-spec.ts'

export const wireErrors = {
  PROTOCOL_VIOLATION: { number: 1100, state: '08P01', text: '{0}' },
  UNSUPPORTED_PROTOCOL: {
    number: 1101,
    state: '0A000',
    text: 'unsupported frontend protocol {0}: server supports 3.0 to 3.0',
  },
  LOGIN_REFUSED: { number: 1102, state: '28000', text: '{0}' },
  LOGIN_FAILED: {
    number: 1103,
    state: '28P01',
    text: 'password authentication failed for user "{0}"',
    hint: 'After several wrong passwords, an account is locked for some minutes.',
  },
  LOGIN_UNAVAILABLE: { number: 1104, state: '57P03', text: 'the node is not accepting connections: {0}' },
  TOO_MANY_CONNECTIONS: { number: 1105, state: '53300', text: 'sorry, too many clients already' },
  CONNECTION_TERMINATED: { number: 1106, state: '57P01', text: 'terminating connection {0}' },
  TERMINATED_DURING_WRITE: {
    number: 1107,
    state: '08007',
    text: 'terminating connection {0}; the write in progress may or may not be applied',
  },
  MESSAGE_TOO_LARGE: { number: 1108, state: '54000', text: 'the message has {0} bytes; the limit is {1}' },
  PARAMETER_TOO_LONG: {
    number: 1140,
    state: '54000',
    text: 'a parameter has a length of {0}; the limit for its type is {1}',
  },
  DATA_ROW_TOO_LARGE: { number: 1109, state: '54000', text: 'a result row exceeds {0} bytes' },
  PORTALS_TOO_LARGE: {
    number: 1110,
    state: '54000',
    text: 'the portals and pipelined statements of this connection exceed {0}',
    hint: 'Close portals, or send Sync more often.',
  },
  NO_INPUT_MEMORY: {
    number: 1111,
    state: '53200',
    text: 'this node has no memory for more client input; try again later',
  },
  UNKNOWN_WIRE_STATEMENT: { number: 1112, state: '26000', text: '{0} does not exist' },
  UNKNOWN_PORTAL: { number: 1113, state: '34000', text: 'portal "{0}" does not exist' },
  DUPLICATE_PORTAL: { number: 1114, state: '42P03', text: 'cursor "{0}" already exists' },
  PORTAL_FINISHED: { number: 1115, state: '55000', text: 'portal "{0}" cannot be run' },
  UNKNOWN_FORMAT_CODE: { number: 1116, state: '22023', text: 'unsupported format code: {0}' },
  SIGNAL_DENIED: {
    number: 1117,
    state: '42501',
    text: 'must be an administrator, or the user whose connection is being signaled',
  },
} as const satisfies SqlErrorSpecs
