/** Varints (unsigned LEB128, up to 2^53 - 1), and a byte writer and reader for the store's codecs. */
import { assert } from '../../lib/assert.ts'
import { copyBytes, dataViewOf } from '../../lib/byte-ranges.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { readU32, readU64, writeU32, writeU64 } from '../../lib/bytes.ts'
import { writeVarint } from '../../lib/varint.ts'
import { writeKey, writeValue } from './arena.ts'

/** The most bytes that one integer takes. */
const VARINT_MAX_SIZE = 8

/** A growable output buffer. */
export class VarintWriter {
  #buffer: Buffer
  #words: DataView
  #size = 0

  constructor(capacity = 256) {
    this.#buffer = Buffer.allocUnsafe(capacity)
    this.#words = dataViewOf(this.#buffer)
  }

  /** It begins with the `size` bytes that are written, and is valid until the next write. */
  get words(): DataView {
    return this.#words
  }

  get size(): number {
    return this.#size
  }

  u32(value: number): void {
    this.#room(4)
    writeU32(this.#buffer, this.#size, value)
    this.#size += 4
  }

  u64(value: number): void {
    this.#room(8)
    writeU64(this.#buffer, this.#size, value)
    this.#size += 8
  }

  varint(value: number): void {
    this.#room(VARINT_MAX_SIZE)
    this.#size = writeVarint(this.#buffer, this.#size, value)
  }

  /** The bytes of `text` without its length. */
  text(text: ByteString): void {
    this.#room(text.length)
    writeKey(this.#buffer, this.#size, text)
    this.#size += text.length
  }

  bytes(bytes: Uint8Array): void {
    this.#room(bytes.length)
    writeValue(this.#buffer, this.#size, bytes)
    this.#size += bytes.length
  }

  /** The bytes [start, end) of `from`. */
  copy(from: DataView, start: number, end: number): void {
    this.#room(end - start)
    copyBytes(this.#words, this.#size, from, start, end)
    this.#size += end - start
  }

  /** Length, then bytes. */
  sizedText(text: ByteString): void {
    this.varint(text.length)
    this.text(text)
  }

  /** What was written so far; valid until the next write or clear(). */
  view(): Buffer {
    return this.#buffer.subarray(0, this.#size)
  }

  clear(): void {
    this.#size = 0
  }

  #room(size: number): void {
    if (this.#size + size <= this.#buffer.length) return
    const grown = Buffer.allocUnsafe(Math.max(this.#buffer.length * 2, this.#size + size))
    grown.set(this.view())
    this.#buffer = grown
    this.#words = dataViewOf(grown)
  }
}

/** Reads what ByteWriter wrote; throws a RangeError when the bytes end early. */
export class VarintReader {
  readonly #bytes: Buffer
  #at: number
  readonly #end: number

  constructor(bytes: Buffer, start = 0, end = bytes.length) {
    this.#bytes = bytes
    this.#at = start
    this.#end = end
  }

  get at(): number {
    return this.#at
  }

  get left(): number {
    return this.#end - this.#at
  }

  u32(): number {
    return readU32(this.#bytes, this.#take(4))
  }

  u64(): number {
    return readU64(this.#bytes, this.#take(8))
  }

  varint(): number {
    let value = 0
    let scale = 1
    for (let i = 0; i < VARINT_MAX_SIZE; i++) {
      const byte = this.#bytes[this.#take(1)] as number
      value += (byte & 0x7f) * scale
      if (byte < 128) break
      scale *= 128
    }
    assert(value <= Number.MAX_SAFE_INTEGER, 'Integer is above 2^53 - 1')
    return value
  }

  text(length: number): ByteString {
    const start = this.#take(length)
    return this.#bytes.toString('latin1', start, start + length)
  }

  sizedText(): ByteString {
    return this.text(this.varint())
  }

  bytes(length: number): Buffer {
    const start = this.#take(length)
    return this.#bytes.subarray(start, start + length)
  }

  #take(size: number): number {
    const start = this.#at
    if (size > this.#end - start)
      throw new RangeError(`Buffer ends at ${this.#end}, expected at least ${start + size}`)
    this.#at = start + size
    return start
  }
}
