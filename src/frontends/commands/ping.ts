/** PING, ECHO and TIME: stateless commands. */

import { wrongArity } from '../../protocol/arguments.ts'
import { arrayReply, bulkReply, PONG_REPLY, textReply } from '../../protocol/reply.ts'
import { localCommand } from '../local-command.ts'

const NO_MESSAGE = Buffer.alloc(0)

export const ping = localCommand('ping', {
  syntax: '[message:string]',
  flags: ['fast'],
  summary: 'Returns PONG, or the given message.',
  run: (client, args, frontend) => {
    if (args.length > 1) return wrongArity({ name: 'ping' })
    const message = args[0]
    if (client.protocol === 2 && frontend.pushes.subscriptionsOf(client) !== null) {
      // In subscriber mode, a reply must have the form of a message.
      return arrayReply([textReply('pong'), bulkReply(message ?? NO_MESSAGE)])
    }
    return message === undefined ? PONG_REPLY : bulkReply(message)
  },
})

export const echo = localCommand('echo', {
  syntax: 'message:string',
  flags: ['loading', 'stale', 'fast'],
  summary: 'Returns the given message.',
  run: (_client, args) => bulkReply(args[0] as Buffer),
})

export const time = localCommand('time', {
  flags: ['loading', 'stale', 'fast'],
  group: 'server',
  since: '2.6.0',
  categories: ['@fast'],
  summary: 'Returns the current time of this node in seconds and microseconds.',
  run: (_client, _args, frontend) => {
    const nowMs = frontend.clock.wallMs()
    const seconds = Math.floor(nowMs / 1000)
    const micros = Math.floor((nowMs - seconds * 1000) * 1000)
    return arrayReply([textReply(String(seconds)), textReply(String(micros))])
  },
})
