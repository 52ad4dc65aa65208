/**
 * Write set (P11): the rows and index entries that a transaction has changed, by storage key. It is immutable, so a
 * savepoint or a cursor keeps a version by keeping a reference. Its older records may be in a temporary file (L1), so
 * any read of it can throw SqlFailure.
 */

import type { ByteString } from '../../lib/bytes.ts'
import { type MapEntry, PersistentMap } from '../../lib/persistent-map.ts'
import { type CostMeter, RECORD_TOKENS } from '../../protocol/cost-meter.ts'
import { limits } from '../../protocol/limits.ts'
import { countedSize } from '../../sql/rows/row-codec.ts'
import { indexAt, keySuffix, kindAt, kinds, tableAt } from '../../sql/rows/storage-keys.ts'
import { NO_VALUE } from './gin-entries.ts'

export interface WrittenRecord {
  /** Null if it is deleted. */
  readonly bytes: Buffer | null
  /** The `_seq` of the committed row that it replaces; 0 if there is none, and for index entries. */
  readonly replacedSeq: number
  /** The `born` and the size of that row. */
  readonly replacedBorn?: number
  readonly replacedBytes?: number
  /** O16: the fraction of a command's limits that committing the row is expected to take. */
  readonly commitShare?: number
  /** L4: the CPU time alone. It counts only when the record is added. */
  readonly commitCost?: number
  /** F19: set for a row whose GIN entries have changed. */
  readonly tokens?: ChangedTokens
}

/** Upper bounds for the tokens of the committed row, and of the row that replaces it. */
export interface ChangedTokens {
  readonly removed: number
  readonly added: number
  /** A lower bound for the entries that both rows have. They are not written, and count only once. */
  readonly kept?: number
  /** `removed` is a new count of the committed row, although the transaction has replaced that row already. */
  readonly isRecount?: boolean
}

export type WrittenRecords = readonly (readonly [ByteString, WrittenRecord])[]

/** Entries of one table's GIN indexes that are all added, or all removed. They are distinct. */
export interface WrittenEntries {
  readonly keys: readonly ByteString[]
  readonly areAdded: boolean
}

export type WrittenEntry = MapEntry<WrittenRecord>

/** L1: the records of a table that have left memory. It is immutable, but each read returns new objects. */
export interface SpilledRecords {
  get(key: ByteString): WrittenRecord | undefined
  /** Merges its records with `newer`, which has the same range and direction. */
  range(
    from: ByteString,
    to: ByteString | null,
    isReverse: boolean,
    newer: Iterator<WrittenEntry, undefined>,
  ): Generator<WrittenEntry, undefined>
  withoutIndex(index: number): SpilledRecords
}

export interface TableWrites {
  /** Those in memory, which take precedence. */
  readonly records: PersistentMap<WrittenRecord>
  readonly spilled: SpilledRecords | null
  /** The change of the table's row count. */
  readonly addedRows: number
  /** Those that were inserted and deleted again. The commit only passes over them. */
  readonly discardedRows: number
  /** What the commit will count toward the limits of Q8. */
  readonly changedRows: number
  /** Spilled index entries are not looked up, so one that is written again counts twice. */
  readonly changedBytes: number
  readonly changedTokens: number
  readonly commitShare: number
  /** It never falls, not even if a new row is deleted again. */
  readonly commitCost: number
  /** The memory of `records`. */
  readonly heldBytes: number
  /** Whether a row that other rows may reference was ever updated or deleted. */
  readonly hasReplaced: boolean
  /** The table has an id that only this transaction knows, and its commit stages the records. */
  readonly isPrivate: boolean
}

export type TableTotals = { -readonly [Name in keyof TableWrites]: TableWrites[Name] }

export type WriteMeasure = 'changedRows' | 'changedBytes' | 'changedTokens' | 'commitShare' | 'heldBytes'

