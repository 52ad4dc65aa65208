/** Local plans: write plans as the gateway node runs them, without the checks that only apply needs (Q6, Q10). */

import type { CompiledWritePlan } from '../../engine/write-plans/compiled.ts'
import type { Evaluate } from '../../sql/expression/expression.ts'
import { SEQ_COLUMN } from '../../sql/schema/definition.ts'
import type { SearchSnapshot } from '../../sql/write-format/write-plan.ts'

/**
 * A row that has not changed since the search still matches, and its condition can be a list of thousands of rows.
 * `onChanged` is told the `_seq` of each other row.
 */
export function localPlan(
  plan: CompiledWritePlan,
  found: SearchSnapshot | null,
  onChanged?: (seq: number) => void,
): CompiledWritePlan {
  if (plan.kind === 'insert') return plan.basis === null ? plan : { ...plan, basis: null }
  const matches = plan.target.condition
  if (found === null || matches === null) return plan
  const condition: Evaluate = (row, frame) => {
    const seq = Number(row.at(SEQ_COLUMN))
    if (seq <= found.seq) return true
    onChanged?.(seq)
    return matches(row, frame)
  }
  return { ...plan, target: { ...plan.target, condition } }
}
