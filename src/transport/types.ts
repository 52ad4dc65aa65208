/**
 * Interface of the peer transport: typed frames to and from the other members. There are two connections per direction
 * (control: small and urgent; bulk: appends and snapshot chunks), so votes and heartbeats never queue after data.
 * Frames may be lost when a connection breaks, but are never damaged or reordered within one connection. The sending
 * connection changes only on a reconnect and, once, from the accepted connection to the dialled one.
 */
import type { Clock } from '../lib/clock.ts'
import type { Random } from '../lib/random.ts'
import type { PeerId } from '../protocol/members.ts'
import type { Address, Connection, Network } from './network.ts'
import type { Tunnel } from './tunnel.ts'

export type Lane = 'control' | 'bulk'

/** The numbers are part of the wire format. The module that owns a frame type defines its payload. */
export const FrameType = {
  ping: 1,
  pong: 2,
  /** One Raft message (raft/message-codec.ts). */
  raft: 16,
  /** Commands forwarded from a gateway node to the leader, their refusals, and ReadIndex requests (replica/). */
  forward: 32,
  refuse: 33,
  readRequest: 34,
  readResponse: 35,
  openSession: 36,
  /** The leader's log time, and a member's clock readings (R12). */
  clock: 37,
  /** Snapshot transfer. */
  snapshot: 48,
  snapshotReply: 49,
  /** Parquet files of SQL tables (parquet/). */
  files: 50,
  /** Bootstrap (R8) and administration. */
  formation: 64,
  admin: 65,
  adminReply: 66,
  /** A leader invites a new node to become a member. */
  invite: 67,
  /** Cancellation of a PostgreSQL client's statement through another node (P24). */
  backends: 68,
  /** What a node of a cluster with shards reports about itself (M24). */
  nodeReport: 69,
  /** The only type on a connection for tunnels (tunnel.ts). */
  tunnel: 70,
  /** What a node reports about its backup schedule (backup/backup-reports.ts). */
  backupReport: 71,
} as const
export type FrameType = (typeof FrameType)[keyof typeof FrameType]

/** The fields of a node's hello. They are kept up to date for every connected peer. */
export interface HelloInfo {
  readonly name: string
  readonly incarnation: string
  readonly bootId: string
  /** '' before bootstrap. */
  readonly clusterId: string
  readonly redisAddress: string
  readonly httpAddress: string
  /** Absent if the Sentinel port is off. */
  readonly sentinelAddress?: string | undefined
  /** That of the first shard. Absent if the Redis Cluster ports are off. */
  readonly redisClusterAddress?: string | undefined
  /** The advertised peer address, whose host may be a wildcard; '' or absent if none is advertised. */
  readonly peerAddress?: string
  /** R7: the highest cluster version that its binary supports. */
  readonly engineLevel: number
  /** Its binary's draft of that version; 0 or absent if the version is closed. */
  readonly engineDraft?: number
  readonly wallMs: number
}

export interface PeerInfo extends HelloInfo {
  readonly peerId: PeerId
}

/** An address to keep connections to. */
export interface DialledPeer {
  /** The name of the expected node; '' if any may answer. */
  readonly name: string
  readonly address: string
  /** One of several addresses of a peer. The connection is refused if the peer is already reached at another. */
  readonly isSpare?: boolean
}

export interface TransportHandlers {
  /** A frame from an authenticated peer. `payload` is a view valid for as long as it is referenced. */
  onFrame(from: PeerInfo, type: FrameType, group: number, payload: Buffer): void
  /** The first connection from or to this peer is authenticated, or its hello changed. */
  onPeer(peer: PeerInfo): void
  /**
   * This lane now sends to the peer over a new connection (also called for the first one). Frames on the previous
   * connection may be lost, or arrive after newer ones.
   */
  onReconnected(peerId: PeerId, lane: Lane): void
  /**
   * The peer's control connection closed, was reset or fell silent: a hint that it died (fast
   * failover). There is one in each direction, so one death may be reported twice.
   */
  onControlLost(peerId: PeerId): void
  /**
   * After the transport refused someone: why, for the log (wrong secret, other cluster, old incarnation…).
   */
  onRefused(remote: string, reason: string): void
  /** A dialled node was refused, or has refused this one. Unless the link was up, it is not authenticated. */
  onDialRefused?(reason: string, byPeer: boolean): void
}

export interface ConnectedPeer {
  readonly info: PeerInfo
  /** Monotonic ms. */
  readonly lastHeardMs: number
  /** Frames can be sent to it. */
  readonly controlUp: boolean
  /** The host from which it last dialled this node; '' if it never has. */
  readonly cameFrom: string
}

