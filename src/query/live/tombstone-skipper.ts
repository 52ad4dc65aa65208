/**
 * Skips the tombstones among a subscription's initial rows. Those rows are normally read through the table's change
 * index, which is in `_seq` order but also lists every deleted key. Where tombstones dominate, it is cheaper to scan
 * the rows themselves and sort them. One scan yields a bounded amount of rows, those that come next.
 */

import type { ExecuteOptions } from '../../api/execute.ts'
import type { LiveRow } from '../../api/live.ts'
import { sizeOfValues } from '../../sql/executor/pipeline/retained-values.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { seqOf } from '../../sql/rows/row-codec.ts'
import { kinds } from '../../sql/rows/storage-keys.ts'
import type { VisitBorrowedRow } from '../../storage/lsm/types.ts'
import { Restart } from '../runtime/outcome.ts'
import { RangeScan } from '../scans/range-scan.ts'
import type { SqlReads } from '../scans/reads.ts'
import { type ScanSource, scanPinned } from './initial-scan.ts'
import type { LiveQuery } from './live-query.ts'

/** Fewer tombstones do not justify a pinned state. */
const TOMBSTONES_MIN = 200
/** Scanning this many rows costs about as much as reading one tombstone through the change index. */
const ROWS_PER_TOMBSTONE = 8
/** A scan keeps between one and two times this amount. */
const WINDOW_BYTES = 2 * 1024 * 1024

interface Found {
  readonly row: LiveRow
  readonly seq: number
  readonly bytes: number
}

/** The next matching rows, up to `upToSeq` and in `_seq` order. */
interface RowWindow {
  readonly rows: readonly Found[]
  readonly upToSeq: number
}

type SeqRange = readonly [afterSeq: number, upToSeq: number]

const bySeq = (a: Found, b: Found): number => a.seq - b.seq

export class TombstoneSkipper {
  /** The number of rows that the next scan is expected to read. */
  #scanRows: number
  /** Read since the last scan. */
  #tombstones = 0

  constructor(expectedRows: number) {
    this.#scanRows = expectedRows
  }

  countTombstone(): void {
    this.#tombstones++
  }

  /** The tombstones have cost as much as a scan would, so scans at most double the work. */
  get isDue(): boolean {
    return this.#tombstones >= Math.max(TOMBSTONES_MIN, this.#scanRows / ROWS_PER_TOMBSTONE)
  }

  /** Returns null if the scan fails; the rows are then read through the change index. */
  *scan(
    reads: SqlReads,
    options: ExecuteOptions,
    query: LiveQuery,
    seqs: SeqRange,
  ): Pauses<RowWindow | null> {
    try {
      return yield* scanPinned(reads, options, query.plan, (source) => this.#readWindow(query, seqs, source))
    } catch (thrown) {
      if (!(thrown instanceof Restart)) this.#scanRows = Number.POSITIVE_INFINITY
      return null
    } finally {
      this.#tombstones = 0
    }
  }

  /** It lowers `upToSeq` when the rows take too much memory. */
  *#readWindow(query: LiveQuery, [afterSeq, upToSeq]: SeqRange, source: ScanSource): Pauses<RowWindow> {
    const rows: Found[] = []
    let windowBytes = 0
    const visit: VisitBorrowedRow = (stored) => {
      this.#scanRows++
      const seq = seqOf(stored.bytes, stored.start)
      const row = seq > afterSeq && seq <= upToSeq ? query.project(stored.key, stored.value) : null
      if (row === null) return true
      const before = windowBytes
      const bytes = sizeOfValues(row)
      rows.push({ row, seq, bytes })
      windowBytes += bytes
      if (windowBytes > 2 * WINDOW_BYTES) {
        rows.sort(bySeq)
        while (windowBytes > WINDOW_BYTES && rows.length > 1) {
          const last = rows.pop() as Found
          windowBytes -= last.bytes
          upToSeq = last.seq - 1
        }
      }
      source.memory.take(windowBytes - before, 'A live query')
      return true
    }
    this.#scanRows = 0
    const range = { ...query.plan.keyspace.range(kinds.row), reverse: false }
    yield* source.stepper.run(new RangeScan(source.state, [range], visit, source.ready))
    return { rows: rows.sort(bySeq), upToSeq }
  }
}
