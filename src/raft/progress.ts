/**
 * Progress: the leader's replication state for one follower. It is one of:
 *
 *   probe      one appendEntries at a time, until the follower's log is known to match somewhere
 *   replicate  a pipeline: `next` runs ahead optimistically, bounded by the inflight window
 *   snapshot   nothing is appended until the follower has caught up to the leader's log
 *
 * Invariant: match < next, always. `match` never decreases within a term.
 */
import { assert } from '../lib/assert.ts'
import type { PeerId } from '../protocol/members.ts'
import { Inflights } from './inflights.ts'
import type { Index } from './types.ts'

export type ProgressState = 'probe' | 'replicate' | 'snapshot'

export interface WindowLimits {
  readonly inflightMessages: number
  readonly inflightBytes: number
}

export class Progress {
  readonly peer: PeerId
  /** The highest index known to be durable on the follower and to match the leader's log. */
  match: Index = 0
  /** The next index to send. */
  next: Index = 1
  state: ProgressState = 'probe'
  /** probe: a message is in flight, and nothing more is sent until an append or heartbeat response arrives. */
  probeSent = false
  /** snapshot: the index of the snapshot it was offered. */
  pendingSnapshot: Index = 0
  /** snapshot: ticks since it was offered; an offer may get lost and is repeated. */
  offerAge = 0
  /** The highest commit index sent to the follower. */
  sentCommit: Index = 0
  /** The follower has responded since the last quorum check. */
  recentActive = false
  /** R6: its last reported disk space state. */
  space = 0
  /** `match` at the last heartbeat tick. If it is unchanged at the next one, appends may have been lost. */
  matchAtTick: Index = 0
  /** The leader's last index at that tick. Later entries were sent since then. */
  lastIndexAtTick: Index = Number.MAX_SAFE_INTEGER
  /** Set by a heartbeat tick, and cleared by the response that triggers the check for lost appends. */
  checkDue = false
  readonly inflights: Inflights

  constructor(peer: PeerId, next: Index, limits: WindowLimits) {
    this.peer = peer
    this.next = next
    this.inflights = new Inflights(limits.inflightMessages, limits.inflightBytes)
  }

  /** Resets everything except the peer id and the disk space state, at the start of a term. */
  reset(next: Index): void {
    this.match = 0
    this.next = next
    this.#enter('probe')
    this.sentCommit = 0
    this.recentActive = false
    this.matchAtTick = 0
    this.lastIndexAtTick = Number.MAX_SAFE_INTEGER
    this.checkDue = false
  }

  becomeProbe(): void {
    const afterSnapshot = this.state === 'snapshot' ? this.pendingSnapshot + 1 : 0
    this.#enter('probe')
    this.next = Math.max(this.match + 1, afterSnapshot)
  }

  becomeReplicate(): void {
    this.#enter('replicate')
    this.next = this.match + 1
  }

  becomeSnapshot(index: Index): void {
    assert(
      index >= this.match,
      () => `Snapshot ${index} is older than the follower's match index ${this.match}`,
    )
    this.#enter('snapshot')
    this.pendingSnapshot = index
    this.next = index + 1
  }

  #enter(state: ProgressState): void {
    this.state = state
    this.probeSent = false
    this.pendingSnapshot = 0
    this.offerAge = 0
    this.inflights.reset()
  }

  /** No entries may be sent now. */
  isPaused(): boolean {
    if (this.state === 'probe') return this.probeSent
    return this.state === 'snapshot' || this.inflights.full
  }

  /** Accounts for an appendEntries whose last entry is `last`; `bytes` is 0 when it carried none. */
  sent(last: Index, bytes: number, hasEntries: boolean): void {
    if (this.state === 'replicate') {
      if (!hasEntries) return
      this.next = last + 1
      this.inflights.add(last, bytes)
    } else {
      this.probeSent = true
    }
  }

  /** Handles an acknowledgement up to `index`. Returns false if it is not new. */
  acknowledge(index: Index): boolean {
    if (index <= this.match) return false
    this.match = index
    this.next = Math.max(this.next, index + 1)
    this.probeSent = false
    return true
  }

  /**
   * Handles a rejection of prevIndex `rejected`; `matchHint` is where the logs may match. Returns false if it is stale,
   * because it was already handled or a later acknowledgement contradicts it.
   */
  reject(rejected: Index, matchHint: Index): boolean {
    if (this.state === 'replicate') {
      if (rejected <= this.match) return false
      this.becomeProbe()
      return true
    }
    if (this.state === 'snapshot' || this.next - 1 !== rejected) return false
    this.next = Math.max(Math.min(rejected, matchHint + 1), this.match + 1)
    this.probeSent = false
    return true
  }
}
