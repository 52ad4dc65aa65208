/** Aggregation by grouping sets: the input is read once, and each set has a hash aggregate of its own. */

import type { GroupingSets } from '../../binder/bound-query.ts'
import type { Evaluate } from '../../expression/expression.ts'
import type { Value } from '../../types/value.ts'
import { type CompiledGrouping, HashAggregate } from '../pipeline/hash-aggregate.ts'
import { ComputedRow, type Operator } from '../pipeline/operator.ts'
import type { OperatorRun } from './operator-run.ts'

/** The memory of a hash aggregate without groups, and for each of its keys. */
const SET_BYTES = 600
const KEY_BYTES = 16
/** What one column of a group weighs in a time slice. */
const COLUMN_BYTES = 64

/** The table of the set at `index`. The keys that are not in that set are NULL in the groups that it emits. */
export function tableOfSet(
  grouped: CompiledGrouping,
  sets: GroupingSets,
  index: number,
  context: Pick<OperatorRun, 'frame' | 'memory' | 'execution'>,
  next: Operator<ComputedRow>,
): HashAggregate {
  const { keys, accumulators } = grouped
  const { groupings } = sets
  const set = sets.keys[index] as readonly number[]
  context.memory.take(SET_BYTES + KEY_BYTES * set.length, 'GROUP BY')
  const add = ({ values }: ComputedRow): boolean => {
    const all = new Array<Value>(keys.length + accumulators.length).fill(null)
    const isGrouped = groupings.size === 0 ? null : new Set(set)
    context.execution.slice.weigh?.(COLUMN_BYTES * all.length)
    for (let i = 0; i < values.length; i++) all[set[i] ?? keys.length + i - set.length] = values[i] as Value
    for (const [aggregate, args] of groupings)
      all[keys.length + aggregate] = args.reduce((mask, key) => 2 * mask + (isGrouped?.has(key) ? 0 : 1), 0)
    return next.add(new ComputedRow(all))
  }
  const ofSet = { ...grouped, keys: set.map((key) => keys[key] as Evaluate) }
  return new HashAggregate(ofSet, context, { add, finish: () => true })
}
