/** Bit strings: the values of bit and varbit (F17). */

import type { ByteWriter } from '../../lib/byte-writer.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { ObjectValue } from './object-value.ts'

export const BIT_STRING_TAG = 17
const ZERO = 0x30

export class BitString implements ObjectValue {
  readonly length: number
  /** The first bit is the most significant one of the first byte. The bits after the last are zero. */
  readonly bytes: Buffer

  /** Copies the first `length` bits of `source`, and adds zeros if it has fewer. */
  constructor(length: number, source: Uint8Array) {
    if (length > limits.sqlBits) throw new SqlFailure('TOO_MANY_BITS', [`${limits.sqlBits}`])
    const size = (length + 7) >> 3
    const bytes = Buffer.allocUnsafe(size).fill(0)
    bytes.set(source.length > size ? source.subarray(0, size) : source)
    if (length % 8 > 0) bytes[size - 1] = (bytes[size - 1] as number) & (0xff00 >> (length % 8))
    this.length = length
    this.bytes = bytes
  }

  bit(at: number): number {
    return ((this.bytes[at >> 3] as number) >> (7 - (at & 7))) & 1
  }

  get tag(): number {
    return BIT_STRING_TAG
  }

  get extent(): number {
    return this.length
  }

  /** It includes room for the digits, on which most functions work. */
  get memory(): number {
    return 160 + this.bytes.length + this.length
  }

  get key(): string {
    return this.toString()
  }

  compare(other: BitString): number {
    return this.bytes.compare(other.bytes) || this.length - other.length
  }

  isIdentical(other: BitString): boolean {
    return this.compare(other) === 0
  }

  write(writer: ByteWriter): void {
    writer.u32(this.length)
    writer.raw(this.bytes)
  }

  toString(): string {
    const digits = Buffer.allocUnsafe(this.length)
    for (let at = 0; at < this.length; at++) digits[at] = ZERO + this.bit(at)
    return digits.toString('latin1')
  }
}

/** `digits` must consist of 0 and 1. */
export function bitsOf(digits: string): BitString {
  const bytes = Buffer.allocUnsafe((digits.length + 7) >> 3).fill(0)
  for (let at = 0; at < digits.length; at++)
    bytes[at >> 3] = (bytes[at >> 3] as number) | ((digits.charCodeAt(at) - ZERO) << (7 - (at & 7)))
  return new BitString(digits.length, bytes)
}

/** Reads binary digits after an optional `b`, or hexadecimal digits after an `x`. */
export function readBits(text: string): BitString {
  const isHex = /^[xX]/.test(text)
  const digits = /^[bBxX]/.test(text) ? text.slice(1) : text
  const [other] = (isHex ? /[^\da-fA-F]/u : /[^01]/u).exec(digits) ?? []
  if (other !== undefined)
    throw new SqlFailure('INVALID_BIT_DIGIT', [other, isHex ? 'hexadecimal' : 'binary'])
  if (!isHex) return bitsOf(digits)
  return new BitString(4 * digits.length, Buffer.from(digits.length % 2 === 0 ? digits : `${digits}0`, 'hex'))
}
