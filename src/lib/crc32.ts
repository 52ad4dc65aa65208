/**
 * CRC-32 (IEEE 802.3), using the runtime's native code. A pure layer may import this built-in module, because the
 * function itself is pure.
 */
import { crc32 as nativeCrc32 } from 'node:zlib'

/** The unsigned 32-bit checksum of `bytes` or of a string's UTF-8, continued from (or salted with) `seed`. */
export function crc32(bytes: Uint8Array | string, seed = 0): number {
  return nativeCrc32(bytes, seed)
}
