/** Timeouts that tolerate a stall of the client's own process, which may be busy or paused. */

/**
 * Calls `onTimeout` once, after `limitMs` have passed and pending I/O has been processed: a reply may have arrived
 * while this process was stalled. Returns a function that cancels the timeout.
 */
export function startDeadline(limitMs: number, onTimeout: () => void): () => void {
  let immediate: NodeJS.Immediate | null = null
  const timer = setTimeout(() => {
    immediate = setImmediate(onTimeout)
  }, limitMs)
  return () => {
    clearTimeout(timer)
    if (immediate !== null) clearImmediate(immediate)
  }
}
