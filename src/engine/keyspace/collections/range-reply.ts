/**
 * Reply builder for entries of an ordered collection. Inline entries are written as they arrive. Texts that have their
 * own rows are filled in once they have been read.
 */
import { must } from '../../../lib/assert.ts'
import { REPLY_TOO_LARGE } from '../../../protocol/arguments.ts'
import { limits } from '../../../protocol/limits.ts'
import { type Allocations, ReplyWriter } from '../../../protocol/reply-writer.ts'
import { readText, rowOfText } from './entries.ts'
import type { OrderedForm } from './ordered-entries.ts'

/** What surrounds the entries in a reply. */
export interface ReplyFrame {
  /** The type of the list of entries: elements or pairs. */
  readonly type: '*' | '&'
  readonly before: Buffer
  readonly after: Buffer
  /** This is one of several parts of a reply. It is never read in slices, and the caller bounds its size. */
  readonly isPart?: boolean
}

/** How entries of one type are written to a reply. */
export interface EntryReplyFormat {
  readonly form: OrderedForm
  /** What writing an entry costs, beyond visiting and copying it. */
  readonly price?: number
  /** Writes the entry at `at`. With `isLong` it omits the text, which is appended later. */
  write(reply: ReplyWriter, entries: Buffer, at: number, isLong: boolean): void
  longText(text: Buffer): Buffer
}

/** The maximum initial capacity of a reply. */
const FIRST_BYTES_MAX = 1024 * 1024
const LATER_BYTES = 256
const NOTHING = Buffer.alloc(0)
export const NO_FRAME: ReplyFrame = { type: '*', before: NOTHING, after: NOTHING }

export class RangeReply {
  readonly #format: EntryReplyFormat
  readonly #allocations: Allocations | null
  readonly #after: Buffer
  readonly #chunks: Buffer[] = []
  #chunk: ReplyWriter
  /** The size of all finished chunks and pending texts. */
  #bytes = 0
  /** Pending texts: their rows, and the chunks reserved for them. */
  #rows: number[] = []
  #chunkIndexes: number[] = []

  /** `count` entries of about `bytes` in total follow. `allocations` is null for a reply that is built in slices. */
  constructor(
    format: EntryReplyFormat,
    { type, before, after }: ReplyFrame,
    count: number,
    bytes: number,
    allocations: Allocations | null,
  ) {
    this.#allocations = allocations
    this.#format = format
    this.#after = after
    this.#chunk = new ReplyWriter(Math.min(Math.ceil(bytes), FIRST_BYTES_MAX), allocations)
    this.#chunk.reply(before)
    this.#chunk.header(type, count)
  }

  /** Written so far, with the texts that are still to be read. */
  get bytes(): number {
    return this.#bytes + this.#chunk.size
  }

  get isTooLarge(): boolean {
    return this.bytes > limits.multipleReplyBytes
  }

  /** The value rows to pass to fill(). */
  get rows(): readonly number[] {
    return this.#rows
  }

  /** Returns false once the reply exceeds the size limit. */
  readonly add = (entries: Buffer, at: number): boolean => {
    const { form, write } = this.#format
    const textAt = at + form.prefix
    const row = form.isByText ? 0 : rowOfText(entries, textAt)
    write(this.#chunk, entries, at, row !== 0)
    if (row !== 0) {
      this.#bytes += readText(entries, textAt).length + this.#chunk.size
      this.#chunks.push(this.#chunk.finish(), NOTHING)
      this.#rows.push(row)
      this.#chunkIndexes.push(this.#chunks.length - 1)
      this.#chunk = new ReplyWriter(LATER_BYTES, this.#allocations)
    }
    return !this.isTooLarge
  }

  fill(values: readonly (Buffer | null)[]): void {
    for (const [i, index] of this.#chunkIndexes.entries()) {
      const value = must(values[i], 'long value')
      // Once for its chunk, and once for its part of the whole reply.
      this.#allocations?.allocate(2 * value.length)
      this.#chunks[index] = this.#format.longText(value)
    }
    this.#rows = []
    this.#chunkIndexes = []
  }

  /** Ends a time slice. A large chunk is finished, so that it takes no more memory than it needs. */
  pause(): void {
    if (this.#chunk.size < FIRST_BYTES_MAX) return
    this.#bytes += this.#chunk.size
    this.#chunks.push(this.#chunk.finish())
    this.#chunk = new ReplyWriter(FIRST_BYTES_MAX)
  }

  finish(): Buffer {
    if (this.isTooLarge) return REPLY_TOO_LARGE
    this.#chunk.reply(this.#after)
    const last = this.#chunk.finish()
    return this.#chunks.length === 0 ? last : Buffer.concat([...this.#chunks, last])
  }
}
