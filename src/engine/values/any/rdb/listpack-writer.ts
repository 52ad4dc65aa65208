/** Encoder for listpacks, Redis' compact encoding of small collections. The decoder is in listpack.ts. */
import { assert } from '../../../../lib/assert.ts'
import { sizeOfLength } from '../../../keyspace/collections/listpack-size.ts'

const HEAD_SIZE = 6
const END = 0xff
/** The element count in the header saturates at this value. */
const COUNT_MAX = 0xffff

export class ListpackWriter {
  readonly #parts: Buffer[] = []
  #size = HEAD_SIZE + 1
  #count = 0

  /** The encoded size so far, in bytes. */
  get size(): number {
    return this.#size
  }

  /** Appends a signed 64-bit integer. */
  integer(value: number | bigint): void {
    const number = BigInt(value)
    if (number >= 0n && number < 128n) return this.#add(Buffer.of(Number(number)))
    const out = Buffer.allocUnsafe(9)
    out[0] = 0xf4
    out.writeBigInt64LE(number, 1)
    this.#add(out)
  }

  text(text: Buffer): void {
    const { length } = text
    if (length < 64) return this.#add(Buffer.of(0x80 | length), text)
    if (length < 4_096) return this.#add(Buffer.of(0xe0 | (length >>> 8), length & 0xff), text)
    const head = Buffer.allocUnsafe(5)
    head[0] = 0xf0
    head.writeUInt32LE(length, 1)
    return this.#add(head, text)
  }

  /** u32 bytes, u16 elements, the elements, 0xff. */
  finish(): Buffer {
    const head = Buffer.allocUnsafe(HEAD_SIZE)
    head.writeUInt32LE(this.#size, 0)
    head.writeUInt16LE(Math.min(this.#count, COUNT_MAX), 4)
    const out = Buffer.concat([head, ...this.#parts, Buffer.of(END)])
    assert(out.length === this.#size, () => `A listpack has ${out.length} bytes, not ${this.#size}`)
    return out
  }

  #add(...parts: readonly Buffer[]): void {
    const size = parts.reduce((sum, { length }) => sum + length, 0)
    const backlen = encodeBacklen(size)
    this.#parts.push(...parts, backlen)
    this.#size += size + backlen.length
    this.#count++
  }
}

/** The length that follows each element: 7 bits per byte, big-endian, top bit set in all bytes but the first. */
function encodeBacklen(length: number): Buffer {
  // Redis uses one byte more than necessary for 16 383 and 2 097 151, and its readers depend on that.
  const bytes = Buffer.allocUnsafe(sizeOfLength(length))
  for (let at = bytes.length - 1, rest = length; at >= 0; at--, rest >>>= 7) {
    bytes[at] = (rest & 0x7f) | (at === 0 ? 0 : 0x80)
  }
  return bytes
}
