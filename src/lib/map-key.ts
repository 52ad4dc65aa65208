/** Keys for a Map or Set of byte strings of any length. */
import { toByteString } from './bytes.ts'
import { sha1Hex } from './sha1.ts'

/** V8 hashes a longer string by its length alone, which makes a Map of such strings quadratic. */
export const HASHED_LENGTH_MAX = 16_383
/** Published SHA-1 collisions do not survive a prefix. */
const PREFIX = Buffer.from('map key')

/** A string that identifies these bytes. It does not preserve their order. */
export function mapKey(bytes: Buffer): string {
  if (bytes.length <= HASHED_LENGTH_MAX) return toByteString(bytes)
  // No byte string contains this first character.
  return `\u0100${sha1Hex(Buffer.concat([PREFIX, bytes]))}`
}
