/**
 * Live scan: a range read that runs in time slices and still returns a consistent result. A put or range tombstone in
 * the part already scanned updates the rows immediately, so they always match the newest state. The scan can therefore
 * yield and load blocks between rows, and its memory is bounded by the result plus a few blocks per run.
 */
import type { ByteString } from '../../lib/bytes.ts'
import type { SSTableBlock } from './block.ts'
import { compareBytes } from './key-search.ts'
import { MergeIterator, type MergeSource } from './merge-iterator.ts'
import type { SSTable } from './sstable.ts'
import type { LsmState } from './state.ts'
import { GapFinder, successor } from './tombstone-gaps.ts'
import { MISS, type Row } from './types.ts'
import type { HeldBlock, MissingBlock } from './version.ts'

/** The most blocks of an SSTable requested together. The read-ahead doubles with each load. */
const READ_AHEAD_MAX = 8
/** A scan with more loads than this is long. A short scan (47 blocks of a run) may keep its blocks cached. */
const SHORT_LOADS = 8
/** A long scan copies values up to this size, so that they do not keep the whole read buffer alive. */
const COPY_BYTES = 4096

export type ScanStep =
  | { readonly kind: 'done' }
  /** The time slice is over. */
  | { readonly kind: 'again' }
  | { readonly kind: 'missing'; readonly blocks: readonly MissingBlock[] }

export class LiveScan {
  readonly rows: Row[] = []
  /** How many keys it has examined, including deleted ones. */
  examined = 0
  readonly #state: LsmState
  readonly #from: ByteString
  readonly #to: ByteString | null
  readonly #limit: number
  readonly #valueBytes: number
  /** The keys in [from, cursor) have been scanned. */
  #cursor: ByteString
  /** The whole range has been scanned. */
  #hasEnded = false
  #held: HeldBlock[] = []
  /** The block each run's source read last in this step. */
  #latest = new Map<SSTable, HeldBlock>()
  /** The blocks read by this step's seeks. A seek may need two blocks of its run, and must find both on a retry. */
  #sought: HeldBlock[] | null = null
  #missing: MissingBlock[] = []
  #ahead = 1
  #loads = 0

  /** Values are truncated to `valueBytes`, so that a large value is not held just for its prefix. */
  constructor(
    state: LsmState,
    from: ByteString,
    to: ByteString | null,
    limit: number,
    valueBytes = Number.POSITIVE_INFINITY,
  ) {
    this.#state = state
    this.#from = from
    this.#to = to
    this.#limit = limit
    this.#valueBytes = valueBytes
    this.#cursor = from
  }

  /** Whether `rows` is the complete result now. A later deletion may make it incomplete again. */
  get isWhole(): boolean {
    return this.#hasEnded || this.rows.length >= this.#limit
  }

  /** Whether it has the first `limit` rows of its range. */
  covers(limit: number): boolean {
    return this.#hasEnded || limit <= this.rows.length
  }

