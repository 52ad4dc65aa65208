/**
 * Ticker: drives a node's ticks. While a request waits or a Raft core is about to act, it fires every TICK_MS.
 * Otherwise it sleeps until a core has work, for IDLE_TICKS_MAX at most, because wake-ups are the main cost of an
 * idle node. Each call reports how many ticks have passed, so the cores still count time correctly.
 */
import { assert } from '../lib/assert.ts'
import type { Clock, Timer } from '../lib/clock.ts'
import { TICK_MS } from './timing.ts'

/** Short enough not to affect any deadline or failure detection. */
export const IDLE_TICKS_MAX = 5
/**
 * After a stall, at most this many missed ticks are added to those that were scheduled. The node has not read its
 * peers' messages meanwhile, so counting the whole stall would start an election.
 */
const LATE_TICKS_MAX = 1

export interface TickerOptions {
  readonly clock: Clock
  /** The number of ticks until something may be due, including that tick; 1 while every tick matters. */
  readonly ticksAhead: () => number
  /** `ticks` have passed since the last call. */
  readonly tick: (ticks: number) => void
}

export class Ticker {
  readonly #options: TickerOptions
  /** The last tick that counted. */
  #lastMs: number
  /** The length of the current sleep as it was scheduled, even if wake() has ended it. */
  #scheduledTicks = 0
  #isIdle = false
  #isStopped = false
  #timer: Timer | null = null

  constructor(options: TickerOptions) {
    this.#options = options
    this.#lastMs = options.clock.monotonicMs()
  }

  /** The first tick comes at once. */
  start(): void {
    assert(this.#timer === null, 'The ticker was already started')
    this.#tick()
  }

  stop(): void {
    this.#isStopped = true
    this.#timer?.cancel()
  }

  /** Ends an idle sleep, because something has arrived that cannot wait. */
  wake(): void {
    if (!this.#isIdle || this.#isStopped) return
    this.#timer?.cancel()
    this.#arm(1)
  }

  readonly #tick = (): void => {
    const nowMs = this.#options.clock.monotonicMs()
    const passed = Math.floor((nowMs - this.#lastMs) / TICK_MS)
    if (passed > 0) this.#lastMs = nowMs
    this.#isIdle = false
    this.#options.tick(Math.min(passed, this.#scheduledTicks + LATE_TICKS_MAX))
    if (this.#isStopped) return
    this.#scheduledTicks = Math.min(this.#options.ticksAhead(), IDLE_TICKS_MAX)
    this.#arm(this.#scheduledTicks)
  }

  #arm(ticks: number): void {
    assert(ticks >= 1, () => `The next tick must be at least 1 tick away, not ${ticks}`)
    this.#isIdle = ticks > 1
    this.#timer = this.#options.clock.setTimer(ticks * TICK_MS, this.#tick)
  }
}
