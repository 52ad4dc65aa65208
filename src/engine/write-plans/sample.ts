/** Row sampling: which rows to read first when their sizes are unknown. */

import type { WriteBudget } from './budget.ts'

/** This many rows are read together, however large they are. */
export const FIRST_ROWS = 16
/** Batches grow by at most this factor, because the next rows may be larger, or may exist where others did not. */
export const MORE_ROWS = 8

/** An evenly spaced sample of the items, or all of them if there are few. */
export function sampleOf<T>(items: readonly T[]): readonly T[] {
  if (items.length <= FIRST_ROWS) return items
  const step = items.length / FIRST_ROWS
  return Array.from({ length: FIRST_ROWS }, (_one, at) => items[Math.floor(at * step)] as T)
}

/**
 * A sample determines how many more rows can be fetched together. All of them stay in memory until the command ends, so
 * their total size is limited. `load` returns the size of its rows.
 */
export function loadInSteps<T>(
  items: readonly T[],
  budget: WriteBudget,
  load: (some: readonly T[]) => number,
): void {
  const first = sampleOf(items)
  const firstBytes = load(first)
  if (first.length === items.length) return budget.takeFound(firstBytes)
  let rowBytes = firstBytes / first.length
  for (let at = 0; at < items.length;) {
    const most = MORE_ROWS * Math.max(at, FIRST_ROWS)
    const room = Math.floor(budget.foundBytesLeft / (rowBytes + 1) / 2)
    const next = items.slice(at, at + Math.max(FIRST_ROWS, Math.min(room, most)))
    const size = load(next)
    budget.takeFound(size)
    at += next.length
    rowBytes = Math.max(rowBytes, size / next.length)
  }
}
