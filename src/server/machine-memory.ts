/** The memory that this process may use. */
import { totalmem } from 'node:os'
import { getHeapStatistics } from 'node:v8'
import type { MachineMemory } from './config-sources.ts'

export function machineMemory(): MachineMemory {
  return {
    // Without a limit, constrainedMemory() is 0 or the largest 64-bit number.
    limitBytes: Math.min(totalmem(), process.constrainedMemory() || Number.POSITIVE_INFINITY),
    heapBytes: getHeapStatistics().heap_size_limit,
  }
}
