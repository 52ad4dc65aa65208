/** Join removal (P9): a left join is dropped if nothing uses its right side, and it repeats no result row. */

import { type BoundQuery, blockOver, type JoinSource, leavesOf, type Source } from '../binder/bound-query.ts'
import { columnUses } from './column-uses.ts'
import { hasVolatileParts } from './conjuncts.ts'
import type { Planning } from './planning.ts'
import { hasAtMostOneMatch } from './unique-joins.ts'

export function withoutUnusedJoins(block: BoundQuery, planning: Planning): BoundQuery {
  if (!hasLeftJoin(block.from)) return block
  const { distinct, grouping, windows, isVolatile } = block
  const ignoresRepeats = distinct !== null && grouping === null && windows.length === 0 && !isVolatile
  const counts = new Map([...columnUses(block)].map(([relation, { length }]) => [relation, length]))
  const remove = (join: JoinSource): boolean => {
    const { right, on } = join
    const own = columnUses({ ...blockOver(right, []), where: on })
    if (
      leavesOf(right).some(({ relation }) => (counts.get(relation) ?? 0) > (own.get(relation)?.length ?? 0))
    )
      return false
    if (hasVolatileParts(right, on, planning) || !(ignoresRepeats || hasAtMostOneMatch(right, on, planning)))
      return false
    if (!planning.allows('join removal')) return false
    for (const [relation, { length }] of own) counts.set(relation, (counts.get(relation) as number) - length)
    return true
  }
  // Later joins come first, because their conditions may be all that uses an earlier one.
  const visit = (source: Source): Source => {
    if (source.kind !== 'join') return source
    const join = { ...source, right: visit(source.right) }
    return join.type === 'left' && remove(join) ? visit(join.left) : { ...join, left: visit(join.left) }
  }
  return { ...block, from: visit(block.from) }
}

function hasLeftJoin(source: Source): boolean {
  return (
    source.kind === 'join' &&
    (source.type === 'left' || hasLeftJoin(source.left) || hasLeftJoin(source.right))
  )
}
