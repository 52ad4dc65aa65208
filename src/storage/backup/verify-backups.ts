/**
 * Reads every byte of the backups in a place: their files, each table that one of them needs, and the archived log.
 * All damage is told, with the backups that it concerns. Others may take and remove backups meanwhile.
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

/** More are only counted: a dead disk has thousands. */
const DAMAGES_MAX = 10_000

export interface Damage {
  /** Whole path in the place. */
  readonly file: string
  readonly offset: number
  readonly what: string
  /** Ids of the backups that cannot be restored with it; none for archived log. */
  readonly backups: readonly string[]
}

export interface Verified {
  /** Ids of those that were read, the newest last. */
  readonly backups: readonly string[]
  readonly tables: number
  readonly logPieces: number
  /** All that were read. */
  readonly bytes: number
  readonly damages: readonly Damage[]
  /** Damaged places beyond those. */
  readonly more: number
}

export interface VerifyOptions {
  readonly target: BackupTarget
  /** One backup; null: all, and the archived log. */
  readonly id: string | null
  /** Bytes that were read, and that will be. */
  readonly onProgress?: (read: number, total: number) => void
}

/** `done` gets an error when the place itself cannot be read; ENOENT: it has no backup of that id. */
export function verifyBackups(options: VerifyOptions, done: Callback<Verified>): void {
  new Verification(options, done).run()
}

/** A table, and who needs it. */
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
