/**
 * Block sampling. The starts of all blocks, and some keys of the memtables, cut a key range into cells, and each cell
 * is chosen with the same probability. Every row is in exactly one cell, so its chance depends neither on its size,
 * nor on its older versions, nor on the tombstones around it.
 */
import type { ByteString } from '../../lib/bytes.ts'
import type { Random } from '../../lib/random.ts'
import { higherKey } from './manifest.ts'
import type { PinnedSources } from './state.ts'
import type { RangeSample, ScanRange } from './types.ts'

/** Ascending keys at which cells start. */
interface Cuts {
  readonly count: number
  readonly key: (at: number) => ByteString
  readonly first: ByteString
  readonly last: ByteString
}

const MEMTABLE_CELL_KEYS = 128
/** This many cells are read, however large their rows are. */
const MIN_CELLS = 100
/** Beyond this fraction, one sequential scan is faster. */
const MAX_FRACTION = 0.2

/** Chooses ranges of [from, to) whose blocks have about `bytes`. */
export function sampleRanges(
  { memtables, version }: PinnedSources,
  { from, to }: { readonly from: ByteString; readonly to: ByteString },
  bytes: number,
  random: Random,
): RangeSample {
  const parts = version.runs
    .flatMap((run) => run.parts)
    .filter(({ table, start }) => start < to && table.info.largest >= from)
  let stored = 0
  const all = parts.map(({ table, start }) => {
    const low = higherKey(from, start)
    const first = table.findBlock(low)
    stored += table.bytesFrom(low) - table.bytesFrom(to)
    return cutsOf(table.findBlock(to) - first + 1, (at) => higherKey(low, table.blockStart(first + at)))
  })
  const fraction = Math.max(bytes / stored, MIN_CELLS / all.reduce((sum, { count }) => sum + count, 0))
  if (fraction > MAX_FRACTION) return { fraction: 1, ranges: [{ from, to, reverse: false }] }
  for (const run of memtables.flatMap((memtable) => memtable.orderedRuns(from, to))) {
    const keys: ByteString[] = []
    for (let at = run.seek(from), end = run.seek(to); at < end; at += MEMTABLE_CELL_KEYS)
      keys.push(run.key(at))
    if (keys.length > 0) all.push(cutsOf(keys.length, (at) => keys[at] as ByteString))
  }
  return { fraction, ranges: chosenCells(all, to, fraction, random) }
}

function cutsOf(count: number, key: Cuts['key']): Cuts {
  return { count, key, first: key(0), last: key(count - 1) }
}

function* chosenCells(
  all: readonly Cuts[],
  end: ByteString,
  fraction: number,
  random: Random,
): Generator<ScanRange> {
  for (const cuts of all) {
    // One random cell of each stride is taken, because a fixed distance could match a period of the data.
    for (let start = 0, at = -1; start < cuts.count; start += 1 / fraction) {
      at = Math.max(at + 1, Math.floor(start + random.float() / fraction))
      if (at >= cuts.count) break
      const from = cuts.key(at)
      // A key that cuts several sources belongs to the first of them.
      if (from >= end || all.find((other) => nextCut(other, from) === from) !== cuts) continue
      const after = `${from}\0`
      let to = end
      for (const other of all) {
        const next = nextCut(other, after)
        if (next !== null && next < to) to = next
      }
      yield { from, to, reverse: false }
    }
  }
}

/** The first cut at or above `bound`. */
function nextCut({ count, key, first, last }: Cuts, bound: ByteString): ByteString | null {
  if (bound > last) return null
  if (bound <= first) return first
  let low = 0
  let high = count - 1
  while (low < high) {
    const middle = (low + high) >>> 1
    if (key(middle) < bound) low = middle + 1
    else high = middle
  }
  return key(low)
}
