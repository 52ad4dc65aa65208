/**
 * Entry fetcher: reads one group's entries back from disk, for a follower that lags behind the cache and for replay
 * after startup. One read covers entries of one segment, each verified by its own checksum. The results are kept for
 * the next entries() call in a few windows, one for each reader that is likely to continue.
 */
import { must } from '../../lib/assert.ts'
import { errorCode } from '../../lib/coded-error.ts'
import { decodeEntry, type Entry, entryGroup } from '../../protocol/entry.ts'
import type { Index } from '../../raft/types.ts'
import { isDiskFault } from '../damage.ts'
import type { Callback } from '../disk.ts'
import { sliceEntries } from './entry-cache.ts'
import { LogError } from './errors.ts'
import type { LogGroupState } from './group-state.ts'
import type { Segment } from './segment.ts'

const WINDOWS_MAX = 8
/** The groups of a node divide this equally (M4). */
const WINDOW_BYTES_MAX = 8 * 1024 * 1024
/** A read may span this multiple of maxBytes, because other frames lie between the group's entries. */
const SPAN_FACTOR = 2

/** The segments, as the fetcher needs them. */
export interface SegmentReader {
  readonly groupCount: number
  segment(number: number): Segment
  /** Called when a read of the segment ends, since its recycling may be waiting for that. */
  readDone(segment: Segment): void
}

interface Window {
  readonly first: Index
  readonly last: Index
  readonly entries: readonly Entry[]
  readonly bytes: number
}

/** The extent of one read: entries [low, end), at their locations when it began. */
interface Span {
  readonly segment: Segment
  readonly low: Index
  readonly end: Index
  readonly start: number
  readonly size: number
}

interface Waiting {
  readonly count: number
  readonly maxBytes: number
  readonly done: Callback<readonly Entry[]>
}

interface Fetch {
  readonly low: Index
  readonly waiting: Waiting[]
}

export class EntryFetcher {
  readonly #state: LogGroupState
  readonly #reader: SegmentReader
  #windows: Window[] = []
  #fetches: Fetch[] = []
  /** Entries that could not be read back, remembered so that the read is not retried endlessly. */
  #damaged: readonly Index[] = []

  constructor(state: LogGroupState, reader: SegmentReader) {
    this.#state = state
    this.#reader = reader
  }

  get bytes(): number {
    let bytes = 0
    for (const window of this.#windows) bytes += window.bytes
    return bytes
  }

  /** Returns already fetched entries from `low` on, or null. A hit makes its window the most recently used. */
  find(low: Index, high: Index, maxBytes: number): readonly Entry[] | null {
    const at = this.#windows.findIndex(({ first, last }) => low >= first && low <= last)
    if (at < 0) return null
    const window = must(this.#windows[at], 'window')
    this.#windows.splice(at, 1)
    this.#windows.push(window)
    return sliceEntries(window.entries, low - window.first, high - low, maxBytes)
  }

  isFetching(low: Index): boolean {
    return this.#fetches.some((fetch) => fetch.low === low)
  }

  get hasDamage(): boolean {
    return this.#damaged.length > 0
  }

  isDamaged(index: Index): boolean {
    return this.#damaged.includes(index)
  }

  /** Reads entries [low, high) from disk: at least one, and at most maxBytes. All of them must be durable. */
  fetch(low: Index, high: Index, maxBytes: number, done: Callback<readonly Entry[]>): void {
    const waiting = { count: high - low, maxBytes, done }
    const running = this.#fetches.find((fetch) => fetch.low === low)
    if (running !== undefined) {
      running.waiting.push(waiting)
      return
    }
    const fetch: Fetch = { low, waiting: [waiting] }
    this.#fetches.push(fetch)
    const segment = this.#reader.segment(this.#state.entries.segment(low))
    const end = this.#endOfRead(low, high, Math.min(maxBytes, this.#bytesMax))
    const start = this.#state.entries.offset(low)
    const last = end - 1
    const size = this.#state.entries.offset(last) + this.#state.entries.size(last) - start
    segment.readers++
    segment.file.read(start, size, (error, bytes) => {
      segment.readers--
      this.#reader.readDone(segment)
      if (error === null)
        this.#complete(fetch, null, size, () => this.#decode({ segment, low, end, start, size }, bytes))
      else
        this.#complete(
          fetch,
          isDiskFault(error) ? damaged(segment, start, error.message) : error,
          size,
          () => [],
        )
    })
  }

  /** Entries from `from` on were replaced. */
  truncate(from: Index): void {
    this.#windows = this.#windows.filter((window) => window.last < from)
    this.#damaged = this.#damaged.filter((damagedIndex) => damagedIndex < from)
  }

  /** Entries before `index` are compacted. */
  dropBefore(index: Index): void {
    this.#windows = this.#windows.filter((window) => window.last >= index)
    this.#damaged = this.#damaged.filter((damagedIndex) => damagedIndex >= index)
  }

  /** The entries have moved (M3). A read in flight will not find them, so nobody may join it. */
  relocated(): void {
    this.#fetches = []
  }

  clear(): void {
    this.#windows = []
    this.#damaged = []
  }

  get #bytesMax(): number {
    return WINDOW_BYTES_MAX / this.#reader.groupCount
  }

