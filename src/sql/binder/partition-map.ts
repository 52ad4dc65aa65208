/**
 * PartitionMap (F23): finds the partition of a row, and those that a condition allows.
 *
 * The values that the bounds give for the first key column divide that column into slots: each such value is one, and
 * so is each gap before, between and after them. All values of a slot can be in the same partitions. With hash
 * partitions, each slot is one partition, and the last has the values that none takes.
 */

import { RELEASE_19_LEVEL } from '../../protocol/cluster-versions.ts'
import { POSTGRES } from '../environment.ts'
import { comparisonOrder } from '../expression-binder/collated-operands.ts'
import { keyHashOf, withKeyColumn } from '../functions/postgres/partition-hash.ts'
import { columnOf } from '../rows/layout.ts'
import type { Definitions, TableDefinition } from '../schema/definition.ts'
import type { PartitionBound, RangeLimit } from '../schema/definition-parts.ts'
import { databaseOf } from '../schema/namespace-names.ts'
import { partitionsOf } from '../schema/partitions.ts'
import { type CollatedConverter, converterOf } from '../types/collated-parts.ts'
import { compareValues } from '../types/compare.ts'
import type { SqlType } from '../types/sql-type.ts'
import type { Value } from '../types/value.ts'
import { columnAt } from './column-numbers.ts'

export const NULL_SLOT = -1

/** Both ends are included. */
export type SlotRange = readonly [first: number, last: number]

const RANKS = { minvalue: -1, value: 0, maxvalue: 1 } as const

export function compareLimits(a: readonly RangeLimit[], b: readonly RangeLimit[]): number {
  for (const [at, { kind, value }] of a.entries()) {
    const other = b[at] as RangeLimit
    if (kind !== 'value' || other.kind !== 'value') return RANKS[kind] - RANKS[other.kind]
    const order = compareValues(value, other.value)
    if (order !== 0) return order
  }
  return 0
}

export function boundOfPartition({ partitionOf }: TableDefinition): PartitionBound {
  return (partitionOf as NonNullable<typeof partitionOf>).bound
}

/** The order that the bounds of a new range key on this column would have. */
export function columnOrder(table: TableDefinition, id: number, definitions: Definitions): string {
  const environment = { ...POSTGRES, clusterVersion: RELEASE_19_LEVEL, database: databaseOf(table.namespace) }
  return comparisonOrder([columnAt(columnOf(table, id).type, id)], 'order', { definitions, environment })
}

/** Converts a value of a key column for comparisons with the bounds. */
export function keyConverterOf(parent: TableDefinition, at: number): CollatedConverter {
  const { columns = [], orders } = parent.partitioning ?? {}
  return converterOf(columnOf(parent, columns[at] ?? 0).type, orders?.[at] ?? '')
}

export interface PartitionMap {
  readonly defaultPartition: TableDefinition | null
  readonly lastSlot: number
  /** The slots are in the order of their values. */
  readonly isOrdered: boolean
  /** Whether slotOf() can take a value of this type. */
  hasSlotsFor(type: SqlType): boolean
  slotOf(value: Value): number
  /** `key` has the values of the key columns. Returns null if no partition takes the row. */
  route(key: readonly Value[]): TableDefinition | null
  /** The partitions that can have rows in these slots, in the order of the slots. The default partition is last. */
  select(ranges: readonly SlotRange[]): TableDefinition[]
}

const maps = new WeakMap<readonly TableDefinition[], PartitionMap>()

export function partitionMapOf(definitions: Definitions, parent: TableDefinition): PartitionMap {
  const partitions = partitionsOf(definitions, parent)
  const map =
    maps.get(partitions) ??
    (parent.partitioning?.strategy === 'hash' && partitions.length > 0
      ? new HashMap(
          partitions,
          parent.partitioning.columns.map((id) => columnOf(parent, id).type),
        )
      : new OrderedMap(partitions, parent))
  maps.set(partitions, map)
  return map
}

class HashMap implements PartitionMap {
  readonly defaultPartition = null
  readonly isOrdered = false
  /** Sorted by modulus and remainder. */
  readonly #partitions: readonly TableDefinition[]
  readonly #types: readonly SqlType[]
  /** By modulus and remainder. Each modulus divides the next, so there are at most 31. */
  readonly #slots = new Map<bigint, Map<bigint, number>>()

  constructor(partitions: readonly TableDefinition[], types: readonly SqlType[]) {
    const all = partitions
      .map((table) => ({ table, modulus: 1, remainder: 0, ...boundOfPartition(table) }))
      .sort((a, b) => a.modulus - b.modulus || a.remainder - b.remainder)
    this.#partitions = all.map(({ table }) => table)
    this.#types = types
    for (const [slot, { modulus, remainder }] of all.entries())
      this.#slots.set(
        BigInt(modulus),
        (this.#slots.get(BigInt(modulus)) ?? new Map()).set(BigInt(remainder), slot),
      )
  }

  get lastSlot(): number {
    return this.#partitions.length
  }

  hasSlotsFor(type: SqlType): boolean {
    return this.#types.length === 1 && keyHashOf(type) === keyHashOf(this.#types[0] as SqlType)
  }

  slotOf(value: Value): number {
    return this.#slotOfKey([value])
  }

