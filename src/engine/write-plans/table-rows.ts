/**
 * Row writer for one table, used by write plans. Each row has a change log entry, which maps its `_seq` to its key, and
 * its index entries. A deleted row leaves a tombstone, which has its own change log entry.
 */

import { must } from '../../lib/assert.ts'
import { type ByteString, fromByteString, toByteString } from '../../lib/bytes.ts'
import { RELEASE_19_LEVEL } from '../../protocol/cluster-versions.ts'
import type { CostMeter } from '../../protocol/cost-meter.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { mapRows } from '../../sql/errors/rows.ts'
import { encodeChange, readTombstone, tombstoneOf } from '../../sql/rows/changes.ts'
import { encodeKey } from '../../sql/rows/key-codec.ts'
import { bornOf, countedSize, encodeRow, StoredRow, seqOf } from '../../sql/rows/row-codec.ts'
import { stripTablePrefix, type TableKeyspace } from '../../sql/rows/storage-keys.ts'
import { isOwned, primaryKeyName } from '../../sql/schema/definition.ts'
import { isIdentical } from '../../sql/types/compare.ts'
import { printValue } from '../../sql/types/print.ts'
import type { Tuple } from '../../sql/types/value.ts'
import { isLargeCommit } from '../../sql/write-format/row-limit.ts'
import type { CommandContext } from '../context.ts'
import { changedReferences, relinkFiles } from '../files/file-links.ts'
import { type RowLockMode, rowLock, tableLock } from '../locks/lock-request.ts'
import { removalMs, retentionMs, scheduleSweep } from '../owners/retention-queue.ts'
import type { TableLog } from '../replication/table-log.ts'
import { countChanges } from '../tables/maintenance/owner-records.ts'
import type { TableFeed } from '../topics/table-feed.ts'
import { COST, OBJECT_BYTES, type WriteBudget } from './budget.ts'
import { ExclusionSearch } from './exclusion-search.ts'
import { removeExpired } from './expired.ts'
import { GinWriter } from './gin-writer.ts'
import {
  countedBytesOf,
  entriesOf,
  entryValuesOf,
  entryWithValues,
  haveSameEntry,
  type IndexEntry,
  type IndexedChange,
  indexValuesOf,
  isHeld,
  isShared,
} from './index-entries.ts'
import { keyValuesOf } from './key-values.ts'
import { chargedColumns } from './new-row.ts'
import type { KeyedChange, ReturnedRow, RowChange } from './returned-rows.ts'
import { FIRST_ROWS, loadInSteps, MORE_ROWS } from './sample.ts'
import type { IndexShape, TableShape } from './table-shape.ts'
import { keyNames, uniqueViolation } from './violations.ts'
import { type WriteContext, xminIn } from './write-context.ts'

/** The new version of a row. For a deleted row, its last version. */
export interface ChangedRow extends ReturnedRow {
  readonly seq: number
}

/** The result of a statement: the rows that it changed, and those that it returns. */
export interface StatementEffect {
  readonly changed: readonly ChangedRow[]
  readonly returned: readonly ReturnedRow[]
  /** For an UPDATE: the previous version of each returned row. */
  readonly replaced?: readonly ReturnedRow[]
}

interface Step extends IndexedChange {
  /** The `_seq` of a row that uses it as its key; otherwise 0. */
  readonly seq: number
}

const NO_INDEXES: readonly IndexShape[] = []
const NO_ENTRIES: readonly IndexEntry[] = []

