/**
 * The memory budget: divides --memory among caches and buffers, so that the process stays within its container's limit.
 * This module is pure; docs/operations/sizing.md lists the results.
 */
import { limits } from '../protocol/limits.ts'

const MiB = 1024 * 1024

/** The least that the code and its threads take, without the main thread's heap and buffers. */
export const RESTING_BYTES = 90 * MiB
/** Under load the runtime also accumulates up to 200 MiB of garbage from commands, whatever the cache sizes are. */
export const BASELINE_BYTES = 352 * MiB

/**
 * V8's heap limit, which includes the young generation, that a node needs to apply any one command. A node cannot
 * refuse what is in the log. Node.js gives the heap a little more than half of a small container's memory.
 */
export const LEAST_HEAP_BYTES = 480 * MiB

export type SizeName =
  | 'memtableBytes'
  | 'blockCacheBytes'
  | 'watchHistoryBytes'
  | 'entryCacheBytes'
  | 'snapshotMemoryBytes'
  | 'clientBytes'

export type MemorySizes = Readonly<Record<SizeName, number>>

interface Part {
  /** Bytes of memory used per byte of the configured size. */
  readonly cost: number
  /** The smallest usable size. */
  readonly least: number
  /** The largest useful size. */
  readonly most: number
  /** The part's relative share of the memory that remains after every part has its minimum. */
  readonly weight: number
}

const PARTS: Readonly<Record<SizeName, Part>> = {
  // One memtable is active and two await their flush; a flush or compaction takes 1.4 more.
  memtableBytes: { cost: 4.4, least: 4 * MiB, most: limits.memtableBytes, weight: 26 },
  // Gets whatever the other parts do not need.
  blockCacheBytes: { cost: 1, least: 4 * MiB, most: Number.POSITIVE_INFINITY, weight: 24 },
  watchHistoryBytes: { cost: 1, least: 1 * MiB, most: limits.watchHistoryBytes, weight: 7 },
  entryCacheBytes: { cost: 1, least: 2 * MiB, most: limits.entryCacheBytes, weight: 4 },
  // Always at least three memtables. With less, queries wait for each other while writes are flushed.
  snapshotMemoryBytes: { cost: 1, least: 12 * MiB, most: limits.snapshotMemoryBytes, weight: 18 },
  // One share of the byte budget can take three quarters of it, and the largest HTTP body counts as
  // limits.jsonBodyBytes. Uncollected copies come on top.
  clientBytes: { cost: 1.7, least: 48 * MiB, most: limits.clientBytes, weight: 21 },
}

const NAMES = Object.keys(PARTS) as readonly SizeName[]

/** The most memory that a node with these sizes uses. */
export function plannedBytes(sizes: MemorySizes): number {
  return NAMES.reduce((sum, name) => sum + PARTS[name].cost * sizes[name], BASELINE_BYTES)
}

/** The least memory, in whole MiB, that fits the sizes in `given` and the minimum of all others. */
export function leastMemory(given: Partial<MemorySizes>): number {
  return Math.ceil(plannedBytes(smallest(given)) / MiB) * MiB
}

/** Returns sizes in whole MiB for `memory` bytes, keeping those in `given`; null below leastMemory(). */
export function planMemory(memory: number, given: Partial<MemorySizes>): MemorySizes | null {
  let bytes = memory - leastMemory(given)
  if (bytes < 0) return null
  const sizes = smallest(given)
  // Parts that reach their maximum soonest go first, and leave the rest of their share to the others.
  const open = NAMES.filter((name) => given[name] === undefined).sort(
    (a, b) => saturationPoint(a) - saturationPoint(b),
  )
  let weights = open.reduce((sum, name) => sum + PARTS[name].weight, 0)
  for (const name of open) {
    const { cost, least, most, weight } = PARTS[name]
    const more = Math.min((bytes * weight) / weights / cost, most - least)
    sizes[name] = least + Math.floor(more / MiB) * MiB
    bytes -= more * cost
    weights -= weight
  }
  return sizes
}

function smallest(given: Partial<MemorySizes>): Record<SizeName, number> {
  const least = Object.fromEntries(NAMES.map((name) => [name, PARTS[name].least]))
  return { ...(least as Record<SizeName, number>), ...given }
}

/** The memory above the minimum, per unit of weight, at which the part reaches its maximum. */
function saturationPoint(name: SizeName): number {
  const { cost, least, most, weight } = PARTS[name]
  return (cost * (most - least)) / weight
}
