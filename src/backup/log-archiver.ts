/**
 * Log archiver: copies the committed log to the backup destination in segments, starting after the oldest backup there,
 * for point-in-time recovery. Entries that are not archived yet are retained in the log (R9) to avoid gaps, but only up
 * to a limit, so that an unreachable destination cannot fill this disk.
 */

import { recordsIn } from '../engine/shards/entry-records.ts'
import { assert, must } from '../lib/assert.ts'
import { codedError, errorCode } from '../lib/coded-error.ts'
import { type Entry, entryChecksum } from '../protocol/entry.ts'
import { limits } from '../protocol/limits.ts'
import { META_GROUP } from '../protocol/shards.ts'
import { type ArchiveSummary, archiveSegmentName } from '../storage/backup/archive-format.ts'
import {
  type ArchiveSegment,
  endOfLog,
  listSegmentsOfLog,
  readSummary,
} from '../storage/backup/archive-segments.ts'
import { writeArchiveSegment } from '../storage/backup/archive-writer.ts'
import { type BackupTarget, pathIn } from '../storage/backup/types.ts'
import type { Callback } from '../storage/disk.ts'
import type { Log, LogGroup } from '../storage/wal/types.ts'
import type { OwnBackup } from './own-backups.ts'

/** A segment ends with the entry that brings it to this size. */
const SEGMENT_BYTES = 64 * 1024 * 1024
/** A smaller segment is rewritten with the entries after it, to avoid one object per minute. */
const SMALL_BYTES = 1024 * 1024

export interface ArchivableLog extends Pick<Log, 'bytesSince' | 'engineLevel'> {
  group(id: number): Pick<LogGroup, 'firstIndex' | 'lastIndex' | 'read'>
}

export interface LogArchiverOptions {
  readonly clusterId: string
  readonly group: number
  /** The cluster's number of shards. */
  readonly shards?: number
  readonly log: ArchivableLog
  /** The last applied entry: it and all before it are committed. It is 0 while no replica is reachable. */
  readonly appliedIndex: () => number
  /** Converts a log time to the wall-clock time of that moment. */
  readonly toWall: (logMs: number) => number
  readonly wallMs: () => number
}

/**
 * gap: unarchived entries are gone, and only a new backup helps. unknown: the next call checks again. behind: no
 * reachable replica of a shard has applied what is already archived.
 */
export type ArchiveOutcome = 'archived' | 'gap' | 'unknown' | 'behind'

export class LogArchiver {
  readonly #options: LogArchiverOptions
  /** The last archived entry; null if unknown. */
  #index: number | null = null
  /** The segment that ends at #index, if it is small. */
  #small: SmallSegment | null = null
  /** The destination may no longer hold what this node has put there. */
  #needsRecheck = false
  /** The archive has every write before this wall-clock time. In a shard, only restore points advance it. */
  untilMs = 0

  constructor(options: LogArchiverOptions) {
    this.#options = options
  }

  /** Call when the destination has changed or other nodes may have written to it. */
  forget(): void {
    this.#index = null
  }

  /** The last archived entry; 0 if unknown. */
  get index(): number {
    return this.#index ?? 0
  }

