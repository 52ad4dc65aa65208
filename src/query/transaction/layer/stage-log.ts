/**
 * The replication log entries of one table of a layer (L14), in the order of D3. The rows are staged in key order, so
 * each part of that order is a stream of its own.
 */

import { logBlockKey } from '../../../engine/layers/layer-format.ts'
import { ChunkWriter, type RowEntry } from '../../../engine/replication/log-format.ts'
import { discardEntries, logsOldRows, uniqueKeysOf } from '../../../engine/replication/table-log.ts'
import { builtEntriesOf } from '../../../engine/write-plans/build-index.ts'
import type { PrivateContext } from '../../../engine/write-plans/private-context.ts'
import type { ReturnedRow } from '../../../engine/write-plans/returned-rows.ts'
import { type IndexShape, isAddedSince, shapeOf } from '../../../engine/write-plans/table-shape.ts'
import { type ByteString, toByteString } from '../../../lib/bytes.ts'
import type { TableKeyspace } from '../../../sql/rows/storage-keys.ts'
import type { TableDefinition } from '../../../sql/schema/definition.ts'
import type { LayerStager } from './layer-stager.ts'

export interface LoggedRow {
  /** The primary key. */
  readonly key: ByteString
  readonly replacedSeq: number
  /** Null if the row is deleted. */
  readonly bytes: Buffer | null
  /** The row that it replaces, if that is needed. */
  readonly before: Buffer | null
  /** The transaction has inserted it, perhaps after deleting a row with its key. */
  readonly isNew: boolean
  /** It takes a unique value that a later row still holds, or may hold. */
  isDebtor: boolean
  /** It is known to give up no unique value, so no other row has to wait for it. */
  keepsValues: boolean
}

export class LogStaging {
  readonly needsOldRows: boolean
  /** Whether findDebtors() must see every row. */
  readonly mayHaveDebtors: boolean
  readonly #stager: LayerStager
  readonly #table: TableDefinition
  readonly #keyspace: TableKeyspace
  /** The unique indexes that the transaction adds. The rows that it replaces may lack their entries (P22). */
  readonly #built: readonly IndexShape[]
  readonly #streams: Readonly<Record<'discarded' | 'deleted' | 'kept' | 'debtors', ChunkWriter>>

  constructor(stager: LayerStager, table: TableDefinition, keyspace: TableKeyspace) {
    const { hasReplaced } = stager.run.call.transaction.state.writeSet.writesOf(table.id)
    this.#stager = stager
    this.#table = table
    this.#keyspace = keyspace
    this.needsOldRows = logsOldRows(table)
    const unique = hasReplaced ? shapeOf(table).btrees.filter(({ definition }) => definition.isUnique) : []
    const committed = stager.run.host.group.state.tables.definitions.tableById(table.id)
    this.mayHaveDebtors = unique.length > 0
    this.#built = unique.filter((index) => committed !== null && isAddedSince(committed, index))
    const open = (): ChunkWriter => {
      const stream = stager.logStreams++
      return new ChunkWriter((chunk) => {
        stager.addBlock(logBlockKey(stream, stager.blocks), chunk)
        stager.logBytes += chunk.length
      })
    }
    this.#streams = { discarded: open(), deleted: open(), kept: open(), debtors: open() }
  }

  addDiscarded(row: ReturnedRow): void {
    // It was not compared with the old values in a new unique index.
    if (this.#built.length > 0) return
    for (const entry of discardEntries(this.#table, row)) this.#streams.discarded.add(entry)
  }

  /** It runs in a local run, and so maybe several times. */
  findDebtors(context: PrivateContext, rows: readonly LoggedRow[]): void {
    const keyspace = this.#keyspace
    const { writeSet } = this.#stager.run.call.transaction.state
    const shape = shapeOf(this.#table)
    context.rows.needEach(rows, (row) => {
      const { key, bytes } = row
      if (bytes === null) return
      row.isDebtor = uniqueKeysOf(context, shape, keyspace, { key, bytes }).some((unique) => {
        const stored = context.committed.get(unique)
        const holder = stored === null ? key : toByteString(stored)
        return holder > key && writeSet.get(keyspace.row(holder))?.bytes !== null
      })
      if (this.#built.length > 0) this.#compareBuilt(context, row, bytes)
    })
  }

  /** The committed holder of a value in a new index is unknown, so every row that takes one is a debtor. */
  #compareBuilt({ committed, meter }: PrivateContext, row: LoggedRow, after: Buffer): void {
    const { key, replacedSeq, isNew } = row
    const before = replacedSeq === 0 || isNew ? null : committed.get(this.#keyspace.row(key))
    const valueIn = (index: IndexShape, bytes: Buffer | null): ByteString | null => {
      const [entry] =
        bytes === null ? [] : builtEntriesOf(meter, this.#table, this.#keyspace, index, { key, bytes })
      return entry === undefined || entry.holder === null ? null : entry.key
    }
    row.keepsValues = true
    for (const index of shapeOf(this.#table).btrees) {
      if (!index.definition.isUnique) continue
      const [from, to] = [valueIn(index, before), valueIn(index, after)]
      if (from === to) continue
      if (from !== null) row.keepsValues = false
      if (to !== null && this.#built.includes(index)) row.isDebtor = true
    }
  }

  add({ key, replacedSeq, bytes, before: old, isNew, isDebtor, keepsValues }: LoggedRow): void {
    const { deleted, kept, debtors } = this.#streams
    const entry = (kind: RowEntry['kind'], before: Buffer | null, after: Buffer | null): RowEntry => ({
      kind,
      table: this.#table.id,
      key,
      before: this.needsOldRows ? before : null,
      after,
    })
    if (replacedSeq > 0 && (bytes === null || isNew)) deleted.add(entry('delete', old, null))
    if (bytes === null) return
    if (replacedSeq === 0 || isNew) (isDebtor ? debtors : kept).add(entry('insert', null, bytes))
    else if (!isDebtor) kept.add(entry('update', old, bytes))
    else if (keepsValues) debtors.add(entry('update', old, bytes))
    else {
      kept.add(entry('vacate', old, null))
      debtors.add(entry('reinsert', null, bytes))
    }
  }

  /** Must follow the last row. */
  end(): void {
    for (const stream of Object.values(this.#streams)) stream.endChunk()
  }
}
