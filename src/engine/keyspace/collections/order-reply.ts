/**
 * Entries of an order as one reply: those that stand in their place are written as they come, and texts that are rows
 * of their own are put in once they were read.
 */
import { must } from '../../../lib/assert.ts'
import { limits } from '../../../protocol/limits.ts'
import { type Allocations, ReplyWriter } from '../../../protocol/reply-writer.ts'
import { REPLY_TOO_LARGE } from '../../commands/arguments.ts'
import { readText, rowOfText } from './entries.ts'
import type { OrderForm } from './order-form.ts'

/** What a reply has around its entries. */
export interface Frame {
  /** Of their list: pairs or elements. */
  readonly type: '*' | '&'
  readonly before: Buffer
  readonly after: Buffer
  /** Others follow in the same reply: it is not told in slices, and whoever asks bounds it. */
  readonly isPart?: boolean
}

/** How entries of one type stand in a reply. */
export interface EntryTelling {
  readonly form: OrderForm
  /** What writing an entry costs, beyond visiting and copying it. */
  readonly price?: number
  /** The entry at `at`; `isLong`: all but its text, which comes behind it. */
  write(reply: ReplyWriter, entries: Buffer, at: number, isLong: boolean): void
  longText(text: Buffer): Buffer
}

/** A reply is begun with room for so much at most. */
const FIRST_BYTES_MAX = 1024 * 1024
const LATER_BYTES = 256
const NOTHING = Buffer.alloc(0)
export const NO_FRAME: Frame = { type: '*', before: NOTHING, after: NOTHING }

export class OrderReply {
  readonly #telling: EntryTelling
  readonly #allocations: Allocations | null
  readonly #after: Buffer
  readonly #pieces: Buffer[] = []
  #piece: ReplyWriter
  /** Of all pieces that are complete, and of texts that are to come. */
  #bytes = 0
  /** Texts that are to come: their rows, and their places among the pieces. */
  #rows: number[] = []
  #places: number[] = []

  /** `count` entries follow, which take `bytes`, about. `allocations` is null for a reply that is built in slices. */
  constructor(
    telling: EntryTelling,
    { type, before, after }: Frame,
    count: number,
    bytes: number,
    allocations: Allocations | null,
  ) {
    this.#allocations = allocations
    this.#telling = telling
    this.#after = after
    this.#piece = new ReplyWriter(Math.min(Math.ceil(bytes), FIRST_BYTES_MAX), allocations)
    this.#piece.reply(before)
    this.#piece.header(type, count)
  }

  /** Written so far, with the texts that are still to be read. */
  get bytes(): number {
    return this.#bytes + this.#piece.size
  }

  get isTooLarge(): boolean {
    return this.bytes > limits.multipleReplyBytes
  }

  /** Rows of values that fill() is to be given. */
  get rows(): readonly number[] {
    return this.#rows
  }

  /** False: no reply may be as long. */
  readonly add = (entries: Buffer, at: number): boolean => {
    const { form, write } = this.#telling
    const textAt = at + form.prefix
    const row = form.isByText ? 0 : rowOfText(entries, textAt)
    write(this.#piece, entries, at, row !== 0)
    if (row !== 0) {
      this.#bytes += readText(entries, textAt).length + this.#piece.size
      this.#pieces.push(this.#piece.finish(), NOTHING)
      this.#rows.push(row)
      this.#places.push(this.#pieces.length - 1)
      this.#piece = new ReplyWriter(LATER_BYTES, this.#allocations)
    }
    return !this.isTooLarge
  }

  fill(values: readonly (Buffer | null)[]): void {
    for (const [i, place] of this.#places.entries()) {
      const value = must(values[i], 'long value')
      // Its piece, and its part of the whole reply.
      this.#allocations?.allocate(2 * value.length)
      this.#pieces[place] = this.#telling.longText(value)
    }
    this.#rows = []
    this.#places = []
  }

  /** What was written so far takes no more room than it needs: more comes in another turn. */
  pause(): void {
    if (this.#piece.size < FIRST_BYTES_MAX) return
    this.#bytes += this.#piece.size
    this.#pieces.push(this.#piece.finish())
    this.#piece = new ReplyWriter(FIRST_BYTES_MAX)
  }

  finish(): Buffer {
    if (this.isTooLarge) return REPLY_TOO_LARGE
    this.#piece.reply(this.#after)
    const last = this.#piece.finish()
    return this.#pieces.length === 0 ? last : Buffer.concat([...this.#pieces, last])
  }
}
