/** A bounds-checked cursor over the bytes of a Parquet file. Every length in a file may be wrong. */
import { BadInput } from '../bad-input.ts'

export function corrupt(what: string): BadInput {
  return new BadInput(what, 'the file is corrupt: copy or write it again')
}

export class ByteCursor {
  readonly bytes: Buffer
  at: number

  constructor(bytes: Buffer, at = 0) {
    this.bytes = bytes
    this.at = at
  }

  get left(): number {
    return this.bytes.length - this.at
  }

  /** Returns the offset of the skipped bytes. */
  skip(length: number): number {
    if (!(length >= 0 && length <= this.left)) throw corrupt('the data ends too early')
    this.at += length
    return this.at - length
  }

  take(length: number): Buffer {
    return this.bytes.subarray(this.skip(length), this.at)
  }

  byte(): number {
    return this.bytes[this.skip(1)] as number
  }

  /** An unsigned little-endian integer of up to 6 bytes. */
  uint(length: number): number {
    return length === 0 ? 0 : this.bytes.readUIntLE(this.skip(length), length)
  }

  /** Exact up to 2^53, which is enough for counts and offsets. */
  varint(): number {
    for (let value = 0, weight = 1; weight < 2 ** 70; weight *= 128) {
      const byte = this.byte()
      value += (byte & 127) * weight
      if (byte < 128) return value
    }
    throw corrupt('an integer is longer than 64 bits')
  }

  zigzag(): bigint {
    const start = this.at
    this.varint()
    let value = 0n
    for (let at = this.at - 1; at >= start; at--)
      value = (value << 7n) | BigInt((this.bytes[at] as number) & 127)
    return (value >> 1n) ^ -(value & 1n)
  }

  /** Some writers pad a page with zeros. Any other remainder means that a count was wrong. */
  end(): void {
    if (this.take(this.left).some((byte) => byte !== 0))
      throw corrupt('a page has more values than it declares')
  }
}
