/**
 * Read-ahead: dedicated threads load file ranges into the page cache before the main thread needs them (G6). It is
 * active only while many reads go to disk. Linux counts a process's disk reads: sampled after the main thread's reads,
 * the count turns read-ahead on, and sampled after the workers' reads, it turns it off.
 *
 * Nothing waits for these reads, not even closing a file. The descriptor may then belong to another file, but reading
 * that one is harmless.
 */
import { Worker } from 'node:worker_threads'
import {
  AWAITED,
  DISK_READ_SHARE,
  FILE_DESCRIPTOR,
  LENGTH,
  OFFSET_HIGH,
  OFFSET_LOW,
  QUEUED,
  RING_SLOTS,
  readAheadSlab,
  slotAt,
  TAKEN,
} from './read-ahead-slab.ts'
import { siblingModule } from './sibling-module.ts'

/** The backlog per busy thread before another is added. A fast disk needs only one. */
const BACKLOG_PER_THREAD = 32
const THREADS_MAX = 4
/** The number of main-thread reads between two samples of the disk read counter. */
const SAMPLE_READS = 32
/** The threshold in 512-byte units: one in four of those reads goes to disk, with 4 KiB blocks. */
const SAMPLE_UNITS = (SAMPLE_READS / 4) * 8
/** Per million: the initial share of the workers' reads that go to disk, and the share that ends it. */
const SHARE_FIRST = 500_000
const SHARE_MIN = 200_000

interface Waiter {
  /** The value of QUEUED when the waiter arrived. */
  readonly number: number
  readonly done: () => void
}

export class ReadAhead {
  readonly #slab = readAheadSlab()
  readonly #threads: Worker[] = []
  /** Ordered by their numbers. */
  #waiters: Waiter[] = []
  /** True once the first thread is running. Starting it takes longer than its reads. */
  #isUp = false
  #isOn = false
  readonly #fromMedia: () => number
  /** The main thread's reads since the last sample, and the value of #diskReads at that sample. */
  #reads = 0
  #diskReadsBefore = 0

  /** `diskReads` returns how much this process has read from disk so far, in 512-byte units. */
  constructor(diskReads = () => process.resourceUsage().fsRead) {
    this.#fromMedia = diskReads
    this.#diskReadsBefore = diskReads()
  }

  /** Whether read-ahead is currently worthwhile. */
  get isOn(): boolean {
    if (!this.#isOn || Atomics.load(this.#slab.control, DISK_READ_SHARE) >= SHARE_MIN) return this.#isOn
    this.#diskReadsBefore = this.#fromMedia()
    this.#isOn = false
    return false
  }

  /** Called after each read on the main thread. */
  onRead(): void {
    if (this.#isOn || ++this.#reads < SAMPLE_READS) return
    this.#reads = 0
    const diskReads = this.#fromMedia()
    // Compactions may have caused those disk reads; the workers then find that out.
    this.#isOn = diskReads - this.#diskReadsBefore >= SAMPLE_UNITS
    this.#diskReadsBefore = diskReads
    if (this.#isOn) Atomics.store(this.#slab.control, DISK_READ_SHARE, SHARE_FIRST)
  }

  /** Does nothing if the ring is full (G7). */
  read(fd: number, offset: number, length: number): void {
    const { control, slots } = this.#slab
    const given = Atomics.load(control, QUEUED)
    if (this.#waitingBefore(given) === RING_SLOTS) return
    const at = slotAt(given)
    slots[at + FILE_DESCRIPTOR] = fd
    slots[at + LENGTH] = length
    slots[at + OFFSET_HIGH] = Math.floor(offset / 2 ** 31)
    slots[at + OFFSET_LOW] = offset % 2 ** 31
    Atomics.store(control, QUEUED, (given + 1) | 0)
    // Check only now: until the request was published, the last thread could still go to sleep.
    const waiting = this.#waitingBefore(given)
    if (waiting % BACKLOG_PER_THREAD === 0) this.#wakeOne(waiting / BACKLOG_PER_THREAD)
  }

  /** Calls `done` asynchronously once all requests so far are taken. Returns false if they already are. */
  whenTaken(done: () => void): boolean {
    const number = Atomics.load(this.#slab.control, QUEUED)
    if (!this.#isUp || this.#isTaken(number)) return false
    this.#waiters.push({ number, done })
    if (this.#waiters.length === 1) this.#await()
    return true
  }

  close(): void {
    for (const thread of this.#threads.splice(0)) void thread.terminate()
  }

  /** The number of requests waiting before the one with this number. */
  #waitingBefore(number: number): number {
    return (number - Atomics.load(this.#slab.control, TAKEN)) | 0
  }

  #isTaken(number: number): boolean {
    return ((Atomics.load(this.#slab.control, TAKEN) - number) | 0) >= 0
  }

  /** Asks the workers to signal when the first waiter is due, then checks whether it already was. */
  #await(): void {
    const [first] = this.#waiters
    if (first === undefined) return
    Atomics.store(this.#slab.control, AWAITED, first.number)
    if (this.#isTaken(first.number)) setImmediate(this.#onTaken)
  }

  readonly #onTaken = (): void => {
    const ready = this.#waiters.filter(({ number }) => this.#isTaken(number))
    this.#waiters = this.#waiters.slice(ready.length)
    this.#await()
    for (const { done } of ready) done()
  }

  /** `others` threads are busy. A thread that is awake keeps going until the ring is empty. */
  #wakeOne(others: number): void {
    if (Atomics.notify(this.#slab.control, QUEUED, 1) > 0) return
    const { length } = this.#threads
    // A backlog that builds up while the first thread starts says nothing about the disk.
    if (length === 0 || (this.#isUp && length <= others && length < THREADS_MAX)) this.#start()
  }

  #start(): void {
    const thread = new Worker(siblingModule('read-ahead-worker', import.meta.url), {
      workerData: this.#slab.shared,
      name: 'read-ahead',
    })
    thread.on('online', () => {
      this.#isUp = true
    })
    thread.on('message', this.#onTaken)
    // Without the thread, the main thread simply does its own reads.
    thread.on('error', () => {
      this.#isUp = false
      for (const { done } of this.#waiters.splice(0)) done()
    })
    thread.unref()
    this.#threads.push(thread)
  }
}
