/** Codec for 128-bit integers and UUIDs: their 16 bytes in rows, write plans and saved states. It must never change. */

import { type ByteString, readU32, toByteString, writeU32 } from '../../lib/bytes.ts'
import { rescale } from './decimal.ts'
import { isNonFinite, NUMERIC_NAN } from './non-finite.ts'
import type { Decimal } from './value.ts'

const scratch = new DataView(new ArrayBuffer(8))

/** Little-endian. */
export function writeI128(bytes: Buffer, at: number, value: bigint): void {
  if (BigInt.asIntN(64, value) === value) {
    scratch.setBigInt64(0, value, true)
    const sign = (scratch.getInt32(4, true) >> 31) >>> 0
    writeU32(bytes, at, scratch.getUint32(0, true))
    writeU32(bytes, at + 4, scratch.getUint32(4, true))
    writeU32(bytes, at + 8, sign)
    return writeU32(bytes, at + 12, sign)
  }
  bytes.writeBigUInt64LE(BigInt.asUintN(64, value), at)
  bytes.writeBigInt64LE(value >> 64n, at + 8)
}

export function readI128(bytes: Buffer, at: number): bigint {
  const high = readU32(bytes, at + 4) | 0
  const sign = high >> 31
  if ((readU32(bytes, at + 8) | 0) !== sign || (readU32(bytes, at + 12) | 0) !== sign) {
    return (bytes.readBigInt64LE(at + 8) << 64n) | bytes.readBigUInt64LE(at)
  }
  // Most values fit 64 bits. A DataView creates their bigint without any intermediate ones.
  scratch.setUint32(0, readU32(bytes, at), true)
  scratch.setInt32(4, high, true)
  return scratch.getBigInt64(0, true)
}

/** F48: the greatest integer stands for NaN. No number of 38 digits has its highest byte. */
const NAN_UNITS = 2n ** 127n - 1n
const NAN_BYTE = 0x7f

/** For a column whose values all have this scale. Its type admits no infinity. */
export function writeScaled(bytes: Buffer, at: number, value: Decimal, scale: number): void {
  writeI128(bytes, at, isNonFinite(value) ? NAN_UNITS : rescale(value, scale).units)
}

export function readScaled(bytes: Buffer, at: number, scale: number): Decimal {
  return bytes[at + 15] === NAN_BYTE ? NUMERIC_NAN : { units: readI128(bytes, at), scale }
}

/** `uuid`: 36 characters. */
export function writeUuid(bytes: Buffer, at: number, uuid: string): void {
  for (let i = 0; i < 16; i++) {
    const digit = DIGITS_AT[i] as number
    bytes[at + i] = (hexValue(uuid.charCodeAt(digit)) << 4) | hexValue(uuid.charCodeAt(digit + 1))
  }
}

/** Only letters have the seventh bit. A branch would be mispredicted for most random digits. */
function hexValue(code: number): number {
  return (code & 15) + 9 * (code >> 6)
}

const HEX_DIGITS = Buffer.from('0123456789abcdef')
/** Where the two digits of each byte are in the text of a UUID. */
const DIGITS_AT = Uint8Array.of(0, 2, 4, 6, 9, 11, 14, 16, 19, 21, 24, 26, 28, 30, 32, 34)
/** Character codes give a flat string without a call into native code, which is several times faster. */
const uuidCodes = Array.from('-'.repeat(36), (hyphen) => hyphen.charCodeAt(0))

function setDigits(index: number, byte: number): void {
  const at = DIGITS_AT[index] as number
  uuidCodes[at] = HEX_DIGITS[byte >> 4] as number
  uuidCodes[at + 1] = HEX_DIGITS[byte & 15] as number
}

export function readUuid(bytes: Buffer, at = 0): string {
  for (let i = 0; i < 16; i++) setDigits(i, bytes[at + i] as number)
  return String.fromCharCode(...uuidCodes)
}

const keyBytes = Buffer.alloc(16)

export function uuidToKey(uuid: string): ByteString {
  writeUuid(keyBytes, 0, uuid)
  return toByteString(keyBytes)
}

export function uuidOfKey(key: ByteString): string {
  for (let i = 0; i < 16; i++) setDigits(i, key.charCodeAt(i))
  return String.fromCharCode(...uuidCodes)
}
