/** Timeouts that tolerate a stall of the client's own process, which may be busy or paused. */

/**
 * Calls `onTimeout` once, after `limitMs` have passed and pending I/O has been processed: a reply may have arrived
 * while this process was stalled. Returns a function that cancels the timeout.
 */
export function whenLate(limitMs: number, late: () => void): () => void {
  let turn: NodeJS.Immediate | null = null
  const timer = setTimeout(() => {
    turn = setImmediate(late)
  }, limitMs)
  return () => {
    clearTimeout(timer)
    if (turn !== null) clearImmediate(turn)
  }
}
