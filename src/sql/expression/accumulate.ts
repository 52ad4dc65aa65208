/** Accumulators: feed rows to an aggregate. FILTER, DISTINCT and ORDER BY are implemented here for all aggregates. */

import { GrowingMap } from '../../lib/growing-map.ts'
import type { Slice } from '../../lib/slice.ts'
import { StepSort } from '../../lib/step-sort.ts'
import { hashKeyOf } from '../executor/pipeline/hash-key.ts'
import { retainValue } from '../executor/pipeline/retained-values.ts'
import { type CompareRows, rowOrder } from '../executor/pipeline/row-order.ts'
import type { Accumulator, Aggregate, Collector } from '../functions/aggregate.ts'
import { uncollatedValue } from '../types/collated-parts.ts'
import { isPostgresOnly } from '../types/postgres/cast-rules.ts'
import { printValue } from '../types/print.ts'
import { hasKind, type SqlType } from '../types/sql-type.ts'
import type { Value } from '../types/value.ts'
import { sizeOfItems, sizeOfValue } from '../types/value-codec.ts'
import { compileOutput } from './compile.ts'
import { type Evaluate, type Expression, uncollated } from './expression.ts'

/** The memory of one entry in a set or array. */
const ENTRY_BYTES = 48

const NOTHING: Evaluate = () => null

export function compileAccumulator(
  aggregate: Aggregate,
  compile: (expression: Expression) => Evaluate = compileOutput,
): Accumulator {
  const { args, order, isDistinct } = aggregate
  const [argument] = args
  const [first = NOTHING, second = NOTHING] = args.slice(0, 2).map((one) => compile(one))
  const filter = aggregate.filter === null ? null : compile(aggregate.filter)
  // COUNT(*) has no argument that could be NULL.
  const takesNulls = argument === undefined || aggregate.aggregate.takesNulls
  // D20: an aggregate that does not compare text itself gets it back from DISTINCT.
  const passesText =
    argument !== undefined && hasKind(argument.type, 'collated') && !hasKind(aggregate.type, 'collated')
  const collectors = aggregate.aggregate.collectors(
    passesText ? { ...aggregate, args: args.with(0, uncollated(argument)) } : aggregate,
  )
  const start =
    isDistinct && argument !== undefined
      ? () => new Distinct(collectors(), argument.type, passesText)
      : collectors
  if (order.length === 0 || !aggregate.aggregate.dependsOnOrder) {
    return {
      start,
      add(collector, row, frame) {
        if (filter !== null && filter(row, frame) !== true) return
        const value = first(row, frame)
        if (value !== null || takesNulls) collector.add(value, second(row, frame))
      },
      finish: () => true,
    }
  }
  const keys = aggregate.aggregate.isOrderedSet ? null : order.map(({ expression }) => compile(expression))
  const compare = rowOrder(order)
  const ordered: Accumulator<Ordered> = {
    start: () => new Ordered(start()),
    add(collector, row, frame) {
      if (filter !== null && filter(row, frame) !== true) return
      const value = retainValue(first(row, frame))
      if (value === null && !takesNulls) return
      const sortedBy = keys?.map((key) => retainValue(key(row, frame)))
      collector.add(value, retainValue(second(row, frame)), sortedBy)
    },
    finish: (collector, slice) => collector.finish(compare, slice),
  }
  return ordered
}

/**
 * The keys of DISTINCT are replicated behavior. Before cluster version 12 they were texts, which differ for equal
 * intervals, so from then on the binder declares such an argument as INTERVAL(6) (P1).
 */
function isComparedAsText(type: SqlType): boolean {
  return !isPostgresOnly(type) && !('modifiers' in type)
}

/** Passes on each value once. */
class Distinct implements Collector {
  readonly #collector: Collector
  readonly #type: SqlType
  readonly #passesText: boolean
  readonly #seen = new GrowingMap<null | boolean | number | bigint | string, true>()
  #seenBytes = 0

  constructor(collector: Collector, type: SqlType, passesText: boolean) {
    this.#passesText = passesText
    this.#collector = collector
    this.#type = type
  }

  add(value: Value, second: Value): void {
    const isPrinted = value !== null && typeof value === 'object' && isComparedAsText(this.#type)
    const key = isPrinted ? printValue(value, this.#type) : hashKeyOf(value)
    if (this.#seen.get(key) === true) return
    this.#seen.add(key, true)
    this.#seenBytes += ENTRY_BYTES + sizeOfValue(key)
    this.#collector.add(this.#passesText ? uncollatedValue(value) : value, second)
  }

  result(): Value {
    return this.#collector.result()
  }

  get heldBytes(): number {
    return this.#seenBytes + this.#collector.heldBytes
  }
}

interface BufferedRow {
  readonly value: Value
  readonly second: Value
  readonly keys: readonly Value[]
}

/** Buffers its input, and sorts it at the end. */
class Ordered implements Collector {
  readonly #collector: Collector
  readonly #held: BufferedRow[] = []
  #heldBytes = 0
  /** Progress of finish(): first the rows added to #sort, then the rows passed to the collector. */
  #at = 0
  #sort: StepSort<BufferedRow> | null = null
  #sorted: readonly BufferedRow[] | null = null

  constructor(collector: Collector) {
    this.#collector = collector
  }

  /** It keeps its arguments. Without `keys`, the value is its own sort key. */
  add(value: Value, second: Value, keys?: readonly Value[]): void {
    this.#held.push({ value, second, keys: keys ?? [value] })
    this.#heldBytes += ENTRY_BYTES + sizeOfValue(value) + sizeOfValue(second)
    if (keys !== undefined) this.#heldBytes += sizeOfItems(keys)
  }

  finish(order: CompareRows, slice: Slice): boolean {
    this.#sort ??= new StepSort((a, b) => order(a.keys, b.keys))
    if (this.#sorted === null) {
      while (this.#at < this.#held.length) {
        if (!slice.shouldContinue()) return false
        this.#sort.add(this.#held[this.#at++] as BufferedRow)
      }
      this.#sorted = this.#sort.finish(slice)
      if (this.#sorted === null) return false
      this.#at = 0
    }
    while (this.#at < this.#sorted.length) {
      if (!slice.shouldContinue()) return false
      const { value, second } = this.#sorted[this.#at++] as BufferedRow
      this.#collector.add(value, second)
    }
    return true
  }

  result(): Value {
    return this.#collector.result()
  }

  get heldBytes(): number {
    return this.#heldBytes + this.#collector.heldBytes
  }
}
