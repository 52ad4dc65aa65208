/**
 * The stream entry format: a 16-byte id, then one text with all fields, which is stored out of line if it is long:
 *
 *   varint field count, then each field's name and value as inline texts
 */
import { joined } from '../../../lib/bytes.ts'
import { readVarint, varintSize, writeVarint } from '../../../lib/varint.ts'
import { limits } from '../../../protocol/limits.ts'
import { errorCodeReply } from '../../../protocol/reply.ts'
import type { CommandContext } from '../../context.ts'
import { type Collection, openCollection } from '../../keyspace/collections/collection.ts'
import { isSame, longText, nameIn, textSize, writeText } from '../../keyspace/collections/entries.ts'
import type { OrderedCollection } from '../../keyspace/collections/ordered-collection.ts'
import { RecordType } from '../../keyspace/records.ts'
import type { Rows } from '../../state/rows.ts'
import { FIRST_ID, ID_SIZE, idAfter } from './ids.ts'

/** The stream at `key`, null when there is none, or the error reply for a key of another type. */
export function openStream(context: CommandContext, key: Buffer): Collection | null | Buffer {
  return openCollection(context, key, RecordType.stream)
}

/** Encodes alternating names and values as the body of an entry. */
export function packFields(words: readonly Buffer[]): Buffer {
  const fields = words.length / 2
  const size = words.reduce((sum, { length }) => sum + textSize(length), varintSize(fields))
  const out = Buffer.allocUnsafe(size)
  let at = writeVarint(out, 0, fields)
  for (const word of words) at = writeText(out, at, word)
  return out
}

/** The inverse of packFields(). Returns views. */
export function unpackFields(packed: Buffer): Buffer[] {
  const fields = readVarint(packed, 0)
  let at = varintSize(fields)
  return Array.from({ length: 2 * fields }, () => {
    const { nameAt, nameEnd } = nameIn(packed, at)
    at = nameEnd
    return packed.subarray(nameAt, nameEnd)
  })
}

/** Returns an error reply if the entry exceeds the size limit, otherwise null. */
export function refuseLargeEntry(packed: Buffer): Buffer | null {
  if (packed.length <= limits.valueBytes) return null
  return errorCodeReply('TOO_LARGE', `entry is ${packed.length} bytes, limit is ${limits.valueBytes}`)
}

/** Appends an entry. `id` must exceed all earlier ids. A null `packed` means that the entry is trimmed at once. */
export function appendEntry({ head, order, rows }: Collection, id: Buffer, packed: Buffer | null): void {
  if (packed !== null) order.insert(order.length, [joined(id, longText(rows, packed))])
  head.lastId = id
  head.added = Math.min(head.added + 1, Number.MAX_SAFE_INTEGER)
}

/** The id of the first or last entry; null when there is none. */
export function outerId(order: OrderedCollection, end: 'first' | 'last'): Buffer | null {
  if (order.length === 0) return null
  return order.entryAt(end === 'first' ? 0 : order.length - 1).subarray(0, ID_SIZE)
}

/** Null when no entry has that id. */
export function rankOf(order: OrderedCollection, id: Buffer): number | null {
  return findById(order, id)?.rank ?? null
}

function findById(order: OrderedCollection, id: Buffer): { rank: number; entry: Buffer } | null {
  const rank = order.countBelow(id)
  if (rank === order.length) return null
  const entry = order.entryAt(rank)
  return isSame(entry, 0, id) ? { rank, entry } : null
}

/** The ranks [start, end) of the entries between two ids, inclusive. */
export function ranksBetween(
  order: OrderedCollection,
  from: Buffer,
  to: Buffer,
): { start: number; end: number } {
  const after = idAfter(to)
  const start = from.equals(FIRST_ID) ? 0 : order.countBelow(from)
  return { start, end: after === null ? order.length : order.countBelow(after) }
}

/** A stream entry in memory: its id and its packed fields. */
export interface StreamEntry {
  readonly id: Buffer
  readonly packed: Buffer
}

/** An id, and the entry as the stream stores it; null if the stream has no such entry. */
export interface ListedEntry {
  readonly id: Buffer
  readonly stored: Buffer | null
}

/** Looks up entries by id. C2: the nodes of one level that are not in memory cause a single miss. */
export function findEntries(rows: Rows, { order, work }: Collection, ids: readonly Buffer[]): ListedEntry[] {
  const found: ListedEntry[] = []
  work.objects(3 * ids.length)
  rows.needEach(ids, (id) => found.push({ id, stored: findById(order, id)?.entry ?? null }))
  return found
}
