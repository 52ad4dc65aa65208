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
import { FetchedRanges, rangeName } from './fetched-ranges.ts'
import { LiveScan } from './live-scan.ts'
import type { LsmState } from './state.ts'
import type { Pin, Row, RowRange } from './types.ts'
import { loadMissing } from './version.ts'

/** The keys that a scan examines in one time slice. */
const SLICE = 2_000
/** Starting a scan counts as this many keys. */
const SEEK_KEYS = 20
const NO_ROWS: Row[] = []

/** A null `to` means no upper bound. */
type OpenRange = Omit<RowRange, 'to'> & { readonly to: ByteString | null }

export class LiveScans {
  readonly #state: LsmState
  readonly #clock: Clock
  readonly #open = new Set<LiveScan | FetchedRanges>()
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
    if (to === null || this.areIdle) return null
    const name = rangeName(from, to, valueBytes)
    for (const each of this.#open) {
      const scan = each instanceof FetchedRanges ? each.pinnedScan(name) : undefined
      if (scan?.covers(limit)) return scan.rows.slice(0, limit)
    }
    return null
  }

  /** `done` gets the rows as of the time at which it is called. */
  read({ from, to, limit, valueBytes }: OpenRange, done: Callback<Row[]>): void {
    const scan = new LiveScan(this.#state, from, to, limit, valueBytes)
    this.#open.add(scan)
    this.#clock.defer(() =>
      this.#run([scan], (error) => {
        this.#open.delete(scan)
        done(error, error === null ? scan.rows : NO_ROWS)
      }),
    )
  }

  /** Loads all the ranges, which then answer range() until the pin is released. Takes ownership of `keys`. */
  pin(ranges: readonly RowRange[], keys: Pin, done: Callback<Pin>): void {
    const fetched = new FetchedRanges(this.#state, ranges)
    this.#open.add(fetched)
    const release = (): void => {
      const wasHeld = this.#open.delete(fetched)
      assert(wasHeld, 'Pin is released twice')
      keys.release()
    }
    this.#run(fetched.scans, (error) => {
      if (error !== null) {
        release()
        return done(error, undefined)
      }
      fetched.isPinned = true
      done(null, { release })
    })
  }

  /** Whether onPut() may matter for the key that is the bytes [start, end). */
  mayHave(bytes: Buffer, start: number, end: number): boolean {
    for (const scan of this.#open) if (scan.mayHave(bytes, start, end)) return true
    return false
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
    for (const scan of this.#open) scan.restart()
  }

  close(): void {
    this.#closed = true
  }

  /** Runs the scans in time slices until all are complete at the same time. */
  #run(scans: readonly LiveScan[], done: Callback): void {
    let pending = scans.toReversed()
    const advance = (error: Error | null = null): void => {
      if (error !== null || this.#closed) return done(error ?? new StoreClosedError())
      for (let left = SLICE; left > 0;) {
        const scan = pending.at(-1) as LiveScan
        const { examined } = scan
        const step = scan.step(SLICE)
        if (step.kind === 'missing') return loadMissing(scan, step.blocks, advance)
        if (step.kind === 'again') break
        scan.releaseBlocks()
        pending.pop()
        left -= SEEK_KEYS + scan.examined - examined
        // A scan that was complete may have lost rows since.
        if (pending.length === 0) pending = scans.filter(({ isWhole }) => !isWhole)
        if (pending.length === 0) return done(null)
      }
      this.#clock.defer(advance)
    }
    advance()
  }
}
