/**
 * Scheduled backup job: makes one backup per period of log time while this node leads. The destination's contents tell
 * when the last one started, so a new leader keeps the schedule. If each node has its own destination, a new leader
 * makes a backup at once when the newest one there is old.
 */

import type { BackupPlan } from '../api/backup-plan.ts'
import type { WallTime } from '../engine/keyspace/wall-time.ts'
import { type Clock, withWallTime } from '../lib/clock.ts'
import { codedError, errorCode } from '../lib/coded-error.ts'
import type { Logger } from '../lib/logger.ts'
import type { Random } from '../lib/random.ts'
import { checkedListing } from '../storage/backup/checked-listing.ts'
import { backupName, parseBackupId } from '../storage/backup/names.ts'
import { applyRetention } from '../storage/backup/retention.ts'
import { backupParts, lastEntries } from '../storage/backup/sharded-manifest.ts'
import { takeBackup } from '../storage/backup/take-backup.ts'
import type { BackupSource } from '../storage/backup/types.ts'
import type { Callback } from '../storage/disk.ts'
import type { BackupHistory } from './judge-backups.ts'
import { type LeaderDestination, NOT_WANTED, notLeading } from './leader-destination.ts'
import { type OwnBackup, ownBackups } from './own-backups.ts'
import { RetryState } from './retry-state.ts'
import type { BackupScrubber } from './scrub.ts'

/** A gap in the log archive triggers a backup at once, but at most this often. */
const GAP_PAUSE_MS = 5 * 60_000
/** Between backups, only a listing shows whether the destination still works and has them. */
const LISTING_MS = 60_000
const SECOND_MS = 1_000

export interface BackupJobOptions {
  readonly plan: BackupPlan
  readonly clusterId: string
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  /** Log time while this node leads and the plan is current; else null. */
  readonly logMs: () => number | null
  readonly wallTime: Pick<WallTime, 'toWall' | 'whenShown'>
  readonly appliedIndex: () => number
  readonly destination: (done: Callback<LeaderDestination>) => void
  readonly openSource: (done: Callback<BackupSource>) => void
  /** The damage that the scrub has found at the destination. */
  readonly scrubber: Pick<BackupScrubber, 'damaged' | 'wantsBackup'>
  /** A linearizable read: fails unless a majority follows the leader that answers. */
  readonly confirm: (done: Callback) => void
}

export class BackupJob {
  readonly attempts: RetryState
  readonly #options: BackupJobOptions
  readonly #removals: RetryState
  /** This cluster's backups, newest last; null until they are listed in this term of leadership. */
  #backups: readonly OwnBackup[] | null = null
  #isBusy = false
  /** The log time of the last attempt, which began with a listing. */
  #triedMs = 0
  /** The log archive can continue only after the next backup. */
  hasGap = false
  /** The earliest time at which another gap may trigger a backup. */
  #gapMs = 0
  /** The source that is being copied. */
  #source: BackupSource | null = null
  /** The backup in progress, which has no id yet. */
  #inProgress: OwnBackup | null = null
  /** A backup is in progress. */
  isRunning = false
  /** The log time at which the newest backup that this node ever saw here started; 0 if it saw none. */
  #lastLogMs = 0
  /** The duration of the last backup. */
  durationMs = 0
  #retention: BackupHistory['retention'] = null

