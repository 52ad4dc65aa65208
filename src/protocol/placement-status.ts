/** Placement status (M24): where the shards are, as KVORUM STATUS and the console report it. */

/** Nodes are given by name, which is '' for one that was removed by force. */
export interface PlacementStatus {
  readonly nodes: readonly NodePlacementStatus[]
  readonly shards: readonly ShardPlacementStatus[]
}

export interface PlacementReport extends PlacementStatus {
  readonly settings: { readonly replicas: number; readonly isPaused: boolean; readonly moveRate: number }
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
  readonly kind: 'balance' | 'repair' | 'cancelled'
  readonly from: string | null
  readonly to: string | null
  /** The voters have changed, and only the old replica's removal remains. */
  readonly isSwapped: boolean
  /** Both are estimates, because replicas compact their files independently. */
  readonly copiedBytes: number
  readonly totalBytes: number
}
