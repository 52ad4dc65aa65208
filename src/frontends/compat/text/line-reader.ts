/**
 * Line reader: splits received bytes into lines, regardless of packet boundaries. The unfinished line is kept in a
 * doubling buffer, so sending single bytes costs no more than sending large chunks.
 */
import { copyToKeep } from '../../../lib/bytes.ts'
import { isHttpLine, passLines } from '../../connection/http-line.ts'

const LF = 0x0a
const FIRST_BYTES = 256
/** Lines up to this size are copied, so that a pending command does not retain its whole packet. */
const COPY_BYTES = 4 * 1024

export class LineReader {
  readonly #chunks: Buffer[] = []
  /** Where the unread bytes of the first chunk begin. */
  #at = 0
  #line: Buffer = Buffer.alloc(0)
  #length = 0
  /** The line just returned, or a later one, is HTTP. Nothing from then on may be executed. */
  hasHttp = false

  /** Bytes of the unfinished line that next() has scanned. */
  get pendingBytes(): number {
    return this.#length
  }

  push(chunk: Buffer): void {
    if (chunk.length > 0) this.#chunks.push(chunk)
  }

  /** The next line without its LF, or null when none is complete. */
  next(): Buffer | null {
    for (let chunk = this.#chunks[0]; chunk !== undefined; chunk = this.#chunks[0]) {
      const end = chunk.indexOf(LF, this.#at)
      if (this.#at === 0) this.#scanForHttp(chunk, end)
      const part = chunk.subarray(this.#at, end < 0 ? chunk.length : end)
      this.#at = end < 0 ? chunk.length : end + 1
      if (this.#at === chunk.length) {
        this.#chunks.shift()
        this.#at = 0
      }
      if (end >= 0) return this.#finish(part)
      this.#append(part)
    }
    return null
  }

  /** Takes the unfinished line: the bytes after the last LF when the client half-closed. */
  takeRest(): Buffer {
    return this.#finish(Buffer.alloc(0))
  }

  /** Scans the complete lines of a new chunk, whose first line ends at `end`, for HTTP. */
  #scanForHttp(chunk: Buffer, end: number): void {
    const from = this.#length === 0 ? 0 : end + 1
    if (end >= 0 && passLines(chunk, from, false) < 0) this.hasHttp = true
  }

  #finish(part: Buffer): Buffer {
    if (this.#length === 0) return part.length <= COPY_BYTES ? copyToKeep(part, 0, part.length) : part
    this.#append(part)
    const line = this.#line.subarray(0, this.#length)
    if (isHttpLine(line)) this.hasHttp = true
    this.#line = Buffer.alloc(0)
    this.#length = 0
    return line
  }

  #append(part: Buffer): void {
    const needed = this.#length + part.length
    if (needed > this.#line.length) {
      const larger = Buffer.allocUnsafeSlow(Math.max(needed, 2 * this.#line.length, FIRST_BYTES))
      this.#line.copy(larger, 0, 0, this.#length)
      this.#line = larger
    }
    part.copy(this.#line, this.#length)
    this.#length = needed
  }
}
