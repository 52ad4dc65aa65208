/**
 * SpilledTable (L1): the records of one table of a write set that are in the transaction's temporary file. It is a
 * small immutable LSM tree. Rows and each index have their own section of sorted runs, so that the key range of a run
 * excludes most lookups, and keys that arrive in order are never rewritten.
 *
 * A merge frees no space in the file, because any cursor or attempt mark may still refer to the runs that it replaces.
 */

import type {
  SpilledRecords,
  TableWrites,
  WriteSet,
  WrittenEntry,
  WrittenRecord,
} from '../../../engine/write-plans/write-set.ts'
import {
  batchesOf,
  cursorOfBatches,
  type WrittenCursor,
} from '../../../engine/write-plans/written-records.ts'
import { compareRanges } from '../../../lib/byte-ranges.ts'
import type { ByteString } from '../../../lib/bytes.ts'
import type { RecordBatch } from '../../../lib/record-batch.ts'
import { RecordMerge } from '../../../lib/record-merge.ts'
import type { Pauses } from '../../../sql/expression/pauses.ts'
import {
  endOfPrefix,
  INDEX_SIZE,
  indexAt,
  type StorageKeyRange,
  suffixStart,
} from '../../../sql/rows/storage-keys.ts'
import { hashKey } from '../../../storage/lsm/hash.ts'
import { firstReaching, RunReader, type RunSegment, type SegmentFile, SegmentWriter } from './run-segment.ts'

/** This many runs of one level are merged into one of the next. */
const FAN_IN = 8

/** Each is sorted, and follows the one before it. */
type SortedBatches = Iterable<RecordBatch, undefined>

interface KeyBounds {
  readonly first: ByteString
  readonly last: ByteString
}

interface SortedRun extends KeyBounds {
  /** In key order. */
  readonly segments: readonly RunSegment[]
  readonly level: number
}

interface RunSection extends KeyBounds {
  readonly prefix: ByteString
  /** The newest is the first, and levels ascend. */
  readonly runs: readonly SortedRun[]
}

export class SpilledTable implements SpilledRecords {
  static readonly EMPTY = new SpilledTable([])

  /** In key order. */
  readonly #sections: readonly RunSection[]

  private constructor(sections: readonly RunSection[]) {
    this.#sections = sections
  }

