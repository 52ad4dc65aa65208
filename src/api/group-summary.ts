/** Group summaries (M6): what all displays of a node's Raft groups derive from its status. */

import { META_GROUP } from '../protocol/shards.ts'
import type { GroupStatus, NodeStatus } from './execute.ts'

/** The name that operators see. The only group of an unsharded cluster is called `data`. */
export function groupName(id: number, count: number): string {
  if (id !== META_GROUP) return `shard${id}`
  return count > 1 ? 'meta' : 'data'
}

/** The number of groups in the cluster, including those of which the node has no replica. */
export function groupCount({
  groups = [],
  shardCount = 0,
}: Partial<Pick<NodeStatus, 'groups' | 'shardCount'>>): number {
  return Math.max(groups.length, shardCount + 1)
}

/** The group can commit writes, as far as the reporting node knows. */
export function isGroupAvailable({ leader, quorum }: GroupStatus): boolean {
  return leader !== '' && quorum
}

/** KalamDB's fields for a member. Before bootstrap, a node knows only that there will be a meta group. */
export function groupCountFields(status: NodeStatus, member: string) {
  return {
    total_groups: groupCount(status),
    groups_leading: status.groups.filter(({ leader }) => leader === member).length,
  }
}
