/**
 * SSTable block: the unit of reading and caching. It holds about BLOCK_BYTES, or a single larger record.
 *
 *    0  -      records in key order: key length, key, version, value length + 1 (0 = tombstone), value;
 *              lengths and version are varints
 *    -  4 * n  offset of each record, for binary search
 *    -  4      n
 *    -  4      CRC-32 of the preceding bytes; the index repeats it, so a misplaced block is detected
 */
import { assert } from '../../lib/assert.ts'
import { compareRanges } from '../../lib/byte-ranges.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { byteStringAt, readU32, viewOf } from '../../lib/bytes.ts'
import { crc32 } from '../../lib/crc32.ts'
import { type RowSpan, SPAN_ROWS } from '../../lib/row-span.ts'
import { hashKeyBytes } from './hash.ts'
import { compareBytes, type SortedKeys, searchKeys } from './key-search.ts'
import type { RecordView } from './record-view.ts'
import type { RowView } from './row-view.ts'
import { VarintWriter } from './varint.ts'

/** A block ends when it reaches this size. Readers use the index, because SSTables may have other sizes. */
export const BLOCK_BYTES = 4 * 1024
/** A longer value gets a block of its own. */
export const LARGE_BYTES = 2 * BLOCK_BYTES
const TRAILER_SIZE = 8
const CACHE_LINE = 64
/** A scan often needs only the start of a record of this size. If it reads on, the CPU prefetches the rest. */
const WIDE_RECORD_BYTES = 512

export class BlockBuilder {
  readonly #writer = new VarintWriter(2 * BLOCK_BYTES)
  readonly #offsets: number[] = []
  #lastStart = 0
  #lastEnd = 0

  get count(): number {
    return this.#offsets.length
  }

  /** Size of the finished block. */
  get size(): number {
    return this.#writer.size + 4 * this.#offsets.length + TRAILER_SIZE
  }

