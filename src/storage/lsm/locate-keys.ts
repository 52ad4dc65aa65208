/**
 * Batched key location: finds the cached blocks of several keys together. A point lookup mostly waits for memory, one
 * access after another. Here each step is a short loop over all keys, so that the CPU overlaps their accesses.
 */
import type { ByteString } from '../../lib/bytes.ts'
import type { SSTableBlock } from './block.ts'
import { hashKey } from './hash.ts'
import type { SSTable } from './sstable.ts'
import type { PinnedSources } from './state.ts'

/** The newest block that may hold a key, null if the key is absent, or undefined if it needs a lookup of its own. */
export type KeyLocation = SSTableBlock | null | undefined

export function locateKeys(pin: PinnedSources, keys: readonly ByteString[]): KeyLocation[] {
  const tables = newestTables(pin, keys)
  const numbers = tables.map((table, at) => table?.findBlock(keys[at] as ByteString) ?? 0)
  const blocks = tables.map((table, at) => table && (table.cachedBlock(numbers[at] as number) ?? undefined))
  for (const block of blocks) block?.touchOffsets()
  for (let at = 1; at < blocks.length; at++) if (blocks[at] !== blocks[at - 1]) blocks[at]?.touchPivots()
  return blocks
}

/** For each key, the newest SSTable whose Bloom filter admits it. Null and undefined are as in a KeyLocation. */
function newestTables(
  { memtables, version, drops }: PinnedSources,
  keys: readonly ByteString[],
): (SSTable | null | undefined)[] {
  let low = keys[0] as ByteString
  let high = low
  for (const key of keys) {
    if (key > high) high = key
    else if (key < low) low = key
  }
  if (drops.size > 0 && drops.touches(low, `${high}\0`)) return keys.map(() => undefined)
  const hashes = keys.map(hashKey)
  const tables = keys.map((): SSTable | null | undefined => null)
  for (const memtable of memtables) {
    for (let at = 0; at < keys.length; at++)
      if (memtable.find(keys[at] as ByteString, hashes[at] as number) !== undefined) tables[at] = undefined
  }
  for (const run of version.runs) {
    const first = run.parts[run.firstFrom(low)]
    if (first === undefined || first.start > high) continue
    const coversAll = first.start <= low && high <= first.table.info.largest
    for (let at = 0; at < keys.length; at++) {
      if (tables[at] !== null) continue
      const part = coversAll ? first : run.find(keys[at] as ByteString)
      if (part?.table.mayContain(hashes[at] as number)) tables[at] = part.table
    }
  }
  return tables
}
