/**
 * Incremental backup: writes an in-progress marker that lists the needed SSTables, then the SSTables that the
 * destination lacks, and finally the descriptor that completes the backup. Others may write and clean up concurrently.
 * An interrupted run leaves SSTables that the next one reuses.
 *
 * Cleanup (remove-old.ts) writes its own marker before it reads which SSTables are needed. So either it sees this
 * backup's marker, or this backup sees the cleanup marker and waits for it before the final check of the SSTables.
 */
import type { Clock } from '../../lib/clock.ts'
import { crc32 } from '../../lib/crc32.ts'
import type { Callback } from '../disk.ts'
import { inTurn } from '../steps.ts'
import { CorruptError } from '../store/errors.ts'
import { decodeManifest, manifestTables, totalSize } from '../store/manifest.ts'
import type { TableInfo } from '../store/table-format.ts'
import { encodeBackup } from './backup-file.ts'
import { checkKey } from './list-backups.ts'
import { backupId, backupName, begunName, isCleaningMark, TABLES, tableObject } from './names.ts'
import { PlaceError } from './place-error.ts'
import { READ_BYTES } from './read-backup.ts'
import type { BackupSource, BackupTarget } from './types.ts'
import { writeObject } from './write-object.ts'

/** How long, in wall-clock time, cleanup spares the files of a backup in progress. */
export const BEGUN_MS = 24 * 60 * 60 * 1000
/** Cleanup renews its marker within this time, so an older one belongs to a dead process. */
export const CLEANING_MS = 30_000
const LOOK_AGAIN_MS = 500
/** How many times files that disappear during a backup are written again. */
const ROUNDS_MAX = 10

export interface TakeOptions {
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

export function takeBackup(options: TakeOptions, done: Callback<TakenBackup>): void {
  const taking = new Taking(options, done)
  checkKey(options.target, (error) => (error === null ? taking.begin() : done(error, undefined as never)))
}

class Taking {
  readonly #options: TakeOptions
  readonly #done: Callback<TakenBackup>
  readonly #file: Buffer
  readonly #tables: readonly TableInfo[]
  /** This run's in-progress markers, oldest first. */
  readonly #begun: string[] = []
  #id = ''
  #begunMs = 0
  #begins = 0
  /** The damaged SSTables that have not been rewritten yet. */
  readonly #damaged: Set<string>
  /** When each cleanup marker was first seen. */
  readonly #marks = new Map<string, number>()
  /** The backup's descriptor has been written. */
  #isWritten = false
  #rounds = 0
  #copiedTables = 0
  #copiedBytes = 0
  #totalBytes = 0

  constructor(options: TakeOptions, done: Callback<TakenBackup>) {
    const { head, manifest } = options.source
    this.#damaged = new Set(options.damaged)
    this.#options = options
    this.#done = done
    this.#tables = manifestTables(decodeManifest(manifest))
    this.#file = encodeBackup(head, manifest, this.#tables)
  }

