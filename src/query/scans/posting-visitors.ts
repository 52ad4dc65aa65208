/** Visitors of the entries of one token (F20). In each entry, the primary key follows a prefix of `skipped` bytes. */

import type { ByteString } from '../../lib/bytes.ts'
import type { RowSpan } from '../../lib/row-span.ts'
import { compareBytes } from '../../storage/lsm/key-search.ts'
import type { BorrowedRow } from '../../storage/lsm/types.ts'

/** The relative times of passing an entry in a span, of visiting one on its own, and of searching for a key. */
const COST = { spanned: 1, single: 4, search: 64 } as const
/** A merge may lose the time of this many searches before it gives up. */
const TRIAL_SEARCHES = 4
/** A merge tries to pass this many keys with one comparison. */
const STRIDE = 8

/** Merges ascending candidates with the entries, for as long as that is faster than a search for each candidate. */
export class CandidateMerge {
  /** The position of the first undecided candidate. */
  at = 0
  entries = 0
  hasGivenUp = false
  readonly #keys: readonly ByteString[]
  readonly #skipped: number
  readonly #found: ByteString[]
  #cost = 0

  constructor(keys: readonly ByteString[], skipped: number, found: ByteString[]) {
    this.#keys = keys
    this.#skipped = skipped
    this.#found = found
  }

  visit(entry: BorrowedRow): boolean {
    const keys = this.#keys
    const own = keyAfter(entry, this.#skipped)
    for (; this.at < keys.length && (keys[this.at] as ByteString) <= own; this.at++)
      if (keys[this.at] === own) this.#found.push(own)
    this.#count(1, COST.single)
    return !this.hasGivenUp
  }

  visitSpan(span: RowSpan): number {
    if (this.hasGivenUp || span.count === 0) return 0
    const { count } = span
    const keys = this.#keys
    const first = keyInSpan(span, 0, this.#skipped)
    const last = keyInSpan(span, count - 1, this.#skipped)
    while (this.at < keys.length && (keys[this.at] as ByteString) < first) this.at++
    let end = this.at
    while (end + STRIDE <= keys.length && (keys[end + STRIDE - 1] as ByteString) <= last) end += STRIDE
    while (end < keys.length && (keys[end] as ByteString) <= last) end++
    let shared = 0
    while (shared < first.length && first.charCodeAt(shared) === last.charCodeAt(shared)) shared++
    this.#intersect(span, end, shared)
    this.#count(count, COST.spanned)
    return count
  }

  /**
   * Decides the candidates up to `end`, which lie within the span and so have its `shared` first bytes. The next two
   * bytes are compared as a number, which nearly always settles the order.
   */
  #intersect(span: RowSpan, end: number, shared: number): void {
    const { bytes, count, keyStarts, keyEnds } = span
    const keys = this.#keys
    const skipped = this.#skipped
    const offset = skipped + shared
    const isSparse = count > STRIDE * (end - this.at)
    let row = 0
    let stored = headOfEntry(span, 0, offset)
    for (let at = this.at; at < end; at++) {
      const key = keys[at] as ByteString
      const head = headOfKey(key, shared)
      while (isSparse && row + STRIDE < count && headOfEntry(span, row + STRIDE, offset) < head) row += STRIDE
      for (; stored <= head; stored = headOfEntry(span, ++row, offset)) {
        if (stored < head) continue
        const order = compareBytes(
          bytes,
          (keyStarts[row] as number) + skipped,
          keyEnds[row] as number,
          key,
          shared,
        )
        if (order === 0) this.#found.push(key)
        if (order >= 0) break
      }
    }
    this.at = end
  }

  #count(entries: number, cost: number): void {
    this.entries += entries
    this.#cost += entries * cost
    this.hasGivenUp ||= this.#cost > COST.search * (TRIAL_SEARCHES + this.at)
  }
}

/** The two bytes at `offset` as a number. Missing bytes count as zero. */
function headOfKey(key: ByteString, offset: number): number {
  const high = offset < key.length ? key.charCodeAt(offset) << 8 : 0
  return offset + 1 < key.length ? high | key.charCodeAt(offset + 1) : high
}

function headOfEntry({ bytes, keyStarts, keyEnds }: RowSpan, row: number, offset: number): number {
  const at = (keyStarts[row] as number) + offset
  const end = keyEnds[row] as number
  const high = at < end ? (bytes[at] as number) << 8 : 0
  return at + 1 < end ? high | (bytes[at + 1] as number) : high
}

export function keyAfter(entry: BorrowedRow, skipped: number): ByteString {
  const { bytes, keyStart = -1, keyEnd = 0 } = entry
  return keyStart < 0 ? entry.key.slice(skipped) : keyBetween(bytes, keyStart + skipped, keyEnd)
}

export function keyInSpan({ bytes, keyStarts, keyEnds }: RowSpan, row: number, skipped: number): ByteString {
  return keyBetween(bytes, (keyStarts[row] as number) + skipped, keyEnds[row] as number)
}

function keyBetween(bytes: Buffer, start: number, end: number): ByteString {
  if (end - start !== 8) return bytes.toString('latin1', start, end)
  // Most keys are integers, and this is several times faster than a call into native code.
  const byte = (offset: number): number => bytes[start + offset] as number
  return String.fromCharCode(byte(0), byte(1), byte(2), byte(3), byte(4), byte(5), byte(6), byte(7))
}
