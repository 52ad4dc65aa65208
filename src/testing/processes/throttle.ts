/**
 * Throttle for background loads. A fault must hit clients that run at full speed. While a scenario only waits, as for a
 * node to start, such clients would take the CPU time from what it waits for, and test nothing new.
 */
import { pause } from './wait.ts'

/** The interval between two requests of all throttled clients together. */
const INTERVAL_MS = 25

let isThrottled = false
/** Resolves when the last waiting client may continue. */
let queue: Promise<void> = Promise.resolve()

/** A background client awaits this before each request or transaction. */
export async function pace(): Promise<void> {
  if (!isThrottled) return
  queue = queue.then(() => (isThrottled ? pause(INTERVAL_MS) : undefined))
  await queue
}

/** Slows all background clients of this process during `work`. Calls may nest, but must not otherwise overlap. */
export function throttled<T>(work: () => Promise<T>): Promise<T> {
  return withThrottle(true, work)
}

/** Lifts the throttle, and runs `work` once no client is held back. */
export function atFullSpeed<T>(work: () => Promise<T>): Promise<T> {
  return withThrottle(false, () => queue.then(work))
}

async function withThrottle<T>(isOn: boolean, work: () => Promise<T>): Promise<T> {
  const wasOn = isThrottled
  isThrottled = isOn
  try {
    return await work()
  } finally {
    isThrottled = wasOn
    if (!wasOn) await queue
  }
}
