/** Access to the garbage collector, for tests of memory retention. */
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

setFlagsFromString('--expose-gc')
// Otherwise, unreachable buffers are still counted when a collection returns.
setFlagsFromString('--no-concurrent-array-buffer-sweeping')

/** Runs a full collection. The target of a WeakRef created or read in this event-loop iteration survives it. */
export const collectGarbage = runInNewContext('gc') as () => void

/** The memory of all reachable objects and buffers. */
export function liveBytes(): number {
  collectGarbage()
  const { heapUsed, external } = process.memoryUsage()
  return heapUsed + external
}
