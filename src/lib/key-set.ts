/** KeySet: for keys that mostly arrive in ascending order. Those are only compared, which is faster than hashing. */

import type { ByteString } from './bytes.ts'
import { lowerBound } from './lower-bound.ts'

export class KeySet {
  #ascending: ByteString[] = []
  #others: Set<ByteString> | null = null

  has(key: ByteString): boolean {
    if (this.#isAboveAll(key)) return false
    return this.#others?.has(key) === true || this.#ascending[lowerBound(this.#ascending, key)] === key
  }

  /** Returns false if it has the key already. */
  add(key: ByteString): boolean {
    if (this.#isAboveAll(key)) this.#ascending.push(key)
    else if (this.has(key)) return false
    else this.#others = (this.#others ?? new Set<ByteString>()).add(key)
    return true
  }

  clear(): void {
    this.#ascending = []
    this.#others = null
  }

  #isAboveAll(key: ByteString): boolean {
    const { length } = this.#ascending
    return length === 0 || key > (this.#ascending[length - 1] as ByteString)
  }
}
