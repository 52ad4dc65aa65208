/** Hash aggregation for GROUP BY and aggregates. It emits one row per group: the keys, then the aggregate results. */

import { must } from '../../lib/assert.ts'
import { GrowingMap } from '../../lib/growing-map.ts'
import type { Slice } from '../../lib/slice.ts'
import { accumulators } from '../expression/accumulate.ts'
import type { Evaluate, Expression } from '../expression/expression.ts'
import type { Accumulator, Aggregate } from '../functions/aggregate.ts'
import { LONG_KINDS } from '../types/sql-type.ts'
import type { Tuple, Value } from '../types/value.ts'
import { type HashKey, hashKeyOf, hashKeyOfRow } from './hash-key.ts'
import { ComputedRow, type Operator, type RunContext } from './operator.ts'
import { retainValue, sizeOfValues } from './retained-values.ts'

/** What all groups share. */
export interface CompiledGrouping {
  readonly keys: readonly Evaluate[]
  /** Create the accumulators of a group. */
  readonly factories: readonly (() => Accumulator)[]
  /** If set, the input can stop at the first row for which this is not NULL. */
  readonly first: Evaluate | null
  /** Whether the memory of some aggregate can grow with each row. */
  readonly grows: boolean
}

/** With `isFirst`, the only aggregate is MIN or MAX, and the input is ordered so that its result comes first. */
export function compileGrouping(
  keys: readonly Expression[],
  aggregates: readonly Aggregate[],
  compile: (expression: Expression) => Evaluate,
  isFirst = false,
): CompiledGrouping {
  return {
    keys: keys.map(compile),
    factories: aggregates.map((aggregate) => accumulators(aggregate, compile)),
    first: isFirst ? compile(must(aggregates[0]?.args[0], 'argument')) : null,
    grows: aggregates.some(
      ({ isDistinct, aggregate, type }) =>
        isDistinct || aggregate.dependsOnOrder || LONG_KINDS.has(type.kind),
    ),
  }
}

interface Group {
  readonly keys: readonly Value[]
  /** Emptied once the group's row is emitted. */
  accumulators: readonly Accumulator[]
  /** The memory of the accumulators when they were last measured. */
  bytes: number
}

/** The memory of a Map entry and a group, without its keys. */
const GROUP_BYTES = 96

export class HashAggregate implements Operator {
  readonly #grouped: CompiledGrouping
  readonly #context: RunContext
  readonly #next: Operator<ComputedRow>
  readonly #groups = new GrowingMap<HashKey, Group>()
  /** The groups in order of first appearance. */
  readonly #inOrder: Group[] = []
  readonly #values: Value[]
  #at = 0
  #isEmitted = false

  constructor(grouped: CompiledGrouping, context: RunContext, next: Operator<ComputedRow>) {
    this.#grouped = grouped
    this.#context = context
    this.#next = next
    this.#values = grouped.keys.map(() => null)
    // Without keys there is exactly one group, even if the input is empty.
    if (grouped.keys.length === 0) this.#groups.add('', this.#newGroup())
  }

  add(row: Tuple): boolean {
    const { frame } = this.#context
    const group = this.#groupOf(row)
    const { accumulators: all } = group
    for (let i = 0; i < all.length; i++) (all[i] as Accumulator).add(row, frame)
    const { first, grows } = this.#grouped
    if (grows) this.#accountMemory(group)
    return first === null || first(row, frame) === null
  }

  finish(slice: Slice): boolean {
    if (!this.#isEmitted && !this.#emit(slice)) return false
    this.#isEmitted = true
    return this.#next.finish(slice)
  }

  #groupOf(row: Tuple): Group {
    const { frame } = this.#context
    const values = this.#values
    const { keys } = this.#grouped
    for (let i = 0; i < keys.length; i++) values[i] = (keys[i] as Evaluate)(row, frame)
    const identity =
      keys.length === 1 ? hashKeyOf(values[0] as Value) : keys.length === 0 ? '' : hashKeyOfRow(values)
    const known = this.#groups.get(identity)
    if (known !== undefined) return known
    const group = this.#newGroup()
    this.#groups.add(identity, group)
    return group
  }

  /** Creates the group for the keys that were just computed. */
  #newGroup(): Group {
    const keys = this.#values.map(retainValue)
    this.#context.memory.take(GROUP_BYTES + sizeOfValues(keys), 'GROUP BY')
    const group = { keys, accumulators: this.#grouped.factories.map((make) => make()), bytes: 0 }
    this.#accountMemory(group)
    this.#inOrder.push(group)
    return group
  }

  #accountMemory(group: Group): void {
    let bytes = 0
    for (const accumulator of group.accumulators) bytes += accumulator.bytes
    if (bytes === group.bytes) return
    this.#context.memory.take(bytes - group.bytes, 'GROUP BY')
    group.bytes = bytes
  }

  #emit(slice: Slice): boolean {
    const row = new ComputedRow()
    for (;;) {
      if (!slice.shouldContinue()) return false
      const group = this.#inOrder[this.#at]
      if (group === undefined) return true
      const isFinished = group.accumulators.every((accumulator) => accumulator.finish(slice))
      this.#accountMemory(group)
      if (!isFinished) return false
      this.#at++
      this.#context.frame.context.beginRow?.()
      row.values = [...group.keys, ...group.accumulators.map((accumulator) => accumulator.result())]
      const goesOn = this.#next.add(row)
      group.accumulators = []
      this.#accountMemory(group)
      if (!goesOn) return true
    }
  }
}
