/** Replica changes (M25): which replica a node must create or delete, so that it has those that the placement names. */

import { allReplicas, type Placement } from '../engine/shards/placement.ts'
import type { PeerId } from '../protocol/members.ts'
import type { ReplicaRecord } from '../storage/wal/types.ts'

export interface ReplicaChange extends ReplicaRecord {
  readonly shard: number
}

/**
 * After a restart the meta replica replays old placements. A node therefore creates only generations above the last in
 * its log, which keeps a deleted voter from returning without its log. It deletes a replica only if the placement
 * is at least as new as that replica.
 */
export function nextReplicaChange(
  { shards }: Placement,
  self: PeerId,
  records: ReadonlyMap<number, ReplicaRecord>,
): ReplicaChange | null {
  for (const [at, placed] of shards.entries()) {
    const shard = at + 1
    const wanted = allReplicas(placed).find(({ node }) => node === self)?.generation ?? 0
    const { generation, isDeleted } = records.get(shard) ?? { generation: 0, isDeleted: true }
    if (isDeleted && wanted > generation) return { shard, generation: wanted, isDeleted: false }
    if (!isDeleted && wanted !== generation && placed.generation >= generation)
      return { shard, generation, isDeleted: true }
  }
  return null
}
