/** ReplyWriter: builds a reply of many elements in a single buffer, in the format of reply.ts. */

import { copyInto, copyRange, viewOf } from '../lib/bytes.ts'

const CR = 0x0d
const LF = 0x0a
const ZERO = 0x30
const DOLLAR = 0x24
const COMMA = 0x2c
/** A type, 16 digits and a line end. */
const HEADER_BYTES = 19
/** The approximate framing overhead of a string in a reply. */
export const FRAME_BYTES = 8

/** Is notified before memory is allocated, and throws to refuse it. */
export interface Allocations {
  allocate(bytes: number): void
}

export class ReplyWriter {
  readonly #allocations: Allocations | null
  #bytes: Buffer
  #size = 0

  /** `bytes` is the initial capacity. It may be an underestimate. */
  constructor(bytes: number, allocations: Allocations | null = null) {
    this.#allocations = allocations
    allocations?.allocate(bytes + HEADER_BYTES)
    this.#bytes = Buffer.allocUnsafe(bytes + HEADER_BYTES)
  }

  /** Bytes written so far. */
  get size(): number {
    return this.#size
  }

  /** Starts `count` elements ('*', '~') or pairs ('%', '&', or '@', where each pair starts with '^' and 2). */
  header(type: '*' | '~' | '%' | '&' | '@' | '^', count: number): void {
    this.#reserve(HEADER_BYTES)
    this.#line(type.charCodeAt(0), count)
  }

  /** Bytes [start, end) as a string. */
  bulk(bytes: Buffer, start = 0, end = bytes.length): void {
    const length = end - start
    this.#reserve(HEADER_BYTES + length + 2)
    this.#line(DOLLAR, length)
    const out = this.#bytes
    const at = this.#size
    copyRange(out, at, bytes, start, end)
    out[at + length] = CR
    out[at + length + 1] = LF
    this.#size = at + length + 2
  }

  /** Writes a double that is already formatted. */
  double(text: string): void {
    const { length } = text
    this.#reserve(length + 3)
    const out = this.#bytes
    let at = this.#size
    out[at++] = COMMA
    for (let i = 0; i < length; i++) out[at++] = text.charCodeAt(i)
    out[at++] = CR
    out[at++] = LF
    this.#size = at
  }

  /** Appends a complete reply. */
  reply(reply: Buffer): void {
    this.#reserve(reply.length)
    copyInto(this.#bytes, this.#size, reply)
    this.#size += reply.length
  }

  /** Returns the reply. The writer must not be used afterwards. */
  finish(): Buffer {
    return viewOf(this.#bytes, 0, this.#size)
  }

  #line(type: number, count: number): void {
    const out = this.#bytes
    out[this.#size] = type
    let digits = 1
    for (let rest = count; rest >= 10; rest = Math.floor(rest / 10)) digits++
    const end = this.#size + 1 + digits
    let rest = count
    for (let at = end - 1; at > this.#size; at--) {
      out[at] = ZERO + (rest % 10)
      rest = Math.floor(rest / 10)
    }
    out[end] = CR
    out[end + 1] = LF
    this.#size = end + 2
  }

  #reserve(bytes: number): void {
    const needed = this.#size + bytes
    if (needed <= this.#bytes.length) return
    const capacity = Math.max(needed, 2 * this.#bytes.length)
    this.#allocations?.allocate(capacity - this.#bytes.length)
    const grown = Buffer.allocUnsafe(capacity)
    this.#bytes.copy(grown, 0, 0, this.#size)
    this.#bytes = grown
  }
}
