/**
 * Backup schedule: checks a few times a second whether this node leads and which plan is configured, runs that plan,
 * keeps the metrics across changes of the plan, and reports to the other nodes.
 */

import { NO_BACKUPS } from '../api/backup-metrics.ts'
import type { BackupPlan } from '../api/backup-plan.ts'
import type { BackupApi, NodeMetrics } from '../api/execute.ts'
import type { Groups } from '../api/groups.ts'
import type { ShardTunnels } from '../api/shard-tunnels.ts'
import type { Timer } from '../lib/clock.ts'
import { codedError } from '../lib/coded-error.ts'
import type { Logger } from '../lib/logger.ts'
import type { Random } from '../lib/random.ts'
import { errorMeaning } from '../protocol/errors.ts'
import { META_GROUP } from '../protocol/shards.ts'
import type { Callback } from '../storage/disk.ts'
import type { Log } from '../storage/wal/types.ts'
import { BackupReports, type BackupReportsOptions } from './backup-reports.ts'
import { checkRoom, type DataDisk } from './free-space.ts'
import { NO_REPORT } from './judge-backups.ts'
import { LogServer } from './log-server.ts'
import { BackupPlanRunner, FLUSH_MS } from './plan-runner.ts'
import { RestorePointMarker } from './restore-point-marker.ts'
import { ShardLogs } from './shard-logs.ts'

const POLL_MS = 250
/** The polling interval while there is no plan. */
const IDLE_MS = 2_000
/** No new destination is opened while this many destinations of earlier plans hang. */
const HANGING_MAX = 2
/** The end of a move waits at most this long for the archive, whose destination may be down. */
const MOVE_WAIT_MS = 60_000

export interface BackupScheduleOptions extends DataDisk, BackupReportsOptions {
  readonly plan: () => BackupPlan | null
  readonly clusterId: string
  readonly groups: Groups
  readonly tunnels: ShardTunnels
  readonly random: Random
  readonly logger: Logger
  readonly log: Log
  readonly sources: BackupApi
}

export class BackupSchedule {
  readonly reports: BackupReports
  readonly #options: BackupScheduleOptions
  readonly #marker: RestorePointMarker
  /** Null without shards. */
  readonly #shards: { readonly server: LogServer; readonly logs: ShardLogs } | null = null
  /** By shard: the last move that has asked whether it may end, and when it first did. */
  readonly #moves: { readonly generation: number; readonly sinceMs: number }[] = []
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
    this.reports = new BackupReports(options, () => this.#runner?.report ?? NO_REPORT)
    this.#marker = new RestorePointMarker(options.groups, options.clock)
    if (options.groups.shardCount === 0) return
    const server = new LogServer(options)
    this.#shards = { server, logs: new ShardLogs({ ...options, meta: options.group, server }) }
  }

  start(): void {
    this.#poll()
  }

  readonly #poll = (): void => {
    const { plan, clock } = this.#options
    const present = plan()
    if (present !== this.#plan) {
      this.#failures += this.#runner?.metrics.failures ?? 0
      this.#runner?.releaseSource()
      this.#former = [...this.#former, ...(this.#runner === null ? [] : [this.#runner])].filter(
        ({ holdsThread }) => holdsThread,
      )
      this.#plan = present
      if (present?.log === true) this.#shards?.server.renewLease()
      this.#runner = present === null ? null : this.#makeRunner(present)
    }
    this.#noteLeader()
    this.#runner?.tick()
    this.reports.tick()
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
    if (this.#plan?.log !== true) return done()
    if (this.#ledLast) this.#announceStop(true, () => {})
    this.#marker.markLast((isMissed) => {
      if (isMissed)
        this.#options.logger.warn(
          'No restore point was marked at shutdown, so the archive may lack the latest writes',
          { event: 'restore_point_missed' },
        )
      done()
    })
  }

  #announceStop(isStopping: boolean, done: () => void): void {
    if (this.#shards === null || this.#runner === null || this.#shards.logs.isStopping === isStopping)
      return done()
    this.#shards.logs.isStopping = isStopping
    this.#runner.archiver.poll(done)
  }

  /** M21: whether the shard's move must wait, because only its old replica may have some unarchived entries. */
  needsReplica(shard: number): boolean {
    const { group, clock } = this.#options
    const { move, generation = 0 } = group.state.sharding.placement.shards[shard - 1] ?? {}
    if (this.#plan?.log !== true || move?.from == null) return false
    const known = this.#moves[shard]
    const sinceMs = known?.generation === generation ? known.sinceMs : clock.monotonicMs()
    this.#moves[shard] = { generation, sinceMs }
    return (
      clock.monotonicMs() - sinceMs < MOVE_WAIT_MS &&
      this.#runner?.archiver.dependsOn(move.from.node, shard) === true
    )
  }

  stop(done: () => void): void {
    this.#noteLeader()
    this.#isStopped = true
    this.#runner?.releaseSource()
    this.#timer?.cancel()
    // A successor that is stopping too may flush while its predecessor still does.
    const untilMs = this.#options.clock.monotonicMs() + FLUSH_MS
    const end = (): void =>
      this.#shards === null ? done() : this.#shards.server.awaitArchiver(untilMs, done)
    if (this.#ledLast && this.#runner !== null) this.#runner.flush(() => this.#announceStop(false, end))
    else end()
  }

  /** R9: the archive allows the group's log to be compacted up to here. */
  freeIndex(group: number): number {
    return (this.#shards?.server ?? this.#runner)?.freeIndex(group) ?? Number.POSITIVE_INFINITY
  }

  /** A normal exit of the process would wait for a destination, possibly forever. */
  get isHanging(): boolean {
    return [...this.#former, this.#runner].some((runner) => runner?.isHanging === true)
  }

  get measurements(): Pick<NodeMetrics, 'backups' | 'backupStatus'> {
    const metrics = this.#runner?.metrics ?? NO_BACKUPS
    const { status } = this.reports
    const isFailing = status.problems.some(({ kind }) => kind === 'backup')
    const failures = this.#failures + metrics.failures
    return { backups: { ...metrics, failures, isFailing, lastMs: status.lastMs }, backupStatus: status }
  }

  #makeRunner(plan: BackupPlan): BackupPlanRunner {
    const { group, clusterId, clock, random, logger, log, sources } = this.#options
    const { wallTime, sharding } = group.state
    const shardLogs = this.#shards?.logs ?? null
    const logs = Array.from({ length: sharding.count + 1 }, (_, id) => ({
      clusterId,
      log: id === META_GROUP ? log : (shardLogs ?? log),
      group: id,
      shards: sharding.count,
      wallMs: () => wallTime.toWall(Math.max(group.state.stampMs, group.logTimeMs())),
      // Backups are dated in the meta group's log time, and a shard's segments by their catalog records.
      toWall: (logMs: number) => wallTime.pastToWall(logMs),
      appliedIndex: () => (id === META_GROUP ? group.cluster.appliedIndex : (shardLogs?.lastIndex(id) ?? 0)),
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
      shardLogs,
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
