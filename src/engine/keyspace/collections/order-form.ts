/**
 * Packed entries of an ordered collection: their layout, their sort keys, and how runs of them are split. List entries
 * have no key. The key of a sorted set entry is its 8-byte score and member; that of a stream entry is its 16-byte id.
 */
import { readVarint, varintSize } from '../../../lib/varint.ts'
import { textEnd, textStart } from './entries.ts'
import { packedSize } from './packed-size.ts'

export interface OrderForm {
  /** The number of bytes before an entry's text. They are part of its key. */
  readonly prefix: number
  /** The text is part of the key too. */
  readonly isByText: boolean
}

export const LIST_ORDER: OrderForm = { prefix: 0, isByText: false }
export const SORTED_SET_ORDER: OrderForm = { prefix: 8, isByText: true }
export const STREAM_ORDER: OrderForm = { prefix: 16, isByText: false }

/** The offset after the entry at `at`. */
export function entryEnd({ prefix }: OrderForm, entries: Buffer, at: number): number {
  const textAt = at + prefix
  const tag = entries[textAt] as number
  return tag < 0x80 && (tag & 1) === 0 ? textAt + 1 + (tag >>> 1) : textEnd(entries, textAt)
}

/** The offset of the entry that is `count` entries after the one at `at`. */
export function skipEntries(form: OrderForm, entries: Buffer, at: number, count: number): number {
  let place = at
  for (let left = count; left > 0; left--) place = entryEnd(form, entries, place)
  return place
}

/** Counts the entries from `at` to the end. */
export function countEntries(form: OrderForm, entries: Buffer, at: number): number {
  let count = 0
  for (let place = at; place < entries.length; count++) place = entryEnd(form, entries, place)
  return count
}

/** What the entry at `at` adds to the collection's byte count. For a list this is its size in Redis (C5). */
export function bytesOfEntry({ prefix }: OrderForm, entries: Buffer, at: number): number {
  if (prefix === 0) return packedSize(entries, at)
  return prefix + Math.floor(readVarint(entries, at + prefix) / 2)
}

export function keyOfEntry({ prefix, isByText }: OrderForm, entries: Buffer, at: number): Buffer {
  const textAt = at + prefix
  if (!isByText) return entries.subarray(at, textAt)
  const start = textStart(entries, textAt)
  const end = textEnd(entries, textAt)
  const key = Buffer.allocUnsafe(prefix + end - start)
  entries.copy(key, 0, at, textAt)
  entries.copy(key, prefix, start, end)
  return key
}

/** Negative if the entry at `at` sorts before `key`, which may be a key prefix; 0 if it has exactly this key. */
export function compareEntry(
  { prefix, isByText }: OrderForm,
  entries: Buffer,
  at: number,
  key: Buffer,
): number {
  const shared = Math.min(prefix, key.length)
  for (let i = 0; i < shared; i++) {
    const difference = (entries[at + i] as number) - (key[i] as number)
    if (difference !== 0) return difference
  }
  if (key.length < prefix) return 1
  if (!isByText) return 0
  const tag = readVarint(entries, at + prefix)
  const start = at + prefix + varintSize(tag)
  return compareBytes(entries, start, start + tag / 2, key, prefix)
}

/** Compares bytes [start, end) of `bytes` with those of `key` from `from` on. */
export function compareBytes(bytes: Buffer, start: number, end: number, key: Buffer, from: number): number {
  const shared = Math.min(end - start, key.length - from)
  for (let i = 0; i < shared; i++) {
    const difference = (bytes[start + i] as number) - (key[from + i] as number)
    if (difference !== 0) return difference
  }
  return end - start - (key.length - from)
}

/** How many entries from `at` on come before `key`, and where the next one begins. */
export function entriesBelow(
  form: OrderForm,
  entries: Buffer,
  at: number,
  key: Buffer,
): { readonly count: number; readonly at: number } {
  let count = 0
  let place = at
  while (place < entries.length && compareEntry(form, entries, place, key) < 0) {
    place = entryEnd(form, entries, place)
    count++
  }
  return { count, at: place }
}

