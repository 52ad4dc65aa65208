/**
 * READONLY and READWRITE: switch the connection to stale local reads and back to linearizable reads. Redis uses them
 * only in cluster mode. CLIENT CONSISTENCY does the same by name.
 */
import { OK_REPLY } from '../../protocol/reply.ts'
import { localCommand } from '../local-command.ts'

const row = { flags: ['loading', 'stale', 'fast'], group: 'cluster', since: '3.0.0' }

export const readonly = localCommand('readonly', {
  ...row,
  summary: "Reads of this connection are served from this node's state at once; they may be stale.",
  note: 'reads of this connection are served at once from this node, perhaps stale',
  run: (client) => {
    client.setConsistency('stale')
    return OK_REPLY
  },
})

export const readwrite = localCommand('readwrite', {
  ...row,
  summary: 'Reads of this connection are linearizable again.',
  note: 'reads of this connection are linearizable again',
  run: (client) => {
    client.setConsistency('linearizable')
    return OK_REPLY
  },
})
