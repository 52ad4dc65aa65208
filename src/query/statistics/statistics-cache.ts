/**
 * StatisticsCache (O1): the statistics that one node has of the shared tables. They are neither stored nor replicated.
 * The planner's requests start the samples, which run one at a time in the background. Only ANALYZE waits for one.
 */

import type { Group } from '../../api/group.ts'
import type { Clock } from '../../lib/clock.ts'
import { errorCode } from '../../lib/coded-error.ts'
import type { Scheduler } from '../../lib/scheduler.ts'
import type { Slice } from '../../lib/slice.ts'
import type { ErrorCode } from '../../protocol/errors.ts'
import type { PauseReason, Pauses } from '../../sql/expression/pauses.ts'
import type { TableStatistics } from '../../sql/planner/statistics.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import type { PinnedState } from '../../storage/lsm/types.ts'
import { currentDriver, drive, rethrow, wait } from '../runtime/driver.ts'
import { bytesOfStatistics, coarser } from './summary.ts'
import { TableSample } from './table-sample.ts'

export interface StatisticsHost {
  /** The meta group, which has the rows of all shared tables. */
  readonly group: Group
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly clientBytes: number
  readonly onBug: (error: Error) => void
}

interface Entry {
  /** The definition and the counters at the time of the sample. */
  readonly table: TableDefinition
  readonly rows: number
  readonly changes: number
  readonly refreshAtMs: number
  statistics: TableStatistics | null
  bytes: number
}

const MAX_BYTES = 16 * 1024 * 1024
/** A node with little memory allows this part of its budget for clients. */
const CLIENT_BYTES_SHARE = 1 / 12
/** Statistics are outdated once this part of the rows has changed. */
const CHANGED_SHARE = 0.2
/** Each sample makes the table's statements plan again, so a busy table is not sampled more often than this. */
const MIN_REFRESH_MS = 5_000
/** Refreshing takes at most these parts of the node's time, for one table and for all. */
const TABLE_TIME_SHARE = 0.005
const NODE_TIME_SHARE = 0.02
/** A table that has doubled, and gained this many rows, is being loaded. It does not wait for its turn. */
const LOADED_ROWS = 1_000
const RETRY_MS = 1_000

export class StatisticsCache {
  /** If false, only ANALYZE samples. Tests that assert plans then do not race with the background. */
  isAutomatic = true
  readonly #host: StatisticsHost
  readonly #entries = new Map<number, Entry>()
  /** The tables that wait for a sample, with those who wait for it. */
  readonly #queue = new Map<number, (() => void)[]>()
  /** The id of the table that is being sampled. */
  #running: number | null = null
  #version = 0
  #refreshAtMs = 0
  #retryAtMs = 0

  constructor(host: StatisticsHost) {
    this.#host = host
  }

