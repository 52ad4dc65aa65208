/**
 * OwnersFlush: one Parquet export of a USER table, run on the leader (Q17). It works through the owners in batches, and
 * each owner has a separate directory. Their files become valid with the command that commits them. A failure in one
 * owner's directory does not block later owners. A node that takes over the job finds the remaining owners in the
 * lists.
 */

import { ONLY_DUE, OUTDATED } from '../../engine/tables/maintenance/definitions.ts'
import type { ExportFileInfo, OwnerStep } from '../../engine/tables/maintenance/job-steps.ts'
import type { ByteString } from '../../lib/bytes.ts'
import type { PeerId } from '../../protocol/members.ts'
import { type FlushHost, FlushLease, type TableSnapshot } from '../flush.ts'
import { ownerDirectory } from '../paths.ts'
import { findOwners, type NextOwners, type OwnerList } from './next-owners.ts'
import { type OwnerRead, OwnerReader, type OwnersRead } from './owner-reader.ts'

/** After this many consecutive failures, including a whole batch, the cause is not specific to the owners. */
const CONSECUTIVE_FAILURES_MAX = 10
/** The most failures that one flush logs. The rest are only counted. */
const LOGGED_MAX = 5

interface WrittenOwner {
  readonly read: OwnerRead
  /** Null if the owner had no rows to write, or writing failed. */
  readonly file: ExportFileInfo | null
  /** The reason why the file could not be written. */
  readonly failure: string | null
}

export class OwnersFlush {
  readonly #host: FlushHost
  readonly #lease: FlushLease
  readonly #done: () => void
  readonly #reader: OwnerReader
  /** The table's position when the flush began. The flush ends there, however much is written meanwhile. */
  #target: Pick<TableSnapshot, 'seq' | 'changes'> | null = null
  /** The lists that remain to be read. The first one continues at `#cursor`. */
  #lists: readonly OwnerList[] = []
  #cursor: ByteString = ''
  #failures = 0
  /** The failures since the last file was written, and the latest reason. */
  #failuresInRow = 0
  #lastFailure = ''
  /** The nodes that have all files so far; null while there are no files. */
  #holders: readonly PeerId[] | null = null
  /** Directories with files that may never be committed. */
  #uncommitted: readonly string[] = []

