/**
 * Run segments (L1): the pieces in which sorted records of a write set go to its temporary file. A segment is one
 * write, and consists of blocks, which are read one at a time and searched in place.
 *
 *   block    records (engine/write-plans/written-records.ts) | the start of each record u16 | their number u16
 */

import type { WrittenRecord } from '../../../engine/write-plans/write-set.ts'
import { WrittenCursor, type WrittenSource } from '../../../engine/write-plans/written-records.ts'
import { must } from '../../../lib/assert.ts'
import { dataViewOf } from '../../../lib/byte-ranges.ts'
import { type ByteString, byteStringAt, readU16, readU32, viewOf, writeU16 } from '../../../lib/bytes.ts'
import { crc32 } from '../../../lib/crc32.ts'
import { RecordBatch } from '../../../lib/record-batch.ts'
import { SqlFailure } from '../../../sql/errors/failure.ts'
import type { SpilledBlock } from '../../../sql/executor/spill/spill-space.ts'
import type { Pauses } from '../../../sql/expression/pauses.ts'
import { buildBloomFilter, mayContain } from '../../../storage/lsm/bloom-filter.ts'
import { hashKey, hashKeyBytes } from '../../../storage/lsm/hash.ts'

/** Tests lower these. A block or a segment ends with the record that fills it. */
export const segmentSizes = { blockBytes: 8 * 1024, segmentBytes: 240 * 1024 }

/** Most segments are never asked for a key that they lack, so a filter is built only after this many misses. */
const MISSES_BEFORE_FILTER = 8
/** Enough for a cursor on each run of several indexes. */
const CACHE_BYTES = 2 * 1024 * 1024
/** The memory of a segment, and of each block in its index, apart from their keys. */
const [SEGMENT_BYTES, INDEX_ENTRY_BYTES] = [400, 48]

export interface SegmentFile {
  readonly cache: RunBlockCache
  /** False while memory is short. A lookup in a segment without a filter is only slower. */
  readonly allowsFilters: boolean
  write(bytes: Buffer): Pauses<SpilledBlock>
  /** Throws SqlFailure. */
  readBlocking(block: SpilledBlock, start: number, end: number): Buffer
}

/** The blocks that were read last. A segment finds its own directly, and this queue only evicts them. */
export class RunBlockCache {
  readonly #queue: { readonly slots: (RunBlock | null)[]; readonly at: number }[] = []
  #bytes = 0

  add(slots: (RunBlock | null)[], at: number, block: RunBlock): void {
    while (this.#bytes > CACHE_BYTES) {
      const oldest = must(this.#queue.shift(), 'cached block')
      this.#bytes -= must(oldest.slots[oldest.at], 'cached block').bytes.length
      oldest.slots[oldest.at] = null
    }
    slots[at] = block
    this.#queue.push({ slots, at })
    this.#bytes += block.bytes.length
  }
}

export class RunBlock {
  readonly bytes: Buffer
  readonly view: DataView
  readonly count: number
  /** The end of the last record. */
  readonly #table: number

  constructor(bytes: Buffer) {
    this.bytes = bytes
    this.view = dataViewOf(bytes)
    this.count = readU16(bytes, bytes.length - 2)
    this.#table = bytes.length - 2 * (this.count + 1)
  }

  keyStart(at: number): number {
    return readU16(this.bytes, this.#table + 2 * at) + 4
  }

  hashAt(at: number): number {
    const start = this.keyStart(at)
    return hashKeyBytes(this.bytes, start, start + readU32(this.bytes, start - 4))
  }
}

/** A position in a sorted run, which stays within [from, to). A null `to` is the end of the run. */
export class RunReader implements WrittenSource {
  readonly cursor: WrittenCursor
  readonly #segments: readonly RunSegment[]
  readonly #step: 1 | -1
  /** The bound at which it ends, unless the run ends before. */
  readonly #bound: ByteString | null
  #segmentAt: number
  #blockAt: number
  #block: RunBlock
  #at: number

