/**
 * Log time on one node (R12). The leader runs it and broadcasts it; the members carry it, for stale reads and for when
 * they lead. It counts only elapsed time, so no clock adjustment and no sleeping or dying node shortens or extends a
 * TTL. Wall clocks only determine the offset that converts log time to wall-clock time.
 */

import type { Engine } from '../../engine/types.ts'
import { assert } from '../../lib/assert.ts'
import type { Clock } from '../../lib/clock.ts'
import { ElapsedTime } from '../../lib/elapsed-time.ts'
import type { Logger } from '../../lib/logger.ts'
import { PAUSE_THRESHOLD_MS } from '../../lib/running-time.ts'
import type { Member, PeerId } from '../../protocol/members.ts'
import type { Configuration } from '../members/configuration.ts'
import { CarriedTime, CONFIRM_MS } from './carried-time.ts'
import type { ClockFrame, LeaderClockFrame } from './clock-frames.ts'
import { LogClock } from './log-clock.ts'
import { MemberClocks } from './member-clocks.ts'
import {
  DAY_MS,
  majorityOffset,
  nearestMedian,
  OUTAGE_DAYS,
  STAMP_MS,
  startWithoutCarrier,
  uncountedOutageMs,
  WRONG_MS,
} from './wall-clocks.ts'

/** How often a leader broadcasts the time, and how often a new one asks for it. */
const BROADCAST_MS = 500
const ASK_MS = 100
/** Time carried for longer than this without a report falls behind, so a new leader asks the others first. */
const FRESH_MS = 5_000
/** Once a majority has replied, a new leader waits up to this long for the other connected members. */
const REPLY_WAIT_MS = 500
/** If a new leader is behind the old one by up to this much, stale reads freeze their time rather than go back. */
const FREEZE_MAX_MS = 10_000

export interface LogTimeOptions {
  readonly self: PeerId
  readonly clock: Clock
  /** Given if several groups share it. */
  readonly elapsed?: ElapsedTime
  readonly logger: Logger
  readonly engine: Pick<Engine, 'stampMs' | 'wallTime'>
  /** The wall time at which the date of --confirm-outage-until starts in UTC; 0 or absent without that flag. */
  readonly confirmOutageUntil?: number
  readonly configuration: Configuration
  readonly core: { readonly leader: PeerId; readonly term: number }
  /** Returns false if the frame was certainly not sent. */
  readonly send: (to: PeerId, frame: ClockFrame) => boolean
  readonly isConnected: (peer: PeerId) => boolean
  /** Proposes a tick entry, which records `offsetMs`. */
  readonly proposeTick: () => void
}

export class LogTime {
  readonly #options: LogTimeOptions
  readonly #elapsed: ElapsedTime
  readonly #clock: LogClock
  readonly #carried: CarriedTime
  readonly #members = new MemberClocks()
  #began: (() => void) | null = null
  #askedMs = 0
  #isLeading = false
  #broadcastMs = Number.NEGATIVE_INFINITY
  /** The last tick or report, and the end of the last pause or sleep of this process. */
  #ranMs: number
  #resumedMs = Number.NEGATIVE_INFINITY
  #staleMs = 0
  /** The last applied stamp, and when it was new. */
  #stampMs = 0
  #stampedMs = 0
  #isWrong = false
  /** This leader's estimate of log time minus wall-clock time. */
  offsetMs = 0

  constructor(options: LogTimeOptions) {
    this.#options = options
    this.#elapsed = options.elapsed ?? new ElapsedTime(options.clock)
    this.#clock = new LogClock(this.#elapsed)
    this.#carried = new CarriedTime(this.#elapsed)
    this.#ranMs = this.#elapsed.nowMs()
  }

  /** The leader's time, in whole ms. */
  nowMs(): number {
    return this.#clock.nowMs()
  }

