/**
 * Pause-tolerant timeouts for what a peer must do in time: send its first bytes, complete a handshake, or read its last
 * replies. In an event-loop iteration, timers run before pending input is read. After a pause of this process (SIGSTOP,
 * a paused virtual machine), an ordinary timer would therefore disconnect peers that responded long ago.
 */
import type { Clock, Timer } from './clock.ts'
import { PAUSE_THRESHOLD_MS } from './running-time.ts'

/** The delay is split into this many parts. A part that ends far too late is repeated, up to this many in all. */
export const PARTS = 4

/**
 * Runs `fn` once, after this process has run for `delayMs`. A part of the delay during which the process was paused is
 * repeated. Repeats are limited, so the timer fires even in a process that is paused again and again.
 */
export function setPauseTolerantTimer(
  clock: Pick<Clock, 'monotonicMs' | 'setTimer'>,
  delayMs: number,
  fn: () => void,
): Timer {
  const partMs = delayMs / PARTS
  let left = PARTS
  let retriesLeft = PARTS
  const begin = (): Timer => {
    const dueMs = clock.monotonicMs() + partMs
    return clock.setTimer(partMs, () => {
      const isLate = clock.monotonicMs() - dueMs >= PAUSE_THRESHOLD_MS
      if (isLate && retriesLeft > 0) retriesLeft--
      else left--
      if (left === 0) fn()
      else timer = begin()
    })
  }
  let timer = begin()
  return { cancel: () => timer.cancel() }
}
