/** Selection by several criteria. */

/** The first item with the lowest rank. Ranks have one length, and their earlier numbers weigh more. */
export function lowest<Item>(
  items: Iterable<Item>,
  rankOf: (item: Item) => readonly number[],
): Item | undefined {
  let best: Item | undefined
  let bestRank: readonly number[] | null = null
  for (const item of items) {
    const rank = rankOf(item)
    if (bestRank === null || isLower(rank, bestRank)) [best, bestRank] = [item, rank]
  }
  return best
}

function isLower(a: readonly number[], b: readonly number[]): boolean {
  const at = a.findIndex((number, index) => number !== b[index])
  return at >= 0 && (a[at] as number) < (b[at] as number)
}
