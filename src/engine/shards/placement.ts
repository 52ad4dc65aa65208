/** Placement (M5): the nodes that should hold each shard, and the Raft configuration that a shard reports having. */

import type { ByteReader } from '../../lib/byte-reader.ts'
import type { ByteWriter } from '../../lib/byte-writer.ts'
import type { PeerId } from '../../protocol/members.ts'

/** M25: the generation of a node's first replica of a shard, whose peer id is that of the node. */
export const FIRST_GENERATION = 1

export interface PlacedReplica {
  /** The node's peer id in the meta group. */
  readonly node: PeerId
  readonly generation: number
}

export interface ShardPlacement {
  readonly replicas: readonly PlacedReplica[]
  /** The node that should lead. */
  readonly preferredLeader: PeerId
}

export interface Placement {
  /** The cluster whose nodes it names. A restored cluster has another id, and ignores it. */
  readonly clusterId: string
  /** The number of the record that stored it; 0 before the first placement. */
  readonly version: number
  /** Shard K is at index K - 1. The list is empty before the first placement. */
  readonly shards: readonly ShardPlacement[]
  /** The nodes that are being removed from the cluster. */
  readonly leaving: readonly PeerId[]
}

export const NO_PLACEMENT: Placement = { clusterId: '', version: 0, shards: [], leaving: [] }

/** A shard's applied Raft configuration. */
export interface ShardConfiguration {
  /** An index of the shard's log at which it was in effect. A report with a lower one is outdated. */
  readonly index: number
  readonly voters: readonly PeerId[]
  readonly learners: readonly PeerId[]
}

export const NO_CONFIGURATION: ShardConfiguration = { index: 0, voters: [], learners: [] }

export function writePlacement(writer: ByteWriter, { clusterId, version, shards, leaving }: Placement): void {
  writer.text(clusterId)
  writer.u64(version)
  writer.list(shards, ({ replicas, preferredLeader }) => {
    writer.list(replicas, ({ node, generation }) => {
      writer.u64(node)
      writer.u64(generation)
    })
    writer.u64(preferredLeader)
  })
  writer.list(leaving, (node) => writer.u64(node))
}

export function readPlacement(reader: ByteReader): Placement {
  return {
    clusterId: reader.text(),
    version: reader.u64(),
    shards: reader.list(() => ({
      replicas: reader.list(() => ({ node: reader.u64(), generation: reader.u64() })),
      preferredLeader: reader.u64(),
    })),
    leaving: reader.list(() => reader.u64()),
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
