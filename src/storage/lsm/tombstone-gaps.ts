/**
 * Tombstone gaps: key ranges in which a scan found only deleted keys. Tombstones stay in memtables and SSTables until
 * compaction removes them, so a job that empties a range from the front (TTL expiry, a queue) would scan all of them
 * again each time. Later scans skip known gaps instead.
 *
 * Gaps describe the newest state, so a put splits the gap that contains its key. They exist only in this process's
 * memory; forgetting one costs only another scan.
 */
import type { ByteString } from '../../lib/bytes.ts'
import { compareBytes } from './key-search.ts'

/** A shorter sequence of tombstones is as fast to scan as to look up. */
export const TOMBSTONES_MIN = 64
/** Every put searches the gaps, so all are forgotten when there are more than this. */
const GAPS_MAX = 1_024
/** Further requests for discovery are dropped. The next scan of such a range repeats its request. */
const WAITING_MAX = 32

/** No key in [from, to) has a row. */
interface Gap {
  readonly from: ByteString
  readonly to: ByteString
}

export class TombstoneGaps {
  /** Sorted, and never adjacent. */
  #gaps: Gap[] = []

  /** Whether a gap has the key that is the bytes [start, end). */
  has(bytes: Buffer, start: number, end: number): boolean {
    let low = 0
    for (let high = this.#gaps.length; low < high;) {
      const middle = (low + high) >>> 1
      const { from, to } = this.#gaps[middle] as Gap
      if (compareBytes(bytes, start, end, to, 0) >= 0) low = middle + 1
      else if (compareBytes(bytes, start, end, from, 0) < 0) high = middle
      else return true
    }
    return false
  }

  /** The lowest key at or after `key` that is not known to be deleted. */
  behind(key: ByteString): ByteString {
    const gap = this.#gaps[this.#firstEndingAfter(key)]
    return gap !== undefined && gap.from <= key ? gap.to : key
  }

  /** Like behind(), for a reverse scan: no key from the result up to `key` has a row. */
  ahead(key: ByteString): ByteString {
    const at = this.#firstEndingAfter(key)
    const before = this.#gaps[at - 1]
    const gap = before?.to === key ? before : this.#gaps[at]
    return gap !== undefined && gap.from < key ? gap.from : key
  }

  /** Copies the current gaps, for a pinned state. */
  copy(): TombstoneGaps {
    const copy = new TombstoneGaps()
    copy.#gaps = this.#gaps.slice()
    return copy
  }

  /** Records that a scan found `deleted` tombstones and no rows in [from, to). */
  add(from: ByteString, to: ByteString, deleted: number): void {
    const gaps = this.#gaps
    let first = this.#firstEndingAfter(from)
    // A gap that ends where this one begins is merged with it.
    if (gaps[first - 1]?.to === from) first--
    let end = first
    while (end < gaps.length && (gaps[end] as Gap).from <= to) end++
    if (end === first && deleted < TOMBSTONES_MIN) return
    const lowest = gaps[first]
    const highest = gaps[end - 1]
    const isJoined = end > first && lowest !== undefined && highest !== undefined
    const whole = isJoined ? { from: lower(from, lowest.from), to: higher(to, highest.to) } : { from, to }
    gaps.splice(first, end - first, whole)
    if (gaps.length > GAPS_MAX) this.clear()
  }

  /** Records that `key` now has a row. */
  onPut(key: ByteString): void {
    if (this.#gaps.length === 0) return
    const at = this.#firstEndingAfter(key)
    const gap = this.#gaps[at]
    if (gap === undefined || gap.from > key) return
    const parts: Gap[] = []
    if (gap.from < key) parts.push({ from: gap.from, to: key })
    const next = successor(key)
    if (next < gap.to) parts.push({ from: next, to: gap.to })
    this.#gaps.splice(at, 1, ...parts)
    if (this.#gaps.length > GAPS_MAX) this.clear()
  }

  /** Forgets all gaps, as when the state is replaced. */
  clear(): void {
    this.#gaps = []
  }

  /** Index of the first gap with a `to` above `key`. */
  #firstEndingAfter(key: ByteString): number {
    let low = 0
    let high = this.#gaps.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((this.#gaps[middle] as Gap).to <= key) low = middle + 1
      else high = middle
    }
    return low
  }
}

/** Finds the gaps in one time slice of a scan of the newest state. No put happens during a slice. */
export class GapFinder {
  readonly #gaps: TombstoneGaps
  /** The key where the scan began, or the last row found (which is not part of a gap). */
  #start: ByteString
  #isRow = false
  #deleted = 0

  constructor(gaps: TombstoneGaps, from: ByteString) {
    this.#gaps = gaps
    this.#start = from
  }

  onRow(key: ByteString): void {
    this.end(key)
    this.#start = key
    this.#isRow = true
  }

  /** Returns true if the following keys are in a known gap, which the scan should skip. */
  onDeleted(key: ByteString): boolean {
    const count = ++this.#deleted
    // Checks only after 1, 2, 4, 8, ... tombstones, so that a long scan does few lookups.
    if ((count & (count - 1)) !== 0) return false
    const next = successor(key)
    return this.#gaps.behind(next) !== next
  }

  /** Records that there is no row between the last one and `to`. */
  end(to: ByteString): void {
    if (this.#deleted === 0) return
    this.#gaps.add(this.#isRow ? successor(this.#start) : this.#start, to, this.#deleted)
    this.#deleted = 0
  }
}

type ScanNewest = (from: ByteString, to: ByteString, done: () => void) => void

/**
 * O10: a pinned scan cannot record gaps, because rows may have been put since its state. It requests a scan of the
 * newest state instead. Those run one at a time, and requests that overlap are combined while they wait.
 */
export class GapDiscovery {
  readonly #scan: ScanNewest
  readonly #waiting: { from: ByteString; to: ByteString }[] = []
  #isRunning = false

  constructor(scan: ScanNewest) {
    this.#scan = scan
  }

  readonly request = (from: ByteString, to: ByteString): void => {
    const known = this.#waiting.findLast((range) => range.from <= to && from <= range.to)
    if (known !== undefined) {
      known.from = lower(known.from, from)
      known.to = higher(known.to, to)
    } else if (this.#waiting.length < WAITING_MAX) this.#waiting.push({ from, to })
    if (!this.#isRunning) this.#runNext()
  }

  #runNext(): void {
    const range = this.#waiting.shift()
    this.#isRunning = range !== undefined
    if (range !== undefined) this.#scan(range.from, range.to, () => this.#runNext())
  }
}

/** The lowest key above `key`. */
export function successor(key: ByteString): ByteString {
  return `${key}\0`
}

function lower(a: ByteString, b: ByteString): ByteString {
  return a < b ? a : b
}

function higher(a: ByteString, b: ByteString): ByteString {
  return a > b ? a : b
}
