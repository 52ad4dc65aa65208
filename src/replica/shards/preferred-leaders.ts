/** Leader balancing (M24): chooses each shard's preferred leader among its replicas, and changes as few as it can. */
import type { ShardPlacement } from '../../engine/shards/placement.ts'
import type { PeerId } from '../../protocol/members.ts'

export function leaderCount(shards: readonly ShardPlacement[], node: PeerId): number {
  return shards.filter(({ preferredLeader }) => preferredLeader === node).length
}

export function balanceLeaders(shards: readonly ShardPlacement[]): readonly ShardPlacement[] {
  for (const node of new Set(shards.map(({ preferredLeader }) => preferredLeader))) {
    const better = relieve(shards, node)
    if (better !== null) return balanceLeaders(better)
  }
  return shards
}

/**
 * Passes one leadership from `busy` to a node that has at least two fewer; null if there is none. The two may share no
 * shard, so this searches for the shortest chain of nodes that each take one leadership and pass one on.
 */
function relieve(shards: readonly ShardPlacement[], busy: PeerId): readonly ShardPlacement[] | null {
  const most = leaderCount(shards, busy) - 2
  const reached = new Map([[busy, shards]])
  for (const [giver, changed] of reached) {
    for (const [at, shard] of shards.entries()) {
      if (shard.preferredLeader !== giver) continue
      for (const { node } of shard.replicas.filter((replica) => !reached.has(replica.node))) {
        const next = changed.with(at, { ...shard, preferredLeader: node })
        if (leaderCount(shards, node) <= most) return next
        reached.set(node, next)
      }
    }
  }
  return null
}
