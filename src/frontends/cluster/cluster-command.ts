/** CLUSTER and ASKING (M19): the topology in the forms that Redis Cluster's clients read. */

import {
  arrayReply,
  errorReply,
  integerReply,
  mapReply,
  OK_REPLY,
  textReply,
  verbatimReply,
} from '../../protocol/reply.ts'
import { keySlot, SLOT_COUNT } from '../../protocol/shards.ts'
import { helpOf } from '../commands/help.ts'
import { unsupportedSubcommands } from '../commands/unsupported.ts'
import type { FrontendContext } from '../context.ts'
import { type LocalCommand, localCommand, type RedisClient } from '../local-command.ts'
import { addressFor, type ClusterNode, type ClusterShard, hostFor } from './topology.ts'

/** Clients recognize a standalone server by this text. */
const DISABLED = 'ERR This instance has cluster support disabled'

const row = { group: 'cluster', since: '3.0.0', flags: ['stale'], categories: ['@slow'] }

/** Makes the command fail on the other ports. */
function onShardPorts(command: LocalCommand): LocalCommand {
  return {
    ...command,
    run: (client, args, frontend) => {
      if (client.session.shard !== undefined) return command.run(client, args, frontend)
      const [port] = frontend.redisClusterPorts
      const hint = `; Redis Cluster is served from port ${port} on, with a separate keyspace`
      return errorReply(port === undefined ? DISABLED : DISABLED + hint)
    },
  }
}

function nodesOf({ master, replicas }: ClusterShard): ClusterNode[] {
  return [master, ...replicas]
}

function isMyself({ session }: RedisClient, { group }: ClusterShard, { isSelf }: ClusterNode): boolean {
  return isSelf && group.id === session.shard
}

/** A line of CLUSTER NODES. There is no cluster bus, and the Raft term stands for the epoch. */
function nodeLine(client: RedisClient, shard: ClusterShard, node: ClusterNode, wallMs: number): string {
  const { reachable, lastHeardMs } = node.peer
  const isMaster = node === shard.master
  const isFailed = !reachable && !isMaster
  return [
    node.id,
    `${addressFor(client, node)}@0`,
    `${isMyself(client, shard, node) ? 'myself,' : ''}${isMaster ? 'master' : 'slave'}${isFailed ? ',fail' : ''}`,
    isMaster ? '-' : shard.master.id,
    0,
    Math.max(0, Math.round(wallMs - lastHeardMs)),
    shard.group.term,
    isFailed ? 'disconnected' : 'connected',
    ...(isMaster ? [`${shard.firstSlot}-${shard.lastSlot}`] : []),
  ].join(' ')
}

function slotsReply(client: RedisClient, shard: ClusterShard): Buffer {
  const nodes = [shard.master, ...shard.replicas.filter(({ peer }) => peer.reachable)].map((node) =>
    arrayReply([textReply(hostFor(client, node)), integerReply(node.port), textReply(node.id), mapReply([])]),
  )
  return arrayReply([integerReply(shard.firstSlot), integerReply(shard.lastSlot), ...nodes])
}

function shardReply(client: RedisClient, shard: ClusterShard, { hasRedisTls }: FrontendContext): Buffer {
  const nodes = nodesOf(shard).map((node) =>
    fieldsReply({
      id: textReply(node.id),
      [hasRedisTls ? 'tls-port' : 'port']: integerReply(node.port),
      ip: textReply(hostFor(client, node)),
      endpoint: textReply(hostFor(client, node)),
      role: textReply(node === shard.master ? 'master' : 'replica'),
      'replication-offset': integerReply(node.isSelf ? shard.group.appliedIndex : 0),
      health: textReply(node.peer.reachable || node === shard.master ? 'online' : 'fail'),
    }),
  )
  const slots = arrayReply([shard.firstSlot, shard.lastSlot].map(integerReply))
  return fieldsReply({ slots, nodes: arrayReply(nodes) })
}

function fieldsReply(fields: Readonly<Record<string, Buffer>>): Buffer {
  return mapReply(Object.entries(fields).flatMap(([name, value]) => [textReply(name), value]))
}

