/**
 * State of one Raft core, shared by the role modules. Only code in this directory uses it; other code sees RaftCore.
 * Fields are grouped by the role that writes them.
 */
import type { Random } from '../lib/random.ts'
import { limits as defaultLimits } from '../protocol/limits.ts'
import type { PeerId } from '../protocol/members.ts'
import type { Message } from './messages.ts'
import { Outbox } from './outbox.ts'
import { Persistence } from './persistence.ts'
import { RaftLog } from './raft-log.ts'
import { ReadIndexRounds } from './read-index.ts'
import { ProgressTracker } from './tracker.ts'
import type { SnapshotMeta, Term } from './types.ts'
import {
  type ConfState,
  type HardState,
  type Index,
  NO_PEER,
  type RaftLogReader,
  type Role,
} from './types.ts'
import { UncommittedBytes } from './uncommitted.ts'

export interface CoreLimits {
  /** The most appendEntries in flight to one follower. */
  readonly inflightMessages: number
  readonly inflightBytes: number
  /** The most entry bytes in one appendEntries. A larger entry is sent alone. */
  readonly appendBytes: number
  /** The most bytes proposed but not committed. Beyond that, propose() returns 'full'. */
  readonly uncommittedBytes: number
  /** The most reads waiting for a ReadIndex round. Beyond that, readIndex() returns null. */
  readonly pendingReads: number
}

export interface CoreOptions {
  readonly group: number
  readonly peerId: PeerId
  readonly log: RaftLogReader
  readonly random: Random
  /** As it was last persisted. */
  readonly hardState: HardState
  /** As of appliedIndex. */
  readonly confState: ConfState
  /** Entries up to here are in the state machine already. */
  readonly appliedIndex: Index
  /** The election timeout is drawn from [electionTicks, 2 * electionTicks). Default 40. */
  readonly electionTicks?: number
  /** Default 5. */
  readonly heartbeatTicks?: number
  readonly limits?: Partial<CoreLimits>
  readonly trace?: Trace
}

export class CoreState {
  readonly group: number
  readonly peerId: PeerId
  readonly random: Random
  electionTicks: number
  readonly heartbeatTicks: number
  readonly limits: CoreLimits
  readonly trace: Trace | null

  readonly log: RaftLog
  readonly tracker: ProgressTracker
  readonly outbox = new Outbox()
  readonly persistence = new Persistence()
  readonly reads: ReadIndexRounds
  readonly uncommitted: UncommittedBytes
  readonly votes = new Map<PeerId, boolean>()
  readonly voteOf = (peer: PeerId): boolean | null => this.votes.get(peer) ?? null
  readonly readVoteOf = (peer: PeerId): boolean | null =>
    peer === this.peerId || this.reads.hasAcknowledged(peer) ? true : null

  /** Invariant: the term never decreases, and votedFor belongs to it. */
  term: Term
  votedFor: PeerId
  role: Role = 'follower'
  /** The leader of `term`, or NO_PEER while none is known. */
  leader: PeerId = NO_PEER

  /** Ticks since the last sign of a leader, the last campaign, or (leader) the last quorum check. */
  electionElapsed = 0
  /** Randomized again on every change of role. */
  electionTimeout = 0
  heartbeatElapsed = 0
  /** Leader: for this many more ticks, it steps down only after two failed quorum checks in a row. */
  quorumGraceTicks = 0
  /** Leader: the last quorum check has failed. */
  hasMissedQuorum = false

  /** Leader: the target of a leadership transfer, or NO_PEER. Cleared on every change of role. */
  transferTarget: PeerId = NO_PEER
  transferElapsed = 0
  /** Leader: no configuration may be proposed before this index is applied. */
  pendingConfIndex: Index = 0
  /** Leader: an entry of its term is committed, so its commit index is current and reads may begin (Raft 8). */
  termCommitted = false
  /** Leader: appends may be due. takeReady() creates them, which batches one event-loop iteration's entries. */
  sendDue = false
  /** Leader: entries wait to be durable here before they are sent. */
  heldBack = false

