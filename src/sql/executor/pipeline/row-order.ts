/** Row comparator for ORDER BY, which compares the sort keys of two rows. */

import { compareValues } from '../../types/compare.ts'
import type { Value } from '../../types/value.ts'

export interface SortDirection {
  readonly isDescending: boolean
  readonly nullsFirst: boolean
}

/** Returns a negative number if `a` sorts first. */
export type CompareRows = (a: readonly Value[], b: readonly Value[]) => number

export function rowOrder(directions: readonly SortDirection[]): CompareRows {
  const signs = directions.map(({ isDescending }) => (isDescending ? -1 : 1))
  const nullOrders = directions.map(({ nullsFirst }) => (nullsFirst ? -1 : 1))
  return (a, b) => {
    for (let i = 0; i < signs.length; i++) {
      const left = a[i] as Value
      const right = b[i] as Value
      if (left === null || right === null) {
        if (left !== right) return left === null ? (nullOrders[i] as number) : -(nullOrders[i] as number)
      } else {
        const order = compareValues(left, right)
        if (order !== 0) return (signs[i] as number) * order
      }
    }
    return 0
  }
}
