/** Big-endian integer encoding for keys, so that byte order matches numeric order. */
import type { ByteString } from './bytes.ts'

/** A u32. */
export function bigEndian32(value: number): ByteString {
  return String.fromCharCode(value >>> 24, (value >>> 16) & 0xff, (value >>> 8) & 0xff, value & 0xff)
}

/** An integer up to 2^53 - 1, in 8 bytes. */
export function bigEndian64(value: number): ByteString {
  return bigEndian32(Math.floor(value / 2 ** 32)) + bigEndian32(value >>> 0)
}

/** The u32 at `at`. */
export function readBigEndian32(text: ByteString, at: number): number {
  return (
    text.charCodeAt(at) * 2 ** 24 +
    ((text.charCodeAt(at + 1) << 16) | (text.charCodeAt(at + 2) << 8) | text.charCodeAt(at + 3))
  )
}

/** The integer that bigEndian64() wrote at `at`. */
export function readBigEndian64(text: ByteString, at: number): number {
  return readBigEndian32(text, at) * 2 ** 32 + readBigEndian32(text, at + 4)
}
