/**
 * Registry of a store's live scans, the range reads that may span event-loop iterations. Each is updated by concurrent
 * writes, so its rows are a consistent view of the newest state. A pinned scan keeps being updated until it is
 * released, and answers range() for the command that missed it, so constantly rewritten rows cannot cause another miss
 * (R2).
 */
import { assert } from '../../lib/assert.ts'
import type { ByteString } from '../../lib/bytes.ts'
import type { Clock } from '../../lib/clock.ts'
import type { Callback } from '../disk.ts'
import { StoreClosedError } from './errors.ts'
import { LiveScan } from './live-scan.ts'
import type { LsmState } from './state.ts'
import type { Pin, Row, RowRange } from './types.ts'
import { loadMissing } from './version.ts'

/** The keys that a scan examines in one time slice. */
const SLICE = 2_000
const NO_ROWS: Row[] = []

/** A null `to` means no upper bound. */
type OpenRange = Omit<RowRange, 'to'> & { readonly to: ByteString | null }

export class LiveScans {
  readonly #state: LsmState
  readonly #clock: Clock
  readonly #open = new Set<LiveScan>()
  readonly #pinned = new Set<LiveScan>()
  #closed = false

  constructor(state: LsmState, clock: Clock) {
    this.#state = state
    this.#clock = clock
  }

  /** True if no scan needs to be notified of writes. */
  get areIdle(): boolean {
    return this.#open.size === 0
  }

  /** The rows of a pinned scan that covers the read, or null if there is none. */
  pinnedRows(from: ByteString, to: ByteString | null, limit: number, valueBytes: number): Row[] | null {
    for (const scan of this.#pinned) {
      if (scan.covers(from, to, limit, valueBytes)) return scan.rows.slice(0, limit)
    }
    return null
  }

  /** `done` gets the rows as of the time at which it is called. */
  read({ from, to, limit, valueBytes }: OpenRange, done: Callback<Row[]>): void {
    const scan = new LiveScan(this.#state, from, to, limit, valueBytes)
    this.#open.add(scan)
    this.#clock.defer(() =>
      this.#run(scan, (error) => {
        this.#open.delete(scan)
        done(error, error === null ? scan.rows : NO_ROWS)
      }),
    )
  }

  /** Loads all the ranges, which then answer range() until the pin is released. Takes ownership of `keys`. */
  pin(ranges: readonly RowRange[], keys: Pin, done: Callback<Pin>): void {
    const scans = ranges.map(({ from, to, limit, valueBytes }) => {
      return new LiveScan(this.#state, from, to, limit, valueBytes)
    })
    for (const scan of scans) this.#open.add(scan)
    const next = (): void => {
      // A scan that was complete may need more rows by now, and all must be complete at the same time.
      const scan = scans.find(({ isWhole }) => !isWhole)
      if (scan === undefined) {
        for (const one of scans) this.#pinned.add(one)
        return done(null, new RangePin(scans, keys, this.#open, this.#pinned))
      }
      this.#run(scan, (error) => {
        if (error === null) return next()
        for (const one of scans) this.#open.delete(one)
        keys.release()
        done(error, null as unknown as Pin)
      })
    }
    next()
  }

  /** `key` was put, or deleted when `value` is null. */
  onPut(key: ByteString, value: Buffer | null): void {
    for (const scan of this.#open) scan.onPut(key, value)
  }

  onDrop(from: ByteString, to: ByteString): void {
    for (const scan of this.#open) scan.onDrop(from, to)
  }

  /** Unpins and restarts all scans after the whole state was replaced. */
  restart(): void {
    this.#pinned.clear()
    for (const scan of this.#open) scan.restart()
  }

  close(): void {
    this.#closed = true
  }

  /** Runs the scan in time slices until it is complete. */
  #run(scan: LiveScan, done: Callback): void {
    if (this.#closed) return done(new StoreClosedError())
    const step = scan.step(SLICE)
    if (step.kind === 'done') {
      scan.releaseBlocks()
      done(null)
    } else if (step.kind === 'again') this.#clock.defer(() => this.#run(scan, done))
    else loadMissing(scan, step.blocks, (error) => (error === null ? this.#run(scan, done) : done(error)))
  }
}

class RangePin implements Pin {
  readonly #scans: readonly LiveScan[]
  readonly #keys: Pin
  readonly #sets: readonly Set<LiveScan>[]
  #held = true

  constructor(scans: readonly LiveScan[], keys: Pin, ...sets: readonly Set<LiveScan>[]) {
    this.#scans = scans
    this.#keys = keys
    this.#sets = sets
  }

  release(): void {
    assert(this.#held, 'Pin is released twice')
    this.#held = false
    this.#keys.release()
    for (const set of this.#sets) for (const scan of this.#scans) set.delete(scan)
  }
}
