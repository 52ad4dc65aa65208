/**
 * The leader's loop over flushes: starts those that policies ask for, takes over what nobody does any more, and does
 * one after the other. Also ends the jobs that tell of removed files.
 */
import { isUnfinished, type Job, OUTDATED } from '../../engine/tables/parquet/definitions.ts'
import { isOfOwners } from '../../engine/tables/parquet/folders.ts'
import type { JobStep } from '../../engine/tables/parquet/job-steps.ts'
import { OwnerRecords } from '../../engine/tables/parquet/owner-records.ts'
import { isOwned, type TableDefinition } from '../../sql/schema/definition.ts'
import type { Callback } from '../../storage/disk.ts'
import { inTurn } from '../../storage/steps.ts'
import type { Store } from '../../storage/store/types.ts'
import { Flush, type FlushHost } from './flush.ts'
import { OwnersFlush } from './owners/owners-flush.ts'
import { tableFolder } from './paths.ts'

/** Between two looks at what is due. */
const LOOK_MS = 500
/** So long a flush waits at its end for this node's folder, or for those of all owners. */
const FOLDER_MS = 1_000
const FOLDERS_MS = 30_000
/** After a job that could not be begun. */
const REST_MS = 1_000
/** A disk that is full or broken fails the next flush as well. */
const FAILURE_REST_MS = 30_000

export interface FlusherOptions extends FlushHost {
  readonly leads: () => boolean
  readonly self: string
  readonly store: Pick<Store, 'pin' | 'fetchRange'>
  /** Begins flushes of these tables; `isOnlyDue`: of owners who have as much as the policy says. */
  readonly begin: (tables: readonly number[], isOnlyDue: boolean, done: () => void) => void
  /** This node has brought the folder in order. */
  readonly isSettled: (folder: string) => boolean
}

export class Flusher {
  readonly #options: FlusherOptions
  #flush: Flush | OwnersFlush | null = null
  /** An answer is awaited. */
  #isAsking = false
  #nextMs = 0
  /** Policies start nothing before. */
  #policiesMs = 0
  /** The state of jobs when this was looked at. */
  #epoch = -1
  /** USER tables without an owner who is due: how many changes they had had by then. */
  readonly #waiting = new Map<number, number>()

  constructor(options: FlusherOptions) {
    this.#options = options
  }

  /** Called every 10 ms while something is under way. */
  tick(nowMs: number): void {
    const { leads, tables } = this.#options
    if (!leads()) return this.#stop()
    const flush = this.#flush
    if (flush !== null) {
      const job = tables.cold.job(flush.number)
      if (job === null || !isUnfinished(job)) this.#stop()
      return
    }
    if (this.#isAsking || (nowMs < this.#nextMs && tables.cold.epoch === this.#epoch)) return
    this.#nextMs = nowMs + LOOK_MS
    this.#epoch = tables.cold.epoch
    if (this.#takeJob(nowMs)) return
    if (nowMs < this.#policiesMs || !this.#beginDue()) this.#endCleanups()
  }

  #stop(): void {
    this.#flush?.stop()
    this.#flush = null
    if (this.#waiting.size > 0) this.#waiting.clear()
  }

  /** The oldest flush that is not over. */
  #takeJob(nowMs: number): boolean {
    const { tables, self, clock } = this.#options
    const job = tables.cold.nextFlush
    if (job === null) return false
    const { number } = job
    if (job.state === 'running' && job.file < 0) return this.#endFlush(job, nowMs)
    const table = tables.catalogue.tableById(job.tableId)
    const storage = tables.cold.storage(table?.options.storage ?? '')
    if (table === null || storage === null) return false
    this.#ask({ kind: 'take', job: number, node: self, folder: tableFolder(storage, table) }, (isTaken) => {
      if (!isTaken) this.#nextMs = nowMs + REST_MS
      else {
        const Kind = isOwned(table) ? OwnersFlush : Flush
        const flush = new Kind(this.#options, number, () => {
          if (this.#flush === flush) this.#flush = null
          if (tables.cold.job(number)?.state === 'failed')
            this.#policiesMs = clock.monotonicMs() + FAILURE_REST_MS
        })
        this.#flush = flush
      }
    })
    return true
  }

