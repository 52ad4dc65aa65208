/** The 32-bit FNV-1a hash. Replicated state depends on its results. */

import type { ByteString } from './bytes.ts'

export const FNV_BASIS = 0x811c9dc5

/** `earlier` is the hash of the bytes that precede these. */
export function fnv1a(bytes: ByteString, earlier = FNV_BASIS): number {
  let hash = earlier
  for (let i = 0; i < bytes.length; i++) hash = Math.imul(hash ^ bytes.charCodeAt(i), 0x01000193)
  return hash >>> 0
}
