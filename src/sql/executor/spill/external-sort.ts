/**
 * External merge sort (O13), through which every operator spills. It sorts in memory for as long as the rows fit.
 * Otherwise it writes sorted runs, and merges them at the end. Rows with equal keys keep their order.
 */

import { CoarseSlice } from '../../../lib/slice.ts'
import { Suspension } from '../../expression/suspension.ts'
import type { PlanNode } from '../../planner/plan.ts'
import { extentOf, type Tuple, type Value } from '../../types/value.ts'
import { BatchBuilder } from '../operators/batch.ts'
import { eachRow, type Input, type OperatorRun, type Pauses, type Steps } from '../operators/operator-run.ts'
import { retainValue, sizeOfValues } from '../pipeline/retained-values.ts'
import { type CompareRows, rowOrder, type SortDirection } from '../pipeline/row-order.ts'
import { NumberBuffer, type SortBuffer, ValueBuffer } from './sort-buffers.ts'
import { MergedRuns, type SortedRows, type SortRow, SpilledRun } from './sorted-runs.ts'
import { SHARES, WorkMemory } from './work-memory.ts'

export const ASCENDING: SortDirection = { isDescending: false, nullsFirst: false }

/** The memory of a row's abbreviated keys and of its entries in the arrays of the sort. */
const ENTRY_BYTES = 40
const BLOCK_BYTES = 60 * 1024
/** Each transfer wakes a thread, so the first runs get larger blocks. With many such runs, one merge would not do. */
const FIRST_RUNS = 8
const FIRST_BLOCK_BYTES = 252 * 1024
/** With little memory, blocks shrink so that a merge can still read this many runs at once. */
const MIN_FAN_IN = 16
/**
 * Once a sort has spilled, short runs are faster, because their rows stay in the processor's cache. Their length
 * doubles after this many runs, so that one merge can still read them all.
 */
const [SHORT_RUN_ROWS, RUNS_PER_LENGTH] = [32_768, 32]

/** Whom a sort works for: the node that EXPLAIN ANALYZE shows its bytes at, and the name for errors. */
export interface SortOwner {
  readonly operator: OperatorRun
  readonly node: PlanNode | null
  readonly name: string
}

export class ExternalSort {
  readonly #owner: SortOwner
  readonly #directions: readonly SortDirection[]
  readonly #order: CompareRows
  readonly #memory: WorkMemory
  /** In the order of their rows' arrival. */
  readonly #runs: SpilledRun[] = []
  /** Null while it is empty. */
  #buffer: SortBuffer | null = null
  /** The memory that is counted for each row of the buffer. */
  #sizes: number[] = []
  #largestRowBytes = 0
  #runRows = Number.POSITIVE_INFINITY

  /** `directions` are those of the first values of each row. `share` applies until the first run is written. */
  constructor(owner: SortOwner, directions: readonly SortDirection[], share: number = SHARES.run) {
    this.#owner = owner
    this.#directions = directions
    this.#order = rowOrder(directions)
    this.#memory = new WorkMemory(owner.operator, share)
  }

  get isFull(): boolean {
    return this.#memory.isFull || this.#sizes.length >= this.#runRows
  }

  /** A step of drive() that may add a row must call this first. It throws Suspension to write a run. */
  makeRoom(): void {
    if (this.isFull) throw new Suspension(this.spillIfFull())
  }

  /** Like makeRoom(), between steps. */
  *spillIfFull(): Pauses {
    if (this.isFull) yield* this.#spill()
  }

