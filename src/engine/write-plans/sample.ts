/** Which rows are looked at first when nobody knows how large they are. */

/** So many are looked at together, however large they are. */
export const FIRST_ROWS = 16

/** A few of them from everywhere; all when they are few. */
export function sampleOf<T>(items: readonly T[]): readonly T[] {
  if (items.length <= FIRST_ROWS) return items
  const step = items.length / FIRST_ROWS
  return Array.from({ length: FIRST_ROWS }, (_one, at) => items[Math.floor(at * step)] as T)
}
