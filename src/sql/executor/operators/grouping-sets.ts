/** Aggregation by grouping sets: the input is read once, and each set has a hash aggregate of its own. */

import type { GroupingSets } from '../../binder/bound-query.ts'
import type { Evaluate } from '../../expression/expression.ts'
import type { Value } from '../../types/value.ts'
import { type CompiledGrouping, HashAggregate } from '../pipeline/hash-aggregate.ts'
import { ComputedRow, type Operator } from '../pipeline/operator.ts'
import type { Input, OperatorRun } from './operator-run.ts'

/** The memory of a hash aggregate without groups, and for each of its keys. */
const SET_BYTES = 600
const KEY_BYTES = 16
/** What one column of a group weighs in a time slice. */
const COLUMN_BYTES = 64

export class GroupingSetsRun {
  readonly #grouped: CompiledGrouping
  readonly #sets: GroupingSets
  readonly #operator: OperatorRun
  /** The index of the set that rows are now added to. */
  #current = 0

  constructor(grouped: CompiledGrouping, sets: GroupingSets, operator: OperatorRun) {
    this.#grouped = grouped
    this.#sets = sets
    this.#operator = operator
  }

  /** Repeats each batch for each set, so that the work on one row can pause between sets. */
  *repeated(input: Input): Input {
    for (const batch of input) {
      if (typeof batch === 'string') yield batch
      else for (this.#current = 0; this.#current < this.#sets.keys.length; this.#current++) yield batch
    }
  }

  /** The operator that takes the rows of repeated(). It emits the groups of one set after the other. */
  sink(next: Operator<ComputedRow>): Operator {
    const aggregates: HashAggregate[] = []
    const aggregateOf = (set: number): HashAggregate => {
      aggregates[set] ??= this.#open(this.#sets.keys[set] as readonly number[], next)
      return aggregates[set]
    }
    let finished = 0
    return {
      add: (row) => aggregateOf(this.#current).add(row),
      finish: (slice) => {
        for (; finished < this.#sets.keys.length; finished++)
          if (!aggregateOf(finished).finish(slice)) return false
        return next.finish(slice)
      },
    }
  }

  /** The keys that are not in `set` are NULL in its groups. */
  #open(set: readonly number[], next: Operator<ComputedRow>): HashAggregate {
    const { keys, factories } = this.#grouped
    const { groupings } = this.#sets
    this.#operator.take(SET_BYTES + KEY_BYTES * set.length, 'GROUP BY')
    const add = ({ values }: ComputedRow): boolean => {
      const all = new Array<Value>(keys.length + factories.length).fill(null)
      const isGrouped = groupings.size === 0 ? null : new Set(set)
      this.#operator.execution.slice.weigh?.(COLUMN_BYTES * all.length)
      for (let i = 0; i < values.length; i++) all[set[i] ?? keys.length + i - set.length] = values[i] as Value
      for (const [aggregate, args] of groupings)
        all[keys.length + aggregate] = args.reduce((mask, key) => 2 * mask + (isGrouped?.has(key) ? 0 : 1), 0)
      return next.add(new ComputedRow(all))
    }
    const grouped = { ...this.#grouped, keys: set.map((key) => keys[key] as Evaluate) }
    return new HashAggregate(grouped, this.#operator, { add, finish: () => true })
  }
}
