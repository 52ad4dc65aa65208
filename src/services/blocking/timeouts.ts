/**
 * When the time of those who wait is over. Long waits end together, up to 100 ms later, as those of an idle Redis do:
 * most of what an idle worker costs is that the process wakes up for it.
 */
import type { Clock, Timer } from '../../lib/clock.ts'

const GRAIN_MS = 100
/** Shorter waits end when they should. */
const LONG_MS = 1_000

interface Slot {
  readonly timer: Timer
  readonly ends: Set<() => void>
}

export class TimeOuts {
  readonly #clock: Clock
  /** By the time at which they end, in grains. */
  readonly #slots = new Map<number, Slot>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Calls `end` once, in `ms`. */
  set(ms: number, end: () => void): Timer {
    if (ms < LONG_MS) return this.#clock.setTimer(ms, end)
    const nowMs = this.#clock.monotonicMs()
    const at = Math.ceil((nowMs + ms) / GRAIN_MS)
    const slot = this.#slots.get(at) ?? this.#open(at, at * GRAIN_MS - nowMs)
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
