/** List element operations: opening a list, reading, searching, pushing and bulk loading. */
import { viewOf } from '../../../lib/bytes.ts'
import { readVarint } from '../../../lib/varint.ts'
import { limits } from '../../../protocol/limits.ts'
import { errorCodeReply } from '../../../protocol/reply.ts'
import type { CommandContext } from '../../context.ts'
import { Collection, openCollection } from '../../keyspace/collections/collection.ts'
import { isSame, longText, readText, rowOfText, textsOf } from '../../keyspace/collections/entries.ts'
import type { Encoding } from '../../keyspace/collections/head.ts'
import { RowKind } from '../../keyspace/collections/row-keys.ts'
import { RecordType } from '../../keyspace/records.ts'
import { CommandAborted } from '../../state/abort.ts'
import { PRICE } from '../../state/work.ts'
import { encodingOfNew, growEncoding } from './encoding.ts'

/** The ends of a list. The head is on the left. */
export const ENDS = ['LEFT', 'RIGHT'] as const
export type ListEnd = (typeof ENDS)[number]

/**
 * A search examines elements in batches of this size, or a quarter of those already passed if that is more. Batches
 * grow so that an uncached list causes few misses. They grow slowly because elements read after a match are charged too
 * (C13).
 */
const FIRST_PART = 128
const PASSED_PER_PART = 4
/** The bytes of long elements that are compared in one batch. */
const COMPARE_BATCH_BYTES = 4 * 1024 * 1024
/** Every row that a command has read stays in memory until it ends. */
const TOO_MANY_CANDIDATES = errorCodeReply(
  'TOO_LARGE',
  `the command would compare more than ${limits.multipleReplyBytes} bytes of list elements; keep long values in keys of their own`,
)

/** The list at `key`, null when there is none, or the error reply for a key of another type. */
export function openList(context: CommandContext, key: Buffer): Collection | null | Buffer {
  return openCollection(context, key, RecordType.list)
}

export function newList(context: CommandContext, key: Buffer): Collection {
  return new Collection(context, key, RecordType.list, null)
}

/** Reads `count` elements from `rank`, forwards or backwards. Returns null if they exceed the reply size limit. */
export function readElements(
  { order, rows, work }: Collection,
  rank: number,
  count: number,
  isBackwards = false,
): Buffer[] | null {
  work.objects(count)
  const entries: Buffer[] = []
  let bytes = 0
  const visit = (all: Buffer, at: number, end: number): boolean => {
    entries.push(viewOf(all, at, end))
    bytes += readText(all, at).length
    return bytes <= limits.multipleReplyBytes
  }
  if (isBackwards) order.eachBack(rank, count, visit)
  else order.each(rank, count, visit)
  return bytes > limits.multipleReplyBytes ? null : textsOf(rows, entries, 0)
}

/** Reads all elements, without a size limit. */
export function allElements({ order, rows, work }: Collection): Buffer[] {
  work.objects(order.length)
  const entries: Buffer[] = []
  order.each(0, order.length, (all, at, end) => {
    entries.push(viewOf(all, at, end))
  })
  return textsOf(rows, entries, 0)
}

/**
 * Visits the ranks of the elements that equal `element`, forwards from the head or backwards from the tail. At most
 * `most` elements are examined. `visit` returns false to stop.
 */
export function eachEqual(
  context: CommandContext,
  list: Collection,
  element: Buffer,
  { isBackwards, most }: { readonly isBackwards: boolean; readonly most: number },
  visit: (rank: number) => boolean,
): void {
  const { order } = list
  const { length } = element
  let candidates: Candidate[] = []
  let passed = 0
  let partEnd = FIRST_PART
  let compared = 0
  const flush = (): boolean => {
    const part = candidates
    candidates = []
    const bytes = part.length * length
    compared += bytes
    if (compared > limits.multipleReplyBytes) throw new CommandAborted(TOO_MANY_CANDIDATES)
    context.scannedBytes += bytes
    context.work.charge(part.length * PRICE.object + bytes * PRICE.copiedByte)
    return equalAmong(list, element, part).every(({ rank }) => visit(rank))
  }
  const look = (entries: Buffer, at: number, end: number): boolean => {
    const rank = isBackwards ? order.length - 1 - passed : passed
    passed++
    if (Math.floor(readVarint(entries, at) / 2) === length) {
      const row = rowOfText(entries, at)
      context.work.charge(PRICE.skippedEntry + (row === 0 ? length : 0))
      if (row !== 0 || isSame(entries, end - length, element)) candidates.push({ rank, row })
    }
    if (passed < partEnd && candidates.length * length < COMPARE_BATCH_BYTES) return true
    partEnd = passed + Math.max(FIRST_PART, passed / PASSED_PER_PART)
    return flush()
  }
  if (isBackwards) order.eachBack(order.length - 1, most, look)
  else order.each(0, most, look)
  flush()
}

/** An inline element that matches (row 0), or an out-of-line element of the right length in that row. */
interface Candidate {
  readonly rank: number
  readonly row: number
}

/** Keeps the candidates that match, reading the out-of-line ones in one batch. */
function equalAmong(
  { rows }: Collection,
  element: Buffer,
  candidates: readonly Candidate[],
): readonly Candidate[] {
  const long = candidates.filter(({ row }) => row !== 0)
  if (long.length === 0) return candidates
  const values = rows.getAll(
    RowKind.value,
    long.map(({ row }) => row),
  )
  let next = 0
  return candidates.filter(({ row }) => row === 0 || values[next++]?.equals(element) === true)
}

/** Pushes the elements one by one, so the last one pushed on the left becomes the head. */
export function pushElements(
  context: CommandContext,
  list: Collection,
  elements: readonly Buffer[],
  end: ListEnd,
): void {
  const { head, order, rows } = list
  growEncoding(context, head, elements)
  context.work.objects(elements.length)
  const entries = elements.map((element) => longText(rows, element))
  if (end === 'LEFT') order.insert(0, entries.reverse())
  else order.insert(order.length, entries)
}

/** Builds an unsaved list. A null `encoding` selects the one that Redis would use after RESTORE. */
export function makeList(
  context: CommandContext,
  key: Buffer,
  elements: readonly Buffer[],
  encoding: Encoding | null = null,
): Collection {
  const list = newList(context, key)
  list.head.encoding = encoding ?? encodingOfNew(context, elements)
  context.work.objects(elements.length)
  list.order.fill(Buffer.concat(elements.map((element) => longText(list.rows, element))), elements.length)
  return list
}
