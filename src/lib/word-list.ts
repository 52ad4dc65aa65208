/** WordList: a set of words that is split only when it is first searched, so it adds nothing to start-up time. */

export class WordList {
  readonly #text: string
  #words: ReadonlySet<string> | undefined

  /** The words are separated by white space. */
  constructor(text: string) {
    this.#text = text
  }

  has(word: string): boolean {
    this.#words ??= new Set(this.#text.split(/\s+/))
    return this.#words.has(word)
  }
}