  constructor(options: BackupJobOptions) {
    const { logger, clock, plan } = options
    const each = { logger, clock, location: plan.destination, maxPauseMs: plan.everyMs }
    this.#options = options
    this.attempts = new RetryState({
      ...each,
      failed: 'Backup failed and will be retried',
      works: 'Backups are working again',
      task: 'backup',
    })
    this.#removals = new RetryState({
      ...each,
      failed: 'Removing old backups failed and will be retried',
      works: 'Removing old backups is working again',
      task: 'backup_retention',
    })
  }

  /** The log time at which the newest backup started; null if there is none or they are not listed yet. */
  get newestMs(): number | null {
    return this.#backups?.at(-1)?.logMs ?? null
  }

  /** The backups that archived log can follow: those at the destination and the one in progress, newest last. */
  get baseBackups(): readonly OwnBackup[] {
    const known = this.#backups ?? []
    return this.#inProgress === null ? known : [...known, this.#inProgress]
  }

  #setBackups(backups: readonly OwnBackup[]): void {
    this.#backups = backups
    this.#lastLogMs = backups.at(-1)?.logMs ?? this.#lastLogMs
  }

  get history(): BackupHistory {
    return { lastMs: this.#lastLogMs, retention: this.#retention }
  }

  get surplus(): number {
    return Math.max(0, (this.#backups?.length ?? 0) - this.#options.plan.keep)
  }

  get isListed(): boolean {
    return this.#backups !== null
  }

  get failures(): number {
    return this.attempts.failures + this.#removals.failures
  }

  onLeadership(): void {
    this.#backups = null
    this.hasGap = false
    this.#gapMs = 0
    this.attempts.restart()
  }

  /** `atMs` is log time. */
  tick(atMs: number): void {
    const { mayTry, isFailing } = this.attempts
    // The backoff must not delay a mere listing, or a destination would count as broken long after its repair.
    const wantsListing = (isFailing && mayTry) || atMs - this.#triedMs >= LISTING_MS
    if (this.#isBusy || !(this.#isDue(atMs) ? mayTry : wantsListing)) return
    this.#triedMs = atMs
    this.#isBusy = true
    this.#backUpIfDue((error) => {
      this.#isBusy = false
      this.isRunning = false
      if (error === null || this.#options.logMs() !== null) this.attempts.ended(error)
    })
  }

  /** Releases the files that only the backup in progress needs. That backup fails and is retried. */
  releaseSource(): void {
    this.#source?.release()
  }

  /** Called before a backup completes: this node may have stalled while another leader made one. */
  mayFinish(done: Callback): void {
    const before = this.#backups?.at(-1)?.id
    this.#options.confirm((error) => {
      if (error !== null) return done(error)
      this.#listBackups((failure, _) => {
        const isNewest = this.#backups?.at(-1)?.id === before
        if (failure !== null || isNewest) done(failure)
        else done(codedError(NOT_WANTED, 'another backup was taken in the meantime'))
      })
    })
  }

  #isDue(atMs: number): boolean {
    const newest = this.#backups?.at(-1)
    if (newest === undefined) return true
    const { plan, scrubber } = this.#options
    if (atMs - newest.logMs >= plan.everyMs || scrubber.wantsBackup) return true
    return this.hasGap && this.#options.clock.monotonicMs() >= this.#gapMs
  }

  /** Lists first, because a user or another leader may have made a backup since the last listing. */
  #backUpIfDue(done: Callback): void {
    this.#listBackups((error, destination) => {
      const atMs = this.#options.logMs()
      if (error !== null || atMs === null || !this.#isDue(atMs)) return done(error)
      this.isRunning = true
      this.#take(destination, atMs, done)
    })
  }

  #listBackups(done: Callback<LeaderDestination>): void {
    const { destination: open, clusterId, appliedIndex, wallTime, logMs } = this.#options
    open((error, destination) => {
      if (error !== null) return done(error, destination)
      const known = (this.#backups ?? []).map(({ id }) => backupName(id))
      checkedListing(destination, '', known, (failure, objects) => {
        const nowMs = logMs()
        if (failure !== null) return done(failure, destination)
        if (nowMs === null) return done(notLeading(), destination)
        const present = {
          clusterId,
          appliedIndex: appliedIndex(),
          nowMs,
          wallTime,
          known: this.#backups ?? [],
        }
        this.#setBackups(ownBackups(objects, present))
        done(null, destination)
      })
    })
  }

  #take(destination: LeaderDestination, atMs: number, done: Callback): void {
    const { openSource, clock, plan, logger, scrubber } = this.#options
    const begunMs = clock.monotonicMs()
    openSource((error, source) => {
      if (error !== null) return done(error)
      const contents = { index: source.head.index, lastEntries: lastEntries(source), logMs: atMs }
      const wallMs = this.#newWallMs(atMs)
      this.#source = source
      this.#inProgress = { id: '', ...contents, wallMs }
      const end = (failure: Error | null): void => {
        this.#source = null
        this.#inProgress = null
        source.release()
        if (failure === null) this.#removeOld(destination, atMs, null, () => done(null))
        // Obsolete backups may be what fills the destination. The next attempt can reuse what was copied.
        else if (errorCode(failure) === 'ENOSPC')
          this.#removeOld(destination, atMs, source, () => done(failure))
        else done(failure)
      }
      const options = {
        source,
        target: destination,
        clock: withWallTime(clock, wallMs),
        damaged: scrubber.damaged,
      }
      // This backup covers all damage found so far. Damage that is found later triggers another one.
      const { wantsBackup } = scrubber
      scrubber.wantsBackup = false
      takeBackup(options, (failure, taken) => {
        if (failure !== null) {
          scrubber.wantsBackup ||= wantsBackup
          return end(failure)
        }
        const madeMs = parseBackupId(taken.id)?.timeMs ?? 0
        this.#setBackups([...(this.#backups ?? []), { id: taken.id, ...contents, wallMs: madeMs }])
        if (this.hasGap) this.#gapMs = clock.monotonicMs() + GAP_PAUSE_MS
        this.hasGap = false
        this.durationMs = clock.monotonicMs() - begunMs
        const { id, bytes, copiedBytes } = taken
        logger.info('Backup completed', {
          event: 'backup_completed',
          place: plan.destination,
          id,
          bytes,
          copiedBytes,
        })
        end(null)
      })
    })
  }

  /** A new backup's time is after the newest one's even if clocks were set back, because retention sorts by it. */
  #newWallMs(atMs: number): number {
    const newestMs = this.#backups?.at(-1)?.wallMs ?? 0
    return Math.max(this.#options.wallTime.toWall(atMs), newestMs + SECOND_MS)
  }

  /**
   * Applies retention. A failure here does not harm the new backup. The SSTables of `source` are kept too. Clients with
   * wrong clocks may have made ids later than the newest backup, which must not be removed in their favor.
   */
  #removeOld(
    destination: LeaderDestination,
    atMs: number,
    source: BackupSource | null,
    done: () => void,
  ): void {
    const { plan, clusterId, clock, random, wallTime, logMs } = this.#options
    const newest = this.#backups?.at(-1)?.id
    const options = {
      target: destination,
      clusterId,
      keep: plan.keep,
      clock: withWallTime(clock, wallTime.toWall(logMs() ?? atMs)),
      random,
      ...(newest === undefined ? {} : { newest }),
      spare: source === null ? [] : backupParts(source),
    }
    applyRetention(options, (error, removed) => {
      this.#removals.ended(error ?? removed.unreadable?.error ?? null)
      const endMs = logMs()
      if (endMs !== null) this.#retention = { atMs: endMs, error: this.#removals.error }
      done()
    })
  }
}
