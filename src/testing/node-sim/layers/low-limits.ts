/** Low limits, with which transactions of a few rows spill and commit through layers that take many steps to merge. */

import { SeededRandom } from '../../../lib/random.ts'
import { limits } from '../../../protocol/limits.ts'
import { undoAll } from '../../patch.ts'
import { pick } from '../../random-choice.ts'
import { lowerBackfillLimits, lowerLimits } from '../transactions/row-limit.ts'

/** About what the commit of a small row with one index costs. */
const ROW_COST = 25_000

/** Whether a seed that is not told otherwise runs with these limits. */
export function seedUsesLayers(seed: number): boolean {
  return seed % 4 === 3
}

/** Indexes are built in bulk too. Returns a function that restores the limits. */
export function lowerLayerLimits(seed: number): () => void {
  const random = new SeededRandom(seed).fork('layers')
  const undo = lowerLimits({
    sqlLayerCost: pick(random, [0, 0, 1, 3]) * ROW_COST,
    sqlLayerBlockBytes: pick(random, [1, 1, 60, 300]),
    sqlMergeBlocks: pick(random, [1, 1, 2, limits.sqlMergeBlocks]),
    sqlFreedBlocks: pick(random, [3, limits.sqlFreedBlocks]),
    sqlWriteSetBytes: pick(random, [1, 2_000, limits.sqlWriteSetBytes]),
    sqlMergeSeeks: pick(random, [3, limits.sqlMergeSeeks, limits.sqlMergeSeeks]),
  })
  return undoAll(undo, lowerBackfillLimits(seed))
}
