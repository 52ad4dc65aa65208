/**
 * Makes the backups of a plan while this node leads: one per period of log time. What lies in the place says when the
 * last one was begun, so a new leader goes on in time, and one whose place is its own makes one at once if that is old.
 */

import type { BackupPlan } from '../api/backup-plan.ts'
import type { WallTime } from '../engine/keyspace/wall-time.ts'
import { type Clock, withWallTime } from '../lib/clock.ts'
import { codedError, errorCode } from '../lib/coded-error.ts'
import type { Logger } from '../lib/logger.ts'
import type { Random } from '../lib/random.ts'
import { checkedListing } from '../storage/backup/checked-listing.ts'
import { backupName, parseBackupId } from '../storage/backup/names.ts'
import { removeOld } from '../storage/backup/remove-old.ts'
import { takeBackup } from '../storage/backup/take-backup.ts'
import type { BackupSource } from '../storage/backup/types.ts'
import type { Callback } from '../storage/disk.ts'
import { decodeManifest, manifestTables } from '../storage/store/manifest.ts'
import { Attempts } from './attempts.ts'
import { type LeaderPlace, NOT_WANTED, notLeading } from './leader-destination.ts'
import { type OwnBackup, ownBackups } from './own-backups.ts'
import type { PlacePatrol } from './scrub.ts'

/** Gaps in the archive of the log want a backup at once, but not one right behind the other. */
const GAP_PAUSE_MS = 5 * 60_000
const SECOND_MS = 1_000

export interface BackupDutyOptions {
  readonly plan: BackupPlan
  readonly clusterId: string
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  /** Log time while this node leads and the plan holds, else null. */
  readonly logMs: () => number | null
  readonly wallTime: Pick<WallTime, 'toWall' | 'whenShown'>
  readonly appliedIndex: () => number
  readonly place: (done: Callback<LeaderPlace>) => void
  readonly openSource: (done: Callback<BackupSource>) => void
  /** What is known of damage in the place. */
  readonly patrol: Pick<PlacePatrol, 'damaged' | 'wantsBackup'>
  /** A linearizable read: fails unless a majority follows the leader that answers. */
  readonly confirm: (done: Callback) => void
}

export class BackupDuty {
  readonly attempts: Attempts
  readonly #options: BackupDutyOptions
  readonly #removals: Attempts
  /** Of this cluster, the newest last; null: this reign has not looked. */
  #backups: readonly OwnBackup[] | null = null
  #isBusy = false
  /** The archive of the log goes on behind the next backup only. */
  hasGap = false
  /** When the next gap may want one. */
  #gapMs = 0
  /** What is being copied. */
  #source: BackupSource | null = null
  /** That one, as it will be called once it has an id. */
  #begun: OwnBackup | null = null
  /** One is being made. */
  isRunning = false
  /** When the newest one was begun that this node ever saw here, in log time; 0: it saw none. */
  #lastLogMs = 0
  /** How long the last one took. */
  durationMs = 0

