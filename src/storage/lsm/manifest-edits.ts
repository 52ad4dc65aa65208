/** Manifest edits: pure functions that compute the next manifest from the current one and a job's result. */
import type { ByteString } from '../../lib/bytes.ts'
import { higherKey, type Manifest, type ManifestRun, type ManifestSSTable } from './manifest.ts'
import type { RangeTombstone } from './range-tombstones.ts'
import type { SSTableInfo } from './sstable-format.ts'
import type { SealedMemtable } from './state.ts'

/** The runs that a compaction merges, as inclusive indexes. `last` is the target run. */
export interface RunGroup {
  readonly first: number
  readonly last: number
}

/** The manifest after a sealed memtable was flushed to `tables`, which form the newest run. */
export function afterFlush(
  manifest: Manifest,
  sealed: SealedMemtable,
  tables: readonly SSTableInfo[],
): Manifest {
  const run = { id: manifest.nextRun, mergeInto: 0, tables: tables.map((info) => ({ info, lower: '' })) }
  return pruned({
    ...manifest,
    index: sealed.index,
    term: sealed.term,
    meta: sealed.meta,
    nextRun: manifest.nextRun + 1,
    drops: sealed.drops.drops,
    runs: [run, ...manifest.runs],
  })
}

export interface CompactionResult {
  readonly group: RunGroup
  /** The positions of the SSTables that were read, for each run of the group, newest first. */
  readonly inputs: readonly InputRange[]
  readonly tables: readonly SSTableInfo[]
  /** Keys below this one were read; null: all keys of the inputs. */
  readonly end: ByteString | null
}

/** Positions [from, to) in a run. */
export interface InputRange {
  readonly from: number
  readonly to: number
}

/** The manifest after a key range of the group was compacted into `tables`, which join its last run. */
export function afterCompaction(manifest: Manifest, result: CompactionResult): Manifest {
  const { group, inputs, end } = result
  const target = manifest.runs[group.last] as ManifestRun
  const runs = manifest.runs.map((run, i) => {
    if (i < group.first || i > group.last) return run
    const { from, to } = inputs[i - group.first] as InputRange
    const before = run.tables.slice(0, from)
    const rest = end === null ? [] : remainder(run.tables.slice(from, to), end)
    const after = run.tables.slice(to)
    if (i < group.last) return { ...run, mergeInto: target.id, tables: [...before, ...rest, ...after] }
    const outputs = result.tables.map((info) => ({ info, lower: '' }))
    return { ...run, tables: [...before, ...outputs, ...rest, ...after] }
  })
  return pruned({ ...manifest, runs })
}

/** What remains of the SSTables when every key below `end` is removed. */
function remainder(tables: readonly ManifestSSTable[], end: ByteString): ManifestSSTable[] {
  return tables
    .filter(({ info }) => info.largest >= end)
    .map(({ info, lower }) => ({ info, lower: end > lower && end > info.smallest ? end : lower }))
}

/** Removes fully dropped SSTables, empty runs, and range tombstones that hide nothing. */
function pruned(manifest: Manifest): Manifest {
  const runs = manifest.runs
    .map((run) => ({ ...run, tables: run.tables.filter((table) => !isDropped(table, manifest.drops)) }))
    .filter((run) => run.tables.length > 0)
  const ids = new Set(runs.map((run) => run.id))
  const tables = runs.flatMap((run) => run.tables)
  return {
    ...manifest,
    runs: runs.map((run) => (ids.has(run.mergeInto) ? run : { ...run, mergeInto: 0 })),
    drops: manifest.drops.filter((drop) => tables.some((table) => mayHide(drop, table))),
  }
}

/** Whether a single range tombstone covers everything visible in the SSTable. */
function isDropped({ info, lower }: ManifestSSTable, drops: readonly RangeTombstone[]): boolean {
  const start = higherKey(lower, info.smallest)
  return drops.some((drop) => info.maxVersion <= drop.version && start >= drop.from && info.largest < drop.to)
}

/** Whether the SSTable may hold records that `drop` covers. */
export function mayHide(drop: RangeTombstone, { info, lower }: ManifestSSTable): boolean {
  if (info.cleanVersion >= drop.version || info.minVersion > drop.version) return false
  return info.smallest < drop.to && lower < drop.to && info.largest >= drop.from
}
