/** Runs one backup plan: opens its destination, and drives the backup job, the log archive job and the scrub. */

import type { BackupFigures } from '../api/backup-metrics.ts'
import type { Clock } from '../lib/clock.ts'
import { codedError } from '../lib/coded-error.ts'
import { checkKey } from '../storage/backup/list-backups.ts'
import type { Callback } from '../storage/disk.ts'
import { BackupDuty, type BackupDutyOptions } from './backup-job.ts'
import { LeaderPlace } from './leader-destination.ts'
import { LogDuty } from './log-archive-job.ts'
import { LogArchiver, type LogArchiverOptions } from './log-archiver.ts'
import { PlacePatrol } from './scrub.ts'

/** A slower call to the destination is reported as a failure. No other call starts until it ends. */
const SILENT_MS = 60_000
/** How long a shutdown waits for the last entries to be archived. */
export const FLUSH_MS = 4_000

export interface PlannedBackupsOptions
  extends Omit<BackupDutyOptions, 'place' | 'patrol'>,
    Pick<LogArchiverOptions, 'group' | 'log' | 'toWall' | 'wallMs'> {
  readonly clock: Clock
  /** Fails if the destinations of earlier plans hang: each blocks one of this process's four I/O threads. */
  readonly mayOpen: () => Error | null
  /** Fails if this node needs the space on the destination's disk itself. */
  readonly hasRoom: (done: Callback) => void
}

export class PlannedBackups {
  readonly #options: PlannedBackupsOptions
  readonly #backups: BackupDuty
  readonly #log: LogDuty
  readonly #archiver: LogArchiver
  readonly #patrol: PlacePatrol
  #place: LeaderPlace | null = null
  /** This node's key can decrypt what is at the destination. */
  #isChecked = false
  /** Callers that wait for the destination to open. */
  readonly #waiting: Callback<LeaderPlace>[] = []
  /** When reading its key began; null if that is not in progress. */
  #openedMs: number | null = null
  #isLeading = false
  #isSilent = false
  /** 'running': the node may write although it no longer leads. 'late': the destination did not answer in time. */
  #flush: 'none' | 'running' | 'late' = 'none'

  constructor(options: PlannedBackupsOptions) {
    const { logMs } = options
    const place = (done: Callback<LeaderPlace>): void => this.#open(done)
    this.#options = options
    this.#archiver = new LogArchiver(options)
    const leads = (): boolean => logMs() !== null
    this.#patrol = new PlacePatrol({ ...options, place, leads })
    this.#backups = new BackupDuty({ ...options, place, patrol: this.#patrol })
    this.#log = new LogDuty({
      ...options,
      archiver: this.#archiver,
      backups: this.#backups,
      leads,
      place,
    })
  }

  tick(): void {
    const atMs = this.#options.logMs()
    const hasBegun = atMs !== null && !this.#isLeading
    this.#isLeading = atMs !== null
    if (atMs === null) return this.letGo()
    if (hasBegun) {
      this.#backups.beginReign()
      this.#log.beginReign()
      this.#patrol.beginReign()
    }
    this.#watch()
    this.#backups.tick(atMs)
    if (this.#options.plan.log) this.#log.tick()
    const { newestMs } = this.#backups
    if (newestMs !== null) this.#patrol.tick(newestMs)
  }

  /**
   * Archives the rest of the log at shutdown, and calls `done` within FLUSH_MS. Applied entries are committed, so it is
   * safe to archive them while the next leader does the same.
   */
  flush(done: () => void): void {
    const { plan, clock, logger } = this.#options
    if (!plan.log || this.#backups.followed.length === 0) return done()
    this.#flush = 'running'
    const end = (state: 'none' | 'late', error: string | null): void => {
      if (this.#flush !== 'running') return
      this.#flush = state
      timer.cancel()
      if (error !== null) logger.warn('The end of the log was not archived', { place: plan.place, error })
      done()
    }
    const timer = clock.setTimer(FLUSH_MS, () => end('late', `not finished within ${FLUSH_MS / 1000} s`))
    this.#log.flush((error, outcome) =>
      end('none', error?.message ?? (outcome === 'archived' ? null : 'the archive has a gap')),
    )
  }

  /** Releases the local files that work in progress holds, whether or not the destination responds. */
  letGo(): void {
    this.#backups.letGo()
  }

  /** A file system call is in progress. It blocks a thread, possibly forever. */
  get holdsThread(): boolean {
    const { folder } = this.#options.plan
    return this.#openedMs !== null || (folder !== null && this.#place?.isAsked === true)
  }

  get isHanging(): boolean {
    return this.holdsThread && (this.#flush !== 'none' || this.#silentMs() > SILENT_MS)
  }

  /** The log may be compacted up to here. */
  get freeIndex(): number {
    return this.#options.plan.log && this.#isLeading ? this.#archiver.freeIndex : Number.POSITIVE_INFINITY
  }

  get figures(): BackupFigures {
    const { isRunning, durationMs, failures, attempts, lastMs } = this.#backups
    const { plan } = this.#options
    return {
      everyMs: plan.everyMs,
      isRunning,
      isFailing: attempts.isFailing,
      lastMs,
      durationMs,
      failures: failures + this.#log.attempts.failures,
      damaged: this.#isLeading ? this.#patrol.damaged.size : 0,
      logMs: plan.log ? this.#archiver.untilMs : null,
    }
  }

  #open(done: Callback<LeaderPlace>): void {
    const { plan, clock, logMs, hasRoom, mayOpen } = this.#options
    if (this.#place !== null && this.#isChecked) return done(null, this.#place)
    this.#waiting.push(done)
    if (this.#waiting.length > 1) return
    const end: Callback<LeaderPlace> = (error, place) => {
      this.#isChecked = error === null
      for (const next of this.#waiting.splice(0)) next(error, place)
    }
    const refused = mayOpen()
    if (refused !== null) return end(refused, undefined as never)
    this.#openedMs = clock.monotonicMs()
    // Opened again each time, because the key may have changed.
    plan.open((error, target) => {
      this.#openedMs = null
      if (error !== null) return end(error, undefined as never)
      const place = new LeaderPlace({
        target,
        clock,
        hasRoom,
        leads: () => logMs() !== null || this.#flush === 'running',
        mayFinish: (next) => this.#backups.mayFinish(next),
      })
      this.#place = place
      // The archiver would otherwise write there without reading anything first.
      checkKey(place, (refusal) => end(refusal, place))
    })
  }

  #silentMs(): number {
    const nowMs = this.#options.clock.monotonicMs()
    return Math.max(this.#place?.silentMs(nowMs) ?? 0, nowMs - (this.#openedMs ?? nowMs))
  }

  #watch(): void {
    const { place } = this.#options.plan
    const isSilent = this.#silentMs() > SILENT_MS
    if (isSilent) this.letGo()
    if (isSilent && !this.#isSilent) {
      this.#backups.attempts.ended(codedError('ETIMEDOUT', `${place} has not answered for a minute`))
    }
    this.#isSilent = isSilent
  }
}