/** The shortest separator that is above the key `left` and not above the next key, `right`. */
export function separatorOf(left: Buffer, right: Buffer): Buffer {
  let length = 0
  while (length < left.length && left[length] === right[length]) length++
  return right.subarray(0, length + 1)
}

/** Splits the entries from `at` on into those at the ascending `positions` and the rest. */
export function takenOut(
  form: OrderForm,
  entries: Buffer,
  at: number,
  places: readonly number[],
): { readonly left: Buffer; readonly gone: Run } {
  const left = [entries.subarray(0, at)]
  const gone: Buffer[] = []
  let from = at
  let passed = 0
  for (const place of places) {
    const start = skipEntries(form, entries, from, place - passed)
    const end = entryEnd(form, entries, start)
    left.push(entries.subarray(from, start))
    gone.push(entries.subarray(start, end))
    from = end
    passed = place + 1
  }
  return {
    left: Buffer.concat([...left, entries.subarray(from)]),
    gone: { bytes: Buffer.concat(gone), count: places.length },
  }
}

/** A run of adjacent entries. */
export interface Run {
  readonly bytes: Buffer
  readonly count: number
}

/** Splits a run so that its first part has at most `keptBytes`, and at least one entry. */
export function splitKeepingFirst(form: OrderForm, run: Run, keptBytes: number): [Run, Run] {
  let at = entryEnd(form, run.bytes, 0)
  let first = 1
  for (let next = entryEnd(form, run.bytes, at); next <= keptBytes; first++) {
    at = next
    next = entryEnd(form, run.bytes, at)
  }
  return splitAt(run, at, first)
}

/** The same for its last part. */
export function splitKeepingLast(form: OrderForm, run: Run, keptBytes: number): [Run, Run] {
  const { bytes, count } = run
  let at = entryEnd(form, bytes, 0)
  let first = 1
  for (; first < count - 1 && bytes.length - at > keptBytes; first++) at = entryEnd(form, bytes, at)
  return splitAt(run, at, first)
}

function splitAt({ bytes, count }: Run, at: number, first: number): [Run, Run] {
  return [
    { bytes: bytes.subarray(0, at), count: first },
    { bytes: bytes.subarray(at), count: count - first },
  ]
}

/**
 * Cuts entries into runs of about equal size, near `full` bytes each, and none above `max` unless it is one entry.
 */
export function cutEntries(form: OrderForm, entries: Buffer, full: number, max: number): Run[] {
  const runs: Run[] = []
  const share = entries.length / Math.ceil(entries.length / full)
  let start = 0
  let count = 0
  for (let at = 0; at < entries.length; ) {
    const end = entryEnd(form, entries, at)
    // An entry that straddles the boundary goes to the run that holds more of it.
    if (count > 0 && (end - start > max || at + end > 2 * share * (runs.length + 1))) {
      runs.push({ bytes: entries.subarray(start, at), count })
      start = at
      count = 0
    }
    count++
    at = end
  }
  if (count > 0) runs.push({ bytes: entries.subarray(start), count })
  return runs
}

/** The entry is bytes [at, end) of `entries`. Returning false stops the iteration. */
export type VisitOrdered = (entries: Buffer, at: number, end: number) => unknown

/** Visits positions [from, to) of the entries that begin at `start`. False if the visitor stopped. */
export function visitEntries(
  form: OrderForm,
  entries: Buffer,
  start: number,
  from: number,
  to: number,
  visit: VisitOrdered,
): boolean {
  let at = skipEntries(form, entries, start, from)
  for (let left = to - from; left > 0 && at < entries.length; left--) {
    const end = entryEnd(form, entries, at)
    if (visit(entries, at, end) === false) return false
    at = end
  }
  return true
}

/** The same backwards. */
export function visitEntriesBack(
  form: OrderForm,
  entries: Buffer,
  start: number,
  from: number,
  to: number,
  visit: VisitOrdered,
): boolean {
  const places: number[] = []
  visitEntries(form, entries, start, from, to, (_entries, at) => places.push(at))
  return places.reverse().every((at) => visit(entries, at, entryEnd(form, entries, at)) !== false)
}
