/** Log archive reader: joins the segments into one sequence of entries, which point-in-time recovery replays. */
import { codedError, errorCode } from '../../lib/coded-error.ts'
import { type Entry, entryChecksum } from '../../protocol/entry.ts'
import type { Callback } from '../disk.ts'
import { ArchiveSegmentReader } from './archive-segment-reader.ts'
import { type ArchiveSegment, endOfLog, listSegmentsOfLog } from './archive-segments.ts'
import { DestinationError } from './destination-error.ts'
import { type BackupHeader, type BackupTarget, pathIn } from './types.ts'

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

export interface ArchiveReadOptions {
  readonly target: BackupTarget
  /** The header of the backup. Reading starts after its last entry. */
  readonly head: Pick<BackupHeader, 'clusterId' | 'index' | 'term' | 'lastChecksum'>
  /** With shards, the group to read. `head` then describes that group's entry. */
  readonly group?: number
  /** The last entry according to an earlier listing. */
  readonly lastListed?: number
}

export function readArchive(options: ArchiveReadOptions): ArchivedEntries {
  return new ArchiveReader(options)
}

class ArchiveReader implements ArchivedEntries {
  readonly #options: ArchiveReadOptions
  #segments: readonly ArchiveSegment[] | null = null
  #reader: ArchiveSegmentReader | null = null
  /** The entry that the next one must follow. */
  #last: Pick<BackupHeader, 'index' | 'term' | 'lastChecksum'>
  /** The entry after which a listed segment was missing, or null. */
  #goneAt: number | null = null
  /** The entry after which a segment of another history was skipped, or null. */
  #otherAt: number | null = null
  /** The last entry that any listing has shown to follow without a gap. */
  #lastListed: number

  constructor(options: ArchiveReadOptions) {
    this.#options = options
    this.#last = options.head
    this.#lastListed = options.lastListed ?? 0
  }

  next(done: Callback<readonly Entry[]>): void {
    const { target, head, group } = this.#options
    if (this.#segments !== null) return this.#continue(this.#segments, done)
    listSegmentsOfLog(target, { clusterId: head.clusterId, group }, (error, segments) => {
      if (error !== null) return done(error, [])
      const last = endOfLog(segments, this.#last.index)?.last ?? this.#last.index
      if (last < this.#lastListed) return done(this.#shortened(last), [])
      this.#lastListed = last
      this.#segments = segments
      this.#continue(segments, done)
    })
  }

  #continue(segments: readonly ArchiveSegment[], done: Callback<readonly Entry[]>): void {
    this.#reader ??= this.#open(segments)
    if (this.#reader === null)
      return done(this.#otherAt === this.#last.index ? this.#otherHistory() : this.#gap(segments), [])
    const piece = this.#reader
    piece.next((error, entries) => {
      // The leader replaces small segments with larger ones that include later entries.
      if (errorCode(error) === 'ENOENT' && this.#goneAt !== this.#last.index) return this.#listAgain(done)
      if (error !== null) return done(error, [])
      if (piece.summary?.clusterId !== this.#options.head.clusterId) return done(this.#foreign(piece), [])
      if (this.#isOtherHistory(entries)) return this.#skipSegment(piece, segments, done)
      if (entries.length === 0) this.#reader = null
      const wanted = entries.filter(({ index }) => index > this.#last.index)
      const last = wanted.at(-1)
      if (last === undefined) return this.next(done)
      this.#last = { index: last.index, term: last.term, lastChecksum: entryChecksum(last) }
      done(null, wanted)
    })
  }

  #listAgain(done: Callback<readonly Entry[]>): void {
    this.#goneAt = this.#last.index
    this.#segments = null
    this.#reader = null
    this.next(done)
  }

  /** Another segment may continue from the same entry, because two histories may have been archived concurrently. */
  #skipSegment(
    { piece }: ArchiveSegmentReader,
    segments: readonly ArchiveSegment[],
    done: Callback<readonly Entry[]>,
  ): void {
    this.#otherAt = this.#last.index
    this.#segments = segments.filter((each) => each !== piece)
    this.#reader = null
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
    const { location } = this.#options.target
    const what =
      `The archived log in ${location} ends at entry ${last}, ` +
      `but was earlier listed up to entry ${this.#lastListed}`
    return new DestinationError('INCOMPLETE', `${what}: files were deleted, or the listing is incomplete`)
  }

  #otherHistory(): Error {
    const { target } = this.#options
    const what =
      `The archived log in ${target.location} diverges from ` +
      `the backup's history after entry ${this.#last.index}`
    return codedError('OTHER_LOG', what)
  }

  /**
   * Opens the segment that holds the next entry and reaches furthest. Two leaders may have archived the same entries.
   */
  #open(segments: readonly ArchiveSegment[]): ArchiveSegmentReader | null {
    let best: ArchiveSegment | null = null
    const next = this.#last.index + 1
    for (const piece of segments) {
      const holds = piece.first <= next && piece.last >= next
      if (holds && (best === null || piece.last > best.last)) best = piece
    }
    return best === null ? null : new ArchiveSegmentReader(this.#options.target, best)
  }

  #gap(segments: readonly ArchiveSegment[]): Error | null {
    const next = this.#last.index + 1
    const after = segments.find(({ first }) => first > next)
    if (after === undefined) return null
    const file = pathIn(this.#options.target, after.name)
    return codedError('GAP', `Entries ${next} to ${after.first - 1} are missing before ${file}`)
  }

  /** The error for a different cluster whose id has the same prefix. */
  #foreign(piece: ArchiveSegmentReader): Error {
    const { target, head } = this.#options
    const found = piece.summary?.clusterId
    return codedError(
      'FOREIGN',
      `The archived log in ${target.location} belongs to cluster ${found}, not ${head.clusterId}`,
    )
  }
}
