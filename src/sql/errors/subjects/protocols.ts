/** SQL errors about the messages of PostgreSQL's protocol, and the form of HTTP requests. */

import type { SqlErrorSpecs } from '../error-spec.ts'

export const protocolErrors = {
  PARAMETERS_WITH_BATCH: {
    number: 503,
    state: '0A000',
    text: 'Parameters not supported with multi-statement batches',
    hint: 'put all the statements between BEGIN and COMMIT, or use batch() in the client (statements over HTTP)',
  },
  NOT_ONE_STATEMENT: {
    number: 544,
    state: '42601',
    text: 'each item of a batch must contain exactly one statement, but this one contains {0}',
  },
  NOT_IN_BATCH: {
    number: 545,
    state: '25001',
    text: '{0} cannot run inside a batch',
    hint: 'a batch is already a transaction, and may contain only INSERT, UPDATE, DELETE, MERGE, SELECT, CALL and DO',
  },
  PROTOCOL_VIOLATION: { number: 1100, state: '08P01', text: '{0}' },
  UNSUPPORTED_PROTOCOL: {
    number: 1101,
    state: '0A000',
    text: 'unsupported frontend protocol {0}: server supports 3.0 to 3.0',
  },
  TOO_MANY_CONNECTIONS: { number: 1105, state: '53300', text: 'sorry, too many clients already' },
  CONNECTION_TERMINATED: { number: 1106, state: '57P01', text: 'terminating connection {0}' },
  TERMINATED_DURING_WRITE: {
    number: 1107,
    state: '08007',
    text: 'terminating connection {0}; the write in progress may or may not be applied',
  },
  MESSAGE_TOO_LARGE: { number: 1108, state: '54000', text: 'the message has {0} bytes; the limit is {1}' },
  DATA_ROW_TOO_LARGE: {
    number: 1109,
    state: '54000',
    text: 'a result row exceeds {0} bytes (limit sqlOutputRowBytes)',
  },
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
  UNKNOWN_PORTAL: { number: 1113, state: '34000', text: 'portal "{0}" does not exist' },
  DUPLICATE_PORTAL: { number: 1114, state: '42P03', text: 'cursor "{0}" already exists' },
  PORTAL_FINISHED: { number: 1115, state: '55000', text: 'portal "{0}" cannot be run' },
  UNKNOWN_FORMAT_CODE: { number: 1116, state: '22023', text: 'unsupported format code: {0}' },
} as const satisfies SqlErrorSpecs
