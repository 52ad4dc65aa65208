/**
 * Timeouts of blocked clients. Long timeouts are coalesced and fire up to 100 ms late, as in an idle Redis, because
 * waking the process is most of the cost of an idle worker.
 */
import type { Clock, Timer } from '../../lib/clock.ts'

const GRANULARITY_MS = 100
/** Shorter timeouts are exact. */
const LONG_MS = 1_000

interface Slot {
  readonly timer: Timer
  readonly ends: Set<() => void>
}

export class BlockingTimeouts {
  readonly #clock: Clock
  /** Keyed by expiry time, in units of GRANULARITY_MS. */
  readonly #slots = new Map<number, Slot>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Calls `end` once, after `ms`. */
  set(ms: number, end: () => void): Timer {
    if (ms < LONG_MS) return this.#clock.setTimer(ms, end)
    const nowMs = this.#clock.monotonicMs()
    const at = Math.ceil((nowMs + ms) / GRANULARITY_MS)
    const slot = this.#slots.get(at) ?? this.#open(at, at * GRANULARITY_MS - nowMs)
    slot.ends.add(end)
    return { cancel: () => this.#cancel(at, slot, end) }
  }

  #open(at: number, delayMs: number): Slot {
    const ends = new Set<() => void>()
    const timer = this.#clock.setTimer(delayMs, () => {
      this.#slots.delete(at)
      for (const end of ends) end()
    })
    const slot = { timer, ends }
    this.#slots.set(at, slot)
    return slot
  }

  #cancel(at: number, slot: Slot, end: () => void): void {
    if (!slot.ends.delete(end) || slot.ends.size > 0 || this.#slots.get(at) !== slot) return
    slot.timer.cancel()
    this.#slots.delete(at)
  }
}
