/**
 * Read set: the distinct physical keys that one command requested from the store, in order. They are fetched when one
 * of them is not in memory (R2). All commands of an engine reuse one list, to avoid allocation.
 */
import type { ByteString } from '../../lib/bytes.ts'
import { StringMap } from '../../lib/string-map.ts'

/** Up to this length, searching the list is faster than hashing. */
const SEARCHED = 8

export class ReadSet {
  readonly #keys: ByteString[] = []
  /** The keys after the first SEARCHED. */
  readonly #index = new StringMap<true>()
  size = 0

  /** Empties the set for a new command. */
  begin(): void {
    if (this.size > SEARCHED) {
      this.#keys.length = 0
      this.#index.clear()
    }
    this.size = 0
  }

  has(key: ByteString): boolean {
    for (let at = Math.min(this.size, SEARCHED) - 1; at >= 0; at--) if (this.#keys[at] === key) return true
    return this.size > SEARCHED && this.#index.get(key) === true
  }

  /** False when the command has asked for this key before. */
  add(key: ByteString): boolean {
    if (this.has(key)) return false
    if (this.size >= SEARCHED) this.#index.set(key, true)
    this.#keys[this.size++] = key
    return true
  }

  /** Like add(), for a key that is asked for once. It is not hashed, so has() may not find it. */
  append(key: ByteString): void {
    this.#keys[this.size++] = key
  }

  keys(): ByteString[] {
    return this.#keys.slice(0, this.size)
  }
}
