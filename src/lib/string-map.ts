/**
 * StringMap: a map whose keys may be long strings. V8 hashes a string of more than 16 383 characters by its length
 * alone, so a plain Map of such keys takes quadratic time. This map looks up a long key in chunks.
 */
const PIECE = 16_383

export class StringMap<V> {
  readonly #short = new Map<string, V>()
  /** Maps the first chunk of a long key to a map of the remainders. */
  #long: Map<string, StringMap<V>> | null = null

  get isEmpty(): boolean {
    return this.#short.size === 0 && (this.#long === null || this.#long.size === 0)
  }

  get(key: string): V | undefined {
    if (key.length <= PIECE) return this.#short.get(key)
    return this.#long?.get(key.slice(0, PIECE))?.get(key.slice(PIECE))
  }

  set(key: string, value: V): void {
    if (key.length <= PIECE) {
      this.#short.set(key, value)
      return
    }
    const piece = key.slice(0, PIECE)
    this.#long ??= new Map()
    const rest = this.#long.get(piece) ?? new StringMap()
    this.#long.set(piece, rest)
    rest.set(key.slice(PIECE), value)
  }

  delete(key: string): void {
    if (key.length <= PIECE) {
      this.#short.delete(key)
      return
    }
    const piece = key.slice(0, PIECE)
    const rest = this.#long?.get(piece)
    rest?.delete(key.slice(PIECE))
    if (rest?.isEmpty) this.#long?.delete(piece)
  }

  clear(): void {
    this.#short.clear()
    this.#long = null
  }

  /** In no particular order. */
  *values(): Generator<V> {
    yield* this.#short.values()
    for (const rest of this.#long?.values() ?? []) yield* rest.values()
  }
}
