/**
 * Copies committed log into the place for backups, behind the oldest backup there, piece after piece. What the archive
 * lacks is kept in the log for a while (R9), so that the archive has no gaps, nor a place that is gone costs this disk
 * more than a bound.
 */
import { assert, must } from '../lib/assert.ts'
import { codedError, errorCode } from '../lib/coded-error.ts'
import { entryChecksum } from '../protocol/entry.ts'
import { limits } from '../protocol/limits.ts'
import { type PieceSummary, pieceName } from '../storage/backup/log-format.ts'
import { endOfLog, type LogPiece, logPieces, readSummary } from '../storage/backup/log-pieces.ts'
import { writePiece } from '../storage/backup/log-writer.ts'
import { type BackupTarget, pathIn } from '../storage/backup/types.ts'
import type { Callback } from '../storage/disk.ts'
import type { Log } from '../storage/log/types.ts'
import type { OwnBackup } from './own-backups.ts'

/** A piece ends behind the entry with which it reaches so much. */
const PIECE_BYTES = 64 * 1024 * 1024
/** A smaller one is written anew with what follows, so that the place does not get one for each minute. */
const SMALL_BYTES = 1024 * 1024

export interface LogArchiverOptions {
  readonly clusterId: string
  readonly group: number
  readonly log: Pick<Log, 'group' | 'bytesSince' | 'engineLevel'>
  /** The last applied entry: it and all before it are committed. */
  readonly appliedIndex: () => number
  /** What clocks of people showed at a time of the log. */
  readonly toWall: (logMs: number) => number
  readonly wallMs: () => number
}

/** gap: entries are gone that were not archived: only a new backup helps. unknown: the next call looks anew. */
export type Outcome = 'archived' | 'gap' | 'unknown'

export class LogArchiver {
  readonly #options: LogArchiverOptions
  /** The archive lacks what is behind this entry; null: that is not known. */
  #index: number | null = null
  /** Ends there, and is small. */
  #small: SmallPiece | null = null
  /** What lies in the place may be other log than this node has put there. */
  #isDoubted = false
  /** By the clocks of people: no write before then is missing in it. */
  untilMs = 0

  constructor(options: LogArchiverOptions) {
    this.#options = options
  }

  /** Another place, or others may have written there. */
  forget(): void {
    this.#index = null
  }

  /** Bytes of log that wait for the archive. */
  get waitingBytes(): number {
    const { log, group } = this.#options
    return log.bytesSince(group, Math.max((this.#index ?? 0) + 1, log.group(group).firstIndex()))
  }

  /**
   * Log up to here may go; Infinity: too much of it waits. The last archived entry stays, because the next piece begins
   * with it, and a new leader goes on only behind one that it has.
   */
  get freeIndex(): number {
    return this.waitingBytes > limits.backupLogBytes ? Number.POSITIVE_INFINITY : (this.#index ?? 1) - 1
  }

  /**
   * The next call looks whether what was archived is there without a gap, and writes what is not, if the log has it.
   */
  doubt(): void {
    this.#isDoubted = true
  }

  /**
   * Archives all that is applied by now. `backups`: those in the place, the newest last, and one that is being made.
   * OTHER_LOG: the place has log of a history that this cluster does not have. It may be all that is left of it, so
   * nothing is written beside it.
   */
  archive(target: BackupTarget, backups: readonly OwnBackup[], done: Callback<Outcome>): void {
    const until: Moment = { index: this.#options.appliedIndex(), wallMs: this.#options.wallMs() }
    if (this.#index !== null && !this.#isDoubted) return this.#next(target, until, done)
    const newest = backups.at(-1)
    if (newest === undefined) return done(null, 'unknown')
    this.#ownPieces(target, (error, pieces) => {
      if (error !== null) return done(error, 'unknown')
      const ends = this.#endsBehind(pieces, backups)
      if (ends.length === 0) return this.#gap(done)
      this.#follow(target, [...ends, { backup: newest, piece: null }], (failure) => {
        if (failure === null) this.#next(target, until, done)
        else done(failure, 'unknown')
      })
    })
  }

  /** Goes on at the first of these ends that is of this history. */
  #follow(target: BackupTarget, ends: readonly ArchiveEnd[], done: Callback): void {
    const { backup, piece } = must(ends[0], 'end of the archive')
    if ((piece?.last ?? backup.index) === this.#index) return done(null)
    if (piece === null) {
      this.#goOn(backup.index, this.#options.toWall(backup.logMs), null)
      return done(null)
    }
    readSummary(target, piece, (error, summary) => {
      if (error !== null) return done(error)
      // Only the newest piece was compared: this one may still be of another history.
      this.#isOurs(summary, (isOurs) => {
        const others = ends.filter((end) => end.piece !== piece)
        if (!isOurs) return this.#follow(target, others, done)
        const { name, first, last, size } = piece
        this.#goOn(last, summary.toMs, size < SMALL_BYTES ? { name, first, fromMs: summary.fromMs } : null)
        done(null)
      })
    })
  }

