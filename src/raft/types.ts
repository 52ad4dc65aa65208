/**
 * Public types of the Raft core, which is pure: it has no I/O, clock or randomness of its own. Terms and indexes are
 * integers up to 2^53 - 1. Index 0 with term 0 precedes the first entry.
 */
import type { Entry } from '../protocol/entry.ts'
import type { Member, PeerId } from '../protocol/members.ts'

export type Term = number
export type Index = number
export const NO_PEER: PeerId = 0

/** The state that must be durable before messages that depend on it are sent. */
export interface HardState {
  readonly term: Term
  /** The peer voted for in `term`, or NO_PEER. */
  readonly votedFor: PeerId
  readonly commitIndex: Index
}

/** A configuration; `votersOutgoing` is not empty while the change is joint (Raft 6, joint consensus). */
export interface ConfState {
  readonly voters: readonly PeerId[]
  readonly votersOutgoing: readonly PeerId[]
  readonly learners: readonly PeerId[]
  /** Voters of the outgoing configuration that become learners when the joint configuration is left. */
  readonly learnersNext: readonly PeerId[]
  /** The leader proposes leaving the joint configuration as soon as entering it is applied. */
  readonly autoLeave: boolean
}

export type ConfChangeStep =
  | { readonly kind: 'addVoter'; readonly peer: PeerId }
  | { readonly kind: 'addLearner'; readonly peer: PeerId }
  | { readonly kind: 'remove'; readonly peer: PeerId }

/**
 * A membership change. With no steps, it leaves the joint configuration. More than one step, or a change of more than
 * one voter, uses a joint configuration that is left automatically. `members` describes the added peers and is opaque
 * to the core.
 */
export interface ConfChange {
  readonly steps: readonly ConfChangeStep[]
  readonly members: readonly Member[]
}

export type Role = 'follower' | 'preCandidate' | 'candidate' | 'leader'

/** Describes the snapshot that a follower would be sent. The host transfers the data. */
export interface SnapshotMeta {
  readonly index: Index
  readonly term: Term
  readonly confState: ConfState
}

/**
 * The durable log of one group as the core reads it; never blocks. Entries above lastIndex are in the core's memory.
 */
export interface RaftLogReader {
  /** The first index that entries() can give; snapshot or compaction point + 1. */
  firstIndex(): Index
  lastIndex(): Index
  /** The term of `index`; known for firstIndex - 1 too; null when compacted or beyond lastIndex. */
  term(index: Index): Term | null
  /**
   * Returns entries [low, high): at most maxBytes, but at least one. The result is 'compacted' if low < firstIndex, or
   * 'pending' if they are not in memory; the log then fetches them and the host calls core.entriesFetched().
   */
  entries(low: Index, high: Index, maxBytes: number): readonly Entry[] | 'compacted' | 'pending'
  /**
   * The snapshot for a lagging follower, or null if none is ready; the host then makes one and calls
   * core.snapshotReady().
   */
  snapshot(): SnapshotMeta | null
}

/** A confirmed ReadIndex request. `position` came from readIndex(); serve the read once `index` is applied. */
export interface ReadState {
  readonly position: number
  readonly index: Index
}

/**
 * What the host must do, in this order: send `messages` (now); persist (entries, hardState) in one durable batch; when
 * durable, call core.persisted(number). Messages that must wait for it come in a later Ready, released by persisted().
 * Numbers grow by one and are acknowledged in order. One Ready object is reused by the core.
 */
export interface Ready<M> {
  number: number
  /** Changed term, vote or commit; null when none changed. */
  hardState: HardState | null
  /** True when entries or a changed term or vote must be synced; a changed commit alone may be written lazily. */
  mustSync: boolean
  /** Entries to append. If entries[0].index <= lastIndex, they replace the durable log from there on. */
  entries: readonly Entry[]
  /** Messages that may be sent immediately, without waiting for the disk. */
  messages: readonly M[]
  /** Entries up to here are committed and durable here: apply them. */
  applyTo: Index
  /** Confirmed reads. */
  reads: readonly ReadState[]
  /** Leadership was lost, so unconfirmed reads up to this position have failed; 0 if none have. */
  readsLostTo: number
  /**
   * A leader offered a snapshot that is ahead of this log. Fetch and install it, then call core.snapshotInstalled().
   */
  installSnapshot: { readonly meta: SnapshotMeta; readonly from: PeerId } | null
}
