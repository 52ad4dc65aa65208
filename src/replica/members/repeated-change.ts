/**
 * Idempotency of membership changes: detects that a requested change is already done. Administrators repeat a request
 * when its answer was lost with a connection or a leader. The evidence is replicated, so every leader has it.
 */

import { type AdminRequest, isJoin, type JoinRequest } from '../../api/execute.ts'
import type { PeerId } from '../../protocol/members.ts'
import type { Configuration } from './configuration.ts'

/** A connected peer, or this node, with the name that it claims. */
export interface NamedPeer {
  readonly name: string
  readonly peerId: PeerId
  /** It is certainly running. A connection alone may outlive its other end by seconds. */
  readonly isHeard: boolean
}

/** The requests that administrators make. */
export type MemberChange = Exclude<AdminRequest, { kind: 'moveNode' | 'rebalance' | 'setPlacement' }>
type Named = Pick<JoinRequest, 'name' | 'peerAddress'>

/** True when nothing of `request` is left to be done. `joined` are the voters and the permanent learners (M24). */
export function isDone(
  request: MemberChange,
  configuration: Configuration,
  connected: readonly NamedPeer[],
  joined: readonly PeerId[] = configuration.confState.voters,
): boolean {
  const hasJoined =
    isJoin(request) &&
    configuration.confState.votersOutgoing.length === 0 &&
    joined.includes(memberThere(request, configuration, connected) ?? 0)
  switch (request.kind) {
    case 'addNode':
      return hasJoined
    case 'replaceNode':
      return hasJoined && hasTakenOver(request, configuration, connected)
    case 'removeNode':
      return (
        configuration.named(request.name) === undefined &&
        configuration.former.some(({ name }) => name === request.name)
      )
    case 'transferLeader':
      return false
  }
}

/** True if an earlier leader has begun the change, so that the node is a learner. */
export function isBegun(request: MemberChange, configuration: Configuration): boolean {
  if (!isJoin(request)) return false
  const { name, peerAddress } = request
  return configuration.members.some(
    (member) =>
      member.name === name && member.peerAddress === peerAddress && configuration.isLearner(member.peerId),
  )
}

/** The member with this name and address; undefined if a node with another data directory uses the name. */
export function memberThere(
  { name, peerAddress }: Named,
  configuration: Configuration,
  connected: readonly NamedPeer[],
): PeerId | undefined {
  const member = configuration.named(name)
  if (member === undefined || member.peerAddress !== peerAddress) return undefined
  const isOther = connected.some((peer) => peer.name === name && peer.peerId !== member.peerId)
  return isOther ? undefined : member.peerId
}

/** The new node must be heard: one that is down may come back with an empty directory, to be replaced again. */
function hasTakenOver(
  request: Extract<MemberChange, { kind: 'replaceNode' }>,
  configuration: Configuration,
  connected: readonly NamedPeer[],
): boolean {
  const { old, name } = request
  const peer = memberThere(request, configuration, connected)
  if (!connected.some(({ peerId, isHeard }) => peerId === peer && isHeard)) return false
  if (old !== name && configuration.named(old) !== undefined) return false
  return configuration.former.some((former) => former.name === old && (old !== name || former.by === peer))
}
