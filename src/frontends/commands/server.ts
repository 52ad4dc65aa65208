/** ROLE, STATUS, SHUTDOWN, LASTSAVE and MODULE: commands about this node. */
import type { NodeStatus } from '../../api/execute.ts'
import { SYNTAX_ERROR } from '../../protocol/arguments.ts'
import {
  arrayReply,
  EMPTY_ARRAY_REPLY,
  integerReply,
  mapReply,
  OK_REPLY,
  textReply,
} from '../../protocol/reply.ts'
import { hostOf } from '../../transport/address.ts'
import { lastSaveSeconds } from '../last-save.ts'
import { localCommand } from '../local-command.ts'
import { followersOf, portOf } from '../replication.ts'
import { helpOf } from './help.ts'
import { unsupportedSubcommands } from './unsupported.ts'

const row = {
  group: 'server',
  flags: ['noscript', 'loading', 'stale'],
  categories: ['@admin', '@fast', '@dangerous'],
}

export const role = localCommand('role', {
  ...row,
  since: '2.8.12',
  flags: ['noscript', 'loading', 'stale', 'fast'],
  summary: 'Returns the replication role of this node.',
  run: (client, _args, frontend) => {
    const status = frontend.topology.statusFor(client)
    return status.role === 'leader' ? leaderRole(status) : followerRole(status)
  },
})

function leaderRole(status: NodeStatus): Buffer {
  const followers = followersOf(status).map((peer) =>
    arrayReply([
      textReply(hostOf(peer.redisAddress)),
      textReply(String(portOf(peer.redisAddress))),
      textReply(String(peer.matchIndex)),
    ]),
  )
  return arrayReply([textReply('master'), integerReply(status.commitIndex), arrayReply(followers)])
}

function followerRole(status: NodeStatus): Buffer {
  const address = status.leaderRedisAddress
  return arrayReply([
    textReply('slave'),
    textReply(hostOf(address)),
    integerReply(portOf(address)),
    textReply(status.leader === '' ? 'connect' : 'connected'),
    integerReply(status.appliedIndex),
  ])
}

export const status = localCommand('status', {
  ...row,
  summary: 'Returns the name and role of this node, the Raft term and the leader.',
  note: 'Kvorum only. Returns the name and role of this node, the Raft term and the leader.',
  run: (_client, _args, frontend) => {
    const now = frontend.executor.status()
    return mapReply([
      textReply('node_id'),
      textReply(now.name),
      textReply('role'),
      textReply(now.role === 'leader' ? 'primary' : 'secondary'),
      textReply('election_term'),
      integerReply(now.term),
      textReply('leader'),
      textReply(now.leader),
    ])
  },
})

export const shutdown = localCommand('shutdown', {
  ...row,
  syntax: '[( NOSAVE | SAVE )] [NOW] [FORCE]',
  flags: ['admin', 'noscript', 'loading', 'stale', 'no_multi', 'allow_busy'],
  categories: ['@admin', '@slow', '@dangerous'],
  inTransaction: 'refuse',
  summary:
    'Shuts down this node. A leader first transfers leadership, unless NOW is given. No acknowledged write is lost.',
  note: 'A leader first transfers leadership. No acknowledged write is lost, regardless of the options.',
  run: (client, args, frontend) => {
    const words = args.map((arg) => arg.toString('latin1').toUpperCase())
    if (words.some((word) => !['NOSAVE', 'SAVE', 'NOW', 'FORCE'].includes(word))) return SYNTAX_ERROR
    frontend.log('info', 'Client requested a shutdown', { event: 'shutdown_requested', client: client.peer })
    frontend.executor.shutdown(words.includes('NOW'))
    client.closeAfterReply()
    return OK_REPLY
  },
})

export const lastsave = localCommand('lastsave', {
  ...row,
  flags: ['loading', 'stale', 'fast'],
  summary: 'Returns the time of the latest backup known to this node, or the current time if there is none.',
  run: (_client, _args, frontend) => integerReply(lastSaveSeconds(frontend)),
})

export const module = localCommand('module', {
  ...row,
  since: '4.0.0',
  flags: [],
  categories: ['@slow'],
  summary: 'A container for module commands.',
  subcommands: [
    localCommand('module|list', {
      ...row,
      since: '4.0.0',
      flags: ['admin', 'noscript'],
      categories: ['@admin', '@slow', '@dangerous'],
      summary: 'Returns an empty list, because modules are not supported.',
      run: () => EMPTY_ARRAY_REPLY,
    }),
    ...unsupportedSubcommands('module'),
    helpOf('module', '5.0.0'),
  ],
})
