/**
 * The links between the parts of replicas: what a frame means to this one, and how its client side and leader side
 * reach each other, on this node by a call, on another one by a frame.
 */
import type { Clock } from '../lib/clock.ts'
import type { Member } from '../protocol/members.ts'
import type { LeaderLink } from './clients/client-side.ts'
import type { OriginLink } from './leader/leader-side.ts'
import type { ReplicaParts } from './replica-parts.ts'
import type { WireHandlers } from './wire.ts'

export interface OwnProcess {
  readonly self: Member
  readonly bootId: string
  readonly clock: Clock
}

/** What frames of other nodes mean here. */
export function wireHandlers(replica: ReplicaParts, clock: Clock): WireHandlers {
  return {
    onMessage: (message) => {
      if (message.kind === 'appendEntries') replica.lag.heard(message.commitIndex)
      else if (message.kind === 'installSnapshot') replica.lag.heard(message.meta.index)
      replica.core.step(message)
    },
    onForward: (from, payload) => replica.leaderSide.proposer.receive(from, payload, clock.monotonicMs()),
    onRefuse: ({ stream, frame }) => replica.clients.origin.refused(stream, frame),
    onReadRequest: (from, request) => replica.leaderSide.readRequested(from, request),
    onReadResponse: (response) => replica.clients.gate.confirmed(response, replica.applier.index),
    onOpenSession: (from, bootId) => replica.leaderSide.reign.proposeSession(from, bootId),
    onClock: (from, frame) => replica.time.receive(from, frame),
    onSnapshotRequest: (from, request) =>
      replica.leaderSide.sender.receive(from, request, clock.monotonicMs()),
    onSnapshotReply: (from, reply, bytes) =>
      replica.intake.receiver.receive(from, reply, bytes, clock.monotonicMs()),
  }
}

/** From this node's clients to the leader, which may be this node. */
export function leaderLink(replica: ReplicaParts, own: OwnProcess): LeaderLink {
  const { self, bootId, clock } = own
  return {
    forward: (leader, chunks) => {
      if (leader !== self.peerId) return replica.wire.forward(leader, chunks)
      return replica.leaderSide.proposer.receive(leader, Buffer.concat(chunks), clock.monotonicMs())
    },
    isCrowded: (leader) => leader !== self.peerId && replica.wire.forwardIsCrowded(leader),
    ask: (leader, request) => {
      if (leader !== self.peerId) return replica.wire.readRequest(leader, request)
      return replica.leaderSide.readRequested(leader, request)
    },
    openSession: (leader) => {
      if (leader !== self.peerId) return replica.wire.openSession(leader, bootId)
      replica.leaderSide.reign.proposeSession(leader, bootId)
      return replica.leaderSide.reign.leading
    },
  }
}

/** From the leader to nodes with clients, of which this node is one. */
export function originLink(replica: ReplicaParts, own: OwnProcess): OriginLink {
  const { self } = own
  return {
    refuse: (origin, header, reason) => {
      if (origin === self.peerId) replica.clients.origin.refused(header.stream, header.frame)
      else replica.wire.refuse(origin, header, reason)
    },
    respond: (origin, response) => {
      if (origin === self.peerId) replica.clients.gate.confirmed(response, replica.applier.index)
      else replica.wire.readResponse(origin, response)
    },
    snapshot: (to, reply, bytes) => replica.wire.snapshotReply(to, reply, bytes),
  }
}
