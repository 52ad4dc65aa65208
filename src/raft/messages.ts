/**
 * Raft messages, following the Raft paper and thesis. `term` is the sender's term, except that a PreVote request and
 * its grant carry the term of the proposed election. Message objects are immutable.
 */
import type { Entry } from '../protocol/entry.ts'
import type { PeerId } from '../protocol/members.ts'
import type { Index, SnapshotMeta, Term } from './types.ts'

interface Envelope {
  readonly from: PeerId
  readonly to: PeerId
  readonly term: Term
}

/** Asks whether the receiver would grant its vote in `term`, without changing its state (Raft thesis 9.6). */
export interface RequestPreVote extends Envelope {
  readonly kind: 'requestPreVote'
  /** The sender's last durable entry, which a crash cannot take back. */
  readonly lastIndex: Index
  readonly lastTerm: Term
}

/** Raft 5.2. With `transfer` the old leader requested the election, so voters do not protect it (Raft thesis 3.10). */
export interface RequestVote extends Envelope {
  readonly kind: 'requestVote'
  readonly lastIndex: Index
  readonly lastTerm: Term
  readonly transfer: boolean
}

export interface PreVoteResponse extends Envelope {
  readonly kind: 'preVoteResponse'
  readonly reject: boolean
}

export interface VoteResponse extends Envelope {
  readonly kind: 'voteResponse'
  readonly reject: boolean
}

/** Raft 5.3. Without entries it is a probe, or only announces the commit index. */
export interface AppendEntries extends Envelope {
  readonly kind: 'appendEntries'
  readonly prevIndex: Index
  readonly prevTerm: Term
  readonly commitIndex: Index
  /** Contiguous, the first at prevIndex + 1. */
  readonly entries: readonly Entry[]
}

export interface AppendResponse extends Envelope {
  readonly kind: 'appendResponse'
  /** If accepted, the log is durable and matches the leader's up to here. If rejected, the refused prevIndex. */
  readonly index: Index
  readonly reject: boolean
  /**
   * Rejected: the highest index at or below prevIndex whose term here is at most prevTerm, and its term (0 =
   * unknown).
   */
  readonly hintIndex: Index
  readonly hintTerm: Term
  /** R6: the sender's disk space state, as set by its host. */
  readonly space: number
}

export interface Heartbeat extends Envelope {
  readonly kind: 'heartbeat'
  /** Never beyond what the receiver acknowledged. */
  readonly commitIndex: Index
  /** The position of the newest ReadIndex round that began before this was sent (R3). */
  readonly position: number
  /** The heartbeat only announces the commit index and needs no response. */
  readonly isNews: boolean
  /** R22: the leader's log is durable up to here, so whatever the receiver has synced of it is committed. */
  readonly syncedIndex?: Index
}

export interface HeartbeatResponse extends Envelope {
  readonly kind: 'heartbeatResponse'
  /** The position of the heartbeat being answered. */
  readonly position: number
  /** R6, as in AppendResponse. */
  readonly space: number
}

/** Offers a snapshot, which the receiver's host then fetches from the sender. */
export interface InstallSnapshot extends Envelope {
  readonly kind: 'installSnapshot'
  readonly meta: SnapshotMeta
}

/** Tells the target of a leadership transfer to campaign immediately (Raft thesis 3.10). */
export interface TimeoutNow extends Envelope {
  readonly kind: 'timeoutNow'
}

export type Message =
  | RequestPreVote
  | PreVoteResponse
  | RequestVote
  | VoteResponse
  | AppendEntries
  | AppendResponse
  | Heartbeat
  | HeartbeatResponse
  | InstallSnapshot
  | TimeoutNow

/** Messages that may be large use a separate connection from heartbeats and votes. */
export function isBulk(message: Message): boolean {
  return message.kind === 'appendEntries' || message.kind === 'installSnapshot'
}
