/** Row numbers in errors: an error in a multi-row statement names the offending row. */

import { SqlFailure } from './failure.ts'

/** Like map(), but adds the row index to an error that `make` throws, unless there is only one row. */
export function mapRows<T, R>(rows: readonly T[], make: (row: T, at: number) => R): R[] {
  if (rows.length === 1) return [make(rows[0] as T, 0)]
  return rows.map((row, at) => {
    try {
      return make(row, at)
    } catch (error) {
      throw error instanceof SqlFailure ? error.inRow(at) : error
    }
  })
}
