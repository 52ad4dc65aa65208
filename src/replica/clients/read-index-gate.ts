/**
 * ReadIndex on the gateway node (R3): the gate for linearizable reads of this node's clients. All reads that are queued
 * before a ReadIndex round is sent share it. The leader confirms the round with an index
 * (leader/read-index.ts). A read is served once that index is applied here and the preceding write of its connection is
 * resolved. Reads have no effects, so a round that times out is repeated, and the first answer counts.
 */
import { assert } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import { answerMs } from '../../transport/timing.ts'
import type { ReadIndexRequest, ReadIndexResponse } from '../frames.ts'
import { isOverdue, type PendingRead, refuseRead, sweepReads, waitsForWrite } from './pending.ts'

/** The most rounds in flight. Reads that arrive meanwhile are batched into the next one. */
const ROUNDS_IN_FLIGHT = 2
/** With a long round trip, another round starts after this time, so that a read waits only for its own round. */
const SPACING_MS = 10
/** A round is repeated after this time without an answer, or later if the leader is distant. */
const ROUND_TIMEOUT_MS = 250

interface ReadIndexRound {
  readonly request: number
  readonly reads: readonly PendingRead[]
  /** Earlier rounds that timed out. This round confirms their reads too. */
  readonly earlier: readonly ReadIndexRound[]
  readonly sentMs: number
  /** It timed out and was repeated. Its answer still counts until the leader changes. */
  isLate: boolean
  /** Confirmed, or nobody waits for it any more. */
  isSettled: boolean
  index: number
}

const NONE: readonly ReadIndexRound[] = []

export interface ReadIndexGateOptions {
  /** Sends the request to the leader. Returns false if there is none or the request was certainly not sent. */
  readonly ask: (request: Omit<ReadIndexRequest, 'term'>) => boolean
  /** Runs the read now: every condition of R3 holds. */
  readonly serve: (read: PendingRead) => void
  /** G6: calls back when the records of all reads so far are in memory; false: there is nothing to wait for. */
  readonly whenExpected: (done: () => void) => boolean
  readonly hasQuorum: () => boolean
  /** The round-trip time to the leader; NaN if unknown. */
  readonly rttMs: () => number
  /**
   * The number of the first round. It differs in every process, because an answer to an earlier process of this node
   * may still arrive, with an index that is too low.
   */
  readonly firstRequest: number
}

export class ReadIndexGate {
  readonly #options: ReadIndexGateOptions
  #queued: PendingRead[] = []
  /** The rounds that timed out, which the next one repeats. */
  #toRepeat: ReadIndexRound[] = []
  /** The unanswered rounds by request number, oldest first. All were sent to the current leader in its term. */
  readonly #asked = new Map<number, ReadIndexRound>()
  /** How many of them have not timed out. */
  #inFlight = 0
  #newestMs = 0
  #confirmed: ReadIndexRound[] = []
  /** Confirmed rounds up to this index wait only for prefetched records (G6). */
  #appliedIndex = 0
  #nextRequest: number
  #tickMs = 0
  #closing = false
  /** Counters for status and tests. */
  rounds = 0
  served = 0

  constructor(options: ReadIndexGateOptions) {
    this.#options = options
    this.#nextRequest = options.firstRequest
  }