  #slotOfKey(key: readonly Value[]): number {
    const hash = key.reduce<bigint>(
      (before, value, at) => withKeyColumn(before, value, this.#types[at] as SqlType),
      0n,
    )
    for (const [modulus, slots] of this.#slots) {
      const slot = slots.get(hash % modulus)
      if (slot !== undefined) return slot
    }
    return this.lastSlot
  }

  route(key: readonly Value[]): TableDefinition | null {
    return this.#partitions[this.#slotOfKey(key)] ?? null
  }

  select(ranges: readonly SlotRange[]): TableDefinition[] {
    const found = new Set<number>()
    for (const [first, last] of ranges) for (let slot = first; slot <= last; slot++) found.add(slot)
    // The other columns of a key decide about a row whose first is NULL.
    if (found.has(NULL_SLOT) && this.#types.length > 1) return [...this.#partitions]
    if (found.has(NULL_SLOT)) found.add(this.slotOf(null))
    return [...found].sort((a, b) => a - b).flatMap((slot) => this.#partitions[slot] ?? [])
  }
}

class OrderedMap implements PartitionMap {
  readonly isOrdered = true
  readonly defaultPartition: TableDefinition | null
  /** Sorted, and without duplicates. The value at index i is the slot 2i + 1. */
  readonly #values: readonly Value[]
  /** The partitions of each slot, in the order of their bounds. */
  readonly #slots: TableDefinition[][]
  readonly #ofNull: TableDefinition | null
  readonly #converters: readonly CollatedConverter[]

  constructor(partitions: readonly TableDefinition[], parent: TableDefinition) {
    this.#converters = parent.partitioning?.columns.map((_id, at) => keyConverterOf(parent, at)) ?? []
    const all = partitions.map((table) => ({ table, ...boundOfPartition(table) }))
    const fallback = all.find(({ kind }) => kind === 'default')?.table ?? null
    this.defaultPartition = fallback
    this.#ofNull = all.find(({ values }) => values.includes(null))?.table ?? fallback
    this.#values = all
      .flatMap(({ values, from, to }) => [...values, from[0]?.value ?? null, to[0]?.value ?? null])
      .filter((value) => value !== null)
      .sort(compareValues)
      .filter((value, at, sorted) => at === 0 || compareValues(sorted[at - 1] as Value, value) !== 0)
    this.#slots = Array.from({ length: 2 * this.#values.length + 1 }, () => [])
    for (const { table, values } of all)
      for (const value of values) this.#slots[this.slotOf(value)]?.push(table)
    const ranges = all.filter(({ kind }) => kind === 'range').sort((a, b) => compareLimits(a.from, b.from))
    // With several columns, the others decide about a row whose first column equals that of a bound.
    const isComposite = ranges.some(({ from }) => from.length > 1)
    for (const { table, from, to } of ranges) {
      const isOpen = !isComposite && to[0]?.kind === 'value'
      const last = this.#slotOfLimit(to) - Number(isOpen)
      for (let slot = this.#slotOfLimit(from); slot <= last; slot++) this.#slots[slot]?.push(table)
    }
    if (fallback !== null)
      for (const slot of this.#slots) if (slot.length === 0 || isComposite) slot.push(fallback)
  }

  get lastSlot(): number {
    return this.#slots.length - 1
  }

  hasSlotsFor(): boolean {
    return true
  }

  slotOf(given: Value): number {
    if (given === null) return NULL_SLOT
    const value = this.#collated(given, 0)
    let [low, high] = [0, this.#values.length]
    while (low < high) {
      const middle = (low + high) >> 1
      const order = compareValues(this.#values[middle] as Value, value)
      if (order === 0) return 2 * middle + 1
      if (order < 0) low = middle + 1
      else high = middle
    }
    return 2 * low
  }

  #collated(value: Value, at: number): Value {
    return (this.#converters[at] as CollatedConverter)(value)
  }

  #slotOfLimit([first]: readonly RangeLimit[]): number {
    return first?.kind === 'value' ? this.slotOf(first.value) : first?.kind === 'minvalue' ? 0 : this.lastSlot
  }

  route(key: readonly Value[]): TableDefinition | null {
    if (key.includes(null)) return this.#ofNull
    const candidates = this.#slots[this.slotOf(key[0] as Value)] ?? []
    if (key.length === 1) return candidates[0] ?? null
    const point = key.map((value, at): RangeLimit => ({ kind: 'value', value: this.#collated(value, at) }))
    const holds = ({ kind, from, to }: PartitionBound): boolean =>
      kind === 'default' || (compareLimits(from, point) <= 0 && compareLimits(point, to) < 0)
    return candidates.find((table) => holds(boundOfPartition(table))) ?? null
  }

  select(ranges: readonly SlotRange[]): TableDefinition[] {
    const found = new Set<TableDefinition>()
    for (const [first, last] of ranges.toSorted(([a], [b]) => a - b))
      for (let slot = Math.max(first, 0); slot <= last; slot++)
        for (const table of this.#slots[slot] ?? []) found.add(table)
    if (this.#ofNull !== null && ranges.some(([first]) => first === NULL_SLOT)) found.add(this.#ofNull)
    if (this.defaultPartition !== null && found.delete(this.defaultPartition))
      found.add(this.defaultPartition)
    return [...found]
  }
}
