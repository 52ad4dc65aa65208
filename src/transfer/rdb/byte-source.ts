/** A buffered reader over a stream of chunks, for parsers that need an exact number of bytes. */
import { BadInput } from '../bad-input.ts'
import { Checksum } from './checksum.ts'

const LINE_FEED = 0x0a
const LINE_BYTES_MAX = 64 * 1024
const SKIP_BYTES = 1024 * 1024

export class ByteSource {
  readonly #chunks: AsyncIterator<Buffer> | Iterator<Buffer>
  #bytes: Buffer = Buffer.alloc(0)
  #at = 0
  /** The number of bytes before the buffer. */
  #before = 0
  #checksum: Checksum | null = null
  #summedTo = 0

  constructor(chunks: AsyncIterator<Buffer> | Iterator<Buffer>) {
    this.#chunks = chunks
  }

  /** The number of bytes consumed. */
  get offset(): number {
    return this.#before + this.#at
  }

  /** The number of bytes available without waiting. */
  get buffered(): number {
    return this.#bytes.length - this.#at
  }

  /** Waits until `count` bytes are buffered. Returns false if the input ends first. */
  async has(count: number): Promise<boolean> {
    if (this.buffered >= count) return true
    this.#sum()
    const pieces = [this.#bytes.subarray(this.#at)]
    let size = this.buffered
    while (size < count) {
      const { done, value } = await this.#chunks.next()
      if (done === true) break
      pieces.push(value)
      size += value.length
    }
    this.#before += this.#at
    this.#bytes = Buffer.concat(pieces, size)
    this.#at = 0
    this.#summedTo = 0
    return size >= count
  }

  /** Returns a view, not a copy. Throws BadInput if the input ends first. */
  async take(count: number): Promise<Buffer> {
    if (this.buffered < count && !(await this.has(count))) throw truncatedError()
    this.#at += count
    return this.#bytes.subarray(this.#at - count, this.#at)
  }

  /** Returns up to `count` bytes without consuming them. */
  async peek(count: number): Promise<Buffer> {
    await this.has(count)
    return this.#bytes.subarray(this.#at, this.#at + count)
  }

  async byte(): Promise<number> {
    if (this.buffered === 0 && !(await this.has(1))) throw truncatedError()
    return this.#bytes[this.#at++] as number
  }

  async skip(count: number): Promise<void> {
    for (let left = count; left > 0; left -= SKIP_BYTES) await this.take(Math.min(left, SKIP_BYTES))
  }

  /** Reads a line, without its terminator. */
  async line(): Promise<string> {
    const line = await this.lineIfWhole()
    if (line === null) throw truncatedError()
    return line
  }

  /** Returns null if the input ends first. */
  async lineIfWhole(): Promise<string | null> {
    for (;;) {
      const end = this.#bytes.indexOf(LINE_FEED, this.#at)
      if (end >= 0) return (await this.take(end + 1 - this.#at)).toString().trimEnd()
      if (this.buffered > LINE_BYTES_MAX) throw new BadInput('the source sent an overlong line')
      if (!(await this.has(this.buffered + 1))) return null
    }
  }

  /** Starts a checksum over the bytes consumed from here on. */
  beginChecksum(): void {
    this.#checksum = new Checksum()
    this.#summedTo = this.#at
  }

  endChecksum(): Buffer | null {
    this.#sum()
    const value = this.#checksum?.value ?? null
    this.#checksum = null
    return value
  }

  #sum(): void {
    this.#checksum?.add(this.#bytes.subarray(this.#summedTo, this.#at))
    this.#summedTo = this.#at
  }
}

function truncatedError(): BadInput {
  return new BadInput('the RDB data is truncated', 'copy it again')
}
