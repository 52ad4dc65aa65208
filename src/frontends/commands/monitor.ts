/** MONITOR: streams every command that arrives at this node, until RESET or disconnection. */
import { OK_REPLY } from '../../protocol/reply.ts'
import { localCommand } from '../local-command.ts'

export const monitor = localCommand('monitor', {
  flags: ['admin', 'noscript', 'loading', 'stale'],
  group: 'server',
  since: '1.0.0',
  categories: ['@admin', '@slow', '@dangerous'],
  inTransaction: 'refuse',
  summary: 'Shows every command that arrives at this node or is called by a script of it, secrets left out.',
  note: 'per node, in order of arrival, names in small letters; transactions are shown when queued, what scripts call when they have run',
  run: (client, _args, frontend) => {
    frontend.pushes.monitors.add(client, frontend.executor)
    return OK_REPLY
  },
})
