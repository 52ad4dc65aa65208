/**
 * R15: whether a majority of voters, this node included, was heard within the last second. The second counts
 * from the end of a time in which the process stood still itself: silence in that time is not the others' fault,
 * and what they sent meanwhile waits in the sockets. A node that has just started has heard nobody yet: nodes that
 * are started together, or have yet to dial each other, get longer to be heard for the first time.
 */
import { STANDSTILL_MS } from '../../lib/running-time.ts'
import type { PeerId } from '../../protocol/members.ts'
import type { ConfState } from '../../raft/types.ts'
import type { Configuration } from '../members/configuration.ts'

export interface ReachabilityOptions {
  readonly self: PeerId
  readonly configuration: Configuration
  readonly lastHeardMs: (peer: PeerId) => number
  /** Longer silence than this counts, in milliseconds. */
  readonly silenceMs: number
  /** How long after the start a majority that was never heard may still come, in milliseconds. */
  readonly firstMs: number
}

export class Reachability {
  readonly #options: ReachabilityOptions
  /** Silence counts from here on at the earliest: the first tick after standing still. */
  #sinceMs = Number.NEGATIVE_INFINITY
  /** Time as of the last tick: until the next one nobody was looked at, so nobody was silent. */
  #tickedMs = Number.NEGATIVE_INFINITY
  /** In which a majority was heard at this tick; who was heard stays heard until the next one. */
  #quorate: ConfState | null = null
  /** Until then a majority that was never heard is awaited; the first tick says when, being heard ends it. */
  #awaitedUntilMs = Number.POSITIVE_INFINITY
  /** Until then the other voters may be blocked by a command that has blocked this node. */
  #busyUntilMs = Number.NEGATIVE_INFINITY

  constructor(options: ReachabilityOptions) {
    this.#options = options
  }

  tick(nowMs: number): void {
    if (this.#tickedMs === Number.NEGATIVE_INFINITY) this.#awaitedUntilMs = nowMs + this.#options.firstMs
    else if (nowMs - this.#tickedMs >= STANDSTILL_MS) this.#sinceMs = nowMs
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

  /** Whether a majority was heard. */
  isHeard(): boolean {
    const { self, configuration, lastHeardMs, silenceMs } = this.#options
    const { confState } = configuration
    if (this.#quorate === confState) return true
    const heardSince = this.#tickedMs - silenceMs
    const isHeard = configuration.hasMajority((peer) => peer === self || lastHeardMs(peer) >= heardSince)
    this.#quorate = isHeard ? confState : null
    if (isHeard) this.#awaitedUntilMs = Number.NEGATIVE_INFINITY
    // Asked last: who is heard just behind a standstill ends the waiting of a start, too.
    return isHeard || this.#sinceMs >= heardSince
  }
}
