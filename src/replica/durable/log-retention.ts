/**
 * Log retention and Raft log compaction (R9). Seals the memtable when it or its log is large enough, or took long to
 * apply. Discards log only when a durable manifest covers it, and keeps a trailing window for followers, the entries
 * after a Raft snapshot in transfer and, up to a limit, those not yet archived. A group whose entries keep old segments
 * of the shared log in use flushes, truncates and relocates them (M3).
 */

import { assert } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import type { Store } from '../../storage/lsm/types.ts'
import type { Log } from '../../storage/wal/types.ts'

export interface LogRetentionOptions {
  readonly group: number
  readonly log: Log
  readonly store: Store
  /** The bytes of log to keep although the manifest covers them. The node's groups divide them equally. */
  readonly trailingBytes: number
  /** Raft snapshot transfers or the log archive still need the entries after this index. */
  readonly neededIndex: () => number
  /** The total time spent applying entries. */
  readonly appliedMs: () => number
  /** The replica's meta at the last applied entry. */
  readonly meta: () => Buffer
}

export class LogRetention {
  readonly #options: LogRetentionOptions
  /** The last entry that was applied when the memtable was sealed. */
  #sealed = 0
  /** The value of `appliedMs` at that seal. */
  #sealedMs = 0
  /** M3: the entry that the manifest must cover before the log is relocated; null while no relocation is due. */
  #relocateAfter: number | null = null
  readonly #backups = new Set<{ readonly index: number }>()

  constructor(options: LogRetentionOptions) {
    this.#options = options
  }

  /** True when a seal is due and must wait for a flush: nothing may be applied. */
  mustWait(): boolean {
    return this.#options.store.stalled && this.#due()
  }

  /** Seals if due. Only at an entry boundary, the end of `applied`. */
  afterEntry(applied: number): void {
    if (this.#due()) this.#seal(applied)
  }

  /**
   * R6: seals early, so that deletions reach the SSTables and all log can be discarded, even that of published
   * messages, which leave no record. Call only at an entry boundary.
   */
  sealEarly(applied: number): void {
    const { log, group, store } = this.#options
    const holds = store.status().memtableBytes > 0 || log.bytesSince(group, store.manifestIndex + 1) > 0
    if (holds) this.#seal(applied)
  }

  /** Seals unless a manifest that holds `index` follows anyway. Only at an entry boundary. */
  sealUpTo(index: number, applied: number): void {
    if (this.#sealed < index) this.#seal(applied)
  }

  /**
   * M3: called periodically, because the group may be idle. A group that is inside an entry may be stuck there, so it
   * relocates without a flush.
   */
  freeSegments(applied: number, maySeal: boolean): void {
    const { log, group, store } = this.#options
    if (!log.blocksRetirement(group)) {
      this.#relocateAfter = null
      return
    }
    this.#relocateAfter ??= applied
    if (store.manifestIndex < this.#relocateAfter) {
      if (maySeal) return this.sealUpTo(this.#relocateAfter, applied)
      if (this.#sealed >= this.#relocateAfter) return
    }
    this.compact(store.manifestIndex)
    // A follower can use a snapshot instead, so its window must not fill the disk.
    if (log.blocksRetirement(group)) log.relocate(group, () => this.compact(store.manifestIndex, 0))
  }

  /** M21: keeps the entries after `index` for a backup, until the returned function is called. */
  retainAfter(index: number): () => void {
    const backup = { index }
    this.#backups.add(backup)
    return () => this.#backups.delete(backup)
  }

  /** Discards log that nobody needs, after a manifest has become durable or a transfer has ended. */
  compact(
    manifestIndex: number,
    trailingBytes = this.#options.trailingBytes / this.#options.log.groupCount,
  ): void {
    const { log, group, store, neededIndex } = this.#options
    assert(
      manifestIndex <= store.manifestIndex,
      () => `Cannot compact the log to ${manifestIndex}: the manifest is at ${store.manifestIndex}`,
    )
    const groupLog = log.group(group)
    let limit = Math.min(manifestIndex, neededIndex())
    // A backup that has stalled must fail rather than fill the disk.
    if (this.#backups.size > 0 && log.status().logBytes <= limits.backupLogBytes)
      for (const { index } of this.#backups) limit = Math.min(limit, index)
    const first = groupLog.firstIndex()
    if (limit < first) return
    const total = log.bytesSince(group, first)
    const keepFrom = (index: number): boolean => log.bytesSince(group, index + 1) >= trailingBytes
    if (total <= trailingBytes) return
    let low = first - 1
    let high = limit
    while (low < high) {
      const middle = Math.ceil((low + high) / 2)
      if (keepFrom(middle)) low = middle
      else high = middle - 1
    }
    if (low >= first) groupLog.compact(low)
  }

  /** A seal that must wait is tried again with a later entry. */
  #seal(applied: number): void {
    const { store, meta } = this.#options
    if (store.stalled) return
    store.seal(meta())
    this.#sealed = applied
    this.#sealedMs = this.#options.appliedMs()
  }

  #due(): boolean {
    const { log, group, store, appliedMs } = this.#options
    return store.shouldSeal(log.bytesSince(group, store.manifestIndex + 1), appliedMs() - this.#sealedMs)
  }
}