  #goOn(index: number, untilMs: number, small: SmallPiece | null): void {
    this.#index = index
    this.#small = small
    this.untilMs = untilMs
  }

  /** An error when the newest piece is of another history. */
  #ownPieces(target: BackupTarget, done: Callback<readonly LogPiece[]>): void {
    logPieces(target, this.#options.clusterId, (error, pieces) => {
      const newest = pieces.toSorted((a, b) => a.last - b.last).at(-1)
      if (error !== null || newest === undefined) return done(error, pieces)
      readSummary(target, newest, (failure, summary) => {
        if (failure !== null) return done(failure, [])
        this.#isOurs(summary, (isOurs) => done(isOurs ? null : otherLog(target, newest), pieces))
      })
    })
  }

  /**
   * Where the archive can go on, the oldest backup first: behind each one nothing shall be missing that the log still
   * has. A piece is followed only while the log has its last entry, with which the next piece begins.
   */
  #endsBehind(pieces: readonly LogPiece[], backups: readonly OwnBackup[]): ArchiveEnd[] {
    const { log, group } = this.#options
    const firstIndex = log.group(group).firstIndex()
    return backups
      .toSorted((a, b) => a.index - b.index)
      .map((backup) => ({ backup, piece: endOfLog(pieces, backup.index) }))
      .filter(({ backup, piece }) => (piece?.last ?? backup.index + 1) >= firstIndex)
  }

  /** Piece after piece. What is applied meanwhile waits for the next call: there would always be a little more. */
  #next(target: BackupTarget, until: Moment, done: Callback<Outcome>): void {
    const { log, group, clusterId, toWall } = this.#options
    const groupLog = log.group(group)
    const index = this.#index
    this.#isDoubted = false
    // It was forgotten meanwhile.
    if (index === null) return done(null, 'unknown')
    if (index + 1 < groupLog.firstIndex()) return this.#gap(done)
    if (index >= until.index) {
      this.untilMs = until.wallMs
      return done(null, 'archived')
    }
    const last = this.#lastOfPiece(index + 1, until.index)
    // The log may have given up what is archived.
    const small = this.#small !== null && this.#small.first >= groupLog.firstIndex() ? this.#small : null
    // With the entry that it follows, so that who reads sees whether that is the one that he has.
    const first = small?.first ?? Math.max(index, groupLog.firstIndex())
    const bytes = log.bytesSince(group, first) - log.bytesSince(group, last + 1)
    const range = { first, last, sinceMs: small?.fromMs ?? this.untilMs }
    const read = groupLog.read.bind(groupLog)
    const engineLevel = log.engineLevel
    writePiece({ target, clusterId, engineLevel, toWall, read, ...range }, (error, summary) => {
      if (errorCode(error) === 'COMPACTED') {
        // It went by what had been archived before: the next call looks what is left.
        this.forget()
        return done(null, 'unknown')
      }
      if (error !== null) return done(error, 'unknown')
      if (this.#index === index) {
        const name = pieceName(clusterId, first, last)
        const { fromMs, toMs } = summary
        this.#goOn(last, toMs, bytes < SMALL_BYTES ? { name, first, fromMs } : null)
      }
      if (small === null) return this.#next(target, until, done)
      target.remove(small.name, (failure) => {
        if (failure === null) this.#next(target, until, done)
        else done(failure, 'unknown')
      })
    })
  }

  #gap(done: Callback<Outcome>): void {
    this.#index = null
    this.#isDoubted = false
    done(null, 'gap')
  }

  #lastOfPiece(first: number, applied: number): number {
    const { log, group } = this.#options
    const total = log.bytesSince(group, first)
    let low = first
    let high = applied
    while (low < high) {
      const middle = Math.floor((low + high) / 2)
      if (total - log.bytesSince(group, middle + 1) >= PIECE_BYTES) high = middle
      else low = middle + 1
    }
    return low
  }

  /** A leader has every committed entry, so what it does not have was never one of its history. */
  #isOurs({ last, lastTerm, lastChecksum }: PieceSummary, done: (isOurs: boolean) => void): void {
    const { log, group } = this.#options
    const groupLog = log.group(group)
    if (last < groupLog.firstIndex()) return done(true)
    if (last > groupLog.lastIndex()) return done(false)
    groupLog.read(last, last + 1, 1, (error, [entry]) => {
      // What cannot be read is told by the log.
      if (error !== null) return done(true)
      assert(entry !== undefined, () => `The log gives no entry ${last}`)
      done(entry.term === lastTerm && entryChecksum(entry) === lastChecksum)
    })
  }
}

/** Up to where it goes, and when that was, by the clocks of people. */
interface Moment {
  readonly index: number
  readonly wallMs: number
}

interface SmallPiece {
  readonly name: string
  readonly first: number
  /** When its first entry was written. */
  readonly fromMs: number
}

/** How far the archive goes without a gap behind a backup. */
interface ArchiveEnd {
  readonly backup: OwnBackup
  /** The one that ends there; null: none is behind the backup. */
  readonly piece: LogPiece | null
}

function otherLog(target: BackupTarget, piece: LogPiece): Error {
  const what =
    `${pathIn(target, piece.name)} has entries that this cluster does not have: its machines were put back to an ` +
    'earlier state, or a copy of them writes there, too. It may be all that is left of them. Name another place for ' +
    'backups soon: then log is kept again, and here no backup goes any more'
  return codedError('OTHER_LOG', what)
}
