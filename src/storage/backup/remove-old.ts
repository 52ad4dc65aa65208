/**
 * Backup retention: deletes a cluster's oldest backups, and then the files that no complete or in-progress backup
 * needs. Descriptors are deleted before their SSTables, so a backup never exists without its data.
 *
 * A cleanup marker announces that SSTables are being deleted, and a concurrent backup waits for it (take-backup.ts).
 * The backups in progress are read again after the marker is written, so none relies on an SSTable that is deleted. A
 * marker is valid for a limited time and is replaced before it expires.
 *
 * Log and SSTables are deleted because no listed backup needs them, so an incomplete listing would destroy data. Each
 * listing must therefore contain the newest backup, this run's own marker, and everything that earlier listings showed.
 */
import { assert } from '../../lib/assert.ts'
import type { Clock } from '../../lib/clock.ts'
import { errorCode } from '../../lib/coded-error.ts'
import type { Random } from '../../lib/random.ts'
import type { Callback } from '../disk.ts'
import { inTurn, type Step, steps } from '../steps.ts'
import type { TableInfo } from '../store/table-format.ts'
import { checkedListing } from './checked-listing.ts'
import { checkKey } from './list-backups.ts'
import { logPieces } from './log-pieces.ts'
import {
  backupName,
  cleaningName,
  clusterDigits,
  compareIds,
  idOfBackup,
  idOfBegun,
  isTableObject,
  parseBackupId,
  TABLES,
  tableObject,
} from './names.ts'
import { readBackupFile } from './read-backup.ts'
import { BEGUN_MS, CLEANING_MS } from './take-backup.ts'
import type { BackupTarget } from './types.ts'
import { writeObject } from './write-object.ts'

const MARK = Buffer.from('Tables are being removed.\n')

export interface RemoveOptions {
  readonly target: BackupTarget
  readonly clock: Clock
  readonly random: Random
  readonly clusterId: string
  /** How many of this cluster's newest backups to keep. With 0, its log archive is deleted too. */
  readonly keep: number
  /**
   * The id of the newest backup, or null if unknown. Later ids come from a wrong clock; they are kept and not counted.
   */
  readonly newest?: string | null
  /** SSTables to keep although no backup needs them. */
  readonly spare?: readonly TableInfo[]
}

export interface Removed {
  /** The ids of the deleted backups. */
  readonly backups: readonly string[]
  readonly tables: number
  readonly logPieces: number
  /** A backup whose descriptor could not be read, because of which all SSTables were kept. */
  readonly unreadable: { readonly name: string; readonly error: Error } | null
}

/** After an error, everything that remains is intact, and the next call continues the work. */
export function removeOld(options: RemoveOptions, done: Callback<Removed>): void {
  assert(options.keep >= 0, () => `Cannot keep ${options.keep} backups`)
  new Removal(options, done).run()
}

class Removal {
  readonly #options: RemoveOptions
  readonly #done: Callback<Removed>
  readonly #backups: string[] = []
  #tables = 0
  #logPieces = 0
  #unreadable: Removed['unreadable'] = null
  /** Objects that the next listing must contain, unless they have been deleted. */
  #known: Set<string>
  /** Objects that were listed but not found when they were read. */
  readonly #notFound = new Set<string>()
  /** The descriptors that were read, and the SSTables that they need. */
  readonly #read = new Set<string>()
  readonly #needed: Set<string>
  /** The current cleanup marker, or ''. */
  #mark = ''
  /** When the write of the marker began. */
  #markMs = 0
  /** Others may have considered the marker expired, so the remaining deletions are left to the next call. */
  #isLate = false

  constructor(options: RemoveOptions, done: Callback<Removed>) {
    this.#options = options
    this.#done = done
    this.#needed = new Set(options.spare?.map(tableObject))
    const { newest = null } = options
    this.#known = new Set(newest === null ? [] : [backupName(newest)])
  }

  run(): void {
    const { target, clock } = this.#options
    const all: Step[] = [
      (next) => checkKey(target, next),
      (next) => this.#removeBackups(next),
      (next) => this.#removeLog(next),
      (next) => this.#removeTables(next),
      (next) => target.removeUnfinished(clock.wallMs() - BEGUN_MS, next),
    ]
    steps(all, (error) => {
      const result = {
        backups: this.#backups,
        tables: this.#tables,
        logPieces: this.#logPieces,
        unreadable: this.#unreadable,
      }
      this.#done(error, result)
    })
  }

