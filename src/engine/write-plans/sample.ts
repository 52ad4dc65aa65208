/** Row sampling: which rows to read first when their sizes are unknown. */

/** This many rows are read together, however large they are. */
export const FIRST_ROWS = 16

/** An evenly spaced sample of the items, or all of them if there are few. */
export function sampleOf<T>(items: readonly T[]): readonly T[] {
  if (items.length <= FIRST_ROWS) return items
  const step = items.length / FIRST_ROWS
  return Array.from({ length: FIRST_ROWS }, (_one, at) => items[Math.floor(at * step)] as T)
}
