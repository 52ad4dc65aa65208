/**
 * Adaptive election timeout: keeps the timeout above the measured round-trip times between the voters. A cluster of
 * distant members needs no tuning, and one of nearby members fails over no more slowly because of it.
 */
import type { PeerId } from '../../protocol/members.ts'
import type { Configuration } from '../members/configuration.ts'
import { electionMsForRtt, TICK_MS, type Timing } from '../timing.ts'

const INTERVAL_MS = 200
/** The timeout is lowered only when it shrinks by this factor. It is always raised. */
const SHRINK_FACTOR = 0.8

export interface AdaptiveElectionTimeoutOptions {
  readonly core: { setElectionTicks(ticks: number): void }
  readonly configuration: Pick<Configuration, 'confState'>
  readonly transport: { rttMs(peer: PeerId): number }
  readonly timing: Timing
}

export class AdaptiveElectionTimeout {
  readonly #options: AdaptiveElectionTimeoutOptions
  #nextMs = 0
  /** The timeout in effect. */
  #electionMs: number

  constructor(options: AdaptiveElectionTimeoutOptions) {
    this.#options = options
    this.#electionMs = options.timing.electionMs
  }

  tick(nowMs: number): void {
    if (nowMs < this.#nextMs) return
    this.#nextMs = nowMs + INTERVAL_MS
    const { core, timing } = this.#options
    const electionMs = electionMsForRtt(timing, this.#longestRttMs())
    const isLeast = electionMs === timing.electionMs && this.#electionMs !== electionMs
    if (electionMs <= this.#electionMs && electionMs > this.#electionMs * SHRINK_FACTOR && !isLeast) return
    this.#electionMs = electionMs
    core.setElectionTicks(Math.ceil(electionMs / TICK_MS))
  }

  #longestRttMs(): number {
    const { configuration, transport } = this.#options
    let longestMs = 0
    for (const voter of configuration.confState.voters) {
      const rttMs = transport.rttMs(voter)
      if (rttMs > longestMs) longestMs = rttMs
    }
    return longestMs
  }
}
