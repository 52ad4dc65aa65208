/**
 * A streaming splitter for a JSON array, so that memory holds one element at a time. It only finds where elements end,
 * and the caller validates them. They are numbered from 1, because one line may hold all of them.
 */
import { BadInput, quoteValue, type RecordBatches, withInputPosition } from '../bad-input.ts'
import { type InputLine, RECORD_LENGTH_MAX, TOO_LONG } from './text.ts'

export async function* elementsOf(texts: AsyncIterable<string>): RecordBatches<InputLine> {
  const splitter = new ArraySplitter()
  try {
    for await (const text of texts) {
      yield splitter.push(text)
      splitter.check()
    }
    splitter.end()
  } catch (error) {
    throw withInputPosition(error, splitter.position)
  }
}

class ArraySplitter {
  /** The number of the element that is being read. */
  position = 1
  /** The part of that element which earlier chunks held. */
  #head = ''
  /** The number of open brackets, including the array's own. */
  #depth = 0
  #isInString = false
  #isEscaped = false
  /** Text outside the array, which ends the reading. */
  #excess = ''

  /** Returns the elements that `text` completes. Arrays may follow each other, as the pages of an API do. */
  push(text: string): InputLine[] {
    const elements: InputLine[] = []
    let start = 0
    for (let at = 0; at < text.length && this.#excess === ''; at++) {
      const sign = text[at] as string
      if (this.#isInString) {
        this.#isInString = this.#isEscaped || sign !== '"'
        this.#isEscaped = !this.#isEscaped && sign === '\\'
      } else if (this.#depth === 0) {
        if (sign === '[') this.#depth = 1
        else if (sign.trim() !== '') this.#excess = text.slice(at)
        start = at + 1
      } else if (this.#depth === 1 && (sign === ',' || sign === ']')) {
        const element = this.#head + text.slice(start, at)
        if (element.trim() !== '') elements.push({ position: this.position++, text: element })
        if (sign === ']') this.#depth = 0
        this.#head = ''
        start = at + 1
      } else if (sign === '"') this.#isInString = true
      else if (sign === '{' || sign === '[') this.#depth++
      else if (this.#depth > 1 && (sign === '}' || sign === ']')) this.#depth--
    }
    if (this.#depth > 0) this.#head += text.slice(start)
    return elements
  }

  /** Throws BadInput if reading cannot continue. */
  check(): void {
    if (this.#excess !== '')
      throw new BadInput(`unexpected ${quoteValue(this.#excess)} after the JSON array`, 'remove it')
    if (this.#head.length > RECORD_LENGTH_MAX)
      throw new BadInput(TOO_LONG, 'check for an unclosed quote or bracket')
  }

  end(): void {
    if (this.#depth === 0) return
    throw new BadInput(
      `the JSON array is not closed before the end of the file: ${quoteValue(this.#head.trim())}`,
      'check that the file is not truncated, and that its quotes and brackets match',
    )
  }
}
