/** Row comparator for ORDER BY, which compares the sort keys of two rows. */

import { compareValues } from '../types/compare.ts'
import type { Value } from '../types/value.ts'

export interface SortDirection {
  readonly isDescending: boolean
  readonly nullsFirst: boolean
}

/** Returns a negative number if `a` sorts first. */
export type CompareRows = (a: readonly Value[], b: readonly Value[]) => number

export function rowOrder(directions: readonly SortDirection[]): CompareRows {
  const compares = directions.map(compareColumn)
  const [first] = compares
  if (first !== undefined && compares.length === 1) return first
  return (a, b) => {
    for (const compare of compares) {
      const order = compare(a, b)
      if (order !== 0) return order
    }
    return 0
  }
}

function compareColumn({ isDescending, nullsFirst }: SortDirection, column: number): CompareRows {
  const sign = isDescending ? -1 : 1
  const nullOrder = nullsFirst ? -1 : 1
  return (a, b) => {
    const left = a[column] as Value
    const right = b[column] as Value
    if (left === null) return right === null ? 0 : nullOrder
    if (right === null) return -nullOrder
    return sign * compareValues(left, right)
  }
}