  constructor(options: BackupDutyOptions) {
    const { logger, clock, plan } = options
    const each = { logger, clock, place: plan.place, longestMs: plan.everyMs }
    this.#options = options
    this.attempts = new Attempts({
      ...each,
      failed: 'A backup failed and will be tried again',
      works: 'Backups are made again',
    })
    this.#removals = new Attempts({
      ...each,
      failed: 'Old backups could not be removed, which will be tried again',
      works: 'Old backups are removed again',
    })
  }

  /** When the newest one was begun, in log time; null: there is none, or this reign has not looked. */
  get newestMs(): number | null {
    return this.#backups?.at(-1)?.logMs ?? null
  }

  /** What archived log is of use behind: those in the place, and the one that is being made. The newest is the last. */
  get followed(): readonly OwnBackup[] {
    const known = this.#backups ?? []
    return this.#begun === null ? known : [...known, this.#begun]
  }

  #know(backups: readonly OwnBackup[]): void {
    this.#backups = backups
    this.#lastLogMs = backups.at(-1)?.logMs ?? this.#lastLogMs
  }

  /**
   * When the newest one was begun that this node ever saw here, by the clocks of people as they are now; its id may say
   * otherwise, when they were wrong.
   */
  get lastMs(): number {
    return this.#options.wallTime.toWall(this.#lastLogMs)
  }

  get failures(): number {
    return this.attempts.failures + this.#removals.failures
  }

  beginReign(): void {
    this.#backups = null
    this.hasGap = false
    this.#gapMs = 0
    this.attempts.restart()
  }

  /** `atMs`: log time. */
  tick(atMs: number): void {
    if (this.#isBusy || !this.attempts.mayTry || !this.#isDue(atMs)) return
    this.#isBusy = true
    this.#consider((error) => {
      this.#isBusy = false
      this.isRunning = false
      if (error === null || this.#options.logMs() !== null) this.attempts.ended(error)
    })
  }

  /** Files that only the backup under way needs may go: it fails, and another one is made. */
  letGo(): void {
    this.#source?.release()
  }

  /** Asked before a backup is complete: this node may have stood still, and others led and made one meanwhile. */
  mayFinish(done: Callback): void {
    const before = this.#backups?.at(-1)?.id
    this.#options.confirm((error) => {
      if (error !== null) return done(error)
      this.#look((failure) => {
        const isNewest = this.#backups?.at(-1)?.id === before
        if (failure !== null || isNewest) done(failure)
        else done(codedError(NOT_WANTED, 'another backup was made meanwhile'))
      })
    })
  }

  #isDue(atMs: number): boolean {
    const newest = this.#backups?.at(-1)
    if (newest === undefined) return true
    const { plan, patrol } = this.#options
    if (atMs - newest.logMs >= plan.everyMs || patrol.wantsBackup) return true
    return this.hasGap && this.#options.clock.monotonicMs() >= this.#gapMs
  }

  /** Others may have made one since this node looked: by hand, or as leaders. */
  #consider(done: Callback): void {
    this.#look((error, place) => {
      const atMs = this.#options.logMs()
      if (error !== null || atMs === null || !this.#isDue(atMs)) return done(error)
      this.isRunning = true
      this.#take(place, atMs, done)
    })
  }

  #look(done: Callback<LeaderPlace>): void {
    const { place: open, clusterId, appliedIndex, wallTime, logMs } = this.#options
    open((error, place) => {
      if (error !== null) return done(error, place)
      const known = (this.#backups ?? []).map(({ id }) => backupName(id))
      checkedListing(place, '', known, (failure, objects) => {
        const nowMs = logMs()
        if (failure !== null) return done(failure, place)
        if (nowMs === null) return done(notLeading(), place)
        const present = {
          clusterId,
          appliedIndex: appliedIndex(),
          nowMs,
          wallTime,
          known: this.#backups ?? [],
        }
        this.#know(ownBackups(objects, present))
        done(null, place)
      })
    })
  }

  #take(place: LeaderPlace, atMs: number, done: Callback): void {
    const { openSource, clock, plan, logger, patrol } = this.#options
    const begunMs = clock.monotonicMs()
    openSource((error, source) => {
      if (error !== null) return done(error)
      const { index } = source.head
      const wallMs = this.#newWallMs(atMs)
      this.#source = source
      this.#begun = { id: '', index, logMs: atMs, wallMs }
      const end = (failure: Error | null): void => {
        this.#source = null
        this.#begun = null
        source.release()
        if (failure === null) this.#removeOld(place, atMs, null, () => done(null))
        // What is of no use may be what fills the place. What was copied is of use to the next attempt.
        else if (errorCode(failure) === 'ENOSPC') this.#removeOld(place, atMs, source, () => done(failure))
        else done(failure)
      }
      const options = { source, target: place, clock: withWallTime(clock, wallMs), damaged: patrol.damaged }
      // This one knows of all damage that was found by now. What is found from here on wants another.
      const { wantsBackup } = patrol
      patrol.wantsBackup = false
      takeBackup(options, (failure, taken) => {
        if (failure !== null) {
          patrol.wantsBackup ||= wantsBackup
          return end(failure)
        }
        const madeMs = parseBackupId(taken.id)?.timeMs ?? 0
        this.#know([...(this.#backups ?? []), { id: taken.id, index, logMs: atMs, wallMs: madeMs }])
        if (this.hasGap) this.#gapMs = clock.monotonicMs() + GAP_PAUSE_MS
        this.hasGap = false
        this.durationMs = clock.monotonicMs() - begunMs
        const { id, bytes, copiedBytes } = taken
        logger.info('Made a backup', { place: plan.place, id, bytes, copiedBytes })
        end(null)
      })
    })
  }

  /** The time of a new backup: later than that of the newest, for `keep` goes by it, even when clocks were set back. */
  #newWallMs(atMs: number): number {
    const newestMs = this.#backups?.at(-1)?.wallMs ?? 0
    return Math.max(this.#options.wallTime.toWall(atMs), newestMs + SECOND_MS)
  }

  /**
   * What stays although it should go does no harm to the backup that was made. `source`: its tables stay, too. Ids of
   * clients whose clocks were wrong may be later than the newest one that counts here: it does not go for them.
   */
  #removeOld(place: LeaderPlace, atMs: number, source: BackupSource | null, done: () => void): void {
    const { plan, clusterId, clock, random, wallTime, logMs } = this.#options
    const newest = this.#backups?.at(-1)?.id
    const options = {
      target: place,
      clusterId,
      keep: plan.keep,
      clock: withWallTime(clock, wallTime.toWall(logMs() ?? atMs)),
      random,
      ...(newest === undefined ? {} : { newest }),
      spare: source === null ? [] : manifestTables(decodeManifest(source.manifest)),
    }
    removeOld(options, (error, removed) => {
      this.#removals.ended(error ?? removed.unreadable?.error ?? null)
      done()
    })
  }
}
