/** Compaction planning: pure functions that choose the next compaction's inputs and build job specs. */
import { must } from '../../lib/assert.ts'
import type { ByteString } from '../../lib/bytes.ts'
import type { CompactSpec, FlushSpec } from './compaction.ts'
import { pickGroup } from './compaction-policy.ts'
import { type InputRange, mayHide, type RunGroup } from './manifest-edits.ts'
import type { RangeTombstone } from './range-tombstones.ts'
import type { SSTableOutputPlan } from './sstable-writer.ts'
import type { SealedMemtable } from './state.ts'
import type { LsmVersion, SortedRun, SSTablePart } from './version.ts'

/** The output of one compaction job, in SSTables. It bounds how long a flush waits for the job. */
const OUTPUT_TABLES = 2
/** The smallest size class of runs is the memtable size divided by this. */
const UNIT_SHARE = 64
/**
 * An SSTable is rewritten just for range tombstones if they hide this share of it, or if there are more than
 * DROPS_TARGET of them.
 */
const DROPPED_SHARE = 0.25
const DROPS_TARGET = 16

export interface CompactionPlan {
  readonly group: RunGroup
  /** One range for each run of the group, newest first. */
  readonly inputs: readonly InputRange[]
  readonly outputBytes: number
}

/** File numbers reserved for one job. */
export interface FileNumberReservation {
  readonly firstNumber: number
  readonly numbers: number
}

export interface PlanSizes {
  readonly tableBytes: number
  readonly memtableBytes: number
}

export interface SpecOptions extends FileNumberReservation {
  readonly folder: string
  readonly filePrefix: string
  readonly tableBytes: number
}

/** Returns the next worthwhile compaction, or null if none is needed. */
export function planCompaction(
  version: LsmVersion,
  sizes: PlanSizes,
  reclaiming: boolean,
): CompactionPlan | null {
  const outputBytes = OUTPUT_TABLES * sizes.tableBytes
  const group = pickGroup(undamagedRuns(version.runs), sizes.memtableBytes / UNIT_SHARE, reclaiming)
  if (group !== null) return { group, inputs: groupInputs(version, group), outputBytes }
  return planRangeTombstoneRewrite(version, outputBytes)
}

/**
 * The newest runs that have no damaged SSTable. A compaction would fail at the damage, so the damaged run and older
 * ones are left alone, as are runs that are being merged into the damaged one.
 */
function undamagedRuns(runs: readonly SortedRun[]): readonly SortedRun[] {
  let count = runs.findIndex(({ parts }) => parts.some(({ table }) => table.isDamaged))
  if (count < 0) return runs
  while (count > 0 && (runs[count - 1] as SortedRun).mergeInto !== 0) count--
  return runs.slice(0, count)
}

/** The inputs are all of the newer runs, and the target run from their lowest key on. */
function groupInputs(version: LsmVersion, group: RunGroup): InputRange[] {
  const runs = version.runs.slice(group.first, group.last + 1)
  const newer = runs.slice(0, -1)
  const start = lowest(newer.map((run) => (run.parts[0] as SSTablePart).start))
  const target = runs.at(-1) as SortedRun
  const inputs = newer.map((run) => ({ from: 0, to: run.parts.length }))
  return [...inputs, { from: target.firstFrom(start), to: target.parts.length }]
}

function lowest(keys: readonly ByteString[]): ByteString {
  return must(keys.toSorted()[0], 'run to compact')
}

/** Plans an in-place rewrite of an SSTable that is largely hidden by range tombstones. */
function planRangeTombstoneRewrite(version: LsmVersion, outputBytes: number): CompactionPlan | null {
  const { drops, runs } = version.manifest
  if (drops.length === 0) return null
  for (let i = runs.length - 1; i >= 0; i--) {
    const parts = (version.runs[i] as SortedRun).parts
    const at = parts.findIndex((part) => isDirty(part, drops))
    if (at >= 0) return { group: { first: i, last: i }, inputs: [{ from: at, to: at + 1 }], outputBytes }
  }
  return null
}

function isDirty(part: SSTablePart, drops: readonly RangeTombstone[]): boolean {
  const { table, lower } = part
  const hiding = drops.filter((drop) => mayHide(drop, { info: table.info, lower }))
  if (hiding.length === 0 || table.isDamaged) return false
  if (drops.length > DROPS_TARGET) return true
  const hidden = hiding.reduce((sum, drop) => sum + table.bytesFrom(drop.from) - table.bytesFrom(drop.to), 0)
  return hidden >= DROPPED_SHARE * part.bytes
}

export function flushSpec(sealed: SealedMemtable, version: LsmVersion, options: SpecOptions): FlushSpec {
  return {
    kind: 'store.flush',
    chunks: sealed.memtable.chunks(),
    drops: sealed.drops.drops,
    bottom: version.runs.length === 0,
    output: outputPlan(options, sealed.index),
  }
}

/**
 * Uses only the range tombstones of the durable manifest. After a crash later ones are applied again, but removed
 * records would not come back.
 */
export function compactSpec(plan: CompactionPlan, version: LsmVersion, options: SpecOptions): CompactSpec {
  const { group, inputs, outputBytes } = plan
  const { manifest } = version
  const runs = version.runs.slice(group.first, group.last + 1)
  return {
    kind: 'store.compact',
    runs: runs.map((run, i) => {
      const { from, to } = inputs[i] as InputRange
      const parts = run.parts.slice(from, to)
      return parts.map(({ table, lower }) => ({
        path: table.path,
        size: table.info.size,
        lower,
        smallest: table.info.smallest,
      }))
    }),
    outputBytes,
    drops: manifest.drops,
    bottom: group.last === version.runs.length - 1,
    output: outputPlan(options, manifest.index),
  }
}

function outputPlan(options: SpecOptions, cleanVersion: number): SSTableOutputPlan {
  const { folder, filePrefix, firstNumber, numbers, tableBytes } = options
  return { folder, prefix: filePrefix, firstNumber, numbers, tableBytes, cleanVersion }
}
