/** Reply encoding for stream entries: each entry is its id, followed by its field names and values. */

import { readVarint, varintSize } from '../../../lib/varint.ts'
import { isErrorReply, NULL_ARRAY_REPLY, NULL_REPLY } from '../../../protocol/reply.ts'
import { ReplyWriter } from '../../../protocol/reply-writer.ts'
import type { CommandContext } from '../../context.ts'
import type { Collection } from '../../keyspace/collections/collection.ts'
import { textStart, textsOf } from '../../keyspace/collections/entries.ts'
import { ranksReply } from '../../keyspace/collections/long-range-read.ts'
import { STREAM_ORDER } from '../../keyspace/collections/ordered-entries.ts'
import { type EntryReplyFormat, NO_FRAME, type ReplyFrame } from '../../keyspace/collections/range-reply.ts'
import { PRICE } from '../../state/work.ts'
import { type ListedEntry, ranksBetween } from './entries.ts'
import { FIRST_ID, ID_SIZE, ID_TEXT_MAX, LAST_ID, writeIdText } from './ids.ts'

/** An inclusive id range of at most `count` entries, read from the end if `isBackwards`. */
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
/** The cost per reply byte, priced for the shortest fields. */
const REPLY_BYTE_PRICE = 6
/** The cost of writing a name and a value, besides copying them. */
const FIELD_PRICE = 200
/** Scratch buffer for the text of an id. */
const idBytes = Buffer.alloc(ID_TEXT_MAX)

const REPLY_FORMAT: EntryReplyFormat = {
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

/** A reply with the entries in the range, or an error reply if they exceed the size limit. */
export function entriesReply(
  context: CommandContext,
  stream: Collection,
  { from, to, count, isBackwards }: EntryRange,
  frame: ReplyFrame = NO_FRAME,
): Buffer {
  const { start, end } = ranksBetween(stream.order, from, to)
  const returned = Math.max(0, Math.min(count, end - start))
  const ranks = { start: isBackwards ? end - returned : start, count: returned, isBackwards }
  const reply = ranksReply(context, stream, ranks, REPLY_FORMAT, frame)
  // The number of fields is not known in advance. It is bounded by the reply's memory, which is charged first.
  context.work.charge(reply.length * REPLY_BYTE_PRICE)
  return reply
}

/** A reply with just the first or last entry, or a null reply if the stream is empty. */
export function outerReply(context: CommandContext, stream: Collection, end: 'first' | 'last'): Buffer {
  if (stream.order.length === 0) return NULL_REPLY
  const reply = entriesReply(context, stream, { ...EVERY_ENTRY, count: 1, isBackwards: end === 'last' })
  return isErrorReply(reply) ? reply : reply.subarray(ONE_HEADER_BYTES)
}

/** Writes an array of entries. One that is not in the stream has a null array for its fields. */
export function writeEntries(
  reply: ReplyWriter,
  { rows, work }: Collection,
  entries: readonly ListedEntry[],
): void {
  const stored = entries.flatMap((entry) => entry.stored ?? [])
  const texts = textsOf(rows, stored, ID_SIZE)
  let next = 0
  reply.header('*', entries.length)
  for (const entry of entries) {
    const packed = entry.stored === null ? null : (texts[next++] as Buffer)
    work.charge(2 * PRICE.object + (packed === null ? 0 : readVarint(packed, 0) * FIELD_PRICE))
    reply.header('*', 2)
    writeId(reply, entry.id)
    if (packed === null) reply.reply(NULL_ARRAY_REPLY)
    else writeFields(reply, packed, 0)
  }
}

export function writeId(reply: ReplyWriter, id: Buffer): void {
  reply.bulk(idBytes, 0, writeIdText(idBytes, id))
}

/** Writes the names and values that are packed at `start`. */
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
