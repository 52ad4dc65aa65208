/**
 * The physical keys and ranges that one command asked of the store, in order: what is fetched when one of them is not
 * in memory (R2). One list serves all commands of an engine, so that a command makes none.
 */
import type { ByteString } from '../../lib/bytes.ts'
import type { RowRange } from '../types.ts'

/** Below this length, searching the list is faster than hashing. */
const INDEXED_FROM = 8

export class Touched {
  readonly #keys: ByteString[] = []
  #size = 0
  /** The keys after the first INDEXED_FROM. */
  readonly #more = new Set<ByteString>()
  #ranges: RowRange[] = []

  /** A command begins: it has asked for nothing. */
  begin(): void {
    if (this.#more.size > 0) this.#more.clear()
    this.#size = 0
    if (this.#ranges.length > 0) this.#ranges = []
  }

  /** False when the command has asked for this key before. */
  add(physicalKey: ByteString): boolean {
    for (let at = 0; at < this.#size; at++) if (this.#keys[at] === physicalKey) return false
    if (this.#size < INDEXED_FROM) {
      this.#keys[this.#size++] = physicalKey
      return true
    }
    const before = this.#more.size
    return this.#more.add(physicalKey).size > before
  }

  addRange(range: RowRange): void {
    this.#ranges.push(range)
  }

  keys(): ByteString[] {
    return [...this.#keys.slice(0, this.#size), ...this.#more]
  }

  get ranges(): readonly RowRange[] {
    return this.#ranges
  }
}
