/** MONITOR: streams every command that arrives at this node, until RESET or disconnection. */
import { OK_REPLY } from '../../protocol/reply.ts'
import { localCommand } from '../local-command.ts'

export const monitor = localCommand('monitor', {
  flags: ['admin', 'noscript', 'loading', 'stale'],
  group: 'server',
  since: '1.0.0',
  categories: ['@admin', '@slow', '@dangerous'],
  inTransaction: 'refuse',
  summary:
    'Streams every command that this node receives, including the calls made by its scripts. Secrets are redacted.',
  note: 'Shows only this node, in order of arrival, with command names in lowercase. Commands in a transaction appear when they are queued. Commands called by a script appear after they have run.',
  run: (client, _args, frontend) => {
    frontend.pushes.monitors.add(client)
    return OK_REPLY
  },
})
