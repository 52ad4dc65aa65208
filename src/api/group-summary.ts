/** Group summaries (M6): what all displays of a node's Raft groups derive from its status. */

import { META_GROUP } from '../protocol/shards.ts'
import type { GroupStatus, NodeStatus } from './execute.ts'

/** The name that operators see. The only group of an unsharded cluster is called `data`. */
export function groupName(id: number, groupCount: number): string {
  if (id !== META_GROUP) return `shard${id}`
  return groupCount > 1 ? 'meta' : 'data'
}

/** The group can commit writes, as far as the reporting node knows. */
export function isGroupAvailable({ leader, quorum }: GroupStatus): boolean {
  return leader !== '' && quorum
}

/** KalamDB's fields for a member. Before bootstrap, a node knows only that there will be a meta group. */
export function groupCountFields({ groups }: NodeStatus, member: string) {
  return {
    total_groups: Math.max(1, groups.length),
    groups_leading: groups.filter(({ leader }) => leader === member).length,
  }
}
