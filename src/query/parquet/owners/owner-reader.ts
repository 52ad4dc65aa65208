/**
 * Reads what goes into files of some owners, from one pinned state, as much as one file of a table takes. An owner who
 * has more goes on with the next ones.
 */

import { ALL_LEFT, type FileFacts, type FilesLeft } from '../../../engine/tables/parquet/job-steps.ts'
import { TablePlaces } from '../../../sql/rows/places.ts'
import type { Callback } from '../../../storage/disk.ts'
import type { PinnedState } from '../../../storage/store/types.ts'
import { type FileLimits, readChangedRows } from '../changed-rows.ts'
import { type BatchChunk, RowBatch } from '../writer/row-batch.ts'
import type { PendingOwner } from './next-owners.ts'
import type { OwnersMoment } from './owners-flush.ts'

/** All that an owner has goes into new files, and the old ones go when these are complete. */
interface Rewriting extends FilesLeft {
  /** Up to which `_seq` the new files have it. */
  readonly seq: number
  /** Deletions up to this one concern old files alone. */
  readonly forgottenSeq: number
}

/** What was read of one owner. */
export interface OwnerRead {
  readonly owner: PendingOwner
  readonly count: number
  readonly chunks: readonly BatchChunk[]
  /** Up to which `_seq` his changes are in it or in earlier files. */
  readonly seq: number
  /** All that he had. */
  readonly isAll: boolean
  /** The flush has no more to do with him. */
  readonly isDone: boolean
  readonly rewriting: Rewriting | null
}

export interface OwnersRead {
  readonly owners: readonly OwnerRead[]
  /** Bytes of all rows. */
  readonly size: number
}

export interface OwnerReading {
  readonly pin: PinnedState
  readonly moment: OwnersMoment
  /** A flush writes what was there when it began. */
  readonly targetSeq: number
  readonly owners: readonly PendingOwner[]
}

export class OwnerReader {
  readonly #limits: FileLimits
  /** Who has new files and is not through with them. */
  #unfinished: { readonly name: string; readonly rewriting: Rewriting } | null = null

  constructor({ fileLimits }: { readonly fileLimits: FileLimits }) {
    this.#limits = fileLimits
  }

  /** `done` gets the first of them, at least one. */
  read({ pin, moment, targetSeq, owners }: OwnerReading, done: Callback<OwnersRead>): void {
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
        found.push({ ...nothing, owner, seq: moment.seq })
      }
    }
    const readOne = (owner: PendingOwner): void => {
      const rewriting = this.#rewritingOf(owner, moment)
      const { seq: afterSeq, forgottenSeq } = rewriting ?? { seq: owner.folder?.seq ?? 0, forgottenSeq: 0 }
      const places = TablePlaces.of(moment.table, owner.name)
      const { mark, count } = batch
      const options = { pin, places, batch, afterSeq, forgottenSeq, limits: this.#limits }
      readChangedRows(options, (error, { seq, isAll }) => {
        if (error !== null) return done(error, { owners: [], size: 0 })
        found.push({
          owner,
          count: batch.count - count,
          chunks: batch.since(mark),
          seq: isAll ? moment.seq : seq,
          isAll,
          isDone: isAll || (rewriting === null && seq >= targetSeq),
          rewriting,
        })
        // An unfinished one is the last: the batch is full.
        next()
      })
    }
    next()
  }

  /** His files are on a majority of the nodes; what is left of the older ones. */
  written(
    { owner, count, seq, isDone, rewriting }: OwnerRead,
    file: FileFacts | null,
    number: number,
  ): FilesLeft {
    this.#unfinished = null
    if (owner.counts.rows === 0)
      return owner.folder === null ? ALL_LEFT : { first: number, files: 0, rows: 0 }
    if (rewriting === null) return ALL_LEFT
    const files = rewriting.files + (file === null ? 0 : 1)
    const now = { ...rewriting, files, rows: rewriting.rows + count, seq }
    if (isDone) return { first: now.first, files, rows: now.rows }
    this.#unfinished = { name: owner.name, rewriting: now }
    return ALL_LEFT
  }

  /**
   * Files are written anew when they tell of other columns than the table has; and beyond some, for they grow in number
   * and hold versions that later ones replaced.
   */
  #rewritingOf({ name, folder, counts }: PendingOwner, { archive, file }: OwnersMoment): Rewriting | null {
    if (this.#unfinished?.name === name) return this.#unfinished.rewriting
    if (folder === null) return null
    const { rows, files } = this.#limits
    const isSparse = folder.rows > 2 * counts.rows + rows
    const areMany = folder.files >= files + (2 * counts.rows) / rows
    const isAnew = folder.first < archive.first || isSparse || areMany
    return isAnew ? { first: file, files: 0, rows: 0, seq: 0, forgottenSeq: folder.seq } : null
  }
}
