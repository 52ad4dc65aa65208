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
import { META_GROUP } from '../../protocol/shards.ts'
import type { Callback } from '../disk.ts'
import { type CallbackStep, eachInSeries, steps } from '../steps.ts'
import { type ArchiveSegment, listArchiveSegments } from './archive-segments.ts'
import { checkedListing } from './checked-listing.ts'
import { checkKey } from './list-backups.ts'
import {
  backupName,
  cleanupMarkerName,
  clusterDigits,
  compareIds,
  idOfBackup,
  idOfInProgress,
  isSSTableObject,
  parseBackupId,
  SSTABLES_PREFIX,
  sstableObjectName,
} from './names.ts'
import { readBackupFile } from './read-backup.ts'
import { lastEntries } from './sharded-manifest.ts'
import { CLEANUP_TTL_MS, IN_PROGRESS_TTL_MS } from './take-backup.ts'
import type { BackupPart, BackupTarget } from './types.ts'
import { writeObject } from './write-object.ts'

const MARKER = Buffer.from('Tables are being removed.\n')

export interface RetentionOptions {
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
  readonly spare?: readonly BackupPart[]
}

export interface RetentionResult {
  /** The ids of the deleted backups. */
  readonly backups: readonly string[]
  readonly tables: number
  readonly logPieces: number
  /** A backup whose descriptor could not be read, because of which all SSTables were kept. */
  readonly unreadable: { readonly name: string; readonly error: Error } | null
}

/** After an error, everything that remains is intact, and the next call continues the work. */
export function applyRetention(options: RetentionOptions, done: Callback<RetentionResult>): void {
  assert(options.keep >= 0, () => `Cannot keep ${options.keep} backups`)
  new Cleanup(options, done).run()
}

class Cleanup {
  readonly #options: RetentionOptions
  readonly #done: Callback<RetentionResult>
  readonly #backups: string[] = []
  #tables = 0
  #logPieces = 0
  #unreadable: RetentionResult['unreadable'] = null
  /** Objects that the next listing must contain, unless they have been deleted. */
  #known: Set<string>
  /** Objects that were listed but not found when they were read. */
  readonly #notFound = new Set<string>()
  /** The descriptors that were read, and the SSTables that they need. */
  readonly #read = new Set<string>()
  readonly #needed: Set<string>
  /** The current cleanup marker, or ''. */
  #marker = ''
  /** When the write of the marker began. */
  #markerMs = 0
  /** Others may have considered the marker expired, so the remaining deletions are left to the next call. */
  #isLate = false

  constructor(options: RetentionOptions, done: Callback<RetentionResult>) {
    this.#options = options
    this.#done = done
    this.#needed = new Set(options.spare?.map(sstableObjectName))
    const { newest = null } = options
    this.#known = new Set(newest === null ? [] : [backupName(newest)])
  }

