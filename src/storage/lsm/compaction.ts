/**
 * Flush and compaction jobs of the LSM tree, and the job that verifies received files. Each is a generator over JobDisk
 * that yields after a bounded amount of work. A flush reads a sealed arena and a compaction reads SSTables. Both write
 * new files under names that the caller reserved, and sync them before they return.
 */
import type { ByteString } from '../../lib/bytes.ts'
import { crc32 } from '../../lib/crc32.ts'
import type { JobDisk } from '../disk.ts'
import type { JobCatalog, JobGenerator, JobSpec } from '../jobs.ts'
import { Arena, type ArenaChunk } from './arena.ts'
import type { SSTableBlock } from './block.ts'
import { type CompactionInput, CompactionInputReader } from './compaction-input.ts'
import { CorruptError } from './errors.ts'
import { sortKeys } from './key-sort.ts'
import { MergeIterator, type MergeSource } from './merge-iterator.ts'
import { type RangeTombstone, RangeTombstoneSet } from './range-tombstones.ts'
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
  const sources = yield* sortChunks(spec.chunks)
  const outputs = new SSTableOutputs(disk, spec.output)
  try {
    const merge = new MergeIterator(sources)
    const write = new MergeWriter(merge, outputs, new RangeTombstoneSet(spec.drops), spec.bottom)
    while (merge.top !== null) {
      if (write.one()) yield
    }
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
    const merge = new MergeIterator(sources, true)
    const write = new MergeWriter(merge, outputs, new RangeTombstoneSet(spec.drops), spec.bottom)
    const target = parts.length - 1
    // The initial seeks do not count: with large records they alone could end every step before its first key.
    const inputMax = input.bytes + 2 * spec.outputBytes
    while (merge.top !== null) {
      const onlyTarget = target > 0 && merge.sources === 1 && merge.top.age === target
      const full = outputs.bytes >= spec.outputBytes || input.bytes >= inputMax
      if (onlyTarget || full) break
      if (write.one()) yield
    }
    return { end: merge.top === null ? null : merge.top.key, tables: outputs.finish() }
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

/** Copies records from a merge iterator to the output SSTables, and reports when a time slice is over. */
class MergeWriter {
  readonly #merge: MergeIterator
  readonly #outputs: SSTableOutputs
  readonly #drops: RangeTombstoneSet
  readonly #bottom: boolean
  #records = 0
  #bytes = 0

  constructor(merge: MergeIterator, outputs: SSTableOutputs, drops: RangeTombstoneSet, bottom: boolean) {
    this.#merge = merge
    this.#outputs = outputs
    this.#drops = drops
    this.#bottom = bottom
  }

  /** Handles the next key or block; true when the job should yield. */
  one(): boolean {
    const { top } = this.#merge
    if (top === null) return false
    if (top instanceof RunSource && top.position === 0 && this.#isUnchanged(top.block, top.key)) {
      const { block } = top
      this.#outputs.addBlock(block)
      this.#records += block.count - 1
      top.moveTo(block.count - 1)
    } else {
      const version = top.version()
      if (!this.#drops.covers(top.key, version)) {
        const value = top.value()
        if (value !== null || !this.#bottom) this.#outputs.add(top.key, version, value)
      }
    }
    this.#merge.next()
    if (++this.#records < SLICE_RECORDS && this.#outputs.bytes - this.#bytes < SLICE_BYTES) return false
    this.#records = 0
    this.#bytes = this.#outputs.bytes
    return true
  }

  /** Whether the block is full and the output would have exactly its records, as is usual after a load in key order. */
  #isUnchanged(block: SSTableBlock, first: ByteString): boolean {
    if (block.bytes.length < this.#outputs.blockBytes) return false
    const end = successor(block.key(block.count - 1))
    if (!this.#merge.isAloneBelow(end) || this.#drops.touches(first, end)) return false
    return !this.#bottom || block.deletions() === 0
  }
}

/** One sorted slice of an arena's records. */
class ArenaSource implements MergeSource {
  /** No two slices have a key in common. */
  readonly age = 0
  readonly #arena: Arena
  readonly #addresses: Int32Array
  #at = 0
  key: ByteString

  constructor(arena: Arena, addresses: Int32Array) {
    this.#arena = arena
    this.#addresses = addresses
    this.key = arena.key(this.#address)
  }

  version(): number {
    return this.#arena.version(this.#address)
  }

  value(): Buffer | null {
    return this.#arena.value(this.#address)
  }

  next(): boolean {
    if (++this.#at >= this.#addresses.length) return false
    this.key = this.#arena.key(this.#address)
    return true
  }

  get #address(): number {
    return this.#addresses[this.#at] as number
  }
}

/** Splits the arena into slices of SLICE_RECORDS in write order, and sorts the newest records in each. */
function* sortChunks(chunks: readonly ArenaChunk[]): Generator<void, ArenaSource[], void> {
  const arena = Arena.of(chunks)
  const sources: ArenaSource[] = []
  for (const slice of arena.slices(SLICE_RECORDS)) {
    const newest = slice.filter((address) => !arena.isOverwritten(address))
    if (newest.length > 0) sources.push(new ArenaSource(arena, sortKeys(arena, newest)))
    if (slice.length === SLICE_RECORDS) yield
  }
  return sources
}
