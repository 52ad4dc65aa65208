/**
 * One command's reads of the store. They are charged to the cost meter, and remembered so that the rows can be fetched
 * and pinned after a miss (R2). A row is charged as if it came from a file and stayed pinned until the command ends,
 * because a charge must not depend on caches.
 */
import type { ByteString } from '../../lib/bytes.ts'
import { StringMap } from '../../lib/string-map.ts'
import type { CostMeter } from '../../protocol/cost-meter.ts'
import { ReadSet } from './read-set.ts'
import type { EngineStore, FetchPlan, Row, RowRange } from './store.ts'
import { PREFIX_BYTES, prefixOf, ValuePrefix } from './value-prefix.ts'

/** In units of the cost meter. A prefix costs as much as its value, because the whole block is read and checked. */
const COST = { absentRow: 1_000, row: 5_000, range: 10_000, rangeRow: 700, byte: 1 } as const
/** An uncached row is read from its file on every access, unless it is larger than this and therefore pinned. */
const REREAD_BYTES_MAX = 64 * 1024
/** The memory of the objects that refer to a key, and of those that refer to its value, in bytes. */
export const KEY_OVERHEAD = 100
const VALUE_OVERHEAD = 100
/**
 * G5: once a restart would take longer than BLOCKING_FROM_MS, a command waits for the disk instead of missing. It waits
 * for as long as the restart would take, up to BLOCKING_MS_MAX.
 */
const BLOCKING_FROM_MS = 5
const BLOCKING_MS_MAX = 500
const COST_PER_MS = 1_000_000

export class StoredRows {
  readonly #store: EngineStore
  readonly #meter: CostMeter
  readonly #whole = new ReadSet()
  readonly #prefixes = new ReadSet()
  /** The ranges that the command asked for. */
  ranges: RowRange[] = []
  /**
   * What the store threw at the first row that was not in memory, or null. An attempt may go on after it to find more
   * rows to fetch, but nothing that happens then may decide the outcome.
   */
  miss: unknown = null
  /** How many whole values the command had requested at that point, and whether the missed read was for a prefix. */
  #wholeAtMiss = 0
  #isPrefixMiss = false
  /** Charges for work that another attempt would find cached. */
  cachedCost = 0
  /** How long the attempt has waited for the disk. It never affects a result. */
  #blockedMs = 0
  /** The rows that it waited for. No cache has them, and the meter counts one copy however often a row is read. */
  #waitedFor: StringMap<Buffer | ValuePrefix | null> | null = null
  /** The row of the last getRepeated(). The owner must clear it before the store changes that row. */
  repeated: { readonly key: ByteString; readonly value: Buffer | null } | null = null

  constructor(store: EngineStore, meter: CostMeter) {
    this.#store = store
    this.#meter = meter
  }

  begin(): void {
    this.#whole.begin()
    this.#prefixes.begin()
    if (this.ranges.length > 0) this.ranges = []
    this.miss = null
    this.cachedCost = 0
    this.#blockedMs = 0
    this.#waitedFor = null
  }

  /** The attempt is over. */
  end(): void {
    this.#waitedFor = null
  }

  get repeatCost(): number {
    return this.#meter.cost - this.cachedCost
  }

  get(key: ByteString): Buffer | null {
    const isFirst = this.#whole.add(key)
    const value = this.#wholeValue(key)
    this.#charge(key, value, isFirst, Number.POSITIVE_INFINITY)
    return value
  }

  getOnce(key: ByteString): Buffer | null {
    this.#whole.append(key)
    const value = this.#wholeValue(key)
    this.#charge(key, value, true, Number.POSITIVE_INFINITY)
    return value
  }

