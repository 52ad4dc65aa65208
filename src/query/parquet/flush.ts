/**
 * SharedFlush: one Parquet export of a shared table, run on the leader (Q17). Each file is read from its own pinned
 * state, written and verified by a worker job, replicated to a majority, and only then committed to the replicated
 * state. If the flush is interrupted, uncommitted files are ignored and the rows in the store are unaffected.
 */

import type { Group } from '../../api/group.ts'
import { type Archive, type Job, OUTDATED } from '../../engine/tables/parquet/definitions.ts'
import {
  ALL_LEFT,
  type FileFacts,
  type FilesLeft,
  type JobStep,
} from '../../engine/tables/parquet/job-steps.ts'
import type { TablesView } from '../../engine/tables/tables.ts'
import { must } from '../../lib/assert.ts'
import type { Clock } from '../../lib/clock.ts'
import { errorCode } from '../../lib/coded-error.ts'
import type { Logger } from '../../lib/logger.ts'
import type { PeerId } from '../../protocol/members.ts'
import { TablePlaces } from '../../sql/rows/places.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import type { JobHandle, Jobs } from '../../storage/jobs.ts'
import type { PinnedState } from '../../storage/store/types.ts'
import { type ChangedRows, type FileLimits, readChangedRows } from './changed-rows.ts'
import type { FileOffers } from './file-offers.ts'
import { fileName } from './paths.ts'
import type { StorageRoot } from './storage-root.ts'
import { RowBatch } from './writer/row-batch.ts'
import { WRITE_JOB, type WriteSpec, type WrittenFile } from './writer/write-spec.ts'

const LOST_MAX = 5

/** What a flush needs from its node. */
export interface FlushHost {
  readonly clock: Clock
  readonly logger: Logger
  readonly tables: TablesView
  readonly group: Group
  readonly jobs: Jobs
  readonly root: StorageRoot
  readonly offers: FileOffers
  readonly fileLimits: FileLimits
  /** R12: log time, in ms. */
  readonly stampMs: () => number
  readonly nameOf: (peer: PeerId) => string
  /** `done` gets false if the job has changed since the step was made, or the command was lost. */
  readonly submit: (step: JobStep, done: (isDone: boolean) => void) => void
  /** Reports that the directory may contain orphaned files. */
  readonly lookAgain: (folder: string) => void
}

/** A table as of one log entry. */
interface Moment {
  readonly pin: PinnedState
  readonly table: TableDefinition
  readonly archive: Archive
  readonly file: number
  readonly seq: number
  readonly changes: number
}

/** A compaction: all live rows go into new files, and the old files are removed when those are complete. */
interface Rewriting extends FilesLeft {
  /** The new files contain the rows up to this `_seq`. */
  seq: number
  /** Deletions up to this `_seq` affect only the old files. */
  readonly forgottenSeq: number
  files: number
  rows: number
}

export class Flush {
  readonly #host: FlushHost
  readonly #number: number
  readonly #done: () => void
  /** The table's position when the flush began. The flush ends there, however much is written meanwhile. */
  #target: Pick<Moment, 'seq' | 'changes'> | null = null
  /** Null for an incremental flush; undefined until that is decided. */
  #rewriting: Rewriting | null | undefined = undefined
  /** The number of pinned states that were evicted during the flush. */
  #lost = 0
  #handle: JobHandle | null = null
  #isStopped = false

