/** ByteReader: decodes what ByteWriter encodes, and asserts that no bytes are missing or left over. */
import { AssertionError, assert } from './assert.ts'
import { type ByteString, byteStringAt, readU32, readU64, textAt, viewOf } from './bytes.ts'

/** Up to this length, a loop decodes ASCII faster than the native call. */
const LOOP_LENGTH = 8

/** A forward-only cursor over a buffer. The buffers that it returns are views. */
export class ByteReader {
  readonly #bytes: Buffer
  readonly #end: number
  #at: number

  constructor(bytes: Buffer, start = 0, end = bytes.length) {
    this.#bytes = bytes
    this.#at = start
    this.#end = end
  }

  /** That of the next byte, in the buffer that it reads. */
  get offset(): number {
    return this.#at
  }

  get isAtEnd(): boolean {
    return this.#at === this.#end
  }

  u8(): number {
    return this.#bytes[this.#take(1)] as number
  }

  u32(): number {
    return readU32(this.#bytes, this.#take(4))
  }

  u64(): number {
    return readU64(this.#bytes, this.#take(8))
  }

  /** Reads bytes prefixed with a u32 length. */
  bytes(): Buffer {
    return this.raw(this.u32())
  }

  /** Reads UTF-8 text prefixed with a u32 length. */
  text(): string {
    return this.#string(this.u32(), 'utf8')
  }

  /** Reads bytes prefixed with a u32 length, as a ByteString. */
  byteString(): ByteString {
    return this.#string(this.u32(), 'latin1')
  }

  /** Reads UTF-8 text prefixed with a u8 length. */
  shortText(): string {
    return this.#string(this.u8(), 'utf8')
  }

  /** Reads a u32 count, then calls `read` for each item. */
  list<T>(read: () => T): T[] {
    const items: T[] = []
    for (let left = this.u32(); left > 0; left--) items.push(read())
    return items
  }

  /** The next `size` bytes. */
  raw(size: number): Buffer {
    const at = this.#take(size)
    return viewOf(this.#bytes, at, at + size)
  }

  /** All bytes that have not been read. */
  rest(): Buffer {
    return this.raw(this.#end - this.#at)
  }

  /** Asserts that everything was read. */
  end(): void {
    assert(this.#at === this.#end, () => `Message has ${this.#end - this.#at} trailing bytes`)
  }

  #string(size: number, encoding: 'utf8' | 'latin1'): string {
    const at = this.#take(size)
    const bytes = this.#bytes
    if (size <= LOOP_LENGTH) {
      let text = ''
      for (let i = at; i < at + size && (bytes[i] as number) < 0x80; i++)
        text += String.fromCharCode(bytes[i] as number)
      if (text.length === size) return text
    }
    return encoding === 'latin1' ? byteStringAt(bytes, at, at + size) : textAt(bytes, at, at + size)
  }

  #take(size: number): number {
    const at = this.#at
    // A function for the message would be allocated at every read.
    if (at + size > this.#end) throw new AssertionError(`Message is truncated at ${this.#end} bytes`)
    this.#at = at + size
    return at
  }
}