  /** The time for stale reads: this node's best estimate of the leader's time. */
  staleMs(): number {
    const { stampMs } = this.#options.engine
    const knownMs = Math.max(stampMs, Math.floor(this.#knownMs() ?? this.#sinceStampMs(stampMs)))
    const isBack = knownMs < this.#staleMs && this.#staleMs - knownMs <= FREEZE_MAX_MS
    if (!isBack) this.#staleMs = knownMs
    return this.#staleMs
  }

  /** This node's wall clock minus what the cluster's show; null while it knows too little. */
  skewMs(): number | null {
    const knownMs = this.#knownMs()
    if (knownMs === null) return null
    return this.#options.clock.wallMs() - (knownMs - this.#options.engine.wallTime.offsetMs)
  }

  /** The length of a recent outage that did not count towards TTLs because it was too long; else 0. */
  uncountedOutageMs(): number {
    const { wallTime, stampMs } = this.#options.engine
    return uncountedOutageMs(wallTime, stampMs)
  }

  /** This node leads from now on; `began` is called, in this call or later, when it knows the time. */
  lead(began: () => void): void {
    assert(!this.#isLeading && this.#began === null, 'A leader term began before the previous one ended')
    const { stampMs, wallTime } = this.#options.engine
    this.offsetMs = wallTime.offsetMs
    this.#members.clear()
    const carriedMs = this.#carried.nowMs()
    if (carriedMs !== null && this.#carried.ageMs() <= FRESH_MS) {
      return this.#begin(Math.max(stampMs, carriedMs), began)
    }
    this.#began = began
    this.#askedMs = this.#elapsed.nowMs()
    this.#broadcast()
    this.#beginIfKnown()
  }

  /** This node no longer leads, or its term has changed. */
  resign(): void {
    if (this.#isLeading) this.#carried.update(this.#clock.nowMs(), 0)
    this.#isLeading = false
    this.#began = null
  }

  tick(): void {
    const elapsedMs = this.#elapsed.nowMs()
    this.#detectPause(elapsedMs)
    if (elapsedMs - this.#broadcastMs < (this.#began === null ? BROADCAST_MS : ASK_MS)) return
    this.#broadcastMs = elapsedMs
    this.#checkOwnSkew()
    if (this.#isLeading || this.#began !== null) this.#broadcast()
    if (this.#isLeading) this.#adjustToWallClocks()
    this.#beginIfKnown()
  }

  receive(from: PeerId, frame: ClockFrame): void {
    const { core, clock, send } = this.#options
    if (frame.term !== core.term) return
    if (frame.kind === 'member') {
      this.#members.record(from, frame, this.#elapsed.nowMs())
      return this.#beginIfKnown()
    }
    if (from !== core.leader) return
    const { term, sentMs, logMs } = frame
    const carriedMs = this.#carried.nowMs() ?? 0
    if (logMs !== 0 && !this.#isOfUnknownAge(term)) this.#carried.update(logMs, term)
    send(from, { kind: 'member', term, sentMs, logMs: carriedMs, wallMs: clock.wallMs() })
  }

  /**
   * A report that is read just after a pause may have waited in a socket for all of it. Only an earlier report of the
   * same term can reveal that, because another leader may really be behind. Without one, the report is treated as lost.
   */
  #isOfUnknownAge(term: number): boolean {
    const elapsedMs = this.#elapsed.nowMs()
    this.#detectPause(elapsedMs)
    return term !== this.#carried.term && elapsedMs - this.#resumedMs < CONFIRM_MS
  }

  #detectPause(elapsedMs: number): void {
    if (elapsedMs - this.#ranMs >= PAUSE_THRESHOLD_MS) this.#resumedMs = elapsedMs
    this.#ranMs = elapsedMs
  }

  #broadcast(): void {
    const { self, core, configuration, send } = this.#options
    const logMs = this.#isLeading ? this.#clock.nowMs() : 0
    const frame: LeaderClockFrame = { kind: 'leader', term: core.term, logMs, sentMs: this.#elapsed.nowMs() }
    for (const { peerId } of configuration.members) {
      if (peerId !== self && this.#options.isConnected(peerId)) send(peerId, frame)
    }
  }

  /** Lets a new leader without fresh carried time begin, once enough members have replied. */
  #beginIfKnown(): void {
    const began = this.#began
    if (began === null) return
    const { engine, configuration } = this.#options
    const nowMs = this.#elapsed.nowMs()
    const isAwaited = ({ peerId }: Member): boolean => {
      return configuration.isVoter(peerId) && !this.#isKnown(peerId) && this.#options.isConnected(peerId)
    }
    if (nowMs - this.#askedMs < REPLY_WAIT_MS && configuration.members.some(isAwaited)) return
    if (!configuration.hasMajority((peer) => this.#isKnown(peer))) return
    const carriedMs = Math.max(this.#carried.nowMs() ?? 0, this.#members.carriedMs(nowMs))
    const startMs = carriedMs > 0 ? carriedMs : this.#startAfterOutage()
    this.#began = null
    this.#begin(Math.max(engine.stampMs, startMs), began)
  }

  /** No member carries log time, so only the wall clocks can tell how long the cluster was down. */
  #startAfterOutage(): number {
    const { engine, logger, confirmOutageUntil = 0 } = this.#options
    const { offsetMs } = engine.wallTime
    const shownMs = this.#wallsMs().map((wallMs) => wallMs + offsetMs)
    const { atMs, ignoredMs } = startWithoutCarrier(shownMs, engine.stampMs, confirmOutageUntil + offsetMs)
    if (Math.abs(ignoredMs) <= WRONG_MS) return atMs
    const reason =
      ignoredMs < 0
        ? 'a clock shows a time before the last write'
        : `it is longer than ${OUTAGE_DAYS} days and --confirm-outage-until does not cover it`
    logger.warn(
      `The outage does not count toward TTLs, because ${reason}. The cluster clock resumes from the last write, so keys expire later`,
      {
        event: 'outage_not_counted',
        daysSinceLastWrite: Number((ignoredMs / DAY_MS).toFixed(3)),
      },
    )
    return atMs
  }

  #begin(startMs: number, began: () => void): void {
    this.#clock.start(startMs)
    this.#isLeading = true
    began()
    this.#adjustToWallClocks()
    this.#broadcast()
  }

  #isKnown(peer: PeerId): boolean {
    return peer === this.#options.self || this.#members.has(peer, this.#elapsed.nowMs())
  }

  /** The readings of all known wall clocks. */
  #wallsMs(): number[] {
    return [this.#options.clock.wallMs(), ...this.#members.wallsMs(this.#elapsed.nowMs())]
  }

  /** Updates the offset and the slew of the log clock from the wall clocks of a majority. */
  #adjustToWallClocks(): void {
    const { engine, configuration, proposeTick } = this.#options
    const nowMs = this.#clock.nowMs()
    if (configuration.hasMajority((peer) => this.#isKnown(peer))) {
      const aheadMs = this.#wallsMs().map((wallMs) => nowMs - wallMs)
      this.offsetMs = majorityOffset(aheadMs, engine.wallTime.offsetMs)
      this.#clock.slewBy(nearestMedian(aheadMs, this.offsetMs) - this.offsetMs)
    }
    if (this.offsetMs !== engine.wallTime.offsetMs || nowMs - engine.stampMs >= STAMP_MS) proposeTick()
  }

  #knownMs(): number | null {
    return this.#isLeading ? this.#clock.nowMs() : this.#carried.nowMs()
  }

  /** The applied stamp plus the time since: the only estimate of a node that no leader has sent the time. */
  #sinceStampMs(stampMs: number): number {
    const elapsedMs = this.#elapsed.nowMs()
    if (stampMs !== this.#stampMs) {
      this.#stampMs = stampMs
      this.#stampedMs = elapsedMs
    }
    return stampMs + elapsedMs - this.#stampedMs
  }

  #checkOwnSkew(): void {
    const skewMs = this.skewMs()
    if (skewMs === null || Math.abs(skewMs) > WRONG_MS === this.#isWrong) return
    this.#isWrong = !this.#isWrong
    const { logger } = this.#options
    const fields = { skewMs: Math.round(skewMs) }
    if (this.#isWrong)
      logger.warn("This machine's clock differs from the clocks of the other nodes", {
        event: 'clock_skewed',
        ...fields,
      })
    else
      logger.info("This machine's clock agrees with the other nodes again", {
        event: 'clock_recovered',
        ...fields,
      })
  }
}
