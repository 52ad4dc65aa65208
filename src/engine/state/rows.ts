/**
 * The rows of the store as the command in execution sees them: its own changes stand before what is stored. commit()
 * brings the changes to the store, each key once; rollBack() leaves no trace, so a command that misses a row can simply
 * run again (R2). Also counts what an entry writes (R20).
 */
import { assert } from '../../lib/assert.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { lowerBound } from '../../lib/lower-bound.ts'
import { CostLimitExceeded, CostMeter } from '../../protocol/cost-meter.ts'
import { limits } from '../../protocol/limits.ts'
import { databaseRange } from '../keyspace/keys.ts'
import type { EngineStore, Row, RowRange } from '../types.ts'
import { Overlay } from './overlay.ts'
import { Touched } from './touched.ts'
import type { Work } from './work.ts'

const NO_KEYS: readonly ByteString[] = []

/**
 * Charges to the cost meter. A stored row is charged as if it came from a file, because a charge must not depend on
 * caches. A change includes its later copy into the memtable.
 */
const COST = {
  lookup: 150,
  storedRow: 2_000,
  range: 10_000,
  rangeRow: 700,
  change: 500,
  changedRow: 3_000,
  keyByte: 3,
  valueByte: 1,
} as const
/** The memory of the objects that refer to a row, in bytes. */
const ROW_OVERHEAD = 200

/** One object serves all commands of an engine, one after the other. */
export class Rows {
  readonly #store: EngineStore
  readonly #work: Work
  readonly #meter: CostMeter
  readonly #overlay = new Overlay()
  readonly #touched = new Touched()
  /** Physical databases of which every row goes. */
  readonly #dropped: number[] = []
  /** Bytes written in this entry, this command's included. */
  #writtenBytes = 0
  #committedBytes = 0
  #isWritable = false
  #miss: unknown = null

  constructor(store: EngineStore, work: Work, meter = new CostMeter()) {
    this.#store = store
    this.#work = work
    this.#meter = meter
  }

  /** An entry begins: what its commands write is counted anew. */
  beginEntry(): void {
    this.#writtenBytes = 0
    this.#committedBytes = 0
  }

  /** R20: the entry has written as much as one entry may. */
  get entryIsFull(): boolean {
    return this.#writtenBytes >= limits.entryWriteBytes
  }

  /** A command begins; a read must not change rows. */
  begin(isWritable: boolean): void {
    this.#touched.begin()
    this.#isWritable = isWritable
    this.#miss = null
  }

  /**
   * What the store threw at the first row that was not in memory, or null. An attempt may go on after it to find more
   * rows to fetch, but nothing that happens then may decide the outcome.
   */
  get miss(): unknown {
    return this.#miss
  }

  /** Rows and databases changed so far. */
  get changes(): number {
    return this.#overlay.size + this.#dropped.length
  }

  get(key: ByteString): Buffer | null {
    const meter = this.#meter
    meter.charge(COST.lookup + COST.keyByte * key.length)
    const staged = this.#overlay.size === 0 ? undefined : this.#overlay.get(key)
    if (staged !== undefined) return staged
    const isFirst = this.#touched.add(key)
    let value: Buffer | null
    try {
      value = this.#store.get(key)
    } catch (error) {
      this.#miss ??= error
      throw error
    }
    if (isFirst) {
      // The row stays pinned until the command ends.
      const bytes = value?.length ?? 0
      meter.charge(COST.storedRow + COST.valueByte * bytes)
      meter.hold(ROW_OVERHEAD + key.length + bytes)
    }
    return value
  }

  /** What is stored, if the store has it at once; else null. Only for prefetching: it is not charged. */
  peek(key: ByteString): Buffer | null {
    try {
      return this.#store.get(key)
    } catch {
      return null
    }
  }

  /** C2: makes sure of all `keys` before any is read: what is not in memory is one miss. */
  need(keys: readonly ByteString[]): void {
    this.needEach(keys, (key) => this.get(key))
  }

  /** The same for whatever `look` reads of each item. */
  needEach<T>(items: readonly T[], look: (item: T) => void): void {
    let miss: unknown = null
    for (const item of items) {
      try {
        look(item)
      } catch (error) {
        miss ??= error
        if (error instanceof CostLimitExceeded) break
      }
    }
    if (miss !== null) throw miss
  }