  get waiting(): number {
    let count = this.#queued.length
    for (const round of this.#asked.values()) count += round.reads.length
    for (const round of this.#confirmed) count += round.reads.length
    return count
  }

  submit(read: PendingRead): void {
    if (this.#closing) return refuseRead(read, 'SHUTTING_DOWN')
    if (!this.#options.hasQuorum()) return refuseRead(read, 'NO_QUORUM')
    if (this.#queued.length >= limits.pendingReads) return refuseRead(read, 'OVERLOADED')
    this.#queued.push(read)
  }

  /** R12: a read met a key that has expired by `nowMs` but not by the applied stamp. The next round requests a tick. */
  wantTick(nowMs: number): void {
    this.#tickMs = Math.max(this.#tickMs, nowMs)
  }

  /** Starts a round for the queued reads. Called once per event-loop iteration. */
  flush(nowMs: number): void {
    if (this.#queued.length === 0 && this.#tickMs === 0 && this.#toRepeat.length === 0) return
    if (this.#inFlight >= ROUNDS_IN_FLIGHT && nowMs - this.#newestMs < SPACING_MS) return
    const request = this.#nextRequest
    assert(!this.#asked.has(request), () => `ReadIndex round ${request} was already requested`)
    if (!this.#options.ask({ request, tickMs: this.#tickMs })) return
    this.#nextRequest = (request + 1) >>> 0
    this.#tickMs = 0
    this.#asked.set(request, {
      request,
      reads: this.#queued,
      earlier: this.#toRepeat.length === 0 ? NONE : this.#toRepeat,
      sentMs: nowMs,
      isLate: false,
      isSettled: false,
      index: 0,
    })
    this.#inFlight++
    this.#newestMs = nowMs
    this.#queued = []
    if (this.#toRepeat.length > 0) this.#toRepeat = []
    this.rounds++
  }

  /** The leader confirmed a round, and with it every read that was queued before the round was sent. */
  confirmed(response: ReadIndexResponse, appliedIndex: number): void {
    const round = this.#asked.get(response.request)
    if (round === undefined) return
    for (const earlier of round.earlier) this.#confirm(earlier, response, appliedIndex)
    this.#confirm(round, response, appliedIndex)
  }

  #confirm(round: ReadIndexRound, response: ReadIndexResponse, appliedIndex: number): void {
    if (round.isSettled) return
    this.#settle(round)
    round.index = response.index
    for (const read of round.reads) read.nowMs = Math.max(read.nowMs, response.stampMs)
    this.#appliedIndex = appliedIndex
    const isAwaited =
      round.index > appliedIndex || this.#options.whenExpected(() => this.applied(appliedIndex))
    if (isAwaited) this.#confirmed.push(round)
    else this.#serveRound(round)
  }

  #settle(round: ReadIndexRound): void {
    assert(round.isLate || this.#inFlight > 0, () => `ReadIndex round ${round.request} was not in flight`)
    round.isSettled = true
    this.#asked.delete(round.request)
    if (!round.isLate) this.#inFlight--
    else if (this.#toRepeat.length > 0) this.#toRepeat = this.#toRepeat.filter((other) => other !== round)
  }

  /** Serves every confirmed read whose index is applied. */
  applied(appliedIndex: number): void {
    if (this.#confirmed.length === 0) return
    const ready = this.#confirmed.filter((round) => round.index <= appliedIndex)
    if (ready.length === 0) return
    this.#confirmed = this.#confirmed.filter((round) => round.index > appliedIndex)
    for (const round of ready) this.#serveRound(round)
  }

  /**
   * The leader or the term has changed, so answers to earlier requests no longer count. Neither do indexes that are not
   * applied yet: the entry that a read waits for may no longer be in any log. `others` are reads that had passed the
   * gate and must be confirmed again.
   */
  restart(others: readonly PendingRead[] = []): void {
    const rounds = [...this.#confirmed, ...this.#asked.values()]
    const again = others.concat(rounds.flatMap(({ reads }) => reads))
    for (const read of again) read.nowMs = 0
    this.#asked.clear()
    this.#confirmed = []
    this.#toRepeat = []
    this.#inFlight = 0
    this.#queued = again.concat(this.#queued)
  }

  /** Repeats all unanswered rounds, because requests or answers may have been lost. */
  repeat(): void {
    for (const round of this.#asked.values()) this.#repeatRound(round)
  }

  #repeatRound(round: ReadIndexRound): void {
    if (round.isLate) return
    round.isLate = true
    this.#inFlight--
    // The rounds that it repeated are repeated with it.
    for (const earlier of round.earlier) if (!earlier.isSettled) this.#toRepeat.push(earlier)
    if (round.reads.length > 0) this.#toRepeat.push(round)
  }

  tick(nowMs: number, graceMs = 0): void {
    // Stop waiting for read-ahead: a hung disk must not hide behind I/O threads. A direct read exposes it (R4).
    this.applied(this.#appliedIndex)
    if (this.#inFlight > 0) {
      const lateMs = nowMs - answerMs(ROUND_TIMEOUT_MS, this.#options.rttMs())
      for (const round of this.#asked.values()) if (round.sentMs < lateMs) this.#repeatRound(round)
    }
    this.#sweep(nowMs - graceMs)
  }

  close(): void {
    this.#closing = true
    for (const read of this.#takeAll()) refuseRead(read, 'SHUTTING_DOWN')
  }

  #serveRound(round: ReadIndexRound): void {
    for (const read of round.reads) {
      if (read.done === null) continue
      if (waitsForWrite(read)) continue
      this.served++
      this.#options.serve(read)
    }
  }

  #sweep(nowMs: number): void {
    const quorum = this.#options.hasQuorum()
    if (this.#queued.some((read) => isOverdue(read, nowMs, quorum)))
      this.#queued = sweepReads(this.#queued, nowMs, quorum)
    for (const round of [...this.#asked.values(), ...this.#confirmed]) sweepReads(round.reads, nowMs, quorum)
    // Answers may never come and applying may stall, so abandoned rounds must not accumulate (R20).
    const isAwaited = (round: ReadIndexRound): boolean => round.reads.some((read) => read.done !== null)
    for (const round of this.#asked.values()) {
      const isOver = round.isLate && !isAwaited(round) && round.earlier.every(({ isSettled }) => isSettled)
      if (isOver) this.#settle(round)
    }
    if (this.#confirmed.length > 0) this.#confirmed = this.#confirmed.filter(isAwaited)
  }

  #takeAll(): PendingRead[] {
    const rounds = [...this.#asked.values(), ...this.#confirmed]
    const all = this.#queued.concat(rounds.flatMap(({ reads }) => reads))
    this.#queued = []
    this.#toRepeat = []
    this.#asked.clear()
    this.#confirmed = []
    return all
  }
}
