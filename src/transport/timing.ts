/**
 * Timeouts and intervals of the transport, in milliseconds. They depend on each other: a dead host is detected by
 * silence, a dead process immediately by its closed control connection, and a slow bulk transfer must look like
 * neither.
 */
export const timing = {
  /** The connect timeout, including TLS. It allows for a round trip of 300 ms and one lost packet. */
  connectMs: 2_000,
  /** After this long without an answer, a second dial may start in parallel. */
  unansweredMs: 50,
  /** The time allowed from connection to authentication, on either side. */
  handshakeMs: 2_000,
  /** The period of the single timer that services all connections. */
  tickMs: 50,
  /** A control connection pings when nothing was heard from its peer, on any connection, for this long. */
  pingAfterMs: 100,
  /**
   * Every connection pings after sending or receiving nothing for this long. So a node that only receives is heard too,
   * and silence indicates a failure.
   */
  idlePingAfterMs: 1_000,
  /** A dialled control connection pings at least this often, even when busy, so the round trip is always known. */
  measureEveryMs: 2_000,
  /** After this long without hearing from a peer, the work in its tunnels may go to another node. */
  tunnelSilentMs: 500,
  /** A control connection that heard nothing for this long is destroyed. */
  controlSilentMs: 3_000,
  /** The same for a bulk connection. Data still buffered by then must not arrive after its sender has given up. */
  bulkSilentMs: 5_000,
  /** The same for a peer without Feature.speaks, which may be silent while it slowly receives data. */
  oldBulkSilentMs: 10_000,
  /** After a stall of this length, a ping must confirm that the other side still has the connection open. */
  doubtAfterMs: 1_000,
  /**
   * After a stall of this length, a node breaks its tunnels. Their senders may have reported unknown outcomes, and be
   * unable to say so. Waiting for their silence could apply those writes later than clients are promised (R15).
   */
  tunnelStallMs: 10_000,
  /** The redial backoff doubles from the minimum to the maximum, and each wait is jittered down to half. */
  backoffMinMs: 20,
  backoffMaxMs: 500,
  /** The backoff after a refusal, which a retry rarely fixes. */
  refusedBackoffMinMs: 500,
  refusedBackoffMaxMs: 5_000,
  /** How long to wait for a lost dialled connection to return, before using the one that the peer dialled, if any. */
  redialMs: 1_000,
  /** A connection that was ended after a refusal frame is destroyed when it lingers for this long. */
  lingerMs: 1_000,
  /** A tick this late means that this process stalled, so the silence until now is not the peers' fault. */
  stalledMs: 500,
  /** A node that has been blocked for this long, and whose heartbeats cannot leave, asks its peers to repeat them. */
  repeatAfterMs: 50,
  /** They do so for at most this long, which delays the failover if the node's machine dies meanwhile. */
  repeatMs: 5_000,
  /** A connected peer is refused after it has not been admitted for this long, in which it can get its last answers. */
  dismissAfterMs: 1_000,
  /** The same refusal of the same host is reported once in this time. */
  refusalQuietMs: 10_000,
  /** A disconnected peer that this node does not dial is forgotten after this time. */
  forgetPeerMs: 600_000,
} as const

/**
 * After which time an answer that should take `leastMs` at most is late, from a node whose round trip is `rttMs` (NaN:
 * not measured). What was asked may need two round trips of that node's own, and one packet may get lost.
 */
export function answerMs(leastMs: number, rttMs: number): number {
  return Number.isNaN(rttMs) ? leastMs : Math.max(leastMs, 4 * rttMs)
}