  run(): void {
    const { target, clock } = this.#options
    const all: CallbackStep[] = [
      (next) => checkKey(target, next),
      (next) => this.#removeBackups(next),
      (next) => this.#removeLog(next),
      (next) => this.#removeTables(next),
      (next) => target.removeUnfinished(clock.wallMs() - IN_PROGRESS_TTL_MS, next),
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
        (parseBackupId(idOfInProgress(name) ?? '')?.timeMs ?? Infinity) < clock.wallMs() - IN_PROGRESS_TTL_MS
      eachInSeries(own.slice(0, Math.max(0, own.length - keep)), removeBackup, (failure) => {
        if (failure !== null) return done(failure)
        eachInSeries(names.filter(isDead), (name, next) => target.remove(name, next), done)
      })
    })
  }

  /** Only the archived log after the oldest backup is useful. */
  #removeLog(done: Callback): void {
    const { target, clusterId, keep } = this.#options
    this.#list((error, names) => {
      if (error !== null) return done(error)
      const own = names.flatMap((name) => {
        const parts = parseBackupId(idOfBackup(name) ?? idOfInProgress(name) ?? '')
        return parts?.cluster === clusterDigits(clusterId) ? [{ name, index: parts.index }] : []
      })
      // With fewer than `keep`, no backup has expired: either no log has, or the listing omits some.
      if (own.length < keep) return done(null)
      const oldest = Math.min(...own.map(({ index }) => index))
      listArchiveSegments(target, clusterId, (failure, segments) => {
        if (failure !== null) return done(failure)
        const remove = (name: string, next: Callback): void =>
          target.remove(name, (refusal) => {
            if (refusal === null) this.#logPieces++
            next(refusal)
          })
        const hasShards = segments.some(({ group }) => group !== undefined)
        const bases = own.filter(({ index }) => hasShards && index === oldest).map(({ name }) => name)
        this.#readLastEntries(bases, (ends) => {
          const isOld = ({ group = META_GROUP, last }: ArchiveSegment): boolean =>
            group === META_GROUP ? last <= oldest : ends.every((end) => last <= (end[group] ?? 0))
          eachInSeries(segments.filter(isOld), ({ name }, next) => remove(name, next), done)
        })
      })
    })
  }

  /** M21: an id has only the meta group's index. An unreadable descriptor gives no entries, which keeps the log. */
  #readLastEntries(names: readonly string[], done: (ends: readonly (readonly number[])[]) => void): void {
    const ends: (readonly number[])[] = []
    const read = (name: string, next: Callback): void =>
      readBackupFile(this.#options.target, name, (error, contents) => {
        ends.push(error === null ? lastEntries(contents) : [])
        next(null)
      })
    eachInSeries(names, read, () => done(ends))
  }

  /** The slow reads are done before the marker is written. */
  #removeTables(done: Callback): void {
    const { target } = this.#options
    let unneeded: readonly string[] = []
    const all: CallbackStep[] = [
      (next) => this.#findNeeded(next),
      (next) =>
        target.list(SSTABLES_PREFIX, (error, objects) => {
          if (error === null)
            unneeded = objects.map(({ name }) => name).filter((name) => isSSTableObject(name))
          next(error)
        }),
    ]
    const rest = (): readonly string[] =>
      this.#unreadable === null ? unneeded.filter((name) => !this.#needed.has(name)) : []
    steps(all, (error) => {
      if (error !== null || rest().length === 0) return done(error)
      const underMarker: CallbackStep[] = [
        (next) => this.#renewMarker(next),
        (next) => this.#findNeeded(next),
        (next) => eachInSeries(rest(), (name, removed) => this.#removeTable(name, removed), next),
      ]
      steps(underMarker, (failure) => {
        if (this.#marker === '') done(failure)
        else target.remove(this.#marker, (refusal) => done(failure ?? refusal))
      })
    })
  }

  #removeTable(name: string, done: Callback): void {
    const { target, clock } = this.#options
    const ageMs = clock.monotonicMs() - this.#markerMs
    if (this.#isLate || ageMs > CLEANUP_TTL_MS / 2) {
      this.#isLate = true
      done(null)
    } else if (ageMs > CLEANUP_TTL_MS / 4) {
      this.#renewMarker((error) => (error === null ? this.#removeTable(name, done) : done(error)))
    } else {
      target.remove(name, (error) => {
        if (error === null) this.#tables++
        done(error)
      })
    }
  }

  /** Writes a new marker before it removes the old one. */
  #renewMarker(done: Callback): void {
    const { target, clock, random } = this.#options
    const [before, beforeMs] = [this.#marker, this.#markerMs]
    const marker = cleanupMarkerName(random.bytes(8).toString('hex'))
    const nowMs = clock.monotonicMs()
    writeObject(target, marker, MARKER, (error) => {
      if (error !== null) return done(error)
      this.#marker = marker
      this.#known.add(marker)
      this.#markerMs = nowMs
      if (before === '') return done(null)
      this.#isLate ||= clock.monotonicMs() - beforeMs > CLEANUP_TTL_MS / 2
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
        if (error === null) for (const table of contents.tables) this.#needed.add(sstableObjectName(table))
        else this.#unreadable = { name, error }
        next(null)
      })
    }
    this.#list((error, names) => {
      if (error !== null) return done(error)
      const fresh = names.filter(
        (name) => (idOfBackup(name) ?? idOfInProgress(name)) !== null && !this.#read.has(name),
      )
      if (fresh.length === 0) done(null)
      else eachInSeries(fresh, read, () => this.#findNeeded(done))
    })
  }

  /** Lists the names at the top level of the destination. */
  #list(done: Callback<readonly string[]>): void {
    checkedListing(this.#options.target, '', [...this.#known], (error, objects) => {
      if (error !== null) return done(error, [])
      this.#known = new Set(objects.map(({ name }) => name))
      this.#isLate ||= this.#marker !== '' && !this.#known.has(this.#marker)
      done(null, [...this.#known])
    })
  }
}