  /** This node must have taken the job. `done` is called when this flush has nothing more to do. */
  constructor(host: FlushHost, number: number, done: () => void) {
    this.#host = host
    this.#number = number
    const folder = host.tables.cold.job(number)?.folder ?? ''
    this.#done = () => {
      host.lookAgain(folder)
      done()
    }
    this.#nextFile()
  }

  get number(): number {
    return this.#number
  }

  /** Called when this node loses leadership or the job is ended. */
  stop(): void {
    this.#isStopped = true
    this.#host.offers.withdraw()
    this.#handle?.cancel()
  }

  #nextFile(): void {
    const { group, tables } = this.#host
    group.snapshot(group.ownReadOptions('stale'), (pin) => {
      // The export job will take this flush again.
      if (typeof pin === 'string') return this.#done()
      const job = this.#job
      const table = tables.catalogue.tableById(job?.tableId ?? 0)
      const archive = tables.cold.archiveOf(job?.tableId ?? 0)
      if (job === null || table === null || archive === null) {
        pin.release()
        return this.#done()
      }
      const moment = {
        pin,
        table,
        archive,
        file: job.file,
        seq: tables.lastSeq,
        changes: tables.changesOf(table.id),
      }
      this.#target ??= moment
      if (this.#rewriting === undefined) this.#rewriting = this.#begin(moment)
      if (tables.rowsOf(table.id) > 0) this.#read(moment)
      else this.#writeNothing(moment, true)
    })
  }

  /**
   * Files are rewritten when their columns differ from the table's, when there are too many of them, or when they hold
   * too many superseded row versions.
   */
  #begin({ table, archive, file }: Moment): Rewriting | null {
    const { tables, fileLimits: limits } = this.#host
    const living = tables.rowsOf(table.id)
    const isSparse = archive.rows > 2 * living + limits.rows
    const areMany = archive.files >= limits.files + (2 * living) / limits.rows
    const isAnew = archive.changes === OUTDATED || isSparse || areMany
    return isAnew ? { first: file, files: 0, rows: 0, seq: 0, forgottenSeq: archive.seq } : null
  }

  /** The job while this flush owns it; null once it was ended or taken over. */
  get #job(): Job | null {
    const job = this.#isStopped ? null : this.#host.tables.cold.job(this.#number)
    return job?.state === 'running' && job.file >= 0 ? job : null
  }

  #writeNothing({ pin, file, seq, changes }: Moment, isEmptied: boolean): void {
    pin.release()
    const left = isEmptied ? { first: file, files: 0, rows: 0 } : this.#left
    const step = { kind: 'none', job: this.#number, file, seq, changes, left } as const
    this.#host.submit(step, () => this.#done())
  }

  #read(moment: Moment): void {
    const { fileLimits } = this.#host
    const { pin, table, archive } = moment
    const { seq: afterSeq, forgottenSeq } = this.#rewriting ?? { seq: archive.seq, forgottenSeq: 0 }
    const batch = new RowBatch()
    const places = TablePlaces.of(table, '')
    const options = { pin, places, batch, afterSeq, forgottenSeq, limits: fileLimits }
    readChangedRows(options, (error, rows) => {
      pin.release()
      // The pin may have been evicted because writes needed its memory.
      if (errorCode(error) === 'GONE' && ++this.#lost < LOST_MAX) return this.#nextFile()
      if (error !== null) return this.#fail(moment, error)
      if (batch.count === 0) this.#writeNothing(moment, false)
      else this.#write(moment, rows, batch)
    })
  }

  #write(moment: Moment, rows: ChangedRows, batch: RowBatch): void {
    const { root, jobs } = this.#host
    const { archive, table, file } = moment
    root.folder(archive.folder, (error, folder) => {
      if (error !== null) return this.#fail(moment, error)
      root.room(batch.size, (refused) => {
        if (refused !== null) return this.#fail(moment, refused)
        if (this.#job === null) return this.#done()
        const path = `${folder}/${fileName(file)}`
        const spec: WriteSpec = { kind: WRITE_JOB, path, table, chunks: batch.chunks }
        this.#handle = jobs.run(spec, (failure, written) => {
          this.#handle = null
          if (failure === null) this.#spread(moment, rows, written as WrittenFile)
          else this.#fail(moment, failure)
        })
      })
    })
  }

  #spread(moment: Moment, rows: ChangedRows, written: WrittenFile): void {
    const { clock, offers, stampMs } = this.#host
    if (this.#job === null) return this.#done()
    const { archive, table, file: number } = moment
    const file: FileFacts = {
      ...written,
      number,
      schemaVersion: table.version,
      createdMs: Math.floor(stampMs()),
    }
    offers.offer([{ folder: archive.folder, file }], clock.monotonicMs(), (holders, error) => {
      if (error === null) this.#enter(moment, rows, file, holders)
      else this.#fail(moment, error)
    })
  }

  #enter(moment: Moment, { seq, isAll }: ChangedRows, file: FileFacts, holders: readonly PeerId[]): void {
    const { submit, nameOf } = this.#host
    const target = isAll ? moment : must(this.#target, 'end of the flush')
    const rewriting = this.#rewriting ?? null
    // New files replace the old ones only when they have every row, including those changed meanwhile.
    const isDone = isAll || (rewriting === null && seq >= target.seq)
    const reached = isAll ? moment.seq : seq
    if (rewriting !== null) {
      rewriting.seq = reached
      rewriting.files++
      rewriting.rows += file.rows
    }
    const step: JobStep = {
      kind: 'enter',
      job: this.#number,
      file,
      seq: Math.max(moment.archive.seq, reached),
      changes: isDone ? target.changes : -1,
      holders: holders.map(nameOf).sort(),
      left: isDone ? this.#left : ALL_LEFT,
    }
    submit(step, (isEntered) => (isEntered && !isDone ? this.#nextFile() : this.#done()))
  }

  /** The files that remain when this flush ends. */
  get #left(): FilesLeft {
    return this.#rewriting ?? ALL_LEFT
  }

  #fail({ file, table }: Moment, error: Error): void {
    if (this.#job === null) return this.#done()
    const name = `${table.namespace}.${table.name}`
    this.#host.logger.warn('A table could not be flushed', { table: name, error: error.message })
    const step = { kind: 'end', job: this.#number, file, state: 'failed', message: error.message } as const
    this.#host.submit(step, () => this.#done())
  }
}
