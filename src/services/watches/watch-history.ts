/**
 * WatchHistory: a size-bounded buffer of recent committed changes, oldest first. Events are packed into chunks, with no
 * object per event. It is the same on every node except for where it begins: at the manifest's revision after a restart
 * (replay refills it), and at the snapshot's after an install.
 *
 * Event, 8-byte aligned:  0  4  size in bytes with padding     16  8  revision
 *                         4  1  kind (position in KINDS)       24  4  sub
 *                         5  1  database                       28  4  bytes of padding at the end
 *                         6  1  the other database             32  -  key, record, padding
 *                         8  4  key length
 *
 * For a collection, only the head of its record is stored, without the entries.
 */

import type { HistoryEvent } from '../../api/watch.ts'
import type { KeyChange } from '../../engine/effects/effects.ts'
import { KeyRecord } from '../../engine/keyspace/records.ts'
import type { WallTime } from '../../engine/keyspace/wall-time.ts'
import { itemOf, withoutEntries } from '../../engine/kv/kv-item.ts'
import { assert, must } from '../../lib/assert.ts'
import { align8, copyInto, readU32, readU64, writeU32, writeU64 } from '../../lib/bytes.ts'
import type { IndexedEvent } from './watch-index.ts'

const HEADER_SIZE = 32
const KINDS = ['put', 'delete', 'expire', 'flush', 'swap'] as const
const CHUNK_MIN = 16 * 1024
const CHUNK_MAX = 1024 * 1024
/** The number of chunks in a full history, unless they would exceed CHUNK_MAX. */
const TARGET_CHUNKS = 64
const NOTHING = Buffer.alloc(0)

/** A run of events. A chunk that has left the history is marked as evicted and emptied. */
export interface HistoryChunk {
  /** Increases with each chunk. */
  readonly number: number
  bytes: Buffer
  used: number
  lastRevision: number
  lastSub: number
  next: HistoryChunk | null
  isEvicted: boolean
}

/** The position of an event. */
export interface HistoryCursor {
  readonly chunk: HistoryChunk
  readonly at: number
}

export class WatchHistory {
  readonly #limit: number
  readonly #chunkSize: number
  #oldest: HistoryChunk | null = null
  #newest: HistoryChunk | null = null
  #newestAt = 0
  /** The buffer of an evicted chunk of the standard size, kept for reuse. */
  #spare: Buffer | null = null
  /** How much more shared memory may be allocated. */
  #sharedBudget: number
  /** The total size of the chunks. */
  #bytes = 0
  #nextNumber = 0
  #revision = 0
  /** The last evicted event. An infinite sub means that the whole revision is gone. */
  #floorRevision = 0
  #floorSub = Number.POSITIVE_INFINITY

  /** Holds at most `limitBytes`, but always the newest event. */
  constructor(limitBytes: number) {
    this.#limit = limitBytes
    this.#sharedBudget = limitBytes
    this.#chunkSize = Math.max(CHUNK_MIN, Math.min(CHUNK_MAX, Math.floor(limitBytes / TARGET_CHUNKS)))
  }

  get bytes(): number {
    return this.#bytes
  }

  /** Everything up to this revision was appended. */
  get revision(): number {
    return this.#revision
  }

  /** The lowest revision that a watch can resume after. */
  get oldestRevision(): number {
    return this.#floorRevision
  }

