/** ShardMap (M24): where the shards' replicas are, as far as this node knows. It may lag. */

import type { PeerId } from '../protocol/members.ts'
import type { PlacementReport, PlacementStatus } from '../protocol/placement-status.ts'

/**
 * What a node can do for the clients of a group.
 * - `serving`: its replica votes. The meta group is always in this state.
 * - `departing`: its replica still works, but is deleted within seconds. New requests should go to another node.
 * - `absent`: it has no replica, or one that is still being copied.
 */
export type LocalShardState = 'serving' | 'departing' | 'absent'

export interface ShardMap {
  localState(group: number): LocalShardState
  /** Calls `listener` shortly after the local state of a shard has changed. The returned function removes it. */
  onChange(listener: (shard: number, state: LocalShardState) => void): () => void
  /** The other nodes that serve the shard and are reachable, with the best target for a tunnel first. */
  gateways(shard: number): readonly PeerId[]
  /** Null without shards, and before bootstrap. */
  status(): PlacementStatus | null
  /** The same for operators. It takes longer, because it runs the balancer. */
  report(): PlacementReport | null
}
