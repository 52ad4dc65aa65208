/**
 * Key hashes (O14). Hash operators sort their overflow by this number, which brings equal keys together, and then pass
 * it through small hash tables. Those decide what is equal, as they do in memory, so a collision is harmless.
 */

import { crc32 } from '../../../lib/crc32.ts'
import { fnv1a } from '../../../lib/fnv.ts'
import type { HashKey } from '../pipeline/hash-key.ts'

/** Up to this length, a loop is faster than the native call. */
const LOOP_LENGTH = 48

/** The result is finite. A number is its own hash, so rows that arrive in the order of their ids stay sorted. */
export function hashOfKey(key: HashKey): number {
  if (typeof key === 'number' && Number.isFinite(key)) return key
  const text = `${key}`
  if (text.length > LOOP_LENGTH) return crc32(text) | 0
  return fnv1a(text, text.length) | 0
}