  /** R22: the highest index that the leader of this term has announced as synced. Cleared on every change of role. */
  announcedIndex: Index = 0

  /** Follower: a leadership transfer arrived while a committed configuration was unapplied; campaign after it. */
  campaignWhenApplied = false

  /** Set by the host. */
  promotable = true
  heartbeatsWithheld = false
  space = 0

  /** A snapshot is being fetched and installed; the log is frozen meanwhile. */
  installing: { readonly meta: SnapshotMeta; readonly from: PeerId } | null = null

  constructor(options: CoreOptions) {
    this.group = options.group
    this.peerId = options.peerId
    this.random = options.random
    this.electionTicks = options.electionTicks ?? 40
    this.heartbeatTicks = options.heartbeatTicks ?? 5
    this.limits = { ...defaultLimits, ...options.limits }
    this.trace = options.trace ?? null
    this.term = options.hardState.term
    this.votedFor = options.hardState.votedFor
    this.reads = new ReadIndexRounds(this.limits.pendingReads)
    this.uncommitted = new UncommittedBytes(this.limits.uncommittedBytes)
    this.tracker = new ProgressTracker(options.peerId, options.confState, this.limits)
    this.log = new RaftLog(
      options.log,
      { commitIndex: options.hardState.commitIndex, appliedIndex: options.appliedIndex },
      (index) => this.#truncated(index),
    )
  }

  get isLeader(): boolean {
    return this.role === 'leader'
  }

  /** A leader was heard within the minimum election timeout, so vote requests are ignored (Raft thesis 4.2.3). */
  get hasLiveLeader(): boolean {
    return this.leader !== NO_PEER && this.electionElapsed < this.electionTicks
  }

  /** May this node campaign at all? */
  get canCampaign(): boolean {
    return this.promotable && this.installing === null && this.tracker.selfIsVoter
  }

  /**
   * Whether a candidate's own vote is durable. That is required even if the other votes suffice: a leader that crashed
   * and forgot its term could win the same term again and write different entries in it.
   */
  get ownVoteDurable(): boolean {
    return this.votes.get(this.peerId) === true
  }

  /** R3: a new leader serves no reads before its first commit, and none can be confirmed without heartbeats. */
  get canStartReads(): boolean {
    return this.role === 'leader' && this.termCommitted && !this.heartbeatsWithheld
  }

  /** R22, on the leader: every entry that some node may know to be committed is at or below this index. */
  get readIndex(): Index {
    return Math.max(this.log.commitIndex, this.announcedIndex)
  }

  /** R22: whether a read request that `peer` made in `term` proves by itself that this node was still the leader. */
  isConfirmedBy(peer: PeerId, term: Term): boolean {
    return term === this.term && this.canStartReads && this.tracker.isQuorumWith(peer)
  }

  /** R22: the index that this leader may announce as synced; 0 while a configuration is pending. */
  get announceableIndex(): Index {
    return this.log.hasPendingConfig ? 0 : this.log.stableIndex
  }

  /** R22, on a follower: commits what both it and the leader have synced. Returns true on progress. */
  commitAnnounced(): boolean {
    return this.log.commitInTerm(Math.min(this.announcedIndex, this.log.stableIndex), this.term)
  }

  /** Between `from` and 2 * `from` ticks. */
  randomTicks(from: number): number {
    return from + this.random.below(from)
  }

  #truncated(index: Index): void {
    this.persistence.truncated(index)
    this.trace?.({ kind: 'truncate', from: index })
  }
}

/**
 * Trace events, for simulation checkers, specification traces and debug logs. No event object is built without a
 * subscriber, and a subscriber must not call back into the core.
 */
export type TraceEvent =
  | { readonly kind: 'role'; readonly role: Role; readonly term: Term; readonly leader: PeerId }
  | { readonly kind: 'received'; readonly message: Message }
  | { readonly kind: 'commit'; readonly index: Index; readonly byCounting: boolean }
  | { readonly kind: 'truncate'; readonly from: Index }
  | { readonly kind: 'conf'; readonly conf: ConfState }

export type Trace = (event: TraceEvent) => void
