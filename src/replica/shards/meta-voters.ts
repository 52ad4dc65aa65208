/** Voters of the meta group (M24). The other nodes of a cluster with shards are permanent learners. */
import type { PlacedNode } from '../../engine/shards/placement.ts'
import { must } from '../../lib/assert.ts'
import { lowest } from '../../lib/lowest.ts'
import type { PeerId } from '../../protocol/members.ts'

const VOTERS_MAX = 5

/**
 * Spreads the votes over the failure domains, and otherwise prefers the earlier of `candidates`. It chooses fewer
 * voters if only then the loss of any domain leaves a majority, as with four nodes in three domains.
 */
export function chooseMetaVoters(candidates: readonly PlacedNode[]): PeerId[] {
  const chosen: PlacedNode[] = []
  const votesOf = ({ domain }: PlacedNode): number => chosen.filter((other) => other.domain === domain).length
  let tolerant = 0
  while (chosen.length < Math.min(VOTERS_MAX, candidates.length)) {
    const others = candidates.filter((node) => !chosen.includes(node))
    chosen.push(
      must(
        lowest(others, (node) => [votesOf(node)]),
        'candidate',
      ),
    )
    if (chosen.every((node) => 2 * votesOf(node) < chosen.length)) tolerant = chosen.length
  }
  return chosen.slice(0, tolerant || chosen.length).map(({ node }) => node)
}
