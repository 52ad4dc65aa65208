/**
 * The read gate (R3): linearizable reads of this node's clients. Reads that were queued before a round leaves share it;
 * the leader confirms the round with its commit index; a read is served here once that index is applied here and the
 * last write ahead of it on its connection is resolved. Reads have no effect, so a round whose answer is late is asked
 * again; whichever answer comes first counts.
 */
import { assert } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import { answerMs } from '../../transport/timing.ts'
import type { ReadRequest, ReadResponse } from '../frames.ts'
import { type PendingRead, refuseRead, waitsForWrite } from './pending.ts'

/** Rounds on their way at once: reads that come meanwhile gather for the next one. */
const ROUNDS = 2
/** On a long way one more leaves when the newest is so old: a read waits for its own round, not for those before. */
const SPACING_MS = 10
/** A round without an answer for this long is asked again, later when the leader is far away. */
const ROUND_MS = 250

interface Round {
  readonly request: number
  readonly reads: readonly PendingRead[]
  /** Earlier rounds that were not answered in time: their reads are asked for again with this one. */
  readonly earlier: readonly Round[]
  readonly sentMs: number
  /** Asked again. Its answer still counts until the leader changes. */
  isLate: boolean
  /** Confirmed, or nobody waits for it any more. */
  isSettled: boolean
  index: number
}

const NONE: readonly Round[] = []

export interface ReadGateOptions {
  /** Asks the leader; false when there is none or the request surely did not leave. */
  readonly ask: (request: ReadRequest) => boolean
  /** Runs the read now: every condition of R3 holds. */
  readonly serve: (read: PendingRead) => void
  /** G6: calls back when the records of all reads so far are in memory; false: there is nothing to wait for. */
  readonly whenExpected: (done: () => void) => boolean
  readonly hasQuorum: () => boolean
  /** Of the way to the leader; NaN when it is not known. */
  readonly rttMs: () => number
  /**
   * The number of the first round: another one in every process, because the answer to an earlier process of this node
   * may still come and has an index that is too low.
   */
  readonly firstRequest: number
}

export class ReadGate {
  readonly #options: ReadGateOptions
  #queued: PendingRead[] = []
  /** Late rounds that the next one asks for again. */
  #again: Round[] = []
  /** By request, oldest first: all of them were asked of the present leader, in its term. */
  readonly #asked = new Map<number, Round>()
  /** Of those, the ones that are not late. */
  #onTheirWay = 0
  #newestMs = 0
  #confirmed: Round[] = []
  /** Confirmed rounds up to here wait for nothing but records (G6). */
  #appliedIndex = 0
  #nextRequest: number
  #tickMs = 0
  #closing = false
  /** Counters for status and tests. */
  rounds = 0
  served = 0

  constructor(options: ReadGateOptions) {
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

  /** R12: a read met a key that is due by `nowMs` but not by the applied stamp; the next round asks for a tick too. */
  wantTick(nowMs: number): void {
    this.#tickMs = Math.max(this.#tickMs, nowMs)
  }

  /** Starts a round for what is queued. Called once per turn. */
  flush(nowMs: number): void {
    if (this.#queued.length === 0 && this.#tickMs === 0 && this.#again.length === 0) return
    if (this.#onTheirWay >= ROUNDS && nowMs - this.#newestMs < SPACING_MS) return
    const request = this.#nextRequest
    assert(!this.#asked.has(request), () => `Round ${request} was asked for already`)
    if (!this.#options.ask({ request, tickMs: this.#tickMs })) return
    this.#nextRequest = (request + 1) >>> 0
    this.#tickMs = 0
    this.#asked.set(request, {
      request,
      reads: this.#queued,
      earlier: this.#again.length === 0 ? NONE : this.#again,
      sentMs: nowMs,
      isLate: false,
      isSettled: false,
      index: 0,
    })
    this.#onTheirWay++
    this.#newestMs = nowMs
    this.#queued = []
    if (this.#again.length > 0) this.#again = []
    this.rounds++
  }

  /** The leader confirmed a round, and with it whatever was queued before it left. */
  confirmed(response: ReadResponse, appliedIndex: number): void {
    const round = this.#asked.get(response.request)
    if (round === undefined) return
    for (const earlier of round.earlier) this.#confirm(earlier, response, appliedIndex)
    this.#confirm(round, response, appliedIndex)
  }

  #confirm(round: Round, response: ReadResponse, appliedIndex: number): void {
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

  #settle(round: Round): void {
    assert(round.isLate || this.#onTheirWay > 0, () => `Round ${round.request} was not on its way`)
    round.isSettled = true
    this.#asked.delete(round.request)
    if (!round.isLate) this.#onTheirWay--
    else if (this.#again.length > 0) this.#again = this.#again.filter((other) => other !== round)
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
   * Another leader, or another term: answers to what was asked before do not count any more. Neither do indexes that
   * are not applied yet: an old entry that a read was to wait for may be in no log any more. `others`: reads that had
   * left the gate and are to be confirmed anew.
   */
  restart(others: readonly PendingRead[] = []): void {
    const rounds = [...this.#confirmed, ...this.#asked.values()]
    const again = others.concat(rounds.flatMap(({ reads }) => reads))
    for (const read of again) read.nowMs = 0
    this.#asked.clear()
    this.#confirmed = []
    this.#again = []
    this.#onTheirWay = 0
    this.#queued = again.concat(this.#queued)
  }

  /** Requests or answers may be lost: what is not answered is asked again. */
  repeat(): void {
    for (const round of this.#asked.values()) this.#repeatRound(round)
  }

  #repeatRound(round: Round): void {
    if (round.isLate) return
    round.isLate = true
    this.#onTheirWay--
    // What it repeated is repeated with it.
    for (const earlier of round.earlier) if (!earlier.isSettled) this.#again.push(earlier)
    if (round.reads.length > 0) this.#again.push(round)
  }

  tick(nowMs: number, graceMs = 0): void {
    // A medium that hangs must not hide behind its threads: whoever reads it himself is missed (R4).
    this.applied(this.#appliedIndex)
    if (this.#onTheirWay > 0) {
      const lateMs = nowMs - answerMs(ROUND_MS, this.#options.rttMs())
      for (const round of this.#asked.values()) if (round.sentMs < lateMs) this.#repeatRound(round)
    }
    this.#sweep(nowMs - graceMs)
  }

  close(): void {
    this.#closing = true
    for (const read of this.#takeAll()) refuseRead(read, 'SHUTTING_DOWN')
  }

  #serveRound(round: Round): void {
    for (const read of round.reads) {
      if (read.done === null) continue
      if (waitsForWrite(read)) continue
      this.served++
      this.#options.serve(read)
    }
  }

  #sweep(nowMs: number): void {
    const quorum = this.#options.hasQuorum()
    const expired = (read: PendingRead): boolean => !quorum || read.deadlineMs <= nowMs || read.session.closed
    const refuse = (read: PendingRead): void => refuseRead(read, quorum ? 'NO_LEADER' : 'NO_QUORUM')
    if (this.#queued.some(expired)) {
      for (const read of this.#queued) if (expired(read)) refuse(read)
      this.#queued = this.#queued.filter((read) => read.done !== null)
    }
    for (const round of [...this.#asked.values(), ...this.#confirmed]) {
      for (const read of round.reads) if (read.done !== null && expired(read)) refuse(read)
    }
    // Answers may not come, and applying may stand still for long: rounds that nobody waits for must not gather (R20).
    const isAwaited = (round: Round): boolean => round.reads.some((read) => read.done !== null)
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
    this.#again = []
    this.#asked.clear()
    this.#confirmed = []
    return all
  }
}
