/**
 * Shard transport (M25): the node's transport as one replica of a shard sees it. Its peers are replicas, whereas the
 * transport's are nodes. Every payload begins with the generations of its sender and its receiver, each a u32. A frame
 * for a node's earlier replica thus never reaches a later one, which has neither that replica's log nor its vote.
 */
import {
  allReplicas,
  FIRST_GENERATION,
  type PlacedReplica,
  replicaId,
  type ShardPlacement,
} from '../../engine/shards/placement.ts'
import { readU32, viewOf, writeU32 } from '../../lib/bytes.ts'
import { type Member, type PeerId, peerIdOf } from '../../protocol/members.ts'
import type {
  ConnectedPeer,
  FrameType,
  GroupTransport,
  HeartbeatFrame,
  Lane,
  PeerInfo,
} from '../../transport/types.ts'

const HEADER_SIZE = 8

interface Route {
  readonly node: PeerId
  readonly header: Buffer
}

export class ShardTransport implements GroupTransport {
  readonly generation: number
  readonly #nodes: GroupTransport
  readonly #members: () => readonly Member[]
  /** The replicas that have been members, or have sent a frame. A new replica does not know its leader as a member. */
  readonly #routes = new Map<PeerId, Route>()

  constructor(nodes: GroupTransport, generation: number, members: () => readonly Member[]) {
    this.generation = generation
    this.#nodes = nodes
    this.#members = members
  }

  /**
   * Returns the sending replica and the payload proper; null if the frame is for another generation, or from a replica
   * that has left `placed`. After an unsafe recovery (M23), such replicas can still elect a leader among themselves.
   */
  receive(
    from: PeerInfo,
    frame: Buffer,
    placed?: ShardPlacement,
  ): readonly [from: PeerInfo, payload: Buffer] | null {
    if (frame.length < HEADER_SIZE || readU32(frame, 4) !== this.generation) return null
    const sender = { node: from.peerId, generation: readU32(frame, 0) }
    const peerId = replicaId(sender)
    const isCovered = placed !== undefined && sender.generation <= placed.generation
    if (isCovered && !allReplicas(placed).some((one) => replicaId(one) === peerId)) return null
    if (!this.#routes.has(peerId)) this.#addRoute(sender)
    return [peerId === from.peerId ? from : { ...from, peerId }, viewOf(frame, HEADER_SIZE)]
  }

  /** The known replicas on a node, including former ones. */
  replicasOn(node: PeerId): PeerId[] {
    return [...this.#routes].flatMap(([peer, route]) => (route.node === node ? [peer] : []))
  }

  /** Addresses a heartbeat to its replica's node. */
  forNode({ to, group, chunks }: HeartbeatFrame): HeartbeatFrame[] {
    const route = this.#routeTo(to)
    return route === undefined ? [] : [{ to: route.node, group, chunks: [route.header, ...chunks] }]
  }

  send(to: PeerId, lane: Lane, type: FrameType, group: number, chunks: readonly Buffer[]): boolean {
    const route = this.#routeTo(to)
    return route !== undefined && this.#nodes.send(route.node, lane, type, group, [route.header, ...chunks])
  }

  peers(): readonly ConnectedPeer[] {
    const nodes = this.#nodes.peers()
    return this.#members().flatMap(({ peerId }) => {
      const peer = nodes.find(({ info }) => info.peerId === this.#nodeOf(peerId))
      return peer === undefined ? [] : [{ ...peer, info: { ...peer.info, peerId } }]
    })
  }

  /** M5: only the meta group tracks addresses. */
  peerAt(): null {
    return null
  }

  lastHeardMs(peer: PeerId): number {
    return this.#nodes.lastHeardMs(this.#nodeOf(peer))
  }

  rttMs(peer: PeerId): number {
    return this.#nodes.rttMs(this.#nodeOf(peer))
  }

  bulkBytesIn(peer: PeerId): number {
    return this.#nodes.bulkBytesIn(this.#nodeOf(peer))
  }

  connections(peer: PeerId): number {
    return this.#nodes.connections(this.#nodeOf(peer))
  }

  queuedBytes(peer: PeerId, lane: Lane): number {
    return this.#nodes.queuedBytes(this.#nodeOf(peer), lane)
  }

  #nodeOf(peer: PeerId): PeerId {
    return this.#routeTo(peer)?.node ?? 0
  }

  #routeTo(peer: PeerId): Route | undefined {
    const known = this.#routes.get(peer)
    const member = known === undefined ? this.#members().find(({ peerId }) => peerId === peer) : undefined
    if (member === undefined) return known
    const node = peerIdOf(member.name, member.incarnation)
    return this.#addRoute({ node, generation: peer - node + FIRST_GENERATION })
  }

  #addRoute(replica: PlacedReplica): Route {
    const header = Buffer.alloc(HEADER_SIZE)
    writeU32(header, 0, this.generation)
    writeU32(header, 4, replica.generation)
    const route = { node: replica.node, header }
    this.#routes.set(replicaId(replica), route)
    return route
  }
}
