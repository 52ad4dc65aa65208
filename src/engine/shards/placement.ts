/** Placement (M24): the nodes that should hold each shard, and the Raft configuration that a shard reports having. */

import { must } from '../../lib/assert.ts'
import type { ByteReader } from '../../lib/byte-reader.ts'
import type { ByteWriter } from '../../lib/byte-writer.ts'
import type { PeerId } from '../../protocol/members.ts'
import { DEFAULT_REPLICAS, META_GROUP } from '../../protocol/shards.ts'

/** M25: the generation of the replicas with which a cluster begins. Their peer ids are those of their nodes. */
export const FIRST_GENERATION = 1

export interface PlacedReplica {
  /** The node's peer id in the meta group. */
  readonly node: PeerId
  readonly generation: number
}

/** The positions are stored. A repair adds a missing replica, or takes one from a node that is being removed. */
const MOVE_KINDS = ['balance', 'repair', 'cancelled'] as const

/** A replica's move. One that only adds or only removes a replica lacks the other end. */
export interface ShardMove {
  readonly kind: (typeof MOVE_KINDS)[number]
  readonly from: PlacedReplica | null
  readonly to: PlacedReplica | null
}

export interface ShardPlacement {
  /** The voters as they were before `move`. */
  readonly replicas: readonly PlacedReplica[]
  readonly move: ShardMove | null
  /** The highest generation that any replica of the shard has had. */
  readonly generation: number
  /** The node that should lead. */
  readonly preferredLeader: PeerId
}

export interface PlacedNode {
  readonly node: PeerId
  /** Its failure domain; '' until it has reported one. */
  readonly domain: string
}

export interface PlacementSettings {
  /** The number of voters of each shard, if there are that many nodes; 0 until a placement has been stored. */
  readonly replicas: number
  /** No further move begins, except repairs. */
  readonly isPaused: boolean
  /** The bytes per second at which one node copies new replicas; 0 for no limit. */
  readonly moveRate: number
}

export interface Placement {
  /** The cluster whose nodes it names. A restored cluster has another id, and keeps only the settings. */
  readonly clusterId: string
  /** The number of the record that stored it; 0 before the first placement. */
  readonly version: number
  readonly settings: PlacementSettings
  /** The nodes that may hold replicas. */
  readonly nodes: readonly PlacedNode[]
  /** The nodes that are being removed from the cluster. */
  readonly leaving: readonly PeerId[]
  /** Shard K is at index K - 1. The list is empty before the first placement. */
  readonly shards: readonly ShardPlacement[]
}

export const NO_PLACEMENT: Placement = {
  clusterId: '',
  version: 0,
  settings: { replicas: 0, isPaused: false, moveRate: 64 * 1024 * 1024 },
  nodes: [],
  leaving: [],
  shards: [],
}

/**
 * The initial members that have a group when a cluster is bootstrapped or restored. They take the shards in turn, in
 * the order of their names. It depends on nothing else, so all agree; the balancer then applies settings and domains.
 */
export function initialHolders<Named extends { readonly name: string }>(
  members: readonly Named[],
  group: number,
): readonly Named[] {
  if (group === META_GROUP || members.length <= DEFAULT_REPLICAS) return members
  const sorted = members.toSorted((a, b) => (a.name < b.name ? -1 : 1))
  const first = (DEFAULT_REPLICAS * (group - 1)) % sorted.length
  return [...sorted, ...sorted].slice(first, first + DEFAULT_REPLICAS)
}

/** M25: a replica's peer id in its shard. Node ids are 48-bit hashes, so the sums are as unlikely to collide. */
export function replicaId({ node, generation }: PlacedReplica): PeerId {
  return node + generation - FIRST_GENERATION
}

/** Every replica that must exist, including both ends of the move. */
export function allReplicas({ replicas, move }: ShardPlacement): readonly PlacedReplica[] {
  return move?.to == null ? replicas : [...replicas, move.to]
}

/** The voters once the move has succeeded. */
export function movedReplicas(shard: ShardPlacement): readonly PlacedReplica[] {
  return allReplicas(shard).filter(({ node }) => node !== shard.move?.from?.node)
}

