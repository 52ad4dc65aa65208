/** Real clock for frontend tests. */
import type { Clock } from '../../lib/clock.ts'

export const realClock: Clock = {
  monotonicMs: () => performance.now(),
  wallMs: () => Date.now(),
  uptimeMs: () => performance.now(),
  setTimer: (delayMs, fn) => {
    const timer = setTimeout(fn, delayMs)
    return { cancel: () => clearTimeout(timer) }
  },
  defer: (fn) => {
    setImmediate(fn)
  },
}