  getRepeated(key: ByteString): Buffer | null {
    const isFirst = this.#whole.add(key)
    if (this.repeated?.key !== key) this.repeated = { key, value: this.#wholeValue(key) }
    this.#charge(key, this.repeated.value, isFirst, Number.POSITIVE_INFINITY)
    return this.repeated.value
  }

  getUncharged(key: ByteString): Buffer | null {
    this.#whole.add(key)
    return this.#wholeValue(key)
  }

  getPrefix(key: ByteString): Buffer | ValuePrefix | null {
    const store = this.#store
    const isFirst = !this.#whole.has(key) && this.#prefixes.add(key)
    let value: Buffer | ValuePrefix | null
    try {
      value = store.getPrefix === undefined ? store.get(key) : store.getPrefix(key)
    } catch (error) {
      value = this.#waitFor(key, error, 'prefix')
    }
    this.#charge(key, value, isFirst, PREFIX_BYTES)
    return value
  }

  range(range: RowRange): readonly Row[] {
    const { from, to, valueBytes } = range
    this.#meter.charge(COST.range)
    const rows = this.rangeUncharged(range)
    let bytes = from.length + to.length
    // Whether the store truncated a value depends on its caches.
    for (const { key, value } of rows) bytes += key.length + Math.min(value.length, valueBytes)
    this.#meter.charge(COST.rangeRow * rows.length + COST.byte * bytes)
    this.#meter.hold((KEY_OVERHEAD + VALUE_OVERHEAD) * (1 + rows.length) + bytes)
    return rows
  }

  rangeUncharged(range: RowRange): readonly Row[] {
    const { from, to, limit, valueBytes } = range
    this.ranges.push(range)
    try {
      return this.#store.range(from, to, limit, valueBytes)
    } catch (error) {
      return this.#blocking(error, 'range', () => this.#store.range(from, to, limit, valueBytes))
    }
  }

  /** G11: what to fetch after a miss: the keys that the command asked for, then those of `declared` that it did not. */
  toFetch(declared: readonly ByteString[]): { keys: ByteString[]; plan: FetchPlan } {
    const prefixes = this.#prefixes.size
    const wantsPrefixes = this.#isPrefixMiss
    for (const key of declared) if (!wantsPrefixes || !this.#prefixes.has(key)) this.#whole.add(key)
    return {
      keys: this.#prefixes.keys().concat(this.#whole.keys()),
      plan: { prefixes, needed: prefixes + this.#wholeAtMiss, wantsPrefixes },
    }
  }

  #wholeValue(key: ByteString): Buffer | null {
    // The store would search its files only to miss again.
    const known = this.#waitedFor?.get(key)
    if (known !== undefined && !(known instanceof ValuePrefix)) return known
    try {
      return this.#store.get(key)
    } catch (error) {
      return this.#waitFor(key, error, 'whole') as Buffer | null
    }
  }

  #charge(key: ByteString, value: Buffer | ValuePrefix | null, isFirst: boolean, heldMax: number): void {
    const bytes = Math.min(value?.length ?? 0, isFirst ? Number.POSITIVE_INFINITY : REREAD_BYTES_MAX)
    this.#meter.charge(value === null ? COST.absentRow : COST.row + COST.byte * bytes)
    if (!isFirst) return
    const held = value === null ? 0 : VALUE_OVERHEAD + Math.min(value.length, heldMax)
    this.#meter.hold(KEY_OVERHEAD + key.length + held)
  }

  #waitFor(key: ByteString, miss: unknown, readKind: 'whole' | 'prefix'): Buffer | ValuePrefix | null {
    const known = this.#waitedFor?.get(key)
    if (known !== undefined && !(readKind === 'whole' && known instanceof ValuePrefix)) return known
    const whole = this.#blocking(miss, readKind, () => this.#store.get(key))
    const value = readKind === 'prefix' && whole !== null ? prefixOf(whole) : whole
    this.#waitedFor ??= new StringMap()
    this.#waitedFor.set(key, value)
    return value
  }

  /** After `miss`: repeats the read and waits for the disk, if the command may; else throws. */
  #blocking<T>(miss: unknown, readKind: 'whole' | 'prefix' | 'range', read: () => T): T {
    const reads = this.#store.blockingReads
    const leftMs =
      Math.min(this.repeatCost / COST_PER_MS - BLOCKING_FROM_MS, BLOCKING_MS_MAX) - this.#blockedMs
    if (reads === undefined || leftMs <= 0 || this.miss !== null)
      throw this.#missed(miss, readKind === 'prefix')
    reads.leftMs = leftMs
    try {
      return read()
    } catch (error) {
      throw this.#missed(error, readKind === 'prefix')
    } finally {
      this.#blockedMs += leftMs - reads.leftMs
      reads.leftMs = 0
    }
  }

  #missed(error: unknown, isPrefix: boolean): unknown {
    if (this.miss !== null) return error
    this.miss = error
    this.#wholeAtMiss = this.#whole.size
    this.#isPrefixMiss = isPrefix
    return error
  }
}
