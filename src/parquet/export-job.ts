/**
 * Parquet export: a leader job that starts the flushes which tables' policies ask for, takes over those that no node is
 * running any more, and runs them one at a time. It also ends the jobs that report the removal of files. Each
 * destination has an instance of it.
 */

import type { JobPass, JobSteps, LeaderJob, OwnCommand } from '../api/group.ts'
import { internalCommands } from '../engine/commands/command-table.ts'
import { isInShards } from '../engine/shards/task-scheduling.ts'
import { isUnfinished, OUTDATED, type TableJob } from '../engine/tables/maintenance/definitions.ts'
import { isPerOwner } from '../engine/tables/maintenance/directories.ts'
import { FILES_REMOVED } from '../engine/tables/maintenance/finish.ts'
import { encodeStep, type JobStep } from '../engine/tables/maintenance/job-steps.ts'
import { OwnerRecords } from '../engine/tables/maintenance/owner-records.ts'
import { writeU32 } from '../lib/bytes.ts'
import type { Clock } from '../lib/clock.ts'
import { isOwned, type TableDefinition } from '../sql/schema/definition.ts'
import type { ExportQueues } from './export-queues.ts'
import { type FlushHost, SharedFlush } from './flush.ts'
import { OwnersFlush } from './owners/owners-flush.ts'
import { MANIFEST, tableDirectory } from './paths.ts'

/** The pause between two checks for due tables, unless a job changes its state earlier. */
const POLL_MS = 500
/** How long a flush waits at its end for this node's directory, or for those of all owners. */
const RECONCILE_MS = 1_000
const RECONCILE_OWNERS_MS = 30_000
/** How long a flush to a bucket waits for a failed update of its manifests to be retried. */
const MANIFEST_RETRY_MS = 25_000
/** The pause after a job could not be taken. */
const RETRY_MS = 1_000
/** The pause after a failed flush: a full or broken disk would fail the next one too. */
const FAILURE_MS = 30_000

export interface ParquetExportJobOptions extends FlushHost {
  readonly self: string
  readonly clock: Clock
  readonly queues: ExportQueues
  /** Whether this node's copy of the directory matches the replicated state. */
  readonly isReconciled: (folder: string) => boolean
  /** Whether the last attempt to make it match has failed. */
  readonly hasFailed: (folder: string) => boolean
}

export class ParquetExportJob implements LeaderJob {
  readonly name: string
  readonly intervalMs = 0
  readonly #options: ParquetExportJobOptions
  #flush: SharedFlush | OwnersFlush | null = null
  /** Policies start no flush before this monotonic time. */
  #policiesMs = 0
  /** For each USER table in which no owner was due, its number of changes at that time. */
  readonly #waiting = new Map<number, number>()

  constructor(options: ParquetExportJobOptions) {
    this.name = options.destination.type === 's3' ? 'parquet_export_s3' : 'parquet_export'
    this.#options = options
  }

  *run(pass: JobPass): JobSteps {
    const { tables, clock, queues } = this.#options
    const { epoch, flushes } = tables.maintenance
    const nextFlush =
      flushes.find(({ tableId }) => this.#serves(tables.definitions.tableById(tableId))) ?? null
    if (nextFlush !== null && !isWritten(nextFlush) && !queues.enter(this)) return
    const beganMs = clock.monotonicMs()
    const pauseMs = nextFlush === null ? null : yield* this.#advance(pass, nextFlush)
    queues.leave(this)
    if (pauseMs === null && (beganMs < this.#policiesMs || !(yield* this.#beginDue(pass))))
      yield* this.#endCleanup(pass)
    const untilMs = beganMs + (pauseMs ?? POLL_MS)
    while (tables.maintenance.epoch === epoch && clock.monotonicMs() < untilMs) yield* pass.sleep(0)
  }

  stop(): void {
    this.#options.queues.leave(this)
    this.#flush?.stop()
    this.#flush = null
    this.#waiting.clear()
  }

  /** Runs or ends the oldest unfinished flush. Returns the pause after that, or null if nothing can be done for it. */
  *#advance(pass: JobPass, job: TableJob): JobSteps<number | null> {
    const { tables, self, clock } = this.#options
    const { number } = job
    if (isWritten(job)) {
      yield* this.#end(pass, job)
      return 0
    }
    const table = tables.definitions.tableById(job.tableId)
    const storage = tables.maintenance.storage(table?.options.storage ?? '')
    if (table === null || storage === null) return null
    const take: JobStep = { kind: 'take', job: number, node: self, folder: tableDirectory(storage, table) }
    if (!isStepDone(yield* pass.submit(stepCommand(take)))) return RETRY_MS
    const Kind = isOwned(table) ? OwnersFlush : SharedFlush
    let isOver = false
    this.#flush = new Kind(this.#options, number, () => {
      isOver = true
      if (tables.maintenance.job(number)?.state === 'failed')
        this.#policiesMs = clock.monotonicMs() + FAILURE_MS
    })
    while (!isOver && this.#isUnfinished(number)) yield* pass.sleep(0)
    if (isOver) this.#flush = null
    else this.stop()
    return POLL_MS
  }

  /**
   * Everything is written. Waiting ensures that manifest.json is up to date when the job shows as completed. This
   * node's disk is only one of several copies, so the job completes without it. A bucket is the only copy.
   */
  *#end(pass: JobPass, job: TableJob): JobSteps {
    const { destination, isReconciled, hasFailed } = this.#options
    const { number, folder } = job
    const waitedMs = pass.nowMs() - job.updatedMs
    if (destination.type === 'filesystem') {
      const waitMs = isPerOwner(folder) ? RECONCILE_OWNERS_MS : RECONCILE_MS
      if (isReconciled(folder) || waitedMs >= waitMs) yield* complete(pass, job, '')
    } else if (!hasFailed(folder)) {
      if (isReconciled(folder)) yield* complete(pass, job, '')
    } else if (waitedMs >= MANIFEST_RETRY_MS) {
      const message = `${job.message}, but could not update ${MANIFEST}: see the log. The nodes keep trying`
      yield* pass.submit(stepCommand({ kind: 'end', job: number, file: -1, state: 'failed', message }))
    }
  }

