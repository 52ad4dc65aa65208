/** The keys of integers and numerics (Q3), whose format rows/key-codec.ts describes. Ranges have them in their keys. */

import { bigEndian32, readBigEndian32 } from '../../lib/big-endian.ts'
import { type ByteString, fromByteString, toByteString } from '../../lib/bytes.ts'
import { type RecordBatch, writtenBytes } from '../../lib/record-batch.ts'
import { rescale } from './decimal.ts'
import { INFINITY_EXPONENT, isNonFinite } from './non-finite.ts'
import { magnitude, trimScale } from './numeric.ts'
import type { Decimal, Integer } from './value.ts'

const [NEGATIVE, ZERO, POSITIVE] = ['\x01', '\x02', '\x03']
const HIGH = 2 ** 32
const SIGN = 0x8000_0000

export function writeInteger(out: RecordBatch, value: Integer): void {
  const at = out.reserve(8)
  if (typeof value === 'bigint') out.view.setBigUint64(at, value + 2n ** 63n)
  else {
    out.view.setInt32(at, Math.floor(value / HIGH) ^ SIGN)
    out.view.setInt32(at + 4, value | 0)
  }
}

export function encodeInteger(value: Integer): ByteString {
  return writtenBytes(writeInteger, value, null)
}

export function decodeInteger(key: ByteString, at: number): Integer {
  return joinWords(readBigEndian32(key, at) - SIGN, readBigEndian32(key, at + 4))
}

/** Like decodeInteger(), for a key in a buffer. */
export function readKeyInteger(bytes: Buffer, at: number): Integer {
  return joinWords(readWord(bytes, at) ^ SIGN, readWord(bytes, at + 4) >>> 0)
}

function readWord(bytes: Buffer, at: number): number {
  return (
    ((bytes[at] as number) << 24) |
    ((bytes[at + 1] as number) << 16) |
    ((bytes[at + 2] as number) << 8) |
    (bytes[at + 3] as number)
  )
}

function joinWords(high: number, low: number): Integer {
  const value = high * HIGH + low
  return Number.isSafeInteger(value) ? value : (BigInt(high) << 32n) | BigInt(low)
}

export function encodeNumeric(value: Decimal): ByteString {
  if (value.units === 0n) return ZERO
  const { units, scale } = isNonFinite(value) ? rescale(value, -INFINITY_EXPONENT) : trimScale(value)
  const digits = magnitude(units).toString()
  const bytes = `${bigEndian32(SIGN + digits.length - scale)}${digits}\0`
  return units < 0n ? NEGATIVE + inverted(bytes) : POSITIVE + bytes
}

function inverted(bytes: ByteString): ByteString {
  return toByteString(Buffer.from(fromByteString(bytes).map((byte) => ~byte)))
}

/** Where the key of the numeric that starts at `at` ends. */
export function numericKeyEnd(key: ByteString, at: number): number {
  const sign = key[at]
  return 1 + (sign === ZERO ? at : key.indexOf(sign === NEGATIVE ? '\xff' : '\0', at + 5))
}

export function decodeNumeric(key: ByteString, leastScale = 0): Decimal {
  const [sign, stored] = [key[0], key.slice(1, -1)]
  if (sign === ZERO) return { units: 0n, scale: Math.max(leastScale, 0) }
  const bytes = sign === NEGATIVE ? inverted(stored) : stored
  const scale = bytes.length - 4 - (readBigEndian32(bytes, 0) - SIGN)
  const units = BigInt(bytes.slice(4))
  return rescale(
    { units: sign === NEGATIVE ? -units : units, scale },
    scale === -INFINITY_EXPONENT ? 0 : Math.max(scale, leastScale),
  )
}
