/**
 * Record batch: records in one buffer, in the layout of record-block.ts, and the offset of each. Bulk work writes,
 * sorts and copies records in this form, so that it needs no string, Buffer or object for each.
 *
 * A record is written in pieces: begin(), the bytes of the key, and then either endDeletion(), or endKey(), the bytes
 * of the value and endValue().
 */

import { compareRanges, copyBytes, dataViewOf } from './byte-ranges.ts'
import { type ByteString, byteStringAt, copyRange, viewOf, writeByteString, writeUtf8 } from './bytes.ts'
import type { LongWork } from './long-work.ts'
import { sortKeysInSteps } from './record-sort.ts'

const FIRST_BYTES = 1_024
/** Up to this length, a loop writes ASCII text faster than native code does. */
const LOOP_CHARACTERS = 48

/** Reads whose result is not stored would be optimized away. */
const touched = new Int32Array(1)

export class RecordBatch {
  /** The records are its first `size` bytes, in the order of their writing. It is replaced as the batch grows. */
  bytes: Buffer
  view: DataView
  size = 0
  /** The number of complete records. */
  count = 0
  #offsets = new Int32Array(16)
  /** Where the current record, and its value, begin. */
  #recordStart = 0
  #valueStart = 0

  constructor(capacity = FIRST_BYTES) {
    this.bytes = Buffer.allocUnsafe(capacity)
    this.view = dataViewOf(this.bytes)
  }

  /** The memory that it holds. */
  get heldBytes(): number {
    return this.bytes.length + this.#offsets.byteLength
  }

  /** A view of the records in the order of their writing, which is a record block if their keys ascend. */
  get written(): Buffer {
    return viewOf(this.bytes, 0, this.size)
  }

  /** Keeps the memory, so views of the records become invalid. */
  clear(): void {
    this.size = this.count = this.#recordStart = 0
  }

  begin(): void {
    this.#recordStart = this.reserve(4)
  }

  /** Forgets the record that has been begun. */
  cancel(): void {
    this.size = this.#recordStart
  }

