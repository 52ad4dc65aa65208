/**
 * Entry cache: the newest log entries of one group, in memory. Invariant: it holds a suffix of the log, which includes
 * every entry that is not durable yet.
 */
import { must } from '../../lib/assert.ts'
import { type Entry, EntryKind } from '../../protocol/entry.ts'
import type { Index } from '../../raft/types.ts'

/** Evicted slots at the head are removed when there are this many. */
const HEAD_MAX = 256
/** Fills an evicted slot, so that the entry is freed before the slot is removed. */
const EVICTED: Entry = { term: 0, index: 0, kind: EntryKind.empty, frame: Buffer.alloc(0) }

/** The total size of all groups' caches. */
export class CacheMeter {
  bytes = 0
}

export class EntryCache {
  readonly #meter: CacheMeter
  #entries: Entry[] = []
  /** Slots before this one are evicted. */
  #head = 0
  #bytes = 0

  constructor(meter: CacheMeter) {
    this.#meter = meter
  }

  get bytes(): number {
    return this.#bytes
  }

  /** The first index held; Infinity when none is. */
  get first(): Index {
    return this.#entries[this.#head]?.index ?? Number.POSITIVE_INFINITY
  }

  push(entry: Entry): void {
    this.#entries.push(entry)
    this.#grow(entry.frame.length)
  }

  /** Removes `from` and everything after it. */
  truncate(from: Index): void {
    while (this.#entries.length > this.#head) {
      const last = must(this.#entries.at(-1), 'entry')
      if (last.index < from) return
      this.#entries.pop()
      this.#grow(-last.frame.length)
    }
    this.clear()
  }

  /** Evicts everything before `index`. */
  dropBefore(index: Index): void {
    while (this.first < index) this.dropFirst()
  }

  /** Evicts the oldest entry. */
  dropFirst(): void {
    this.#grow(-must(this.#entries[this.#head], 'entry').frame.length)
    this.#entries[this.#head] = EVICTED
    this.#head++
    if (this.#head === this.#entries.length) this.clear()
    else if (this.#head >= HEAD_MAX && this.#head * 2 >= this.#entries.length) this.#cutHead()
  }

  clear(): void {
    this.#entries = []
    this.#head = 0
    this.#grow(-this.#bytes)
  }

  /** Entries [low, high), which must be cached. Returns at most maxBytes, but at least one entry. */
  slice(low: Index, high: Index, maxBytes: number): readonly Entry[] {
    return sliceEntries(this.#entries, this.#head + low - this.first, high - low, maxBytes)
  }

  #grow(bytes: number): void {
    this.#bytes += bytes
    this.#meter.bytes += bytes
  }

  #cutHead(): void {
    this.#entries = this.#entries.slice(this.#head)
    this.#head = 0
  }
}

/** Up to `count` entries from `start` on. Returns at most maxBytes, but at least one entry. */
export function sliceEntries(
  entries: readonly Entry[],
  start: number,
  count: number,
  maxBytes: number,
): readonly Entry[] {
  let end = start
  let bytes = 0
  while (end < entries.length && end - start < count) {
    bytes += must(entries[end], 'entry').frame.length
    if (end > start && bytes > maxBytes) break
    end++
  }
  return entries.slice(start, end)
}
