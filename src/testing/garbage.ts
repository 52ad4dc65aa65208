/** Access to the garbage collector, for tests of memory retention. */
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

setFlagsFromString('--expose-gc')

/** Runs a full collection. The target of a WeakRef created or read in this event-loop iteration survives it. */
export const collectGarbage = runInNewContext('gc') as () => void
