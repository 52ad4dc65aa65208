/**
 * Entry sort: the external merge sort of an index build. It sorts one record batch at a time, writes it to the
 * temporary file as a run of record blocks, and merges the runs. Records with equal keys keep their order. Within a
 * block their values are joined, because a token of a GIN index occurs in many rows; so values must delimit themselves.
 */

import { must } from '../../lib/assert.ts'
import { compareRanges, dataViewOf } from '../../lib/byte-ranges.ts'
import { RecordBatch } from '../../lib/record-batch.ts'
import { RecordMerge } from '../../lib/record-merge.ts'
import { SORT_BYTES } from '../../lib/record-sort.ts'
import type { OperatorRun } from '../../sql/executor/operators/operator-run.ts'
import type { SpilledBlock, SpillSpace } from '../../sql/executor/spill/spill-space.ts'
import { SHARES, WorkMemory } from '../../sql/executor/spill/work-memory.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { Suspension } from '../../sql/expression/suspension.ts'

const NAME = 'An index build'
/** A batch or a block ends with the row or record that fills it. Its buffer rarely grows if it has this much room. */
const SLACK_BYTES = 8 * 1024
const BLOCK_BYTES = 128 * 1024 - SLACK_BYTES
/** With little memory, blocks shrink so that a merge can still read this many runs at once. */
const MIN_FAN_IN = 16
/** The memory of a record's offset and of its place in the sort, and the least that is counted at a time. */
const [RECORD_BYTES, COUNTED_BYTES] = [20, 1_024]
/** To copy a record costs less than to ask the time slice, so a step of the operator copies this many. */
export const STEP_RECORDS = 16
const TOUCHED_RECORDS = 64

interface Run {
  /** Those that have not been read. */
  readonly blocks: SpilledBlock[]
  readonly largestBlock: number
}

export class EntrySort {
  #batch = new RecordBatch()
  readonly #operator: OperatorRun
  readonly #space: SpillSpace
  readonly #memory: WorkMemory
  /** In the order of their records' arrival. */
  readonly #runs: Run[] = []

  /** The end of the operator's execution frees the file. */
  constructor(operator: OperatorRun) {
    this.#operator = operator
    this.#space = must(operator.execution.spill, 'space to spill to')
    this.#memory = new WorkMemory(operator, SHARES.run)
  }

  /** Where the caller adds records. None may be a deletion, or have an empty value. */
  get batch(): RecordBatch {
    return this.#batch
  }

  /** Counts the memory of the new records, and tells whether spill() is due. Throws SqlFailure. */
  isFull(): boolean {
    const { size, count } = this.#batch
    const memory = this.#memory
    // The buffer of a batch grows by doubling.
    const missing = 2 * size + RECORD_BYTES * count - memory.bytes
    if (missing > 0) memory.take(Math.max(missing, COUNTED_BYTES), NAME)
    return memory.isFull || size >= SORT_BYTES - SLACK_BYTES
  }

