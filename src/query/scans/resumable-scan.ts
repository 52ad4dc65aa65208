/** ResumableScan: reads a key range in parts. Each part has a snapshot of its own, so none is held for long. */

import type { ByteString } from '../../lib/bytes.ts'
import { SpanRow } from '../../lib/row-span.ts'
import type { StatementContext } from '../../sql/expression/expression.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { StorageKeyRange } from '../../sql/rows/storage-keys.ts'
import type { BorrowedRow, VisitBorrowedRow } from '../../storage/lsm/types.ts'
import type { ReadableState } from './keyspace-guard.ts'
import { metered } from './query-task.ts'
import { RangeScan } from './range-scan.ts'
import type { ReadCaller, ReadDeps } from './reads.ts'

export interface StepReader extends ReadDeps {
  /** It has no transaction, so each snapshot is of the newest state. */
  readonly caller: ReadCaller
  /** Shows a snapshot with the changes that the reader has yet to commit. */
  readonly view: (stored: ReadableState) => ReadableState
}

export class ResumableScan {
  /** The last part has reached the end of the range. */
  isEnded = false
  readonly #reader: StepReader
  readonly #to: ByteString
  #from: ByteString

  constructor(reader: StepReader, { from, to }: StorageKeyRange) {
    this.#reader = reader
    this.#from = from
    this.#to = to
  }

  continueAfter(key: ByteString): void {
    this.#from = `${key}\0`
    this.isEnded = false
  }

  /** Visits records until `visit` returns false. None is visited twice, also if the snapshot is evicted. */
  *read(context: StatementContext | null, visit: (record: BorrowedRow) => boolean): Pauses {
    const { host, reads, caller, view } = this.#reader
    let goesOn = true
    const visitRecord: VisitBorrowedRow = (record) => {
      if (!goesOn) return false
      this.#from = `${record.key}\0`
      goesOn = visit(record)
      return goesOn
    }
    // The rows of a span need no strings for their keys.
    visitRecord.span = (span) => {
      const slice = host.scheduler.currentSlice
      const row = new SpanRow(span)
      let count = 0
      while (goesOn && count < span.count && slice.shouldContinue()) {
        row.index = count++
        goesOn = visit(row)
      }
      if (count > 0) this.#from = `${row.key}\0`
      return count
    }
    yield* reads.pinnedStep(caller, (stored, ready) => {
      const range = { from: this.#from, to: this.#to, reverse: false }
      const scan = new RangeScan(view(stored), [range], visitRecord, ready)
      return context === null ? scan : metered(scan, context)
    })
    this.isEnded = goesOn
  }
}
