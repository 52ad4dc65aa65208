/** SQL errors about sequences. */

import type { SqlErrorSpecs } from '../error-spec.ts'

export const sequenceErrors = {
  SEQUENCE_EXHAUSTED: {
    number: 1004,
    state: '2200H',
    text: 'nextval: reached {0} value of sequence "{1}" ({2})',
  },
  SEQUENCE_BOUNDS: {
    number: 1005,
    state: '22003',
    text: 'setval: value {0} is out of bounds for sequence "{1}" ({2}..{3})',
  },
  NOTHING_DRAWN: { number: 1006, state: '55000', text: '{0} is not yet defined in this session' },
  TOO_MANY_DRAWS: {
    number: 1007,
    state: '54000',
    text: 'a query may use at most {0} sequences, and call their functions at most {1} times',
    hint: 'reserve a larger range with setval()',
    isStatementLevel: true,
  },
  SEQUENCE_CONTENDED: {
    number: 1008,
    state: '40001',
    text: 'other sessions change the sequence faster than this statement can run',
    hint: 'try again',
  },
  SEQUENCE_OWNER: {
    number: 1023,
    state: '55000',
    text: 'sequence must be in same schema as table it is linked to',
  },
} as const satisfies SqlErrorSpecs
