/**
 * A streaming line reader for a file or standard input that detects the encoding (PowerShell writes UTF-16). It stops
 * before a chunk whose encoding is uncertain, because wrong characters would be stored.
 */
import { Transform } from 'node:stream'
import { TextDecoder } from 'node:util'
import { decodeText, markOf } from '../../lib/text-file.ts'

const LINE_FEED = 0x0a
const LINES = /[^\n]*\n|[^\n]+$/g

export class TextLines {
  /** Converts the input bytes to UTF-8. */
  readonly stream = new Transform({
    transform: (chunk: Buffer, _encoding, done) => {
      this.#take(chunk)
      done()
    },
    flush: (done) => {
      this.#flush()
      done()
    },
  })
  /** The reason why the stream ended early. */
  problem: Error | null = null
  /** The bytes since the last line feed. */
  #rest: Buffer[] = []
  #lines = 0
  /** Set once a UTF-16 byte order mark has been seen. */
  #utf16Decoder: TextDecoder | null = null

  /** Lines keep their original terminators, because a string literal may span lines. */
  async *lines(): AsyncGenerator<string> {
    for await (const chunk of this.stream.setEncoding('utf8')) yield* (chunk as string).match(LINES) ?? []
  }

  #take(chunk: Buffer): void {
    const end = chunk.lastIndexOf(LINE_FEED) + 1
    this.#rest.push(chunk.subarray(0, end))
    if (end > 0) this.#flush()
    this.#rest.push(chunk.subarray(end))
  }

  #flush(): void {
    const bytes = Buffer.concat(this.#rest)
    this.#rest = []
    if (this.problem !== null || bytes.length === 0) return
    try {
      this.stream.push(this.#textOf(bytes))
    } catch (error) {
      this.problem = error as Error
      this.stream.push(null)
    }
  }

  #textOf(bytes: Buffer): string {
    const mark = this.#lines === 0 ? markOf(bytes) : null
    if (mark !== null && mark.encoding !== 'utf-8') this.#utf16Decoder = new TextDecoder(mark.encoding)
    const text =
      this.#utf16Decoder?.decode(bytes, { stream: true }) ?? decodeText(bytes, undefined, this.#lines + 1)
    this.#lines += text.split('\n').length - 1
    return text
  }
}