  endKey(): void {
    const at = this.reserve(4)
    this.view.setInt32(this.#recordStart, at - this.#recordStart - 4, true)
    this.#valueStart = at + 4
  }

  endValue(): void {
    this.view.setInt32(this.#valueStart - 4, this.size - this.#valueStart + 1, true)
    this.#enter(this.#recordStart)
  }

  endDeletion(): void {
    this.endKey()
    this.view.setInt32(this.#valueStart - 4, 0, true)
    this.#enter(this.#recordStart)
  }

  /** Appends the bytes [start, end) of `from` to the value that endValue() has just ended. */
  extendValue(from: DataView, start: number, end: number): void {
    this.copy(from, start, end)
    this.count--
    this.#recordStart = this.#offsets[this.count] as number
    this.endValue()
  }

  /** Adds a whole record. A null value is a deletion. */
  add(key: ByteString, value: Buffer | null): void {
    this.begin()
    this.byteString(key)
    if (value === null) {
      this.endDeletion()
      return
    }
    this.endKey()
    this.raw(value, 0, value.length)
    this.endValue()
  }

  /** Adds the record at position `at` of another batch. */
  addFrom(other: RecordBatch, at: number): void {
    this.addEncoded(other.view, other.keyStart(at) - 4, other.valueEnd(at))
  }

  /** Adds the whole record that is the bytes [start, end) of `from`. */
  addEncoded(from: DataView, start: number, end: number): void {
    const offset = this.size
    this.copy(from, start, end)
    this.#enter(offset)
  }

  /** Appends `length` bytes for the caller to fill, and returns their offset. It may replace `bytes` and `view`. */
  reserve(length: number): number {
    const at = this.size
    if (at + length > this.bytes.length) this.#grow(at + length)
    this.size = at + length
    return at
  }

  u8(value: number): void {
    const at = this.reserve(1)
    this.bytes[at] = value
  }

  /** Writes the low 32 bits of an integer. */
  bigEndian32(value: number): void {
    const at = this.reserve(4)
    this.view.setInt32(at, value)
  }

  byteString(text: ByteString): void {
    const at = this.reserve(text.length)
    writeByteString(this.bytes, at, text)
  }

  /** Writes UTF-8. */
  text(text: string): void {
    const { length } = text
    const at = this.reserve(length)
    if (length <= LOOP_CHARACTERS) {
      const { bytes } = this
      let bits = 0
      for (let i = 0; i < length; i++) bits |= bytes[at + i] = text.charCodeAt(i)
      if (bits < 0x80) return
    }
    // A code unit takes at most three bytes.
    this.reserve(2 * length)
    this.size = at + writeUtf8(this.bytes, at, text)
  }

  /** Writes the bytes [start, end) of `from`. */
  copy(from: DataView, start: number, end: number): void {
    const at = this.reserve(end - start)
    copyBytes(this.view, at, from, start, end)
  }

  /** Like copy(), which is faster, for a caller that has no DataView. */
  raw(from: Buffer, start: number, end: number): void {
    const at = this.reserve(end - start)
    copyRange(this.bytes, at, from, start, end)
  }

  /** Orders the positions of the records by their keys, and keeps the order of equal ones. No bytes move. */
  sort(): LongWork<void> {
    return sortKeysInSteps(this.view, this.#offsets.subarray(0, this.count))
  }

  /**
   * Reads a byte of each record from position `from` up to `to`. Sorted records are scattered, and the processor
   * overlaps these cache misses, which it cannot do while it copies the records.
   */
  touch(from: number, to: number): void {
    let bits = 0
    for (let at = from; at < Math.min(to, this.count); at++)
      bits |= this.bytes[this.#offsets[at] as number] as number
    touched[0] = bits
  }

  /** This and the following methods take the position of a record, which is below `count`. */
  keyStart(at: number): number {
    return (this.#offsets[at] as number) + 4
  }

  keyEnd(at: number): number {
    const offset = this.#offsets[at] as number
    return offset + 4 + this.view.getInt32(offset, true)
  }

  isDeletion(at: number): boolean {
    return this.view.getInt32(this.keyEnd(at), true) === 0
  }

  valueStart(at: number): number {
    return this.keyEnd(at) + 4
  }

  valueEnd(at: number): number {
    const keyEnd = this.keyEnd(at)
    return keyEnd + 4 + Math.max(this.view.getInt32(keyEnd, true) - 1, 0)
  }

  key(at: number): ByteString {
    return byteStringAt(this.bytes, this.keyStart(at), this.keyEnd(at))
  }

  /** A view of the batch, or null for a deletion. */
  value(at: number): Buffer | null {
    return this.isDeletion(at) ? null : viewOf(this.bytes, this.valueStart(at), this.valueEnd(at))
  }

  /** Compares the keys of two records. The result is negative, 0 or positive. */
  compare(a: number, b: number): number {
    const { view } = this
    return compareRanges(view, this.keyStart(a), this.keyEnd(a), view, this.keyStart(b), this.keyEnd(b))
  }

  #enter(offset: number): void {
    if (this.count === this.#offsets.length) {
      const grown = new Int32Array(2 * this.count)
      grown.set(this.#offsets)
      this.#offsets = grown
    }
    this.#offsets[this.count++] = offset
    this.#recordStart = this.size
  }

  #grow(size: number): void {
    const grown = Buffer.allocUnsafe(Math.max(2 * this.bytes.length, size))
    this.bytes.copy(grown, 0, 0, this.size)
    this.bytes = grown
    this.view = dataViewOf(grown)
  }
}

/** A scratch batch that has grown beyond this size is not kept. */
const SCRATCH_BYTES = 64 * 1024
/** Null while it is in use, and after a writer has thrown. */
let scratch: RecordBatch | null = null

/** The bytes that `write` appends to a batch, as a string. Thus one encoder serves both batches and strings. */
export function writtenBytes<A, B>(write: (out: RecordBatch, a: A, b: B) => void, a: A, b: B): ByteString {
  const out = scratch ?? new RecordBatch()
  scratch = null
  out.clear()
  write(out, a, b)
  if (out.bytes.length <= SCRATCH_BYTES) scratch = out
  // Most keys are one integer, for which the native call would cost more than the rest.
  return out.size === 8 ? eightBytesOf(out.view) : byteStringAt(out.bytes, 0, out.size)
}

function eightBytesOf(view: DataView): ByteString {
  const byte = (at: number): number => view.getUint8(at)
  return String.fromCharCode(byte(0), byte(1), byte(2), byte(3), byte(4), byte(5), byte(6), byte(7))
}
