/**
 * Backup hold: protects a backup's SSTables, and the archived log after it, while the backup is being read. It writes
 * the marker of a backup in progress, because cleanup spares everything that such a backup needs (retention.ts).
 */
import type { Clock, Timer } from '../../lib/clock.ts'
import type { Random } from '../../lib/random.ts'
import type { Callback } from '../disk.ts'
import { eachInSeries } from '../steps.ts'
import { type BackupContents, encodeBackup } from './backup-file.ts'
import { DestinationError } from './destination-error.ts'
import { backupId, backupName, clusterDigits, idOfBackup, inProgressName, parseBackupId } from './names.ts'
import { IN_PROGRESS_TTL_MS } from './take-backup.ts'
import { type BackupTarget, pathIn } from './types.ts'
import { writeObject } from './write-object.ts'

/** How often the marker is renewed. It is often enough that one failed attempt does no harm. */
const RENEW_MS = IN_PROGRESS_TTL_MS / 4
/**
 * Markers are backdated by a random time up to this. Several readers may start in the same second, and the first to
 * finish must not remove another's marker.
 */
const SPREAD_MS = IN_PROGRESS_TTL_MS / 24

export interface HoldOptions {
  readonly target: BackupTarget
  readonly clock: Clock
  readonly random: Random
  readonly id: string
  /** The backup's contents. */
  readonly backup: BackupContents
}

export interface BackupHold {
  /** Allows cleanup again; idempotent. When `done` runs no marker is left, unless the destination failed. */
  release(done?: () => void): void
}

/**
 * Fails with ENOENT if the backup was deleted, since its files may follow. A read-only destination gets no hold. That
 * is not an error, because the files may well stay for long enough.
 */
export function holdBackup(options: HoldOptions, done: Callback<BackupHold>): void {
  const hold = new Hold(options)
  hold.begin(done)
}

class Hold implements BackupHold {
  readonly #options: HoldOptions
  readonly #file: Buffer
  /** The markers that may exist. */
  #markers: string[] = []
  #renewal: Timer | null = null
  #isReleased = false

  constructor(options: HoldOptions) {
    const { head, manifest, tables } = options.backup
    this.#options = options
    this.#file = encodeBackup(head, manifest, tables)
  }

  /** A cleanup that deletes the backup after this listing will find the marker and spare the other files. */
  begin(done: Callback<BackupHold>): void {
    const { target, id } = this.#options
    const name = backupName(id)
    this.#writeMarker(() =>
      target.list('', (error, objects) => {
        if (error === null && objects.some((object) => object.name === name)) return done(null, this)
        this.release()
        const gone = new DestinationError('ENOENT', `${pathIn(target, name)} has just been removed`)
        done(error ?? gone, undefined)
      }),
    )
  }

  release(done: () => void = () => {}): void {
    this.#isReleased = true
    this.#renewal?.cancel()
    this.#remove(this.#markers.splice(0), done)
  }

  /** Writes a new marker before it removes the old one. */
  #writeMarker(done: () => void): void {
    const { target, clock, random, backup } = this.#options
    this.#nowMs((nowMs) => {
      const name = inProgressName(backupId(nowMs - random.below(SPREAD_MS), backup))
      writeObject(target, name, this.#file, (error) => {
        const old = error === null ? this.#markers.splice(0) : []
        // A write that reported an error may still have succeeded.
        this.#markers.push(name)
        if (this.#isReleased) return this.release()
        this.#renewal = clock.setTimer(RENEW_MS, () => this.#writeMarker(() => {}))
        this.#remove(old, done)
      })
    })
  }

  /**
   * Cleanup uses the cluster's time, and this machine's clock may be far behind. The backup with the highest log index
   * gives a lower bound. The latest timestamp would not do, because it may come from a wrong clock.
   */
  #nowMs(done: (nowMs: number) => void): void {
    const { target, clock, backup } = this.#options
    target.list('', (error, objects) => {
      const last = (error === null ? objects : [])
        .flatMap(({ name }) => parseBackupId(idOfBackup(name) ?? '') ?? [])
        .filter(({ cluster }) => cluster === clusterDigits(backup.head.clusterId))
        .toSorted((a, b) => a.index - b.index || a.timeMs - b.timeMs)
        .at(-1)
      done(Math.max(clock.wallMs(), last?.timeMs ?? 0))
    })
  }

  #remove(markers: readonly string[], done: () => void): void {
    eachInSeries(markers, (name, next) => this.#options.target.remove(name, () => next(null)), done)
  }
}
