/**
 * Maps with long keys. V8 hashes a string of more than HASHED_LENGTH_MAX characters by its length alone, so a plain Map
 * of such keys takes quadratic time. StringMap looks a long key up in chunks, which is fast but loses the insertion
 * order. mapKey() is for callers that need that order: it replaces a long key with its digest, which is slow.
 */
import { toByteString } from './bytes.ts'
import { sha1Hex } from './digests.ts'

export const HASHED_LENGTH_MAX = 16_383

export class StringMap<V> {
  /** Created on demand, because many of these maps stay empty. */
  #short: Map<string, V> | null = null
  /** Maps the first chunk of a long key to a map of the remainders. */
  #long: Map<string, StringMap<V>> | null = null

  get isEmpty(): boolean {
    return (this.#short?.size ?? 0) + (this.#long?.size ?? 0) === 0
  }

  get(key: string): V | undefined {
    if (key.length <= HASHED_LENGTH_MAX) return this.#short?.get(key)
    return this.#long?.get(key.slice(0, HASHED_LENGTH_MAX))?.get(key.slice(HASHED_LENGTH_MAX))
  }

  set(key: string, value: V): void {
    if (key.length <= HASHED_LENGTH_MAX) {
      this.#short ??= new Map()
      this.#short.set(key, value)
      return
    }
    const chunk = key.slice(0, HASHED_LENGTH_MAX)
    this.#long ??= new Map()
    const rest = this.#long.get(chunk) ?? new StringMap()
    this.#long.set(chunk, rest)
    rest.set(key.slice(HASHED_LENGTH_MAX), value)
  }

  delete(key: string): void {
    if (key.length <= HASHED_LENGTH_MAX) {
      this.#short?.delete(key)
      return
    }
    const chunk = key.slice(0, HASHED_LENGTH_MAX)
    const rest = this.#long?.get(chunk)
    rest?.delete(key.slice(HASHED_LENGTH_MAX))
    if (rest?.isEmpty) this.#long?.delete(chunk)
  }

  clear(): void {
    // V8 would allocate all further tables of a long-lived Map in the old generation.
    this.#short = null
    this.#long = null
  }

  /** In no particular order. */
  *values(): Generator<V> {
    yield* this.#short?.values() ?? []
    for (const rest of this.#long?.values() ?? []) yield* rest.values()
  }
}

/** Published SHA-1 collisions do not survive a prefix. */
const PREFIX = Buffer.from('map key')

/** A string that identifies these bytes. It does not preserve their order. */
export function mapKey(bytes: Buffer): string {
  if (bytes.length <= HASHED_LENGTH_MAX) return toByteString(bytes)
  // No byte string contains this first character.
  return `\u0100${sha1Hex(Buffer.concat([PREFIX, bytes]))}`
}
