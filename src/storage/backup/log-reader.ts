/** Archived log as one sequence of entries, whatever pieces it lies in: what a restore replays. */
import { codedError, errorCode } from '../../lib/coded-error.ts'
import { type Entry, entryChecksum } from '../../protocol/entry.ts'
import type { Callback } from '../disk.ts'
import { PieceReader } from './log-piece-reader.ts'
import { endOfLog, type LogPiece, logPieces } from './log-pieces.ts'
import { PlaceError } from './place-error.ts'
import { type BackupHead, type BackupTarget, pathIn } from './types.ts'

export interface ArchivedEntries {
  /**
   * The next entries, each checked; none where the archive ends. GAP: some are missing before those that follow.
   * OTHER_LOG: those that follow are of a history that ended when machines were put back to an earlier state. CORRUPT:
   * file and offset are in the error. INCOMPLETE: entries that were listed earlier can no longer be found.
   * Not to be called again after an error, nor while a call is under way.
   */
  next(done: Callback<readonly Entry[]>): void
}

export interface EntriesOptions {
  readonly target: BackupTarget
  /** Of the backup behind whose last entry they begin. */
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
  /** What the next entry follows. */
  #last: Pick<BackupHead, 'index' | 'term' | 'lastChecksum'>
  /** Behind this entry a piece was gone; null: behind none. */
  #goneAt: number | null = null
  /** Behind this entry a piece was left out, as one of another history; null: behind none. */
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
      // The leader writes small ones anew, with what follows.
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

  /** Another one may go on with the same entry: two histories may have been written at once. */
  #leaveOut({ piece }: PieceReader, pieces: readonly LogPiece[], done: Callback<readonly Entry[]>): void {
    this.#otherAt = this.#last.index
    this.#pieces = pieces.filter((each) => each !== piece)
    this.#piece = null
    this.next(done)
  }

  /**
   * A place may have backups of machines that were put back, and log from before, which must not run on top of them. A
   * piece begins with the entry that it follows, so what comes from elsewhere has another one there, whatever clocks
   * and terms say.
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

  /** Of the pieces that hold the next entry the one that goes furthest: two leaders may have written the same. */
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

  /** Two ids that begin alike. */
  #foreign(piece: PieceReader): Error {
    const { target, head } = this.#options
    const found = piece.summary?.clusterId
    return codedError('FOREIGN', `${target.place} has log of ${found}, not of ${head.clusterId}`)
  }
}