/** Whether the shard has changed its voters. From then on, even a cancelled move is completed. */
export function isSwapped({ from, to }: ShardMove, voters: readonly PeerId[]): boolean {
  if (to !== null) return voters.includes(replicaId(to))
  return voters.length > 0 && !voters.includes(replicaId(must(from, 'source of a move')))
}

/**
 * M23: `placement` with the shard's entry from `own`, if that has a later generation; otherwise null. Only an unsafe
 * recovery of the shard puts its own catalog ahead of the meta group's.
 */
export function withRecoveredShard(placement: Placement, own: Placement, shard: number): Placement | null {
  const [known, recovered] = [placement.shards[shard - 1], own.shards[shard - 1]]
  if (known === undefined || recovered === undefined || recovered.generation <= known.generation) return null
  // If two survivors were recovered, the first to report removes the other from the placement.
  const ids = allReplicas(known).map(replicaId)
  if (
    own.clusterId !== placement.clusterId ||
    !recovered.replicas.every((one) => ids.includes(replicaId(one)))
  )
    return null
  return { ...placement, shards: placement.shards.with(shard - 1, recovered) }
}

/** A shard's applied Raft configuration. */
export interface ShardConfiguration {
  /** An index of the shard's log at which it was in effect. A report with a lower one is outdated. */
  readonly index: number
  readonly voters: readonly PeerId[]
  readonly learners: readonly PeerId[]
}

export const NO_CONFIGURATION: ShardConfiguration = { index: 0, voters: [], learners: [] }

export function writePlacement(writer: ByteWriter, placement: Placement): void {
  const { clusterId, version, settings, nodes, leaving, shards } = placement
  writer.text(clusterId)
  writer.u64(version)
  writer.u8(settings.replicas)
  writer.u8(Number(settings.isPaused))
  writer.u64(settings.moveRate)
  writer.list(nodes, ({ node, domain }) => {
    writer.u64(node)
    writer.text(domain)
  })
  writer.list(leaving, (node) => writer.u64(node))
  writer.list(shards, (shard) => writeShard(writer, shard))
}

export function readPlacement(reader: ByteReader): Placement {
  return {
    clusterId: reader.text(),
    version: reader.u64(),
    settings: { replicas: reader.u8(), isPaused: reader.u8() === 1, moveRate: reader.u64() },
    nodes: reader.list(() => ({ node: reader.u64(), domain: reader.text() })),
    leaving: reader.list(() => reader.u64()),
    shards: reader.list(() => readShard(reader)),
  }
}

/** An optional part is a list of at most one item. */
function writeShard(writer: ByteWriter, shard: ShardPlacement): void {
  const writeReplica = ({ node, generation }: PlacedReplica): void => {
    writer.u64(node)
    writer.u32(generation)
  }
  writer.list(shard.replicas, writeReplica)
  writer.list(shard.move === null ? [] : [shard.move], ({ kind, from, to }) => {
    writer.u8(MOVE_KINDS.indexOf(kind))
    for (const end of [from, to]) writer.list(end === null ? [] : [end], writeReplica)
  })
  writer.u32(shard.generation)
  writer.u64(shard.preferredLeader)
}

function readShard(reader: ByteReader): ShardPlacement {
  const replicas = (): PlacedReplica[] =>
    reader.list(() => ({ node: reader.u64(), generation: reader.u32() }))
  const readMove = (): ShardMove => ({
    kind: must(MOVE_KINDS[reader.u8()], 'kind of a move'),
    from: replicas()[0] ?? null,
    to: replicas()[0] ?? null,
  })
  return {
    replicas: replicas(),
    move: reader.list(readMove)[0] ?? null,
    generation: reader.u32(),
    preferredLeader: reader.u64(),
  }
}

export function writeShardConfiguration(
  writer: ByteWriter,
  { index, voters, learners }: ShardConfiguration,
): void {
  writer.u64(index)
  for (const peers of [voters, learners]) writer.list(peers, (peer) => writer.u64(peer))
}

export function readShardConfiguration(reader: ByteReader): ShardConfiguration {
  const peers = (): PeerId[] => reader.list(() => reader.u64())
  return { index: reader.u64(), voters: peers(), learners: peers() }
}
