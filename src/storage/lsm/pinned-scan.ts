/**
 * Range scan over a pinned state, forward or in reverse, in time slices. A block that is not in memory ends the slice.
 * The next slice resumes after the last visited row, so each row is visited once.
 */

import { assert } from '../../lib/assert.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { RowSpan } from '../../lib/row-span.ts'
import type { Slice } from '../../lib/slice.ts'
import type { SSTableBlock } from './block.ts'
import { seekNear } from './key-search.ts'
import { PinnedMemtableSource } from './memtable-source.ts'
import { TRANSIENT_BYTES_MAX } from './page-cache-reader.ts'
import { ReverseRunSource } from './reverse-run-source.ts'
import { RowView } from './row-view.ts'
import { RunSource } from './run-source.ts'
import type { SSTable } from './sstable.ts'
import type { BlockReader, PinnedSources } from './state.ts'
import { TOMBSTONES_MIN } from './tombstone-gaps.ts'
import { ascends, MISS, type ScanBounds, type ScanRange, type VisitBorrowedRow } from './types.ts'
import { type HeldBlock, type MissingBlock, runParts, type SortedRun, sizeOfHeld } from './version.ts'

/** The blocks read ahead of a missing one, in the direction of the scan. */
const READ_AHEAD = 3
/** A scan with more loads than this is long. */
const SHORT_LOADS = 8
/** The blocks that a long scan reads in one request: 256 KiB. */
const LONG_READ_AHEAD = 64

/** A scan of consecutive blocks brings this many into the CPU's cache at a time. */
const TOUCHED_BLOCKS = 8
/** After this many consecutive tombstones, and each multiple of it, the scan checks whether it is in a known gap. */
const GAP_CHECK_INTERVAL = 16
/** O10: this many consecutive tombstones trigger a scan of the newest state, so that later pins know the gap. */
const DELETED_MANY = TOMBSTONES_MIN + GAP_CHECK_INTERVAL
/** Fewer rows are visited one by one. */
const SPAN_MIN = 8
const STOPPED = -1

/** Shared by all scans, because allocating one would double the cost of a short scan. */
const span = new RowSpan()

type SSTableSource = RunSource | ReverseRunSource
type AnySource = PinnedMemtableSource | SSTableSource

/** Scans a range of the newest state to discover its tombstone gaps. */
export type FindGaps = (from: ByteString, to: ByteString) => void

export class PinnedScan {
  readonly #pin: PinnedSources
  readonly #visit: VisitBorrowedRow
  readonly #findGaps: FindGaps
  /** The current range. */
  #from: ByteString
  #to: ByteString | null
  readonly #following: readonly ScanBounds[]
  /** The number of following ranges that have begun. */
  #begun = 0
  /** The end of the last range. */
  readonly #end: ByteString | null
  #isStopped = false
  readonly #isReverse: boolean
  readonly #isHot: boolean
  /** Forward: the lowest unvisited key. Reverse: the lowest visited key, initially `to` (null if unbounded). */
  #cursor: ByteString | null
  /** Loaded blocks, held until the scan has passed them. */
  #held: HeldBlock[] = []
  #missing: MissingBlock[] = []
  /** The limit on held blocks. It allows one bulk read in progress for each run. */
  #heldMax = 0
  #loads = 0
  /** The number of the block that was read last, in whichever SSTable. */
  #lastBlock = -2
  readonly #view = new RowView()
  readonly #hasDrops: boolean
  /** The number of tombstones since the last row or the start of the range. */
  #deleted = 0
  /** A cursor near the first of those tombstones, once one is known. */
  #deletedFrom: ByteString | null
  #isGapCheckDue = false

  constructor(pin: PinnedSources, range: ScanRange, visit: VisitBorrowedRow, findGaps: FindGaps) {
    const { from, to, reverse, following = [] } = range
    assert(
      following.every((next, i) => !reverse && ascends(following[i - 1] ?? range, next)),
      'The ranges of a scan must ascend',
    )
    this.#pin = pin
    this.#visit = visit
    this.#findGaps = findGaps
    this.#from = from
    this.#to = to
    this.#following = following
    this.#end = (following.at(-1) ?? range).to
    this.#isReverse = reverse
    this.#isHot = range.isHot === true
    this.#cursor = reverse ? to : from
    this.#deletedFrom = this.#cursor
    this.#hasDrops = pin.drops.touches(from, this.#end)
  }

