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
export type MemberChange = Exclude<AdminRequest, { kind: 'moveNode' | 'rebalance' }>
type Named = Pick<JoinRequest, 'name' | 'peerAddress'>

/** True when nothing of `request` is left to be done. */
export function isDone(
  request: MemberChange,
  configuration: Configuration,
  connected: readonly NamedPeer[],
): boolean {
  switch (request.kind) {
    case 'addNode':
      return isVoterThere(request, configuration, connected)
    case 'replaceNode':
      return hasTakenOver(request, configuration, connected)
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

function isVoterThere(
  request: Named,
  configuration: Configuration,
  connected: readonly NamedPeer[],
): boolean {
  const { confState } = configuration
  const peer = memberThere(request, configuration, connected)
  return peer !== undefined && confState.voters.includes(peer) && confState.votersOutgoing.length === 0
}

/** The new node must be heard: one that is down may come back with an empty directory, to be replaced again. */
function hasTakenOver(
  request: Extract<MemberChange, { kind: 'replaceNode' }>,
  configuration: Configuration,
  connected: readonly NamedPeer[],
): boolean {
  const { old, name } = request
  const peer = memberThere(request, configuration, connected)
  if (!isVoterThere(request, configuration, connected)) return false
  if (!connected.some(({ peerId, isHeard }) => peerId === peer && isHeard)) return false
  if (old !== name && configuration.named(old) !== undefined) return false
  return configuration.former.some((former) => former.name === old && (old !== name || former.by === peer))
}