  /** Uses only the names, because a damaged backup must expire too. */
  #removeBackups(done: Callback): void {
    const { target, clock, clusterId, keep, newest = null } = this.#options
    this.#list((error, names) => {
      if (error !== null) return done(error)
      const own = names
        .flatMap((name) => idOfBackup(name) ?? [])
        .filter((id) => parseBackupId(id)?.cluster === clusterDigits(clusterId))
        .filter((id) => newest === null || compareIds(id, newest) <= 0)
        .toSorted(compareIds)
      const removeBackup = (id: string, next: Callback): void =>
        target.remove(backupName(id), (failure) => {
          if (failure === null) this.#backups.push(id)
          this.#known.delete(backupName(id))
          next(failure)
        })
      // The marker has expired, so its writer is dead.
      const isDead = (name: string): boolean =>
        (parseBackupId(idOfBegun(name) ?? '')?.timeMs ?? Infinity) < clock.wallMs() - BEGUN_MS
      inTurn(own.slice(0, Math.max(0, own.length - keep)), removeBackup, (failure) => {
        if (failure !== null) return done(failure)
        inTurn(names.filter(isDead), (name, next) => target.remove(name, next), done)
      })
    })
  }

  /** Only the archived log after the oldest backup is useful. */
  #removeLog(done: Callback): void {
    const { target, clusterId, keep } = this.#options
    this.#list((error, names) => {
      if (error !== null) return done(error)
      const indexes = names
        .map((name) => parseBackupId(idOfBackup(name) ?? idOfBegun(name) ?? ''))
        .filter((parts) => parts?.cluster === clusterDigits(clusterId))
        .map((parts) => parts?.index ?? 0)
      // With fewer than `keep`, no backup has expired: either no log has, or the listing omits some.
      if (indexes.length < keep) return done(null)
      const oldest = Math.min(...indexes)
      logPieces(target, clusterId, (failure, pieces) => {
        if (failure !== null) return done(failure)
        const remove = (name: string, next: Callback): void =>
          target.remove(name, (refusal) => {
            if (refusal === null) this.#logPieces++
            next(refusal)
          })
        const old = pieces.filter(({ last }) => last <= oldest).map(({ name }) => name)
        inTurn(old, remove, done)
      })
    })
  }

  /** The slow reads are done before the marker is written. */
  #removeTables(done: Callback): void {
    const { target } = this.#options
    let unneeded: readonly string[] = []
    const all: Step[] = [
      (next) => this.#findNeeded(next),
      (next) =>
        target.list(TABLES, (error, objects) => {
          unneeded = objects?.map(({ name }) => name).filter((name) => isTableObject(name)) ?? []
          next(error)
        }),
    ]
    const rest = (): readonly string[] =>
      this.#unreadable === null ? unneeded.filter((name) => !this.#needed.has(name)) : []
    steps(all, (error) => {
      if (error !== null || rest().length === 0) return done(error)
      const behindMark: Step[] = [
        (next) => this.#renewMark(next),
        (next) => this.#findNeeded(next),
        (next) => inTurn(rest(), (name, removed) => this.#removeTable(name, removed), next),
      ]
      steps(behindMark, (failure) => {
        if (this.#mark === '') done(failure)
        else target.remove(this.#mark, (refusal) => done(failure ?? refusal))
      })
    })
  }

  #removeTable(name: string, done: Callback): void {
    const { target, clock } = this.#options
    const ageMs = clock.monotonicMs() - this.#markMs
    if (this.#isLate || ageMs > CLEANING_MS / 2) {
      this.#isLate = true
      done(null)
    } else if (ageMs > CLEANING_MS / 4) {
      this.#renewMark((error) => (error === null ? this.#removeTable(name, done) : done(error)))
    } else {
      target.remove(name, (error) => {
        if (error === null) this.#tables++
        done(error)
      })
    }
  }

  /** Writes a new marker before it removes the old one. */
  #renewMark(done: Callback): void {
    const { target, clock, random } = this.#options
    const [before, beforeMs] = [this.#mark, this.#markMs]
    const mark = cleaningName(random.bytes(8).toString('hex'))
    const nowMs = clock.monotonicMs()
    writeObject(target, mark, MARK, (error) => {
      if (error !== null) return done(error)
      this.#mark = mark
      this.#known.add(mark)
      this.#markMs = nowMs
      if (before === '') return done(null)
      this.#isLate ||= clock.monotonicMs() - beforeMs > CLEANING_MS / 2
      target.remove(before, done)
    })
  }

  /**
   * Adds the SSTables of all complete and in-progress backups. A backup that completes between two listings changes its
   * name, so the listing is repeated until it shows nothing new.
   */
  #findNeeded(done: Callback): void {
    const { target } = this.#options
    const read = (name: string, next: Callback): void => {
      readBackupFile(target, name, (error, contents) => {
        // It counts as deleted only if the next listing agrees.
        if (errorCode(error) === 'ENOENT' && !this.#notFound.has(name)) {
          this.#notFound.add(name)
          return next(null)
        }
        this.#read.add(name)
        if (error === null) for (const table of contents.tables) this.#needed.add(tableObject(table))
        else this.#unreadable = { name, error }
        next(null)
      })
    }
    this.#list((error, names) => {
      if (error !== null) return done(error)
      const fresh = names.filter(
        (name) => (idOfBackup(name) ?? idOfBegun(name)) !== null && !this.#read.has(name),
      )
      if (fresh.length === 0) done(null)
      else inTurn(fresh, read, () => this.#findNeeded(done))
    })
  }

  /** Lists the names at the top level of the destination. */
  #list(done: Callback<readonly string[]>): void {
    checkedListing(this.#options.target, '', [...this.#known], (error, objects) => {
      if (error !== null) return done(error, [])
      this.#known = new Set(objects.map(({ name }) => name))
      this.#isLate ||= this.#mark !== '' && !this.#known.has(this.#mark)
      done(null, [...this.#known])
    })
  }
}
