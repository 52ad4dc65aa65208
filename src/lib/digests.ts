/**
 * Message digests for the pure layers, using the runtime's native code. Like crc32.ts, this file may import a built-in
 * module because its functions are pure. The client and the console run in browsers, and must not import it.
 */
import { hash } from 'node:crypto'
import { portableMd5Hex } from './md5.ts'

/** A FIPS build of OpenSSL computes SHA-1 and SHA-2, but refuses MD5. */
const hasNativeMd5 = ((): boolean => {
  try {
    hash('md5', '')
    return true
  } catch {
    return false
  }
})()

/** In lower-case hexadecimal. It exists for compatibility and is not for secrets. */
export function md5Hex(bytes: Buffer): string {
  return hasNativeMd5 ? hash('md5', bytes) : portableMd5Hex(bytes)
}

/** In lower-case hexadecimal. It names Lua scripts and is not for secrets. */
export function sha1Hex(bytes: Buffer): string {
  return hash('sha1', bytes)
}

export function sha2(bytes: Buffer, bits: 224 | 256 | 384 | 512): Buffer {
  return hash(`sha${bits}`, bytes, 'buffer')
}