  /** Discards all events. The state is now at `revision`. */
  reset(revision: number): void {
    for (let chunk = this.#oldest; chunk !== null; chunk = chunk.next) evict(chunk)
    this.#oldest = null
    this.#newest = null
    this.#bytes = 0
    this.#revision = revision
    this.#floorRevision = revision
    this.#floorSub = Number.POSITIVE_INFINITY
  }

  /** Records that all events of `revision` were appended. */
  advance(revision: number): void {
    assert(revision >= this.#revision, () => `Revision ${revision} comes after ${this.#revision}`)
    this.#revision = revision
  }

  /** The position of the newest event, which must exist. */
  get newest(): HistoryCursor {
    return { chunk: must(this.#newest, 'newest chunk'), at: this.#newestAt }
  }

  /** Appends a copy of the change. */
  append(change: KeyChange, revision: number): void {
    const isDatabaseEvent = 'other' in change
    const key = isDatabaseEvent ? NOTHING : change.key
    const record = isDatabaseEvent || change.record === null ? NOTHING : withoutEntries(change.record)
    const exact = HEADER_SIZE + key.length + record.length
    const size = align8(exact)
    const chunk = this.#roomFor(size)
    const { bytes, used: at } = chunk
    writeU32(bytes, at, size)
    bytes[at + 4] = KINDS.indexOf(change.kind)
    bytes[at + 5] = change.database
    bytes[at + 6] = isDatabaseEvent ? change.other : change.database
    writeU32(bytes, at + 8, key.length)
    writeU64(bytes, at + 16, revision)
    writeU32(bytes, at + 24, change.sub)
    writeU32(bytes, at + 28, size - exact)
    copyInto(bytes, at + HEADER_SIZE, key)
    copyInto(bytes, at + HEADER_SIZE + key.length, record)
    chunk.used = at + size
    chunk.lastRevision = revision
    chunk.lastSub = change.sub
    this.#newestAt = at
  }

  /** Whether events after (revision, sub) have been evicted. */
  isCompacted(revision: number, sub: number): boolean {
    return revision < this.#floorRevision || (revision === this.#floorRevision && sub < this.#floorSub)
  }

  /** A cursor at or before the first event after (revision, sub); null if there is no such event yet. */
  seek(revision: number, sub: number): HistoryCursor | null {
    for (let chunk = this.#oldest; chunk !== null; chunk = chunk.next) {
      const { lastRevision, lastSub } = chunk
      if (lastRevision > revision || (lastRevision === revision && lastSub > sub)) return { chunk, at: 0 }
    }
    return null
  }

  /** Returns a chunk with room for `size` bytes, evicting old chunks at the limit. */
  #roomFor(size: number): HistoryChunk {
    const newest = this.#newest
    if (newest !== null && newest.used + size <= newest.bytes.length) return newest
    const chunkSize = Math.max(this.#chunkSize, size)
    while (this.#oldest !== null && this.#bytes + chunkSize > this.#limit) this.#evictOldest(this.#oldest)
    const bytes = this.#memory(chunkSize)
    const number = this.#nextNumber++
    const chunk = { number, bytes, used: 0, lastRevision: 0, lastSub: 0, next: null, isEvicted: false }
    if (this.#newest === null) this.#oldest = chunk
    else this.#newest.next = chunk
    this.#newest = chunk
    this.#bytes += chunkSize
    return chunk
  }

  /**
   * V8 ignores shared memory when it schedules garbage collections, so a growing history does not trigger them. For the
   * same reason, released shared memory is collected late. Only the first fill of the history therefore uses it.
   */
  #memory(size: number): Buffer {
    const spare = this.#spare
    if (spare?.length === size) {
      this.#spare = null
      return spare
    }
    if (size !== this.#chunkSize || size > this.#sharedBudget) return Buffer.allocUnsafeSlow(size)
    this.#sharedBudget -= size
    return Buffer.from(new SharedArrayBuffer(size))
  }

  #evictOldest(chunk: HistoryChunk): void {
    if (chunk.bytes.length === this.#chunkSize) this.#spare = chunk.bytes
    this.#floorRevision = chunk.lastRevision
    this.#floorSub = chunk.lastSub
    this.#bytes -= chunk.bytes.length
    this.#oldest = chunk.next
    if (this.#oldest === null) this.#newest = null
    evict(chunk)
  }
}

/** Watches that still point to the chunk must not retain its memory. */
function evict(chunk: HistoryChunk): void {
  chunk.isEvicted = true
  chunk.bytes = NOTHING
}

/** The position after an event, or null at the end of the history. */
export function cursorAfter({ chunk, at }: HistoryCursor): HistoryCursor | null {
  const next = at + readU32(chunk.bytes, at)
  if (next < chunk.used) return { chunk, at: next }
  return chunk.next === null ? null : { chunk: chunk.next, at: 0 }
}

export function isBefore(a: HistoryCursor, b: HistoryCursor): boolean {
  return a.chunk.number < b.chunk.number || (a.chunk.number === b.chunk.number && a.at < b.at)
}

/** Reads an event's databases and key without decoding it. The key is null for flush and swap. */
export function eventKeyAt({ chunk: { bytes }, at }: HistoryCursor): IndexedEvent {
  const kind = KINDS[bytes[at + 4] as number]
  const start = at + HEADER_SIZE
  const isDatabaseEvent = kind === 'flush' || kind === 'swap'
  return {
    database: bytes[at + 5] as number,
    other: bytes[at + 6] as number,
    key: isDatabaseEvent ? null : bytes.subarray(start, start + readU32(bytes, at + 8)),
  }
}

export function revisionAt({ chunk, at }: HistoryCursor): number {
  return readU64(chunk.bytes, at + 16)
}

/** A watch's filter, which is tested before an event is decoded. */
export interface EventFilter {
  readonly database: number
  readonly from: Buffer
  readonly to: Buffer | null
  /** Events up to this one were seen. */
  readonly after: number
  readonly afterSub: number
}

/** Whether the event matches the filter. */
export function matchesFilter({ chunk: { bytes }, at }: HistoryCursor, filter: EventFilter): boolean {
  const revision = readU64(bytes, at + 16)
  if (revision < filter.after) return false
  if (revision === filter.after && readU32(bytes, at + 24) <= filter.afterSub) return false
  const { database } = filter
  if (bytes[at + 5] !== database && bytes[at + 6] !== database) return false
  const kind = KINDS[bytes[at + 4] as number]
  if (kind === 'flush' || kind === 'swap') return true
  const start = at + HEADER_SIZE
  const end = start + readU32(bytes, at + 8)
  if (bytes.compare(filter.from, 0, filter.from.length, start, end) < 0) return false
  return filter.to === null || bytes.compare(filter.to, 0, filter.to.length, start, end) < 0
}

/** The size of the key and the record, which counts toward a batch's limit. */
export function sizeAt({ chunk: { bytes }, at }: HistoryCursor): number {
  return readU32(bytes, at) - readU32(bytes, at + 28) - HEADER_SIZE
}

/** Decodes the event. Its buffers are views into the history. */
export function eventAt({ chunk: { bytes }, at }: HistoryCursor, wallTime: WallTime): HistoryEvent {
  const kind = KINDS[bytes[at + 4] as number] as HistoryEvent['kind']
  const start = at + HEADER_SIZE
  const keyEnd = start + readU32(bytes, at + 8)
  const end = at + readU32(bytes, at) - readU32(bytes, at + 28)
  return {
    revision: readU64(bytes, at + 16),
    sub: readU32(bytes, at + 24),
    kind,
    database: bytes[at + 5] as number,
    other: bytes[at + 6] as number,
    key: kind === 'flush' || kind === 'swap' ? null : bytes.subarray(start, keyEnd),
    item: end === keyEnd ? null : itemOf(new KeyRecord(bytes.subarray(keyEnd, end)), true, wallTime),
  }
}
