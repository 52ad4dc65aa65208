/** The real Clock: the process's monotonic clock, the system's wall clock, the event loop's timers. */
import { readFileSync } from 'node:fs'
import { uptime } from 'node:os'
import type { Clock, Timer } from '../../lib/clock.ts'
import { PollExtension } from './poll-extension.ts'

/** Longest delay that setTimeout takes. */
const TIMEOUT_MS_MAX = 2 ** 31 - 1
/** Delays from this length on get an extra millisecond; otherwise the loop would usually wake too early. */
const LONG_MS = 5

export class RealClock implements Clock {
  readonly #extension = new PollExtension()

  monotonicMs(): number {
    return performance.now()
  }

  wallMs(): number {
    return Date.now()
  }

  uptimeMs(): number {
    return process.platform === 'linux' ? linuxUptimeMs() : uptime() * 1000
  }

  setTimer(delayMs: number, fn: () => void): Timer {
    return new RealTimer(delayMs, fn, this.#extension)
  }

  defer(fn: () => void): void {
    setImmediate(this.#extension.run, fn)
  }

  pollAgain(): void {
    this.#extension.request()
  }
}

/**
 * A container may have its own /proc/uptime. Without a free descriptor, os.uptime() reports the host's instead, and the
 * difference would look like a suspend of many days.
 */
function linuxUptimeMs(): number {
  try {
    return Number.parseFloat(readFileSync('/proc/uptime', 'latin1')) * 1000
  } catch {
    return Number.NaN
  }
}

/** The event loop's clock is coarse, so a timer that fires early by the process's clock is rearmed. */
class RealTimer implements Timer {
  readonly #dueMs: number
  readonly #fn: () => void
  readonly #extension: PollExtension
  #timeout: NodeJS.Timeout | null = null

  constructor(delayMs: number, fn: () => void, extension: PollExtension) {
    this.#dueMs = performance.now() + delayMs
    this.#fn = fn
    this.#extension = extension
    this.#arm(delayMs)
  }

  cancel(): void {
    if (this.#timeout === null) return
    clearTimeout(this.#timeout)
    this.#timeout = null
  }

  #arm(delayMs: number): void {
    const wholeMs = delayMs < LONG_MS ? Math.ceil(delayMs) : Math.floor(delayMs) + 1
    this.#timeout = setTimeout(
      this.#extension.run,
      Math.min(wholeMs, TIMEOUT_MS_MAX),
      this.#fire,
      this.#dueMs,
    )
  }

  readonly #fire = (): void => {
    // It may have been cancelled while it was held.
    if (this.#timeout === null) return
    const remainingMs = this.#dueMs - performance.now()
    if (remainingMs > 0) {
      this.#arm(remainingMs)
      return
    }
    this.#timeout = null
    this.#fn()
  }
}
