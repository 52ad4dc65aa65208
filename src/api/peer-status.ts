/** The summary of one member, derived from a node's status and shared by all member lists. */

import type { NodeStatus, PeerStatus } from './execute.ts'

export interface PeerSummary {
  /** The member is the node that reported the status. */
  readonly isSelf: boolean
  readonly isLeader: boolean
  readonly isActive: boolean
  readonly role: 'leader' | 'follower' | 'learner'
  /**
   * The number of log entries that it lacks, or null if unknown. A node knows its own lag from what it has applied; the
   * leader knows that of the others from what is durable on their disks.
   */
  readonly lag: number | null
}

export function peerSummary(
  status: NodeStatus,
  { member, learner, reachable, matchIndex }: PeerStatus,
): PeerSummary {
  const isSelf = member.peerId === status.peerId
  const isLeader = member.name === status.leader
  const held = isSelf ? status.appliedIndex : status.role === 'leader' && matchIndex > 0 ? matchIndex : null
  return {
    isSelf,
    isLeader,
    isActive: isSelf || reachable,
    role: isLeader ? 'leader' : learner ? 'learner' : 'follower',
    lag: isLeader ? 0 : held === null ? null : Math.max(0, status.lastIndex - held),
  }
}
