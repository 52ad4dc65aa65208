/**
 * V8 garbage collection tuning. A full GC stalls all clients for tens of milliseconds, so without --memory the heap may
 * grow further between two of them. In a process that was idle after starting, V8 allows only 30 % growth, and it
 * counts buffers that outlive a few event-loop iterations; the newest log entries use that up within 1.5 s of writes.
 *
 * With --memory, an extra GC is forced when the process nears its limit. V8 starts collecting at 64 MiB of new buffers,
 * and works in the background, so a command that copies large values can allocate another 700 MiB before it finishes. A
 * large heap takes long to collect, and data that clients wait for is not garbage, so the next forced GC waits for as
 * long as the last one took.
 */
import { PerformanceObserver } from 'node:perf_hooks'
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { SLAB_BYTES } from '../lib/bytes.ts'
import { CostMeter } from '../protocol/cost-meter.ts'
import { RESTING_BYTES } from './memory-plan.ts'

const MiB = 1024 * 1024

/** Less than V8 allows an always-busy process. Above 64 MiB of new buffers it collects regardless. */
const GROWTH_PERCENT = 200

/** One command can fill the heap while no timer runs, so with little memory V8 itself must collect early. */
const SMALL_MEMORY_BYTES = 1024 * MiB
const SMALL_GROWTH_PERCENT = 15
/** Each half of the young generation. By default, V8 allows twice as much. */
const SEMI_SPACE_BYTES = 16 * MiB

/** The process is near its limit when less than this remains. */
const NEAR_BYTES = 96 * MiB
/** A forced GC is only worthwhile if at least this much may be garbage. */
const GARBAGE_BYTES = 32 * MiB
/** No workload makes the process grow faster than this, except a long command, which checks by itself. */
const GROWTH_PER_MS = 2 * MiB
const POLL_MS_MIN = 10
const POLL_MS_MAX = 1_000
/** A process whose heap is full crashes, however large its budget is. */
const FULL_HEAP_SHARE = 2 / 3
/** The part of the heap's limit that is for the young generation, and for the garbage of a command. */
const HEAP_RESERVE_BYTES = 128 * MiB
/** A check of the budget holds for this multiple of its duration. Refused clients may retry without end. */
const CHECK_HOLDS = { over: 30, within: 2 }
/** An idle leader stamps an entry every hour (R12), which counts as work, so no node is ever idle for that long. */
const IDLE_MINUTES = 30

/**
 * A small buffer keeps its whole slab of Node's pool in memory. With the default of 64 KiB, a command that keeps a few
 * of many short-lived buffers holds hundreds of MiB that no limit counts. Applies to the calling thread.
 */
export function useSmallSlabs(): void {
  Buffer.poolSize = SLAB_BYTES
}

/** Applies to all threads. V8 reads the flag at the end of each full GC. */
export function letHeapGrow(): void {
  setFlagsFromString(`--heap-growing-percent=${GROWTH_PERCENT}`)
}

/**
 * V8 allocates directly in the old generation where it has seen most objects survive, as those of statements do while
 * they wait for a lock. There they keep all that they refer to alive until the next full GC, long after their end.
 */
export function allocateYoung(): void {
  setFlagsFromString('--no-allocation-site-pretenuring')
}

/**
 * Returns the memory of garbage to the system after each half hour in which `work`, a counter, has not changed. Most
 * optimized code goes with it. Timers alone leave about 20 MiB of garbage in an hour.
 */
export function shrinkWhenIdle(work: () => number): void {
  let seen = work()
  let idleMinutes = 0
  setInterval(() => {
    const now = work()
    idleMinutes = now === seen ? idleMinutes + 1 : 0
    seen = now
    if (idleMinutes < IDLE_MINUTES) return
    idleMinutes = 0
    collect({ type: 'major', flavor: 'last-resort' })
  }, 60_000).unref()
}

/**
 * V8 reads the maximum size of the young generation only at startup, but the growth factor whenever it grows. The
 * observer runs between commands, so a single large command can still make it larger. The factor applies to all
 * threads, which costs the workers little, because their data is in buffers.
 */
function limitYoungGeneration(): void {
  let factor = 2
  new PerformanceObserver(() => {
    const young = getHeapSpaceStatistics().find((space) => space.space_name === 'new_space')
    const capacity = young === undefined ? 0 : young.space_used_size + young.space_available_size
    const wanted = 2 * capacity > SEMI_SPACE_BYTES ? 1 : 2
    if (wanted !== factor) setFlagsFromString(`--semi-space-growth-factor=${wanted}`)
    factor = wanted
  }).observe({ type: 'gc' })
}

/** Reading the resident size fails without a free file descriptor. That must not fail a command on one replica. */
function unlessFailing<T>(measure: () => T, fallback: T): T {
  try {
    return measure()
  } catch {
    return fallback
  }
}

/** Long strings and arrays become garbage as fast as buffers do, so they count as buffers. */
function largeObjectBytes(): number {
  return getHeapSpaceStatistics()
    .filter((space) => space.space_name.endsWith('large_object_space'))
    .reduce((sum, space) => sum + space.space_used_size, 0)
}