  /** This node must have taken the job. `done` is called when this flush has nothing more to do. */
  constructor(host: FlushHost, number: number, done: () => void) {
    this.#host = host
    this.#lease = new FlushLease(host, number)
    this.#done = () => {
      this.#markUncommitted()
      done()
    }
    this.#reader = new OwnerReader(host)
    this.#next()
  }

  /** Called when this node loses leadership or the job is ended. */
  stop(): void {
    this.#lease.stop()
    this.#markUncommitted()
  }

  #markUncommitted(): void {
    for (const folder of this.#uncommitted) this.#host.markDirty(folder)
  }

  #next(): void {
    this.#lease.snapshot(this.#done, (snapshot, job) => {
      const { pin, archive, isCompaction, rewritesAll } = snapshot
      if (this.#target === null) {
        this.#target = snapshot
        const list = job.changes === ONLY_DUE ? 'due' : 'unwritten'
        this.#lists = archive.changes === OUTDATED || isCompaction ? ['folder', list] : [list]
      }
      const { seq: targetSeq } = this.#target
      const [list = 'unwritten'] = this.#lists
      const limit = this.#host.fileLimits.owners
      findOwners(
        { pin, archive, list, from: this.#cursor, limit, isCompaction, rewritesAll },
        (error, found) => {
          const fail = (failure: Error): void => {
            pin.release()
            if (this.#lease.shouldRetry(failure)) this.#next()
            else this.#fail(failure.message)
          }
          if (error !== null) return fail(error)
          this.#reader.read({ pin, snapshot, targetSeq, owners: found.owners }, (failure, read) => {
            if (failure !== null) return fail(failure)
            pin.release()
            this.#write(snapshot, found, read)
          })
        },
      )
    })
  }

  #write(snapshot: TableSnapshot, found: NextOwners, read: OwnersRead): void {
    const files = read.owners
      .filter(({ count }) => count > 0)
      .map(({ owner, chunks }) => ({
        folder: ownerDirectory(snapshot.archive.folder, owner.name, this.#host.group.state.sharding.count),
        chunks,
      }))
    this.#uncommitted = files.map(({ folder }) => folder)
    this.#lease.store(snapshot, { files, size: read.size }, (error, stored) => {
      if (this.#lease.job === null) return this.#done()
      if (error !== null) return this.#fail(error.message)
      let at = 0
      const written = read.owners.map((one): WrittenOwner => {
        const file = one.count === 0 ? undefined : stored.files[at++]
        if (file !== undefined && 'failure' in file) return { read: one, file: null, failure: file.failure }
        return { read: one, file: file ?? null, failure: null }
      })
      this.#commit(snapshot, found, written, stored.holders)
    })
  }

  #commit(
    snapshot: TableSnapshot,
    found: NextOwners,
    written: readonly WrittenOwner[],
    holders: readonly PeerId[],
  ): void {
    const { submit, nameOf } = this.#host
    const owners = written
      .filter((one) => this.#checkWritten(snapshot, one))
      .map((one) => this.#stepOf(snapshot, one))
    if (holders.length > 0) this.#holders = holders.filter((peer) => this.#holders?.includes(peer) ?? true)
    const last = written.at(-1)
    const isOver = this.#advance(
      found,
      last?.read.isDone === false && last.failure === null ? written.length - 1 : written.length,
    )
    const isDone = isOver && this.#failures === 0
    const hasNone = written.every(({ file }) => file === null)
    const step = {
      kind: 'owners',
      job: this.#lease.number,
      file: snapshot.file,
      changes: isDone ? (this.#target?.changes ?? 0) : -1,
      holders: (this.#holders ?? []).map(nameOf).sort(),
      owners,
    } as const
    submit(step, (isCommitted) => {
      if (isCommitted) this.#uncommitted = []
      if (!isCommitted || isDone) this.#done()
      else if (isOver) this.#fail('')
      else if (this.#failuresInRow >= CONSECUTIVE_FAILURES_MAX && hasNone) this.#fail(this.#lastFailure)
      else this.#next()
    })
  }

  /** An owner whose file failed stays in the list, so the next flush tries again. */
  #checkWritten({ table, archive }: TableSnapshot, { read, file, failure }: WrittenOwner): boolean {
    if (file !== null) this.#failuresInRow = 0
    if (failure === null) return true
    this.#failuresInRow++
    this.#lastFailure = failure
    this.#host.markDirty(
      ownerDirectory(archive.folder, read.owner.name, this.#host.group.state.sharding.count),
    )
    if (++this.#failures <= LOGGED_MAX) {
      const fields = { table: `${table.namespace}.${table.name}`, user: read.owner.name, error: failure }
      this.#host.logger.warn("Cannot write a user's Parquet files", {
        event: 'parquet_user_flush_failed',
        ...fields,
      })
    }
    return false
  }

  #stepOf({ file: number }: TableSnapshot, { read, file }: WrittenOwner): OwnerStep {
    const { owner, seq, isAll } = read
    const { name, folder, counts } = owner
    const left = this.#reader.written(read, file, number)
    return { owner: name, before: folder?.seq ?? 0, unwritten: counts.unwritten, file, seq, isAll, left }
  }

  /** Moves the cursor past the first `count` owners. Returns true if none remain. */
  #advance({ owners, next }: NextOwners, count: number): boolean {
    const last = owners[count - 1]
    if (last !== undefined) this.#cursor = `${last.cursor}\0`
    // The rest did not fit into the batch, or have more rows than one file holds.
    if (count < owners.length) return false
    if (next !== null) {
      this.#cursor = next
      return false
    }
    this.#lists = this.#lists.slice(1)
    this.#cursor = ''
    return this.#lists.length === 0
  }

  /** `reason` is '' if the flush failed only for some owners, whom the log names. */
  #fail(reason: string): void {
    const job = this.#lease.job
    if (job === null) return this.#done()
    const { logger, submit } = this.#host
    const name = `${job.namespace}.${job.table}`
    if (reason !== '')
      logger.warn('Parquet flush failed', { event: 'parquet_flush_failed', table: name, error: reason })
    const summary = `Wrote ${job.rows} row(s) to ${job.files} file(s)`
    const owners = `${summary}; the rows of ${this.#failures} user(s) could not be written: see the log of ${job.node}`
    const message = reason === '' ? owners : reason
    submit({ kind: 'end', job: this.#lease.number, file: job.file, state: 'failed', message }, () =>
      this.#done(),
    )
  }
}
