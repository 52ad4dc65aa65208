/** Log archive job: archives the log about once a minute while this node leads, and sooner if the backlog is large. */

import type { BackupPlan } from '../api/backup-plan.ts'
import type { Clock } from '../lib/clock.ts'
import type { Logger } from '../lib/logger.ts'
import type { Callback } from '../storage/disk.ts'
import type { BackupJob } from './backup-job.ts'
import type { LeaderDestination } from './leader-destination.ts'
import type { ArchiveOutcome } from './log-archiver.ts'
import type { NodeArchiver } from './node-archiver.ts'
import type { OwnBackup } from './own-backups.ts'
import { RetryState } from './retry-state.ts'

const INTERVAL_MS = 60_000
/** How often the other nodes of a cluster with shards are asked about their logs. */
const POLL_MS = 1_000
const BACKLOG_BYTES = 16 * 1024 * 1024

export interface LogArchiveJobOptions {
  readonly plan: BackupPlan
  readonly clock: Clock
  readonly logger: Logger
  readonly leads: () => boolean
  readonly archiver: NodeArchiver
  readonly backups: BackupJob
  readonly destination: (done: Callback<LeaderDestination>) => void
}

export class LogArchiveJob {
  readonly attempts: RetryState
  readonly #options: LogArchiveJobOptions
  #isBusy = false
  /** Called when the run in progress ends. */
  #whenIdle: (() => void) | null = null
  #nextMs = 0
  #pollMs = 0
  /** The newest backup (complete or in progress) at the last run. Each new backup triggers a run. */
  #newest: OwnBackup | null = null
  /** The log after this backup and all earlier ones is gone. Only a newer backup helps. */
  #gapAfter: OwnBackup | null = null

  constructor(options: LogArchiveJobOptions) {
    this.#options = options
    const { logger, clock, plan } = options
    this.attempts = new RetryState({
      logger,
      clock,
      location: plan.destination,
      maxPauseMs: INTERVAL_MS,
      failed: 'Log archiving failed and will be retried',
      works: 'Log archiving is working again',
      task: 'log_archive',
    })
  }

  onLeadership(): void {
    this.#options.archiver.forget()
    this.attempts.restart()
    this.#newest = null
    this.#gapAfter = null
  }

  tick(): void {
    const { clock, plan, archiver, backups } = this.#options
    const nowMs = clock.monotonicMs()
    const polls = nowMs >= this.#pollMs
    if (polls) {
      this.#pollMs = nowMs + POLL_MS
      archiver.poll(() => {})
    }
    const baseBackups = backups.baseBackups
    const newest = baseBackups.at(-1)
    // The archive needs a base backup to follow.
    if (this.#isBusy || newest === undefined || newest === this.#gapAfter) return
    if (!this.attempts.mayTry) return
    const isNew = newest !== this.#newest
    const isUrgent = archiver.waitingBytes >= BACKLOG_BYTES || (polls && archiver.isExposed)
    if (nowMs < this.#nextMs && !isNew && !isUrgent) return
    this.#isBusy = true
    this.#newest = newest
    this.#nextMs = nowMs + Math.min(INTERVAL_MS, plan.everyMs)
    // Another node may have made it, or may have removed damaged segments.
    if (isNew) archiver.requestRecheck()
    this.#archive(baseBackups, (error, outcome) => {
      if (outcome === 'gap') {
        this.#gapAfter = newest
        backups.hasGap = true
      }
      if (error === null && outcome === 'unknown') this.#nextMs = 0
      this.#isBusy = false
      if (error === null || this.#options.leads()) this.attempts.ended(error)
      this.#whenIdle?.()
    })
  }

  /** Archives everything that has been applied, after the run in progress. No tick() may follow. */
  flush(done: Callback<ArchiveOutcome>): void {
    const { baseBackups } = this.#options.backups
    const run = (): void => this.#archive(baseBackups, done)
    if (this.#isBusy) this.#whenIdle = run
    else run()
  }

  #archive(baseBackups: readonly OwnBackup[], done: Callback<ArchiveOutcome>): void {
    const { destination: open, archiver } = this.#options
    open((error, destination) => {
      if (error === null) archiver.archive(destination, baseBackups, done)
      else done(error, 'unknown')
    })
  }
}
