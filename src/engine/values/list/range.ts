/** Index ranges of LRANGE and LTRIM. Both ends are inclusive, and negative indexes count from the tail. */
import { parseInteger } from '../../../protocol/integers.ts'

/** The part of a list that a range covers. */
export interface ListRange {
  readonly rank: number
  readonly count: number
}

/** Returns a function that resolves the range for a given list length, or null if an index is not an integer. */
export function rangeOf(start: Buffer, stop: Buffer): ((length: number) => ListRange) | null {
  const first = parseInteger(start)
  const last = parseInteger(stop)
  if (first === null || last === null) return null
  return (length) => {
    const rank = Math.max(0, first < 0 ? length + Number(first) : Number(first))
    const end = Math.min(length - 1, last < 0 ? length + Number(last) : Number(last))
    return end < rank ? { rank: 0, count: 0 } : { rank, count: end - rank + 1 }
  }
}
