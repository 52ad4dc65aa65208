/**
 * Store resources (M4): the caches and budgets that all LSM trees of a node share, so that its memory use and
 * background work do not grow with the number of shards.
 */
import type { Clock } from '../../lib/clock.ts'
import { limits } from '../../protocol/limits.ts'
import { BlockCache } from './block-cache.ts'
import { CompactionSlot } from './compaction-runner.ts'
import { FetchBudget } from './fetches.ts'
import { MemtableBudget } from './memtable-budget.ts'
import { PageCacheReader } from './page-cache-reader.ts'
import { PinBudget } from './pinned-state.ts'
import type { StoreSizes } from './types.ts'

export class StoreResources {
  readonly cache: BlockCache
  readonly warmBlocks: PageCacheReader
  readonly memtables: MemtableBudget
  readonly pins: PinBudget
  readonly fetches: FetchBudget
  readonly compactionSlot = new CompactionSlot()

  constructor(clock: Clock, sizes: StoreSizes) {
    this.cache = new BlockCache(sizes.blockCacheBytes ?? limits.blockCacheBytes)
    this.warmBlocks = new PageCacheReader(clock)
    this.memtables = new MemtableBudget({
      bytes: sizes.memtableBytes ?? limits.memtableBytes,
      logBytes: sizes.memtableLogBytes ?? limits.memtableLogBytes,
      appliedMs: limits.memtableApplyMs,
    })
    this.pins = new PinBudget(this.memtables, sizes.pinnedBytes ?? limits.snapshotMemoryBytes)
    this.fetches = new FetchBudget(clock)
  }
}
