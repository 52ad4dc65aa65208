/** DEBUG: only SLEEP is supported. Redis stops the whole server; here, deliberately, only the connection waits. */
import { errorReply, OK_REPLY } from '../../protocol/reply.ts'
import { blockUntilReply, localCommand } from '../local-command.ts'
import { helpOf } from './help.ts'

const row = {
  group: 'server',
  flags: ['admin', 'noscript', 'loading', 'stale'],
  categories: ['@admin', '@slow', '@dangerous'],
}
/** The longest timer delay, 24 days. */
const SECONDS_MAX = (2 ** 31 - 1) / 1000

const sleep = localCommand('debug|sleep', {
  ...row,
  syntax: 'seconds:double',
  summary: 'Blocks this connection for the given time. Other connections are not affected.',
  note: 'Blocks only this connection, not the node.',
  run: (client, args, frontend) => {
    const seconds = Number((args[0] as Buffer).toString('latin1'))
    if (!(seconds >= 0 && seconds <= SECONDS_MAX)) return errorReply('ERR value is not a valid float')
    const answer = blockUntilReply(client)
    frontend.clock.setTimer(Math.ceil(seconds * 1000), () => answer(OK_REPLY))
    return null
  },
})

export const debug = localCommand('debug', {
  ...row,
  summary: 'A container for debugging commands. Only SLEEP is supported.',
  subcommands: [sleep, helpOf('debug', '1.0.0')],
})
