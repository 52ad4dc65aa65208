/**
 * Bulk index builds (Q22): scan a shared table, sort its entries, and send them in key order. Writers maintain the
 * index meanwhile, so an entry must not be stored once its row has changed. Such rows are indexed by their keys
 * instead.
 */

import { ALL_STORED, EntryBatch, UNCHANGED_STORED } from '../../engine/write-plans/store-entries.ts'
import type { IndexShape } from '../../engine/write-plans/table-shape.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { limits } from '../../protocol/limits.ts'
import type { OperatorRun } from '../../sql/executor/operators/operator-run.ts'
import { ExternalSort } from '../../sql/executor/spill/external-sort.ts'
import type { SortedRows, SortRow } from '../../sql/executor/spill/sorted-runs.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { TableKeyspace } from '../../sql/rows/storage-keys.ts'
import { isOwned, type TableDefinition } from '../../sql/schema/definition.ts'
import type { QueryHost } from '../host.ts'
import { thrownFailure, unlessFailed } from '../runtime/outcome.ts'
import { type BackfillWork, type ExamineRow, RowExaminer } from './backfill-work.ts'
import { ChangedRows } from './changed-rows.ts'
import { type EntrySource, entrySource } from './entry-sources.ts'
import { withOperator } from './lone-operator.ts'
import { type PackedKey, packedKeyOf, unpackKey } from './packed-keys.ts'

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
  readonly #source: EntrySource
  readonly #sort: ExternalSort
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
    this.#source = entrySource({ table: work.table, index, operator, emit: (group) => this.#add(group) })
    this.#sort = new ExternalSort({ operator, node: null, name: 'An index build' }, this.#source.directions)
  }

  *run(): Pauses {
    const { reads, caller } = this.#work
    yield* this.#scan()
    this.#work.report({ phase: 'sorting', done: 0, total: this.#total })
    const groups = yield* reads.inSlices(caller, this.#sort.finish())
    while (this.#done < this.#total) {
      yield* this.#changed.catchUp()
      const batch = yield* reads.inSlices(caller, this.#nextBatch(groups))
      if (batch.count > 0) yield* this.#store(batch)
      yield* this.#confirm()
      this.#work.report({ phase: 'storing', done: this.#done, total: this.#total })
    }
  }

  *#scan(): Pauses {
    const { reads, caller, skips } = this.#work
    const [source, sort] = [this.#source, this.#sort]
    const rows = new RowExaminer(this.#work)
    const add: ExamineRow = (row, record) =>
      skips?.(record.key) === true || source.add(row, packedKeyOf(record), rows.context.meter)
    while (!rows.scan.isEnded) {
      yield* rows.part(add, () => sort.isFull || source.isFull)
      if (source.isFull || rows.scan.isEnded) yield* reads.inSlices(caller, this.#addKeptGroups())
      yield* reads.inSlices(caller, sort.spillIfFull())
    }
  }

  #add(group: SortRow): void {
    this.#sort.add(group)
    this.#total += group.length - this.#source.directions.length
  }

  #addKeptGroups(): Pauses {
    const groups = this.#source.keptGroups()
    return this.#operator.drive(null, () => {
      this.#sort.makeRoom()
      const { value } = groups.next()
      if (value !== undefined) this.#add(value)
      return value !== undefined
    })
  }

  *#nextBatch(groups: SortedRows): Pauses<EntryBatch> {
    const [source, changed, doubtful] = [this.#source, this.#changed, this.#doubtful]
    const width = source.directions.length
    const batch = new EntryBatch()
    let lastUnique = ''
    yield* this.#operator.drive(null, () => {
      const group = groups.peek()
      if (group === null) return false
      const columns = unlessFailed(() => source.columnsOf(group))
      const isUnique = source.isUnique(group)
      for (let at = width; at < group.length; at++) {
        const key = unpackKey(group[at] as PackedKey)
        if (columns === undefined || changed.mayHave(key) || (isUnique && columns <= lastUnique))
          doubtful.add(key)
        else {
          batch.add(columns, key, isUnique)
          if (isUnique) lastUnique = columns
        }
      }
      this.#done += group.length - width
      groups.advance()
      return !batch.isFull && doubtful.size < limits.sqlBackfillRows
    })
    return batch
  }

  *#store(batch: EntryBatch): Pauses {
    const changed = this.#changed
    const reply = yield* this.#work.store(batch.encode(this.#work.table, this.#index.definition, changed.seq))
    if (reply.equals(ALL_STORED)) return
    const knowsLeftOut = reply.equals(UNCHANGED_STORED) && (yield* changed.catchUp())
    for (const key of batch.keys()) if (!knowsLeftOut || changed.mayHave(key)) this.#doubtful.add(key)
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