function infoReply({ session }: RedisClient, shards: readonly ClusterShard[]): Buffer {
  const terms = shards.map(({ group }) => group.term)
  const fields = {
    // With any other state, ioredis would not connect even to the shards that work.
    state: 'ok',
    slots_assigned: SLOT_COUNT,
    slots_ok: SLOT_COUNT,
    slots_pfail: 0,
    slots_fail: 0,
    known_nodes: shards.flatMap(nodesOf).length,
    size: shards.length,
    current_epoch: Math.max(...terms),
    my_epoch: shards.find(({ group }) => group.id === session.shard)?.group.term,
  }
  const lines = Object.entries(fields).map(([name, value]) => `cluster_${name}:${value}\r\n`)
  return verbatimReply('txt', lines.join(''))
}

function replicasCommand(name: string, since: string): LocalCommand {
  return localCommand(`cluster|${name}`, {
    ...row,
    since,
    syntax: 'node-id:string',
    flags: ['admin', 'stale'],
    categories: ['@admin', '@slow', '@dangerous'],
    summary: 'Lists the replicas of a master.',
    run: (client, [given], { topology, clock }) => {
      const id = String(given)
      const shard = topology.shards.find((each) => nodesOf(each).some((node) => node.id === id))
      if (shard === undefined) return errorReply(`ERR Unknown node ${id.slice(0, 128)}`)
      if (shard.master.id !== id) return errorReply('ERR The specified node is not a master')
      return arrayReply(
        shard.replicas.map((node) => textReply(nodeLine(client, shard, node, clock.wallMs()))),
      )
    },
  })
}

const subcommands = [
  localCommand('cluster|info', {
    ...row,
    summary: 'Returns the state of the cluster.',
    note: '`cluster_state` is always `ok`. A shard without a quorum answers `CLUSTERDOWN`.',
    run: (client, _args, { topology }) => infoReply(client, topology.shards),
  }),
  localCommand('cluster|keyslot', {
    ...row,
    syntax: 'key:string',
    summary: 'Returns the hash slot of a key.',
    run: (_client, [key]) => integerReply(keySlot(key as Buffer)),
  }),
  localCommand('cluster|myid', {
    ...row,
    summary: 'Returns the id of this replica.',
    run: ({ session }, _args, { topology }) => textReply(topology.ownId(session.shard ?? 0)),
  }),
  localCommand('cluster|nodes', {
    ...row,
    summary: 'Lists the replicas of all shards.',
    run: (client, _args, { topology, clock }) => {
      const lines = topology.shards.flatMap((shard) => {
        const nodes = new Set(nodesOf(shard))
        // Clients expect a line with `myself`, even from a port without a replica.
        if (isMyself(client, shard, shard.self)) nodes.add(shard.self)
        return [...nodes].map((node) => `${nodeLine(client, shard, node, clock.wallMs())}\n`)
      })
      return verbatimReply('txt', lines.join(''))
    },
  }),
  replicasCommand('replicas', '5.0.0'),
  localCommand('cluster|shards', {
    ...row,
    flags: ['loading', 'stale'],
    since: '7.0.0',
    summary: 'Returns the slots and replicas of each shard.',
    note: 'The `replication-offset` of other nodes is 0.',
    run: (client, _args, frontend) =>
      arrayReply(frontend.topology.shards.map((shard) => shardReply(client, shard, frontend))),
  }),
  replicasCommand('slaves', '3.0.0'),
  localCommand('cluster|slots', {
    ...row,
    flags: ['loading', 'stale'],
    summary: 'Returns the addresses that serve each range of slots.',
    run: (client, _args, { topology }) =>
      arrayReply(topology.shards.map((shard) => slotsReply(client, shard))),
  }),
  ...unsupportedSubcommands('cluster'),
  helpOf('cluster', '5.0.0'),
]

export const cluster = localCommand('cluster', {
  ...row,
  flags: [],
  summary: 'A container for Redis Cluster commands.',
  note: 'Only on the [Redis Cluster ports](../guides/redis-cluster.md).',
  subcommands: subcommands.map(onShardPorts),
})

export const asking = onShardPorts(
  localCommand('asking', {
    ...row,
    flags: ['fast'],
    categories: ['@fast', '@connection'],
    summary: 'Has no effect, because slots never migrate.',
    note: 'Only on the [Redis Cluster ports](../guides/redis-cluster.md).',
    run: () => OK_REPLY,
  }),
)
