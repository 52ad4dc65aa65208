/**
 * Row access for the executing command: a view of the store in which its own changes take precedence. commit() writes
 * the changes to the store, each key once. rollBack() leaves no trace, so a command that misses a row can simply run
 * again (R2). This also counts what an entry writes (R20).
 */

import { assert } from '../../lib/assert.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { lowerBound } from '../../lib/lower-bound.ts'
import { CostLimitExceeded, CostMeter, RECORD_TOKENS } from '../../protocol/cost-meter.ts'
import { limits } from '../../protocol/limits.ts'
import type { StorageKeyRange } from '../../sql/rows/storage-keys.ts'
import { LEGACY_ENTRY_BYTES } from '../history/limits.ts'
import { isHotRow } from '../keyspace/collections/hot-rows.ts'
import { databaseRange } from '../keyspace/keys.ts'
import { Overlay } from './overlay.ts'
import { type EngineStore, type FetchPlan, putDecoded, type Row, type RowRange } from './store.ts'
import { KEY_OVERHEAD, StoredRows } from './stored-rows.ts'
import type { Unpool } from './unpool.ts'
import type { ValuePrefix } from './value-prefix.ts'
import type { Work } from './work.ts'

const NO_KEYS: readonly ByteString[] = []

/** In units of the cost meter. A change includes its later copy into the memtable. */
export const COST = { lookup: 150, change: 500, changedRow: 3_000, keyByte: 3, valueByte: 1 } as const
/**
 * Memory per written byte. The commit copies the overlay into the memtable, and the commands' own buffers are garbage
 * by then. At this weight the largest permitted write fits into --memory 512mb.
 */
const WRITE_WEIGHT = 1.25
/** The objects that a changed row needs besides its key: in the overlay, in the effects and in the memtable. */
const CHANGE_OVERHEAD = 100
/** How far the command that fills an entry may exceed limits.entryWriteBytes. */
const ENTRY_SLACK = 2 * limits.valueBytes

/** Passes record blocks to `put`, which copies their records. It must not fail. */
export type BulkWrite = (put: (block: Buffer) => void) => void

/** L7: throws if a layer has yet to merge a key, or one in a range. */
interface ReadCheck {
  check(from: ByteString, to?: ByteString): void
}

/** One object serves all commands of an engine, one after the other. */
export class Rows {
  readonly #store: EngineStore
  readonly #work: Work
  readonly #meter: CostMeter
  readonly #merges: ReadCheck | null
  readonly #overlay = new Overlay()
  readonly #stored: StoredRows
  /** The ranges whose rows are all dropped at commit. */
  readonly #dropped: StorageKeyRange[] = []
  /** What earlier commands of this entry added to the memtable, and what this command would add, in bytes. */
  #entryBytes = 0
  #stagedBytes = 0
  /** The same two numbers, as LEGACY_ENTRY_BYTES counts them. */
  #legacyEntryBytes = 0
  #legacyStagedBytes = 0
  #isWritable = false
  #bulk: BulkWrite | null = null
  #blind: { readonly keys: readonly ByteString[]; readonly value: Buffer | null }[] | null = null

  constructor(store: EngineStore, work: Work, meter = new CostMeter(), merges: ReadCheck | null = null) {
    this.#merges = merges
    this.#store = store
    this.#work = work
    this.#meter = meter
    this.#stored = new StoredRows(store, meter)
  }

  /** An entry begins: its writes are counted from zero. */
  beginEntry(): void {
    this.#entryBytes = 0
    this.#legacyEntryBytes = 0
    // Between entries, a snapshot may replace the store.
    this.#stored.repeated = null
  }

