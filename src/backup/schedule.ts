/**
 * Backup schedule: checks a few times a second whether this node leads and which plan is configured, runs that plan,
 * and keeps the metrics across changes of the plan.
 */

import { type BackupMetrics, NO_BACKUPS } from '../api/backup-metrics.ts'
import type { BackupPlan } from '../api/backup-plan.ts'
import type { BackupApi } from '../api/execute.ts'
import type { Group } from '../api/group.ts'
import type { Groups } from '../api/groups.ts'
import type { ShardMap } from '../api/shard-map.ts'
import type { Clock, Timer } from '../lib/clock.ts'
import { codedError } from '../lib/coded-error.ts'
import type { Logger } from '../lib/logger.ts'
import type { Random } from '../lib/random.ts'
import { errorMeaning } from '../protocol/errors.ts'
import type { Callback } from '../storage/disk.ts'
import type { Log } from '../storage/wal/types.ts'
import { checkShards } from './captured-state.ts'
import { checkRoom, type DataDisk } from './free-space.ts'
import { BackupPlanRunner } from './plan-runner.ts'
import { RestorePointMarker } from './restore-point-marker.ts'

const POLL_MS = 250
/** The polling interval while there is no plan. */
const IDLE_MS = 2_000
/** No new destination is opened while this many destinations of earlier plans hang. */
const HANGING_MAX = 2

export interface BackupScheduleOptions extends DataDisk {
  readonly plan: () => BackupPlan | null
  readonly clusterId: string
  readonly group: Group
  readonly groups: Groups
  readonly shardMap: ShardMap
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly log: Log
  readonly sources: BackupApi
}

export class BackupSchedule {
  readonly #options: BackupScheduleOptions
  readonly #marker: RestorePointMarker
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
    this.#marker = new RestorePointMarker(options.groups, options.clock)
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
    if (present?.log === true) this.#marker.tick()
    this.#timer = clock.setTimer(present === null ? IDLE_MS : POLL_MS, this.#poll)
  }

  #noteLeader(): void {
    const { group } = this.#options
    if (group.leaderTimeMs() !== null) this.#ledLast = true
    else if (group.cluster.leader !== 0 && !this.#isLeaving) this.#ledLast = false
  }

  /** The shutdown begins. A leader still archives its log in stop(), because its successor may be stopping too. */
  leave(done: () => void): void {
    this.#noteLeader()
    this.#isLeaving = true
    if (this.#plan?.log === true) this.#marker.markLast(done)
    else done()
  }

  stop(done: () => void): void {
    this.#noteLeader()
    this.#isStopped = true
    this.#runner?.releaseSource()
    this.#timer?.cancel()
    if (this.#ledLast && this.#runner !== null) this.#runner.flush(done)
    else done()
  }

  /** R9: the archive allows the group's log to be compacted up to here. */
  freeIndex(group: number): number {
    return this.#runner?.freeIndex(group) ?? Number.POSITIVE_INFINITY
  }

  /** A normal exit of the process would wait for a destination, possibly forever. */
  get isHanging(): boolean {
    return [...this.#former, this.#runner].some((runner) => runner?.isHanging === true)
  }

  get metrics(): BackupMetrics {
    const metrics = this.#runner?.metrics ?? NO_BACKUPS
    return { ...metrics, failures: this.#failures + metrics.failures }
  }

  #makeRunner(plan: BackupPlan): BackupPlanRunner {
    const { group, groups, clusterId, clock, random, logger, log, sources } = this.#options
    const { wallTime, sharding } = group.state
    const logs = Array.from({ length: sharding.count + 1 }, (_, id) => ({
      clusterId,
      log,
      group: id,
      shards: sharding.count,
      wallMs: () => wallTime.toWall(Math.max(group.state.stampMs, group.logTimeMs())),
      // Backups are dated in the meta group's log time, and a shard's segments by their catalog records.
      toWall: (logMs: number) => wallTime.pastToWall(logMs),
      appliedIndex: () => groups.get(id)?.cluster.appliedIndex ?? 0,
    }))
    return new BackupPlanRunner({
      clusterId,
      clock,
      random,
      logger,
      logs,
      plan,
      wallTime,
      logMs: () => (plan === this.#plan && !this.#isStopped ? group.leaderTimeMs() : null),
      appliedIndex: () => group.cluster.appliedIndex,
      openSource: (done) => sources.open(group.ownReadOptions('linearizable'), done),
      confirm: (done) => this.#confirm(done),
      checkShards: () => checkShards(this.#options),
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
