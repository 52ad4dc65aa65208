/** Runs one backup plan: opens its destination, and drives the backup job, the log archive job and the scrub. */

import type { BackupMetrics } from '../api/backup-metrics.ts'
import type { Clock } from '../lib/clock.ts'
import { codedError } from '../lib/coded-error.ts'
import { checkKey } from '../storage/backup/list-backups.ts'
import type { Callback } from '../storage/disk.ts'
import { BackupJob, type BackupJobOptions } from './backup-job.ts'
import type { BackupReport } from './judge-backups.ts'
import { LeaderDestination } from './leader-destination.ts'
import { LogArchiveJob } from './log-archive-job.ts'
import type { LogArchiverOptions } from './log-archiver.ts'
import { NodeArchiver } from './node-archiver.ts'
import { BackupScrubber } from './scrub.ts'
import type { ShardLogs } from './shard-logs.ts'

/** A slower call to the destination is reported as a failure. No other call starts until it ends. */
const RESPONSE_TIMEOUT_MS = 60_000
/** How long a shutdown waits for the last entries to be archived. */
export const FLUSH_MS = 4_000

const FLUSH_PROBLEMS = {
  archived: null,
  gap: 'the archive has a gap',
  unknown: 'the archive has a gap',
  behind: 'the reachable replicas of a shard are behind',
} as const

export interface BackupPlanRunnerOptions extends Omit<BackupJobOptions, 'destination' | 'scrubber'> {
  /** Indexed by group. */
  readonly logs: readonly LogArchiverOptions[]
  readonly clock: Clock
  /** Null without shards. */
  readonly shardLogs: ShardLogs | null
  /** Fails if the destinations of earlier plans hang: each blocks one of this process's four I/O threads. */
  readonly mayOpen: () => Error | null
  /** Fails if this node needs the space on the destination's disk itself. */
  readonly hasRoom: (done: Callback) => void
}

export class BackupPlanRunner {
  readonly #options: BackupPlanRunnerOptions
  readonly #backups: BackupJob
  readonly #log: LogArchiveJob
  readonly archiver: NodeArchiver
  readonly #scrubber: BackupScrubber
  #destination: LeaderDestination | null = null
  /** This node's key can decrypt what is at the destination. */
  #isChecked = false
  /** Callers that wait for the destination to open. */
  readonly #waiting: Callback<LeaderDestination>[] = []
  /** When reading its key began; null if that is not in progress. */
  #openedMs: number | null = null
  #isLeading = false
  #leadsSinceMs = 0
  #isSilent = false
  /** 'running': the node may write although it no longer leads. 'late': the destination did not answer in time. */
  #flush: 'none' | 'running' | 'late' = 'none'

