/** Accumulators: feed rows to an aggregate. FILTER, DISTINCT and ORDER BY are implemented here for all aggregates. */

import { GrowingMap } from '../../lib/growing-map.ts'
import type { Slice } from '../../lib/slice.ts'
import { StepSort } from '../../lib/step-sort.ts'
import { hashKeyOf } from '../executor/pipeline/hash-key.ts'
import { retainValue } from '../executor/pipeline/retained-values.ts'
import { type CompareRows, rowOrder } from '../executor/pipeline/row-order.ts'
import type { Accumulator, Aggregate, Collector } from '../functions/aggregate.ts'
import { isPostgresOnly } from '../types/postgres/cast-rules.ts'
import { printValue } from '../types/print.ts'
import type { SqlType } from '../types/sql-type.ts'
import type { Tuple, Value } from '../types/value.ts'
import { sizeOfValue } from '../types/value-codec.ts'
import { compileOutput } from './compile.ts'
import type { EvalFrame, Evaluate, Expression } from './expression.ts'

/** The memory of an accumulator and its collector. */
const OWN_BYTES = 128
/** The memory of one entry in a set or array. */
const ENTRY_BYTES = 48

const NOTHING: Evaluate = () => null

/** The parts of an aggregate that all its groups share. */
interface Compiled {
  readonly first: Evaluate
  readonly second: Evaluate
  readonly filter: Evaluate | null
  /** COUNT(*) has no argument that could be NULL. */
  readonly takesNulls: boolean
}

/** Compiles the aggregate once, and returns a factory for the accumulator of each group. */
export function accumulators(
  aggregate: Aggregate,
  compile: (expression: Expression) => Evaluate = compileOutput,
): () => Accumulator {
  const { args, filter, order, isDistinct } = aggregate
  const [first, second] = args
  const compiled: Compiled = {
    first: first === undefined ? NOTHING : compile(first),
    second: second === undefined ? NOTHING : compile(second),
    filter: filter === null ? null : compile(filter),
    takesNulls: first === undefined || aggregate.aggregate.takesNulls,
  }
  const collectors = aggregate.aggregate.collectors(aggregate)
  const make = isDistinct && first !== undefined ? () => new Distinct(collectors(), first.type) : collectors
  if (order.length > 0 && aggregate.aggregate.dependsOnOrder) {
    const ordered = {
      ...compiled,
      keys: aggregate.aggregate.isOrderedSet ? null : order.map(({ expression }) => compile(expression)),
      order: rowOrder(order),
    }
    return () => new OrderedAccumulator(ordered, make())
  }
  return () => new PlainAccumulator(compiled, make())
}

class PlainAccumulator implements Accumulator {
  readonly #compiled: Compiled
  readonly collector: Collector

  constructor(compiled: Compiled, collector: Collector) {
    this.#compiled = compiled
    this.collector = collector
  }

  add(row: Tuple, frame: EvalFrame): void {
    const { first, second, filter, takesNulls } = this.#compiled
    if (filter !== null && filter(row, frame) !== true) return
    const value = first(row, frame)
    if (value !== null || takesNulls) this.collector.add(value, second(row, frame))
  }

  finish(): boolean {
    return true
  }

  result(): Value {
    return this.collector.result()
  }

  get bytes(): number {
    return OWN_BYTES + this.collector.heldBytes
  }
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
  readonly #seen = new GrowingMap<null | boolean | number | bigint | string, true>()
  #seenBytes = 0

  constructor(collector: Collector, type: SqlType) {
    this.#collector = collector
    this.#type = type
  }

  add(value: Value, second: Value): void {
    const isPrinted = value !== null && typeof value === 'object' && isComparedAsText(this.#type)
    const key = isPrinted ? printValue(value, this.#type) : hashKeyOf(value)
    if (this.#seen.get(key) === true) return
    this.#seen.add(key, true)
    this.#seenBytes += ENTRY_BYTES + sizeOfValue(key)
    this.#collector.add(value, second)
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

interface Ordered extends Compiled {
  /** Null if the values are their own sort keys. */
  readonly keys: readonly Evaluate[] | null
  readonly order: CompareRows
}

/** Buffers its input, and sorts it at the end. */
class OrderedAccumulator implements Accumulator {
  readonly #ordered: Ordered
  readonly collector: Collector
  readonly #held: BufferedRow[] = []
  #heldBytes = 0
  /** Progress of finish(): first the rows added to #sort, then the rows passed to the collector. */
  #at = 0
  #sort: StepSort<BufferedRow> | null = null
  #sorted: readonly BufferedRow[] | null = null

  constructor(ordered: Ordered, collector: Collector) {
    this.#ordered = ordered
    this.collector = collector
  }

  add(row: Tuple, frame: EvalFrame): void {
    const { first, second, filter, takesNulls, keys } = this.#ordered
    if (filter !== null && filter(row, frame) !== true) return
    const value = retainValue(first(row, frame))
    if (value === null && !takesNulls) return
    const order = keys === null ? [value] : keys.map((key) => retainValue(key(row, frame)))
    const held = { value, second: retainValue(second(row, frame)), keys: order }
    this.#held.push(held)
    this.#heldBytes += ENTRY_BYTES + sizeOfValue(value) + sizeOfValue(held.second)
    if (keys !== null) for (const key of order) this.#heldBytes += sizeOfValue(key)
  }

  finish(slice: Slice): boolean {
    const { order } = this.#ordered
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
      this.collector.add(value, second)
    }
    return true
  }

  result(): Value {
    return this.collector.result()
  }

  get bytes(): number {
    return OWN_BYTES + this.#heldBytes + this.collector.heldBytes
  }
}
