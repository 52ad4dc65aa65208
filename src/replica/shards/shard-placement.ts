/** Initial placement (M24): the one with which a bootstrapped or restored cluster begins. */
import {
  FIRST_GENERATION,
  initialHolders,
  type Placement,
  type ShardPlacement,
} from '../../engine/shards/placement.ts'
import { must } from '../../lib/assert.ts'
import type { ReplicaOptions } from '../replica-options.ts'

export type PlacementSource = Pick<ReplicaOptions, 'engine' | 'clusterId' | 'initialMembers'>

/** Returns a function for the placement in a group's catalog, which is the initial one until another is stored. */
export function placementIn({ engine, clusterId, initialMembers }: PlacementSource): () => Placement {
  const { sharding } = engine
  const nodes = initialMembers.map(({ peerId }) => ({ node: peerId, domain: '' }))
  const shards = Array.from({ length: sharding.count }, (_, at): ShardPlacement => {
    const replicas = initialHolders(initialMembers, at + 1).map(({ peerId }) => ({
      node: peerId,
      generation: FIRST_GENERATION,
    }))
    // The leaders start at the second node, because the first one often leads the meta group.
    const preferredLeader = must(replicas[(at + 1) % replicas.length], 'node for a shard').node
    return { replicas, move: null, generation: FIRST_GENERATION, preferredLeader }
  })
  // Every request to a shard asks for the placement.
  let last: { readonly stored: Placement; readonly initial: Placement } | null = null
  return () => {
    const stored = sharding.placement
    if (stored.clusterId === clusterId) return stored
    if (last?.stored !== stored)
      last = { stored, initial: { ...stored, clusterId, nodes, leaving: [], shards } }
    return last.initial
  }
}
