/** Sorted runs (O13): sequences of rows in a temporary file, and their merge. A run is read once, which frees it. */

import { must } from '../../../lib/assert.ts'
import { Suspension } from '../../expression/suspension.ts'
import type { Value } from '../../types/value.ts'
import type { OperatorRun, Pauses } from '../operators/operator-run.ts'
import type { CompareRows } from '../pipeline/row-order.ts'
import { SpillReader, SpillWriter } from './spill-codec.ts'
import type { SpilledBlock, SpillSpace } from './spill-space.ts'

/** Its sort keys come first. */
export type SortRow = readonly Value[]

/** A cursor for the steps of OperatorRun.drive(). */
export interface SortedRows {
  /** The memory of the largest row. */
  readonly largestRowBytes: number
  /** The current row, or null at the end. It throws Suspension to wait for the disk, so a step must call it first. */
  peek(): SortRow | null
  /** Consumes the row that peek() has returned. */
  advance(): void
}

/** A block ends with the row that fills it. Its buffer has this much room for that row, and grows for a longer one. */
const SLACK_BYTES = 4 * 1024
/** Time slices weigh rows by their memory, which is about this many times their encoded size. */
const ENCODED_WEIGHT = 2

export class SpilledRun implements SortedRows {
  fileBytes = 0
  largestRowBytes = 0
  readonly #operator: OperatorRun
  readonly #space: SpillSpace
  /** Those that have not been read. */
  readonly #blocks: { readonly block: SpilledBlock; readonly rows: number }[] = []
  #largestBlock = 0
  #reader: SpillReader | null = null
  #rowsInReader = 0
  /** The mean weight of a row in this block. A very long row ends its block, so a pause follows it anyway. */
  #rowWeight = 0
  #row: SortRow | null = null

  constructor(operator: OperatorRun) {
    this.#operator = operator
    this.#space = must(operator.execution.spill, 'space to spill to')
    operator.onEnd(() => {
      for (const { block } of this.#blocks.splice(0)) this.#space.free(block)
    })
  }

  /** The memory that reading it needs. */
  get bufferBytes(): number {
    return this.#largestBlock + this.largestRowBytes
  }

  *write(source: SortedRows, blockBytes: number): Pauses {
    const { execution } = this.#operator
    const buffer = Buffer.allocUnsafe(blockBytes + SLACK_BYTES)
    this.largestRowBytes = source.largestRowBytes
    for (;;) {
      const writer = new SpillWriter(buffer)
      let rows = 0
      yield* this.#operator.drive(null, () => {
        const row = source.peek()
        if (row === null) return false
        const start = writer.size
        writer.write(row)
        execution.slice.weigh?.(ENCODED_WEIGHT * (writer.size - start))
        rows++
        source.advance()
        return writer.size < blockBytes
      })
      if (rows === 0) return
      this.#blocks.push({ block: yield* this.#space.write(writer.finish()), rows })
      this.#largestBlock = Math.max(this.#largestBlock, writer.size)
      this.fileBytes += writer.size
    }
  }

  peek(): SortRow | null {
    if (this.#row !== null) return this.#row
    if (this.#reader === null) {
      if (this.#blocks.length === 0) return null
      throw new Suspension(this.#readBlock())
    }
    this.#row = this.#reader.read()
    this.#operator.execution.slice.weigh?.(this.#rowWeight)
    if (--this.#rowsInReader === 0) this.#reader = null
    return this.#row
  }

  advance(): void {
    this.#row = null
  }

  *#readBlock(): Pauses {
    const { block, rows } = must(this.#blocks.shift(), 'block of a run')
    this.#reader = new SpillReader(yield* this.#space.read(block))
    this.#rowsInReader = rows
    this.#rowWeight = Math.ceil((ENCODED_WEIGHT * block.length) / rows)
    this.#space.free(block)
  }
}

interface RunHead {
  row: SortRow
  readonly run: number
}

/** A merge through a binary heap. It is stable, because the earlier run wins a tie. */
export class MergedRuns implements SortedRows {
  readonly #runs: readonly SpilledRun[]
  readonly #order: CompareRows
  readonly #onEnd: () => void
  readonly #heap: RunHead[] = []
  /** The heap is built from its end, and still lacks the first rows of this many runs. */
  #unopened: number
  #isRootConsumed = false

  /** No run may be empty. `onEnd` is called once all rows have been consumed. */
  constructor(runs: readonly SpilledRun[], order: CompareRows, onEnd: () => void) {
    this.#runs = runs
    this.#order = order
    this.#onEnd = onEnd
    this.#heap.length = runs.length
    this.#unopened = runs.length
  }

  get largestRowBytes(): number {
    return this.#runs.reduce((most, run) => Math.max(most, run.largestRowBytes), 0)
  }

  peek(): SortRow | null {
    for (; this.#unopened > 0; this.#unopened--) {
      const run = this.#unopened - 1
      this.#siftDown(run, { row: this.#take(run) as SortRow, run })
    }
    if (this.#isRootConsumed) this.#replaceRoot()
    return this.#heap[0]?.row ?? null
  }

  advance(): void {
    this.#isRootConsumed = true
  }

  #take(index: number): SortRow | null {
    const run = this.#runs[index] as SpilledRun
    const row = run.peek()
    run.advance()
    return row
  }

  #replaceRoot(): void {
    const heap = this.#heap
    let head = heap[0] as RunHead
    const row = this.#take(head.run)
    this.#isRootConsumed = false
    if (row === null) head = heap.pop() as RunHead
    else head.row = row
    if (heap.length > 0) this.#siftDown(0, head)
    else this.#onEnd()
  }

  #siftDown(from: number, head: RunHead): void {
    const heap = this.#heap
    let at = from
    for (let child = 2 * at + 1; child < heap.length; child = 2 * at + 1) {
      if (child + 1 < heap.length && this.#precedes(heap[child + 1] as RunHead, heap[child] as RunHead))
        child++
      if (this.#precedes(head, heap[child] as RunHead)) break
      heap[at] = heap[child] as RunHead
      at = child
    }
    heap[at] = head
  }

  #precedes(a: RunHead, b: RunHead): boolean {
    return (this.#order(a.row, b.row) || a.run - b.run) < 0
  }
}
