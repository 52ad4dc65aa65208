/**
 * Batch writer (L2): changes many rows of one table in a local run. It writes the records that TableRows would, but
 * straight into a sorted batch, and it reads each old row once. It reports no errors: if anything fails or is doubtful
 * it gives up, and TableRows takes the same rows.
 */

import type { ByteString } from '../../lib/bytes.ts'
import { atOnce } from '../../lib/long-work.ts'
import { RecordBatch } from '../../lib/record-batch.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { StatementContext } from '../../sql/expression/expression.ts'
import { writeEntryColumns } from '../../sql/rows/directed-key.ts'
import { encodeKey } from '../../sql/rows/key-codec.ts'
import {
  assembleRow,
  bornOf,
  type ColumnSource,
  countedSize,
  StoredRow,
  seqOf,
} from '../../sql/rows/row-codec.ts'
import { ownerAt } from '../../sql/rows/storage-keys.ts'
import { foreignKeysOf } from '../../sql/schema/definition.ts'
import { isCheckedAfterWrites, isGinIndex } from '../../sql/schema/index-keys.ts'
import { isBeingChanged } from '../../sql/schema/pending-change.ts'
import { checkReplicaIdentity } from '../../sql/schema/publications.ts'
import { isIdentical } from '../../sql/types/compare.ts'
import type { Tuple, Value } from '../../sql/types/value.ts'
import { isInserted } from '../replication/table-log.ts'
import { COST, OBJECT_BYTES, WriteBudget } from './budget.ts'
import type { CompiledAssignment } from './compiled.ts'
import { checkRow } from './constraints.ts'
import { entryValuesOf, hasHolder } from './index-entries.ts'
import { type KeyLink, linksOf } from './key-link.ts'
import { KeyLookups, ReferencingRows } from './key-lookups.ts'
import { chargedColumns, isSame } from './new-row.ts'
import { hasProvisionalKey, type PrivateContext } from './private-context.ts'
import { loadInSteps } from './sample.ts'
import type { TableRows } from './table-rows.ts'
import type { IndexShape, TableShape } from './table-shape.ts'
import { xminIn } from './write-context.ts'
import { countWrite, merged, type TableTotals, type WrittenRecord } from './write-set.ts'
import { addWrittenRow } from './written-records.ts'

/** What the batch adds to the write set of a table. */
export interface WrittenBatch {
  readonly table: number
  /** They are sorted, and their keys are distinct. */
  readonly records: RecordBatch
  /** Those of the table, with the batch. */
  readonly totals: TableTotals
  /** The storage keys of the rows that the statement has met, including those that `classic` leaves as they are. */
  readonly keys: readonly ByteString[]
  readonly changedRows: number
  /** The rows and unique values that the caller must lock FOR UPDATE, before it keeps the batch. */
  readonly locked: readonly ByteString[]
  /** The new keys, by index. Once they are locked, areFree() must hold, unless the table's `changes` are the same. */
  readonly claimed: readonly (readonly ByteString[])[]
  readonly changes: number
}

/** A row that the transaction has locked, by its storage key, and what its assignments read. */
export interface BatchTarget {
  readonly key: ByteString
  readonly values: readonly Value[]
}

/** A row as the transaction sees it, and its record if the transaction has written it before. */
interface FoundRow {
  readonly bytes: Buffer | null
  readonly written: WrittenRecord | undefined
}

/** The meter's charge for encoding and sorting one record. */
const RECORD_COST = 500

class Doubt {}

export class BatchWriter {
  readonly #context: PrivateContext
  readonly #rows: TableRows
  readonly #statement: StatementContext
  readonly #budget = new WriteBudget()
  readonly #records = new RecordBatch()
  readonly #totals: TableTotals
  readonly #xmin: number | null
  readonly #rowStart: number
  readonly #prefixes: ReadonlyMap<IndexShape, ByteString>
  readonly #keys: ByteString[] = []
  /** The keys that no committed record may have, by their index or kind. */
  readonly #claimed = new Map<IndexShape | 'rows' | 'deleted', ByteString[]>()
  readonly #locked: ByteString[] = []
  readonly #referencing = new ReferencingRows()
  #changedRows = 0

