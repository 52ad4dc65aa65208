/**
 * Backup verification: reads every byte of the descriptors, the SSTables that they need, and the log archive. All
 * damage is reported with the backups that it affects. Backups may be taken and deleted concurrently.
 */
import { errorCode } from '../../lib/coded-error.ts'
import type { OnDamage } from '../damage.ts'
import type { Callback } from '../disk.ts'
import { inTurn, type Step, steps } from '../steps.ts'
import { CorruptError } from '../store/errors.ts'
import { totalSize } from '../store/manifest.ts'
import type { TableInfo } from '../store/table-format.ts'
import { checkStoredTable, isDamage } from './check-table.ts'
import { checkedListing } from './checked-listing.ts'
import { type LogPiece, logPieces } from './log-pieces.ts'
import { verifyPiece } from './log-verify.ts'
import { backupName, compareIds, idOfBackup, tableObject } from './names.ts'
import { readBackupFile } from './read-backup.ts'
import { type BackupTarget, pathIn } from './types.ts'

/** Further damage is only counted, because a failed disk has thousands of damaged locations. */
const DAMAGES_MAX = 10_000

export interface Damage {
  /** The full path at the destination. */
  readonly file: string
  readonly offset: number
  readonly what: string
  /** The ids of the backups that this makes unrestorable; none for damage in the log archive. */
  readonly backups: readonly string[]
}

export interface Verified {
  /** The ids of the backups that were read, oldest first. */
  readonly backups: readonly string[]
  readonly tables: number
  readonly logPieces: number
  /** The total bytes read. */
  readonly bytes: number
  readonly damages: readonly Damage[]
  /** The number of damaged locations beyond those listed. */
  readonly more: number
}

export interface VerifyOptions {
  readonly target: BackupTarget
  /** The backup to verify, or null for all backups and the log archive. */
  readonly id: string | null
  /** Reports the bytes read so far and the total. */
  readonly onProgress?: (read: number, total: number) => void
}

/** `done` gets an error if the destination cannot be read, or ENOENT if it has no backup with that id. */
export function verifyBackups(options: VerifyOptions, done: Callback<Verified>): void {
  new Verification(options, done).run()
}

/** An SSTable and the backups that need it. */
interface Wanted {
  readonly table: TableInfo
  readonly backups: string[]
}

class Verification {
  readonly #options: VerifyOptions
  readonly #done: Callback<Verified>
  readonly #ids: string[] = []
  readonly #tables = new Map<string, Wanted>()
  #pieces: readonly LogPiece[] = []
  #damages: Damage[] = []
  #more = 0
  #bytes = 0
  #totalBytes = 0

  constructor(options: VerifyOptions, done: Callback<Verified>) {
    this.#options = options
    this.#done = done
  }

  run(): void {
    const all: Step[] = [
      (next) => this.#readBackups(next),
      (next) => this.#findPieces(next),
      (next) => this.#checkTables(next),
      (next) => this.#checkPieces(next),
      (next) => this.#forgetRemoved(next),
    ]
    steps(all, (error) => {
      const result = {
        backups: this.#ids,
        tables: this.#tables.size,
        logPieces: this.#pieces.length,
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
      inTurn(ids, read, done)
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
        this.#tell({ file: pathIn(target, name), offset, what, backups: [id] })
        return done(null)
      }
      for (const table of contents.tables) {
        const object = tableObject(table)
        const wanted = this.#tables.get(object)
        if (wanted !== undefined) wanted.backups.push(id)
        else {
          this.#tables.set(object, { table, backups: [id] })
          this.#totalBytes += table.size
        }
      }
      done(null)
    })
  }

  #findPieces(done: Callback): void {
    if (this.#options.id !== null) return done(null)
    logPieces(this.#options.target, null, (error, pieces) => {
      this.#pieces = pieces
      this.#totalBytes += totalSize(pieces)
      done(error)
    })
  }

  #checkTables(done: Callback): void {
    const { target } = this.#options
    const check = ([name, { table, backups }]: [string, Wanted], next: Callback): void => {
      const onDamage: OnDamage = (file, offset, what) => this.#tell({ file, offset, what, backups })
      const { size, crc } = table
      const onRead = (bytes: number): void => this.#read(bytes)
      checkStoredTable(target, { name, path: pathIn(target, name), size, crc, onRead }, onDamage, next)
    }
    inTurn([...this.#tables], check, done)
  }

  #checkPieces(done: Callback): void {
    const { target } = this.#options
    const onDamage: OnDamage = (file, offset, what) => this.#tell({ file, offset, what, backups: [] })
    const check = (piece: LogPiece, next: Callback): void =>
      verifyPiece(target, piece, onDamage, (error) => {
        this.#read(piece.size)
        next(errorCode(error) === 'ENOENT' ? null : error)
      })
    inTurn(this.#pieces, check, done)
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

  #tell(damage: Damage): void {
    if (this.#damages.length < DAMAGES_MAX) this.#damages.push(damage)
    else this.#more++
  }

  #read(bytes: number): void {
    this.#bytes += bytes
    this.#options.onProgress?.(this.#bytes, this.#totalBytes)
  }
}