  /** R20: earlier commands of the entry have left no room for this command's writes. */
  get entryIsFull(): boolean {
    const room = limits.entryWriteBytes - this.#entryBytes
    return room <= 0 || (this.#entryBytes > 0 && this.#stagedBytes > room + ENTRY_SLACK)
  }

  /** The same below COST_METER_LEVEL, where this command's writes count too. */
  get legacyEntryIsFull(): boolean {
    return this.#legacyEntryBytes + this.#legacyStagedBytes >= LEGACY_ENTRY_BYTES
  }

  get stagedBytes(): number {
    return this.#stagedBytes
  }

  /** A command begins; a read must not change rows. */
  begin(isWritable: boolean): void {
    this.#stored.begin()
    this.#isWritable = isWritable
  }

  /** See StoredRows. */
  get miss(): unknown {
    return this.#stored.miss
  }

  /** Rows and databases changed so far. */
  get changes(): number {
    return (
      this.#overlay.size + this.#dropped.length + (this.#bulk === null ? 0 : 1) + (this.#blind?.length ?? 0)
    )
  }

  /** The rows with this key prefix that the command has put so far. */
  changedUnder(prefix: ByteString): { key: ByteString; before: Buffer | null; after: Buffer | null }[] {
    return this.#overlay
      .keysUnder(prefix)
      .map((key) => ({ key, before: this.#stored.get(key), after: this.get(key) }))
  }

  get(key: ByteString): Buffer | null {
    const staged = this.#staged(key)
    return staged === undefined ? this.#stored.get(key) : staged
  }

  /** Like get(), for each of the many rows that a read command asks for once. It is charged as a first read. */
  getOnce(key: ByteString): Buffer | null {
    const staged = this.#staged(key)
    return staged === undefined ? this.#stored.getOnce(key) : staged
  }

  /** Like get(), with the same charge, for a row that successive writes of an entry read. It is looked up once. */
  getRepeated(key: ByteString): Buffer | null {
    const staged = this.#staged(key)
    return staged === undefined ? this.#stored.getRepeated(key) : staged
  }

  /**
   * For a row that a node reads only to fill a cache. No command may read that row with get(), whose charge depends on
   * earlier reads.
   */
  getUncharged(key: ByteString): Buffer | null {
    const staged = this.#overlay.get(key)
    return staged === undefined ? this.#stored.getUncharged(key) : staged
  }

  /** For a command that needs at most the first PREFIX_BYTES of the value: only those count as its memory. */
  getPrefix(key: ByteString): Buffer | ValuePrefix | null {
    const staged = this.#staged(key)
    return staged === undefined ? this.#stored.getPrefix(key) : staged
  }

  /** What starting over after a miss would cost, in units of the cost meter. */
  get repeatCost(): number {
    return this.#stored.repeatCost
  }

  /** This much of the command's charges is for work that is cached, so another attempt would not repeat it. */
  notRepeated(cost: number): void {
    this.#stored.cachedCost += cost
  }

  /** The stored value if reading it does not miss; otherwise null. Only for prefetching, since it is not charged. */
  peek(key: ByteString): Buffer | null {
    try {
      return this.#store.get(key)
    } catch {
      return null
    }
  }

  /** Like peek(), but never reads a file. Returns undefined if the row is not in memory. */
  peekCached(key: ByteString): Buffer | null | undefined {
    return this.#store.getCached?.(key)
  }

  /** C2: loads all `keys` before any is used. All that are not in memory cause a single miss. */
  need(keys: readonly ByteString[]): void {
    this.needEach(keys, (key) => this.get(key))
  }

  /** The same for whatever `look` reads for each item. */
  needEach<T>(items: readonly T[], look: (item: T) => void): void {
    let miss: unknown = null
    for (const item of items) {
      try {
        look(item)
      } catch (error) {
        miss ??= error
        if (error instanceof CostLimitExceeded) break
        this.#meter.progress(RECORD_TOKENS)
      }
    }
    if (miss !== null) throw miss
  }

  /**
   * At most `limit` rows with from <= key < to, in order, each with at least the first `valueBytes` of its value. The
   * result depends only on live rows, because replicas differ in their tombstones and file layout. Rows that the
   * command itself deleted are skipped but count as visited (C13).
   */
  range(from: ByteString, to: ByteString, limit: number, valueBytes: number): readonly Row[] {
    this.#merges?.check(from, to)
    this.#meter.charge(this.#overlay.sortCost)
    const staged = this.#overlay.size === 0 ? NO_KEYS : this.#overlay.keysInOrder()
    const end = lowerBound(staged, to)
    let next = lowerBound(staged, from)
    const found: Row[] = []
    const look = (key: ByteString, value: Buffer | null): void => {
      this.#work.legacy?.rows(1)
      if (value !== null) found.push({ key, value })
    }
    const lookAtStaged = (until: ByteString): void => {
      for (; next < end && (staged[next] as ByteString) < until && found.length < limit; next++) {
        const key = staged[next] as ByteString
        this.#meter.charge(COST.lookup + COST.keyByte * key.length)
        look(key, this.#overlay.get(key) ?? null)
      }
    }
    let cursor = from
    for (let size = limit; found.length < limit; size *= 2) {
      const stored = this.#stored.range({ from: cursor, to, limit: size, valueBytes })
      for (const { key, value } of stored) {
        cursor = `${key}\0`
        lookAtStaged(key)
        if (found.length === limit) break
        if (next < end && staged[next] === key) lookAtStaged(cursor)
        else look(key, value)
      }
      if (stored.length === size) continue
      lookAtStaged(to)
      break
    }
    return found
  }

  /** Like range(), without the command's own changes. The caller must bound this work. */
  rangeUncharged(range: RowRange): readonly Row[] {
    return this.#stored.rangeUncharged(range)
  }

  /** The keys that the command has changed, apart from those of putAtCommit(). */
  writtenKeys(): readonly ByteString[] {
    return this.#overlay.keysUnder('').concat((this.#blind ?? []).flatMap(({ keys }) => keys))
  }

  /** A null value deletes the row. Returns true if this command has changed the row before. */
  put(key: ByteString, value: Buffer | null): boolean {
    assert(this.#isWritable, 'Cannot put a row: the command is a read')
    this.#legacyStagedBytes += value?.length ?? 0
    return this.#stage(key, value)
  }

  /** The same for rows of an index, which the legacy limit does not count. */
  putIndex(key: ByteString, value: Buffer | null): void {
    this.#stage(key, value)
  }

  /** F19: blind writes, for the many records that no command reads. They bypass the overlay, and follow it in order. */
  putBlind(keys: readonly ByteString[], value: Buffer | null): void {
    if (keys.length === 0) return
    for (const { length } of keys) this.chargeNew(length, value?.length ?? 0)
    this.#blind ??= []
    this.#blind.push({ keys, value })
  }

  /**
   * Runs `write` at the commit, after the other changes. Its records bypass the overlay, so the command cannot read
   * them. It must count them, as chargeNew() does.
   */
  putAtCommit(write: BulkWrite): void {
    assert(this.#isWritable && this.#bulk === null, 'Only a write can have a bulk write, and only one')
    this.#bulk = write
  }

  /** Counts a row that the command has not changed before. */
  chargeNew(keyLength: number, bytes: number): void {
    const added = bytes + KEY_OVERHEAD + keyLength
    this.#stagedBytes += added
    this.#meter.charge(COST.changedRow + COST.change + COST.keyByte * keyLength + COST.valueByte * bytes)
    this.#meter.hold(WRITE_WEIGHT * added + CHANGE_OVERHEAD)
  }

  /** R20: counts bytes that this command writes to the store besides its rows. */
  wrote(bytes: number): void {
    this.#stagedBytes += bytes
    this.#legacyStagedBytes += bytes
  }

  unpool(copy: Unpool): void {
    this.#overlay.unpool(copy)
  }

  drop(physicalDatabase: number): void {
    this.dropRange(databaseRange(physicalDatabase))
  }

  /** Leaves a range tombstone. No command may read or write these keys again. */
  dropRange(range: StorageKeyRange): void {
    assert(this.#isWritable, 'Cannot drop rows: the command is a read')
    this.#dropped.push(range)
  }

  commit(): void {
    this.#stored.end()
    const { repeated } = this.#stored
    if (repeated !== null && this.#mayChange(repeated.key)) this.#stored.repeated = null
    this.#overlay.moveTo(this.#committed)
    if (this.#blind !== null) this.#commitBlind()
    this.#bulk?.(this.#putBlock)
    this.#bulk = null
    this.#entryBytes += this.#stagedBytes
    this.#legacyEntryBytes += this.#legacyStagedBytes
    this.#stagedBytes = 0
    this.#legacyStagedBytes = 0
    // Setting an array's length is costly even if the length does not change.
    if (this.#dropped.length === 0) return
    for (const { from, to } of this.#dropped) this.#store.dropRange(from, to)
    this.#dropped.length = 0
  }

  rollBack(): void {
    this.#stored.end()
    this.#overlay.clear()
    this.#blind = null
    this.#bulk = null
    this.#dropped.length = 0
    this.#stagedBytes = 0
    this.#legacyStagedBytes = 0
  }

  /** What to fetch after a miss; `declared` are the keys that the command's arguments name. */
  toFetch(declared: readonly ByteString[] = NO_KEYS): { keys: ByteString[]; plan: FetchPlan } {
    return this.#stored.toFetch(declared)
  }

  get missedRanges(): readonly RowRange[] {
    return this.#stored.ranges
  }

  #mayChange(key: ByteString): boolean {
    return this.changes > this.#overlay.size || this.#overlay.get(key) !== undefined
  }

  #commitBlind(): void {
    for (const { keys, value } of this.#blind ?? []) {
      for (const key of keys) {
        this.#store.put(key, value)
        this.#meter.progress(1)
      }
    }
    this.#blind = null
  }

  #staged(key: ByteString): Buffer | null | undefined {
    this.#merges?.check(key)
    this.#meter.charge(COST.lookup + COST.keyByte * key.length)
    return this.#overlay.size === 0 ? undefined : this.#overlay.get(key)
  }

  /** True when this command changed that row before. */
  #stage(key: ByteString, value: Buffer | null): boolean {
    const bytes = value?.length ?? 0
    const replaced = this.#overlay.set(key, value)
    if (replaced === undefined) {
      this.chargeNew(key.length, bytes)
      return false
    }
    const added = bytes - (replaced?.length ?? 0)
    this.#stagedBytes += added
    this.#meter.charge(COST.change + COST.keyByte * key.length + COST.valueByte * bytes)
    this.#meter.hold(WRITE_WEIGHT * added)
    return true
  }

  readonly #committed: Pick<EngineStore, 'put'> = {
    put: (key, value) => {
      const store = this.#store
      if (store.putHot !== undefined && value !== null && isHotRow(key, value)) store.putHot(key, value)
      else store.put(key, value)
      this.#meter.progress(RECORD_TOKENS)
    },
  }

  readonly #putBlock = (block: Buffer): void => {
    const store = this.#store
    if (store.putBlock === undefined) putDecoded(store, block)
    else store.putBlock(block)
  }
}