  /** The block must not be empty. */
  get lastKey(): ByteString {
    return byteStringAt(this.#writer.view(), this.#lastStart, this.#lastEnd)
  }

  /** Keys must be added in ascending order. */
  add({ view, keyStart, keyEnd, version, valueStart, valueLength }: RecordView): void {
    const writer = this.#writer
    assert(
      this.count === 0 ||
        compareRanges(writer.words, this.#lastStart, this.#lastEnd, view, keyStart, keyEnd) < 0,
      'SSTable keys must be in ascending order',
    )
    this.#offsets.push(writer.size)
    writer.varint(keyEnd - keyStart)
    this.#lastStart = writer.size
    writer.copy(view, keyStart, keyEnd)
    this.#lastEnd = writer.size
    writer.varint(version)
    writer.varint(valueLength + 1)
    if (valueLength > 0) writer.copy(view, valueStart, valueStart + valueLength)
  }

  /** The finished block and its CRC; valid until the next add(). Leaves the builder empty. */
  finish(): { bytes: Buffer; crc: number } {
    const writer = this.#writer
    for (const offset of this.#offsets) writer.u32(offset)
    writer.u32(this.#offsets.length)
    const crc = crc32(writer.view())
    writer.u32(crc)
    const bytes = writer.view()
    writer.clear()
    this.#offsets.length = 0
    return { bytes, crc }
  }
}

/** The checksum of a block read from a file, or null if it does not match the block's trailer. */
export function blockChecksum(bytes: Buffer): number | null {
  if (bytes.length < TRAILER_SIZE) return null
  const crc = crc32(viewOf(bytes, 0, bytes.length - 4))
  return crc === readU32(bytes, bytes.length - 4) ? crc : null
}

/** A verified block. A position is the index of a record: 0 <= position < count. */
export class SSTableBlock implements SortedKeys {
  readonly bytes: Buffer
  readonly count: number
  readonly #offsets: number
  /** Where the last varint() ended. */
  #at = 0

  constructor(bytes: Buffer) {
    this.bytes = bytes
    this.count = readU32(bytes, bytes.length - TRAILER_SIZE)
    this.#offsets = bytes.length - TRAILER_SIZE - 4 * this.count
    assert(
      this.count > 0 && this.#offsets > 0,
      () => `Block of ${bytes.length} bytes has ${this.count} records`,
    )
  }

  key(position: number): ByteString {
    const length = this.#varint(this.#offset(position))
    return this.bytes.toString('latin1', this.#at, this.#at + length)
  }

  version(position: number): number {
    return this.#varint(this.#afterKey(position))
  }

  keyHash(position: number): number {
    const length = this.#varint(this.#offset(position))
    return hashKeyBytes(this.bytes, this.#at, this.#at + length)
  }

  /** Counts the tombstones. */
  deletions(): number {
    let count = 0
    for (let position = 0; position < this.count; position++) {
      this.#varint(this.#afterKey(position))
      if (this.bytes[this.#at] === 0) count++
    }
    return count
  }

  get crc(): number {
    return readU32(this.bytes, this.bytes.length - 4)
  }

  /** A view of the value, or null for a tombstone. */
  value(position: number): Buffer | null {
    this.#varint(this.#afterKey(position))
    const size = this.#varint(this.#at)
    return size === 0 ? null : viewOf(this.bytes, this.#at, this.#at + size - 1)
  }

  point(position: number, record: RecordView): void {
    record.use(this.bytes)
    const keyLength = this.#varint(this.#offset(position))
    record.keyStart = this.#at
    record.keyEnd = this.#at + keyLength
    record.version = this.#varint(record.keyEnd)
    record.valueLength = this.#varint(this.#at) - 1
    record.valueStart = this.#at
  }

  /** Points `view` at the record. Returns false if it is a tombstone. */
  view(position: number, view: RowView): boolean {
    const { bytes } = this
    const keySize = this.#varint(this.#offset(position))
    const keyStart = this.#at
    let at = keyStart + keySize
    // Skips the version.
    while ((bytes[at++] as number) >= 128);
    const size = this.#varint(at)
    view.point(bytes, keyStart, keyStart + keySize, this.#at, this.#at + size - 1)
    return size !== 0
  }

  /**
   * Reads a byte of each cache line, or of the first two of each wide record. The CPU overlaps these memory accesses,
   * which it cannot do while it parses.
   */
  touch(): void {
    const { bytes, count } = this
    let bits = 0
    if (bytes.length > count * WIDE_RECORD_BYTES) {
      for (let position = 0; position < count; position++) {
        const at = this.#offset(position)
        bits |= (bytes[at] as number) | (bytes[at + CACHE_LINE] ?? 0)
      }
    } else {
      for (let at = 0; at < bytes.length; at += CACHE_LINE) bits |= bytes[at] as number
    }
    // Reads whose result is unused would be optimized away.
    this.#at = bits
  }

  /** Like touch(), for the offsets, which a search needs first. */
  touchOffsets(): void {
    this.#at = this.bytes[this.#offsets + 2 * this.count] as number
  }

  /** Like touch(), for the keys that the first three steps of a search can compare. */
  touchPivots(): void {
    let bits = 0
    for (let eighth = 1; eighth < 8; eighth++)
      bits |= this.bytes[this.#offset((eighth * this.count) >> 3)] as number
    this.#at = bits
  }

  /** Fills `span` with the first rows in [from, to). It stops at a tombstone. */
  fill(span: RowSpan, from: number, to: number): void {
    const { bytes } = this
    const { keyStarts, keyEnds, starts, ends } = span
    const most = Math.min(to - from, SPAN_ROWS) | 0
    let count = 0
    // Records are stored back to back.
    const first = this.#offset(from) | 0
    let at = first
    for (; count < most; count++) {
      let size = bytes[at++] as number
      if (size >= 128) {
        size = this.#longVarint(at - 1) | 0
        at = this.#at | 0
      }
      keyStarts[count] = at
      at = (at + size) | 0
      keyEnds[count] = at
      while ((bytes[at++] as number) >= 128);
      size = bytes[at++] as number
      if (size >= 128) {
        size = this.#longVarint(at - 1) | 0
        at = this.#at | 0
      }
      if (size === 0) break
      starts[count] = at
      at = (at + size - 1) | 0
      ends[count] = at
    }
    span.bytes = bytes
    span.count = count
    span.size = at - first
  }

  /** First position whose key is >= `key`; `count` when there is none. */
  seek(key: ByteString): number {
    const position = this.find(key)
    return position >= 0 ? position : ~position
  }

  /** Position of `key`; when it is absent, ~(position of the first key above it), which is negative. */
  find(key: ByteString): number {
    return searchKeys(this, 0, this.count, key)
  }

  compareKey(position: number, key: ByteString, shared: number): number {
    const length = this.#varint(this.#offset(position))
    return compareBytes(this.bytes, this.#at, this.#at + length, key, shared)
  }

  #offset(position: number): number {
    return readU32(this.bytes, this.#offsets + 4 * position)
  }

  #afterKey(position: number): number {
    const length = this.#varint(this.#offset(position))
    return this.#at + length
  }

  #varint(offset: number): number {
    const first = this.bytes[offset] as number
    if (first >= 128) return this.#longVarint(offset)
    this.#at = offset + 1
    return first
  }

  #longVarint(offset: number): number {
    const { bytes } = this
    let at = offset
    let byte = bytes[at++] as number
    let value = byte & 0x7f
    for (let scale = 128; byte >= 128; scale *= 128) {
      byte = bytes[at++] as number
      value += (byte & 0x7f) * scale
    }
    this.#at = at
    return value
  }
}