  /** The size of the log that is not archived yet. */
  get waitingBytes(): number {
    if (this.#lacks(1)) return 0
    const { log, group } = this.#options
    return log.bytesSince(group, Math.max((this.#index ?? 0) + 1, log.group(group).firstIndex()))
  }

  /**
   * The log may be compacted up to here; Infinity if the backlog is too large. The last archived entry is kept, because
   * the next segment starts with it and a new leader continues only after an entry that it has.
   */
  get freeIndex(): number {
    return this.waitingBytes > limits.backupLogBytes ? Number.POSITIVE_INFINITY : (this.#index ?? 1) - 1
  }

  /** Makes the next call check the archive for gaps, and fill them if the log still has the entries. */
  requestRecheck(): void {
    this.#needsRecheck = true
  }

  /**
   * Archives everything applied so far. `backups` are those at the destination and the one in progress, newest last.
   * Fails with OTHER_LOG if the destination has log from a divergent history. That may be its only copy, so nothing is
   * written next to it.
   */
  archive(
    target: BackupTarget,
    backups: readonly OwnBackup[],
    done: Callback<ArchiveOutcome>,
    until = this.goal(),
  ): void {
    if (this.#index !== null && !this.#needsRecheck) return this.#next(target, until, done)
    const newest = backups.at(-1)
    if (newest === undefined) return done(null, 'unknown')
    this.#ownSegments(target, (error, segments) => {
      if (error !== null) return done(error, 'unknown')
      if (segments === null || this.#lacks(1)) return done(null, 'behind')
      const ends = this.#endsAfter(segments, backups)
      if (ends.length === 0) return this.#gap(done)
      this.#follow(target, [...ends, { backup: newest, segment: null }], (failure) => {
        if (failure === null) this.#next(target, until, done)
        else done(failure, 'unknown')
      })
    })
  }

  goal(): ArchiveGoal {
    return { index: this.#options.appliedIndex(), wallMs: this.#options.wallMs() }
  }

  get #isShard(): boolean {
    return this.#shards > 0 && this.#options.group !== META_GROUP
  }

  get #shards(): number {
    return this.#options.shards ?? 0
  }

  /** The groups share the limit, because even an idle cluster appends restore points to each of their logs. */
  #isSmall(bytes: number): boolean {
    return bytes < SMALL_BYTES / (this.#shards + 1)
  }

  /** Which log this is at the destination. */
  get #identity(): { readonly clusterId: string; readonly group: number | undefined } {
    const { clusterId, group } = this.#options
    return { clusterId, group: this.#shards > 0 ? group : undefined }
  }

  /** A shard's leader may be unreachable, so only applied entries can be compared with the archive. */
  #isBehind(segments: readonly ArchiveSegment[]): boolean {
    return segments.some(({ last }) => this.#lacks(last))
  }

  /** This can become true during any call to the destination, because replicas fail or are deleted (M25). */
  #lacks(index: number): boolean {
    return this.#isShard && index > this.#options.appliedIndex()
  }

  /** Resumes at the first of `ends` that belongs to this cluster's history. */
  #follow(target: BackupTarget, ends: readonly ArchiveEnd[], done: Callback): void {
    const { backup, segment } = must(ends[0], 'end of the archive')
    if ((segment?.last ?? backup.index) === this.#index) return done(null)
    if (segment === null) {
      this.#resumeAt(backup.index, this.#options.toWall(backup.logMs), null)
      return done(null)
    }
    readSummary(target, segment, (error, summary) => {
      if (error !== null) return done(error)
      // Only the newest segment was compared, so this one may still be from another history.
      this.#isOurs(summary, (isOurs) => {
        const others = ends.filter((end) => end.segment !== segment)
        if (!isOurs) return this.#follow(target, others, done)
        const { name, first, last, size } = segment
        this.#resumeAt(
          last,
          summary.toMs,
          this.#isSmall(size) ? { name, first, fromMs: summary.fromMs } : null,
        )
        done(null)
      })
    })
  }

  #resumeAt(index: number, untilMs: number, small: SmallSegment | null): void {
    this.#index = index
    this.#small = small
    this.untilMs = untilMs
  }

  /** Fails if the newest segment is from another history. Gives null if that cannot be determined yet. */
  #ownSegments(target: BackupTarget, done: Callback<readonly ArchiveSegment[] | null>): void {
    listSegmentsOfLog(target, this.#identity, (error, segments) => {
      if (error !== null) return done(error, undefined)
      const newest = segments.toSorted((a, b) => a.last - b.last).at(-1)
      if (newest === undefined) return done(null, segments)
      if (this.#isBehind(segments)) return done(null, null)
      readSummary(target, newest, (failure, summary) => {
        if (failure !== null) return done(failure, [])
        if (this.#isBehind(segments)) return done(null, null)
        this.#isOurs(summary, (isOurs) => done(isOurs ? null : otherLog(target, newest), segments))
      })
    })
  }

  /**
   * The points at which archiving can resume, oldest backup first, so that no backup lacks entries that the log still
   * has. A segment can be continued only while the log has its last entry, with which the next segment starts.
   */
  #endsAfter(segments: readonly ArchiveSegment[], backups: readonly OwnBackup[]): ArchiveEnd[] {
    const { log, group } = this.#options
    const firstIndex = log.group(group).firstIndex()
    return backups
      .toSorted((a, b) => a.index - b.index)
      .map((backup) => ({ backup, segment: endOfLog(segments, backup.index) }))
      .filter(({ backup, segment }) => (segment?.last ?? backup.index + 1) >= firstIndex)
  }

  /** Writes segments up to `until`. Entries applied meanwhile wait for the next call, or this would never end. */
  #next(target: BackupTarget, until: ArchiveGoal, done: Callback<ArchiveOutcome>): void {
    const { log, group, clusterId, toWall } = this.#options
    const groupLog = log.group(group)
    const index = this.#index
    this.#needsRecheck = false
    // forget() was called meanwhile.
    if (index === null) return done(null, 'unknown')
    if (this.#lacks(Math.max(1, until.index))) return done(null, 'behind')
    if (index + 1 < groupLog.firstIndex()) return this.#gap(done)
    if (index >= until.index) {
      if (!this.#isShard) this.untilMs = until.wallMs
      return done(null, 'archived')
    }
    const last = this.#lastOfSegment(index + 1, until.index)
    // The log may have compacted the archived entries.
    const small = this.#small !== null && this.#small.first >= groupLog.firstIndex() ? this.#small : null
    // A segment starts with its predecessor's last entry, so that a reader can verify that they connect.
    const first = small?.first ?? Math.max(index, groupLog.firstIndex())
    let bytes = 0
    const range = { first, last, sinceMs: small?.fromMs ?? this.untilMs }
    const read: typeof groupLog.read = (low, high, maxBytes, then) =>
      groupLog.read(low, high, maxBytes, (error, entries) => {
        if (error !== null) return then(error, undefined)
        for (const { frame } of entries) bytes += frame.length
        then(null, entries)
      })
    const source = { ...this.#identity, engineLevel: log.engineLevel, read }
    const timeOf = this.#isShard ? restorePointMs : undefined
    writeArchiveSegment({ target, toWall, timeOf, ...source, ...range }, (error, summary) => {
      if (errorCode(error) === 'COMPACTED') {
        // The log was compacted according to what was archived before. The next call checks what is left.
        this.forget()
        return done(null, 'unknown')
      }
      if (error !== null) return done(error, 'unknown')
      if (this.#index === index) {
        const name = archiveSegmentName(clusterId, first, last, source.group)
        const { fromMs, toMs } = summary
        this.#resumeAt(last, toMs, this.#isSmall(bytes) ? { name, first, fromMs } : null)
      }
      if (small === null) return this.#next(target, until, done)
      target.remove(small.name, (failure) => {
        if (failure === null) this.#next(target, until, done)
        else done(failure, 'unknown')
      })
    })
  }

  #gap(done: Callback<ArchiveOutcome>): void {
    this.#index = null
    this.#needsRecheck = false
    done(null, 'gap')
  }

  #lastOfSegment(first: number, applied: number): number {
    const { log, group } = this.#options
    const total = log.bytesSince(group, first)
    let low = first
    let high = applied
    while (low < high) {
      const middle = Math.floor((low + high) / 2)
      if (total - log.bytesSince(group, middle + 1) >= SEGMENT_BYTES) high = middle
      else low = middle + 1
    }
    return low
  }

  /** A leader has every committed entry, so an entry that it lacks was never part of its history. */
  #isOurs({ last, lastTerm, lastChecksum }: ArchiveSummary, done: (isOurs: boolean) => void): void {
    const { log, group } = this.#options
    const groupLog = log.group(group)
    if (last < groupLog.firstIndex()) return done(true)
    if (last > groupLog.lastIndex()) return done(false)
    groupLog.read(last, last + 1, 1, (error, entries) => {
      // The log reports read errors itself.
      if (error !== null) return done(true)
      const [entry] = entries
      assert(entry !== undefined, () => `The log returned no entry ${last}`)
      done(entry.term === lastTerm && entryChecksum(entry) === lastChecksum)
    })
  }
}

/** The last entry to archive, and the wall-clock time at which it was chosen. */
export interface ArchiveGoal {
  readonly index: number
  readonly wallMs: number
}

interface SmallSegment {
  readonly name: string
  readonly first: number
  /** When its first entry was written. */
  readonly fromMs: number
}

/** How far the archive extends after a backup without a gap. */
interface ArchiveEnd {
  readonly backup: OwnBackup
  /** The last segment; null if none follows the backup. */
  readonly segment: ArchiveSegment | null
}

function restorePointMs(entry: Entry): number {
  return recordsIn(entry).at(-1)?.wallMs ?? 0
}

function otherLog(target: BackupTarget, segment: ArchiveSegment): Error {
  const what =
    `${pathIn(target, segment.name)} contains log entries that this cluster does not have. Either its machines were ` +
    'rolled back to an earlier state, or a copy of the cluster uses the same destination. This may be the only ' +
    'copy of those entries. Set another backup destination soon: log archiving will then resume, and new backups ' +
    'will no longer replace the old ones here'
  return codedError('OTHER_LOG', what)
}
