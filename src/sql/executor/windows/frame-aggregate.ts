/**
 * Aggregates over window frames. While a frame only grows, its new rows are added to the previous state. Otherwise the
 * state is built again, from a segment tree if the aggregate can merge states. Nothing is ever subtracted, so a
 * floating-point result does not depend on rows outside its frame.
 */

import type { Slice } from '../../../lib/slice.ts'
import { StepSort } from '../../../lib/step-sort.ts'
import type { Collector } from '../../functions/aggregate.ts'
import { compareValues } from '../../types/compare.ts'
import { extentOf, type Value } from '../../types/value.ts'
import type { FrameCursor } from './frame.ts'
import type { WindowPartition } from './partition.ts'

/** The children of a tree node. Shorter frames are added row by row, which also rounds exactly as PostgreSQL does. */
const FANOUT = 16
/** The memory of a collector, without what it retains. */
const COLLECTOR_BYTES = 128
const SORTED_ROW_BYTES = 16

export interface FrameAggregateSpec {
  readonly collector: () => Collector
  /** Whether the collector requires its values in ascending order. */
  readonly isSorted: boolean
  /** The first argument, or undefined for a row that the aggregate skips. */
  readonly first: (row: number) => Value | undefined
  readonly second: (row: number) => Value
}

export class FrameAggregate {
  readonly #spec: FrameAggregateSpec
  readonly #frame: FrameCursor
  readonly #partition: WindowPartition
  /** Node i of level k holds the state of the i-th block of FANOUT ** (k + 1) rows. */
  readonly #levels: Collector[][] = []
  #collector: Collector
  #collectorBytes = 0
  /** The frame that the collector is being filled with, and the range and row that come next. */
  readonly #ranges = [0, 0, 0, 0, 0, 0]
  #range = 0
  #next = 0
  #usesTree = false
  #sortedRows = 0
  #sort: StepSort<number> | null = null
  #sorted: readonly number[] | null = null
  /** Undefined until the collector is complete. */
  #result: Value | undefined

  constructor(spec: FrameAggregateSpec, frame: FrameCursor, partition: WindowPartition) {
    this.#spec = spec
    this.#frame = frame
    this.#partition = partition
    this.#collector = spec.collector()
  }

  /** The result for the current frame, or undefined if the time slice ran out: call it again. */
  result(slice: Slice): Value | undefined {
    if (this.#hasMoved()) this.#beginFrame()
    if (this.#result !== undefined) return this.#result
    const isComplete = this.#addRanges(slice) && this.#addSorted(slice)
    const heldBytes = this.#collector.heldBytes + SORTED_ROW_BYTES * this.#sortedRows
    if (heldBytes !== this.#collectorBytes) this.#partition.hold(heldBytes - this.#collectorBytes)
    this.#collectorBytes = heldBytes
    slice.weigh?.(heldBytes)
    if (isComplete) this.#result = this.#collector.result()
    return this.#result
  }

  #hasMoved(): boolean {
    const { ranges } = this.#frame
    for (let at = 0; at < ranges.length; at++) if (ranges[at] !== this.#ranges[at]) return true
    return false
  }

  #beginFrame(): void {
    const { ranges } = this.#frame
    const previous = this.#ranges
    const { isSorted, collector, first } = this.#spec
    const hasGrown = ranges[0] === previous[0] && ranges[1] >= (previous[1] as number) && this.#isOneRange
    this.#usesTree = !hasGrown && this.#collector.merge !== undefined
    this.#next = hasGrown && !isSorted ? (previous[1] as number) : ranges[0]
    if (!hasGrown || isSorted) this.#collector = collector()
    if (isSorted) this.#sort = new StepSort((a, b) => compareValues(first(a) as Value, first(b) as Value))
    for (let at = 0; at < ranges.length; at++) previous[at] = ranges[at] as number
    this.#range = 0
    this.#sorted = null
    this.#sortedRows = 0
    this.#result = undefined
  }

  /** Whether the collector holds only the rows of the first range. */
  get #isOneRange(): boolean {
    const ranges = this.#ranges
    return ranges[2] === ranges[3] && ranges[4] === ranges[5]
  }

  #addRanges(slice: Slice): boolean {
    for (; this.#range < this.#ranges.length; this.#range += 2) {
      const end = this.#ranges[this.#range + 1] as number
      this.#next = Math.max(this.#next, this.#ranges[this.#range] as number)
      if (this.#next >= end) continue
      if (this.#usesTree && end - this.#next >= FANOUT && !this.#buildUntil(end, slice)) return false
      while (this.#next < end) {
        if (!slice.shouldContinue()) return false
        this.#next += this.#addBlock(this.#next, end, slice)
      }
    }
    return true
  }

  /** Builds the nodes whose rows all precede `end`. */
  #buildUntil(end: number, slice: Slice): boolean {
    for (let level = 0, size = FANOUT; size <= end; level++, size *= FANOUT) {
      if (level === this.#levels.length) this.#levels.push([])
      const nodes = this.#levels[level] as Collector[]
      while ((nodes.length + 1) * size <= end) {
        if (!slice.shouldContinue()) return false
        const node = this.#spec.collector()
        for (let child = nodes.length * FANOUT; child < (nodes.length + 1) * FANOUT; child++) {
          this.#addNode(node, level - 1, child, slice)
        }
        // A node retains at most one of the arguments, which are charged already.
        this.#partition.hold(COLLECTOR_BYTES)
        nodes.push(node)
      }
    }
    return true
  }

  /** Adds the largest block that starts at `row` and fits before `end`. Returns its number of rows. */
  #addBlock(row: number, end: number, slice: Slice): number {
    let level = -1
    let size = 1
    while (this.#usesTree && row % (size * FANOUT) === 0 && row + size * FANOUT <= end) {
      level++
      size *= FANOUT
    }
    if (this.#sort === null) this.#addNode(this.#collector, level, row / size, slice)
    else if (this.#spec.first(row) !== undefined) {
      this.#sort.add(row)
      this.#sortedRows++
    }
    return size
  }

  /** The nodes of level -1 are the rows. */
  #addNode(collector: Collector, level: number, index: number, slice: Slice): void {
    if (level >= 0) {
      const node = this.#levels[level]?.[index] as Collector
      slice.weigh?.(node.heldBytes)
      collector.merge?.(node)
      return
    }
    const value = this.#spec.first(index)
    if (value === undefined) return
    const second = this.#spec.second(index)
    if (typeof value !== 'number') slice.weigh?.(extentOf(value) + extentOf(second))
    collector.add(value, second)
  }

  #addSorted(slice: Slice): boolean {
    if (this.#sort === null) return true
    if (this.#sorted === null) {
      this.#sorted = this.#sort.finish(slice)
      if (this.#sorted === null) return false
      this.#next = 0
    }
    while (this.#next < this.#sorted.length) {
      if (!slice.shouldContinue()) return false
      this.#addNode(this.#collector, -1, this.#sorted[this.#next++] as number, slice)
    }
    return true
  }
}
