/** Row span: the offsets of consecutive rows of a scan that lie in one buffer, so that a loop can process them all. */

import type { ByteString } from './bytes.ts'

export const SPAN_ROWS = 256
/** A span ends once its values have this many bytes, which bounds the work of one step. */
const SPAN_BYTES = 16 * 1024

const NOTHING: Buffer = Buffer.alloc(0)

export class RowSpan {
  bytes = NOTHING
  count = 0
  /** The size of all values. */
  size = 0
  /** For each row, the offsets of its key and of its value. */
  readonly keyStarts = new Int32Array(SPAN_ROWS)
  readonly keyEnds = new Int32Array(SPAN_ROWS)
  readonly starts = new Int32Array(SPAN_ROWS)
  readonly ends = new Int32Array(SPAN_ROWS)

  /** Empties the span. Without `bytes`, it keeps no buffer alive. */
  reset(bytes = NOTHING): void {
    this.bytes = bytes
    this.count = 0
    this.size = 0
  }

  /** Returns false if the span is now full. */
  add(keyStart: number, keyEnd: number, start: number, size: number): boolean {
    const at = this.count++
    this.keyStarts[at] = keyStart
    this.keyEnds[at] = keyEnd
    this.starts[at] = start
    this.ends[at] = start + size
    this.size += size
    return this.count < SPAN_ROWS && this.size < SPAN_BYTES
  }

  key(row: number): ByteString {
    return this.bytes.toString('latin1', this.keyStarts[row], this.keyEnds[row])
  }
}

/** One row of a span. */
export class SpanRow {
  readonly #span: RowSpan
  index = 0

  constructor(span: RowSpan) {
    this.#span = span
  }

  get key(): ByteString {
    return this.#span.key(this.index)
  }

  get bytes(): Buffer {
    return this.#span.bytes
  }

  get keyStart(): number {
    return this.#span.keyStarts[this.index] as number
  }

  get keyEnd(): number {
    return this.#span.keyEnds[this.index] as number
  }

  get value(): Buffer {
    return this.#span.bytes.subarray(this.start, this.end)
  }

  get start(): number {
    return this.#span.starts[this.index] as number
  }

  get end(): number {
    return this.#span.ends[this.index] as number
  }
}