  private constructor(context: PrivateContext, rows: TableRows, statement: StatementContext) {
    const { table } = rows.shape
    this.#context = context
    this.#rows = rows
    this.#statement = statement
    this.#totals = { ...context.writeSet.writesOf(table.id) }
    this.#xmin = xminIn(context, table)
    this.#prefixes = new Map(
      rows.shape.btrees.map((index) => [index, rows.keyspace.index(index.definition.id)]),
    )
    this.#rowStart = rows.keyspace.row('').length
  }

  /** Returns null if only TableRows can write the table. A writer serves one batch. */
  static open(context: PrivateContext, rows: TableRows, statement: StatementContext): BatchWriter | null {
    const { table, hasFiles, indexes } = rows.shape
    if (table.kind === 'stream' || hasFiles || rows.feed !== null) return null
    if (isBeingChanged(table) || xminIn(context, table) === 0) return null
    if (indexes.some(({ definition }) => definition.state !== 'ready' || isCheckedAfterWrites(definition)))
      return null
    return new BatchWriter(context, rows, statement)
  }

  /** The rows have passed checkRow(). Like the following, it returns null if it gives up. */
  insert(made: readonly Tuple[]): WrittenBatch | null {
    const context = this.#context
    const { shape, keyspace } = this.#rows
    const { table, hasKey, keyTypes, btrees } = shape
    if (shape.indexes.some(hasOwnEntries)) return null
    const links = this.#immediateLinks()
    return this.#attempt(() => {
      for (const row of made) {
        const key = hasKey ? this.#rows.keyOf(row) : encodeKey(keyTypes, [context.hiddenKeyIn(table.id)])
        const storageKey = keyspace.row(key)
        const written = hasKey ? this.#claim('rows', storageKey) : undefined
        // P17: the snapshot may still have a row that another transaction has deleted.
        if (hasKey && context.snapshot !== null)
          this.#claimed.getOrInsert('deleted', []).push(keyspace.deleted(key))
        for (const index of btrees)
          this.#addEntry(index, entryValuesOf(index, row, context.meter), storageKey, true)
        for (const link of links) this.#referencing.add(link, row)
        this.#addRow(storageKey, { bytes: null, written }, chargedColumns(row, context, this.#budget))
      }
    })
  }

  /** `accepts` tells which stored rows the statement may still change. */
  update(
    targets: readonly BatchTarget[],
    assignments: readonly CompiledAssignment[],
    accepts: (row: Buffer) => boolean,
  ): WrittenBatch | null {
    const context = this.#context
    const { meter } = context
    const { shape, isPostgres } = this.#rows
    const { table } = shape
    const assigned = assignments.map(({ column }) => column)
    const generated = shape.generated.filter(({ inputs }) => inputs.some((id) => assigned.includes(id)))
    const changed = new Set([...assigned, ...generated.map(({ column }) => column)])
    const isAffected = (columns: readonly number[]): boolean => columns.some((id) => changed.has(id))
    const { referenced } = linksOf(context.tables.definitions, table, true)
    if (isAffected(table.primaryKey) || [...referenced.values()].some(isAffected)) return null
    const indexes = shape.indexes.filter(({ inputs }) => isAffected(inputs))
    // A default may draw from a sequence, which TableRows would do again.
    if (assignments.some(({ value }) => value === null) || indexes.some(hasOwnEntries)) return null
    const links = this.#immediateLinks().filter(({ key }) => isAffected(key.columns))
    const rules = { shape: forChangesOf(shape, changed), isPostgres }
    const statement = this.#statement
    return this.#change('update', targets, accepts, ({ key, values }, found, before) => {
      const after = new UpdatedRow(before, shape.size)
      const frame = { values, context: statement }
      for (const { column, value } of assignments) after.values[column] = value?.(before, frame) ?? null
      for (const { column, evaluate, values } of generated)
        after.values[column] = evaluate(after, { values, context: statement })
      if (!isPostgres && isSame(before, after, assignments, meter)) return void this.#keys.push(key)
      checkRow(after, rules, statement)
      for (const index of indexes) this.#replaceEntry(index, key, before, after)
      for (const link of links)
        if (link.key.columns.some((id) => !isIdentical(before.at(id), after.at(id))))
          this.#referencing.add(link, after)
      const columns = chargedColumns(after, context, this.#budget)
      this.#addRow(key, found, (id) => (after.values[id] === undefined ? before.encodedAt(id) : columns(id)))
    })
  }

  /** The rows are locked FOR UPDATE, or with their table. The caller enforces the keys that reference them. */
  delete(targets: readonly BatchTarget[], accepts: (row: Buffer) => boolean): WrittenBatch | null {
    const rows = this.#rows
    const { table, btrees, indexes } = rows.shape
    if (indexes.some(hasOwnEntries)) return null
    const isReferenced = this.#context.tables.definitions.tablesReferencing(table.oid ?? 0).length > 0
    const lost: { readonly key: ByteString; readonly bytes: Buffer }[] = []
    const batch = this.#change('delete', targets, accepts, ({ key }, found, before) => {
      const bytes = found.bytes as Buffer
      // The replication log must learn of a row that is inserted and deleted again.
      if (rows.log !== null && isInserted(bytes)) throw new Doubt()
      if (isReferenced) lost.push({ key: key.slice(this.#rowStart), bytes })
      for (const index of btrees) this.#addEntry(index, entryValuesOf(index, before, rows.meter), key, false)
      this.#addRow(key, found, null)
    })
    if (batch !== null) rows.onChange?.(lost.map((before) => ({ before, after: null, key: '' })))
    return batch
  }

  #change(
    verb: 'update' | 'delete',
    targets: readonly BatchTarget[],
    accepts: (row: Buffer) => boolean,
    change: (target: BatchTarget, found: FoundRow, before: StoredRow) => void,
  ): WrittenBatch | null {
    const { meter, tables, snapshot } = this.#context
    const { table } = this.#rows.shape
    return this.#attempt(() => {
      checkReplicaIdentity(tables.definitions, table, verb)
      const all = this.#read(targets)
      const shared = new StoredRow(meter)
      for (const [at, target] of targets.entries()) {
        const found = all[at] as FoundRow
        snapshot?.observe(target.key, found.bytes)
        if (found.bytes === null || !accepts(found.bytes)) continue
        // A row whose parent has yet to be looked up keeps its view.
        const before = foreignKeysOf(table).length > 0 ? new StoredRow(meter) : shared
        change(target, found, before.set(table, target.key, found.bytes))
      }
    })
  }

  #read(targets: readonly BatchTarget[]): readonly FoundRow[] {
    const { committed, writeSet } = this.#context
    const found = new Array<FoundRow>(targets.length)
    loadInSteps([...targets.keys()], this.#budget, (positions) => {
      let size = 0
      committed.needEach(positions, (at) => {
        const { key } = targets[at] as BatchTarget
        const written = writeSet.get(key)
        const bytes = written === undefined ? committed.getOnce(key) : written.bytes
        found[at] = { bytes, written }
        size += bytes === null ? 0 : countedSize(bytes)
      })
      return size
    })
    return found
  }

  #immediateLinks(): readonly KeyLink[] {
    const { tables, isDeferred } = this.#context
    const { outgoing } = linksOf(tables.definitions, this.#rows.shape.table, true)
    return outgoing.filter(({ key }) => !(isDeferred?.(key) ?? key.timing === 'deferred'))
  }

  /** A key that must be new. Returns its record, if the transaction has deleted one. */
  #claim(index: IndexShape | 'rows', key: ByteString): WrittenRecord | undefined {
    const written = this.#context.writeSet.get(key)
    if (written?.bytes) throw new Doubt()
    if (written === undefined) this.#claimed.getOrInsert(index, []).push(key)
    this.#locked.push(key)
    return written
  }

  /** Other values with the same entry, such as 1.0 and 1.00, give two equal keys, which the sort reveals. */
  #replaceEntry(index: IndexShape, storageKey: ByteString, before: Tuple, after: Tuple): void {
    const { meter } = this.#rows
    const old = entryValuesOf(index, before, meter)
    const values = entryValuesOf(index, after, meter)
    if (values !== null && old?.every((value, at) => isIdentical(value, values[at] as Value))) return
    if (old !== null && hasHolder(index.definition, old)) this.#locked.push(storageKey)
    this.#addEntry(index, old, storageKey, false)
    this.#addEntry(index, values, storageKey, true)
  }

  /** The bytes of entryWithValues(), for the row with this storage key. */
  #addEntry(index: IndexShape, values: readonly Value[] | null, rowKey: ByteString, isAdded: boolean): void {
    if (values === null) return
    const out = this.#records
    const { definition, types } = index
    const isUnique = hasHolder(definition, values)
    const key = rowKey.slice(this.#rowStart)
    const start = out.size + 4
    out.begin()
    out.byteString(this.#prefixes.get(index) as ByteString)
    writeEntryColumns(out, types, definition, values)
    if (!isUnique) out.byteString(key)
    const length = out.size - start
    if (isAdded) {
      out.endKey()
      if (isUnique || definition.keys !== undefined) out.byteString(key)
      out.endValue()
    } else out.endDeletion()
    this.#count(length)
    this.#totals.changedBytes += length
    if (isUnique && isAdded) this.#claim(index, out.key(out.count - 1))
    else if (isUnique) this.#locked.push(out.key(out.count - 1))
  }

  /** `columns` is null if the row is deleted. */
  #addRow(key: ByteString, { bytes: old, written }: FoundRow, columns: ColumnSource | null): void {
    const { tables, meter } = this.#context
    const seq = tables.takeSeq()
    const row =
      columns && assembleRow(this.#rows.shape.table, columns, seq, old ? bornOf(old) : seq, this.#xmin)
    const given = {
      bytes: row?.bytes ?? null,
      replacedSeq: old ? seqOf(old) : 0,
      replacedBorn: old ? bornOf(old) : 0,
      replacedBytes: old ? countedSize(old) : 0,
      // Nothing is known of the commit's cost, so it must go through a layer.
      commitShare: 1,
      commitCost: limits.commandCost,
    }
    const record = written === undefined ? given : merged(written, given)
    const size = row?.end ?? 0
    meter.charge(COST.changedRow + size)
    this.#count(key.length - this.#rowStart + (row ? countedSize(row.bytes, size) : given.replacedBytes))
    countWrite(this.#totals, key, written, record, size)
    addWrittenRow(this.#records, key, record, size)
    this.#keys.push(key)
    this.#changedRows++
  }

  #count(bytes: number): void {
    this.#budget.takeBytes(bytes)
    this.#context.meter.charge(RECORD_COST)
    this.#context.meter.hold(OBJECT_BYTES + 2 * bytes)
  }

  #attempt(write: () => void): WrittenBatch | null {
    const rows = this.#rows
    const records = this.#records
    const table = rows.shape.table.id
    const changes = this.#context.tables.changesOf(table)
    try {
      rows.lockTable()
      write()
      atOnce(records.sort())
      for (let at = 1; at < records.count; at++) if (records.compare(at - 1, at) === 0) return null
      if (!this.#claimed.values().every((keys) => areFree(this.#context, keys))) return null
      const lookups = new KeyLookups(this.#context, ownerAt(rows.keyspace.prefix))
      if (lookups.firstOrphan(this.#referencing.all, true) !== null) return null
    } catch (thrown) {
      if (thrown instanceof Doubt || thrown instanceof SqlFailure) return null
      throw thrown
    }
    const locked = rows.shape.hasKey
      ? this.#locked
      : this.#locked.filter((key) => !hasProvisionalKey(rows.shape.table, key))
    const [totals, keys, changedRows] = [this.#totals, this.#keys, this.#changedRows]
    return {
      table,
      records,
      totals,
      keys,
      changedRows,
      locked,
      claimed: [...this.#claimed.values()],
      changes,
    }
  }
}

/** Whether no committed record has one of the keys. Most loads add theirs above all others, which one read shows. */
export function areFree({ committed }: PrivateContext, keys: readonly ByteString[]): boolean {
  let [lowest, highest] = [keys[0] as ByteString, '']
  for (const key of keys) {
    if (key < lowest) lowest = key
    if (key > highest) highest = key
  }
  const [first] = committed.range(lowest, `${highest}\0`, 1, 0)
  if (first === undefined) return true
  let isTaken = false
  committed.needEach(keys, (key) => {
    isTaken ||= key >= first.key && committed.getOnce(key) !== null
  })
  return !isTaken
}

/** A stored row with some new values. The others are decoded only if a constraint or an index needs them. */
class UpdatedRow implements Tuple {
  /** By column id. */
  readonly values: (Value | undefined)[]
  readonly #before: Tuple

  constructor(before: Tuple, size: number) {
    this.#before = before
    this.values = new Array(size)
  }

  at(column: number): Value {
    const value = this.values[column]
    return value === undefined ? this.#before.at(column) : value
  }
}

/** Only TableRows knows the entries of tokens and vectors. */
function hasOwnEntries({ definition }: IndexShape): boolean {
  return isGinIndex(definition) || definition.cells !== undefined
}

/** The other columns have passed these checks already. */
function forChangesOf(shape: TableShape, changed: ReadonlySet<number>): TableShape {
  const isChanged = ({ id }: { readonly id: number }): boolean => changed.has(id)
  return { ...shape, required: shape.required.filter(isChanged), bounded: shape.bounded.filter(isChanged) }
}
