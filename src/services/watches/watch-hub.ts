/**
 * WatchHub: the watches on one node's history (watch-history.ts). Watches at the end of the history are idle. A new
 * event looks up the ones that it matches in an index, positions them and schedules their notification, without
 * touching the others. Watches that lag get their next event from the catch-up scan.
 */

import { AccountPool, type PoolClaim } from '../../api/account-pool.ts'
import { type EffectsListener, ROOT } from '../../api/execute.ts'
import type { WatchCursor, WatchRequest } from '../../api/watch.ts'
import type { Effects, KeyChange } from '../../engine/effects/effects.ts'
import type { WallTime } from '../../engine/keyspace/wall-time.ts'
import type { Engine } from '../../engine/types.ts'
import { assert } from '../../lib/assert.ts'
import type { Scheduler, Task } from '../../lib/scheduler.ts'
import { limits } from '../../protocol/limits.ts'
import { HistoryWatch, type WatchHost } from './history-watch.ts'
import type { HistoryCursor, WatchHistory } from './watch-history.ts'
import { WatchIndex } from './watch-index.ts'
import { WatchSweep } from './watch-sweep.ts'

export interface WatchHubOptions {
  readonly scheduler: Scheduler
  readonly history: WatchHistory
  readonly engine: Pick<Engine, 'revision' | 'wallTime'>
}

/** Always listens to the effects of this node's state, even without watches. */
export class WatchHub implements EffectsListener, WatchHost {
  readonly history: WatchHistory
  readonly wallTime: WallTime
  readonly #options: WatchHubOptions
  readonly #index = new WatchIndex<HistoryWatch>()
  readonly #sweep: WatchSweep
  readonly #pool = new AccountPool({ node: limits.watchers })
  readonly #claims = new Map<HistoryWatch, PoolClaim>()
  #idle = 0
  readonly #due = new Set<HistoryWatch>()
  #cursor: HistoryCursor | null = null

  constructor(options: WatchHubOptions) {
    this.#options = options
    this.history = options.history
    this.wallTime = options.engine.wallTime
    this.#sweep = new WatchSweep(options.scheduler, this.#index)
  }

  get revision(): number {
    return this.#options.engine.revision
  }

  /** The number of open watches. */
  get size(): number {
    return this.#index.size
  }

  /** Returns null if the account has used up its share of limits.watchers. */
  open(options: WatchRequest, onReady: () => void, principal = ROOT): WatchCursor | null {
    const claim = this.#pool.claim(principal, 1)
    if (claim === null) return null
    const watch = new HistoryWatch(this, options, onReady)
    this.#claims.set(watch, claim)
    this.#index.add(watch)
    watch.start()
    return watch
  }

  effects({ revision, changes }: Effects): void {
    for (const change of changes) {
      this.history.append(change, revision)
      if (this.#idle === 0) continue
      this.#cursor = this.history.newest
      this.#index.visit(eventOf(change), this.#offerEvent)
    }
    this.history.advance(revision)
  }

  /** The changes between the old state and the new one were never recorded, so watches before the new one end. */
  reset(): void {
    const before = this.history.revision
    this.history.reset(this.revision)
    for (const watch of this.#index) {
      this.#sweep.leave(watch)
      watch.onReset(before)
    }
  }

  // --- For watches ---

  call(watch: HistoryWatch): void {
    this.#due.add(watch)
    this.#options.scheduler.wake(this.#delivery, 'high')
  }

  sweep(watch: HistoryWatch): void {
    this.#sweep.join(watch)
  }

  countIdle(change: 1 | -1): void {
    this.#idle += change
    assert(this.#idle >= 0 && this.#idle <= this.size, () => `${this.#idle} of ${this.size} watches are idle`)
  }

  forget(watch: HistoryWatch): void {
    this.#claims.get(watch)?.release()
    this.#claims.delete(watch)
    this.#index.delete(watch)
    this.#sweep.leave(watch)
  }

  readonly #offerEvent = (watch: HistoryWatch): void => {
    if (watch.isIdle) watch.onEvent(this.#cursor as HistoryCursor)
  }

  /** Notifies the watches that are due, in order. */
  readonly #delivery: Task = {
    step: (slice) => {
      for (const watch of this.#due) {
        this.#due.delete(watch)
        watch.onCalled()
        if (!slice.hasTime()) break
      }
      return this.#due.size > 0 ? 'again' : 'waiting'
    },
  }
}

function eventOf(change: KeyChange): { database: number; other: number; key: Buffer | null } {
  if ('other' in change) return { database: change.database, other: change.other, key: null }
  return { database: change.database, other: change.database, key: change.key }
}