export class TableRows {
  readonly #context: WriteContext
  readonly shape: TableShape
  readonly keyspace: TableKeyspace
  /** The flag of the write plan's header. */
  readonly isPostgres: boolean
  /** The table's change counter when the write plan opened it, which excludes the plan's own changes. */
  readonly earlierChanges: number
  readonly #id: number
  readonly meter: CostMeter
  readonly #before: StoredRow
  readonly #budget: WriteBudget
  /** The table has subscribers for row events. */
  readonly #isWatched: boolean
  /** Q15: rows up to this `_seq` have expired. */
  readonly #expiredSeq: number
  readonly #readsTombstones: boolean
  #isLocked = false
  #isCovered: boolean | null = null
  /** The indexes in which the rows that change() replaces have no entries (build-index.ts). */
  clearedIndexes: readonly IndexShape[] = NO_INDEXES
  /** P12: set if the table has foreign keys or other constraints with a later check (F14, F36), or is referenced. */
  onChange: ((changes: readonly KeyedChange[]) => void) | null = null
  /** Q20: set if the table is a source of topics. */
  feed: TableFeed | null = null
  /** D1: set if the table is logged. */
  log: TableLog | null = null

  constructor(
    context: WriteContext,
    shape: TableShape,
    keyspace: TableKeyspace,
    budget: WriteBudget,
    isPostgres = false,
  ) {
    this.isPostgres = isPostgres
    this.#context = context
    this.meter = context.meter
    this.#before = new StoredRow(context.meter)
    this.#isWatched = context.replicated?.effects.rowTables.has(shape.table.id) === true
    this.#expiredSeq = context.tables.expiredSeq(shape.table, context.stampMs)
    this.#readsTombstones = context.replicated !== null || context.snapshot != null
    this.shape = shape
    this.keyspace = keyspace
    this.#budget = budget
    this.#id = shape.table.id
    this.earlierChanges = context.tables.changesOf(this.#id)
  }

  /** The row with this key. */
  get(key: ByteString): Buffer | null {
    const bytes = this.#stored(key)
    return bytes === null || this.#isExpired(bytes) ? null : bytes
  }

  /** P13: the shared lock that precedes all row locks. */
  lockTable(): void {
    const { locks } = this.#context
    if (!locks.isChecking || this.#isLocked) return
    this.#isLocked = true
    locks.require(tableLock(this.shape.table, 'shared'))
  }

  lock(key: ByteString, mode: RowLockMode): void {
    if (this.locksRows) this.lockRecord(this.keyspace.row(key), mode)
  }

  /** Locks a row or a unique value by its storage key. */
  lockRecord(storageKey: ByteString, mode: RowLockMode): void {
    if (!this.locksRows) return
    this.lockTable()
    this.#context.locks.require(rowLock(storageKey, mode))
  }

  get locksRows(): boolean {
    const { locks } = this.#context
    if (!locks.isChecking) return false
    this.#isCovered ??= locks.coversRows?.(this.keyspace) === true
    return !this.#isCovered
  }

  /**
   * A duplicate waits for whoever may be changing the existing record, but not for rows that merely reference it.
   * Unlike a shared mode, this one cannot deadlock two duplicates that both find the record gone.
   */
  awaitWriters(storageKey: ByteString): void {
    this.lockTable()
    this.#context.locks.require(rowLock(storageKey, 'no key update'), true)
  }

  /** P17: throws SqlFailure if the row has changed since the transaction's snapshot. */
  observe(key: ByteString): void {
    this.#context.snapshot?.observe(this.keyspace.row(key), this.#stored(key))
  }

  /** P17: a serializable transaction must not learn of a duplicate that its snapshot lacks. A retry will see it. */
  observeDuplicate(key: ByteString): void {
    if (this.#context.snapshot?.isSerializable === true) this.observe(key)
  }

  #stored(key: ByteString): Buffer | null {
    return this.#context.rows.get(this.keyspace.row(key))
  }

  #isExpired(bytes: Buffer): boolean {
    return this.#expiredSeq > 0 && seqOf(bytes) <= this.#expiredSeq
  }

  /** Loads the rows with these keys. */
  needSome(keys: readonly ByteString[]): void {
    loadInSteps(keys, this.#budget, (some) => this.#load(some))
  }

  /** Returns the size of the rows. All that are not in memory cause a single miss. */
  #load(keys: readonly ByteString[]): number {
    const { rows } = this.#context
    const storageKeys = keys.map((key) => this.keyspace.row(key))
    if (keys.length > 1) rows.need(storageKeys)
    return storageKeys.reduce((sum, key) => {
      const bytes = rows.get(key)
      return bytes === null ? sum : sum + countedSize(bytes)
    }, 0)
  }

  /** Loads all that inserting these rows reads. With `readsOthers`, that includes the holders of unique values. */
  needInserted(inserted: readonly Tuple[], readsOthers: boolean): void {
    const { rows } = this.#context
    const unique = this.shape.indexes.filter(({ definition }) => definition.isUnique)
    const entries = inserted.flatMap((row) =>
      unique
        .flatMap((index) => this.#entriesOf(index, row, '?'))
        .map((entry) => this.#held(entry))
        .filter(({ holder }) => holder !== null),
    )
    const keys = this.shape.hasKey ? mapRows(inserted, (row) => this.keyOf(row)) : []
    const tombstones = this.#readsTombstones ? keys.map((key) => this.keyspace.deleted(key)) : []
    rows.need([...entries.map(({ key }) => key), ...tombstones])
    const holders = readsOthers ? entries.map(({ key }) => rows.get(key)) : []
    const others = holders.flatMap((holder) => (holder === null ? [] : [toByteString(holder)]))
    this.needSome([...new Set([...keys, ...others])])
  }

  /** The primary key of a row. Throws SqlFailure. */
  keyOf(row: Tuple): ByteString {
    const { table, keyTypes } = this.shape
    return encodeKey(keyTypes, keyValuesOf(row, table.primaryKey, this.meter))
  }

  /** The key of a row that conflicts with `row` in the index of a constraint; null if there is none. */
  holderOf(index: IndexShape, row: Tuple): ByteString | null {
    if (!index.definition.isUnique) return new ExclusionSearch(this.#context, this, index).holderOf(row)
    const [entry = null] = this.#entriesOf(index, row, '?')
    const bytes = entry === null || entry.holder === null ? null : this.#context.rows.get(entry.key)
    const found = bytes === null ? null : toByteString(bytes)
    return found === null || (this.#expiredSeq > 0 && this.get(found) === null) ? null : found
  }

  /** O16: a large write takes longer than its charges say, and must not let lock leases expire. */
  expectRows(count: number): void {
    const { rowLimit, rows } = this.#budget
    if (!isLargeCommit(rowLimit, rows + count)) return
    if (this.#context.replicated === null) this.meter.requireFullLimit()
    else this.meter.isUndercharged = true
  }

  /**
   * Changes rows as a set. Keys that some rows vacate are free for the others, so constraints are checked at the end of
   * the statement and not between its rows. `order` has their positions in the order of writing. Throws SqlFailure.
   */
  change(changes: readonly RowChange[], order?: readonly number[]): readonly ChangedRow[] {
    this.expectRows(changes.length)
    this.#budget.takeRows(changes.length)
    this.meter.charge(COST.changedRow * changes.length)
    const steps = mapRows(changes, (change) => this.#stepOf(change))
    if (this.#expiredSeq > 0) this.#removeExpiredConflicts(steps)
    this.#need(steps)
    const deleted = steps.map((step) => this.#removeOld(step))
    const { replicated } = this.#context
    if (replicated !== null && steps.length > 0) {
      this.#scheduleSweep(
        replicated,
        deleted.some((row) => row !== null),
      )
      if (this.shape.table.kind === 'user') this.#countChanges(replicated, changes)
    }
    const xmin = steps.length > 0 ? xminIn(this.#context, this.shape.table) : null
    const changed = mapRows(
      steps,
      (step, at) =>
        this.#writeNew(step, (changes[at] as RowChange).xmin ?? xmin) ?? (deleted[at] as ChangedRow),
    )
    // This comes after all reads of the rows, so that a miss does not repeat the extraction.
    if (this.shape.gins.length > 0) this.#ginWriter().change(steps, this.clearedIndexes)
    if (this.shape.hasFiles) this.#changeFiles(changes)
    this.feed?.flush()
    this.log?.add(steps, changed, order)
    this.#context.forecast?.add(this.shape.table, steps)
    this.onChange?.(steps)
    return changed
  }

  /**
   * L2: the first pass of an update whose new keys may be taken by rows that it has yet to reach. It removes the old
   * rows, and returns the new ones for the second pass. Foreign keys are left to the caller. Throws SqlFailure.
   */
  takeOut(changes: readonly RowChange[]): readonly ChangedRow[] {
    const { onChange, log } = this
    for (const change of changes) log?.checkHalves(change)
    this.onChange = this.log = null
    const removed = this.change(changes.map(({ before }) => ({ before, after: null })))
    Object.assign(this, { onChange, log })
    this.#context.tables.noteKeyChange(this.#id)
    return mapRows(changes, ({ before, after }, at) => {
      const { seq } = removed[at] as ChangedRow
      const row = must(after, 'updated row')
      const bytes = this.#encode(row, seq, seq, xminIn(this.#context, this.shape.table))
      return { key: this.#newKeyOf(before, row, 0), bytes, seq }
    })
  }

  #encode(row: Tuple, seq: number, born: number, xmin: number | null): Buffer {
    const bytes = encodeRow(
      this.shape.table,
      chargedColumns(row, this.#context, this.#budget),
      seq,
      born,
      xmin,
    )
    if (xmin === 0) this.#context.noteWithoutXmin?.(bytes)
    return bytes
  }

  #changeFiles(changes: readonly RowChange[]): void {
    const { replicated } = this.#context
    const { table } = this.shape
    if (replicated !== null) return relinkFiles(replicated, table, this.keyspace, changes)
    for (const { after } of changes) if (after !== null) this.#context.checkFiles?.(table, after)
    this.#context.forecast?.addFileLinks(
      changedReferences(this.#context, table, this.keyspace, changes).length,
    )
  }

  /** Schedules the expiry of stream rows, or the GC of an owner's tombstones. */
  #scheduleSweep({ rows, tables, stampMs }: CommandContext, hasDeleted: boolean): void {
    const { table } = this.shape
    if (table.kind === 'stream')
      scheduleSweep(rows, this.keyspace, removalMs(table, stampMs, stampMs), tables.seqAt(stampMs))
    else if (isOwned(table) && hasDeleted) scheduleSweep(rows, this.keyspace, stampMs + retentionMs(table))
  }

  /** Q15: an expired row must not cause a conflict. */
  #removeExpiredConflicts(steps: readonly Step[]): void {
    const { rows } = this.#context
    const uniqueEntries = steps.flatMap(({ entered }) => entered.filter(({ holder }) => holder !== null))
    rows.need(uniqueEntries.map(({ key }) => key))
    const holders = uniqueEntries.map(({ key }) => rows.get(key)).filter((holder) => holder !== null)
    const own = this.shape.hasKey ? steps.filter(({ after }) => after !== null).map(({ key }) => key) : []
    const keys = [...new Set([...own, ...holders.map(toByteString)])]
    this.needSome(keys)
    rows.needEach(keys, (key) => {
      const bytes = this.#stored(key)
      if (bytes === null || !this.#isExpired(bytes)) return
      removeExpired(this.#context, this.shape, this.keyspace, { key, seq: seqOf(bytes), bytes })
    })
  }

  /** Updates the owner's counters for Parquet export. */
  #countChanges(context: CommandContext, changes: readonly RowChange[]): void {
    const inserted = changes.filter(({ before }) => before === null).length
    const gone = changes.filter(({ after }) => after === null).length
    const owner = stripTablePrefix(this.keyspace.prefix)
    countChanges(context, this.shape.table, owner, inserted - gone, changes.length)
  }

  /** Adds existing rows to an index that is being backfilled. Throws SqlFailure. */
  backfillIndex(
    index: IndexShape,
    found: readonly { readonly key: ByteString; readonly row: Tuple }[],
  ): void {
    const { rows } = this.#context
    if (this.shape.gins.includes(index)) return this.#ginWriter().backfill(index, found)
    const entries = found.map(({ key, row }) => this.#entriesOf(index, row, key)[0] ?? null)
    rows.need(entries.flatMap((entry) => (entry === null || entry.holder === null ? [] : [entry.key])))
    entries.forEach((entry, i) => {
      if (entry === null) return
      const holder = entry.holder === null ? null : rows.get(entry.key)
      if (holder !== null && toByteString(holder) !== entry.holder)
        throw this.#takenIn(index, (found[i] as (typeof found)[number]).row)
      rows.putIndex(entry.key, fromByteString(entry.value))
    })
  }

  #ginWriter(): GinWriter {
    return new GinWriter(this.#context, this.shape, this.keyspace, this.#budget)
  }

  #stepOf({ before, after, hiddenKey }: RowChange): Step {
    const { btrees, hasKey, table } = this.shape
    const isBySeq = !hasKey && table.kind === 'stream' && before === null
    const seq = isBySeq ? this.#context.tables.takeSeq(this.#context.stampMs) : 0
    const key = after === null ? '' : (hiddenKey ?? this.#newKeyOf(before, after, seq))
    if (btrees.length === 0) return { before, after, key, seq, left: NO_ENTRIES, entered: NO_ENTRIES }
    const row =
      before === null ? null : this.#before.set(this.shape.table, this.keyspace.row(before.key), before.bytes)
    const oldKey = before?.key ?? ''
    const left: IndexEntry[] = []
    const entered: IndexEntry[] = []
    for (const index of btrees) {
      const hasEntry = before !== null && row !== null && !this.clearedIndexes.includes(index)
      // Encoding is put off only where it cannot fail, because the order of errors is replicated behavior.
      const mayStay = oldKey === key && index.definition.state === 'ready'
      if (mayStay && hasEntry && after !== null && this.#hasSameInputs(index, row, after)) continue
      const old = hasEntry ? entryValuesOf(index, row, this.meter) : null
      let from = mayStay ? null : old && entryWithValues(this.keyspace, index, old, oldKey, this.meter)
      const values = after && entryValuesOf(index, after, this.meter)
      if (mayStay && values !== null && old !== null && haveSameEntry(index, old, values)) continue
      if (mayStay) from = old && entryWithValues(this.keyspace, index, old, oldKey, this.meter)
      const to = values && entryWithValues(this.keyspace, index, values, key, this.meter)
      if (from !== null && from.key === to?.key && from.holder === to.holder) continue
      if (from !== null) left.push(this.#held(from))
      if (to !== null) entered.push(this.#held(to))
    }
    return { before, after, key, seq, left, entered }
  }

  #hasSameInputs({ inputs, pending }: IndexShape, before: Tuple, after: Tuple): boolean {
    if (pending !== undefined || this.#context.engineLevel < RELEASE_19_LEVEL) return false
    const held = this.meter.heldBytes
    const isSame = inputs.every((id) => isIdentical(before.at(id), after.at(id)))
    this.meter.release(this.meter.heldBytes - held)
    return isSame
  }

  /** A table without a primary key gives each row a hidden key in insertion order. A stream uses `_seq`. */
  #newKeyOf(before: ReturnedRow | null, after: Tuple, seq: number): ByteString {
    const { hasKey, keyTypes } = this.shape
    if (hasKey) return this.keyOf(after)
    const { tables, stampMs } = this.#context
    return (
      before?.key ??
      encodeKey(keyTypes, [seq || (this.#context.hiddenKeyIn?.(this.#id) ?? tables.takeIds(stampMs, 1))])
    )
  }

  #entriesOf(index: IndexShape, row: Tuple, key: ByteString): readonly IndexEntry[] {
    return entriesOf(this.keyspace, index, row, key, this.meter)
  }

  #held(entry: IndexEntry): IndexEntry {
    this.meter.hold(OBJECT_BYTES + entry.key.length)
    return entry
  }

  #need(steps: readonly Step[]): void {
    const needed: ByteString[] = []
    const hasTombstones = this.shape.hasKey && this.#readsTombstones
    // After the loop, this test would make V8 deoptimize again and again the code that a bulk load has left.
    const checksKeys = steps.length > 1 && this.shape.hasKey
    for (const { before, after, key, left, entered } of steps) {
      this.meter.progress(1)
      if (hasTombstones && after !== null && before?.key !== key) needed.push(this.keyspace.deleted(key))
      for (const entry of left) if (isShared(entry)) needed.push(entry.key)
      for (const entry of entered) if (entry.holder !== null) needed.push(entry.key)
    }
    // A single key is read right away, and the write plan has declared it for prefetching.
    if (needed.length > 1) this.#context.rows.need(needed)
    if (checksKeys) this.#needFree(steps)
  }

  /**
   * Checks that the new keys are free, except those that the statement vacates. Only a few are read at first, because a
   * conflicting row may be large and ends the statement anyway. Throws SqlFailure.
   */
  #needFree(steps: readonly Step[]): void {
    const moved = steps.filter(({ before, after, key }) => after !== null && before?.key !== key)
    if (moved.length === 0) return
    const left = new Set(steps.map(({ before }) => before?.key))
    const entered = moved.filter(({ key }) => !left.has(key))
    for (let at = 0, size = FIRST_ROWS; at < entered.length; at += size, size = MORE_ROWS * FIRST_ROWS) {
      const taken: Step[] = []
      this.#context.rows.needEach(entered.slice(at, at + size), (step) => {
        if (this.get(step.key) !== null) taken.push(step)
      })
      const [first] = taken
      if (first === undefined) continue
      throw this.#taken(first.key, first.after as Tuple).inRow(steps.indexOf(first))
    }
  }

  /** Removes the row's obsolete entries. Returns the row if it is deleted or moves to another key. */
  #removeOld({ before, after, key, left }: Step): ChangedRow | null {
    if (before === null) return null
    const { rows, tables, stampMs, replicated } = this.#context
    if (this.locksRows) {
      const keepsKeys = after !== null && key === before.key && left.every(({ holder }) => holder === null)
      this.lock(before.key, keepsKeys ? 'no key update' : 'update')
    }
    this.observe(before.key)
    for (const entry of left) {
      this.#budget.takeBytes(countedBytesOf(entry))
      if (entry.holder !== null) this.lockRecord(entry.key, 'update')
      // A write set also needs the tombstone of a missing entry, which the backfill may store before the commit.
      const isOwn = !isShared(entry) || isHeld(rows, entry)
      if (!isOwn && (replicated !== null || rows.get(entry.key) !== null)) continue
      rows.putIndex(entry.key, null)
    }
    replicated?.rows.putIndex(this.keyspace.change(seqOf(before.bytes)), null)
    if (after !== null && key === before.key) return null
    this.#budget.takeBytes(before.key.length + countedSize(before.bytes))
    const seq = tables.takeSeq(stampMs)
    rows.put(this.keyspace.row(before.key), null)
    replicated?.rows.putIndex(
      this.keyspace.deleted(before.key),
      tombstoneOf(this.shape.table, this.keyspace.row(before.key), before.bytes, seq),
    )
    replicated?.rows.putIndex(this.keyspace.change(seq), encodeChange(true, before.key))
    this.#emitRowEvent(before.key, before.bytes, null, seq)
    tables.count(this.#id, -1)
    if (after !== null) tables.noteKeyChange(this.#id)
    return { ...before, seq }
  }

  #writeNew({ before, after, key, seq: given, entered }: Step, xmin: number | null): ChangedRow | null {
    if (after === null) return null
    const { rows, tables, stampMs, replicated } = this.#context
    for (const entry of entered) {
      this.#budget.takeBytes(countedBytesOf(entry))
      if (entry.holder !== null) {
        const holder = rows.get(entry.key)
        if (holder !== null) {
          this.awaitWriters(entry.key)
          this.observeDuplicate(toByteString(holder))
          throw this.#takenIn(entry.index, after)
        }
        this.lockRecord(entry.key, 'update')
      }
      rows.putIndex(entry.key, fromByteString(entry.value))
    }
    const stays = before?.key === key
    const seq = given || tables.takeSeq(stampMs)
    const born = stays && before !== null ? bornOf(before.bytes) : this.#bornOf(key, after, seq)
    const bytes = this.#encode(after, seq, born, xmin)
    this.#budget.takeBytes(key.length + countedSize(bytes))
    rows.put(this.keyspace.row(key), bytes)
    replicated?.rows.putIndex(this.keyspace.change(seq), encodeChange(false, key))
    this.#emitRowEvent(key, stays && before !== null ? before.bytes : null, bytes, seq)
    tables.count(this.#id, stays ? 0 : 1)
    return { key, bytes, seq }
  }

  #emitRowEvent(key: ByteString, before: Buffer | null, after: Buffer | null, seq: number): void {
    if (!this.#isWatched && this.feed === null) return
    const { prefix } = this.keyspace
    const event = { table: this.#id, prefix, storageKey: this.keyspace.row(key), before, after, seq }
    if (this.#isWatched) this.#context.replicated?.effects.row(event)
    this.feed?.add(event)
  }

  /** A key that is deleted and inserted again keeps its creation `_seq`, since subscribers may still know its row. */
  #bornOf(key: ByteString, row: Tuple, seq: number): number {
    const { rows, snapshot } = this.#context
    if (!this.shape.hasKey) return seq
    if (this.get(key) !== null) throw this.#taken(key, row)
    this.lock(key, 'update')
    const bytes = this.#readsTombstones ? rows.get(this.keyspace.deleted(key)) : null
    if (bytes === null) return seq
    const deleted = readTombstone(bytes)
    if (snapshot) {
      // P17: the transaction would see two rows with one key, and the index entries of both.
      if (deleted.born <= snapshot.lastSeq && deleted.seq > snapshot.lastSeq) this.observe(key)
      return seq
    }
    rows.putIndex(this.keyspace.deleted(key), null)
    rows.putIndex(this.keyspace.change(deleted.seq), null)
    return deleted.seq <= this.#expiredSeq ? seq : deleted.born
  }

  /** For error texts: the names of the columns, and the row's values in them. */
  valuesIn(
    ids: readonly number[],
    row: Tuple,
    all = this.shape.stored,
  ): readonly [names: string, values: string] {
    const columns = ids.map((id) =>
      must(
        all.find((column) => column.id === id),
        'column',
      ),
    )
    const values = columns.map(({ id, type }) => {
      const value = row.at(id)
      return value === null ? 'NULL' : printValue(value, type)
    })
    return [columns.map(({ name }) => name).join(', '), values.join(', ')]
  }

  #takenIn(index: IndexShape, row: Tuple): SqlFailure {
    const { definition, types, expressions, pending } = index
    const viewed = pending?.view(row) ?? row
    if (!this.isPostgres && expressions === null && !definition.isExclusion)
      return new SqlFailure('DUPLICATE_VALUE', this.valuesIn(definition.columns, viewed, pending?.columns))
    const names = keyNames(definition, pending?.columns ?? this.shape.stored)
    return uniqueViolation(
      this.shape.table,
      definition.name,
      names,
      types,
      indexValuesOf(index, viewed, this.meter),
    )
  }

  #taken(key: ByteString, row: Tuple): SqlFailure {
    this.awaitWriters(this.keyspace.row(key))
    this.observeDuplicate(key)
    const { table, columns, keyTypes } = this.shape
    if (!this.isPostgres) return new SqlFailure('DUPLICATE_KEY', this.valuesIn(table.primaryKey, row))
    const values = table.primaryKey.map((id) => row.at(id))
    return uniqueViolation(
      table,
      primaryKeyName(table),
      keyNames({ columns: table.primaryKey }, columns),
      keyTypes,
      values,
    )
  }
}
