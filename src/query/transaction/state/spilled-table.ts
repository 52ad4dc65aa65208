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
import type { ByteString } from '../../../lib/bytes.ts'
import type { Pauses } from '../../../sql/expression/pauses.ts'
import { endOfPrefix, INDEX_SIZE, indexAt, suffixStart } from '../../../sql/rows/storage-keys.ts'
import { hashKey } from '../../../storage/lsm/hash.ts'
import { type RunBlock, type RunSegment, type SegmentFile, SegmentWriter } from './run-segment.ts'

/** This many runs of one level are merged into one of the next. */
const FAN_IN = 8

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
    const isReached = ({ first, last }: KeyBounds): boolean => last >= from && (to === null || first < to)
    const sections = this.#sections.filter(isReached)
    let next = newer.next().value
    for (const { runs } of isReverse ? sections.reverse() : sections) {
      const merge = new RunMerge(runs.filter(isReached), from, to, isReverse)
      for (let cursor = merge.current; cursor !== undefined; cursor = merge.advance()) {
        const { key } = cursor
        for (; next !== undefined && (isReverse ? next.key > key : next.key < key); next = newer.next().value)
          yield next
        if (next?.key !== key) yield { key, value: cursor.block.recordAt(cursor.at) }
      }
    }
    for (; next !== undefined; next = newer.next().value) yield next
  }

  withoutIndex(index: number): SpilledTable {
    const kept = this.#sections.filter(({ prefix }) => indexAt(prefix) !== index)
    return kept.length === this.#sections.length ? this : new SpilledTable(kept)
  }

  /** Adds newer records, which must be in key order. `check` may throw between two writes, as they may. */
  *with(entries: Iterable<WrittenEntry>, file: SegmentFile, check: () => void): Pauses<SpilledTable> {
    const writer = new SegmentWriter(file)
    const sections = new Map(this.#sections.map((section) => [section.prefix, section]))
    const source = entries[Symbol.iterator]()
    for (let next: WrittenEntry | undefined = source.next().value; next !== undefined;) {
      const prefix = prefixOf(next.key)
      const segments: RunSegment[] = []
      while (next?.key.startsWith(prefix)) {
        next = fill(writer, next, source, prefix)
        segments.push(yield* writer.finish())
        check()
      }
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

/** Adds `first` and the records after it to one segment, and returns the first that is left. */
function fill(
  writer: SegmentWriter,
  first: WrittenEntry,
  rest: Iterator<WrittenEntry>,
  prefix: ByteString,
): WrittenEntry | undefined {
  const end = endOfPrefix(prefix) as ByteString
  let next: WrittenEntry | undefined = first
  for (; next !== undefined && next.key < end && !writer.isFull; next = rest.next().value)
    writer.add(next.key, next.value)
  return next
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

/** The position of the first item that does not end below `key`. The items must be disjoint and in order. */
function firstReaching(items: readonly KeyBounds[], key: ByteString): number {
  let low = 0
  for (let high = items.length; low < high;) {
    const middle = (low + high) >> 1
    if ((items[middle] as KeyBounds).last < key) low = middle + 1
    else high = middle
  }
  return low
}

function* merged(runs: readonly SortedRun[], writer: SegmentWriter, check: () => void): Pauses<SortedRun> {
  const level = (runs[0] as SortedRun).level + 1
  const all = runs.flatMap((run) => run.segments).sort(byFirstKey)
  const areDisjoint = all.every(({ first }, at) => at === 0 || (all[at - 1] as RunSegment).last < first)
  // Savepoints leave tiny segments, whose indexes would take more memory than their records did.
  const areTiny = all.every(({ blockCount }) => blockCount === 1)
  if (areDisjoint && !areTiny) return runOf(all, level)
  const segments: RunSegment[] = []
  for (const merge = new RunMerge(runs, '', null, false); merge.current !== undefined; check()) {
    merge.copyTo(writer)
    segments.push(yield* writer.finish())
  }
  return runOf(segments, level)
}

/** A position in a run. It is valid after seek() or advance() has returned true. */
class RunCursor {
  key: ByteString = ''
  block!: RunBlock
  at = 0
  /** That of the newest run is 0. */
  readonly age: number
  readonly #segments: readonly RunSegment[]
  readonly #step: 1 | -1
  #segmentAt = 0
  #blockAt = 0

  constructor({ segments }: SortedRun, age: number, isReverse: boolean) {
    this.age = age
    this.#segments = segments
    this.#step = isReverse ? -1 : 1
  }

  /** Moves to the first key at or above `key`, or in reverse to the last one below it. */
  seek(key: ByteString): boolean {
    this.#segmentAt = Math.min(firstReaching(this.#segments, key), this.#segments.length - 1)
    const segment = this.#segments[this.#segmentAt] as RunSegment
    this.#blockAt = segment.blockFor(key)
    this.block = segment.block(this.#blockAt)
    this.at = this.block.lowerBound(key) - (this.#step === 1 ? 1 : 0)
    return this.advance()
  }

  advance(): boolean {
    const step = this.#step
    this.at += step
    if (this.at < 0 || this.at >= this.block.count) {
      let segment = this.#segments[this.#segmentAt] as RunSegment
      this.#blockAt += step
      if (this.#blockAt < 0 || this.#blockAt >= segment.blockCount) {
        this.#segmentAt += step
        if (this.#segmentAt < 0 || this.#segmentAt >= this.#segments.length) return false
        segment = this.#segments[this.#segmentAt] as RunSegment
        this.#blockAt = step === 1 ? 0 : segment.blockCount - 1
      }
      this.block = segment.block(this.#blockAt)
      this.at = step === 1 ? 0 : this.block.count - 1
    }
    this.key = this.block.keyAt(this.at)
    return true
  }
}

/** The newest record of each key in a range of several runs. */
class RunMerge {
  /** Ordered so that the last one has the next record. */
  readonly #cursors: RunCursor[] = []
  readonly #from: ByteString
  readonly #to: ByteString | null
  readonly #isReverse: boolean

  constructor(runs: readonly SortedRun[], from: ByteString, to: ByteString | null, isReverse: boolean) {
    this.#from = from
    this.#to = to
    this.#isReverse = isReverse
    for (const [age, run] of runs.entries()) {
      const cursor = new RunCursor(run, age, isReverse)
      if (cursor.seek(isReverse ? (to ?? `${run.last}\0`) : from)) this.#insert(cursor)
    }
  }

  get current(): RunCursor | undefined {
    return this.#cursors.at(-1)
  }

  advance(): RunCursor | undefined {
    const { key } = this.current as RunCursor
    do {
      const cursor = this.#cursors.pop() as RunCursor
      if (cursor.advance()) this.#insert(cursor)
    } while (this.current?.key === key)
    return this.current
  }

  /** Stops when the writer is full. */
  copyTo(writer: SegmentWriter): void {
    for (let cursor = this.current; cursor !== undefined && !writer.isFull; cursor = this.advance())
      writer.copy(cursor.key, cursor.block, cursor.at)
  }

  #insert(cursor: RunCursor): void {
    const { key, age } = cursor
    if (this.#isReverse ? key < this.#from : this.#to !== null && key >= this.#to) return
    const cursors = this.#cursors
    let at = cursors.length
    for (; at > 0; at--) {
      const other = cursors[at - 1] as RunCursor
      if (other.key === key ? other.age > age : other.key < key === this.#isReverse) break
      cursors[at] = other
    }
    cursors[at] = cursor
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
        ? last.spilled.with(changes, file, check)
        : spilledOf(writes).with(writes.records.range(), file, check)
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
