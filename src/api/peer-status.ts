/** What the status of a node says of one member: the same in every list of members. */

import type { NodeStatus, PeerStatus } from './execute.ts'

export interface PeerFacts {
  /** It is the node whose status this is. */
  readonly isSelf: boolean
  readonly isLeader: boolean
  readonly isActive: boolean
  readonly role: 'leader' | 'follower' | 'learner'
  /**
   * Entries of the log that it lacks. A node knows this of itself, by what it has applied, and the leader of all, by
   * what is surely on their disks. Null: not known here.
   */
  readonly lag: number | null
}

export function peerFacts(
  status: NodeStatus,
  { member, learner, reachable, matchIndex }: PeerStatus,
): PeerFacts {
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