/** Totals since this process started, over all connections with one peer. */
export interface PeerTraffic {
  readonly info: PeerInfo
  /** Smoothed round trip of pings; NaN before the first. */
  readonly rttMs: number
  /** Its wall clock minus this node's, as of the last ping; NaN before the first (R12). */
  readonly clockOffsetMs: number
  /** Connections that were made and authenticated, either direction. */
  readonly connections: number
  /** Frames that send() refused. */
  readonly framesDropped: number
  readonly framesIn: number
  readonly framesOut: number
  readonly bytesIn: number
  readonly bytesOut: number
}

/** An encoded Raft message that only shows that its sender is alive. */
export interface HeartbeatFrame {
  readonly to: PeerId
  readonly group: number
  readonly chunks: readonly Buffer[]
}

/** The part of the transport that one Raft group uses. Its peers are the group's replicas. */
export type GroupTransport = Pick<
  Transport,
  'send' | 'peers' | 'peerAt' | 'lastHeardMs' | 'rttMs' | 'bulkBytesIn' | 'connections' | 'queuedBytes'
>

/** M26: message streams between two members, for the work of clients. */
export interface PeerTunnels {
  /** Messages can be sent at once. They wait for the connection. */
  open(to: PeerId): Tunnel
  /** `accept` must set the tunnel's handlers at once. */
  serve(accept: (tunnel: Tunnel) => void): void
  /** The open tunnels, in both directions. */
  readonly count: number
}

export interface Transport {
  readonly tunnels: PeerTunnels
  /** Replaces the set of peers to stay connected to. An address whose node is unknown (bootstrap) has the name ''. */
  setPeers(peers: readonly DialledPeer[]): void
  /**
   * Queues a frame until the end of the event-loop iteration. False if there is no connection or its queue is full.
   * Large chunks are sent by reference, so the caller must not change them afterward.
   */
  send(to: PeerId, lane: Lane, type: FrameType, group: number, chunks: readonly Buffer[]): boolean
  /** Sends the queued frames now, for a caller with more work to do in this event-loop iteration. */
  flush(): void
  /** F19: sends heartbeats now, in the middle of work that blocks the event loop. Call it again as the work goes on. */
  sendWhileBlocked(heartbeats: readonly HeartbeatFrame[]): void
  /** For bootstrap only: sends by address, before peer ids are known. */
  sendTo(address: string, type: FrameType, payload: Buffer): boolean
  /** For bootstrap only: the node now answering at an address of setPeers(), or 'self' if it is this node. */
  peerAt(address: string): PeerInfo | 'self' | null
  /** Takes over a connection that another node made to one of this node's other listeners. */
  accept(connection: Connection): void
  /** Peers with an authenticated connection now, and when each was last heard (monotonic ms). */
  peers(): readonly ConnectedPeer[]
  /** Whether control frames can be sent to the peer. */
  isConnected(peerId: PeerId): boolean
  lastHeardMs(peerId: PeerId): number
  /** Smoothed round trip of pings; NaN before the first. */
  rttMs(peerId: PeerId): number
  /** The bytes received on the peer's current bulk connections. It grows while a large frame is arriving. */
  bulkBytesIn(peerId: PeerId): number
  /** The number of connections with the peer so far. While it is unchanged, no frame to or from it was lost. */
  connections(peerId: PeerId): number
  queuedBytes(peerId: PeerId, lane: Lane): number
  /** Counters for status pages: the traffic with every peer known. */
  traffic(): readonly PeerTraffic[]
  /** The port it listens on; 0 when it has none of its own. */
  readonly port: number
  /** Call when the hello changes (the cluster id after bootstrap), to notify connected peers. `wallMs` is ignored. */
  setHello(hello: HelloInfo): void
  /** Closes every connection immediately, which also stops heartbeats (shutdown, and the last resort of R4). */
  close(done: () => void): void
}

export interface TransportOptions {
  readonly network: Network
  readonly clock: Clock
  readonly random: Random
  /** Null: no port of its own; other nodes' connections come through accept(). */
  readonly listen: Address | null
  readonly hello: HelloInfo
  /** '' = none (loopback or --insecure). */
  readonly clusterSecret: string
  /**
   * For secret rotation: called at every handshake. Returns the current secret, then one that is still accepted. Open
   * connections are not affected.
   */
  readonly clusterSecrets?: () => readonly string[]
  /** The supported protocol versions; by default those of this binary (hello.ts). */
  readonly versions?: { readonly min: number; readonly max: number }
  /** Longest silence on a control connection before it is given up; default: controlSilentMs of timing.ts. */
  readonly silentMs?: number
  readonly handlers: TransportHandlers
  /**
   * An additional check by the node. Returns why the peer is refused (say, it was removed), or null.
   * Peers that are connected are checked again from time to time.
   */
  readonly admit?: (peer: PeerInfo) => string | null
}
