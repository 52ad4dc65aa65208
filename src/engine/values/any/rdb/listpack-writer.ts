/** Writes the packed lists in which Redis keeps small things; listpack.ts reads them. */
import { assert } from '../../../../lib/assert.ts'
import { sizeOfLength } from '../../../keyspace/collections/packed-size.ts'

const HEAD_SIZE = 6
const END = 0xff
/** More elements are not counted in the head. */
const COUNT_MAX = 0xffff

export class ListpackWriter {
  readonly #parts: Buffer[] = []
  #size = HEAD_SIZE + 1
  #count = 0

  /** Bytes of all that was written. */
  get size(): number {
    return this.#size
  }

  /** Any signed integer of 64 bits. */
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
    const behind = lengthBehind(size)
    this.#parts.push(...parts, behind)
    this.#size += size + behind.length
    this.#count++
  }
}

/** The length of an element as it stands behind it: 7 bits a byte, the highest first, all but that one marked. */
function lengthBehind(length: number): Buffer {
  // Redis gives 16 383 and 2 097 151 one byte more than they need, and its readers count on that.
  const bytes = Buffer.allocUnsafe(sizeOfLength(length))
  for (let at = bytes.length - 1, rest = length; at >= 0; at--, rest >>>= 7) {
    bytes[at] = (rest & 0x7f) | (at === 0 ? 0 : 0x80)
  }
  return bytes
}
