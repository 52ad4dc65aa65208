/**
 * OwnerReader: reads the rows to export for several owners from one pinned state, up to the size limits of one file. An
 * owner with more rows continues in the next batch.
 */

import {
  ALL_REMAIN,
  type ExportFileInfo,
  type RemainingFiles,
} from '../../engine/tables/maintenance/job-steps.ts'
import { TableKeyspace } from '../../sql/rows/storage-keys.ts'
import type { Callback } from '../../storage/disk.ts'
import type { PinnedState } from '../../storage/lsm/types.ts'
import { type ExportFileLimits, readChangedRows } from '../changed-rows.ts'
import type { TableSnapshot } from '../flush.ts'
import { type BatchChunk, RowBatch } from '../writer/row-batch.ts'
import type { PendingOwner } from './next-owners.ts'

/** A compaction: all of an owner's rows go into new files, and the old ones are removed afterward. */
interface Rewrite extends RemainingFiles {
  /** The new files contain the rows up to this `_seq`. */
  readonly seq: number
  /** Deletions up to this `_seq` affect only the old files. */
  readonly forgottenSeq: number
}

/** What was read for one owner. */
export interface OwnerRead {
  readonly owner: PendingOwner
  readonly count: number
  readonly chunks: readonly BatchChunk[]
  /** The owner's changes up to this `_seq` are in this batch or in earlier files. */
  readonly seq: number
  /** The owner has no later changes. */
  readonly isAll: boolean
  /** The flush is finished with this owner. */
  readonly isDone: boolean
  readonly rewriting: Rewrite | null
}

export interface OwnersRead {
  readonly owners: readonly OwnerRead[]
  /** Bytes of all rows. */
  readonly size: number
}

export interface OwnerReadRequest {
  readonly pin: PinnedState
  readonly snapshot: TableSnapshot
  /** A flush need only write the changes that existed when it began. */
  readonly targetSeq: number
  readonly owners: readonly PendingOwner[]
}

export class OwnerReader {
  readonly #limits: ExportFileLimits
  /** The owner whose compaction is in progress. */
  #unfinished: { readonly name: string; readonly rewriting: Rewrite } | null = null

  constructor({ fileLimits }: { readonly fileLimits: ExportFileLimits }) {
    this.#limits = fileLimits
  }

  /** `done` gets a prefix of `owners`, with at least one of them. */
  read({ pin, snapshot, targetSeq, owners }: OwnerReadRequest, done: Callback<OwnersRead>): void {
    const { rows, bytes } = this.#limits
    const batch = new RowBatch()
    const found: OwnerRead[] = []
    const next = (): void => {
      for (;;) {
        const owner = owners[found.length]
        const isFull = batch.count >= rows || batch.size >= bytes
        if (owner === undefined || isFull) return done(null, { owners: found, size: batch.size })
        if (owner.counts.rows > 0) return readOne(owner)
        const nothing = { count: 0, chunks: [], isAll: true, isDone: true, rewriting: null }
        found.push({ ...nothing, owner, seq: snapshot.seq })
      }
    }
    const readOne = (owner: PendingOwner): void => {
      const rewriting = this.#rewriteOf(owner, snapshot)
      const { seq: afterSeq, forgottenSeq } = rewriting ?? { seq: owner.folder?.seq ?? 0, forgottenSeq: 0 }
      const keyspace = TableKeyspace.of(snapshot.table, owner.name)
      const { mark, count } = batch
      const options = { pin, keyspace, batch, afterSeq, forgottenSeq, limits: this.#limits }
      readChangedRows(options, (error, read) => {
        if (error !== null) return done(error, undefined)
        const { seq, isAll } = read
        found.push({
          owner,
          count: batch.count - count,
          chunks: batch.since(mark),
          seq: isAll ? snapshot.seq : seq,
          isAll,
          isDone: isAll || (rewriting === null && seq >= targetSeq),
          rewriting,
        })
        // An unfinished owner is the last one, because the batch is full.
        next()
      })
    }
    next()
  }

  /** Called when the owner's file is on a majority of the nodes. Returns the files that remain. */
  written(
    { owner, count, seq, isDone, rewriting }: OwnerRead,
    file: ExportFileInfo | null,
    number: number,
  ): RemainingFiles {
    this.#unfinished = null
    if (owner.counts.rows === 0)
      return owner.folder === null ? ALL_REMAIN : { first: number, files: 0, rows: 0 }
    if (rewriting === null) return ALL_REMAIN
    const files = rewriting.files + (file === null ? 0 : 1)
    const now = { ...rewriting, files, rows: rewriting.rows + count, seq }
    if (isDone) return { first: now.first, files, rows: now.rows }
    this.#unfinished = { name: owner.name, rewriting: now }
    return ALL_REMAIN
  }

  /**
   * Files are rewritten when their columns differ from the table's, when there are too many of them, or when they hold
   * too many superseded row versions.
   */
  #rewriteOf(
    { name, folder, counts }: PendingOwner,
    { archive, file, isCompaction }: TableSnapshot,
  ): Rewrite | null {
    if (this.#unfinished?.name === name) return this.#unfinished.rewriting
    if (folder === null) return null
    const { rows, files } = this.#limits
    const isSparse = folder.rows > 2 * counts.rows + rows
    const areMany = folder.files >= files + (2 * counts.rows) / rows
    const needsRewrite = isCompaction || folder.first < archive.first || isSparse || areMany
    return needsRewrite ? { first: file, files: 0, rows: 0, seq: 0, forgottenSeq: folder.seq } : null
  }
}
