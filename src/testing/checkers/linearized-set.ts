/**
 * Bitset of the operations that a search has linearized so far, with a short canonical name. Operations are numbered by
 * invocation, so the low words are all ones and the high words all zeros, and the name needs only the words in between.
 */

export class LinearizedSet {
  readonly #words: Uint32Array
  /** All words below this index are full. */
  #firstOpen = 0

  constructor(size: number) {
    this.#words = new Uint32Array(Math.ceil(size / 32))
  }

  add(index: number): void {
    const word = index >>> 5
    this.#words[word] = (this.#words[word] as number) | (1 << (index & 31))
    while (this.#words[this.#firstOpen] === 0xffffffff) this.#firstOpen++
  }

  remove(index: number): void {
    const word = index >>> 5
    this.#words[word] = (this.#words[word] as number) & ~(1 << (index & 31))
    this.#firstOpen = Math.min(this.#firstOpen, word)
  }

  /** Canonical form: equal if and only if the sets are equal. */
  name(): string {
    let end = this.#words.length
    while (end > this.#firstOpen && this.#words[end - 1] === 0) end--
    let name = String(this.#firstOpen)
    for (let i = this.#firstOpen; i < end; i++) name += `.${(this.#words[i] as number).toString(36)}`
    return name
  }
}
