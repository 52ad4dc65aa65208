/** Timers for fractions of a millisecond. Their last part polls, with sleeps so short that sockets are still read. */

/** An ordinary timer may be this late. */
const COARSE_MS = 1.5
const SLEEP_MS = 0.03
const NEVER_SET = new Int32Array(new SharedArrayBuffer(4))

/** Ordered by their time. */
const polled: { readonly dueMs: number; readonly action: () => void }[] = []
let isPolling = false

export function setPreciseTimeout(action: () => void, ms: number): void {
  const dueMs = performance.now() + ms
  const add = (): void => {
    polled.splice(polled.findLastIndex((timer) => timer.dueMs <= dueMs) + 1, 0, { dueMs, action })
    if (!isPolling) setImmediate(poll)
    isPolling = true
  }
  if (ms >= COARSE_MS + 1) setTimeout(add, ms - COARSE_MS)
  else add()
}

function poll(): void {
  if ((polled[0]?.dueMs ?? 0) > performance.now()) Atomics.wait(NEVER_SET, 0, 0, SLEEP_MS)
  while (polled[0] !== undefined && polled[0].dueMs <= performance.now()) polled.shift()?.action()
  isPolling = polled.length > 0
  if (isPolling) setImmediate(poll)
}
