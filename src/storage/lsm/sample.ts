/**
 * Random sampling: picks a position in a key range using only memory (memtable keys and SSTable indexes). All rows have
 * about the same weight. Tombstones and overwritten versions count until compaction removes them.
 */
import type { ByteString } from '../../lib/bytes.ts'
import { higherKey } from './manifest.ts'
import type { LsmState } from './state.ts'
import type { SamplePoint } from './types.ts'
import type { SSTablePart } from './version.ts'

/** A memtable run or an SSTable, with the number of rows that it has in the range. */
interface Source {
  readonly rows: number
  /** Picks the position at `fraction`, in [0, 1), of this source's rows. */
  readonly pick: (fraction: number) => SamplePoint
}

/** Returns null if the memtables and indexes show no rows in the range. */
export function samplePoint(
  state: LsmState,
  from: ByteString,
  to: ByteString,
  fraction: number,
): SamplePoint | null {
  const sources = [...memtableSources(state, from, to), ...sstableSources(state, from, to)]
  let at = fraction * sources.reduce((sum, { rows }) => sum + rows, 0)
  for (const { rows, pick } of sources) {
    if (at < rows) return pick(at / rows)
    at -= rows
  }
  return null
}

function memtableSources(state: LsmState, from: ByteString, to: ByteString): Source[] {
  const memtables = [state.active, ...state.sealed.map(({ memtable }) => memtable)]
  return memtables
    .flatMap((memtable) => memtable.orderedRuns(from, to))
    .map((keys) => {
      const first = keys.seek(from)
      const rows = keys.seek(to) - first
      const pick = (fraction: number): SamplePoint => {
        return { from: keys.key(first + Math.floor(fraction * rows)), rows: 1 }
      }
      return { rows, pick }
    })
}

function sstableSources(state: LsmState, from: ByteString, to: ByteString): Source[] {
  return state.version.runs
    .flatMap((run) => run.parts)
    .filter(({ table, start }) => start < to && table.info.largest >= from)
    .map((part) => partSource(part, higherKey(from, part.start), to))
}

/** Blocks have about the same size, so each is assumed to hold the SSTable's mean number of rows. */
function partSource({ table }: SSTablePart, from: ByteString, to: ByteString): Source {
  const first = table.findBlock(from)
  const blocks = table.findBlock(to) - first + 1
  const perBlock = Math.max(1, table.info.entries / table.blockCount)
  const pick = (fraction: number): SamplePoint => {
    const start = table.blockStart(first + Math.floor(fraction * blocks))
    return { from: higherKey(from, start), rows: Math.ceil(perBlock) }
  }
  return { rows: blocks * perBlock, pick }
}
