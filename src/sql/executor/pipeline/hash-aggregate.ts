/** Hash aggregation for GROUP BY and aggregates. It emits one row per group: the keys, then the aggregate results. */

import { must } from '../../../lib/assert.ts'
import { GrowingMap } from '../../../lib/growing-map.ts'
import type { Slice } from '../../../lib/slice.ts'
import { compileAccumulator } from '../../expression/accumulate.ts'
import type { Evaluate, Expression } from '../../expression/expression.ts'
import type { Accumulator, Aggregate, Collector } from '../../functions/aggregate.ts'
import { LONG_KINDS } from '../../types/descriptors.ts'
import { extentOf, type Tuple, type Value } from '../../types/value.ts'
import { type HashKey, hashKeyOfRow } from './hash-key.ts'
import { ComputedRow, type Operator, type RunContext } from './operator.ts'
import { retainValue, sizeOfValues } from './retained-values.ts'

/** What all groups share. */
export interface CompiledGrouping {
  readonly keys: readonly Evaluate[]
  readonly accumulators: readonly Accumulator[]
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
    accumulators: aggregates.map((aggregate) => compileAccumulator(aggregate, compile)),
    first: isFirst ? compile(must(aggregates[0]?.args[0], 'argument')) : null,
    grows: aggregates.some(
      ({ isDistinct, aggregate, type }) =>
        isDistinct || aggregate.dependsOnOrder || LONG_KINDS.has(type.kind),
    ),
  }
}

/** The position of a group in the order of first appearance. */
type Group = number

/**
 * The memory of a group, without its keys. This and COLLECTOR_BYTES decide whether a statement fails at apply, so all
 * versions must agree on them.
 */
const GROUP_BYTES = 96
/** The memory of a collector, without what it holds. */
const COLLECTOR_BYTES = 128
const RECENT_GROUPS = 256
/** addColumns() returns once it has hashed this many characters. */
const MAX_KEYS_LENGTH = 64 * 1024

type Values = readonly Value[]

/** Whether addColumns() can feed the aggregate: it takes one short value or none, skips NULLs and does not grow. */
export function isPlainAggregate({ aggregate, args, filter, isDistinct, type }: Aggregate): boolean {
  const isShort = aggregate.names[0] === 'count' || args.every((arg) => !LONG_KINDS.has(arg.type.kind))
  const isSimple = !aggregate.dependsOnOrder && !aggregate.takesNulls && !LONG_KINDS.has(type.kind)
  return isShort && isSimple && args.length <= 1 && filter === null && !isDistinct
}

function addValues(collector: Collector, values: Values | null, from: number, to: number): void {
  for (let i = from; i < to; i++) {
    const value = values === null ? true : (values[i] as Value)
    if (value !== null) collector.add(value, null)
  }
}

