/** Table statistics: what the planner knows about the values in a table, from a sample of its rows. */

import type { Value } from '../types/value.ts'

/** All fractions are of the whole table. */
export interface ColumnStatistics {
  readonly nullFraction: number
  /** The number of distinct values other than NULL. */
  readonly distinct: number
  /** The most common values in ascending order, and the fraction of rows with each. */
  readonly common: readonly NonNullable<Value>[]
  readonly frequencies: readonly number[]
  /** Ascending bounds that divide the other values into buckets with equal numbers of rows. */
  readonly histogram: readonly NonNullable<Value>[]
}

export interface TableStatistics {
  /** The table's row count when it was sampled. */
  readonly rows: number
  /** By column id. */
  readonly columns: ReadonlyMap<number, ColumnStatistics>
}
