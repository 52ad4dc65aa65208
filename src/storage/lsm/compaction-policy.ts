/**
 * Compaction policy (size-tiered): chooses the sorted runs to merge. Runs are ordered by age, newest first. When
 * FAN_OUT adjacent runs are in one size class, they are merged into one. When the newer runs together reach the size of
 * the oldest, everything is merged into it. A compaction proceeds through the key space in steps of bounded size. Runs
 * with `mergeInto` set are partly compacted, and are finished before they join another compaction.
 *
 * Bounds while compaction keeps up (docs/internals/lsm.md): at most FAN_OUT - 1 settled runs per size class; space at
 * most about twice the live data; each record is rewritten about once per size class between its flush and the oldest
 * run.
 */
import type { RunGroup } from './manifest-edits.ts'

/** How many runs of one size class are merged together; also the size ratio between classes. */
const FAN_OUT = 4
/** Everything is merged into the oldest run when the newer runs reach this multiple of its size. */
const SPACE_RATIO = 1
/** From this many runs on, flushes wait for compaction steps. */
const BACKLOG_RUNS = 32

export interface RunSize {
  readonly bytes: number
  readonly id: number
  readonly mergeInto: number
}

/**
 * The compaction steps that must run between two flushes. Their number rises with the runs until compaction keeps up,
 * so reads cannot get arbitrarily slow. Waiting for fewer runs instead would stop all writes for a whole compaction.
 */
export function stepsPerFlush(runs: number): number {
  return runs < BACKLOG_RUNS ? 0 : 1 + Math.floor((runs - BACKLOG_RUNS) / FAN_OUT)
}

/**
 * Returns the next group to compact, preferring the newest (usually the smallest), or null if there is none.
 * `reclaiming` means that disk space is short: any two or more runs are merged into one, which purges deleted data.
 */
export function pickGroup(runs: readonly RunSize[], unitBytes: number, reclaiming = false): RunGroup | null {
  const merging = runs.findIndex((run) => run.mergeInto !== 0)
  const count = merging < 0 ? runs.length : merging
  if (reclaiming && count === runs.length && count >= 2) return { first: 0, last: count - 1 }
  const group = pickSettled(runs, count, unitBytes)
  if (group !== null || merging < 0) return group
  const target = (runs[merging] as RunSize).mergeInto
  return { first: merging, last: runs.findIndex((run) => run.id === target) }
}

/** Considers only the first `count` runs. */
function pickSettled(runs: readonly RunSize[], count: number, unitBytes: number): RunGroup | null {
  const settled = runs.slice(0, count)
  const oldest = settled.at(-1)
  if (oldest === undefined || count < 2) return null
  if (count === runs.length) {
    const newer = settled.reduce((sum, run) => sum + run.bytes, 0) - oldest.bytes
    if (newer >= SPACE_RATIO * oldest.bytes) return { first: 0, last: count - 1 }
  }
  return pickClass(settled, unitBytes)
}

/** Finds FAN_OUT adjacent runs of one size class. A run counts as at least the class of any newer run. */
function pickClass(runs: readonly RunSize[], unitBytes: number): RunGroup | null {
  let current = -1
  let first = 0
  for (let i = 0; i <= runs.length; i++) {
    const run = runs[i]
    const next =
      run === undefined ? Number.POSITIVE_INFINITY : Math.max(current, sizeClass(run.bytes, unitBytes))
    if (next === current) continue
    if (i - first >= FAN_OUT) return { first, last: i - 1 }
    first = i
    current = next
  }
  return null
}

function sizeClass(bytes: number, unitBytes: number): number {
  let size = 0
  for (let limit = unitBytes; bytes >= limit; limit *= FAN_OUT) size++
  return size
}