  begin(): void {
    if (++this.#begins > ROUNDS_MAX) return this.#lost(begunName(this.#id))
    this.#announce((error) => (error === null ? this.#look() : this.#fail(error)))
  }

  /** Writes an in-progress marker, which makes cleanup spare this backup's files. */
  #announce(done: Callback): void {
    const { source, target, clock } = this.#options
    this.#begunMs = clock.monotonicMs()
    this.#id = backupId(clock.wallMs(), source)
    const name = begunName(this.#id)
    this.#begun.push(name)
    writeObject(target, name, this.#file, done)
  }

  /** False once the marker is old enough that others may soon consider it expired. */
  get #isYoung(): boolean {
    return this.#options.clock.monotonicMs() - this.#begunMs < BEGUN_MS / 2
  }

  /** Lists markers before SSTables: an SSTable that exists after no cleanup marker was seen will not be deleted. */
  #look(): void {
    const { target } = this.#options
    target.list('', (error, objects) => {
      if (error !== null) return this.#fail(error)
      const names = objects.map(({ name }) => name)
      const marks = names.filter(isCleaningMark)
      const isBegun = this.#isYoung && names.includes(begunName(this.#id))
      target.list(TABLES, (failure, tables) => {
        if (failure !== null) return this.#fail(failure)
        const sizes = new Map(tables.map(({ name, size }) => [name, size]))
        const isMissing = (table: TableInfo): boolean => {
          const name = tableObject(table)
          return sizes.get(name) !== table.size || this.#damaged.has(name)
        }
        const missing = this.#tables.filter(isMissing)
        if (missing.length > 0) this.#copy(missing)
        else if (this.#isWritten) this.#end()
        else if (marks.length > 0) this.#wait(marks)
        else if (isBegun) this.#finish()
        else this.begin()
      })
    })
  }

  #copy(missing: readonly TableInfo[]): void {
    if (++this.#rounds > ROUNDS_MAX) return this.#lost(tableObject(missing[0] as TableInfo))
    this.#totalBytes = this.#copiedBytes + totalSize(missing)
    this.#tell()
    const copyTable = (table: TableInfo, next: Callback): void => this.#copyTable(table, next)
    // Copying may take days, and the first SSTables must stay until the last one is copied.
    const copy = (table: TableInfo, next: Callback): void => {
      if (this.#isYoung || this.#isWritten) return copyTable(table, next)
      this.#announce((error) => (error === null ? copyTable(table, next) : next(error)))
    }
    inTurn(missing, copy, (error) => {
      if (error === null) return this.#look()
      if (!this.#isWritten) return this.#fail(error)
      // The backup is invalid without its SSTables.
      this.#options.target.remove(backupName(this.#id), () => this.#fail(error))
    })
  }

  #copyTable(table: TableInfo, done: Callback): void {
    const { source, target } = this.#options
    target.write(tableObject(table), (error, writer) => {
      if (error !== null) return done(error)
      const fail = (failure: Error): void => writer.abort(() => done(failure))
      let at = 0
      let sum = 0
      const more = (): void => {
        if (at === table.size) return finish()
        source.read(table.name, at, Math.min(READ_BYTES, table.size - at), (readError, bytes) => {
          if (readError !== null) return fail(readError)
          if (bytes.length === 0) return fail(new CorruptError(table.name, at, 'the table is cut short'))
          writer.append(bytes, (failure) => {
            if (failure !== null) return fail(failure)
            at += bytes.length
            sum = crc32(bytes, sum)
            this.#copiedBytes += bytes.length
            this.#tell()
            more()
          })
        })
      }
      const finish = (): void => {
        if (sum !== table.crc) return fail(new CorruptError(table.name, 0, 'the table has another checksum'))
        this.#copiedTables++
        this.#damaged.delete(tableObject(table))
        writer.commit(done)
      }
      more()
    })
  }

  /** Waits for the cleanups that may not have seen this backup's marker. */
  #wait(marks: readonly string[]): void {
    const { target, clock } = this.#options
    const nowMs = clock.monotonicMs()
    for (const mark of marks) if (!this.#marks.has(mark)) this.#marks.set(mark, nowMs)
    const dead = marks.filter((mark) => nowMs - (this.#marks.get(mark) ?? nowMs) > CLEANING_MS)
    const remove = (mark: string, next: Callback): void => target.remove(mark, next)
    inTurn(dead, remove, (error) => {
      if (error === null) clock.setTimer(LOOK_AGAIN_MS, () => this.#look())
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
      this.#look()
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
    this.#forget(() => this.#done(null, taken))
  }

  #lost(name: string): void {
    const { place } = this.#options.target
    this.#fail(new PlaceError('LOST', `Somebody removes files from ${place} while they are written: ${name}`))
  }

  #fail(error: Error): void {
    this.#forget(() => this.#done(error, undefined as never))
  }

  #forget(done: () => void): void {
    const { target } = this.#options
    inTurn(this.#begun, (name, next) => target.remove(name, () => next(null)), done)
  }

  #tell(): void {
    this.#options.onProgress?.(this.#copiedBytes, this.#totalBytes)
  }
}