  /** Whether the table's files belong to this job's group and destination. */
  #serves(table: TableDefinition | null): boolean {
    if (table === null || isInShards(this.#options.group.state.sharding, table)) return false
    const { maintenance } = this.#options.tables
    const { folder = '' } =
      maintenance.directoryOf(table.id) ?? maintenance.storage(table.options.storage) ?? {}
    return this.#options.destination.has(folder)
  }

  #isUnfinished(number: number): boolean {
    const job = this.#options.tables.maintenance.job(number)
    return job !== null && isUnfinished(job)
  }

  /** Begins the flushes that policies ask for; false if there are none. */
  *#beginDue(pass: JobPass): JobSteps<boolean> {
    const all = this.#options.tables.definitions.tables.filter(
      (table) => hasPolicy(table) && this.#serves(table),
    )
    const due = all.filter((table) => this.#isDue(table)).map(({ id }) => id)
    const ids = due.length > 0 ? due : yield* this.#withDueOwners(pass, all)
    if (ids.length > 0) yield* pass.submit(flushCommand(ids, due.length === 0))
    return ids.length > 0
  }

  #isDue({ id, kind, options, createdMs }: TableDefinition): boolean {
    const { flushRows, flushSeconds } = options
    const { tables, stampMs } = this.#options
    const archive = tables.maintenance.directoryOf(id)
    const changes = tables.maintenance.unwritten(id, tables.changesOf(id))
    if (changes === 0) return false
    // In a USER table, the row threshold applies to each owner separately.
    if (flushRows > 0 && kind !== 'user' && changes >= flushRows) return true
    const sinceMs = stampMs() - (archive?.updatedMs ?? createdMs)
    return flushSeconds > 0 && sinceMs >= flushSeconds * 1_000
  }

  /** The USER tables in which an owner has as many changes as the policy says. Writes maintain lists of such owners. */
  *#withDueOwners(pass: JobPass, all: readonly TableDefinition[]): JobSteps<number[]> {
    const { tables } = this.#options
    const ids: number[] = []
    for (const { id, kind, options } of all) {
      if (kind !== 'user' || options.flushRows === 0 || tables.changesOf(id) === this.#waiting.get(id))
        continue
      // Set before the read: if that fails, the next pass skips this table and reaches the others.
      this.#waiting.set(id, tables.changesOf(id))
      const owners = yield* pass.read(new OwnerRecords(id).range('due'), 1)
      if (owners.length === 0 && tables.maintenance.directoryOf(id)?.changes !== OUTDATED) continue
      this.#waiting.delete(id)
      ids.push(id)
    }
    return ids
  }

  *#endCleanup(pass: JobPass): JobSteps {
    const { tables, group, destination, isReconciled, hasFailed } = this.#options
    const isOfShards = (folder: string): boolean => group.state.sharding.hasShards && isPerOwner(folder)
    const isClean = (folder: string): boolean =>
      destination.has(folder) && !isOfShards(folder) && isReconciled(folder) && !hasFailed(folder)
    const job = tables.maintenance.jobs.find(
      ({ kind, state, folder }) => kind === 'cleanup' && state === 'running' && isClean(folder),
    )
    if (job !== undefined) yield* complete(pass, job, FILES_REMOVED)
  }
}

function isWritten({ state, file }: TableJob): boolean {
  return state === 'running' && file < 0
}

function hasPolicy({ id, kind, options }: TableDefinition): boolean {
  return id !== 0 && kind !== 'stream' && (options.flushRows > 0 || options.flushSeconds > 0)
}

function* complete(pass: JobPass, { number }: TableJob, message: string): JobSteps {
  yield* pass.submit(stepCommand({ kind: 'end', job: number, file: -1, state: 'completed', message }))
}

export function stepCommand(step: JobStep): OwnCommand {
  return { code: internalCommands.stepJob.code, args: [encodeStep(step)] }
}

/** False if the job was no longer in the state that the step was made for. */
export function isStepDone(reply: Buffer): boolean {
  return reply.toString('latin1') === ':1\r\n'
}

/** The command that begins flushes of these tables. `isOnlyDue` limits them to owners at the row threshold. */
export function flushCommand(tables: readonly number[], isOnlyDue = false): OwnCommand {
  const ids = Buffer.allocUnsafe(4 * tables.length)
  for (const [i, id] of tables.entries()) writeU32(ids, 4 * i, id)
  return { code: internalCommands.beginFlushes.code, args: isOnlyDue ? [ids, Buffer.from('DUE')] : [ids] }
}
