/** Input of bytea and uuid values, and the validation of text that comes from bytes. */

import { SqlFailure } from '../../errors/failure.ts'
import { shortened } from '../value.ts'

const BACKSLASH = 0x5c

/** Reads the hex format, which starts with `\x`, or the escape format. */
export function readBytea(text: string): Buffer {
  return text.startsWith('\\x') ? readHexBytes(text.slice(2)) : readEscapedBytes(text)
}

/** Whitespace may stand between pairs of digits. */
export function readHexBytes(text: string): Buffer {
  const bytes = Buffer.allocUnsafe(text.length >> 1)
  let length = 0
  for (let at = 0; at < text.length; at++) {
    const unit = text.charCodeAt(at)
    if (unit === 0x20 || unit === 0x09 || unit === 0x0a || unit === 0x0d) continue
    const high = hexDigit(text, at++)
    if (at === text.length)
      throw new SqlFailure('INVALID_ARGUMENT', ['invalid hexadecimal data: odd number of digits'])
    bytes[length++] = high * 16 + hexDigit(text, at)
  }
  return bytes.subarray(0, length)
}

function hexDigit(text: string, at: number): number {
  const unit = text.charCodeAt(at)
  if (unit >= 0x30 && unit <= 0x39) return unit - 0x30
  const lower = unit | 0x20
  if (lower >= 0x61 && lower <= 0x66) return lower - 0x57
  const shown = String.fromCodePoint(text.codePointAt(at) as number)
  throw new SqlFailure('INVALID_ARGUMENT', [`invalid hexadecimal digit: "${shown}"`])
}

/** A backslash starts three octal digits, or is doubled. */
export function readEscapedBytes(text: string): Buffer {
  const bytes = Buffer.from(text)
  const digit = (at: number, most: number): number => {
    const value = (bytes[at] ?? 0) - 0x30
    if (value >= 0 && value <= most) return value
    throw new SqlFailure('INVALID_TEXT', ['bytea', shortened(text)])
  }
  let length = 0
  for (let at = 0; at < bytes.length; at++) {
    let byte = bytes[at] as number
    if (byte === BACKSLASH && bytes[++at] !== BACKSLASH) {
      byte = digit(at, 3) * 64 + digit(at + 1, 7) * 8 + digit(at + 2, 7)
      at += 2
    }
    bytes[length++] = byte
  }
  return bytes.subarray(0, length)
}

/** A hyphen may follow any group of four digits, and braces may enclose the whole. */
const UUID = /^(?:(?:[\da-fA-F]{4}-?){7}[\da-fA-F]{4}|\{(?:[\da-fA-F]{4}-?){7}[\da-fA-F]{4}\})$/
const CANONICAL_UUID = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/

export function readPostgresUuid(text: string): string {
  if (CANONICAL_UUID.test(text)) return text
  if (!UUID.test(text)) throw new SqlFailure('INVALID_TEXT', ['uuid', shortened(text)])
  const digits = text.replace(/[{}-]/g, '').toLowerCase()
  return digits.replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')
}

/** PostgreSQL's text cannot contain NUL. */
export function checkNoNul(text: string): string {
  if (text.includes('\0')) throw new SqlFailure('INVALID_UTF8', [': 0x00'])
  return text
}

/** Throws SqlFailure if the bytes are not UTF-8 or contain a zero byte. */
export function textOfUtf8(bytes: Buffer): string {
  const text = bytes.toString()
  // Invalid bytes are decoded as U+FFFD, and so do not survive a round trip.
  if (text.includes('\ufffd') && !bytes.equals(Buffer.from(text))) throw new SqlFailure('INVALID_UTF8', [''])
  return checkNoNul(text)
}
