/**
 * Polling for conditions of real processes, instead of sleeping. The timeouts only decide when a test has failed, and
 * are long enough that even a very busy machine does not reach them.
 */
import { setTimeout as delay } from 'node:timers/promises'

const POLL_MS = 15
/** An asynchronous poll makes other processes work, so its interval grows with the time waited, up to this. */
const POLL_MS_MAX = 150
const POLL_SHARE = 1 / 4
const LIMIT_MS = 120_000
/** The maximum length, in characters, of the last observed value in an error message. */
const SHOWN = 4_000

/** A short pause in a load generator or between polls. Rejects if `signal` aborts it. */
export function pause(ms: number, signal?: AbortSignal): Promise<void> {
  return delay(ms, undefined, signal === undefined ? {} : { signal })
}

/**
 * Polls until the result is neither null nor false, and returns it. After `limitMs` it throws an error with `what`, the
 * last value passed to `saw`, and whatever the last poll threw.
 */
export async function until<T>(
  what: string,
  poll: (saw: (seen: unknown) => void) => Promise<T | null | false> | T | null | false,
  limitMs = LIMIT_MS,
): Promise<T> {
  const startMs = performance.now()
  let isAsync = false
  let seen: unknown
  let failure: unknown
  const saw = (it: unknown): void => {
    seen = it
  }
  for (;;) {
    try {
      const result = poll(saw)
      isAsync = result instanceof Promise
      const found = await result
      if (found !== null && found !== false) return found
      failure = undefined
    } catch (error) {
      failure = error
    }
    const waitedMs = performance.now() - startMs
    if (waitedMs > limitMs) {
      throw new Error(`Waited ${limitMs} ms for: ${what}${lastSeen(seen)}`, { cause: failure })
    }
    await pause(isAsync ? Math.min(POLL_MS + POLL_SHARE * waitedMs, POLL_MS_MAX) : POLL_MS)
  }
}

function lastSeen(seen: unknown): string {
  if (seen === undefined) return ''
  return `; seen last: ${typeof seen === 'string' ? seen : JSON.stringify(seen)}`.slice(0, SHOWN)
}
