/**
 * Backup verification: reads every byte of the descriptors, the SSTables that they need, and the log archive. All
 * damage is reported with the backups that it affects. Backups may be taken and deleted concurrently.
 */
import { errorCode } from '../../lib/coded-error.ts'
import type { OnDamage } from '../damage.ts'
import type { Callback } from '../disk.ts'
import { CorruptError } from '../lsm/errors.ts'
import { totalSize } from '../lsm/manifest.ts'
import { type CallbackStep, eachInSeries, steps } from '../steps.ts'
import { type ArchiveSegment, listArchiveSegments } from './archive-segments.ts'
import { verifyArchiveSegment } from './archive-verify.ts'
import { checkedListing } from './checked-listing.ts'
import { backupName, compareIds, idOfBackup, isLogTail, sstableObjectName } from './names.ts'
import { readBackupFile } from './read-backup.ts'
import { type BackupPart, type BackupTarget, pathIn } from './types.ts'
import { isDamage, verifyStoredSSTable } from './verify-sstable.ts'

/** Further damage is only counted, because a failed disk has thousands of damaged locations. */
const DAMAGES_MAX = 10_000

export interface BackupDamage {
  /** The full path at the destination. */
  readonly file: string
  readonly offset: number
  readonly what: string
  /** The ids of the backups that this makes unrestorable; none for damage in the log archive. */
  readonly backups: readonly string[]
}

export interface BackupVerification {
  /** The ids of the backups that were read, oldest first. */
  readonly backups: readonly string[]
  readonly tables: number
  /** Absent if no backup has shards. */
  readonly logTails?: number
  readonly logPieces: number
  /** The total bytes read. */
  readonly bytes: number
  readonly damages: readonly BackupDamage[]
  /** The number of damaged locations beyond those listed. */
  readonly more: number
}

export interface VerifyBackupsOptions {
  readonly target: BackupTarget
  /** The backup to verify, or null for all backups and the log archive. */
  readonly id: string | null
  /** Reports the bytes read so far and the total. */
  readonly onProgress?: (read: number, total: number) => void
}

/** `done` gets an error if the destination cannot be read, or ENOENT if it has no backup with that id. */
export function verifyBackups(options: VerifyBackupsOptions, done: Callback<BackupVerification>): void {
  new Verification(options, done).run()
}

/** An SSTable and the backups that need it. */
interface NeededSSTable {
  readonly table: BackupPart
  readonly backups: string[]
}

class Verification {
  readonly #options: VerifyBackupsOptions
  readonly #done: Callback<BackupVerification>
  readonly #ids: string[] = []
  readonly #tables = new Map<string, NeededSSTable>()
  #segments: readonly ArchiveSegment[] = []
  #damages: BackupDamage[] = []
  #more = 0
  #bytes = 0
  #totalBytes = 0

  constructor(options: VerifyBackupsOptions, done: Callback<BackupVerification>) {
    this.#options = options
    this.#done = done
  }

  run(): void {
    const all: CallbackStep[] = [
      (next) => this.#readBackups(next),
      (next) => this.#listSegments(next),
      (next) => this.#checkTables(next),
      (next) => this.#checkSegments(next),
      (next) => this.#forgetRemoved(next),
    ]
    steps(all, (error) => {
      const logTails = [...this.#tables.keys()].filter(isLogTail).length
      const result = {
        backups: this.#ids,
        tables: this.#tables.size - logTails,
        ...(logTails === 0 ? {} : { logTails }),
        logPieces: this.#segments.length,
        bytes: this.#bytes,
        damages: this.#damages,
        more: this.#more,
      }
      this.#done(error, result)
    })
  }

  #readBackups(done: Callback): void {
    const { target, id } = this.#options
    if (id !== null) return this.#readBackup(id, done)
    checkedListing(target, '', [], (error, objects) => {
      if (error !== null) return done(error)
      const ids = objects.flatMap(({ name }) => idOfBackup(name) ?? []).toSorted(compareIds)
      const read = (each: string, next: Callback): void =>
        this.#readBackup(each, (failure) => next(errorCode(failure) === 'ENOENT' ? null : failure))
      eachInSeries(ids, read, done)
    })
  }

  #readBackup(id: string, done: Callback): void {
    const { target } = this.#options
    const name = backupName(id)
    readBackupFile(target, name, (error, contents) => {
      if (error !== null && (errorCode(error) === 'ENOENT' || !isDamage(error))) return done(error)
      this.#ids.push(id)
      if (error !== null) {
        const [offset, what] = error instanceof CorruptError ? [error.offset, error.what] : [0, error.message]
        this.#report({ file: pathIn(target, name), offset, what, backups: [id] })
        return done(null)
      }
      for (const table of contents.tables) {
        const object = sstableObjectName(table)
        const needed = this.#tables.get(object)
        if (needed !== undefined) needed.backups.push(id)
        else {
          this.#tables.set(object, { table, backups: [id] })
          this.#totalBytes += table.size
        }
      }
      done(null)
    })
  }

  #listSegments(done: Callback): void {
    if (this.#options.id !== null) return done(null)
    listArchiveSegments(this.#options.target, null, (error, segments) => {
      if (error !== null) return done(error)
      this.#segments = segments
      this.#totalBytes += totalSize(segments)
      done(null)
    })
  }

  #checkTables(done: Callback): void {
    const { target } = this.#options
    const check = ([name, { table, backups }]: [string, NeededSSTable], next: Callback): void => {
      const onDamage: OnDamage = (file, offset, what) => this.#report({ file, offset, what, backups })
      const { size, crc } = table
      const onRead = (bytes: number): void => this.#read(bytes)
      verifyStoredSSTable(target, { name, path: pathIn(target, name), size, crc, onRead }, onDamage, next)
    }
    eachInSeries([...this.#tables], check, done)
  }

  #checkSegments(done: Callback): void {
    const { target } = this.#options
    const onDamage: OnDamage = (file, offset, what) => this.#report({ file, offset, what, backups: [] })
    const check = (segment: ArchiveSegment, next: Callback): void =>
      verifyArchiveSegment(target, segment, onDamage, (error) => {
        this.#read(segment.size)
        next(errorCode(error) === 'ENOENT' ? null : error)
      })
    eachInSeries(this.#segments, check, done)
  }

  /** A backup that was removed while it was read is not damaged. */
  #forgetRemoved(done: Callback): void {
    if (this.#damages.every(({ backups }) => backups.length === 0)) return done(null)
    checkedListing(this.#options.target, '', this.#ids.map(backupName), (error, objects) => {
      if (error !== null) return done(error)
      const present = new Set(objects.map(({ name }) => idOfBackup(name)))
      this.#damages = this.#damages.flatMap((damage) => {
        const backups = damage.backups.filter((id) => present.has(id))
        return backups.length > 0 || damage.backups.length === 0 ? [{ ...damage, backups }] : []
      })
      done(null)
    })
  }

  #report(damage: BackupDamage): void {
    if (this.#damages.length < DAMAGES_MAX) this.#damages.push(damage)
    else this.#more++
  }

  #read(bytes: number): void {
    this.#bytes += bytes
    this.#options.onProgress?.(this.#bytes, this.#totalBytes)
  }
}
