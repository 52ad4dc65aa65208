/**
 * KVORUM: cluster status and administration over RESP (`kvorum status`, `node`, `leader` and `shards`). Any node
 * accepts these commands. The leader performs a change, and the reply is sent when it is complete.
 */

import { type AdminRequest, isJoin, type JoinRequest, type NodeStatus } from '../../api/execute.ts'
import type { PlacementSettings } from '../../engine/shards/placement.ts'
import { parseInteger } from '../../protocol/integers.ts'
import { explainAnswer, type Learning, learningIn } from '../../protocol/membership-answers.ts'
import {
  arrayReply,
  errorCodeReply,
  errorReply,
  integerReply,
  mapReply,
  OK_REPLY,
  simpleReply,
  textReply,
} from '../../protocol/reply.ts'
import { MOVE_RATE_MIN, REPLICAS_MAX } from '../../protocol/shards.ts'
import { hostOf } from '../../transport/address.ts'
import { backupStatusFor } from '../backup-status.ts'
import type { FrontendContext } from '../context.ts'
import { blockUntilReply, localCommand, type RedisClient } from '../local-command.ts'
import { asSeenFrom } from '../replication.ts'
import { backup } from './backup.ts'
import { blockUntilShardsConfirm } from './catalog-reply.ts'

const row = { group: 'server', flags: ['admin', 'noscript', 'loading', 'stale'], since: '1.0.0' }
const categories = ['@admin', '@slow', '@dangerous']

const NODE_HELP = errorReply(
  'ERR usage: KVORUM NODE LIST | ADD name host:port [WAIT ms] | REMOVE name [FORCE [ALLOWQUORUMLOSS]] | REPLACE old name host:port [WAIT ms]',
)
/** Clients repeat a request to poll its progress; it is logged only once. */
const lastAsked = new WeakMap<RedisClient, string>()
const TOKENS_HELP = errorReply('ERR usage: KVORUM TOKENS ROTATE')
const LEADER_HELP = errorReply('ERR usage: KVORUM LEADER TRANSFER [name]')
const SHARDS_HELP = errorReply(
  `ERR usage: KVORUM SHARDS PAUSE | RESUME | SET [REPLICAS 1 to ${REPLICAS_MAX}] [MOVERATE 0, or at least ${MOVE_RATE_MIN}]`,
)

const status = localCommand('kvorum|status', {
  ...row,
  categories,
  summary: 'Returns the status of this node and its cluster as JSON.',
  run: (client, _args, frontend) => {
    const placement = frontend.executor.shardMap.report() ?? undefined
    const backups = backupStatusFor(frontend, client.principal, frontend.executor.measurements().backupStatus)
    return textReply(JSON.stringify({ ...statusFor(client, frontend), placement, backups }))
  },
})

const node = localCommand('kvorum|node', {
  ...row,
  categories,
  syntax:
    '( LIST | ADD name:string address:string [WAIT milliseconds:integer] | REMOVE name:string [FORCE [ALLOWQUORUMLOSS]] | REPLACE old:string name:string address:string [WAIT milliseconds:integer] )',
  inTransaction: 'refuse',
  summary:
    'Lists, adds, removes or replaces cluster members. If WAIT times out, returns the catch-up progress of the new node.',
  run: (client, args, frontend) => {
    const [subcommand = '', ...words] = args.map((arg) => arg.toString())
    if (subcommand.toUpperCase() === 'LIST' && words.length === 0)
      return memberList(statusFor(client, frontend))
    const request = nodeRequest(subcommand.toUpperCase(), words)
    return request === null ? NODE_HELP : administer(client, frontend, request)
  },
})

const leader = localCommand('kvorum|leader', {
  ...row,
  categories,
  syntax: 'TRANSFER [node:string]',
  inTransaction: 'refuse',
  summary: 'Transfers leadership to the given node, or to the most up-to-date one.',
  run: (client, args, frontend) => {
    const [subcommand = '', to, ...rest] = args.map((arg) => arg.toString())
    if (subcommand.toUpperCase() !== 'TRANSFER' || rest.length > 0) return LEADER_HELP
    return administer(client, frontend, { kind: 'transferLeader', to: to ?? null })
  },
})

const shards = localCommand('kvorum|shards', {
  ...row,
  categories,
  syntax: '( PAUSE | RESUME | SET [REPLICAS count:integer] [MOVERATE bytes:integer] )',
  inTransaction: 'refuse',
  summary: 'Pauses or resumes the moves of shards, or sets their number of replicas and the speed of moves.',
  run: (client, args, frontend) => {
    const settings = settingsIn(args.map((arg) => arg.toString().toUpperCase()))
    return settings === null ? SHARDS_HELP : administer(client, frontend, { kind: 'setPlacement', settings })
  },
})

