/**
 * Flush and compaction jobs of the LSM tree, and the job that verifies received files. Each is a generator over JobDisk
 * that yields after a bounded amount of work. A flush reads a sealed arena and a compaction reads SSTables. Both write
 * new files under names that the caller reserved, and sync them before they return.
 */
import { assert } from '../../lib/assert.ts'
import { compareRanges } from '../../lib/byte-ranges.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { crc32 } from '../../lib/crc32.ts'
import { RecordMerge } from '../../lib/record-merge.ts'
import type { JobDisk } from '../disk.ts'
import type { JobCatalog, JobGenerator, JobSpec } from '../jobs.ts'
import type { ArenaChunk } from './arena.ts'
import type { SSTableBlock } from './block.ts'
import { type CompactionInput, CompactionInputReader } from './compaction-input.ts'
import { CorruptError } from './errors.ts'
import { compareBytes } from './key-search.ts'
import { type RangeTombstone, RangeTombstoneSet } from './range-tombstones.ts'
import { arenaInputs, type MergeInput, RunInput } from './record-cursors.ts'
import type { RecordView } from './record-view.ts'
import { RunSource } from './run-source.ts'
import type { SSTableInfo } from './sstable-format.ts'
import { type SSTableOutputPlan, SSTableOutputs } from './sstable-writer.ts'
import { successor } from './tombstone-gaps.ts'

/** The most records, and output bytes, between two yields. */
const SLICE_RECORDS = 4096
const SLICE_BYTES = 1024 * 1024
const VERIFY_BYTES = 1024 * 1024

/** Writes one sealed memtable as one sorted run. */
export interface FlushSpec extends JobSpec {
  readonly kind: 'store.flush'
  readonly chunks: readonly ArenaChunk[]
  readonly drops: readonly RangeTombstone[]
  /** True if no older data exists, so tombstones can be discarded. */
  readonly bottom: boolean
  readonly output: SSTableOutputPlan
}

export interface FlushOutput {
  readonly tables: readonly SSTableInfo[]
}

/** One compaction step: merges a key range of adjacent runs, starting at the lowest key of its SSTables. */
export interface CompactSpec extends JobSpec {
  readonly kind: 'store.compact'
  /** Newest first; the last one is the run that the output becomes part of. */
  readonly runs: readonly (readonly CompactionInput[])[]
  /** The step ends when the output reaches this size, or the input twice this size. */
  readonly outputBytes: number
  readonly drops: readonly RangeTombstone[]
  /** True if no data is older than the last run, so tombstones can be discarded. */
  readonly bottom: boolean
  readonly output: SSTableOutputPlan
}

export interface CompactOutput {
  readonly tables: readonly SSTableInfo[]
  /** The step covered every key below this one; null if it covered the whole input. */
  readonly end: ByteString | null
}

/** Returned when an input is corrupt. It is not thrown, because a job's errors keep only their code and message. */
export interface DamagedInput {
  readonly file: string
  readonly offset: number
  readonly what: string
}

/** Compares whole files with the sizes and checksums in their manifest. */
export interface VerifySpec extends JobSpec {
  readonly kind: 'store.verify'
  readonly files: readonly { readonly path: string; readonly size: number; readonly crc: number }[]
}

export interface VerifyOutput {
  /** The paths of the files that do not match. */
  readonly damaged: readonly string[]
}

/** The jobs that a host must be able to run for a store. */
export const storeJobs: JobCatalog = {
  'store.flush': flushJob,
  'store.compact': compactJob,
  'store.verify': verifyJob,
}

function* flushJob(spec: FlushSpec, disk: JobDisk): JobGenerator<FlushOutput> {
  const inputs = yield* arenaInputs(spec.chunks)
  const outputs = new SSTableOutputs(disk, spec.output)
  try {
    const writer = new MergeWriter(inputs, outputs, spec)
    while (writer.step(() => false)) yield
    return { tables: outputs.finish() }
  } finally {
    outputs.abandon()
  }
}

function* compactJob(spec: CompactSpec, disk: JobDisk): JobGenerator<CompactOutput | DamagedInput> {
  try {
    return yield* compact(spec, disk)
  } catch (error) {
    if (!(error instanceof CorruptError)) throw error
    const { file, offset, what } = error
    return { file, offset, what }
  }
}

