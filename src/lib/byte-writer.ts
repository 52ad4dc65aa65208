/** ByteWriter: builds little-endian messages of unknown length from fixed-width integers and length-prefixed bytes. */
import {
  type ByteString,
  copyInto,
  copyRange,
  isShortAscii,
  viewOf,
  writeByteString,
  writeU32,
  writeU64,
  writeUtf8,
} from './bytes.ts'

const FIRST_SIZE = 256

/** Grows as it is written to; what is written is never read back. */
export class ByteWriter {
  #bytes: Buffer
  #size: number

  /** `memory` is used until it is too small. A caller that copies the result can pass the same buffer every time. */
  constructor(memory: Buffer = Buffer.allocUnsafe(FIRST_SIZE), size = 0) {
    this.#bytes = memory
    this.#size = size
  }

  /** It begins with the `size` bytes that are written. */
  get memory(): Buffer {
    return this.#bytes
  }

  get size(): number {
    return this.#size
  }

  u8(value: number): void {
    const at = this.#grow(1)
    this.#bytes[at] = value
  }

  u32(value: number): void {
    const at = this.#grow(4)
    writeU32(this.#bytes, at, value)
  }

  u64(value: number): void {
    const at = this.#grow(8)
    writeU64(this.#bytes, at, value)
  }

  /** Writes bytes prefixed with a u32 length. */
  bytes(value: Buffer): void {
    this.u32(value.length)
    this.raw(value)
  }

  /** Like bytes(), for the first `length` bytes of `value`. */
  firstBytes(value: Buffer, length: number): void {
    this.u32(length)
    const at = this.#grow(length)
    copyRange(this.#bytes, at, value, 0, length)
  }

  /** Writes UTF-8 text prefixed with a u32 length. */
  text(value: string): void {
    if (isShortAscii(value)) this.byteString(value)
    else {
      const length = Buffer.byteLength(value)
      this.u32(length)
      const at = this.#grow(length)
      writeUtf8(this.#bytes, at, value)
    }
  }

  /** Writes the bytes of a ByteString prefixed with a u32 length. */
  byteString(value: ByteString): void {
    this.u32(value.length)
    const at = this.#grow(value.length)
    writeByteString(this.#bytes, at, value)
  }

  /** Writes UTF-8 text of at most 255 bytes, prefixed with a u8 length. */
  shortText(value: string): void {
    const at = this.#grow(1 + 3 * value.length)
    const bytes = this.#bytes
    let length = 0
    // For short ASCII text, a loop is faster than the native call.
    for (; length < value.length && value.charCodeAt(length) < 0x80; length++)
      bytes[at + 1 + length] = value.charCodeAt(length)
    if (length < value.length) length = bytes.write(value, at + 1)
    bytes[at] = length
    this.#size = at + 1 + length
  }

  /** Writes a u32 count, then calls `write` for each item. */
  list<T>(items: readonly T[], write: (item: T) => void): void {
    this.u32(items.length)
    for (const item of items) write(item)
  }

  /** Writes bytes without a length prefix. */
  raw(value: Buffer): void {
    const at = this.#grow(value.length)
    copyInto(this.#bytes, at, value)
  }

  /** Everything written; the writer must not be used afterwards. */
  finish(): Buffer {
    return viewOf(this.#bytes, 0, this.#size)
  }

  /** Like finish(), but the result does not refer to the memory that the constructor was given. */
  copy(): Buffer {
    const bytes = Buffer.allocUnsafe(this.#size)
    copyRange(bytes, 0, this.#bytes, 0, this.#size)
    return bytes
  }

  /** Makes room for `size` bytes and returns where they go. */
  #grow(size: number): number {
    const at = this.#size
    this.#size += size
    if (this.#size > this.#bytes.length) {
      const grown = Buffer.allocUnsafe(Math.max(2 * this.#bytes.length, this.#size))
      this.#bytes.copy(grown, 0, 0, at)
      this.#bytes = grown
    }
    return at
  }
}