export class HashAggregate implements Operator {
  readonly #grouped: CompiledGrouping
  readonly #context: RunContext
  readonly #next: Operator<ComputedRow>
  readonly #groups = new GrowingMap<HashKey, Group>()
  /** The keys of each group. A single key has no list, which saves the garbage collector one object per group. */
  readonly #keys: Value[] = []
  /** The collectors of one group after another. Those of a group are null once its row is emitted. */
  readonly #collectors: (Collector | null)[] = []
  /** For each group, the memory of its collectors when they were last measured. */
  readonly #bytes: number[] = []
  readonly #values: Value[]
  /** A direct-mapped cache of groups, which saves building and hashing a key. */
  #recent: (Group | undefined)[] | null = null
  /** The only group of the current hash in openGroup(). */
  #unmapped: Group | null = null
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
    this.keysOf(row)
    this.addToGroup(this.#findGroup(), row)
    const { first } = this.#grouped
    return first === null || first(row, this.#context.frame) === null
  }

  /** Computes the keys of a row. The array is reused. */
  keysOf(row: Tuple): Values {
    const { frame } = this.#context
    const values = this.#values
    const { keys } = this.#grouped
    for (let i = 0; i < keys.length; i++) values[i] = (keys[i] as Evaluate)(row, frame)
    return values
  }

  /** The number of the group with this key, if there is one. */
  numberOf(key: HashKey): Group | undefined {
    return this.#groups.get(key)
  }

  /**
   * Finds or creates the group whose keys are in `row` from index `from` on, and returns its number. The rows must be
   * sorted by the hash of their keys. Most hashes have only one group, which then needs no entry in the map.
   */
  openGroup(row: Values, from: number, isNewHash: boolean): Group {
    const values = this.#values
    for (let i = 0; i < values.length; i++) values[i] = row[from + i] as Value
    if (isNewHash) this.#unmapped = this.#newGroup()
    else if (this.#unmapped !== null && !this.#hasCurrentKeys(this.#unmapped)) {
      const group = this.#unmapped
      this.#groups.add(hashKeyOfRow(values.map((_value, i) => this.#key(group, i))), group)
      this.#unmapped = null
    }
    return this.#unmapped ?? this.#findGroup()
  }

  addToGroup(group: Group, row: Tuple): void {
    const { frame } = this.#context
    const { accumulators: all } = this.#grouped
    for (let i = 0; i < all.length; i++) (all[i] as Accumulator).add(this.#collector(group, i), row, frame)
    if (this.#grouped.grows) this.#accountMemory(group)
  }

  /**
   * Adds the rows in [from, to), given the values of their keys and of each aggregate's argument (null for COUNT(*)).
   * All aggregates must be plain. Returns the index after the last row that it added, which long keys make lower.
   */
  addColumns(keys: readonly Values[], args: readonly (Values | null)[], from: number, to: number): number {
    if (keys.length === 0) {
      for (let a = 0; a < args.length; a++)
        addValues(this.#collector(0, a), args[a] as Values | null, from, to)
      return to
    }
    const groups = this.#groupsOf(keys, from, to)
    for (let a = 0; a < args.length; a++) {
      const values = args[a] as Values | null
      for (let i = 0; i < groups.length; i++) {
        const value = values === null ? true : (values[from + i] as Value)
        if (value !== null) this.#collector(groups[i] as Group, a).add(value, null)
      }
    }
    return from + groups.length
  }

  #groupsOf(keys: readonly Values[], from: number, to: number): readonly Group[] {
    const groups = new Array<Group>(to - from)
    const values = this.#values
    this.#recent ??= new Array(RECENT_GROUPS)
    let length = 0
    for (let i = from; i < to; i++) {
      let hash = 0
      for (let k = 0; k < keys.length; k++) {
        const value = (keys[k] as Values)[i] as Value
        values[k] = value
        if (typeof value === 'number') hash = (Math.imul(hash, 31) + value) | 0
        else if (typeof value !== 'string') length += extentOf(value)
        else if (value.length > 0) {
          length += value.length
          hash = (Math.imul(hash, 31) + 7 * value.charCodeAt(0) + value.charCodeAt(value.length - 1)) | 0
        }
      }
      // The hash key of a row may be a copy of all its keys.
      if (length > MAX_KEYS_LENGTH) this.#context.frame.context.meter?.hold(length)
      const slot = hash & (RECENT_GROUPS - 1)
      let group = this.#recent[slot]
      if (group === undefined || !this.#hasCurrentKeys(group)) {
        group = this.#findGroup()
        this.#recent[slot] = group
      }
      groups[i - from] = group
      if (length > MAX_KEYS_LENGTH) return groups.slice(0, i - from + 1)
    }
    return groups
  }

  finish(slice: Slice): boolean {
    if (!this.#isEmitted && !this.emit(slice)) return false
    this.#isEmitted = true
    return this.#next.finish(slice)
  }

  #key(group: Group, index: number): Value {
    const keys = this.#keys[group] as Value
    return this.#values.length === 1 ? keys : ((keys as Values)[index] as Value)
  }

  #collector(group: Group, aggregate: number): Collector {
    return this.#collectors[group * this.#grouped.accumulators.length + aggregate] as Collector
  }

  /** Compares with `===`, so it can return false for equal objects and NaN. Callers then use the map. */
  #hasCurrentKeys(group: Group): boolean {
    const values = this.#values
    for (let i = 0; i < values.length; i++) if (this.#key(group, i) !== values[i]) return false
    return true
  }

  /** The group of the keys that were just computed. */
  #findGroup(): Group {
    const identity = hashKeyOfRow(this.#values)
    const known = this.#groups.get(identity)
    if (known !== undefined) return known
    const group = this.#newGroup()
    this.#groups.add(identity, group)
    return group
  }

  /** Creates the group for the keys that were just computed. */
  #newGroup(): Group {
    const { accumulators } = this.#grouped
    const values = this.#values
    const collectorBytes = COLLECTOR_BYTES * accumulators.length
    this.#context.memory.take(GROUP_BYTES + sizeOfValues(values) + collectorBytes, 'GROUP BY')
    this.#keys.push(values.length === 1 ? retainValue(values[0] as Value) : values.map(retainValue))
    for (const accumulator of accumulators) this.#collectors.push(accumulator.start())
    const group = this.#bytes.push(collectorBytes) - 1
    this.#accountMemory(group)
    return group
  }

  #accountMemory(group: Group): void {
    let bytes = 0
    for (let i = 0; i < this.#grouped.accumulators.length; i++)
      bytes += COLLECTOR_BYTES + this.#collector(group, i).heldBytes
    this.#resize(group, bytes)
  }

  #resize(group: Group, bytes: number): void {
    const growth = bytes - (this.#bytes[group] as number)
    if (growth === 0) return
    this.#context.memory.take(growth, 'GROUP BY')
    this.#bytes[group] = bytes
  }

  /** Emits the remaining groups whose numbers are below `end`. Returns false if the time slice ran out. */
  emit(slice: Slice, end = Number.POSITIVE_INFINITY): boolean {
    const { keys, accumulators: all } = this.#grouped
    const row = new ComputedRow()
    for (;;) {
      if (!slice.shouldContinue()) return false
      const group = this.#at
      if (group === this.#bytes.length || group >= end) return true
      let isFinished = true
      for (let i = 0; isFinished && i < all.length; i++)
        isFinished = (all[i] as Accumulator).finish(this.#collector(group, i), slice)
      this.#accountMemory(group)
      if (!isFinished) return false
      this.#at++
      this.#context.frame.context.beginRow?.()
      const values = new Array<Value>(keys.length + all.length)
      for (let i = 0; i < keys.length; i++) values[i] = this.#key(group, i)
      for (let i = 0; i < all.length; i++) values[keys.length + i] = this.#collector(group, i).result()
      row.values = values
      const goesOn = this.#next.add(row)
      for (let i = 0; i < all.length; i++) this.#collectors[group * all.length + i] = null
      this.#resize(group, 0)
      if (!goesOn) return true
    }
  }
}
