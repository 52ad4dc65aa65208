/**
 * Parameterized joins (P9). A lookup join needs a table on its right side. A join, grouping or union there is planned a
 * second time, with the columns of the left row as parameters, so that it reads only the rows of one key in each run.
 * EXISTS over a table gains too, if a key has many rows, because each run stops at the first. So does a table
 * whose GIN index serves the join condition (F20).
 */

import type { Source } from '../binder/bound-query.ts'
import type { Expression } from '../expression/expression.ts'
import { usesOuterValue } from '../expression-binder/conditions.ts'
import { isCorrelatedSearch } from './access-path.ts'
import { hasVolatileParts, joinConditions, relationsOfSource } from './conjuncts.ts'
import { RUN_COST } from './costs.ts'
import { isIndexedSearch } from './join-estimates.ts'
import { hasWith, type LateralNode, type PlanNode, someNode } from './plan.ts'
import type { Planning } from './planning.ts'
import { withFallback } from './restarts.ts'
import { ginKeysOf } from './token-matching.ts'

/** Nested sources would otherwise be planned an exponential number of times. */
const MAX_PARAMETERIZED_PLANS = 24
/** One run must be this much cheaper than the whole source, because the left side may have more rows than expected. */
const MIN_RUN_GAIN = 4

export type ParameterizedPlan = Pick<LateralNode, 'right' | 'parameters'>

/** Returns `join`, which joins `left` with the source on these conditions, or a cheaper lateral join with its rows. */
export type Parameterize = (join: PlanNode, left: PlanNode, on: readonly Expression[]) => PlanNode

/** `whole` is the plan for all rows of the source, and `planRun` makes that for one left row. */
export function parameterizer(
  { type, source }: { readonly type: LateralNode['type']; readonly source: Source },
  whole: PlanNode,
  planRun: (on: readonly Expression[]) => ParameterizedPlan,
  planning: Planning,
): Parameterize {
  const needsOneRow = type === 'semi' || type === 'anti'
  const needsSearch = whole.kind === 'scan' && !needsOneRow
  if (needsSearch && ginKeysOf(whole.table).length === 0) return (join) => join
  const known: { readonly on: readonly Expression[]; readonly plan: ParameterizedPlan | null }[] = []
  const planOf = (on: readonly Expression[]): ParameterizedPlan | null => {
    const found = known.find(
      (one) => one.on.length === on.length && one.on.every((part, i) => part === on[i]),
    )
    if (found !== undefined) return found.plan
    const isPossible =
      ((!needsSearch && joinConditions(on, relationsOfSource(source)).keys.length > 0) ||
        on.some((one) => isIndexedSearch(one, planning))) &&
      !hasVolatileParts(source, on, planning) &&
      !hasWith(whole) &&
      planning.parameterizedPlans++ < MAX_PARAMETERIZED_PLANS &&
      planning.allows('parameterized joins')
    const planned = isPossible ? planRun(on) : null
    const plan = planned !== null && someNode(planned.right, isKeyedScan) ? planned : null
    known.push({ on, plan })
    return plan
  }
  return (join, left, on) => {
    const isNestedLoop = join.kind === 'join' && join.keys.length === 0
    // A lookup join adapts to the number of left rows, so only a large gain displaces it.
    const most =
      whole.kind === 'scan' && !isNestedLoop ? left.cost + (join.cost - left.cost) / MIN_RUN_GAIN : join.cost
    const costWith = (run: number): number => left.cost + left.rows * (RUN_COST + run)
    const plan = costWith(0) < most ? planOf(on) : null
    if (plan === null) return join
    const { right } = plan
    const run = needsOneRow && isStreamed(right) ? right.cost / Math.max(1, right.rows) : right.cost
    if (MIN_RUN_GAIN * run > whole.cost || costWith(run) >= most) return join
    const lateral: LateralNode = {
      kind: 'lateral',
      type,
      left,
      ...plan,
      rows: join.rows,
      cost: costWith(run),
    }
    return withFallback(lateral, join, planning)
  }
}

function isKeyedScan(node: PlanNode): boolean {
  return (
    node.kind === 'scan' &&
    (node.access.points.flat().some(usesOuterValue) || isCorrelatedSearch(node.access))
  )
}

/** Whether the node returns the first rows of a key before it has read the others. */
function isStreamed(node: PlanNode): boolean {
  if (node.kind === 'restart') return isStreamed(node.inputs[0])
  if (node.kind === 'filter') return isStreamed(node.input)
  if (node.kind === 'lateral' || (node.kind === 'join' && node.lookups !== null)) return isStreamed(node.left)
  return isKeyedScan(node)
}