  *spill(): Pauses {
    if (this.#batch.count > 0) this.#runs.push(yield* this.#write(yield* this.#sorted()))
    this.#batch.clear()
    this.#memory.release()
  }

  /** Ends the input. */
  *finish(): Pauses<SortedEntries> {
    const runs = this.#runs
    if (runs.length === 0) return yield* this.#sorted()
    yield* this.spill()
    this.#batch = new RecordBatch()
    // Only neighbors are merged, which keeps the sort stable, and only until one merge can read all that remain.
    for (let at = 0; this.#fanIn(0) < runs.length; at = at + 2 < runs.length ? at + 1 : 0) {
      const merged = yield* this.#merge(runs.splice(at, this.#fanIn(at)))
      runs.splice(at, 0, yield* this.#write(merged))
      this.#memory.release()
    }
    return yield* this.#merge(runs)
  }

  *#sorted(): Pauses<SortedBatch> {
    for (const _ of this.#batch.sort()) {
      const { slice } = this.#operator.execution
      slice.weigh?.(SORT_BYTES)
      if (!slice.shouldContinue()) yield 'again'
    }
    return new SortedBatch(this.#batch)
  }

  *#write(source: SortedEntries): Pauses<Run> {
    const blockBytes = Math.min(BLOCK_BYTES, Math.ceil(this.#memory.limit / MIN_FAN_IN))
    const block = new RecordBatch(blockBytes + SLACK_BYTES)
    const blocks: SpilledBlock[] = []
    let largestBlock = 0
    for (;;) {
      yield* this.#operator.drive(null, () => copyRecords(source, block, blockBytes))
      if (block.count === 0) return { blocks, largestBlock }
      largestBlock = Math.max(largestBlock, block.size)
      blocks.push(yield* this.#space.write(block.written))
      block.clear()
    }
  }

  /** How many runs, from the one at `from` on, have room for a block each. A merge needs at least two. */
  #fanIn(from: number): number {
    let room = this.#memory.limit
    let end = from
    for (; end < this.#runs.length; end++) {
      room -= (this.#runs[end] as Run).largestBlock
      if (room < 0) break
    }
    return Math.max(2, end - from)
  }

  *#merge(runs: readonly Run[]): Pauses<SortedEntries> {
    for (const { largestBlock } of runs) this.#memory.take(largestBlock, NAME)
    const records = runs.map((_run, rank) => new EntryRecord(rank))
    const readBlock = (record: EntryRecord): Pauses<boolean> =>
      this.#readBlock(runs[record.rank] as Run, record)
    for (const record of records) yield* readBlock(record)
    return new MergedRecords(records, readBlock)
  }

  /** Moves `record` to the start of the run's next block, and frees that. Returns false if there is none. */
  *#readBlock({ blocks }: Run, record: EntryRecord): Pauses<boolean> {
    const block = blocks.shift()
    if (block === undefined) return false
    record.use(yield* this.#space.read(block))
    record.moveTo(4)
    this.#space.free(block)
    return true
  }
}

/** Returns whether the block takes more, and more may follow. */
function copyRecords(source: SortedEntries, block: RecordBatch, blockBytes: number): boolean {
  for (let left = STEP_RECORDS; left > 0; left--) {
    const record = source.peek()
    if (record === undefined) return false
    const { view, keyStart, keyEnd } = record
    const last = block.count - 1
    if (
      last >= 0 &&
      compareRanges(block.view, block.keyStart(last), block.keyEnd(last), view, keyStart, keyEnd) === 0
    )
      block.extendValue(view, record.start, record.end)
    else {
      block.begin()
      block.copy(view, keyStart, keyEnd)
      block.endKey()
      block.copy(view, record.start, record.end)
      block.endValue()
    }
    source.advance()
    if (block.size >= blockBytes) return false
  }
  return true
}

/** A record in `bytes`, of which `view` is a view. */
export class EntryRecord {
  /** The number of its run. */
  readonly rank: number
  bytes: Buffer = Buffer.alloc(0)
  view = dataViewOf(this.bytes)
  keyStart = 0
  keyEnd = 0
  /** The value. A reader may move `start` past the part that it has consumed. */
  start = 0
  end = 0

  constructor(rank: number) {
    this.rank = rank
  }

  use(bytes: Buffer): void {
    this.bytes = bytes
    this.view = dataViewOf(bytes)
  }

  moveTo(keyStart: number): void {
    this.keyStart = keyStart
    this.keyEnd = keyStart + this.view.getInt32(keyStart - 4, true)
    this.start = this.keyEnd + 4
    this.end = this.start + this.view.getInt32(this.keyEnd, true) - 1
  }
}

/** A cursor for the steps of OperatorRun.drive(). */
export interface SortedEntries {
  /** The current record, or undefined at the end. It throws Suspension to wait for the disk. */
  peek(): EntryRecord | undefined
  /** Consumes the record that peek() has returned. */
  advance(): void
}

class SortedBatch implements SortedEntries {
  readonly #record = new EntryRecord(0)
  readonly #batch: RecordBatch
  #at = -1

  constructor(batch: RecordBatch) {
    this.#record.use(batch.bytes)
    this.#batch = batch
    this.advance()
  }

  peek(): EntryRecord | undefined {
    return this.#at < this.#batch.count ? this.#record : undefined
  }

  advance(): void {
    const at = ++this.#at
    if (at % TOUCHED_RECORDS === 0) this.#batch.touch(at, at + TOUCHED_RECORDS)
    if (at < this.#batch.count) this.#record.moveTo(this.#batch.keyStart(at))
  }
}

type ReadBlock = (record: EntryRecord) => Pauses<boolean>

class MergedRecords implements SortedEntries {
  readonly #merge: RecordMerge<EntryRecord>
  readonly #readBlock: ReadBlock
  #needsBlock = false

  constructor(records: readonly EntryRecord[], readBlock: ReadBlock) {
    this.#merge = new RecordMerge(records)
    this.#readBlock = readBlock
  }

  peek(): EntryRecord | undefined {
    if (this.#needsBlock) throw new Suspension(this.#refill())
    return this.#merge.top
  }

  advance(): void {
    const top = this.#merge.top as EntryRecord
    this.#needsBlock = top.end === top.bytes.length
    if (this.#needsBlock) return
    top.moveTo(top.end + 4)
    this.#merge.moved(true)
  }

  *#refill(): Pauses {
    this.#merge.moved(yield* this.#readBlock(this.#merge.top as EntryRecord))
    this.#needsBlock = false
  }
}