function* compact(spec: CompactSpec, disk: JobDisk): JobGenerator<CompactOutput> {
  const input = { bytes: 0 }
  const parts = spec.runs.map((run) => run.map((table) => new CompactionInputReader(disk, table, input)))
  const outputs = new SSTableOutputs(disk, spec.output)
  try {
    const sources = parts.map((run, age) => new RunSource(age, run)).filter((source) => source.seek(''))
    const inputs = sources.map((source, rank) => new RunInput(source, rank))
    const writer = new MergeWriter(inputs, outputs, spec)
    const { merge } = writer
    const target = parts.length - 1
    // The initial seeks do not count: with large records they alone could end every step before its first key.
    const inputMax = input.bytes + 2 * spec.outputBytes
    const isDone = ({ rank }: RecordView): boolean =>
      (target > 0 && merge.size === 1 && sources[rank]?.age === target) ||
      outputs.bytes >= spec.outputBytes ||
      input.bytes >= inputMax
    while (writer.step(isDone)) yield
    return { end: merge.top?.key ?? null, tables: outputs.finish() }
  } finally {
    outputs.abandon()
    for (const run of parts) for (const part of run) part.close()
  }
}

function* verifyJob(spec: VerifySpec, disk: JobDisk): JobGenerator<VerifyOutput> {
  const damaged: string[] = []
  for (const { path, size, crc } of spec.files) {
    const file = disk.open(path, 'write')
    try {
      let sum = 0
      for (let at = 0; at < size; at += VERIFY_BYTES) {
        sum = crc32(file.read(at, Math.min(VERIFY_BYTES, size - at)), sum)
        yield
      }
      if (file.size() !== size || sum !== crc) damaged.push(path)
      else file.sync()
    } finally {
      file.close()
    }
  }
  return { damaged }
}

/** Copies the newest record of each key from a merge to the output SSTables. */
class MergeWriter {
  readonly merge: RecordMerge<RecordView>
  /** By rank. */
  readonly #inputs: readonly MergeInput[]
  readonly #outputs: SSTableOutputs
  readonly #drops: RangeTombstoneSet
  readonly #bottom: boolean
  /** That of the last key. Keys ascend, so a lookup is needed only when one reaches its end. */
  #fragment: ReturnType<RangeTombstoneSet['fragmentAt']>

  constructor(inputs: readonly MergeInput[], outputs: SSTableOutputs, spec: FlushSpec | CompactSpec) {
    this.merge = new RecordMerge(inputs.map(({ record }) => record))
    this.#inputs = inputs
    this.#outputs = outputs
    this.#drops = new RangeTombstoneSet(spec.drops)
    this.#bottom = spec.bottom
    this.#fragment = this.#drops.fragmentAt('')
  }

  /** Works for one time slice. Returns false once the merge has ended, or `isDone` holds before a key. */
  step(isDone: (top: RecordView) => boolean): boolean {
    const { merge } = this
    const outputs = this.#outputs
    const endBytes = outputs.bytes + SLICE_BYTES
    for (let records = 0; records < SLICE_RECORDS && outputs.bytes < endBytes;) {
      const { top } = merge
      if (top === undefined || isDone(top)) return false
      const block = this.#inputOf(top).load()
      if (block !== null && this.#isUnchanged(block, top)) {
        outputs.addBlock(block)
        merge.moved(this.#inputOf(top).advance(block.count))
        records += block.count
      } else {
        if ((top.valueLength >= 0 || !this.#bottom) && !this.#isDropped(top)) outputs.add(top)
        this.#passKey(top)
        records++
      }
    }
    return true
  }

  #inputOf({ rank }: RecordView): MergeInput {
    return this.#inputs[rank] as MergeInput
  }

  /** Moves past every record of the lowest key. */
  #passKey(newest: RecordView): void {
    const { merge } = this
    const { view, keyStart, keyEnd, rank } = newest
    let { version } = newest
    merge.moved(this.#inputOf(newest).advance(1))
    for (let top = merge.top; top !== undefined && top.rank > rank; top = merge.top) {
      if (compareRanges(view, keyStart, keyEnd, top.view, top.keyStart, top.keyEnd) !== 0) return
      this.#inputOf(top).load()
      assert(top.version < version, 'An older run has a version of a key that is not older')
      version = top.version
      merge.moved(this.#inputOf(top).advance(1))
    }
  }

  #isDropped(record: RecordView): boolean {
    const { end } = this.#fragment
    if (end !== null && compareBytes(record.bytes, record.keyStart, record.keyEnd, end, 0) >= 0)
      this.#fragment = this.#drops.fragmentAt(record.key)
    return record.version <= this.#fragment.version
  }

  /** Whether the block is full and the output would have exactly its records, as is usual after a load in key order. */
  #isUnchanged(block: SSTableBlock, first: RecordView): boolean {
    if (block.bytes.length < this.#outputs.blockBytes) return false
    const end = successor(block.key(block.count - 1))
    if ((this.merge.second?.key ?? end) < end || this.#drops.touches(first.key, end)) return false
    return !this.#bottom || block.deletions() === 0
  }
}
