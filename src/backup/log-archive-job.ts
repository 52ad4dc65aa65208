/** Log archive job: archives the log about once a minute while this node leads, and sooner if the backlog is large. */

import type { BackupPlan } from '../api/backup-plan.ts'
import type { Clock } from '../lib/clock.ts'
import type { Logger } from '../lib/logger.ts'
import type { Callback } from '../storage/disk.ts'
import { Attempts } from './attempts.ts'
import type { BackupDuty } from './backup-job.ts'
import type { LeaderPlace } from './leader-destination.ts'
import type { LogArchiver, Outcome } from './log-archiver.ts'
import type { OwnBackup } from './own-backups.ts'

const INTERVAL_MS = 60_000
const MUCH_BYTES = 16 * 1024 * 1024

export interface LogDutyOptions {
  readonly plan: BackupPlan
  readonly clock: Clock
  readonly logger: Logger
  readonly leads: () => boolean
  readonly archiver: LogArchiver
  readonly backups: BackupDuty
  readonly place: (done: Callback<LeaderPlace>) => void
}

export class LogDuty {
  readonly attempts: Attempts
  readonly #options: LogDutyOptions
  #isBusy = false
  /** Called when the run in progress ends. */
  #whenIdle: (() => void) | null = null
  #nextMs = 0
  /** The newest backup (complete or in progress) at the last run. Each new backup triggers a run. */
  #newest: OwnBackup | null = null
  /** The log after this backup and all earlier ones is gone. Only a newer backup helps. */
  #lacking: OwnBackup | null = null

  constructor(options: LogDutyOptions) {
    this.#options = options
    const { logger, clock, plan } = options
    this.attempts = new Attempts({
      logger,
      clock,
      place: plan.place,
      longestMs: INTERVAL_MS,
      failed: 'The log could not be archived, which will be tried again',
      works: 'The log is archived again',
    })
  }

  beginReign(): void {
    this.#options.archiver.forget()
    this.attempts.restart()
    this.#newest = null
    this.#lacking = null
  }

  tick(): void {
    const { clock, plan, archiver, backups } = this.#options
    const nowMs = clock.monotonicMs()
    const followed = backups.followed
    const newest = followed.at(-1)
    // The archive needs a base backup to follow.
    if (this.#isBusy || newest === undefined || newest === this.#lacking) return
    if (!this.attempts.mayTry) return
    const isNew = newest !== this.#newest
    if (nowMs < this.#nextMs && !isNew && archiver.waitingBytes < MUCH_BYTES) return
    this.#isBusy = true
    this.#newest = newest
    this.#nextMs = nowMs + Math.min(INTERVAL_MS, plan.everyMs)
    // Another node may have made it, or may have removed damaged segments.
    if (isNew) archiver.doubt()
    this.#archive(followed, (error, outcome) => {
      if (outcome === 'gap') {
        this.#lacking = newest
        backups.hasGap = true
      }
      if (error === null && outcome === 'unknown') this.#nextMs = 0
      this.#isBusy = false
      if (error === null || this.#options.leads()) this.attempts.ended(error)
      this.#whenIdle?.()
    })
  }

  /** Archives everything that has been applied, after the run in progress. No tick() may follow. */
  flush(done: Callback<Outcome>): void {
    const { followed } = this.#options.backups
    const run = (): void => this.#archive(followed, done)
    if (this.#isBusy) this.#whenIdle = run
    else run()
  }

  #archive(followed: readonly OwnBackup[], done: Callback<Outcome>): void {
    const { place: open, archiver } = this.#options
    open((error, place) => {
      if (error === null) archiver.archive(place, followed, done)
      else done(error, 'unknown')
    })
  }
}