  /** The memory of its indexes and filters. */
  get heldBytes(): number {
    let sum = 0
    for (const { runs } of this.#sections)
      for (const { segments } of runs) for (const { heldBytes } of segments) sum += heldBytes
    return sum
  }

  get(key: ByteString): WrittenRecord | undefined {
    const section = this.#sections[firstReaching(this.#sections, key)]
    if (section === undefined || key < section.first) return undefined
    let hash: number | undefined
    for (const { segments } of section.runs) {
      const segment = segments[firstReaching(segments, key)]
      if (segment === undefined || key < segment.first) continue
      hash ??= hashKey(key)
      const record = segment.get(key, hash)
      if (record !== undefined) return record
    }
    return undefined
  }

  *range(
    from: ByteString,
    to: ByteString | null,
    isReverse: boolean,
    newer: Iterator<WrittenEntry, undefined>,
  ): Generator<WrittenEntry, undefined> {
    const sections = this.#sections.filter((section) => isReached(section, from, to))
    let next = newer.next().value
    for (const { runs } of isReverse ? sections.reverse() : sections) {
      const merge = new RunMerge(cursorsOf(runs, from, to, isReverse), isReverse)
      for (let cursor = merge.current; cursor !== undefined; cursor = merge.advance()) {
        const { key } = cursor
        for (; next !== undefined && (isReverse ? next.key > key : next.key < key); next = newer.next().value)
          yield next
        if (next?.key !== key) yield { key, value: cursor.record }
      }
    }
    for (; next !== undefined; next = newer.next().value) yield next
  }

  withoutIndex(index: number): SpilledTable {
    const kept = this.#sections.filter(({ prefix }) => indexAt(prefix) !== index)
    return kept.length === this.#sections.length ? this : new SpilledTable(kept)
  }

  /** Like range(), on bytes. */
  merged({ from, to }: StorageKeyRange, newer: SortedBatches): RunMerge {
    const runs = this.#sections.flatMap((section) => section.runs)
    return new RunMerge([cursorOfBatches(newer), ...cursorsOf(runs, from, to)])
  }

  /** Adds newer records. `check` may throw between two writes, as they may. */
  *with(newer: SortedBatches, file: SegmentFile, check: () => void): Pauses<SpilledTable> {
    const writer = new SegmentWriter(file)
    const sections = new Map(this.#sections.map((section) => [section.prefix, section]))
    for (const source = new RunMerge([cursorOfBatches(newer)]); source.current !== undefined;) {
      const prefix = prefixOf(source.current.key)
      const segments = yield* written(source, endOfPrefix(prefix), writer, check)
      let runs = [runOf(segments, 0), ...(sections.get(prefix)?.runs ?? [])]
      while (runs[FAN_IN - 1]?.level === runs[0]?.level)
        runs = [yield* merged(runs.slice(0, FAN_IN), writer, check), ...runs.slice(FAN_IN)]
      const bounds = runs.flatMap(({ first, last }) => [first, last]).sort()
      sections.set(prefix, {
        prefix,
        runs,
        first: bounds[0] as ByteString,
        last: bounds.at(-1) as ByteString,
      })
    }
    return new SpilledTable([...sections.values()].sort(byFirstKey))
  }
}

/** Writes the records below `end`, of which there must be some. */
function* written(
  source: RunMerge,
  end: ByteString | null,
  writer: SegmentWriter,
  check: () => void,
): Pauses<RunSegment[]> {
  const segments: RunSegment[] = []
  for (let hasMore = true; hasMore; check()) {
    hasMore = fill(source, end, writer)
    segments.push(yield* writer.finish())
  }
  return segments
}

/** Fills one segment, and returns whether records are left. */
function fill(source: RunMerge, end: ByteString | null, writer: SegmentWriter): boolean {
  for (let cursor = source.current; cursor !== undefined; cursor = source.advance()) {
    if (end !== null && cursor.compareWith(end) >= 0) break
    if (writer.isFull) return true
    writer.add(cursor)
  }
  return false
}

function isReached({ first, last }: KeyBounds, from: ByteString, to: ByteString | null): boolean {
  return last >= from && (to === null || first < to)
}

function cursorsOf(
  runs: readonly SortedRun[],
  from: ByteString,
  to: ByteString | null,
  isReverse = false,
): WrittenCursor[] {
  return runs
    .filter((run) => isReached(run, from, to))
    .map(({ segments }, age) => new RunReader(segments, age, from, to, isReverse).cursor)
}

/** Up to the kind, or the number of the index. */
function prefixOf(key: ByteString): ByteString {
  return key.slice(0, suffixStart(key) + (indexAt(key) === null ? 0 : INDEX_SIZE))
}

function byFirstKey(a: KeyBounds, b: KeyBounds): number {
  return a.first < b.first ? -1 : 1
}

function runOf(segments: readonly RunSegment[], level: number): SortedRun {
  return {
    segments,
    level,
    first: (segments[0] as RunSegment).first,
    last: (segments.at(-1) as RunSegment).last,
  }
}

function* merged(runs: readonly SortedRun[], writer: SegmentWriter, check: () => void): Pauses<SortedRun> {
  const level = (runs[0] as SortedRun).level + 1
  const all = runs.flatMap((run) => run.segments).sort(byFirstKey)
  const areDisjoint = all.every(({ first }, at) => at === 0 || (all[at - 1] as RunSegment).last < first)
  // Savepoints leave tiny segments, whose indexes would take more memory than their records did.
  const areTiny = all.every(({ blockCount }) => blockCount === 1)
  if (areDisjoint && !areTiny) return runOf(all, level)
  return runOf(yield* written(new RunMerge(cursorsOf(runs, '', null)), null, writer, check), level)
}

/** The newest record of each key of several cursors. It throws SqlFailure. */
export class RunMerge {
  readonly #merge: RecordMerge<WrittenCursor>

  constructor(cursors: readonly WrittenCursor[], isReverse = false) {
    this.#merge = new RecordMerge(
      cursors.filter((cursor) => cursor.next()),
      isReverse,
    )
  }

  get current(): WrittenCursor | undefined {
    return this.#merge.top
  }

  advance(): WrittenCursor | undefined {
    const merge = this.#merge
    let moved = merge.top as WrittenCursor
    const { view, keyStart, keyEnd } = moved
    for (;;) {
      merge.moved(moved.next())
      const { top } = merge
      if (top === undefined || top === moved) return top
      if (compareRanges(top.view, top.keyStart, top.keyEnd, view, keyStart, keyEnd) !== 0) return top
      moved = top
    }
  }
}

/**
 * Returns an equivalent of each version that has no records in memory. `versions` should be
 * oldest first, because each shares the runs of the one before it if it can. Throws SqlFailure, or what `check` throws.
 */
export function* spillVersions(
  versions: readonly WriteSet[],
  file: SegmentFile,
  check: () => void,
): Pauses<Map<WriteSet, WriteSet>> {
  const results = new Map<WriteSet, WriteSet>()
  const previous = new Map<number, { readonly writes: TableWrites; readonly spilled: SpilledTable }>()
  for (const version of versions) {
    if (results.has(version)) continue
    const tables = new Map<number, SpilledTable>()
    for (const table of version.tableIds) {
      const writes = version.writesOf(table)
      if (writes.heldBytes === 0) continue
      const last = previous.get(table)
      const changes =
        last?.writes.spilled === writes.spilled && writes.records.changesSince(last.writes.records)
      const spilled = yield* last && changes
        ? last.spilled.with(batchesOf(changes), file, check)
        : spilledOf(writes).with(batchesOf(writes.records.range()), file, check)
      previous.set(table, { writes, spilled })
      tables.set(table, spilled)
    }
    results.set(version, tables.size === 0 ? version : version.withSpilled(tables))
  }
  return results
}

export function spilledOf({ spilled }: TableWrites): SpilledTable {
  return spilled instanceof SpilledTable ? spilled : SpilledTable.EMPTY
}
