/** A membership change under way on the leader: who waits for it, and how long it may go on. */

import { isJoin } from '../../api/execute.ts'
import type { PeerId } from '../../protocol/members.ts'
import { type Learning, learningText } from '../../protocol/membership-answers.ts'
import type { MemberChange } from './repeated-change.ts'

/** A change in which nothing moves ends after this long. */
const PATIENCE_MS = 60_000
/** Writes stand still while a transfer is tried, so it is not tried for long. */
const TRANSFER_MS = 2_000
/** Who waits for a node that learns is told how far it is after this long: nodes give their leader up after 65 s. */
const NEWS_MS = 50_000
/** A snapshot may fail, and come again from its start, so often; on a full disk it would for ever. */
const RESTARTS = 3
/** Repeats of one request that wait with it. */
const WAITING_MAX = 64

type Done = (error: string | null) => void

interface Waiting {
  readonly done: Done
  readonly newsMs: number
}

export class Operation {
  readonly request: MemberChange
  readonly sinceMs: number
  /** Voters when the operation began: the joining node is none of them. */
  readonly initialVoters: ReadonlySet<PeerId>
  /** What it waits for, as the reason why it was not done in time. */
  lack = 'the change was not completed in time'
  /** More than one when it was asked for again meanwhile. */
  #waiting: Waiting[] = []
  #deadlineMs: number
  #learner: PeerId = 0
  #mostEntries = 0
  /**
   * Of the snapshot: what it had at the last look, the most since it last began from its start, and how often it did.
   */
  #bytes = 0
  #mostBytes = 0
  #restarts = 0

  constructor(request: MemberChange, nowMs: number, initialVoters: Iterable<PeerId>) {
    this.request = request
    this.sinceMs = nowMs
    this.#deadlineMs = nowMs + (request.kind === 'transferLeader' ? TRANSFER_MS : PATIENCE_MS)
    this.initialVoters = new Set(initialVoters)
  }

  /** The joining node, once it learns all data, which may take hours: other changes need not wait for that. */
  get learner(): PeerId {
    return this.#learner
  }

  isSame(request: MemberChange): boolean {
    return identity(this.request) === identity(request)
  }

  isLate(nowMs: number): boolean {
    return nowMs > this.#deadlineMs
  }

  /** Why it ends when it is late. */
  get timeoutText(): string {
    const { request, lack } = this
    if (request.kind === 'transferLeader')
      return `${request.to ?? 'another member'} must be up to date, reachable and have room on its disk`
    return isJoin(request)
      ? `${request.name} at ${request.peerAddress} did not become a member: ${lack}`
      : lack
  }

  /** False when too many wait already. */
  wait(request: MemberChange, done: Done, nowMs: number): boolean {
    if (this.#waiting.length >= WAITING_MAX) return false
    const waitMs = isJoin(request) ? (request.waitMs ?? NEWS_MS) : 0
    this.#waiting.push({ done, newsMs: nowMs + Math.min(waitMs, NEWS_MS) })
    return true
  }

  /** The joining node has so much: that it gets more gives it time. */
  learns(name: string, peer: PeerId, learning: Learning, nowMs: number): void {
    const hasMoved = this.#hasMoved(learning)
    if (hasMoved || peer !== this.#learner) this.#deadlineMs = nowMs + PATIENCE_MS
    this.#learner = peer
    const { done, total, unit } = learning
    this.lack = `it has ${done} of ${total} ${unit} and got no more for a minute; its log may say why`
    const told = this.#waiting.filter(({ newsMs }) => nowMs >= newsMs)
    if (told.length === 0) return
    this.#waiting = this.#waiting.filter(({ newsMs }) => nowMs < newsMs)
    for (const waiting of told) waiting.done(learningText(name, learning))
  }

  #hasMoved({ done, total, unit }: Learning): boolean {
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
    // A complete snapshot is being installed.
    return isMore || (done >= total && mayRestart)
  }

  finish(error: string | null): void {
    for (const { done } of this.#waiting.splice(0)) done(error)
  }
}

/** How long somebody waits is no part of what is asked for. */
function identity(request: MemberChange): string {
  return JSON.stringify(request, (key, value) => (key === 'waitMs' ? undefined : value))
}