  #endOfRead(low: Index, high: Index, maxBytes: number): Index {
    const { entries } = this.#state
    const start = entries.offset(low)
    const limit = Math.min(high, entries.endOfSegment(low))
    let bytes = entries.size(low)
    let end = low + 1
    for (; end < limit; end++) {
      bytes += entries.size(end)
      const span = entries.offset(end) + entries.size(end) - start
      if (bytes > maxBytes || span > maxBytes * SPAN_FACTOR) break
    }
    return end
  }

  #complete(fetch: Fetch, error: Error | null, size: number, decode: () => readonly Entry[]): void {
    this.#fetches = this.#fetches.filter((other) => other !== fetch)
    let failure = error
    let entries: readonly Entry[] = []
    try {
      if (failure === null) entries = decode()
    } catch (thrown) {
      if (!(thrown instanceof LogError)) throw thrown
      failure = thrown
    }
    if (failure === null) this.#remember(entries, size)
    if (errorCode(failure) === 'CORRUPT' && !this.isDamaged(fetch.low))
      this.#damaged = [...this.#damaged, fetch.low]
    // A caller that joined the read may have requested less than the first one.
    for (const { count, maxBytes, done } of fetch.waiting)
      done(failure, sliceEntries(entries, 0, count, maxBytes))
  }

  #decode({ segment, low, end, start, size }: Span, bytes: Buffer): readonly Entry[] {
    const out: Entry[] = []
    const { entries } = this.#state
    for (let index = low; index < end; index++) {
      // Replaced or compacted during the read. The caller asks again for the current entries.
      if (this.#state.term(index) === null || index < entries.first) break
      if (entries.segment(index) !== segment.number) break
      const at = entries.offset(index) - start
      if (at < 0 || at + entries.size(index) > size) break
      const entry = this.#verified(bytes, at, index)
      if (entry !== null) out.push(entry)
      else if (out.length > 0) return out
      else throw damaged(segment, start + at, `entry ${index} of group ${this.#state.id} is damaged`)
    }
    if (out.length > 0) return out
    throw new LogError(
      'COMPACTED',
      segment.file.path,
      start,
      `entry ${low} of group ${this.#state.id} has been compacted`,
    )
  }

  /** The entry at `at`, or null if it is damaged or not the expected one. */
  #verified(bytes: Buffer, at: number, index: Index): Entry | null {
    const entry = at + this.#state.entries.size(index) > bytes.length ? null : decodeEntry(bytes, at)
    if (entry === null || entry.index !== index || entry.term !== this.#state.term(index)) return null
    return entryGroup(entry.frame) === this.#state.id ? entry : null
  }

  /** The entries keep all `bytes` of their read in memory, including the frames of other groups between them. */
  #remember(entries: readonly Entry[], bytes: number): void {
    const first = must(entries[0], 'entry').index
    this.#windows.push({ first, last: first + entries.length - 1, entries, bytes })
    while (this.#windows.length > 1) {
      if (this.#windows.length <= WINDOWS_MAX && this.bytes <= this.#bytesMax) return
      this.#windows.shift()
    }
  }
}

function damaged(segment: Segment, offset: number, what: string): LogError {
  return new LogError('CORRUPT', segment.file.path, offset, what)
}
