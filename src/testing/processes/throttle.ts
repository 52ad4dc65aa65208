/**
 * Throttle for background loads. A fault must hit clients that run at full speed. While a scenario only waits, as for a
 * node to start, such clients would take the CPU time from what it waits for, and test nothing new.
 */
import { pause } from './wait.ts'

/** The interval between two requests of all throttled clients together. */
const INTERVAL_MS = 100

let throttles = 0
/** Resolves when the last waiting client may continue. */
let queue: Promise<void> = Promise.resolve()

/** A background client awaits this before each request or transaction. */
export async function pace(): Promise<void> {
  if (throttles === 0) return
  queue = queue.then(() => (throttles > 0 ? pause(INTERVAL_MS) : undefined))
  await queue
}

/** Slows all background clients of this process during `work`. All of them run again when it returns. */
export async function throttled<T>(work: () => Promise<T>): Promise<T> {
  throttles++
  try {
    return await work()
  } finally {
    throttles--
    await queue
  }
}
