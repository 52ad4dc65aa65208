/** The cost model, which access paths, joins and sorts share. The unit is one row of a table scan. */

/** Passing one row through an operator. */
export const ROW_COST = 0.3
/** Sorting one row. */
export const SORT_COST = 2
/** Adding a row to a hash table, and probing the table. */
export const BUILD_COST = 3
export const PROBE_COST = 0.5
/** Reading an index entry without its row. */
export const ENTRY_COST = 1
/** Reading an index entry and fetching its row. */
export const LOOKUP_COST = 10
/** The same in a lookup join, whose rows are scattered over the table. */
export const JOIN_LOOKUP_COST = 3 * LOOKUP_COST
/** The part of a scanned row's cost that is saved if a key filter drops it. */
export const KEY_FILTER_SAVING = 0.4
/** Computing a primary key and reading its row. */
export const GET_COST = 20
/** Computing a key range and finding its start. */
export const SEEK_COST = 35
/** Starting the operators of a lateral join's right side for one row. */
export const RUN_COST = 100
/** Added for each row of a hash table that is not expected to fit in memory, so that almost any other plan wins. */
export const OVERFLOW_COST = 100

/** Beyond this many rows, each doubling adds SORT_COST for each row. */
const SMALL_SORT_ROWS = 64
/** The rows that a sort is expected to hold within the memory limit. */
const MAX_SORT_ROWS = 100_000

/** The cost of a sort that returns only the first `take` of its rows. */
export function sortCost(rows: number, take: number): number {
  const kept = Math.min(rows, take)
  const merges = Math.log2(Math.max(1, kept / SMALL_SORT_ROWS))
  return SORT_COST * (rows + kept * merges) + OVERFLOW_COST * Math.max(0, kept - MAX_SORT_ROWS)
}

/** P17: a transaction that has read more ranges conflicts with any change of the table. */
export const MAX_READ_RANGES = 10_000
/** About ten milliseconds, which a serializable transaction spends rather than risk a retry. */
const CONFLICT_COST = 30_000

/**
 * P17: a serializable commit fails for a change in any range that it has read. This is the cost there of a plan that
 * reads beyond the ranges of another. The factor keeps a table scan from ever beating an index.
 */
export function costWithConflicts(cost: number): number {
  return LOOKUP_COST * cost + CONFLICT_COST
}