/** Forces a GC whenever the process nears its limit of `memory` bytes. */
export function collectWithin(memory: number): void {
  if (memory < SMALL_MEMORY_BYTES) {
    setFlagsFromString(`--heap-growing-percent=${SMALL_GROWTH_PERCENT}`)
    // V8 would keep up to 32 MiB of dead strings and arrays for reuse.
    setFlagsFromString('--no-large-page-pool')
    limitYoungGeneration()
  }
  const need = new GcTrigger(memory)
  let nextCheckMs = 0
  /** Returns the delay until the next poll. */
  const check = (): number => {
    const { rss, external } = process.memoryUsage()
    let tookMs = 0
    if (need.isDue(rss, external + largeObjectBytes())) {
      const beganMs = performance.now()
      collect()
      tookMs = performance.now() - beganMs
      need.collected(process.memoryUsage().external + largeObjectBytes())
    }
    nextCheckMs = performance.now() + waitMs(0, tookMs)
    return waitMs(need.headroom(rss), tookMs)
  }
  CostMeter.onLongCommand = () => {
    if (performance.now() >= nextCheckMs) unlessFailing(check, POLL_MS_MIN)
  }
  const poll = (): void => void setTimeout(poll, unlessFailing(check, POLL_MS_MIN)).unref()
  poll()
}

/**
 * Returns a function that says whether the process needs more than `memory` bytes, or most of V8's heap. The resident
 * size alone would also count garbage, and freed memory that the allocator has kept, so the data that survives a GC
 * must not fit either.
 */
export function budgetCheck(memory: number): () => boolean {
  const fullHeap = FULL_HEAP_SHARE * getHeapStatistics().heap_size_limit
  const exceeds = (): boolean => {
    const { rss, heapUsed, external } = process.memoryUsage()
    return heapUsed > fullHeap || (rss > memory && RESTING_BYTES + heapUsed + external > memory)
  }
  let isOver = false
  let validUntilMs = 0
  return () => {
    const beganMs = performance.now()
    if (beganMs < validUntilMs) return isOver
    isOver = unlessFailing(exceeds, isOver)
    if (isOver) {
      collect()
      // Another thread frees dead buffers, and they count until the next GC has waited for it.
      collect({ type: 'minor' })
      isOver = unlessFailing(exceeds, isOver)
    }
    const endedMs = performance.now()
    const factor = isOver ? CHECK_HOLDS.over : CHECK_HOLDS.within
    validUntilMs = endedMs + Math.max(POLL_MS_MIN, factor * (endedMs - beganMs))
    return isOver
  }
}

/** Whether the heap can take `bytes` more. It collects garbage before it says no. */
export function hasHeapRoom(bytes: number): boolean {
  const fits = (): boolean => {
    const { heap_size_limit: limit, used_heap_size: used } = getHeapStatistics()
    return used + bytes <= limit - HEAP_RESERVE_BYTES
  }
  if (fits()) return true
  collect()
  return fits()
}

/** The delay until the next poll, given the headroom and the duration of the GC just run (0 if none). */
export function waitMs(headroom: number, tookMs: number): number {
  return Math.max(Math.min(Math.max(headroom / GROWTH_PER_MS, POLL_MS_MIN), POLL_MS_MAX), tookMs)
}

let gc: NodeJS.GCFunction | null = null

function collect(options?: NodeJS.GCOptions): void {
  gc ??= exposeGc()
  if (options === undefined) gc()
  else gc(options)
}

/** Returns a function that runs a full GC of the calling thread. */
export function exposeGc(): NodeJS.GCFunction {
  setFlagsFromString('--expose-gc')
  return runInNewContext('gc') as NodeJS.GCFunction
}

/**
 * Decides when to force a GC, from the resident size and the bytes in buffers, live or not. The system allocator keeps
 * freed memory, so a process that once neared its limit stays there even if most of that memory is free.
 */
export class GcTrigger {
  readonly #nearBytes: number
  #peakResident = 0
  /** The buffer size at which the process has no free memory left. */
  #buffersWhenFull = Number.POSITIVE_INFINITY
  /** The smallest buffer size since the last GC. */
  #minBuffers = 0

  constructor(memory: number) {
    this.#nearBytes = memory - NEAR_BYTES
  }

  /** The bytes by which the process may grow before it is near its limit; negative if it already is. */
  headroom(resident: number): number {
    return this.#nearBytes - resident
  }

  isDue(resident: number, buffers: number): boolean {
    this.#minBuffers = Math.min(this.#minBuffers, buffers)
    if (this.headroom(resident) >= 0) {
      this.#peakResident = 0
      this.#buffersWhenFull = Number.POSITIVE_INFINITY
      return false
    }
    if (resident > this.#peakResident) {
      this.#peakResident = resident
      this.#buffersWhenFull = Math.min(this.#buffersWhenFull, buffers)
    }
    return buffers >= this.#buffersWhenFull && buffers - this.#minBuffers >= GARBAGE_BYTES
  }

  /** Records a GC that left `buffers` bytes in buffers. */
  collected(buffers: number): void {
    this.#minBuffers = buffers
  }
}
