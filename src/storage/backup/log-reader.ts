/** Log archive reader: joins the segments into one sequence of entries, which point-in-time recovery replays. */
import { codedError, errorCode } from '../../lib/coded-error.ts'
import { type Entry, entryChecksum } from '../../protocol/entry.ts'
import type { Callback } from '../disk.ts'
import { PieceReader } from './log-piece-reader.ts'
import { endOfLog, type LogPiece, logPieces } from './log-pieces.ts'
import { PlaceError } from './place-error.ts'
import { type BackupHead, type BackupTarget, pathIn } from './types.ts'

export interface ArchivedEntries {
  /**
   * Reads and verifies the next entries, or none at the end of the archive. Must not be called concurrently or after an
   * error. Errors:
   * - GAP: entries are missing before the next segment.
   * - OTHER_LOG: the next entries belong to a history that ended when machines were rolled back to an earlier state.
   * - CORRUPT: the error has the file and offset.
   * - INCOMPLETE: entries that were listed earlier can no longer be found.
   */
  next(done: Callback<readonly Entry[]>): void
}

export interface EntriesOptions {
  readonly target: BackupTarget
  /** The header of the backup. Reading starts after its last entry. */
  readonly head: Pick<BackupHead, 'clusterId' | 'index' | 'term' | 'lastChecksum'>
  /** The last entry according to an earlier listing. */
  readonly lastListed?: number
}

export function entriesOf(options: EntriesOptions): ArchivedEntries {
  return new ArchiveReader(options)
}

class ArchiveReader implements ArchivedEntries {
  readonly #options: EntriesOptions
  #pieces: readonly LogPiece[] | null = null
  #piece: PieceReader | null = null
  /** The entry that the next one must follow. */
  #last: Pick<BackupHead, 'index' | 'term' | 'lastChecksum'>
  /** The entry after which a listed segment was missing, or null. */
  #goneAt: number | null = null
  /** The entry after which a segment of another history was skipped, or null. */
  #otherAt: number | null = null
  /** The last entry that any listing has shown to follow without a gap. */
  #lastListed: number

  constructor(options: EntriesOptions) {
    this.#options = options
    this.#last = options.head
    this.#lastListed = options.lastListed ?? 0
  }

  next(done: Callback<readonly Entry[]>): void {
    const { target, head } = this.#options
    if (this.#pieces !== null) return this.#continue(this.#pieces, done)
    logPieces(target, head.clusterId, (error, pieces) => {
      if (error !== null) return done(error, [])
      const last = endOfLog(pieces, this.#last.index)?.last ?? this.#last.index
      if (last < this.#lastListed) return done(this.#shortened(last), [])
      this.#lastListed = last
      this.#pieces = pieces
      this.#continue(pieces, done)
    })
  }

  #continue(pieces: readonly LogPiece[], done: Callback<readonly Entry[]>): void {
    this.#piece ??= this.#open(pieces)
    if (this.#piece === null)
      return done(this.#otherAt === this.#last.index ? this.#otherHistory() : this.#gap(pieces), [])
    const piece = this.#piece
    piece.next((error, entries) => {
      // The leader replaces small segments with larger ones that include later entries.
      if (errorCode(error) === 'ENOENT' && this.#goneAt !== this.#last.index) return this.#lookAgain(done)
      if (error !== null) return done(error, [])
      if (piece.summary?.clusterId !== this.#options.head.clusterId) return done(this.#foreign(piece), [])
      if (this.#isOtherHistory(entries)) return this.#leaveOut(piece, pieces, done)
      if (entries.length === 0) this.#piece = null
      const wanted = entries.filter(({ index }) => index > this.#last.index)
      const last = wanted.at(-1)
      if (last === undefined) return this.next(done)
      this.#last = { index: last.index, term: last.term, lastChecksum: entryChecksum(last) }
      done(null, wanted)
    })
  }

  #lookAgain(done: Callback<readonly Entry[]>): void {
    this.#goneAt = this.#last.index
    this.#pieces = null
    this.#piece = null
    this.next(done)
  }

  /** Another segment may continue from the same entry, because two histories may have been archived concurrently. */
  #leaveOut({ piece }: PieceReader, pieces: readonly LogPiece[], done: Callback<readonly Entry[]>): void {
    this.#otherAt = this.#last.index
    this.#pieces = pieces.filter((each) => each !== piece)
    this.#piece = null
    this.next(done)
  }

  /**
   * A destination may hold backups of machines that were rolled back, together with log from before the rollback, which
   * must not be replayed on top of them. A segment repeats the entry that precedes its new ones, so a segment of
   * another history differs in that entry, whatever the clocks and terms are.
   */
  #isOtherHistory(entries: readonly Entry[]): boolean {
    const { index, term, lastChecksum } = this.#last
    return entries.some((entry) => {
      if (entry.index !== index) return entry.index > index && entry.term < term
      return entry.term !== term || (lastChecksum !== null && entryChecksum(entry) !== lastChecksum)
    })
  }

  #shortened(last: number): Error {
    const { place } = this.#options.target
    const what = `The log in ${place} ends at entry ${last}, but was listed up to ${this.#lastListed}`
    return new PlaceError('INCOMPLETE', `${what}: files were deleted, or the listing is incomplete`)
  }

  #otherHistory(): Error {
    const { target } = this.#options
    const what = `The log in ${target.place} behind entry ${this.#last.index} is of another history than the backup`
    return codedError('OTHER_LOG', what)
  }

  /**
   * Opens the segment that holds the next entry and reaches furthest. Two leaders may have archived the same entries.
   */
  #open(pieces: readonly LogPiece[]): PieceReader | null {
    let best: LogPiece | null = null
    const next = this.#last.index + 1
    for (const piece of pieces) {
      const holds = piece.first <= next && piece.last >= next
      if (holds && (best === null || piece.last > best.last)) best = piece
    }
    return best === null ? null : new PieceReader(this.#options.target, best)
  }

  #gap(pieces: readonly LogPiece[]): Error | null {
    const next = this.#last.index + 1
    const after = pieces.find(({ first }) => first > next)
    if (after === undefined) return null
    const file = pathIn(this.#options.target, after.name)
    return codedError('GAP', `Entries ${next} to ${after.first - 1} are missing before ${file}`)
  }

  /** The error for a different cluster whose id has the same prefix. */
  #foreign(piece: PieceReader): Error {
    const { target, head } = this.#options
    const found = piece.summary?.clusterId
    return codedError('FOREIGN', `${target.place} has log of ${found}, not of ${head.clusterId}`)
  }
}
