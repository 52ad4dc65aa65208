/**
 * Quorum reachability (R15): whether a majority of voters, including this node, was heard within the last second. After
 * a stall of this process the second starts again, because the peers' messages are waiting in the sockets. After
 * startup the peers get longer to be heard for the first time, because they may still be starting or dialling.
 */
import { PAUSE_THRESHOLD_MS } from '../../lib/running-time.ts'
import type { PeerId } from '../../protocol/members.ts'
import type { ConfState } from '../../raft/types.ts'
import type { Configuration } from '../members/configuration.ts'

export interface ReachabilityOptions {
  readonly self: PeerId
  readonly configuration: Configuration
  readonly lastHeardMs: (peer: PeerId) => number
  /** A peer that is silent for longer than this, in ms, is unreachable. */
  readonly silenceMs: number
  /** How long after the start a majority that was never heard may still come, in milliseconds. */
  readonly firstMs: number
}

export class Reachability {
  readonly #options: ReachabilityOptions
  /** The first tick after the last stall. Silence is counted from here at the earliest. */
  #sinceMs = Number.NEGATIVE_INFINITY
  /** The time of the last tick. Silence is measured up to here, because peers are checked only at ticks. */
  #tickedMs = Number.NEGATIVE_INFINITY
  /** The configuration in which a majority was heard at this tick. The result holds until the next tick. */
  #quorate: ConfState | null = null
  /** The end of the startup grace period. The first tick sets it, and hearing a majority ends it. */
  #awaitedUntilMs = Number.POSITIVE_INFINITY
  #startingUntilMs = Number.POSITIVE_INFINITY
  /** Until then the other voters may be blocked by a command that has blocked this node. */
  #busyUntilMs = Number.NEGATIVE_INFINITY

  constructor(options: ReachabilityOptions) {
    this.#options = options
  }

  tick(nowMs: number): void {
    if (this.#tickedMs === Number.NEGATIVE_INFINITY) {
      this.#startingUntilMs = nowMs + this.#options.firstMs
      this.#awaitedUntilMs = this.#startingUntilMs
    } else if (nowMs - this.#tickedMs >= PAUSE_THRESHOLD_MS) this.#sinceMs = nowMs
    this.#tickedMs = nowMs
    this.#quorate = null
  }

  /** A committed command blocked this node for `ms`. The others run it too, and may begin only now. */
  expectSilence(nowMs: number, ms: number): void {
    this.#busyUntilMs = Math.max(this.#busyUntilMs, nowMs + ms + this.#options.silenceMs)
  }

  /** Whether commands may wait for a majority: it is heard, or still awaited after the start or a slow command. */
  hasQuorum(): boolean {
    return this.isHeard() || this.#tickedMs < Math.max(this.#awaitedUntilMs, this.#busyUntilMs)
  }

  /** This replica started so recently that it may well lack a leader. */
  get isStarting(): boolean {
    return this.#tickedMs < this.#startingUntilMs
  }

  /** Whether a majority was heard. */
  isHeard(): boolean {
    const { self, configuration, lastHeardMs, silenceMs } = this.#options
    const { confState } = configuration
    if (this.#quorate === confState) return true
    const heardSince = this.#tickedMs - silenceMs
    const isHeard = configuration.hasMajority((peer) => peer === self || lastHeardMs(peer) >= heardSince)
    this.#quorate = isHeard ? confState : null
    if (isHeard) this.#awaitedUntilMs = Number.NEGATIVE_INFINITY
    // Checked last, so that a majority heard just after a stall also ends the startup grace period.
    return isHeard || this.#sinceMs >= heardSince
  }
}
