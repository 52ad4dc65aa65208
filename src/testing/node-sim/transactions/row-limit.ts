/** A low limit on the rows of one command, so that simulated transactions are large (P23) at little cost. */

import { limits } from '../../../protocol/limits.ts'
import { patch } from '../../patch.ts'

export const LOW_ROW_LIMIT = 12

/** Lowers the limit for all nodes of this process. Returns a function that restores it. */
export function lowerRowLimit(): () => void {
  return patch(limits as { sqlChangedRows: number }, 'sqlChangedRows', () => LOW_ROW_LIMIT)
}
