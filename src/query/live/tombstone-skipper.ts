/**
 * Skips the tombstones among a subscription's initial rows. Those rows are normally read through the table's change
 * index, which is in `_seq` order but also lists every deleted key. Where tombstones dominate, it is cheaper to scan
 * the rows themselves and sort them. One scan yields a bounded amount of rows, those that come next.
 */

import type { ExecuteOptions } from '../../api/execute.ts'
import type { LiveRow } from '../../api/live.ts'
import type { MemoryAccount } from '../../sql/executor/pipeline/operator.ts'
import { sizeOfValues } from '../../sql/executor/pipeline/retained-values.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { seqOf } from '../../sql/rows/row-codec.ts'
import { kinds } from '../../sql/rows/storage-keys.ts'
import type { VisitBorrowedRow } from '../../storage/lsm/types.ts'
import { Restart } from '../runtime/outcome.ts'
import { RangeScan } from '../scans/range-scan.ts'
import type { SqlReads } from '../scans/reads.ts'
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

/** The matching rows after `afterSeq` and up to `upToSeq`, which is lowered when they take too much memory. */
class RowWindow {
  readonly #afterSeq: number
  upToSeq: number
  rows: Found[] = []
  #bytes = 0

  constructor(afterSeq: number, upToSeq: number) {
    this.#afterSeq = afterSeq
    this.upToSeq = upToSeq
  }

  covers(seq: number): boolean {
    return seq > this.#afterSeq && seq <= this.upToSeq
  }

  add(row: LiveRow, seq: number, memory: MemoryAccount): void {
    const before = this.#bytes
    const bytes = sizeOfValues(row)
    this.rows.push({ row, seq, bytes })
    this.#bytes += bytes
    if (this.#bytes > 2 * WINDOW_BYTES) {
      this.sort()
      while (this.#bytes > WINDOW_BYTES && this.rows.length > 1) {
        const last = this.rows.pop() as Found
        this.#bytes -= last.bytes
        this.upToSeq = last.seq - 1
      }
    }
    memory.take(this.#bytes - before, 'A live query')
  }

  sort(): void {
    this.rows.sort((a, b) => a.seq - b.seq)
  }
}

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
    [afterSeq, upToSeq]: readonly [number, number],
  ): Pauses<RowWindow | null> {
    const { plan } = query
    const memory = reads.memory.open(options.principal)
    let window = new RowWindow(afterSeq, upToSeq)
    const visit: VisitBorrowedRow = (stored) => {
      this.#scanRows++
      const seq = seqOf(stored.bytes, stored.start)
      const row = window.covers(seq) ? query.project(stored.key, stored.value) : null
      if (row !== null) window.add(row, seq, memory)
      return true
    }
    try {
      yield* reads.pinned({ options, worked: () => {}, actor: plan }, plan.form.table, (state, ready) => {
        memory.release()
        window = new RowWindow(afterSeq, upToSeq)
        this.#scanRows = 0
        return new RangeScan(state, [{ ...plan.keyspace.range(kinds.row), reverse: false }], visit, ready)
      })
    } catch (thrown) {
      if (!(thrown instanceof Restart)) this.#scanRows = Number.POSITIVE_INFINITY
      return null
    } finally {
      memory.release()
      this.#tombstones = 0
    }
    window.sort()
    return window
  }
}
