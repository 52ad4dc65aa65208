/**
 * READONLY and READWRITE: switch the connection to stale local reads and back to linearizable reads. Redis uses them
 * only in cluster mode. CLIENT CONSISTENCY does the same by name.
 */
import { OK_REPLY } from '../../protocol/reply.ts'
import { localCommand } from '../local-command.ts'

const row = { flags: ['loading', 'stale', 'fast'], group: 'cluster', since: '3.0.0' }

export const readonly = localCommand('readonly', {
  ...row,
  summary: 'Enables stale reads, which this node serves locally, for this connection.',
  note: 'Switches this connection to stale reads, which this node serves locally. It has no effect on the Redis Cluster ports.',
  run: (client) => {
    // Cluster clients send it to every replica, whether or not the application accepts stale reads.
    if (client.session.shard === undefined) client.setConsistency('stale')
    return OK_REPLY
  },
})

export const readwrite = localCommand('readwrite', {
  ...row,
  summary: 'Switches this connection back to linearizable reads.',
  note: 'Switches this connection back to linearizable reads.',
  run: (client) => {
    client.setConsistency('linearizable')
    return OK_REPLY
  },
})
