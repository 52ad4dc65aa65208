/** Record cursors: the inputs of flushes and compactions, which point at each record's bytes instead of decoding it. */
import { dataViewOf } from '../../lib/byte-ranges.ts'
import { fromByteString } from '../../lib/bytes.ts'
import type { LongWork } from '../../lib/long-work.ts'
import { SORT_BYTES, sortKeysInSteps } from '../../lib/record-sort.ts'
import { type ArenaChunk, newestRecords, pointAtRecord } from './arena.ts'
import type { SSTableBlock } from './block.ts'
import { RecordView } from './record-view.ts'
import type { RunSource } from './run-source.ts'

/** It begins at its first record. */
export interface MergeInput {
  readonly record: RecordView
  /** Only the key is valid before this is called. It returns the block that begins with the record, if there is one. */
  load(): SSTableBlock | null
  /** Moves on by `count` records of the current block. Returns false at the end. */
  advance(count: number): boolean
}

/** Sorts the newest records of a sealed arena, in slices. */
export function* arenaInputs(chunks: readonly ArenaChunk[]): LongWork<MergeInput[]> {
  const inputs: MergeInput[] = []
  for (const { memory, used } of chunks) {
    const bytes = Buffer.from(memory, 0, used)
    const view = dataViewOf(bytes)
    for (const offsets of newestRecords(view, SORT_BYTES)) {
      yield* sortKeysInSteps(view, offsets)
      if (offsets.length > 0) inputs.push(new SliceInput(new RecordView(inputs.length, bytes), offsets))
      yield
    }
  }
  return inputs
}

class SliceInput implements MergeInput {
  readonly record: RecordView
  readonly #offsets: Int32Array
  #at = 0

  constructor(record: RecordView, offsets: Int32Array) {
    this.record = record
    this.#offsets = offsets
    this.advance(0)
  }

  load(): null {
    return null
  }

  advance(count: number): boolean {
    this.#at += count
    if (this.#at === this.#offsets.length) return false
    pointAtRecord(this.record, this.#offsets[this.#at] as number)
    return true
  }
}

export class RunInput implements MergeInput {
  readonly record: RecordView
  readonly #source: RunSource

  /** `source` must be at a record. */
  constructor(source: RunSource, rank: number) {
    this.record = new RecordView(rank, Buffer.alloc(0))
    this.#source = source
    this.#point()
  }

  load(): SSTableBlock | null {
    const source = this.#source
    if (!source.hasBlock) source.block.point(source.position, this.record)
    return source.position === 0 ? source.block : null
  }

  advance(count: number): boolean {
    const hasRecord = this.#source.moveTo(this.#source.position + count)
    if (hasRecord) this.#point()
    return hasRecord
  }

  #point(): void {
    const source = this.#source
    const { record } = this
    if (source.hasBlock) source.block.point(source.position, record)
    else {
      record.use(fromByteString(source.key))
      record.keyStart = 0
      record.keyEnd = record.bytes.length
    }
  }
}
