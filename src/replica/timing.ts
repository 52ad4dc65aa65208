/** Timeouts between nodes. On slow networks or machines, operators raise them on every node. */
import { limits } from '../protocol/limits.ts'
import { timing } from '../transport/timing.ts'

/** All in milliseconds. */
export interface Timing {
  /** The election timeout: a follower campaigns after a random silence between this and twice this. */
  readonly electionMs: number
  /** The leader's heartbeat interval; at most half of `electionMs`. */
  readonly heartbeatMs: number
  /** R15: silence of a majority after which commands are refused. */
  readonly silenceMs: number
  /** R15: how long a command waits for a leader, or for its outcome. */
  readonly holdMs: number
  /** M24: how long a demoted replica stays a member. Only simulations shorten it. */
  readonly departureMs?: number
}

export const DEFAULT_TIMING: Timing = {
  electionMs: 400,
  heartbeatMs: 50,
  silenceMs: 1_000,
  holdMs: limits.holdMs,
}

/**
 * The silence after which a peer connection counts as broken and the peer as lost. It is never shorter than the longest
 * election timeout.
 */
export function linkSilentMs({ electionMs }: Timing): number {
  return Math.max(timing.controlSilentMs, 2 * electionMs)
}

/** A longer round trip indicates a stalled node rather than a slow link. */
const RTT_MAX_MS = 1_000

/**
 * The election timeout for voters whose longest round trip is `rttMs`. It must allow for a vote, for a new leader to
 * hear its majority, and for a lost packet, which is retransmitted a round trip and a few heartbeats later.
 */
export function electionMsForRtt({ electionMs }: Timing, rttMs: number): number {
  return Math.max(electionMs, 200 + 2 * Math.min(rttMs, RTT_MAX_MS))
}

/** One tick of the core. */
export const TICK_MS = 10

/**
 * R1: how long followers may still be busy with a slow command that the leader has finished. They must answer at least
 * every second election timeout meanwhile, as they do during a large commit (O16).
 */
export function blockedFollowerTicks(appliedMs: number): number {
  return Math.ceil(Math.min(2 * appliedMs, timing.repeatMs) / TICK_MS)
}

/** The timeouts in ticks, for the Raft core. */
export function coreTicks({ electionMs, heartbeatMs }: Timing): {
  readonly electionTicks: number
  readonly heartbeatTicks: number
} {
  return {
    electionTicks: Math.round(electionMs / TICK_MS),
    heartbeatTicks: Math.max(1, Math.round(heartbeatMs / TICK_MS)),
  }
}
