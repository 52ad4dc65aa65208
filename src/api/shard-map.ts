/** ShardMap (M24): where the shards' replicas are, as far as this node knows. It may lag. */

import type { PlacementSettings, ShardMove } from '../engine/shards/placement.ts'
import type { PeerId } from '../protocol/members.ts'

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

/** Nodes are given by name, which is '' for one that was removed by force. */
export interface PlacementStatus {
  readonly nodes: readonly NodePlacementStatus[]
  readonly shards: readonly ShardPlacementStatus[]
}

export interface PlacementReport extends PlacementStatus {
  readonly settings: PlacementSettings
  /** Nothing would move, even with all nodes healthy and moves resumed. */
  readonly isBalanced: boolean
}

export interface NodePlacementStatus {
  readonly name: string
  /** Its failure domain; '' if that is not known. */
  readonly domain: string
  readonly isMetaVoter: boolean
  readonly isReachable: boolean
  /** False if it has reported that it is low on disk space or has damaged files. */
  readonly isEligible: boolean
  readonly isLeaving: boolean
}

export interface ShardPlacementStatus {
  readonly id: number
  /** '' if no reachable node has reported that it leads. */
  readonly leader: string
  readonly preferredLeader: string
  readonly replicas: readonly { readonly node: string; readonly isVoter: boolean; readonly bytes: number }[]
  readonly move: ShardMoveStatus | null
}

export interface ShardMoveStatus {
  readonly kind: ShardMove['kind']
  readonly from: string | null
  readonly to: string | null
  /** The voters have changed, and only the old replica's removal remains. */
  readonly isSwapped: boolean
  /** Both are estimates, because replicas compact their files independently. */
  readonly copiedBytes: number
  readonly totalBytes: number
}
