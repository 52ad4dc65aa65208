/**
 * SharedFlush: one Parquet export of a shared table, run on the leader (Q17). Each file is read from its own pinned
 * state, written and verified by a worker job, made durable at its destination, and only then committed to the
 * replicated state. If the flush is interrupted, uncommitted files are ignored and the stored rows are unaffected.
 */

import type { Group } from '../api/group.ts'
import { type ExportDirectory, OUTDATED, type TableJob } from '../engine/tables/maintenance/definitions.ts'
import {
  ALL_REMAIN,
  type ExportFileInfo,
  type JobStep,
  type RemainingFiles,
} from '../engine/tables/maintenance/job-steps.ts'
import type { TablesView } from '../engine/tables/tables.ts'
import { must } from '../lib/assert.ts'
import { errorCode } from '../lib/coded-error.ts'
import type { Logger } from '../lib/logger.ts'
import type { PeerId } from '../protocol/members.ts'
import { TableKeyspace } from '../sql/rows/storage-keys.ts'
import type { TableDefinition } from '../sql/schema/definition.ts'
import type { Callback } from '../storage/disk.ts'
import type { JobHandle, Jobs } from '../storage/jobs.ts'
import type { PinnedState } from '../storage/lsm/types.ts'
import { type ChangedRowsResult, type ExportFileLimits, readChangedRows } from './changed-rows.ts'
import type { ExportDestination, StoredFile, StoredFiles, StoreRequest } from './destinations/destination.ts'
import { RowBatch } from './writer/row-batch.ts'

const LOST_PINS_MAX = 5

/** What a flush needs from its node. */
export interface FlushHost {
  readonly logger: Logger
  readonly tables: TablesView
  readonly group: Group
  readonly jobs: Jobs
  readonly destination: ExportDestination
  readonly fileLimits: ExportFileLimits
  /** R12: log time, in ms. */
  readonly stampMs: () => number
  readonly nameOf: (peer: PeerId) => string
  /** `done` gets false if the job has changed since the step was made, or the command was lost. */
  readonly submit: (step: JobStep, done: (isDone: boolean) => void) => void
  /** Reports that the directory may contain orphaned files. */
  readonly markDirty: (folder: string) => void
}

/** A table as of one log entry. */
export interface TableSnapshot {
  readonly pin: PinnedState
  readonly table: TableDefinition
  readonly archive: ExportDirectory
  /** The number of the next file, or of the next file of each owner in a batch. */
  readonly file: number
  readonly seq: number
  readonly changes: number
  /** The job is to merge the files, even if a flush would leave them. */
  readonly isCompaction: boolean
  /** The job is to rewrite even a compact directory. A bucket has the only copy, so this repairs a lost object. */
  readonly rewritesAll: boolean
}

/** A flush's hold on the job that it has taken. Flushes of shared tables and of USER tables both use it. */
export class FlushLease {
  readonly #host: FlushHost
  readonly number: number
  /** The number of pinned states that were evicted during the flush. */
  #lostPins = 0
  #writer: JobHandle | null = null
  #isStopped = false

  constructor(host: FlushHost, number: number) {
    this.#host = host
    this.number = number
  }

  /** The job while this flush owns it; null once it was ended or taken over. */
  get job(): TableJob | null {
    const job = this.#isStopped ? null : this.#host.tables.maintenance.job(this.number)
    return job?.state === 'running' && job.file >= 0 ? job : null
  }

  stop(): void {
    this.#isStopped = true
    this.#host.destination.cancel()
    this.#writer?.cancel()
  }

  /** Pins the table. Calls `giveUp` instead if the job or the table is gone, or no state can be pinned. */
  snapshot(giveUp: () => void, then: (snapshot: TableSnapshot, job: TableJob) => void): void {
    const { group, tables, destination } = this.#host
    group.snapshot(group.ownReadOptions('stale'), (pin) => {
      // The export job will take this flush again.
      if (typeof pin === 'string') return giveUp()
      const { job } = this
      const table = tables.definitions.tableById(job?.tableId ?? 0)
      const archive = tables.maintenance.directoryOf(job?.tableId ?? 0)
      if (job === null || table === null || archive === null) {
        pin.release()
        return giveUp()
      }
      const changes = tables.changesOf(table.id)
      const isCompaction = job.kind === 'compact'
      const rewritesAll = isCompaction && destination.type === 's3'
      then(
        { pin, table, archive, file: job.file, seq: tables.lastSeq, changes, isCompaction, rewritesAll },
        job,
      )
    })
  }

  /** A pin may be evicted because writes need its memory. The read is then repeated, a few times at most. */
  shouldRetry(error: Error | null): boolean {
    return errorCode(error) === 'GONE' && ++this.#lostPins < LOST_PINS_MAX
  }

  /** Writes files of `size` bytes of rows to the destination. `done` must check that the flush still has its job. */
  store(
    { table, file: number }: TableSnapshot,
    { files, size }: Pick<StoreRequest, 'files' | 'size'>,
    done: Callback<StoredFiles>,
  ): void {
    const { destination, jobs, stampMs } = this.#host
    if (files.length === 0 || this.job === null) return done(null, { files: [], holders: [] })
    const run: StoreRequest['run'] = (spec, then) => {
      this.#writer = jobs.run(spec, (error, result) => {
        this.#writer = null
        then(error, result)
      })
    }
    const isWanted = (): boolean => this.job !== null
    destination.store({ table, number, files, size, createdMs: Math.floor(stampMs()), isWanted, run }, done)
  }
}

/** A compaction: all live rows go into new files, and the old files are removed when those are complete. */
interface Rewrite extends RemainingFiles {
  /** The new files contain the rows up to this `_seq`. */
  seq: number
  /** Deletions up to this `_seq` affect only the old files. */
  readonly forgottenSeq: number
  files: number
  rows: number
}