export const NO_WRITES: TableWrites = {
  records: new PersistentMap(),
  spilled: null,
  addedRows: 0,
  discardedRows: 0,
  changedRows: 0,
  changedBytes: 0,
  changedTokens: 0,
  commitShare: 0,
  commitCost: 0,
  heldBytes: 0,
  hasReplaced: false,
  isPrivate: false,
}
/** Most index entries share these two records, and thus take only the memory of a tree node and a key. */
const ADDED_ENTRY: WrittenRecord = { bytes: NO_VALUE, replacedSeq: 0 }
const REMOVED_ENTRY: WrittenRecord = { bytes: null, replacedSeq: 0 }
const ENTRY_BYTES = 110
/** The memory of a tree node, its record and the objects of its key and buffer. */
const RECORD_BYTES = 250
/** What a change copies: the path to each of its records, and an entry for each table. */
const [PATH_BYTES, TABLE_BYTES] = [800, 64]

export class WriteSet {
  static readonly EMPTY = new WriteSet(new Map(), 0, 0)

  /** The memory of all that was ever replaced. Earlier versions of the write set may still hold it. */
  readonly supersededBytes: number
  /** What `supersededBytes` was at the last spill. */
  readonly #spilledAt: number
  readonly #tables: ReadonlyMap<number, TableWrites>

  private constructor(tables: ReadonlyMap<number, TableWrites>, supersededBytes: number, spilledAt: number) {
    this.#spilledAt = spilledAt
    this.#tables = tables
    this.supersededBytes = supersededBytes
  }

  /** P23: a write set of private tables whose rows are all staged. `rowCounts` is by table id. */
  static ofPrivateTables(rowCounts: readonly (readonly [number, number])[]): WriteSet {
    return new WriteSet(
      new Map(rowCounts.map(([id, addedRows]) => [id, { ...NO_WRITES, addedRows, isPrivate: true }])),
      0,
      0,
    )
  }

  get tableIds(): Iterable<number> {
    return this.#tables.keys()
  }

  get heldBytes(): number {
    return this.total('heldBytes')
  }

  /** The most memory that only the versions since the last spill can hold. */
  get unspilledSupersededBytes(): number {
    return this.supersededBytes - this.#spilledAt
  }

  has(table: number): boolean {
    return this.#tables.has(table)
  }

  addedRows(table: number): number {
    return this.#tables.get(table)?.addedRows ?? 0
  }

  writesOf(table: number): TableWrites {
    return this.#tables.get(table) ?? NO_WRITES
  }

  isPrivate(table: number): boolean {
    return this.writesOf(table).isPrivate
  }