  /** All is written: who sees the job completed finds manifest.json as it says, unless the folder is in trouble. */
  #endFlush({ number, folder, updatedMs }: Job, nowMs: number): true {
    const { isSettled, stampMs } = this.#options
    this.#nextMs = nowMs
    const waitMs = isOfOwners(folder) ? FOLDERS_MS : FOLDER_MS
    if (isSettled(folder) || stampMs() - updatedMs >= waitMs) {
      this.#ask({ kind: 'end', job: number, file: -1, state: 'completed', message: '' }, () => {})
    }
    return true
  }

  /** Tables whose policy asks for a flush. */
  #beginDue(): boolean {
    const { tables } = this.#options
    const all = tables.catalogue.tables.filter(({ id, kind }) => id !== 0 && kind !== 'stream')
    const due = all.filter((table) => this.#isDue(table))
    if (due.length > 0) {
      this.#begin(due, false)
      return true
    }
    const ofUsers = all.filter(({ id, kind, options }) => {
      return kind === 'user' && options.flushRows > 0 && tables.changesOf(id) !== this.#waiting.get(id)
    })
    if (ofUsers.length > 0) this.#findDueOwners(ofUsers)
    return ofUsers.length > 0
  }

  #begin(tables: readonly TableDefinition[], isOnlyDue: boolean): void {
    this.#isAsking = true
    const ids = tables.map(({ id }) => id)
    this.#options.begin(ids, isOnlyDue, () => {
      this.#isAsking = false
    })
  }

  #isDue({ id, kind, options, createdMs }: TableDefinition): boolean {
    const { flushRows, flushSeconds } = options
    const { tables, stampMs } = this.#options
    if (flushRows === 0 && flushSeconds === 0) return false
    const archive = tables.cold.archiveOf(id)
    const changes = tables.cold.unwritten(id, tables.changesOf(id))
    if (changes === 0) return false
    // Where each owner has his own, he waits by himself.
    if (flushRows > 0 && kind !== 'user' && changes >= flushRows) return true
    const sinceMs = stampMs() - (archive?.updatedMs ?? createdMs)
    return flushSeconds > 0 && sinceMs >= flushSeconds * 1_000
  }

  /** Writes keep the lists of owners who have as much as their table's policy says. */
  #findDueOwners(candidates: readonly TableDefinition[]): void {
    const { tables, store } = this.#options
    const due: TableDefinition[] = []
    this.#isAsking = true
    const look = (table: TableDefinition, next: Callback): void => {
      const { from, to } = new OwnerRecords(table.id).range('due')
      store.fetchRange(from, to, 1, (error, owners) => {
        const isOutdated = tables.cold.archiveOf(table.id)?.changes === OUTDATED
        if (owners?.length > 0 || isOutdated) due.push(table)
        else if (error === null) this.#waiting.set(table.id, tables.changesOf(table.id))
        next(null)
      })
    }
    inTurn(candidates, look, () => {
      this.#isAsking = false
      if (due.length > 0) this.#begin(due, true)
      else this.#endCleanups()
    })
  }

  #endCleanups(): void {
    const { tables, isSettled } = this.#options
    const job = tables.cold.jobs.find(
      ({ kind, state, folder }) => kind === 'cleanup' && state === 'running' && isSettled(folder),
    )
    if (job === undefined) return
    const message = 'Removed the files of the table'
    this.#ask({ kind: 'end', job: job.number, file: -1, state: 'completed', message }, () => {})
  }

  #ask(step: JobStep, done: (isDone: boolean) => void): void {
    this.#isAsking = true
    this.#options.submit(step, (isDone) => {
      this.#isAsking = false
      done(isDone)
    })
  }
}
