/**
 * Run segments (L1): the pieces in which sorted records of a write set go to its temporary file. A segment is one
 * write, and consists of blocks, which are read one at a time and searched in place. Only the process that wrote them
 * reads them, so the format may change freely.
 *
 *   block    records | the start of each record u16 | their number u16
 *   record   key length u32 | key | flags u8 | the numbers that the flags announce, each f64 | bytes
 */

import { entryRecord, type WrittenRecord } from '../../../engine/write-plans/write-set.ts'
import { must } from '../../../lib/assert.ts'
import {
  type ByteString,
  byteStringAt,
  copyInto,
  copyRange,
  readU16,
  readU32,
  viewOf,
  writeByteString,
  writeU16,
  writeU32,
} from '../../../lib/bytes.ts'
import { crc32 } from '../../../lib/crc32.ts'
import { SqlFailure } from '../../../sql/errors/failure.ts'
import type { SpilledBlock } from '../../../sql/executor/spill/spill-space.ts'
import type { Pauses } from '../../../sql/expression/pauses.ts'
import { buildBloomFilter, mayContain } from '../../../storage/lsm/bloom-filter.ts'
import { hashKey, hashKeyBytes } from '../../../storage/lsm/hash.ts'

/** Tests lower these. A block or a segment ends with the record that fills it. */
export const segmentSizes = { blockBytes: 8 * 1024, segmentBytes: 240 * 1024 }

const FLAGS = { deleted: 1, row: 2, tokens: 4 } as const
/** The size of each group of three numbers. */
const NUMBERS_BYTES = 24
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
  readonly count: number
  /** The end of the last record. */
  readonly #table: number

  constructor(bytes: Buffer) {
    this.bytes = bytes
    this.count = readU16(bytes, bytes.length - 2)
    this.#table = bytes.length - 2 * (this.count + 1)
  }

  /** With `count`, it returns the end of the last record. */
  startOf(at: number): number {
    return at === this.count ? this.#table : readU16(this.bytes, this.#table + 2 * at)
  }

  keyAt(at: number): ByteString {
    const start = this.startOf(at)
    return byteStringAt(this.bytes, start + 4, start + 4 + readU32(this.bytes, start))
  }

  hashAt(at: number): number {
    const start = this.startOf(at)
    return hashKeyBytes(this.bytes, start + 4, start + 4 + readU32(this.bytes, start))
  }

  /** Its bytes are a view of the block. */
  recordAt(at: number): WrittenRecord {
    const { bytes: block } = this
    const start = this.startOf(at)
    const numbers = start + 5 + readU32(block, start)
    const flags = block[numbers - 1] as number
    const groups = flags & FLAGS.tokens ? 2 : flags & FLAGS.row ? 1 : 0
    const [from, to] = [numbers + groups * NUMBERS_BYTES, this.startOf(at + 1)]
    const bytes = flags & FLAGS.deleted ? null : from === to ? NO_BYTES : viewOf(block, from, to)
    if (groups === 0) return entryRecord(bytes)
    const record = {
      bytes,
      replacedSeq: block.readDoubleLE(numbers),
      replacedBytes: block.readDoubleLE(numbers + 8),
      commitShare: block.readDoubleLE(numbers + 16),
    }
    if (groups === 1) return record
    const [removed = 0, added = 0, kept = 0] = [24, 32, 40].map((offset) =>
      block.readDoubleLE(numbers + offset),
    )
    return { ...record, tokens: { removed, added, kept } }
  }

  /** The position of the first record whose key is not below `key`; `count` if there is none. */
  lowerBound(key: ByteString): number {
    let low = 0
    for (let high = this.count; low < high;) {
      const middle = (low + high) >> 1
      if (this.compareAt(middle, key) < 0) low = middle + 1
      else high = middle
    }
    return low
  }

  compareAt(at: number, key: ByteString): number {
    const { bytes } = this
    const start = this.startOf(at)
    const length = readU32(bytes, start)
    for (let i = 0, shared = Math.min(length, key.length); i < shared; i++) {
      const difference = (bytes[start + 4 + i] as number) - key.charCodeAt(i)
      if (difference !== 0) return difference
    }
    return length - key.length
  }
}

