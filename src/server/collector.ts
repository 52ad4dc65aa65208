/**
 * Tells V8 when to collect garbage. A full collection holds up all clients for tens of milliseconds, so without
 * --memory the heap may grow further between two of them: in a process that was idle after its start V8 allows 30 %,
 * and counts buffers that outlive a few turns; the newest log entries use that up within 1.5 s of writes.
 *
 * With --memory one more is made when the process comes near its bound. V8 begins to collect when 64 MiB of new buffers
 * are there, in the time that commands leave: 100 MiB more can come until it is done, when clients ask for much. Large
 * heaps take long, and what clients wait for is no garbage: the next one waits for as long as the last one took.
 */
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

const MiB = 1024 * 1024

/** Less than V8 allows a process that was always busy. Beyond 64 MiB of new buffers it collects whatever this says. */
const GROWTH_PERCENT = 200

/** One command can fill the heap while no timer runs, so with little memory V8 itself must collect early. */
const SMALL_MEMORY_BYTES = 1024 * MiB
const SMALL_GROWTH_PERCENT = 15

/** With less than this left the process is near its bound. */
const NEAR_BYTES = 96 * MiB
/** So much may be garbage, or a collection is not worth its time. */
const GARBAGE_BYTES = 32 * MiB
/** No load makes the process grow faster. */
const GROWTH_PER_MS = MiB
const LOOK_MS_MIN = 10
const LOOK_MS_MAX = 1_000

/** For all threads; V8 looks at it at the end of each full collection. */
export function letHeapGrow(): void {
  setFlagsFromString(`--heap-growing-percent=${GROWTH_PERCENT}`)
}

/** Collects when the process, which may take `memory` bytes, comes near that. */
export function collectWithin(memory: number): void {
  if (memory < SMALL_MEMORY_BYTES) setFlagsFromString(`--heap-growing-percent=${SMALL_GROWTH_PERCENT}`)
  const need = new CollectionNeed(memory)
  let collect: (() => void) | null = null
  const look = (): void => {
    const { rss, external } = process.memoryUsage()
    let tookMs = 0
    if (need.isThere(rss, external)) {
      collect ??= collector()
      const beganMs = performance.now()
      collect()
      tookMs = performance.now() - beganMs
      need.collected(process.memoryUsage().external)
    }
    setTimeout(look, waitMs(need.room(rss), tookMs)).unref()
  }
  look()
}

/** Until the next look, with so much room and behind a collection that took so long; 0: there was none. */
export function waitMs(room: number, tookMs: number): number {
  return Math.max(Math.min(Math.max(room / GROWTH_PER_MS, LOOK_MS_MIN), LOOK_MS_MAX), tookMs)
}

/** A full collection of the garbage of this thread, as a function. */
export function collector(): () => void {
  setFlagsFromString('--expose-gc')
  return runInNewContext('gc') as () => void
}

/**
 * When a collection is due, by what the kernel counts for the process and by its buffers, used or not. The system's
 * allocator keeps what was freed: a process that was near its bound once stays there, though most of it may be free.
 */
export class CollectionNeed {
  readonly #nearBytes: number
  #residentMost = 0
  /** With so many buffers nothing of the process is free. */
  #fullWith = Number.POSITIVE_INFINITY
  /** The fewest buffers since the last collection. */
  #fewest = 0

  constructor(memory: number) {
    this.#nearBytes = memory - NEAR_BYTES
  }

  /** Bytes that the process may still grow by until it is near its bound; negative: it is. */
  room(resident: number): number {
    return this.#nearBytes - resident
  }

  isThere(resident: number, buffers: number): boolean {
    this.#fewest = Math.min(this.#fewest, buffers)
    if (this.room(resident) >= 0) {
      this.#residentMost = 0
      this.#fullWith = Number.POSITIVE_INFINITY
      return false
    }
    if (resident > this.#residentMost) {
      this.#residentMost = resident
      this.#fullWith = Math.min(this.#fullWith, buffers)
    }
    return buffers >= this.#fullWith && buffers - this.#fewest >= GARBAGE_BYTES
  }

  /** It was made, and left so many buffers. */
  collected(buffers: number): void {
    this.#fewest = buffers
  }
}