  /**
   * Rows with from <= key < to in order, at most `limit`, each with the first `valueBytes` of its value at least. What
   * they are depends on living rows alone: replicas differ in what is deleted and where it lies. Rows that the command
   * deleted itself are passed, and count as looked at (C13).
   */
  range(from: ByteString, to: ByteString, limit: number, valueBytes: number): readonly Row[] {
    this.#meter.charge(this.#overlay.sortCost)
    const staged = this.#overlay.size === 0 ? NO_KEYS : this.#overlay.keysInOrder()
    const end = lowerBound(staged, to)
    let next = lowerBound(staged, from)
    const found: Row[] = []
    const look = (key: ByteString, value: Buffer | null): void => {
      this.#work.rows(1)
      if (value !== null) found.push({ key, value })
    }
    const lookAtStaged = (until: ByteString): void => {
      for (; next < end && (staged[next] as ByteString) < until && found.length < limit; next++) {
        const key = staged[next] as ByteString
        this.#meter.charge(COST.lookup + COST.keyByte * key.length)
        look(key, this.#overlay.get(key) ?? null)
      }
    }
    let place = from
    for (let size = limit; found.length < limit; size *= 2) {
      const stored = this.#stored({ from: place, to, limit: size, valueBytes })
      for (const { key, value } of stored) {
        place = `${key}\0`
        lookAtStaged(key)
        if (found.length === limit) break
        if (next < end && staged[next] === key) lookAtStaged(place)
        else look(key, value)
      }
      if (stored.length === size) continue
      lookAtStaged(to)
      break
    }
    return found
  }

  /** Null takes the row away. True when this command changed that row before. */
  put(key: ByteString, value: Buffer | null): boolean {
    assert(this.#isWritable, 'Cannot put a row: the command is a read')
    this.#writtenBytes += value?.length ?? 0
    return this.#stage(key, value)
  }

  /** The same for rows of an index, whose few bytes are not counted. */
  putIndex(key: ByteString, value: Buffer | null): void {
    this.#stage(key, value)
  }

  /** R20: so much reaches the store with this command, besides its rows. */
  wrote(bytes: number): void {
    this.#writtenBytes += bytes
  }

  drop(physicalDatabase: number): void {
    assert(this.#isWritable, 'Cannot drop rows: the command is a read')
    this.#dropped.push(physicalDatabase)
  }

  commit(): void {
    this.#overlay.moveTo(this.#store)
    this.#committedBytes = this.#writtenBytes
    // Setting a length costs, even one that is right.
    if (this.#dropped.length === 0) return
    for (const id of this.#dropped) {
      const range = databaseRange(id)
      this.#store.dropRange(range.from, range.to)
    }
    this.#dropped.length = 0
  }

  rollBack(): void {
    this.#overlay.clear()
    this.#dropped.length = 0
    this.#writtenBytes = this.#committedBytes
  }

  /** What this command asked the store for. */
  get missedKeys(): ByteString[] {
    return this.#touched.keys()
  }

  get missedRanges(): readonly RowRange[] {
    return this.#touched.ranges
  }

  /** True when this command changed that row before. */
  #stage(key: ByteString, value: Buffer | null): boolean {
    const meter = this.#meter
    const bytes = value?.length ?? 0
    const replaced = this.#overlay.set(key, value)
    meter.charge(COST.change + COST.keyByte * key.length + COST.valueByte * bytes)
    if (replaced === undefined) meter.charge(COST.changedRow)
    else meter.release(ROW_OVERHEAD + key.length + (replaced?.length ?? 0))
    meter.hold(ROW_OVERHEAD + key.length + bytes)
    return replaced !== undefined
  }

  #stored(range: RowRange): readonly Row[] {
    const { from, to, limit, valueBytes } = range
    this.#meter.charge(COST.range)
    this.#touched.addRange(range)
    let rows: readonly Row[]
    try {
      rows = this.#store.range(from, to, limit, valueBytes)
    } catch (error) {
      this.#miss ??= error
      throw error
    }
    let bytes = from.length + to.length
    // Whether the store has cut a value depends on its caches.
    for (const { key, value } of rows) bytes += key.length + Math.min(value.length, valueBytes)
    this.#meter.charge(COST.rangeRow * rows.length + COST.valueByte * bytes)
    this.#meter.hold(ROW_OVERHEAD * (1 + rows.length) + bytes)
    return rows
  }
}