  get bytes(): number {
    let bytes = 0
    for (const entry of this.#entries.values()) bytes += entry.bytes
    return bytes
  }

  /** With `isNeeded`, it starts a sample if one is due. */
  of(id: number, isNeeded: boolean): TableStatistics | null {
    const entry = this.#entries.get(id)
    if (isNeeded && this.isAutomatic && this.#isDue(id, entry)) this.#request(id)
    return entry?.statistics ?? null
  }

  /** Samples the table unless it is unchanged. `done` is also called if that fails, and never within this call. */
  analyze(id: number, done: () => void): void {
    const { tables } = this.#host.group.state
    const entry = this.#entries.get(id)
    const table = this.#sampled(id)
    if (table === null || (entry?.table === table && entry.changes === tables.changesOf(id)))
      this.#host.clock.defer(done)
    else this.#request(id).push(done)
  }

  /** Q12: the statistics of a USER or STREAM table would reveal the rows of other owners. */
  #sampled(id: number): TableDefinition | null {
    const table = this.#host.group.state.tables.definitions.tableById(id)
    return table?.kind === 'shared' ? table : null
  }

  #isDue(id: number, entry: Entry | undefined): boolean {
    const { group, clock } = this.#host
    const { tables } = group.state
    const table = this.#sampled(id)
    if (table === null || id === this.#running) return false
    if (entry?.table !== table) return clock.monotonicMs() >= this.#retryAtMs
    if (Math.abs(tables.changesOf(id) - entry.changes) <= CHANGED_SHARE * entry.rows) return false
    const nowMs = clock.monotonicMs()
    if (nowMs < this.#retryAtMs) return false
    if (tables.rowsOf(id) >= 2 * entry.rows + LOADED_ROWS) return true
    return this.#running === null && nowMs >= Math.max(entry.refreshAtMs, this.#refreshAtMs)
  }

  #request(id: number): (() => void)[] {
    const waiting = this.#queue.get(id) ?? []
    this.#queue.set(id, waiting)
    if (this.#running === null) this.#startNext()
    return waiting
  }

  #startNext(): void {
    const { clock, scheduler } = this.#host
    const [next] = this.#queue
    this.#running = next?.[0] ?? null
    if (next === undefined) return
    const [id, waiting] = next
    this.#queue.delete(id)
    const end = (isDone: boolean): void => {
      if (!isDone) this.#retryAtMs = clock.monotonicMs() + RETRY_MS
      this.#startNext()
      for (const done of waiting) done()
    }
    drive(scheduler, this.#sample(id), end, rethrow)
  }

  /** Returns false if it should be tried again. */
  *#sample(id: number): Pauses<boolean> {
    const { group, clock, scheduler, onBug } = this.#host
    yield* wait((done) => clock.defer(done))
    // The snapshot is not protected, so it is evicted before that of any query.
    const state = yield* wait<PinnedState | ErrorCode>((done) =>
      group.snapshot(group.ownReadOptions('stale'), done),
    )
    if (typeof state === 'string') return false
    const table = this.#sampled(id)
    const [rows, changes] = [group.state.tables.rowsOf(id), group.state.tables.changesOf(id)]
    const version = ++this.#version
    yield 'again'
    let [workMs, beganMs] = [0, clock.monotonicMs()]
    function* nextSlice(reason: PauseReason): Pauses<Slice> {
      workMs += clock.monotonicMs() - beganMs
      if (reason === 'waiting') yield reason
      yield 'again'
      beganMs = clock.monotonicMs()
      return scheduler.currentSlice
    }
    let statistics: TableStatistics | null = null
    let isDone = true
    try {
      const found =
        table && (yield* new TableSample(table, rows).run(state, currentDriver().ready, nextSlice))
      statistics = found && { ...found, version }
    } catch (error) {
      const code = errorCode(error)
      isDone = code !== 'GONE' && code !== 'CLOSED'
      if (isDone && code !== 'CORRUPT') onBug(error as Error)
    }
    state.release()
    const nowMs = clock.monotonicMs()
    workMs += nowMs - beganMs
    const refreshAtMs = nowMs + Math.max(MIN_REFRESH_MS, workMs / TABLE_TIME_SHARE)
    this.#refreshAtMs = nowMs + workMs / NODE_TIME_SHARE
    if (table !== null && isDone)
      this.#store({ table, rows, changes, refreshAtMs, statistics, bytes: bytesOfStatistics(statistics) })
    yield* wait((done) => clock.defer(done))
    return isDone
  }

  /** When memory is short, the largest statistics lose detail. Evicting them would only cause more samples. */
  #store(added: Entry): void {
    this.#entries.set(added.table.id, added)
    for (const id of this.#entries.keys()) if (this.#sampled(id) === null) this.#entries.delete(id)
    let excess = this.bytes - Math.min(MAX_BYTES, CLIENT_BYTES_SHARE * this.#host.clientBytes)
    while (excess > 0) {
      const largest = [...this.#entries.values()].reduce((a, b) => (b.bytes > a.bytes ? b : a))
      excess -= largest.bytes
      largest.statistics &&= coarser(largest.statistics)
      largest.bytes = bytesOfStatistics(largest.statistics)
      excess += largest.bytes
    }
  }
}
