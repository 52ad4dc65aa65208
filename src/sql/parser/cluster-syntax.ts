/** Syntax tree of KalamDB's CLUSTER statements. */

export type ClusterAction =
  | { readonly name: 'snapshot' | 'trigger-election' | 'stepdown' | 'rebalance' | 'clear' }
  | { readonly name: 'purge'; readonly upto: number }
  /** KalamDB's numeric node id, or a member's name. */
  | { readonly name: 'transfer-leader'; readonly node: number | string }