  constructor(
    segments: readonly RunSegment[],
    rank: number,
    from: ByteString,
    to: ByteString | null,
    isReverse: boolean,
  ) {
    this.cursor = new WrittenCursor(this, rank)
    const { last } = segments.at(-1) as RunSegment
    const start = isReverse ? (to ?? `${last}\0`) : from
    this.#segments = segments
    this.#step = isReverse ? -1 : 1
    this.#bound = isReverse ? from : to !== null && to <= last ? to : null
    this.#segmentAt = Math.min(firstReaching(segments, start), segments.length - 1)
    const segment = segments[this.#segmentAt] as RunSegment
    this.#blockAt = segment.blockFor(start)
    this.#block = segment.block(this.#blockAt)
    this.#at = this.#lowerBound(start) - (isReverse ? 0 : 1)
  }

  advance(cursor: WrittenCursor): boolean {
    const step = this.#step
    this.#at += step
    if ((this.#at < 0 || this.#at >= this.#block.count) && !this.#nextBlock()) return false
    cursor.moveTo(this.#block, this.#block.keyStart(this.#at))
    return this.#bound === null || cursor.compareWith(this.#bound) < 0 === step > 0
  }

  #nextBlock(): boolean {
    const step = this.#step
    let segment = this.#segments[this.#segmentAt] as RunSegment
    this.#blockAt += step
    if (this.#blockAt < 0 || this.#blockAt >= segment.blockCount) {
      this.#segmentAt += step
      if (this.#segmentAt < 0 || this.#segmentAt >= this.#segments.length) return false
      segment = this.#segments[this.#segmentAt] as RunSegment
      this.#blockAt = step === 1 ? 0 : segment.blockCount - 1
    }
    this.#block = segment.block(this.#blockAt)
    this.#at = step === 1 ? 0 : this.#block.count - 1
    return true
  }

  /** The position of the block's first record whose key is not below `key`; its count if there is none. */
  #lowerBound(key: ByteString): number {
    const block = this.#block
    let low = 0
    for (let high = block.count; low < high;) {
      const middle = (low + high) >> 1
      this.cursor.moveTo(block, block.keyStart(middle))
      if (this.cursor.compareWith(key) < 0) low = middle + 1
      else high = middle
    }
    return low
  }
}

/** The position of the first item that does not end below `key`. The items must be disjoint and in order. */
export function firstReaching(items: readonly { readonly last: ByteString }[], key: ByteString): number {
  let low = 0
  for (let high = items.length; low < high;) {
    const middle = (low + high) >> 1
    if ((items[middle] as (typeof items)[number]).last < key) low = middle + 1
    else high = middle
  }
  return low
}

interface BlockIndex {
  /** For each block, a key that is above all of the earlier blocks, and above none of its own. */
  readonly bounds: ByteString[]
  readonly ends: number[]
  readonly checksums: number[]
}

/** It is immutable, apart from its caches. Its reads throw SqlFailure. */
export class RunSegment {
  readonly first: ByteString
  readonly last: ByteString
  /** The memory of its index and its filter. */
  heldBytes: number
  readonly #file: SegmentFile
  readonly #stored: SpilledBlock
  readonly #index: BlockIndex
  readonly #count: number
  readonly #cached: (RunBlock | null)[]
  #filter: Buffer | null = null
  #misses = 0

  constructor(file: SegmentFile, stored: SpilledBlock, index: BlockIndex, count: number, last: ByteString) {
    this.first = index.bounds[0] as ByteString
    this.last = last
    this.heldBytes = index.bounds.reduce(
      (sum, key) => sum + INDEX_ENTRY_BYTES + key.length,
      SEGMENT_BYTES + last.length,
    )
    this.#file = file
    this.#stored = stored
    this.#index = index
    this.#count = count
    this.#cached = index.ends.map(() => null)
  }

  get blockCount(): number {
    return this.#cached.length
  }

  /** The only block that can have the key. */
  blockFor(key: ByteString): number {
    const { bounds } = this.#index
    let low = 0
    for (let high = bounds.length - 1; low < high;) {
      const middle = (low + high + 1) >> 1
      if ((bounds[middle] as ByteString) <= key) low = middle
      else high = middle - 1
    }
    return low
  }

  block(at: number): RunBlock {
    const cached = this.#cached[at]
    if (cached) return cached
    const block = this.#read(at)
    this.#file.cache.add(this.#cached, at, block)
    return block
  }

  /** `hash` is hashKey() of the key, if the caller knows it. */
  get(key: ByteString, hash?: number): WrittenRecord | undefined {
    if (this.#filter !== null && !mayContain(this.#filter, hash ?? hashKey(key))) return undefined
    const { cursor } = new RunReader([this], 0, key, null, false)
    if (cursor.next() && cursor.compareWith(key) === 0) return cursor.record
    if (this.#filter === null && ++this.#misses >= MISSES_BEFORE_FILTER && this.#file.allowsFilters)
      this.#buildFilter()
    return undefined
  }

  #buildFilter(): void {
    const hashes = new Int32Array(this.#count)
    let next = 0
    for (const [number, cached] of this.#cached.entries()) {
      const block = cached ?? this.#read(number)
      for (let at = 0; at < block.count; at++) hashes[next++] = block.hashAt(at)
    }
    this.#filter = buildBloomFilter(hashes)
    this.heldBytes += this.#filter.length
  }

  #read(at: number): RunBlock {
    const { ends, checksums } = this.#index
    const bytes = this.#file.readBlocking(
      this.#stored,
      at === 0 ? 0 : (ends[at - 1] as number),
      ends[at] as number,
    )
    if (crc32(bytes) !== checksums[at]) throw new SqlFailure('TEMPORARY_FILE_FAILED', ['checksum mismatch'])
    return new RunBlock(bytes)
  }
}

/** Builds segments from records in ascending order of their keys. */
export class SegmentWriter {
  readonly #file: SegmentFile
  readonly #out = new RecordBatch()
  #blockStart = 0
  /** Those of the current block's records, within that block. */
  #starts: number[] = []
  #index: BlockIndex = { bounds: [], ends: [], checksums: [] }
  #count = 0
  #lastStart = 0

  constructor(file: SegmentFile) {
    this.#file = file
  }

  get isFull(): boolean {
    return this.#out.size >= segmentSizes.segmentBytes
  }

  add(record: WrittenCursor): void {
    const out = this.#out
    if (out.size - this.#blockStart >= segmentSizes.blockBytes) this.#endBlock()
    if (this.#starts.length === 0)
      this.#index.bounds.push(out.size === 0 ? record.key : separator(this.#lastKey, record.key))
    this.#starts.push(out.size - this.#blockStart)
    this.#lastStart = out.size
    this.#count++
    out.copy(record.view, record.keyStart - 4, record.end)
  }

  /** Writes the records so far, of which there must be some, and begins another segment. Throws SqlFailure. */
  *finish(): Pauses<RunSegment> {
    this.#endBlock()
    const stored = yield* this.#file.write(viewOf(this.#out.bytes, 0, this.#out.size))
    // Without a wait for the disk, nothing else would end the time slice.
    if (Buffer.isBuffer(stored)) yield 'again'
    const segment = new RunSegment(this.#file, stored, this.#index, this.#count, this.#lastKey)
    this.#index = { bounds: [], ends: [], checksums: [] }
    this.#out.clear()
    this.#blockStart = this.#count = 0
    return segment
  }

  get #lastKey(): ByteString {
    const { bytes } = this.#out
    const start = this.#lastStart + 4
    return byteStringAt(bytes, start, start + readU32(bytes, this.#lastStart))
  }

  #endBlock(): void {
    const starts = this.#starts
    const table = this.#out.reserve(2 * (starts.length + 1))
    const { bytes, size } = this.#out
    for (let at = 0; at < starts.length; at++) writeU16(bytes, table + 2 * at, starts[at] as number)
    writeU16(bytes, size - 2, starts.length)
    this.#index.ends.push(size)
    this.#index.checksums.push(crc32(viewOf(bytes, this.#blockStart, size)))
    this.#blockStart = size
    this.#starts = []
  }
}

/** The shortest key above `below` that is not above `key`. It is a copy, because a slice would keep all of `key`. */
function separator(below: ByteString, key: ByteString): ByteString {
  let shared = 0
  while (below.charCodeAt(shared) === key.charCodeAt(shared)) shared++
  return Buffer.from(key.slice(0, shared + 1), 'latin1').toString('latin1')
}
