/** A membership change in progress on the leader, with its waiters and its deadline. */

import { isJoin } from '../../api/execute.ts'
import type { PeerId } from '../../protocol/members.ts'
import { type Learning, learningText } from '../../protocol/membership-answers.ts'
import type { MemberChange } from './repeated-change.ts'

/** A change without progress fails after this time. */
const TIMEOUT_MS = 60_000
/** Writes pause during a leadership transfer, so its timeout is short. */
const TRANSFER_MS = 2_000
/** Waiters get a learner's progress after this time, because proxying nodes give up on the leader after 65 s. */
const REPORT_MS = 50_000
/** How often a failed Raft snapshot may restart. On a full disk it would do so forever. */
const RESTARTS = 3
/** The most repeats of one request that may wait. */
const WAITING_MAX = 64

type Done = (error: string | null) => void

interface Waiter {
  readonly done: Done
  readonly reportMs: number
}

export class MembershipOperation {
  readonly request: MemberChange
  readonly sinceMs: number
  /** Voters when the operation began: the joining node is none of them. */
  readonly initialVoters: ReadonlySet<PeerId>
  /** What it is waiting for, which becomes the error message at a timeout. */
  timeoutReason = 'the change was not completed in time'
  /** The member that a removal is working on; 0 before it has begun. */
  removing: PeerId = 0
  /** There are several if the request was repeated. */
  #waiting: Waiter[] = []
  #deadlineMs: number
  #learner: PeerId = 0
  #mostEntries = 0
  /** Raft snapshot progress: the bytes at the last check, the most since its last restart, and the restarts. */
  #bytes = 0
  #mostBytes = 0
  #restarts = 0

  constructor(request: MemberChange, nowMs: number, initialVoters: Iterable<PeerId>) {
    this.request = request
    this.sinceMs = nowMs
    this.#deadlineMs = nowMs + (request.kind === 'transferLeader' ? TRANSFER_MS : TIMEOUT_MS)
    this.initialVoters = new Set(initialVoters)
  }

  /** The joining node once it is catching up. That may take hours, so other changes do not wait for it. */
  get learner(): PeerId {
    return this.#learner
  }

  isSame(request: MemberChange): boolean {
    return identity(this.request) === identity(request)
  }

  isLate(nowMs: number): boolean {
    return nowMs > this.#deadlineMs
  }

  /** The error message at a timeout. */
  get timeoutText(): string {
    const { request, timeoutReason } = this
    if (request.kind === 'transferLeader')
      return (
        'leadership was not transferred in time; ' +
        `${request.to ?? 'another member'} must be up to date, be reachable and have free disk space`
      )
    return isJoin(request)
      ? `${request.name} at ${request.peerAddress} did not become a member: ${timeoutReason}`
      : timeoutReason
  }

  /** False when too many wait already. */
  wait(request: MemberChange, done: Done, nowMs: number): boolean {
    if (this.#waiting.length >= WAITING_MAX) return false
    const waitMs = isJoin(request) ? (request.waitMs ?? REPORT_MS) : 0
    this.#waiting.push({ done, reportMs: nowMs + Math.min(waitMs, REPORT_MS) })
    return true
  }

  /** Records the joining node's progress. Any advance extends the deadline. */
  onProgress(name: string, peer: PeerId, learning: Learning, nowMs: number): void {
    const hasProgressed = this.#hasProgressed(learning)
    if (hasProgressed || peer !== this.#learner) this.#deadlineMs = nowMs + TIMEOUT_MS
    this.#learner = peer
    const { done, total, unit } = learning
    this.timeoutReason = `it received ${done} of ${total} ${unit} and then made no progress for a minute; check its log`
    const due = this.#waiting.filter(({ reportMs }) => nowMs >= reportMs)
    if (due.length === 0) return
    this.#waiting = this.#waiting.filter(({ reportMs }) => nowMs < reportMs)
    for (const waiting of due) waiting.done(learningText(name, learning))
  }

  #hasProgressed({ done, total, unit }: Learning): boolean {
    // One shard may take hours, and only its leader sees the progress. The node is connected, or this is not called.
    if (unit === 'shards') return true
    if (unit === 'entries') {
      if (done <= this.#mostEntries) return false
      this.#mostEntries = done
      this.#restarts = 0
      return true
    }
    const mayRestart = this.#restarts < RESTARTS
    if (done < this.#bytes && mayRestart) {
      this.#restarts++
      this.#mostBytes = 0
    }
    this.#bytes = done
    const isMore = done > this.#mostBytes
    if (isMore) this.#mostBytes = done
    // A complete Raft snapshot is being installed.
    return isMore || (done >= total && mayRestart)
  }

  finish(error: string | null): void {
    for (const { done } of this.#waiting.splice(0)) done(error)
  }
}

/** `waitMs` is not part of a request's identity. */
function identity(request: MemberChange): string {
  return JSON.stringify(request, (key, value) => (key === 'waitMs' ? undefined : value))
}
