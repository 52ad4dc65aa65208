/**
 * Catalog order (M10): keeps a shard's replica from getting ahead of its node's meta replica. Clients are authorized
 * against the meta replica, so a shard that ran ahead could show them what was written after their revocation.
 *
 * Only a restart puts a shard ahead, because each group resumes from its own manifest. The replica then neither applies
 * nor serves anything until the meta replica has replayed that far.
 */
import { recordsIn } from '../../engine/shards/entry-records.ts'
import type { ShardingView } from '../../engine/shards/sharding.ts'
import type { Entry } from '../../protocol/entry.ts'
import { limits } from '../../protocol/limits.ts'
import { TICK_MS } from '../timing.ts'

/** The wait is counted in ticks, so that a pause of this process does not count. */
const STALLED_TICKS = 1_000 / TICK_MS

/** A node's meta replica, as all its shards see it. */
export interface MetaCatalog {
  readonly sharding: Pick<ShardingView, 'version' | 'onChange' | 'reportOf' | 'placement'>
  /** For each replica that waits, the size of its unapplied entries. */
  readonly waiting: Set<() => number>
}

export interface CatalogOrderOptions {
  readonly meta: MetaCatalog
  readonly shard: Pick<ShardingView, 'version'>
  readonly unappliedBytes: () => number
  /** The meta replica has a new record. It may be in the middle of an entry. */
  readonly onProgress: () => void
}

export class CatalogOrder {
  readonly #options: CatalogOrderOptions
  /** The highest catalog version that the replica has had to wait for. */
  #needed = 0
  #waitedTicks = 0
  readonly #stopListening: () => void

  constructor(options: CatalogOrderOptions) {
    const { meta, shard, unappliedBytes, onProgress } = options
    this.#options = options
    this.mayReach(shard.version)
    this.#stopListening = meta.sharding.onChange(() => {
      if (!meta.waiting.has(unappliedBytes)) return
      if (!this.isWaiting) {
        meta.waiting.delete(unappliedBytes)
        this.#waitedTicks = 0
      }
      onProgress()
    })
  }

  get isWaiting(): boolean {
    return this.#options.meta.sharding.version < this.#needed
  }

  /** The replica has waited so long that clients and leadership are better off at another node. */
  get isStalled(): boolean {
    return this.#waitedTicks >= STALLED_TICKS
  }

  /** The replica must accept no more entries, because unapplied ones cannot be removed from the shared log. */
  get isFull(): boolean {
    if (!this.isWaiting) return false
    let bytes = 0
    for (const unappliedBytes of this.#options.meta.waiting) bytes += unappliedBytes()
    return bytes >= limits.waitingEntryBytes
  }

  /** Whether the replica may go to a state with that catalog version. If not, it counts as waiting. */
  mayReach(version: number): boolean {
    const { meta, unappliedBytes } = this.#options
    if (version <= meta.sharding.version) return true
    this.#needed = Math.max(this.#needed, version)
    meta.waiting.add(unappliedBytes)
    return false
  }

  /** The wait precedes the whole entry, so that the store can be pinned and flushed meanwhile. */
  mayApply(entry: Entry): boolean {
    return this.mayReach(Math.max(this.#options.shard.version, highestRecordIn(entry)))
  }

  stop(): void {
    this.#stopListening()
    this.#options.meta.waiting.delete(this.#options.unappliedBytes)
  }

  tick(ticks: number): void {
    if (this.isWaiting) this.#waitedTicks += ticks
  }
}

function highestRecordIn(entry: Entry): number {
  return recordsIn(entry).reduce((highest, { number }) => Math.max(highest, number), 0)
}
