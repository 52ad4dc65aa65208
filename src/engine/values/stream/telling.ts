/** Entries of streams in replies: each is its id, and its names and values. */

import { readVarint, varintSize } from '../../../lib/varint.ts'
import { isErrorReply, NULL_REPLY } from '../../../protocol/reply.ts'
import { ReplyWriter } from '../../../protocol/reply-writer.ts'
import type { CommandContext } from '../../context.ts'
import type { Collection } from '../../keyspace/collections/collection.ts'
import { textStart } from '../../keyspace/collections/entries.ts'
import { ranksReply } from '../../keyspace/collections/long-order-read.ts'
import { STREAM_ORDER } from '../../keyspace/collections/order-form.ts'
import { type EntryTelling, type Frame, NO_FRAME } from '../../keyspace/collections/order-reply.ts'
import { PRICE } from '../../state/work.ts'
import { ranksBetween } from './entries.ts'
import { FIRST_ID, ID_SIZE, ID_TEXT_MAX, LAST_ID, writeIdText } from './ids.ts'

/** Which entries, ends included; `count` at most, from the end when `isBackwards`. */
export interface EntryRange {
  readonly from: Buffer
  readonly to: Buffer
  readonly count: number
  readonly isBackwards: boolean
}

export const EVERY_ENTRY: EntryRange = {
  from: FIRST_ID,
  to: LAST_ID,
  count: Number.POSITIVE_INFINITY,
  isBackwards: false,
}

/** '*1' and its line end. */
const ONE_HEADER_BYTES = 4
/** Of a reply of the shortest fields. */
const REPLY_BYTE_PRICE = 6
/** An id as text, until it is copied. */
const idBytes = Buffer.alloc(ID_TEXT_MAX)

const TELLING: EntryTelling = {
  form: STREAM_ORDER,
  price: 2 * PRICE.object,
  write: (reply, entries, at, isLong) => {
    reply.header('*', 2)
    reply.bulk(idBytes, 0, writeIdText(idBytes, entries, at))
    if (!isLong) writeFields(reply, entries, textStart(entries, at + ID_SIZE))
  },
  longText: (packed) => {
    const reply = new ReplyWriter(packed.length)
    writeFields(reply, packed, 0)
    return reply.finish()
  },
}

/** Those of the range, or the error reply when they are too much for one. */
export function entriesReply(
  context: CommandContext,
  stream: Collection,
  { from, to, count, isBackwards }: EntryRange,
  frame: Frame = NO_FRAME,
): Buffer {
  const { start, end } = ranksBetween(stream.order, from, to)
  const told = Math.max(0, Math.min(count, end - start))
  const ranks = { start: isBackwards ? end - told : start, count: told, isBackwards }
  const reply = ranksReply(context, stream, ranks, TELLING, frame)
  // How many fields there are is not known before; the reply's memory, charged first, bounds them.
  context.work.charge(reply.length * REPLY_BYTE_PRICE)
  return reply
}

/** The first or last entry by itself; null when there is none. */
export function outerReply(context: CommandContext, stream: Collection, end: 'first' | 'last'): Buffer {
  if (stream.order.length === 0) return NULL_REPLY
  const reply = entriesReply(context, stream, { ...EVERY_ENTRY, count: 1, isBackwards: end === 'last' })
  return isErrorReply(reply) ? reply : reply.subarray(ONE_HEADER_BYTES)
}

/** Names and values as they are packed at `start`. */
function writeFields(reply: ReplyWriter, packed: Buffer, start: number): void {
  const fields = readVarint(packed, start)
  reply.header('*', 2 * fields)
  let at = start + varintSize(fields)
  for (let words = 2 * fields; words > 0; words--) {
    const tag = readVarint(packed, at)
    const from = at + varintSize(tag)
    at = from + tag / 2
    reply.bulk(packed, from, at)
  }
}