  /** Runs one time slice. Returns 'done', 'again' if the slice ran out, or the blocks to load first. */
  step(slice: Slice): 'done' | 'again' | readonly MissingBlock[] {
    slice.keep?.(sizeOfHeld(this.#held))
    this.#missing = []
    const before = this.#cursor
    this.#skipGap()
    try {
      let sources = this.#sources()
      while (this.#missing.length === 0) {
        const outcome = this.#walk(sources, slice)
        if (outcome === 'again') return outcome
        if (outcome === 'skipped') sources = this.#sources()
        else if (!this.#nextRange(sources)) return 'done'
      }
    } catch (error) {
      if (error !== MISS) throw error
    } finally {
      span.reset()
      // A long scan keeps its blocks, because it holds more than one slice consumes.
      if (this.#cursor !== before && this.#loads <= SHORT_LOADS) this.#held = []
    }
    return this.#withAhead()
  }

  hold(table: SSTable, block: number, content: SSTableBlock): void {
    if (content.bytes.length > TRANSIENT_BYTES_MAX)
      this.#held = this.#held.filter((one) => !this.#isPassed(one))
    this.#held.push({ table, block, content })
    if (this.#held.length > this.#heldMax) this.#held.shift()
  }

  /** Whether the scan has passed this block, so that the next seek will not read it. */
  #isPassed({ table, block }: HeldBlock): boolean {
    if (this.#cursor === null) return false
    if (this.#isReverse ? this.#cursor < table.info.smallest : this.#cursor > table.info.largest) return true
    const current = table.findBlock(this.#cursor)
    return this.#isReverse ? block > current : block < current
  }

  /** Ends the current range, and moves the sources to the next one, if there is any. May throw MISS. */
  #nextRange(sources: AnySource[]): boolean {
    const range = this.#isStopped ? undefined : this.#following[this.#begun++]
    if (range === undefined) return false
    const from = this.#pin.gaps.behind(range.from)
    this.#from = range.from
    this.#to = range.to
    this.#cursor = from
    this.#resetDeleted(range.from)
    this.#loads = 0
    for (let i = sources.length - 1; i >= 0; i--) {
      const source = sources[i] as PinnedMemtableSource | RunSource
      if (source.key >= from) continue
      const records = source instanceof RunSource ? source.block : source
      const at = seekNear(records, source.position + 1, records.count, from)
      let next: AnySource | null = source
      if (at < records.count) source.moveTo(at)
      else next = source instanceof RunSource ? this.#runSource(source.age) : null
      if (next === null) sources.splice(i, 1)
      else sources[i] = next
    }
    return true
  }

  #resetDeleted(from: ByteString | null = null): void {
    this.#deleted = 0
    this.#deletedFrom = from
  }

  /** Counts a tombstone. If it returns true, #walk() must get control before the next record. */
  #onDeleted(): boolean {
    this.#isGapCheckDue = ++this.#deleted % GAP_CHECK_INTERVAL === 0
    return this.#isGapCheckDue
  }

  /** Like #skipGap(), but also reports a long stretch of tombstones, because the consumer may never finish the scan. */
  #checkGap(): boolean {
    const cursor = this.#cursor as ByteString
    this.#isGapCheckDue = false
    this.#deletedFrom ??= cursor
    if (this.#deleted >= DELETED_MANY) {
      if (this.#isReverse) this.#findGaps(cursor, this.#deletedFrom)
      else this.#findGaps(this.#deletedFrom, cursor)
    }
    return this.#skipGap()
  }

  /** Moves the cursor out of a known gap. Returns false if it is in none. */
  #skipGap(): boolean {
    const before = this.#cursor
    if (before !== null) this.#cursor = this.#pin.gaps[this.#isReverse ? 'ahead' : 'behind'](before)
    return this.#cursor !== before
  }

  /**
   * 'again' means that the slice ran out, and 'skipped' that the cursor has left the sources behind. Throws MISS after
   * visiting every row before the missing block.
   */
  #walk(sources: AnySource[], slice: Slice): 'ended' | 'again' | 'skipped' {
    let mustFinishKey = false
    while (mustFinishKey || slice.shouldContinue()) {
      mustFinishKey = false
      if (this.#isGapCheckDue && this.#checkGap()) return 'skipped'
      const top = this.#top(sources)
      if (top === null || this.#isBeyond(top.key)) return 'ended'
      const { key } = top
      if (!this.#hasDrops) {
        const outcome = this.#isReverse
          ? this.#walkBackAlone(top, sources, slice)
          : this.#walkAlone(top, sources, slice)
        if (outcome === 'ended') return outcome
        if (outcome === 'walked') continue
      }
      const address = top instanceof PinnedMemtableSource ? top.address() : 0
      if (address === undefined) {
        // The key was put after the pin. If older sources have it too, it must be finished in this slice.
        mustFinishKey = sources.some((source) => source !== top && source.key === key)
        if (!mustFinishKey) this.#cursor = this.#isReverse ? key : `${key}\0`
        advance(sources, [top])
        continue
      }
      const isDropped = this.#hasDrops && this.#pin.drops.covers(key, top.version(address))
      const value = isDropped ? null : top.value(address)
      this.#cursor = this.#isReverse ? key : `${key}\0`
      if (value === null) this.#onDeleted()
      else {
        this.#resetDeleted()
        this.#isStopped = !this.#visit(this.#view.set(key, value))
        if (this.#isStopped) return 'ended'
      }
      advance(
        sources,
        sources.filter((source) => source.key === key),
      )
    }
    return 'again'
  }

  /**
   * Fast path: scans `top` forward, without comparing sources, until another source's key is reached. Throws MISS after
   * visiting every row before the missing block.
   */
  #walkAlone(top: AnySource, sources: AnySource[], slice: Slice): 'ended' | 'walked' | 'shared' {
    let limit = this.#to
    for (const source of sources) {
      if (source !== top && (limit === null || source.key < limit)) limit = source.key
    }
    if (limit !== null && top.key >= limit) return 'shared'
    if (top instanceof ReverseRunSource) return 'shared'
    for (;;) {
      const records = top instanceof RunSource ? top.block : top
      const { count } = records
      const from = top.position
      const isWhole = limit === null || records.compareKey(count - 1, limit, 0) < 0
      const end = isWhole ? count : seekNear(records, from + 1, count, limit as ByteString)
      const at = this.#visitRecords(records, from, end, slice)
      this.#isStopped = at === STOPPED
      if (this.#isStopped || (at === end && !isWhole && limit === this.#to)) return 'ended'
      let staysAlone = false
      try {
        if (!top.moveTo(at)) sources.splice(sources.indexOf(top), 1)
        else if (at === count && !this.#isGapCheckDue)
          staysAlone = (limit === null || isBelow(top, limit)) && slice.shouldContinue()
      } finally {
        // The next block moves the cursor anyway, so its key is created only at the end or after a miss.
        if (!staysAlone)
          this.#cursor = `${records instanceof PinnedMemtableSource ? records.keyAt(at - 1) : records.key(at - 1)}\0`
      }
      if (!staysAlone) return 'walked'
    }
  }

  /** Like #walkAlone() in reverse, for at most one block. */
  #walkBackAlone(top: AnySource, sources: AnySource[], slice: Slice): 'ended' | 'walked' | 'shared' {
    let lowest = top instanceof ReverseRunSource && top.lower > this.#from ? top.lower : this.#from
    for (const source of sources) if (source !== top && source.key >= lowest) lowest = `${source.key}\0`
    const records = top instanceof PinnedMemtableSource ? top : top.block
    const view = this.#view
    let at = top.position
    // Where sources alternate, a search for each key would cost more than it saves.
    if (at === 0 || records.compareKey(at - 1, lowest, 0) < 0) return 'shared'
    const end = seekNear(records, 0, at, lowest)
    do {
      const isRow = records.view(at--, view)
      if (isRow === true) {
        this.#resetDeleted()
        this.#isStopped = !this.#visit(view)
        if (this.#isStopped) return 'ended'
      } else if (isRow === false && this.#onDeleted()) break
    } while (at >= end && slice.shouldContinue())
    this.#cursor = records instanceof PinnedMemtableSource ? records.keyAt(at + 1) : records.key(at + 1)
    if (!top.moveTo(at)) sources.splice(sources.indexOf(top), 1)
    return 'walked'
  }

  /** Visits at least the first record in [from, end). Returns the position after the last one, or STOPPED. */
  #visitRecords(
    records: SSTableBlock | PinnedMemtableSource,
    from: number,
    end: number,
    slice: Slice,
  ): number {
    const visit = this.#visit
    const view = this.#view
    let at = from
    let singleUntil = visit.span === undefined || end - from < SPAN_MIN ? end : from
    do {
      if (at >= singleUntil) {
        records.fill(span, at, end)
        const { count } = span
        const consumed = count === 0 ? 0 : (visit.span?.(span) ?? 0)
        // Rows that the visitor declined are not offered again.
        singleUntil = at + count
        at += consumed
        if (count > 0) this.#resetDeleted()
        if (consumed > 0) continue
      }
      const isRow = records.view(at++, view)
      if (isRow === true) {
        this.#resetDeleted()
        if (!visit(view)) return STOPPED
      } else if (isRow === false && this.#onDeleted()) break
    } while (at < end && slice.shouldContinue())
    return at
  }

  /** The source with the next key; the newest source if several have that key. */
  #top(sources: readonly AnySource[]): AnySource | null {
    let top: AnySource | null = null
    for (const source of sources) {
      if (top === null) top = source
      else if (source.key === top.key) top = source.age < top.age ? source : top
      else if (source.key < top.key !== this.#isReverse) top = source
    }
    return top
  }

  #isBeyond(key: ByteString): boolean {
    if (this.#isReverse) return key < this.#from
    return this.#to !== null && key >= this.#to
  }

  #sources(): AnySource[] {
    const { memtables, index, version } = this.#pin
    this.#heldMax = LONG_READ_AHEAD * (version.runs.length + 1)
    const step = this.#isReverse ? -1 : 1
    const sources: AnySource[] = []
    memtables.forEach((memtable, i) => {
      for (const keys of memtable.orderedRuns(this.#from, this.#end)) {
        const source = new PinnedMemtableSource(-1 - i, memtable, keys, index, step)
        if (source.seek(this.#cursor, this.#end)) sources.push(source)
      }
    })
    for (let age = 0; age < version.runs.length; age++) {
      try {
        const source = this.#runSource(age)
        if (source !== null) sources.push(source)
      } catch (error) {
        if (error !== MISS) throw error
      }
    }
    return sources
  }

  /** A source at the cursor, or null if the run has no more keys. May throw MISS. */
  #runSource(age: number): SSTableSource | null {
    const run = this.#pin.version.runs[age] as SortedRun
    if (this.#isReverse) {
      // A run that has nothing in the range is not searched, and none of its blocks is loaded.
      const first = run.parts[run.firstFrom(this.#from)]
      if (first === undefined || (this.#cursor !== null && first.start >= this.#cursor)) return null
      const source = new ReverseRunSource(age, run, this.#block)
      return source.seek(this.#cursor) ? source : null
    }
    const from = this.#cursor ?? ''
    const source = new RunSource(age, runParts(run, from, this.#end, this.#block))
    return source.seek(from) && (this.#end === null || source.isBelow(this.#end)) ? source : null
  }

  readonly #block: BlockReader = (table, block) => {
    if (block === this.#lastBlock + 1 && block % TOUCHED_BLOCKS === 0)
      table.touchCached(block, TOUCHED_BLOCKS)
    this.#lastBlock = block
    const held = this.#held.find((one) => one.table === table && one.block === block)
    const content = held?.content ?? table.cachedBlock(block) ?? (this.#isHot ? table.hotBlock(block) : null)
    if (content !== null) return content
    this.#missing.push({ table, block })
    throw MISS
  }

  /** The missing blocks plus read-ahead. After SHORT_LOADS loads, the scan is long and reads in bulk. */
  #withAhead(): MissingBlock[] {
    if (!this.#isHot && ++this.#loads > SHORT_LOADS)
      return this.#missing.map((missing) => this.#inBulk(missing))
    const blocks: MissingBlock[] = []
    const step = this.#isReverse ? -1 : 1
    for (const { table, block } of this.#missing) {
      blocks.push({ table, block })
      const last = table.lastAhead(block, READ_AHEAD, step)
      for (let ahead = block + step; ahead !== last + step; ahead += step) {
        if (table.cachedBlock(ahead) === null) blocks.push({ table, block: ahead, isAhead: true })
      }
    }
    return blocks
  }

  #inBulk({ table, block }: MissingBlock): MissingBlock {
    const last = table.lastAhead(block, LONG_READ_AHEAD - 1, this.#isReverse ? -1 : 1)
    return { table, block, from: Math.min(block, last), to: Math.max(block, last) + 1 }
  }
}

function isBelow(source: AnySource, key: ByteString): boolean {
  return source instanceof RunSource ? source.isBelow(key) : source.key < key
}

/** Advances the sources in `moving`, and removes exhausted ones from `sources`. */
function advance(sources: AnySource[], moving: readonly AnySource[]): void {
  for (const source of moving) if (!source.next()) sources.splice(sources.indexOf(source), 1)
}
