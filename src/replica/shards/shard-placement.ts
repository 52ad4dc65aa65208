/** Shard placement (M5): every node has every shard, and the nodes take turns as preferred leaders. */
import { FIRST_GENERATION, type Placement, type ShardPlacement } from '../../engine/shards/placement.ts'
import { must } from '../../lib/assert.ts'
import type { PeerId } from '../../protocol/members.ts'
import type { ReplicaOptions } from '../replica-options.ts'

export type PlacementSource = Pick<ReplicaOptions, 'engine' | 'clusterId' | 'initialMembers'>

/** The turns start at the second node, because the first one often leads the meta group. */
export function placeShards(nodes: readonly PeerId[], count: number): ShardPlacement[] {
  const replicas = nodes.map((node) => ({ node, generation: FIRST_GENERATION }))
  return Array.from({ length: count }, (_, at) => ({
    replicas,
    preferredLeader: must(nodes[(at + 1) % nodes.length], 'node for a shard'),
  }))
}

/**
 * Returns a function for the placement in a group's catalog. Until the members of a cluster first change, none is
 * stored, and it follows from the initial members.
 */
export function placementIn({ engine, clusterId, initialMembers }: PlacementSource): () => Placement {
  const { sharding } = engine
  const shards = placeShards(
    initialMembers.map(({ peerId }) => peerId),
    sharding.count,
  )
  return () => {
    const stored = sharding.placement
    return stored.clusterId === clusterId
      ? stored
      : { clusterId, version: stored.version, shards, leaving: [] }
  }
}
