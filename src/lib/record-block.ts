/**
 * Record blocks: short sorted lists of keys, each with a value or a deletion mark. Layers consist of them (L5), so this
 * is a stored format. Numbers are little-endian.
 *
 *   for each record: key length u32 | key | value length + 1 u32, or 0 for a deletion | value
 */

import { assert } from './assert.ts'
import { type ByteString, byteStringAt, readU32 } from './bytes.ts'

/** A cursor over the records of a block, which allocates nothing for each. It begins before the first. */
export class RecordBlockCursor {
  readonly bytes: Buffer
  keyStart = 0
  keyEnd = 0
  /** The value. `start` is -1 for a deletion. */
  start = 0
  end = 0

  constructor(bytes: Buffer) {
    this.bytes = bytes
  }

  get key(): ByteString {
    return byteStringAt(this.bytes, this.keyStart, this.keyEnd)
  }

  /** A view of the block, or null for a deletion. */
  get value(): Buffer | null {
    return this.start < 0 ? null : this.bytes.subarray(this.start, this.end)
  }

  next(): boolean {
    const { bytes, end } = this
    if (end === bytes.length) return false
    this.keyStart = end + 4
    this.keyEnd = this.keyStart + readU32(bytes, end)
    const length = readU32(bytes, this.keyEnd) - 1
    this.start = length < 0 ? -1 : this.keyEnd + 4
    this.end = this.keyEnd + 4 + Math.max(length, 0)
    assert(this.end <= bytes.length, 'Invalid record block')
    return true
  }
}
