/** Timeouts and polling that keep working when the host's test runner has replaced the timers with fake ones. */
import { performance } from 'node:perf_hooks'
import * as timers from 'node:timers'

const { setTimeout, clearTimeout } = timers
const now = performance.now.bind(performance)
const POLL_MS = 5

/** Resolves to the promise's value, or to null after `ms`. The process stays alive meanwhile. */
export async function within<T>(ms: number, promise: Promise<T>): Promise<T | null> {
  let timer: NodeJS.Timeout | undefined
  const late = new Promise<null>((resolve) => {
    timer = setTimeout(resolve, ms, null)
  })
  try {
    return await Promise.race([promise, late])
  } finally {
    clearTimeout(timer)
  }
}

/** Calls `probe` until it returns non-null. Returns null after `ms`. */
export async function eventually<T>(ms: number, probe: () => Promise<T | null>): Promise<T | null> {
  const end = now() + ms
  for (;;) {
    const result = await probe()
    if (result !== null || now() >= end) return result
    await new Promise((resolve) => setTimeout(resolve, POLL_MS))
  }
}