export class SharedFlush {
  readonly #host: FlushHost
  readonly #lease: FlushLease
  readonly #done: () => void
  /** The table's position when the flush began. The flush ends there, however much is written meanwhile. */
  #target: Pick<TableSnapshot, 'seq' | 'changes'> | null = null
  /** Null for an incremental flush; undefined until that is decided. */
  #rewrite: Rewrite | null | undefined = undefined

  /** This node must have taken the job. `done` is called when this flush has nothing more to do. */
  constructor(host: FlushHost, number: number, done: () => void) {
    this.#host = host
    this.#lease = new FlushLease(host, number)
    const folder = host.tables.maintenance.job(number)?.folder ?? ''
    this.#done = () => {
      host.markDirty(folder)
      done()
    }
    this.#nextFile()
  }

  /** Called when this node loses leadership or the job is ended. */
  stop(): void {
    this.#lease.stop()
  }

  #nextFile(): void {
    this.#lease.snapshot(this.#done, (snapshot) => {
      this.#target ??= snapshot
      if (this.#rewrite === undefined) this.#rewrite = this.#planRewrite(snapshot)
      if (this.#host.tables.rowsOf(snapshot.table.id) > 0) this.#read(snapshot)
      else this.#writeNothing(snapshot, true)
    })
  }

  /**
   * Files are rewritten when their columns differ from the table's, when there are too many of them, or when they hold
   * too many superseded row versions.
   */
  #planRewrite({ table, archive, file, changes, isCompaction, rewritesAll }: TableSnapshot): Rewrite | null {
    const { tables, fileLimits: limits } = this.#host
    const liveRows = tables.rowsOf(table.id)
    const isSparse = archive.rows > 2 * liveRows + limits.rows
    const areMany = archive.files >= limits.files + (2 * liveRows) / limits.rows
    const isCompact = archive.files <= 1 && archive.rows === liveRows && archive.changes === changes
    const needsRewrite =
      rewritesAll || archive.changes === OUTDATED || isSparse || areMany || (isCompaction && !isCompact)
    return needsRewrite ? { first: file, files: 0, rows: 0, seq: 0, forgottenSeq: archive.seq } : null
  }

  #writeNothing({ pin, file, seq, changes }: TableSnapshot, isEmptied: boolean): void {
    pin.release()
    const left = isEmptied ? { first: file, files: 0, rows: 0 } : this.#remainingFiles
    const step = { kind: 'none', job: this.#lease.number, file, seq, changes, left } as const
    this.#host.submit(step, () => this.#done())
  }

  #read(snapshot: TableSnapshot): void {
    const { fileLimits } = this.#host
    const { pin, table, archive } = snapshot
    const { seq: afterSeq, forgottenSeq } = this.#rewrite ?? { seq: archive.seq, forgottenSeq: 0 }
    const batch = new RowBatch()
    const keyspace = TableKeyspace.of(table, '')
    const options = { pin, keyspace, batch, afterSeq, forgottenSeq, limits: fileLimits }
    readChangedRows(options, (error, rows) => {
      pin.release()
      if (this.#lease.shouldRetry(error)) return this.#nextFile()
      if (error !== null) return this.#fail(snapshot, error)
      if (batch.count === 0) this.#writeNothing(snapshot, false)
      else this.#write(snapshot, rows, batch)
    })
  }

  #write(snapshot: TableSnapshot, rows: ChangedRowsResult, { chunks, size }: RowBatch): void {
    const files = [{ folder: snapshot.archive.folder, chunks }]
    this.#lease.store(snapshot, { files, size }, (error, stored) => {
      if (this.#lease.job === null) return this.#done()
      if (error !== null) return this.#fail(snapshot, error)
      const file = stored.files[0] as StoredFile
      if ('failure' in file) this.#fail(snapshot, new Error(file.failure))
      else this.#commit(snapshot, rows, file, stored.holders)
    })
  }

  #commit(
    snapshot: TableSnapshot,
    { seq, isAll }: ChangedRowsResult,
    file: ExportFileInfo,
    holders: readonly PeerId[],
  ): void {
    const { submit, nameOf } = this.#host
    const target = isAll ? snapshot : must(this.#target, 'flush target')
    const rewrite = this.#rewrite ?? null
    // New files replace the old ones only when they have every row, including those changed meanwhile.
    const isDone = isAll || (rewrite === null && seq >= target.seq)
    const reached = isAll ? snapshot.seq : seq
    if (rewrite !== null) {
      rewrite.seq = reached
      rewrite.files++
      rewrite.rows += file.rows
    }
    const step: JobStep = {
      kind: 'enter',
      job: this.#lease.number,
      file,
      seq: Math.max(snapshot.archive.seq, reached),
      changes: isDone ? target.changes : -1,
      holders: holders.map(nameOf).sort(),
      left: isDone ? this.#remainingFiles : ALL_REMAIN,
    }
    submit(step, (isCommitted) => (isCommitted && !isDone ? this.#nextFile() : this.#done()))
  }

  /** The files that remain when this flush ends. */
  get #remainingFiles(): RemainingFiles {
    return this.#rewrite ?? ALL_REMAIN
  }

  #fail({ file, table }: TableSnapshot, error: Error): void {
    if (this.#lease.job === null) return this.#done()
    const name = `${table.namespace}.${table.name}`
    this.#host.logger.warn('Parquet flush failed', {
      event: 'parquet_flush_failed',
      table: name,
      error: error.message,
    })
    const step = {
      kind: 'end',
      job: this.#lease.number,
      file,
      state: 'failed',
      message: error.message,
    } as const
    this.#host.submit(step, () => this.#done())
  }
}
