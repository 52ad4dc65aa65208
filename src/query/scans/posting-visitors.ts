/** Visitors of the entries of one token (F20). In each entry, the primary key follows a prefix of `skipped` bytes. */

import type { ByteString } from '../../lib/bytes.ts'
import type { RowSpan } from '../../lib/row-span.ts'
import { compareBytes } from '../../storage/lsm/key-search.ts'
import type { BorrowedRow } from '../../storage/lsm/types.ts'

/** The relative times of passing an entry in a span, of visiting one on its own, and of searching for a key. */
const COST = { spanned: 1, single: 4, search: 64 } as const
/** A merge may lose the time of this many searches before it gives up. */
const TRIAL_SEARCHES = 4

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

  /** It compares the stored bytes, and creates no strings. */
  visitSpan({ bytes, count, keyStarts, keyEnds }: RowSpan): number {
    if (this.hasGivenUp) return 0
    const keys = this.#keys
    const skipped = this.#skipped
    for (let low = 0; low < count && this.at < keys.length; this.at++) {
      const key = keys[this.at] as ByteString
      let order = -1
      // The steps grow until one passes the key, and then the search is binary.
      for (let high = count, step = 1; low < high && order !== 0; step *= 4) {
        const row = Math.min(low + step - 1, (low + high) >> 1)
        order = compareBytes(bytes, (keyStarts[row] as number) + skipped, keyEnds[row] as number, key, 0)
        if (order > 0) high = row
        else low = row + 1
      }
      if (order === 0) this.#found.push(key)
      else if (low === count) break
    }
    this.#count(count, COST.spanned)
    return count
  }

  #count(entries: number, cost: number): void {
    this.entries += entries
    this.#cost += entries * cost
    this.hasGivenUp ||= this.#cost > COST.search * (TRIAL_SEARCHES + this.at)
  }
}

export function keyAfter(entry: BorrowedRow, skipped: number): ByteString {
  const { bytes, keyStart = -1, keyEnd = 0 } = entry
  return keyStart < 0 ? entry.key.slice(skipped) : keyBetween(bytes, keyStart + skipped, keyEnd)
}

export function keyBetween(bytes: Buffer, start: number, end: number): ByteString {
  if (end - start !== 8) return bytes.toString('latin1', start, end)
  // Most keys are integers, and this is several times faster than a call into native code.
  const byte = (offset: number): number => bytes[start + offset] as number
  return String.fromCharCode(byte(0), byte(1), byte(2), byte(3), byte(4), byte(5), byte(6), byte(7))
}
