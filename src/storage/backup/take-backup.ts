/**
 * Incremental backup: writes an in-progress marker that lists the needed SSTables, then the SSTables that the
 * destination lacks, and finally the descriptor that completes the backup. Others may write and clean up concurrently.
 * An interrupted run leaves SSTables that the next one reuses.
 *
 * Cleanup (retention.ts) writes its own marker before it reads which SSTables are needed. So either it sees this
 * backup's marker, or this backup sees the cleanup marker and waits for it before the final check of the SSTables.
 */

import type { Clock } from '../../lib/clock.ts'
import { crc32 } from '../../lib/crc32.ts'
import type { Callback } from '../disk.ts'
import { CorruptError } from '../lsm/errors.ts'
import { totalSize } from '../lsm/manifest.ts'
import { eachInSeries } from '../steps.ts'
import { encodeBackup } from './backup-file.ts'
import { DestinationError } from './destination-error.ts'
import { checkKey } from './list-backups.ts'
import {
  backupId,
  backupName,
  inProgressName,
  isCleanupMarker,
  SSTABLES_PREFIX,
  sstableObjectName,
} from './names.ts'
import { READ_BYTES } from './read-backup.ts'
import { backupParts } from './sharded-manifest.ts'
import type { BackupPart, BackupSource, BackupTarget } from './types.ts'
import { writeObject } from './write-object.ts'

/** How long, in wall-clock time, cleanup spares the files of a backup in progress. */
export const IN_PROGRESS_TTL_MS = 24 * 60 * 60 * 1000
/** Cleanup renews its marker within this time, so an older one belongs to a dead process. */
export const CLEANUP_TTL_MS = 30_000
const POLL_MS = 500
/** How many times files that disappear during a backup are written again. */
const ROUNDS_MAX = 10

export interface TakeBackupOptions {
  /** The caller keeps ownership and releases it. */
  readonly source: BackupSource
  readonly target: BackupTarget
  readonly clock: Clock
  /** The names of damaged SSTables at the destination. They are rewritten if this backup needs them. */
  readonly damaged?: ReadonlySet<string>
  /** Reports the bytes copied and the total to copy, which counts only SSTables that the destination lacks. */
  readonly onProgress?: (copied: number, total: number) => void
}

export interface TakenBackup {
  readonly id: string
  readonly tables: number
  /** The total size of its SSTables. */
  readonly bytes: number
  readonly copiedTables: number
  readonly copiedBytes: number
}

export function takeBackup(options: TakeBackupOptions, done: Callback<TakenBackup>): void {
  const taking = new BackupRun(options, done)
  checkKey(options.target, (error) => (error === null ? taking.begin() : done(error, undefined)))
}

class BackupRun {
  readonly #options: TakeBackupOptions
  readonly #done: Callback<TakenBackup>
  readonly #file: Buffer
  readonly #tables: readonly BackupPart[]
  /** This run's in-progress markers, oldest first. */
  readonly #ownMarkers: string[] = []
  #id = ''
  #begunMs = 0
  #begins = 0
  /** The damaged SSTables that have not been rewritten yet. */
  readonly #damaged: Set<string>
  /** When each cleanup marker was first seen. */
  readonly #cleanupMarkers = new Map<string, number>()
  /** The backup's descriptor has been written. */
  #isWritten = false
  #rounds = 0
  #copiedTables = 0
  #copiedBytes = 0
  #totalBytes = 0

  constructor(options: TakeBackupOptions, done: Callback<TakenBackup>) {
    const { head, manifest } = options.source
    this.#damaged = new Set(options.damaged)
    this.#options = options
    this.#done = done
    this.#tables = backupParts(options.source)
    this.#file = encodeBackup(head, manifest, this.#tables)
  }

