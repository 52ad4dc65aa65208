/** Errors of replication connections and of pgoutput. */

import type { SqlErrorSpecs } from '../error-spec.ts'

export const replicationProtocolErrors = {
  INVALID_STREAM_OPTION: { number: 6040, state: '22023', text: '{0}' },
  REDUNDANT_STREAM_OPTION: { number: 6041, state: '42601', text: 'conflicting or redundant options' },
  UNKNOWN_STREAM_PUBLICATION: { number: 6042, state: '42704', text: 'publication "{0}" does not exist' },
  SLOT_SNAPSHOT_MISPLACED: {
    number: 6043,
    state: '25001',
    text: "CREATE_REPLICATION_SLOT ... (SNAPSHOT '{0}') {1}",
  },
} as const satisfies SqlErrorSpecs
