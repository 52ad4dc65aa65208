/**
 * The Clock seam: time, timers and deferred calls. The real clock is in server/ and the simulated one in testing/. No
 * other code reads a clock or sets a timer.
 */

export interface Timer {
  /** Stops the timer; harmless when it has fired or was cancelled already. */
  cancel(): void
}

export interface Clock {
  /** Milliseconds since some fixed point; never goes back; fractional. */
  monotonicMs(): number
  /** Milliseconds since the Unix epoch; may jump either way. */
  wallMs(): number
  /**
   * Milliseconds since boot, including time spent suspended, during which monotonicMs() may not advance. It is coarse
   * and expensive to read, and NaN while the system does not report it.
   */
  uptimeMs(): number
  /** Runs `fn` once, `delayMs` (>= 0) from now. Timers that become due during a process pause fire in any order. */
  setTimer(delayMs: number, fn: () => void): Timer
  /** Runs `fn` once after the I/O callbacks of this event-loop iteration (setImmediate). */
  defer(fn: () => void): void
  /** From an I/O callback: more input may be waiting, so poll for it before timers and deferred calls run. A hint. */
  pollAgain?(): void
}

/** Wraps a clock so that its wall time starts at `wallMs` and advances from there. */
export function withWallTime(clock: Clock, wallMs: number): Clock {
  const sinceMs = clock.monotonicMs()
  return {
    wallMs: () => wallMs + clock.monotonicMs() - sinceMs,
    monotonicMs: () => clock.monotonicMs(),
    uptimeMs: () => clock.uptimeMs(),
    setTimer: (delayMs, fn) => clock.setTimer(delayMs, fn),
    defer: (fn) => clock.defer(fn),
  }
}
