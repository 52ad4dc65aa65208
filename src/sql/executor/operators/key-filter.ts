/**
 * Key filters: a join tells the scan that produces its probed column which integer keys its hash table has, so that the
 * scan decodes few of the rows without a match. A filter is a Bloom filter with one hash function: it may pass other
 * keys too, and a scan need not apply it.
 *
 * It may be applied below other joins of any type. If an outer join fills in NULLs for a dropped row, the key is NULL,
 * which has no match either.
 */

import { SPAN_ROWS } from '../../../lib/row-span.ts'
import { indexOf } from '../../binder/column-numbers.ts'
import type { Tuple } from '../../types/value.ts'
import type { Column } from './batch.ts'
import type { SpanFilter } from './span-filters.ts'

const BITS_PER_KEY = 32
/** At most 128 KiB, which the CPU's cache holds. */
const MAX_SIZE_LOG = 20

const numbers = new Float64Array(SPAN_ROWS)

export interface KeyFilter {
  readonly column: number
  readonly passes: (row: Tuple) => boolean
  readonly narrow: SpanFilter
}

/** `keys` are integers or NULL. */
export function keyFilter(column: number, keys: Column): KeyFilter {
  const sizeLog = Math.min(MAX_SIZE_LOG, 32 - Math.clz32(BITS_PER_KEY * (keys.length + 1)))
  const bitOf = (key: number): number => Math.imul(key, 0x9e37_79b1) >>> (32 - sizeLog)
  const words = new Int32Array(2 ** sizeLog / 32)
  for (const key of keys) {
    // A bigint is rounded as the scan rounds it.
    const bit = bitOf(Number(key))
    words[bit >>> 5] = (words[bit >>> 5] as number) | (1 << bit)
  }
  const id = indexOf(column)
  const isSet = (bit: number): number => ((words[bit >>> 5] as number) >>> bit) & 1
  const narrow: SpanFilter = (rows) => {
    if (!rows.numbers(id, numbers)) return false
    const { selected, count } = rows
    let kept = 0
    for (let i = 0; i < count; i++) {
      selected[kept] = selected[i] as number
      kept += isSet(bitOf(numbers[i] as number))
    }
    rows.count = kept
    return true
  }
  return { column, passes: (row) => isSet(bitOf(Number(row.at(id)))) === 1, narrow }
}
