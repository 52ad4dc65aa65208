/** Batched reads and writes of offline stores without a log, in bounded memory. */

import type { RelayedCommand } from '../../engine/shards/commands.ts'
import type { ByteString } from '../../lib/bytes.ts'
import type { Clock } from '../../lib/clock.ts'
import { saveAppliedState } from '../../replica/applied-state.ts'
import type { Callback } from '../../storage/disk.ts'
import { MISS, type Pin, type Row, type ScanBounds, type Store } from '../../storage/lsm/types.ts'
import { eachInSeries } from '../../storage/steps.ts'
import { type AbortableSteps, attempted } from './abortable-steps.ts'
import type { OfflineState } from './offline-state.ts'

/** A batch ends with the row that reaches one of these. They are also the limits of a delivery (M13). */
const BATCH_ROWS = 1_000
const BATCH_BYTES = 1024 * 1024

/** Visits the rows of a range in order. The store must be between entries whenever `visit` calls back. */
export function eachBatch(
  store: Store,
  { from, to }: ScanBounds,
  visit: (rows: readonly Row[], next: Callback) => void,
  done: Callback,
): void {
  const rows: Row[] = []
  let bytes = 0
  let next: ByteString | null = null
  const take = ({ key, value }: Row): boolean => {
    rows.push({ key, value })
    bytes += key.length + value.length
    if (rows.length >= BATCH_ROWS || bytes >= BATCH_BYTES) next = `${key}\0`
    return next === null
  }
  const pin = store.pin()
  pin.scan({ from, to, reverse: false }, take, (error) => {
    pin.release()
    if (error !== null || rows.length === 0) return done(error)
    visit(rows, (failure) => {
      if (failure !== null || next === null) done(failure)
      else eachBatch(store, { from: next, to }, visit, done)
    })
  })
}

/** R2: runs an internal command again until all that it reads is in memory. `purpose` follows 'Cannot' in an error. */
export function executeOffline(
  { store, engine }: OfflineState,
  command: RelayedCommand,
  purpose: string,
  done: Callback,
): void {
  /** `pin` holds what the last fetch loaded. */
  const execute = (pin: Pin | null): void => {
    const failure = attempted(() => {
      const reply = `${engine.executeOffline({ ...command, database: 0 })}`
      if (reply.startsWith('-')) throw new Error(`Cannot ${purpose}: ${reply.trim()}`)
    })
    if (failure !== MISS) {
      pin?.release()
      return done(failure)
    }
    const fetched: Callback<Pin> = (error, next) => {
      pin?.release()
      if (error === null) execute(next)
      else done(error)
    }
    store.fetch(engine.missedKeys, engine.missedRanges, fetched, engine.missedPlan)
  }
  execute(null)
}

/** Ends entries that are in no log, for all stores that share a memtable budget (M4). */
export class OfflineWriter {
  readonly #states: readonly OfflineState[]
  readonly #clock: Clock
  readonly #attempt: AbortableSteps
  #entries = 0
  /** The last entry of each store when this began. */
  readonly #starts: ReadonlyMap<Store, { readonly index: number; readonly term: number }>

  constructor(
    states: readonly OfflineState[],
    { clock, attempt }: { clock: Clock; attempt: AbortableSteps },
  ) {
    this.#states = states
    this.#clock = clock
    this.#attempt = attempt
    this.#starts = new Map(
      states.map(({ store }) => [store, { index: store.manifestIndex, term: store.manifestTerm || 1 }]),
    )
  }

  /** Calls `done` when the memtables have room for another batch, and never after the attempt is over. */
  endEntry(done: () => void): void {
    if (this.#attempt.isOver) return
    this.#entries++
    for (const [store, { index, term }] of this.#starts) store.endEntry(index + this.#entries, term)
    const hasRoom = (): boolean => {
      for (const state of this.#states)
        if (state.store.shouldSeal(0) && !state.store.stalled) state.store.seal(saveAppliedState(state))
      return this.#states.every(({ store }) => !store.stalled)
    }
    this.#attempt.until(this.#clock, hasRoom, done)
  }

  /** Makes the states of stores that began empty durable, as an entry of `term` with at least this index. */
  finish(states: readonly OfflineState[], index: number, term: number, done: Callback): void {
    const last = Math.max(index, this.#entries + 1)
    const flush = (state: OfflineState, next: Callback): void => {
      const { store } = state
      const seal = (): void => {
        store.seal(saveAppliedState(state))
        this.#attempt.until(
          this.#clock,
          () => store.manifestIndex === last,
          () => next(null),
        )
      }
      store.endEntry(last, term)
      this.#attempt.until(this.#clock, () => !store.stalled, seal)
    }
    eachInSeries(states, flush, done)
  }
}
