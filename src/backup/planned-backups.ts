/** One plan at work: its place, the backups and the log that go there. */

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

/** A call to the place that takes longer is told as a failure. Nothing else is asked of it before that one ends. */
const SILENT_MS = 60_000
/** How long a shutdown waits for the last entries to be archived. */
export const FLUSH_MS = 4_000

export interface PlannedBackupsOptions
  extends Omit<BackupDutyOptions, 'place' | 'patrol'>,
    Pick<LogArchiverOptions, 'group' | 'log' | 'toWall' | 'wallMs'> {
  readonly clock: Clock
  /** Fails when the places of former plans hang: each takes a thread of this process, and there are four. */
  readonly mayOpen: () => Error | null
  /** Fails when this node needs the room on the disk of the place itself. */
  readonly hasRoom: (done: Callback) => void
}

export class PlannedBackups {
  readonly #options: PlannedBackupsOptions
  readonly #backups: BackupDuty
  readonly #log: LogDuty
  readonly #archiver: LogArchiver
  readonly #patrol: PlacePatrol
  #place: LeaderPlace | null = null
  /** What lies there can be read with this node's key. */
  #isChecked = false
  /** For the place to be opened. */
  readonly #waiting: Callback<LeaderPlace>[] = []
  /** Since when its key is being read; null: it is not. */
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

  /** Nothing that is under way keeps files of this node any longer, whether the place answers or not. */
  letGo(): void {
    this.#backups.letGo()
  }

  /** A call to a folder is under way: a thread waits for it, and perhaps for ever. */
  get holdsThread(): boolean {
    const { folder } = this.#options.plan
    return this.#openedMs !== null || (folder !== null && this.#place?.isAsked === true)
  }

  get isHanging(): boolean {
    return this.holdsThread && (this.#flush !== 'none' || this.#silentMs() > SILENT_MS)
  }

  /** Log up to here may go. */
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
    // Each time anew: the key may be another one by now.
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
      // Log would be written there without reading anything first.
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