  /** Examines up to `budget` keys. */
  step(budget: number): ScanStep {
    const { gaps } = this.#state
    for (let left = budget; left > 0;) {
      this.#cursor = gaps.behind(this.#cursor)
      if (this.#to !== null && this.#cursor >= this.#to) this.#hasEnded = true
      if (this.isWhole) return { kind: 'done' }
      this.#missing = []
      this.#latest = new Map()
      const sought: HeldBlock[] = []
      this.#sought = sought
      try {
        const sources = this.#sources()
        this.#sought = null
        if (this.#missing.length === 0) left = this.#scan(new MergeIterator(sources), left)
        else this.#holdOn(sought)
      } catch (error) {
        if (error !== MISS) throw error
      }
      if (this.#missing.length > 0) return { kind: 'missing', blocks: this.#withAhead() }
      if (left < 0) return { kind: 'done' }
    }
    return { kind: 'again' }
  }

  /** Releases the held blocks, which may be large, because a complete scan may stay pinned for a long time. */
  releaseBlocks(): void {
    this.#held = []
    this.#latest.clear()
  }

  /** Gives the scan a block it was missing. */
  hold(table: SSTable, block: number, content: SSTableBlock): void {
    this.#held.push({ table, block, content })
  }

  /** Whether its range has the key that is the bytes [start, end). */
  mayHave(bytes: Buffer, start: number, end: number): boolean {
    const to = this.#to
    return (
      compareBytes(bytes, start, end, this.#from, 0) >= 0 &&
      (to === null || compareBytes(bytes, start, end, to, 0) < 0)
    )
  }

  /** `key` was put, or deleted when `value` is null. */
  onPut(key: ByteString, value: Buffer | null): void {
    const isScanned = this.#hasEnded || key < this.#cursor
    if (key < this.#from || !isScanned || (this.#to !== null && key >= this.#to)) return
    const { rows } = this
    const at = rowBound(rows, key)
    const present = rows[at]?.key === key
    if (value === null) {
      if (present) rows.splice(at, 1)
      return
    }
    rows.splice(at, present ? 1 : 0, { key, value: this.#kept(value) })
    if (rows.length <= this.#limit) return
    rows.pop()
    this.#cursor = successor((rows.at(-1) as Row).key)
    this.#hasEnded = false
  }

  onDrop(from: ByteString, to: ByteString): void {
    const start = rowBound(this.rows, from)
    this.rows.splice(start, Math.max(0, rowBound(this.rows, to) - start))
  }

  /** Starts over after the whole state was replaced. */
  restart(): void {
    this.rows.length = 0
    this.#cursor = this.#from
    this.#hasEnded = false
    this.#held = []
  }

  /**
   * Returns the remaining budget on reaching a known gap, or -1 when the scan is complete. Throws MISS, keeping the
   * rows found so far.
   */
  #scan(merge: MergeIterator, budget: number): number {
    const { rows } = this
    const { drops, gaps } = this.#state
    const finder = new GapFinder(gaps, this.#cursor)
    let last: ByteString | null = null
    try {
      for (let left = budget; ; left--) {
        const { top } = merge
        this.#hasEnded = top === null || (this.#to !== null && top.key >= this.#to)
        if (top === null || this.isWhole) return -1
        if (left === 0) return 0
        const { key } = top
        const isDropped = drops.size > 0 && drops.covers(key, top.version())
        const value = isDropped ? null : top.value()
        last = key
        this.examined++
        if (value !== null) {
          rows.push({ key, value: this.#kept(value) })
          finder.onRow(key)
        } else if (finder.onDeleted(key)) return left - 1
        merge.next()
      }
    } finally {
      if (last !== null) {
        this.#cursor = successor(last)
        finder.end(this.#cursor)
      }
      this.#holdOn([...this.#latest.values()])
    }
  }

  /** Keeps the blocks in use and those read ahead of them, because a long scan's blocks may not be cached. */
  #holdOn(used: readonly HeldBlock[]): void {
    const ahead = this.#held.filter(
      ({ table, block, content }) =>
        table.blockStart(block) > this.#cursor && !used.some((one) => one.content === content),
    )
    this.#held = [...used, ...ahead]
  }

  get #isLong(): boolean {
    return this.#loads > SHORT_LOADS
  }

  #kept(value: Buffer): Buffer {
    if (value.length > this.#valueBytes) return Buffer.from(value.subarray(0, this.#valueBytes))
    return this.#isLong && value.length <= COPY_BYTES ? Buffer.from(value) : value
  }

  #sources(): MergeSource[] {
    const sources = this.#state.memtableSources(this.#cursor, this.#to)
    for (const source of this.#state.runSources(this.#cursor, this.#to, this.#block)) {
      try {
        if (source.seek(this.#cursor)) sources.push(source)
      } catch (error) {
        if (error !== MISS) throw error
      }
    }
    return sources
  }

  readonly #block = (table: SSTable, block: number): SSTableBlock => {
    const content =
      this.#held.find((held) => held.table === table && held.block === block)?.content ??
      table.stableBlock(block)
    if (content === null) {
      this.#missing.push({ table, block })
      throw MISS
    }
    const used = { table, block, content }
    this.#latest.set(table, used)
    this.#sought?.push(used)
    return content
  }

  /**
   * The missing blocks, plus a growing number of following blocks in the range. A long scan reads them in one request,
   * and they evict nothing from the cache (G10).
   */
  #withAhead(): MissingBlock[] {
    this.#loads++
    const blocks: MissingBlock[] = []
    for (const { table, block } of this.#missing) {
      const end = this.#to === null ? table.blockCount - 1 : table.findBlock(this.#to)
      const last = Math.max(block, Math.min(end, table.lastAhead(block, this.#ahead - 1, 1)))
      if (this.#isLong) {
        blocks.push({ table, block, from: block, to: last + 1 })
        continue
      }
      for (let i = block; i <= last; i++) {
        if (i === block) blocks.push({ table, block })
        else if (table.cachedBlock(i) === null) blocks.push({ table, block: i, isAhead: true })
      }
    }
    this.#ahead = Math.min(2 * this.#ahead, READ_AHEAD_MAX)
    return blocks
  }
}

/** Index of the first row whose key is >= `key`. */
function rowBound(rows: readonly Row[], key: ByteString): number {
  let low = 0
  let high = rows.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if ((rows[middle] as Row).key < key) low = middle + 1
    else high = middle
  }
  return low
}