  begin(): void {
    if (++this.#begins > ROUNDS_MAX) return this.#lost(inProgressName(this.#id))
    this.#announce((error) => (error === null ? this.#check() : this.#fail(error)))
  }

  /** Writes an in-progress marker, which makes cleanup spare this backup's files. */
  #announce(done: Callback): void {
    const { source, target, clock } = this.#options
    this.#begunMs = clock.monotonicMs()
    this.#id = backupId(clock.wallMs(), source)
    const name = inProgressName(this.#id)
    this.#ownMarkers.push(name)
    writeObject(target, name, this.#file, done)
  }

  /** False once the marker is old enough that others may soon consider it expired. */
  get #isMarkerFresh(): boolean {
    return this.#options.clock.monotonicMs() - this.#begunMs < IN_PROGRESS_TTL_MS / 2
  }

  /** Lists markers before SSTables: an SSTable that exists after no cleanup marker was seen will not be deleted. */
  #check(): void {
    const { target } = this.#options
    target.list('', (error, objects) => {
      if (error !== null) return this.#fail(error)
      const names = objects.map(({ name }) => name)
      const markers = names.filter(isCleanupMarker)
      const isBegun = this.#isMarkerFresh && names.includes(inProgressName(this.#id))
      target.list(SSTABLES_PREFIX, (failure, tables) => {
        if (failure !== null) return this.#fail(failure)
        const sizes = new Map(tables.map(({ name, size }) => [name, size]))
        const isMissing = (table: BackupPart): boolean => {
          const name = sstableObjectName(table)
          return sizes.get(name) !== table.size || this.#damaged.has(name)
        }
        const missing = this.#tables.filter(isMissing)
        if (missing.length > 0) this.#copy(missing)
        else if (this.#isWritten) this.#end()
        else if (markers.length > 0) this.#wait(markers)
        else if (isBegun) this.#finish()
        else this.begin()
      })
    })
  }

  #copy(missing: readonly BackupPart[]): void {
    if (++this.#rounds > ROUNDS_MAX) return this.#lost(sstableObjectName(missing[0] as BackupPart))
    this.#totalBytes = this.#copiedBytes + totalSize(missing)
    this.#reportProgress()
    const copyTable = (table: BackupPart, next: Callback): void => this.#copyTable(table, next)
    // Copying may take days, and the first SSTables must stay until the last one is copied.
    const copy = (table: BackupPart, next: Callback): void => {
      if (this.#isMarkerFresh || this.#isWritten) return copyTable(table, next)
      this.#announce((error) => (error === null ? copyTable(table, next) : next(error)))
    }
    eachInSeries(missing, copy, (error) => {
      if (error === null) return this.#check()
      if (!this.#isWritten) return this.#fail(error)
      // The backup is invalid without its SSTables.
      this.#options.target.remove(backupName(this.#id), () => this.#fail(error))
    })
  }

  #copyTable(table: BackupPart, done: Callback): void {
    const { source, target } = this.#options
    target.write(sstableObjectName(table), (error, writer) => {
      if (error !== null) return done(error)
      const fail = (failure: Error): void => writer.abort(() => done(failure))
      let at = 0
      let sum = 0
      const more = (): void => {
        if (at === table.size) return finish()
        source.read(table.name, at, Math.min(READ_BYTES, table.size - at), (readError, bytes) => {
          if (readError !== null) return fail(readError)
          if (bytes.length === 0) return fail(new CorruptError(table.name, at, 'the SSTable is truncated'))
          writer.append(bytes, (failure) => {
            if (failure !== null) return fail(failure)
            at += bytes.length
            sum = crc32(bytes, sum)
            this.#copiedBytes += bytes.length
            this.#reportProgress()
            more()
          })
        })
      }
      const finish = (): void => {
        if (sum !== table.crc) return fail(new CorruptError(table.name, 0, 'SSTable checksum mismatch'))
        this.#copiedTables++
        this.#damaged.delete(sstableObjectName(table))
        writer.commit(done)
      }
      more()
    })
  }

  /** Waits for the cleanups that may not have seen this backup's marker. */
  #wait(markers: readonly string[]): void {
    const { target, clock } = this.#options
    const nowMs = clock.monotonicMs()
    for (const marker of markers)
      if (!this.#cleanupMarkers.has(marker)) this.#cleanupMarkers.set(marker, nowMs)
    const dead = markers.filter(
      (marker) => nowMs - (this.#cleanupMarkers.get(marker) ?? nowMs) > CLEANUP_TTL_MS,
    )
    const remove = (marker: string, next: Callback): void => target.remove(marker, next)
    eachInSeries(dead, remove, (error) => {
      if (error === null) clock.setTimer(POLL_MS, () => this.#check())
      else this.#fail(error)
    })
  }

  /**
   * Writes the descriptor and checks once more, because a cleanup may have stalled past its marker's expiry just before
   * it deleted an SSTable.
   */
  #finish(): void {
    writeObject(this.#options.target, backupName(this.#id), this.#file, (error) => {
      if (error !== null) return this.#fail(error)
      this.#isWritten = true
      this.#check()
    })
  }

  #end(): void {
    const taken = {
      id: this.#id,
      tables: this.#tables.length,
      bytes: totalSize(this.#tables),
      copiedTables: this.#copiedTables,
      copiedBytes: this.#copiedBytes,
    }
    // If removing the markers fails, a later cleanup removes them.
    this.#removeMarkers(() => this.#done(null, taken))
  }

  #lost(name: string): void {
    const { location } = this.#options.target
    this.#fail(
      new DestinationError('LOST', `${name} was removed from ${location} while the backup was being written`),
    )
  }

  #fail(error: Error): void {
    this.#removeMarkers(() => this.#done(error, undefined))
  }

  #removeMarkers(done: () => void): void {
    const { target } = this.#options
    eachInSeries(this.#ownMarkers, (name, next) => target.remove(name, () => next(null)), done)
  }

  #reportProgress(): void {
    this.#options.onProgress?.(this.#copiedBytes, this.#totalBytes)
  }
}