  constructor(options: BackupPlanRunnerOptions) {
    const { logMs } = options
    const destination = (done: Callback<LeaderDestination>): void => this.#open(done)
    this.#options = options
    this.archiver = new NodeArchiver(options.logs, options.shardLogs)
    const leads = (): boolean => logMs() !== null
    this.#scrubber = new BackupScrubber({ ...options, destination, leads })
    this.#backups = new BackupJob({ ...options, destination, scrubber: this.#scrubber })
    this.#log = new LogArchiveJob({
      ...options,
      archiver: this.archiver,
      backups: this.#backups,
      leads,
      destination,
    })
  }

  tick(): void {
    const atMs = this.#options.logMs()
    const hasBegun = atMs !== null && !this.#isLeading
    this.#isLeading = atMs !== null
    if (atMs === null) return this.releaseSource()
    if (hasBegun) {
      this.#leadsSinceMs = atMs
      this.#backups.onLeadership()
      this.#log.onLeadership()
      this.#scrubber.onLeadership()
    }
    this.#checkTimeout()
    this.#backups.tick(atMs)
    if (this.#options.plan.log) this.#log.tick()
    const { newestMs } = this.#backups
    if (newestMs !== null) this.#scrubber.tick(newestMs)
  }

  /**
   * Archives the rest of the log at shutdown, and calls `done` within FLUSH_MS. Applied entries are committed, so it is
   * safe to archive them while the next leader does the same.
   */
  flush(done: () => void): void {
    const { plan, clock, logger } = this.#options
    if (!plan.log || this.#backups.baseBackups.length === 0) return done()
    this.#flush = 'running'
    const end = (state: 'none' | 'late', error: string | null): void => {
      if (this.#flush !== 'running') return
      this.#flush = state
      timer.cancel()
      if (error !== null)
        logger.warn('The last log entries could not be archived', {
          event: 'log_archive_incomplete',
          location: plan.destination,
          error,
        })
      done()
    }
    const timer = clock.setTimer(FLUSH_MS, () => end('late', `not finished within ${FLUSH_MS / 1000} s`))
    this.#log.flush((error, outcome) => end('none', error === null ? FLUSH_PROBLEMS[outcome] : error.message))
  }

  /** Releases the local files that work in progress holds, whether or not the destination responds. */
  releaseSource(): void {
    this.#backups.releaseSource()
  }

  /** A file system call is in progress. It blocks a thread, possibly forever. */
  get holdsThread(): boolean {
    const { folder } = this.#options.plan
    return this.#openedMs !== null || (folder !== null && this.#destination?.isBusy === true)
  }

  get isHanging(): boolean {
    return this.holdsThread && (this.#flush !== 'none' || this.#silentMs() > RESPONSE_TIMEOUT_MS)
  }

  /** The group's log may be compacted up to here. */
  freeIndex(group: number): number {
    return this.#options.plan.log && this.#isLeading
      ? this.archiver.freeIndex(group)
      : Number.POSITIVE_INFINITY
  }

  get metrics(): Omit<BackupMetrics, 'lastMs' | 'isFailing'> {
    const { isRunning, durationMs, failures } = this.#backups
    const { plan } = this.#options
    return {
      everyMs: plan.everyMs,
      isRunning,
      durationMs,
      failures: failures + this.#log.attempts.failures,
      damaged: this.#isLeading ? this.#scrubber.damaged.size : 0,
      logMs: plan.log ? this.archiver.untilMs : null,
    }
  }

  get report(): BackupReport {
    const { plan, logMs, wallTime } = this.#options
    const { history, isListed, newestMs, surplus, hasGap, isRunning, attempts } = this.#backups
    const { untilMs } = this.archiver
    const nowMs = this.#isLeading ? logMs() : null
    const work =
      nowMs === null
        ? null
        : {
            ...{
              surplus,
              hasGap,
              isRunning,
              silentMs: this.#silentMs(),
              damaged: this.#scrubber.damaged.size,
            },
            ledMs: nowMs - this.#leadsSinceMs,
            newestMs: isListed ? (newestMs ?? 0) : null,
            archivedMs: untilMs && (wallTime.whenShown(untilMs, nowMs) ?? nowMs),
            backupError: attempts.error,
            archiveError: this.#log.attempts.error,
          }
    return { everyMs: plan.everyMs, hasArchive: plan.log, work, history }
  }

  #open(done: Callback<LeaderDestination>): void {
    const { plan, clock, logMs, hasRoom, mayOpen } = this.#options
    if (this.#destination !== null && this.#isChecked) return done(null, this.#destination)
    this.#waiting.push(done)
    if (this.#waiting.length > 1) return
    const end: Callback<LeaderDestination> = (...completion) => {
      this.#isChecked = completion[0] === null
      for (const next of this.#waiting.splice(0)) next(...completion)
    }
    const refused = mayOpen()
    if (refused !== null) return end(refused, undefined)
    this.#openedMs = clock.monotonicMs()
    // Opened again each time, because the key may have changed.
    plan.open((error, target) => {
      this.#openedMs = null
      if (error !== null) return end(error, undefined)
      const destination = new LeaderDestination({
        target,
        clock,
        hasRoom,
        leads: () => logMs() !== null || this.#flush === 'running',
        mayFinish: (next) => this.#backups.mayFinish(next),
      })
      this.#destination = destination
      // The archiver would otherwise write there without reading anything first.
      checkKey(destination, (refusal) => end(refusal, destination))
    })
  }

  #silentMs(): number {
    const nowMs = this.#options.clock.monotonicMs()
    return Math.max(this.#destination?.silentMs(nowMs) ?? 0, nowMs - (this.#openedMs ?? nowMs))
  }

  #checkTimeout(): void {
    const { destination } = this.#options.plan
    const isSilent = this.#silentMs() > RESPONSE_TIMEOUT_MS
    if (isSilent) this.releaseSource()
    if (isSilent && !this.#isSilent) {
      this.#backups.attempts.ended(codedError('ETIMEDOUT', `${destination} has not responded for a minute`))
    }
    this.#isSilent = isSilent
  }
}
