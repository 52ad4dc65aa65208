/**
 * Entries of an order as a reply. C13: those that are too many for one turn are told in slices. The command that meets
 * them throws a LongOrderRead instead of a reply; who asked pins the state, gives it the rows that it wants, some at a
 * time, and takes the reply.
 */
import { must } from '../../../lib/assert.ts'
import type { ByteString } from '../../../lib/bytes.ts'
import type { CommandContext } from '../../context.ts'
import type { Collection } from './collection.ts'
import type { CollectionRows } from './collection-rows.ts'
import { countEntries, entryEnd, skipEntries } from './order-form.ts'
import { CONTENT_AT, childAt } from './order-node.ts'
import { type EntryTelling, type Frame, NO_FRAME, OrderReply } from './order-reply.ts'
import { RowKind } from './row-keys.ts'

/** Entries of some ranks, from the last one on when `isBackwards`. */
export interface ToldRanks {
  readonly start: number
  readonly count: number
  readonly isBackwards: boolean
}

/** What an entry takes besides its text, about. */
const ENTRY_FRAME_BYTES = 32
/** Setting up a reply. */
const REPLY_PRICE = 3_000
/** Nodes that are read, and leaves that are told, in one turn. */
const NODES_TOGETHER = 256

/** Entries from `at` on, or a node that is still to be read; the first entry has the rank `start`. */
interface Part {
  readonly bytes: Buffer | null
  readonly at: number
  readonly number: number
  readonly start: number
}

/** The entries as a reply, or the error reply when they are too much for one. */
export function ranksReply(
  context: CommandContext,
  { head, order, rows }: Collection,
  ranks: ToldRanks,
  telling: EntryTelling,
  frame: Frame = NO_FRAME,
): Buffer {
  const { start, count, isBackwards } = ranks
  const bytes = count === 0 ? 0 : (head.bytes / head.members + ENTRY_FRAME_BYTES) * count
  const isLong = head.root !== 0 && count > context.collections.shape.turnRows
  if (isLong && context.takesTurns && frame.isPart !== true) {
    throw new LongOrderRead(head, rows, ranks, new OrderReply(telling, frame, count, bytes, null), telling)
  }
  context.work.charge(REPLY_PRICE + count * (telling.price ?? 0))
  const reply = new OrderReply(telling, frame, count, bytes, context.work)
  if (isBackwards) order.eachBack(start + count - 1, count, reply.add)
  else order.each(start, count, reply.add)
  if (!reply.isTooLarge && reply.rows.length > 0) reply.fill(rows.getAll(RowKind.value, reply.rows))
  return reply.finish()
}

export class LongOrderRead {
  /** Entries of orders do not expire. */
  readonly needsTick = false
  readonly #rows: CollectionRows
  readonly #telling: EntryTelling
  readonly #reply: OrderReply
  readonly #from: number
  readonly #to: number
  readonly #isBackwards: boolean
  /** What is not told yet, the next part last. */
  readonly #left: Part[] = []
  /** What wanted() has named: nodes, or long texts when there are none. */
  #asked: Part[] = []

  constructor(
    { root, front, back, members }: Collection['head'],
    rows: CollectionRows,
    { start, count, isBackwards }: ToldRanks,
    reply: OrderReply,
    telling: EntryTelling,
  ) {
    this.#rows = rows
    this.#telling = telling
    this.#reply = reply
    this.#from = start
    this.#to = start + count
    this.#isBackwards = isBackwards
    const { form } = telling
    this.#push([
      { bytes: front, at: 0, number: 0, start: 0 },
      { bytes: null, at: 0, number: root, start: countEntries(form, front, 0) },
      { bytes: back, at: 0, number: 0, start: members - countEntries(form, back, 0) },
    ])
  }

  /** What the reply takes so far, with the rows that wanted() has named. */
  get bytes(): number {
    return this.#reply.bytes
  }

  /** The rows that take() is to be given next; none: the reply is complete. */
  wanted(): ByteString[] {
    this.#tellReady()
    this.#asked = []
    if (this.#reply.isTooLarge) return []
    if (this.#reply.rows.length > 0) {
      return this.#reply.rows.map((number) => this.#rows.keyOf(RowKind.value, number))
    }
    while (this.#asked.length < NODES_TOGETHER && this.#left.at(-1)?.bytes === null) {
      this.#asked.push(this.#left.pop() as Part)
    }
    return this.#asked.map(({ number }) => this.#rows.keyOf(RowKind.node, number))
  }

  take(values: readonly (Buffer | null)[]): void {
    if (this.#asked.length === 0) return this.#reply.fill(values)
    const read = this.#asked.map((part, i) => ({ ...part, bytes: must(values[i], 'node'), at: CONTENT_AT }))
    // They stand as they are told; parts are pushed in their order.
    if (this.#isBackwards) read.reverse()
    this.#push(read.flatMap((node) => (node.bytes[0] === 0 ? [node] : this.#childrenOf(node))))
  }

  reply(): Buffer {
    return this.#reply.finish()
  }

  /** Parts in their order. */
  #push(parts: readonly Part[]): void {
    this.#left.push(...(this.#isBackwards ? parts : parts.toReversed()))
  }

  #childrenOf({ bytes, start }: Part & { readonly bytes: Buffer }): Part[] {
    const children: Part[] = []
    let rank = start
    for (let at = CONTENT_AT; at < bytes.length && rank < this.#to; ) {
      const { number, count, end } = childAt(bytes, at)
      if (rank + count > this.#from) children.push({ bytes: null, at: 0, number, start: rank })
      rank += count
      at = end
    }
    return children
  }

  /** Tells what is in front of the next node that is to be read. */
  #tellReady(): void {
    for (let part = this.#left.at(-1); part !== undefined && part.bytes !== null; part = this.#left.at(-1)) {
      if (this.#reply.isTooLarge) return
      this.#left.pop()
      this.#tell(part.bytes, part.at, part.start)
    }
    this.#reply.pause()
  }

  #tell(entries: Buffer, contentAt: number, start: number): void {
    const { form } = this.#telling
    const skipped = Math.max(0, this.#from - start)
    const places: number[] = []
    let at = skipped === 0 ? contentAt : this.#behind(entries, contentAt, skipped)
    for (let rank = start + skipped; rank < this.#to && at < entries.length; rank++) {
      places.push(at)
      at = entryEnd(form, entries, at)
    }
    if (this.#isBackwards) places.reverse()
    for (const place of places) if (!this.#reply.add(entries, place)) return
  }

  #behind(entries: Buffer, at: number, count: number): number {
    const { form } = this.#telling
    return count >= countEntries(form, entries, at) ? entries.length : skipEntries(form, entries, at, count)
  }
}
