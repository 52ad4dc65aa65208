/**
 * Backup schedule: checks a few times a second whether this node leads and which plan is configured, runs that plan,
 * and keeps the metrics across changes of the plan.
 */

import { type BackupMetrics, NO_BACKUPS } from '../api/backup-metrics.ts'
import { type BackupPlan, NO_ARCHIVE_WITH_SHARDS } from '../api/backup-plan.ts'
import type { BackupApi } from '../api/execute.ts'
import type { Group } from '../api/group.ts'
import type { Clock, Timer } from '../lib/clock.ts'
import { codedError } from '../lib/coded-error.ts'
import type { Logger } from '../lib/logger.ts'
import type { Random } from '../lib/random.ts'
import { errorMeaning } from '../protocol/errors.ts'
import type { Callback } from '../storage/disk.ts'
import type { Log } from '../storage/wal/types.ts'
import { checkRoom, type DataDisk } from './free-space.ts'
import { BackupPlanRunner } from './plan-runner.ts'

const POLL_MS = 250
/** The polling interval while there is no plan. */
const IDLE_MS = 2_000
/** No new destination is opened while this many destinations of earlier plans hang. */
const HANGING_MAX = 2

export interface BackupScheduleOptions extends DataDisk {
  readonly plan: () => BackupPlan | null
  readonly clusterId: string
  readonly group: Group
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly log: Log
  readonly sources: BackupApi
}

export class BackupSchedule {
  readonly #options: BackupScheduleOptions
  #plan: BackupPlan | null = null
  #runner: BackupPlanRunner | null = null
  /** The runners of earlier plans whose destinations have not responded yet. */
  #former: readonly BackupPlanRunner[] = []
  /** The failures of earlier plans. */
  #failures = 0
  #timer: Timer | null = null
  #isStopped = false
  #isLeaving = false
  /** No other node was seen to lead between this node's last term as leader and the start of its shutdown. */
  #ledLast = false

  constructor(options: BackupScheduleOptions) {
    this.#options = options
  }

  start(): void {
    this.#poll()
  }

  readonly #poll = (): void => {
    const { plan, clock } = this.#options
    const present = plan()
    if (present !== this.#plan) {
      this.#failures = this.metrics.failures
      this.#runner?.releaseSource()
      this.#former = [...this.#former, ...(this.#runner === null ? [] : [this.#runner])].filter(
        ({ holdsThread }) => holdsThread,
      )
      this.#plan = present
      this.#runner = present === null ? null : this.#makeRunner(present)
    }
    this.#noteLeader()
    this.#runner?.tick()
    this.#timer = clock.setTimer(present === null ? IDLE_MS : POLL_MS, this.#poll)
  }

  #noteLeader(): void {
    const { group } = this.#options
    if (group.leaderTimeMs() !== null) this.#ledLast = true
    else if (group.cluster.leader !== 0 && !this.#isLeaving) this.#ledLast = false
  }

  /** The shutdown begins. A leader still archives its log in stop(), because its successor may be stopping too. */
  leave(): void {
    this.#noteLeader()
    this.#isLeaving = true
  }

  stop(done: () => void): void {
    this.#noteLeader()
    this.#isStopped = true
    this.#runner?.releaseSource()
    this.#timer?.cancel()
    if (this.#ledLast && this.#runner !== null) this.#runner.flush(done)
    else done()
  }

  /** R9: the archive allows the log to be compacted up to here. */
  get freeIndex(): number {
    return this.#runner?.freeIndex ?? Number.POSITIVE_INFINITY
  }

  /** A normal exit of the process would wait for a destination, possibly forever. */
  get isHanging(): boolean {
    return [...this.#former, this.#runner].some((runner) => runner?.isHanging === true)
  }

  get metrics(): BackupMetrics {
    const metrics = this.#runner?.metrics ?? NO_BACKUPS
    // An archive that is configured but refused must look empty, so that its alert fires.
    const logMs = metrics.logMs ?? (this.#plan?.log ? 0 : null)
    return { ...metrics, logMs, failures: this.#failures + metrics.failures }
  }

  #makeRunner(plan: BackupPlan): BackupPlanRunner {
    const { group, clusterId, clock, random, logger, log, sources } = this.#options
    const { wallTime, sharding } = group.state
    // A node may learn of its shards only when it joins. Backups without the log are better than none.
    const refusesLog = plan.log && sharding.hasShards
    if (refusesLog)
      logger.error(`${NO_ARCHIVE_WITH_SHARDS}. Backups continue without it`, {
        event: 'log_archive_unsupported',
      })
    return new BackupPlanRunner({
      clusterId,
      clock,
      random,
      logger,
      log,
      group: group.id,
      plan: refusesLog ? { ...plan, log: false } : plan,
      wallTime,
      logMs: () => (plan === this.#plan && !this.#isStopped ? group.leaderTimeMs() : null),
      wallMs: () => wallTime.toWall(Math.max(group.state.stampMs, group.logTimeMs())),
      toWall: (logMs) => wallTime.pastToWall(logMs),
      appliedIndex: () => group.cluster.appliedIndex,
      openSource: (done) => sources.open(group.ownReadOptions('linearizable'), done),
      confirm: (done) => this.#confirm(done),
      mayOpen: () => this.#refusal(),
      hasRoom: (done) => (plan.folder === null ? done(null) : checkRoom(this.#options, plan.folder, done)),
    })
  }

  #refusal(): Error | null {
    if (this.#former.filter(({ holdsThread }) => holdsThread).length < HANGING_MAX) return null
    return codedError(
      'ETIMEDOUT',
      'previous backup destinations are still not responding; fix those mounts first',
    )
  }

  #confirm(done: Callback): void {
    const { group } = this.#options
    group.readBarrier(group.ownReadOptions('linearizable'), (error) =>
      done(error === null ? null : codedError(error, errorMeaning(error))),
    )
  }
}