const NO_BYTES = Buffer.alloc(0)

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
    const block = this.block(this.blockFor(key))
    const at = block.lowerBound(key)
    if (at < block.count && block.compareAt(at, key) === 0) return block.recordAt(at)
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
  #bytes: Buffer = Buffer.allocUnsafe(1_024)
  #size = 0
  #blockStart = 0
  /** Those of the current block's records, within that block. */
  #starts: number[] = []
  #index: BlockIndex = { bounds: [], ends: [], checksums: [] }
  #count = 0
  #last: ByteString = ''

  constructor(file: SegmentFile) {
    this.#file = file
  }

  get isEmpty(): boolean {
    return this.#size === 0
  }

  get isFull(): boolean {
    return this.#size >= segmentSizes.segmentBytes
  }

  add(key: ByteString, record: WrittenRecord): void {
    const { bytes: value, replacedSeq, replacedBytes, commitShare, tokens } = record
    const isRow = replacedSeq > 0 || commitShare !== undefined || replacedBytes !== undefined
    const groups = tokens ? 2 : isRow ? 1 : 0
    const start = this.#begin(key, 5 + key.length + groups * NUMBERS_BYTES + (value?.length ?? 0))
    const bytes = this.#bytes
    const numbers = start + 5 + key.length
    writeU32(bytes, start, key.length)
    writeByteString(bytes, start + 4, key)
    bytes[numbers - 1] = (value ? 0 : FLAGS.deleted) | (isRow ? FLAGS.row : 0) | (tokens ? FLAGS.tokens : 0)
    if (groups > 0) this.#writeNumbers(numbers, replacedSeq, replacedBytes, commitShare)
    if (tokens) this.#writeNumbers(numbers + NUMBERS_BYTES, tokens.removed, tokens.added, tokens.kept)
    if (value?.length) copyInto(bytes, numbers + groups * NUMBERS_BYTES, value)
  }

  /** Adds a record of another segment, without decoding it. */
  copy(key: ByteString, block: RunBlock, at: number): void {
    const [start, end] = [block.startOf(at), block.startOf(at + 1)]
    const to = this.#begin(key, end - start)
    copyRange(this.#bytes, to, block.bytes, start, end)
  }

  /** Writes the records so far, of which there must be some, and begins another segment. Throws SqlFailure. */
  *finish(): Pauses<RunSegment> {
    this.#endBlock()
    const stored = yield* this.#file.write(viewOf(this.#bytes, 0, this.#size))
    // Without a wait for the disk, nothing else would end the time slice.
    if (Buffer.isBuffer(stored)) yield 'again'
    const segment = new RunSegment(this.#file, stored, this.#index, this.#count, this.#last)
    this.#index = { bounds: [], ends: [], checksums: [] }
    this.#size = this.#blockStart = this.#count = 0
    return segment
  }

  #writeNumbers(at: number, first: number, second = 0, third = 0): void {
    this.#bytes.writeDoubleLE(first, at)
    this.#bytes.writeDoubleLE(second, at + 8)
    this.#bytes.writeDoubleLE(third, at + 16)
  }

  /** Returns where the record goes. */
  #begin(key: ByteString, size: number): number {
    if (this.#size - this.#blockStart >= segmentSizes.blockBytes) this.#endBlock()
    if (this.#starts.length === 0) this.#index.bounds.push(this.isEmpty ? key : separator(this.#last, key))
    this.#starts.push(this.#size - this.#blockStart)
    this.#last = key
    this.#count++
    return this.#reserve(size)
  }

  #endBlock(): void {
    const starts = this.#starts
    const table = this.#reserve(2 * (starts.length + 1))
    for (let at = 0; at < starts.length; at++) writeU16(this.#bytes, table + 2 * at, starts[at] as number)
    writeU16(this.#bytes, this.#size - 2, starts.length)
    this.#index.ends.push(this.#size)
    this.#index.checksums.push(crc32(viewOf(this.#bytes, this.#blockStart, this.#size)))
    this.#blockStart = this.#size
    this.#starts = []
  }

  #reserve(size: number): number {
    const at = this.#size
    this.#size += size
    if (this.#size > this.#bytes.length) {
      const grown = Buffer.allocUnsafe(Math.max(4 * this.#bytes.length, this.#size))
      copyRange(grown, 0, this.#bytes, 0, at)
      this.#bytes = grown
    }
    return at
  }
}

/** The shortest key above `below` that is not above `key`. It is a copy, because a slice would keep all of `key`. */
function separator(below: ByteString, key: ByteString): ByteString {
  let shared = 0
  while (below.charCodeAt(shared) === key.charCodeAt(shared)) shared++
  return Buffer.from(key.slice(0, shared + 1), 'latin1').toString('latin1')
}