  /** Those of the tables that are not private. */
  get publicWrites(): TableWrites[] {
    return [...this.#tables.values()].filter(({ isPrivate }) => !isPrivate)
  }

  get privateIds(): number[] {
    return [...this.#tables.keys()].filter((table) => this.isPrivate(table))
  }

  total(measure: WriteMeasure, countsPrivate = true): number {
    let sum = 0
    for (const writes of this.#tables.values()) if (countsPrivate || !writes.isPrivate) sum += writes[measure]
    return sum
  }

  /** The memory of the tables whose records `other` does not share. */
  bytesNotIn(other: WriteSet): number {
    let sum = TABLE_BYTES * this.#tables.size
    for (const [table, { records, heldBytes }] of this.#tables)
      if (records !== other.writesOf(table).records) sum += heldBytes
    return sum
  }

  get(key: ByteString): WrittenRecord | undefined {
    const writes = this.#tables.get(tableAt(key))
    return writes && (writes.records.get(key) ?? writes.spilled?.get(key))
  }

  /** The range must lie within one table. */
  range(from: ByteString, to: ByteString | null, isReverse = false): Generator<WrittenEntry, undefined> {
    const { records, spilled } = this.writesOf(tableAt(from))
    const held = records.range(from, to, isReverse)
    return spilled === null ? held : spilled.range(from, to, isReverse, held)
  }

  /** The keys must be distinct. One that is already in the write set keeps its `replacedSeq`. */
  with(records: WrittenRecords, meter: Pick<CostMeter, 'progress'>): WriteSet {
    if (records.length === 0) return this
    const tables = new Map(this.#tables)
    let supersededBytes = this.supersededBytes + PATH_BYTES * records.length + TABLE_BYTES * tables.size
    // The keys of a table are adjacent.
    const sorted = records.toSorted((a, b) => (a[0] < b[0] ? -1 : 1))
    for (let next = 0; next < sorted.length;) {
      const table = tableAt((sorted[next] as WrittenRecords[number])[0])
      let end = next + 1
      while (end < sorted.length && tableAt((sorted[end] as WrittenRecords[number])[0]) === table) end++
      const added = sorted.slice(next, end)
      next = end
      meter.progress(added.length)
      const writes = { ...this.writesOf(table) }
      const { spilled } = writes
      const keys = added.map((pair) => pair[0])
      writes.records = writes.records.withAll(keys, (key, held, at) => {
        const kind = kindAt(key)
        const old = held ?? (kind === kinds.row ? spilled?.get(key) : undefined)
        const given = (added[at] as WrittenRecords[number])[1]
        const record = old === undefined || kind !== kinds.row ? given : merged(old, given)
        const freed = held === undefined ? 0 : heldBytesOf(key, held)
        supersededBytes += freed
        writes.heldBytes += heldBytesOf(key, record) - freed
        if (kind === kinds.row) countWrite(writes, key, old, record)
        else if (old === undefined) writes.changedBytes += key.length
        if (kind === kinds.change) writes.hasReplaced = true
        // D3: a row that was inserted and deleted again.
        if (kind === kinds.facts) writes.changedBytes += record.bytes?.length ?? 0
        meter.progress(RECORD_TOKENS)
        return record
      })
      tables.set(table, writes)
    }
    return new WriteSet(tables, supersededBytes, this.#spilledAt)
  }

  /** F19: like with(), for the many entries of GIN indexes. */
  withEntries({ keys, areAdded }: WrittenEntries): WriteSet {
    if (keys[0] === undefined) return this
    const table = tableAt(keys[0])
    const writes = this.writesOf(table)
    let { changedBytes, heldBytes } = writes
    const records = writes.records.withAll(keys.toSorted(), (key, old) => {
      if (old === undefined) {
        changedBytes += key.length
        heldBytes += heldBytesOf(key, ADDED_ENTRY)
      }
      return areAdded ? ADDED_ENTRY : REMOVED_ENTRY
    })
    const tables = new Map(this.#tables).set(table, { ...writes, records, changedBytes, heldBytes })
    const copied = Math.min(PATH_BYTES * keys.length, writes.heldBytes) + TABLE_BYTES * tables.size
    return new WriteSet(tables, this.supersededBytes + copied, this.#spilledAt)
  }

  /** Forgets the entries and tombstones of one index. */
  withoutIndex(table: number, index: number): WriteSet {
    const writes = { ...this.writesOf(table) }
    const spilled = writes.spilled?.withoutIndex(index) ?? null
    const kept: WrittenEntry[] = []
    const { heldBytes } = writes
    for (const entry of writes.records.range()) {
      if (indexAt(entry.key) !== index) kept.push(entry)
      else {
        writes.changedBytes -= entry.key.length
        writes.heldBytes -= heldBytesOf(entry.key, entry.value)
      }
    }
    if (writes.heldBytes < heldBytes) writes.records = PersistentMap.ofSorted(kept)
    else if (spilled === writes.spilled) return this
    return this.withWrites(table, { ...writes, spilled })
  }

  /** Replaces all changes of a table. `writes` is null if the transaction drops, truncates or rewrites it. */
  withWrites(table: number, writes: TableWrites | null): WriteSet {
    const tables = new Map(this.#tables)
    const old = this.writesOf(table)
    const dropped = old.records === writes?.records ? 0 : old.heldBytes
    if (writes === null) tables.delete(table)
    else tables.set(table, writes)
    return new WriteSet(tables, this.supersededBytes + dropped, this.#spilledAt)
  }

  /** L1: the same changes, given what replaces all records of some tables. */
  withSpilled(replacements: ReadonlyMap<number, SpilledRecords>): WriteSet {
    const tables = new Map(this.#tables)
    for (const [table, spilled] of replacements)
      tables.set(table, { ...this.writesOf(table), records: NO_WRITES.records, spilled, heldBytes: 0 })
    return new WriteSet(tables, this.supersededBytes, this.supersededBytes)
  }
}

/** The record of anything but a row. */
export function entryRecord(bytes: Buffer | null): WrittenRecord {
  if (bytes === null) return REMOVED_ENTRY
  return bytes.length === 0 ? ADDED_ENTRY : { bytes, replacedSeq: 0 }
}

/** A row that is written again costs more only as far as its forecast has grown. */
function addedCost(
  old: WrittenRecord | undefined,
  { commitCost = 0, commitShare = 0 }: WrittenRecord,
): number {
  return old === undefined ? commitCost : limits.commandCost * (commitShare - (old.commitShare ?? 0))
}

/** The older record describes the committed row, but a new index can add to that row's tokens. */
export function merged(
  {
    replacedSeq,
    replacedBorn = 0,
    replacedBytes = 0,
    commitShare: firstShare = 0,
    tokens: first,
  }: WrittenRecord,
  { bytes, commitShare = 0, tokens = first }: WrittenRecord,
): WrittenRecord {
  const record = {
    bytes,
    replacedSeq,
    replacedBorn,
    replacedBytes,
    commitShare: Math.max(firstShare, commitShare),
  }
  if (tokens === undefined) return record
  const removed = replacedSeq === 0 ? 0 : (tokens.isRecount ? tokens : (first ?? tokens)).removed
  // A second change of the tokens was not compared with the committed row.
  const kept = replacedSeq > 0 && (first ?? tokens) === tokens ? (tokens.kept ?? 0) : 0
  return { ...record, tokens: { removed, added: tokens.added, kept } }
}

/** Counts a row whose earlier record is `old`. The row is the first `size` bytes of the record's. */
export function countWrite(
  totals: TableTotals,
  key: ByteString,
  old: WrittenRecord | undefined,
  record: WrittenRecord,
  size = record.bytes?.length,
): void {
  if (old !== undefined) countRow(totals, key, old, -1)
  countRow(totals, key, record, 1, size)
  totals.commitCost += addedCost(old, record)
}

/** Adds a row to the totals, or with a `sign` of -1 subtracts it. */
function countRow(
  totals: TableTotals,
  key: ByteString,
  record: WrittenRecord,
  sign: 1 | -1,
  size?: number,
): void {
  const { bytes, replacedSeq, commitShare = 0, tokens } = record
  totals.addedRows += sign * (Number(bytes !== null) - Number(replacedSeq > 0))
  totals.changedBytes += sign * rowBytesOf(key, record, size)
  if (tokens !== undefined)
    totals.changedTokens += sign * (tokens.removed + tokens.added - (tokens.kept ?? 0))
  const isDiscarded = bytes === null && replacedSeq === 0
  if (isDiscarded) totals.discardedRows += sign
  else {
    totals.changedRows += sign
    totals.commitShare += sign * commitShare
  }
  totals.hasReplaced ||= replacedSeq > 0
}

/** A deleted row counts with the size that it had. */
function rowBytesOf(key: ByteString, { bytes, replacedBytes }: WrittenRecord, size?: number): number {
  if (bytes === null && replacedBytes) return keySuffix(key).length + replacedBytes
  return key.length + (bytes === null ? 0 : countedSize(bytes, size))
}

function heldBytesOf(key: ByteString, record: WrittenRecord): number {
  if (record === ADDED_ENTRY || record === REMOVED_ENTRY) return ENTRY_BYTES + key.length
  return RECORD_BYTES + key.length + (record.bytes?.length ?? 0)
}
