/**
 * Tombstone-triggered compaction: estimates how many SSTable bytes belong to deleted records (G12). Normal compactions
 * are triggered by the size of new runs, and tombstones are tiny, so without this a node that only deletes would never
 * free disk space.
 *
 * The estimate reads no blocks. Each tombstone counts as one record of average size. A large record has its own block,
 * so the SSTable's index gives its size; the keys of such records are remembered when they are deleted.
 */
import type { ByteString } from '../../lib/bytes.ts'
import { BLOCK_BYTES, LARGE_BYTES } from './block.ts'
import { hashKey } from './hash.ts'
import type { LsmState } from './state.ts'

/** The memory limit for the keys of large deleted records, and the overhead per key. */
const KEYS_BYTES = 4 * 1024 * 1024
const KEY_OVERHEAD = 64
/** Garbage justifies a full compaction from this share of the SSTables on, which bounds write amplification. */
const WORTHWHILE_SHARE = 1 / 10
/** Deletion has settled when the garbage grew by less than this share between two reviews. */
const SETTLED_GROWTH = 1 / 16

/** What to do about the garbage: wait, flush the tombstones, or compact all runs. */
export type GarbageAction = 'wait' | 'flush' | 'compact'

export class GarbageEstimator {
  readonly #state: LsmState
  readonly #leastBytes: number
  readonly #largeKeys = new Set<ByteString>()
  #keysBytes = 0
  #reviewedBytes = 0

  /** Less garbage than `leastBytes` is left alone. */
  constructor(state: LsmState, leastBytes: number) {
    this.#state = state
    this.#leastBytes = leastBytes
  }

  onDelete(key: ByteString, hash: number): void {
    if (this.#keysBytes >= KEYS_BYTES) return
    const isLarge =
      this.#largeBytes(key, hash) > 0 ||
      this.#state.sealed.some(
        ({ memtable }) =>
          memtable.longestValue > LARGE_BYTES &&
          (this.#state.valueIn(memtable, key)?.length ?? 0) > LARGE_BYTES,
      )
    if (!isLarge || this.#largeKeys.has(key)) return
    this.#largeKeys.add(key)
    this.#keysBytes += KEY_OVERHEAD + key.length
  }

  /** Called periodically. */
  review(): GarbageAction {
    const { active, sealed, version, drops } = this.#state
    const { tables, runs, manifest } = version
    if (sealed.length > 0 || runs.some((run) => run.mergeInto !== 0)) return 'wait'
    const tableBytes = sum(runs, (run) => run.bytes)
    const records = sum(tables, ({ info }) => info.entries - info.deletions)
    const averageBytes = Math.min(BLOCK_BYTES, tableBytes / Math.max(1, records))
    let flushed = averageBytes * sum(tables, ({ info }) => info.deletions)
    let unflushed = averageBytes * active.deletions
    for (const key of this.#largeKeys) {
      const hash = hashKey(key)
      const bytes = this.#largeBytes(key, hash)
      if (bytes === 0) this.#forget(key)
      else if (this.#state.inMemtable(key, hash)) unflushed += bytes
      else flushed += bytes
    }
    // Normal compactions remove a dropped range once its range tombstone is in a manifest.
    for (const { from, to } of drops.drops.filter((drop) => drop.version > manifest.index))
      unflushed += sum(tables, (table) => table.bytesFrom(from) - table.bytesFrom(to))

    const bytes = Math.min(flushed + unflushed, tableBytes)
    const isSettled = bytes - this.#reviewedBytes < SETTLED_GROWTH * bytes
    this.#reviewedBytes = bytes
    const worthwhile = Math.max(this.#leastBytes, WORTHWHILE_SHARE * tableBytes)
    if (!isSettled || bytes < worthwhile) return 'wait'
    if (flushed < worthwhile || unflushed >= worthwhile) return 'flush'
    // A key that was written again must not count a second time.
    for (const key of this.#largeKeys) if (!this.#state.inMemtable(key, hashKey(key))) this.#forget(key)
    return 'compact'
  }

  /** The bytes of the large records of `key` in all runs. */
  #largeBytes(key: ByteString, hash: number): number {
    let bytes = 0
    for (const run of this.#state.version.runs) {
      const table = run.find(key)?.table
      const size = table?.hasLargeBlocks && table.mayContain(hash) ? table.blockSize(table.findBlock(key)) : 0
      if (size > LARGE_BYTES) bytes += size
    }
    return bytes
  }

  #forget(key: ByteString): void {
    this.#largeKeys.delete(key)
    this.#keysBytes -= KEY_OVERHEAD + key.length
  }
}

function sum<T>(items: readonly T[], of: (item: T) => number): number {
  return items.reduce((total, item) => total + of(item), 0)
}
