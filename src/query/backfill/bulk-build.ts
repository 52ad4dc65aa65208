/**
 * Bulk index builds (Q22): scan a shared table, sort its entries, and send them in key order. Writers maintain the
 * index meanwhile, so an entry must not be stored once its row has changed. Such rows are indexed by their keys
 * instead.
 */

import { ALL_STORED, EntryBatch, UNCHANGED_STORED } from '../../engine/write-plans/store-entries.ts'
import type { IndexShape } from '../../engine/write-plans/table-shape.ts'
import { type ByteString, byteStringAt } from '../../lib/bytes.ts'
import { limits } from '../../protocol/limits.ts'
import type { OperatorRun } from '../../sql/executor/operators/operator-run.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { TableKeyspace } from '../../sql/rows/storage-keys.ts'
import { isOwned, type TableDefinition } from '../../sql/schema/definition.ts'
import type { QueryHost } from '../host.ts'
import { thrownFailure } from '../runtime/outcome.ts'
import { type BackfillWork, type ExamineRow, RowExaminer } from './backfill-work.ts'
import { ChangedRows } from './changed-rows.ts'
import { EntrySort, type SortedEntries, STEP_RECORDS } from './entry-sort.ts'
import { entrySource, HOLDER } from './entry-sources.ts'
import { withOperator } from './lone-operator.ts'

/** A row has many entries in a GIN index. The build remembers this many bytes of the keys that it has confirmed. */
const [CONFIRMED_BYTES, KEY_OVERHEAD] = [8 * 1024 * 1024, 64]
/** The failures of the scan and the sort, which a build by keys does not have. */
const SHORTAGE = /^(TEMPORARY_|QUERY_TOO_LARGE|QUERIES_TOO_LARGE|STATE_GONE)/

export interface IndexWork extends BackfillWork {
  /** Sends a `storeentries` command, and returns its reply. */
  store(args: readonly Buffer[]): Pauses<Buffer>
  /** Whether the row with this storage key gets no entries from the build. */
  readonly skips?: ((key: ByteString) => boolean) | undefined
}

/** A purge or an expiry removes the rows of an owner without a trace in the change log. */
export function suitsBulkBuild({ group: { state } }: QueryHost, table: TableDefinition): boolean {
  return !isOwned(table) && state.tables.rowsOf(table.id) > limits.sqlBackfillRows
}

/** Returns false if this node lacks the memory or the disk space. The entries that it has stored are valid. */
export function* buildInBulk(work: IndexWork, index: IndexShape): Pauses<boolean> {
  try {
    yield* withOperator(work, (operator) => new BulkBuild(work, index, operator).run())
    return true
  } catch (thrown) {
    if (SHORTAGE.test(thrownFailure(thrown)?.code ?? '')) return false
    throw thrown
  }
}

class BulkBuild {
  readonly #work: IndexWork
  readonly #index: IndexShape
  readonly #operator: OperatorRun
  readonly #keyspace: TableKeyspace
  readonly #changed: ChangedRows
  readonly #sort: EntrySort
  #total = 0
  #done = 0
  /** The primary keys of the rows that have yet to be confirmed, and of some that have been. */
  readonly #doubtful = new Set<ByteString>()
  readonly #confirmed = new Set<ByteString>()
  #confirmedBytes = 0

  constructor(work: IndexWork, index: IndexShape, operator: OperatorRun) {
    this.#work = work
    this.#index = index
    this.#operator = operator
    this.#keyspace = TableKeyspace.of(work.table, '')
    this.#changed = new ChangedRows(work, this.#keyspace)
    this.#sort = new EntrySort(operator)
  }

  *run(): Pauses {
    const { reads, caller } = this.#work
    yield* this.#scan()
    this.#work.report({ phase: 'sorting', done: 0, total: this.#total })
    const entries = yield* reads.inSlices(caller, this.#sort.finish())
    while (this.#done < this.#total) {
      yield* this.#changed.catchUp()
      const batch = yield* reads.inSlices(caller, this.#nextBatch(entries))
      if (batch.count > 0) yield* this.#store(batch)
      yield* this.#confirm()
      this.#work.report({ phase: 'storing', done: this.#done, total: this.#total })
    }
  }

  *#scan(): Pauses {
    const { reads, caller, skips } = this.#work
    const sort = this.#sort
    const { batch } = sort
    const source = entrySource(this.#work.table, this.#index, this.#operator)
    const rows = new RowExaminer(this.#work)
    const add: ExamineRow = (row, record) => {
      // The last row may have failed halfway.
      batch.cancel()
      return skips?.(record.key) === true || source(batch, row, record, rows.context.meter)
    }
    while (!rows.scan.isEnded) {
      yield* rows.part(add, () => sort.isFull())
      if (!sort.isFull()) continue
      this.#total += batch.count
      yield* reads.inSlices(caller, sort.spill())
    }
    this.#total += batch.count
  }

  *#nextBatch(entries: SortedEntries): Pauses<EntryBatch> {
    const batch = new EntryBatch()
    yield* this.#operator.drive(null, () => {
      for (let left = STEP_RECORDS; left > 0; left--) if (!this.#moveEntry(entries, batch)) return false
      return true
    })
    return batch
  }

  /** Returns whether the batch takes more, and more may follow. Equal values of a unique index are adjacent. */
  #moveEntry(entries: SortedEntries, batch: EntryBatch): boolean {
    const record = entries.peek()
    if (record === undefined) return false
    const { bytes, view, keyStart, keyEnd } = record
    const head = view.getUint16(record.start, true)
    const start = record.start + 2
    const end = start + (head & ~HOLDER)
    if (
      this.#changed.mayHave(bytes, start, end) ||
      !batch.add(view, keyStart, keyEnd, start, end, head >= HOLDER)
    )
      this.#doubtful.add(byteStringAt(bytes, start, end))
    this.#done++
    record.start = end
    if (end === record.end) entries.advance()
    return !batch.isFull && this.#doubtful.size < limits.sqlBackfillRows
  }

  *#store(batch: EntryBatch): Pauses {
    const changed = this.#changed
    const reply = yield* this.#work.store(batch.encode(this.#work.table, this.#index.definition, changed.seq))
    if (reply.equals(ALL_STORED)) return
    const knowsLeftOut = reply.equals(UNCHANGED_STORED) && (yield* changed.catchUp())
    for (const key of batch.keys((bytes, start, end) => !knowsLeftOut || changed.mayHave(bytes, start, end)))
      this.#doubtful.add(key)
  }

  *#confirm(): Pauses {
    const keys = [...this.#doubtful].filter((key) => !this.#confirmed.has(key))
    this.#doubtful.clear()
    if (keys.length === 0) return
    yield* this.#work.confirm(keys.map((key) => this.#keyspace.row(key)))
    if (this.#confirmedBytes >= CONFIRMED_BYTES) {
      this.#confirmed.clear()
      this.#confirmedBytes = 0
    }
    for (const key of keys) {
      this.#confirmed.add(key)
      this.#confirmedBytes += KEY_OVERHEAD + key.length
    }
  }
}