  /** The sort keeps the array. */
  add(row: SortRow): void {
    const bytes = ENTRY_BYTES + sizeOfValues(row)
    this.#memory.take(bytes, this.#owner.name)
    this.#owner.operator.execution.slice.weigh?.(bytes)
    this.#buffer ??= new NumberBuffer(this.#directions)
    if (!this.#buffer.add(row)) this.#toValueBuffer(this.#buffer).add(row)
    this.#sizes.push(bytes)
    this.#largestRowBytes = Math.max(this.#largestRowBytes, bytes)
  }

  /** Adds `head`, followed by the values of `row` at `positions`. */
  addColumns(head: SortRow, row: Tuple, positions: readonly number[]): void {
    const values = new Array<Value>(head.length + positions.length)
    for (let i = 0; i < head.length; i++) values[i] = head[i] as Value
    for (let i = 0; i < positions.length; i++)
      values[head.length + i] = retainMetered(this.#owner.operator, row.at(positions[i] as number))
    this.add(values)
  }

  /** Adds the columns at `positions` of each row. */
  addAll(input: Input, positions: readonly number[]): Pauses {
    return eachRow(this.#owner.operator, input, null, (row) => {
      this.makeRoom()
      this.addColumns(NO_VALUES, row, positions)
      return true
    })
  }

  /** Ends the input. The memory and the file space are released as the result is consumed. */
  *finish(): Pauses<SortedRows> {
    const runs = this.#runs
    if (runs.length === 0) return yield* this.#sortBuffer()
    if (this.#buffer !== null) yield* this.#spill()
    // Only neighbors are merged, which keeps the sort stable, and only until one merge can read all that remain.
    for (let at = 0; this.#fanIn(0) < runs.length; at = at + 2 < runs.length ? at + 1 : 0) {
      const merged = this.#merge(runs.splice(at, this.#fanIn(at)))
      runs.splice(at, 0, yield* this.#write(merged))
    }
    return this.#merge(runs)
  }

  #toValueBuffer(numbers: SortBuffer): SortBuffer {
    this.#buffer = new ValueBuffer(this.#directions, this.#order)
    for (const number of this.#sizes.keys()) this.#buffer.add(numbers.at(number))
    return this.#buffer
  }

  *#sortBuffer(): Pauses<SortedRows> {
    const buffer = this.#buffer ?? new NumberBuffer(this.#directions)
    const contents = { buffer, sizes: this.#sizes, largestRowBytes: this.#largestRowBytes }
    this.#buffer = null
    this.#sizes = []
    this.#largestRowBytes = 0
    for (;;) {
      const { slice } = this.#owner.operator.execution
      const order = buffer.numbers.finish(buffer.isExact ? new CoarseSlice(slice) : slice)
      if (order !== null) return new BufferedRows(contents, order, this.#memory)
      yield 'again'
    }
  }

  *#spill(): Pauses {
    this.#memory.share = SHARES.run
    this.#runs.push(yield* this.#write(yield* this.#sortBuffer()))
    this.#runRows = SHORT_RUN_ROWS * 2 ** Math.floor(this.#runs.length / RUNS_PER_LENGTH)
  }

  *#write(rows: SortedRows): Pauses<SpilledRun> {
    const { operator, node } = this.#owner
    const run = new SpilledRun(operator)
    const maxBytes = this.#runs.length < FIRST_RUNS ? FIRST_BLOCK_BYTES : BLOCK_BYTES
    yield* run.write(rows, Math.min(maxBytes, Math.ceil(this.#memory.limit / MIN_FAN_IN)))
    const counts = node === null ? undefined : operator.execution.counts?.get(node)
    if (counts !== undefined) counts.spilledBytes = (counts.spilledBytes ?? 0) + run.fileBytes
    return run
  }

  /** How many runs, from the one at `from` on, have room for their buffers. A merge needs at least two. */
  #fanIn(from: number): number {
    let room = this.#memory.limit
    let end = from
    for (; end < this.#runs.length; end++) {
      room -= (this.#runs[end] as SpilledRun).bufferBytes
      if (room < 0) break
    }
    return Math.max(2, end - from)
  }

  #merge(runs: readonly SpilledRun[]): SortedRows {
    for (const { bufferBytes } of runs) this.#memory.take(bufferBytes, this.#owner.name)
    return new MergedRuns(runs, this.#order, () => this.#memory.release())
  }
}

interface BufferContents {
  readonly buffer: SortBuffer
  readonly sizes: readonly number[]
  readonly largestRowBytes: number
}

/** It gives up each row that is consumed, so that the next operator can use the memory. */
class BufferedRows implements SortedRows {
  readonly largestRowBytes: number
  readonly #buffer: SortBuffer
  readonly #sizes: readonly number[]
  readonly #order: readonly number[]
  readonly #memory: WorkMemory
  #at = 0

  constructor(
    { buffer, sizes, largestRowBytes }: BufferContents,
    order: readonly number[],
    memory: WorkMemory,
  ) {
    this.largestRowBytes = largestRowBytes
    this.#buffer = buffer
    this.#sizes = sizes
    this.#order = order
    this.#memory = memory
  }

  peek(): SortRow | null {
    return this.#at < this.#order.length ? this.#buffer.at(this.#order[this.#at] as number) : null
  }

  advance(): void {
    const number = this.#order[this.#at++] as number
    this.#buffer.drop(number)
    if (this.#at === this.#order.length) this.#memory.release()
    else this.#memory.take(-(this.#sizes[number] as number), '')
  }
}

export const NO_VALUES: SortRow = []

/** A row may repeat one long value in all its columns, so each copy counts toward the limit of the step (Q11). */
function retainMetered({ frame }: OperatorRun, value: Value): Value {
  if (typeof value !== 'number') frame.context.meter?.hold(extentOf(value))
  return retainValue(value)
}

/** Yields the values at `positions` of each row, up to the first row that fails `isWanted`. */
export function sortedBatches(
  operator: OperatorRun,
  rows: SortedRows,
  positions: readonly number[],
  isWanted?: (row: SortRow) => boolean,
): Steps {
  const out = new BatchBuilder(positions.length, operator.wanted)
  return operator.drive(out, () => {
    const row = rows.peek()
    if (row === null || isWanted?.(row) === false) return false
    for (let i = 0; i < positions.length; i++) out.set(i, row[positions[i] as number] as Value)
    out.endRow()
    rows.advance()
    return true
  })
}

/** `count` consecutive positions. */
export function positionsFrom(first: number, count: number): readonly number[] {
  return Array.from({ length: count }, (_none, i) => first + i)
}

/** Restores the order of rows that have their number in front of `width` columns, and drops the number. */
export function* inRowOrder(owner: SortOwner, numbered: Input, width: number): Steps {
  const sort = new ExternalSort(owner, [ASCENDING])
  yield* sort.addAll(numbered, positionsFrom(0, 1 + width))
  yield* sortedBatches(owner.operator, yield* sort.finish(), positionsFrom(1, width))
}
