/**
 * RunningTime: the monotonic clock minus the time for which this process was paused (SIGSTOP, a paused virtual machine,
 * a hung host). A pause does not use up a timeout that is measured with it, so input that arrived meanwhile is handled
 * first. It never goes back and never runs ahead of the clock.
 */

/** If a frequent tick or a timer is this late, the process was paused. */
export const PAUSE_THRESHOLD_MS = 200

export class RunningTime {
  #ranMs = 0
  #tickedMs: number

  /** Here and below, `nowMs` is the monotonic clock. */
  constructor(nowMs: number) {
    this.#tickedMs = nowMs
  }

  /** Between two ticks, running time advances by at most PAUSE_THRESHOLD_MS. */
  tick(nowMs: number): void {
    this.#ranMs = this.at(nowMs)
    this.#tickedMs = nowMs
  }

  /** The running time in ms from construction until `nowMs`, which must not be before the last tick. */
  at(nowMs: number): number {
    return this.#ranMs + Math.min(nowMs - this.#tickedMs, PAUSE_THRESHOLD_MS)
  }
}