const tokens = localCommand('kvorum|tokens', {
  ...row,
  categories,
  syntax: 'ROTATE',
  inTransaction: 'refuse',
  summary: 'Invalidates the tokens of all users except root. Those users must log in again.',
  run: (client, [subcommand], frontend) => {
    if (subcommand?.toString('latin1').toUpperCase() !== 'ROTATE') return TOKENS_HELP
    const { executor, gate, clock } = frontend
    const answer = blockUntilShardsConfirm(client, frontend)
    const options = gate.executeOptions(client.session, client.principal, clock.monotonicMs())
    executor.accounts.replaceTokenKeys(options, (error) =>
      answer(error === null ? OK_REPLY : errorCodeReply(error)),
    )
    return null
  },
})

export const kvorum = localCommand('kvorum', {
  ...row,
  categories: ['@slow'],
  summary: 'A container for cluster administration commands.',
  subcommands: [backup, leader, node, shards, status, tokens],
})

/** Parses a KVORUM NODE request. Returns null if it is invalid. */
function nodeRequest(subcommand: string, words: readonly string[]): AdminRequest | null {
  const [first = '', second = '', third = ''] = words
  if (words.some((word) => word === '')) return null
  if (subcommand === 'REMOVE' && words.length === 1) return { kind: 'removeNode', name: first }
  if (subcommand === 'REMOVE' && words.length === 2 && second.toUpperCase() === 'FORCE')
    return { kind: 'removeNode', name: first, force: true }
  if (subcommand === 'REMOVE' && words.slice(1).join(' ').toUpperCase() === 'FORCE ALLOWQUORUMLOSS')
    return { kind: 'removeNode', name: first, force: true, allowsQuorumLoss: true }
  const named = subcommand === 'ADD' ? 2 : 3
  const wait = waitIn(words.slice(named))
  if (words.length < named || wait === null) return null
  if (subcommand === 'ADD') return { kind: 'addNode', name: first, peerAddress: second, ...wait }
  return subcommand === 'REPLACE'
    ? { kind: 'replaceNode', old: first, name: second, peerAddress: third, ...wait }
    : null
}

/** Parses a KVORUM SHARDS request. Returns null if it is invalid. */
function settingsIn([subcommand, ...words]: readonly string[]): Partial<PlacementSettings> | null {
  if (subcommand === 'PAUSE' || subcommand === 'RESUME')
    return words.length === 0 ? { isPaused: subcommand === 'PAUSE' } : null
  if (subcommand !== 'SET' || words.length === 0) return null
  const settings: { replicas?: number; moveRate?: number } = {}
  for (let at = 0; at < words.length; at += 2) {
    const value = parseInteger(Buffer.from(words[at + 1] ?? ''))
    if (typeof value !== 'number') return null
    if (words[at] === 'REPLICAS' && value >= 1 && value <= REPLICAS_MAX) settings.replicas = value
    else if (words[at] === 'MOVERATE' && (value === 0 || value >= MOVE_RATE_MIN)) settings.moveRate = value
    else return null
  }
  return settings
}

/** Parses the optional WAIT clause. Returns null if it is invalid. */
function waitIn(words: readonly string[]): Pick<JoinRequest, 'waitMs'> | null {
  if (words.length === 0) return {}
  const [option = '', text = '', ...rest] = words
  const waitMs = parseInteger(Buffer.from(text))
  if (option.toUpperCase() !== 'WAIT' || typeof waitMs !== 'number' || waitMs < 0) return null
  return rest.length === 0 ? { waitMs } : null
}

/**
 * Replies when the leader is done, so later commands on this connection see the change. With WAIT, a timeout returns
 * the catch-up progress of the joining node, and the client asks again.
 */
export function administer(client: RedisClient, frontend: FrontendContext, request: AdminRequest): null {
  const answer = blockUntilReply(client)
  const wantsProgress = isJoin(request) && request.waitMs !== undefined
  const text = JSON.stringify(request)
  if (lastAsked.get(client) !== text)
    frontend.log('info', 'Client requested a cluster change', {
      event: 'cluster_change_requested',
      client: client.peer,
      ...request,
    })
  if (wantsProgress) lastAsked.set(client, text)
  frontend.executor.admin(request, (error) => {
    const learning = wantsProgress ? learningIn(error) : null
    if (learning !== null) answer(learningReply(learning))
    else answer(error === null ? OK_REPLY : errorReply(`ERR ${explainAnswer(error)}`))
  })
  return null
}

function learningReply({ done, total, unit }: Learning): Buffer {
  return arrayReply([simpleReply(unit), integerReply(done), integerReply(total)])
}

/** The node's status, with addresses that this client can connect to. */
function statusFor(client: RedisClient, frontend: FrontendContext): NodeStatus {
  return asSeenFrom(hostOf(client.local), frontend.executor.status())
}

function memberList(now: NodeStatus): Buffer {
  return arrayReply(
    now.peers.map((peer) =>
      mapReply(
        [
          ['name', peer.member.name],
          ['role', peer.member.name === now.leader ? 'leader' : peer.voter ? 'follower' : 'learner'],
          ['state', peer.reachable ? 'up' : 'down'],
          ['peer_address', peer.member.peerAddress],
          ['redis_address', peer.redisAddress],
        ].flatMap(([name = '', value = '']) => [textReply(name), textReply(value)]),
      ),
    ),
  )
}
