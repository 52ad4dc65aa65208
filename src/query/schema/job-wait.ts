/** A statement's wait for the job of its pending change (Q18). It shows the job's progress, and passes on a cancel. */

import { progressOfJob } from '../../api/backfill-scan.ts'
import { awaitShards } from '../../api/catalog-wait.ts'
import { StatementFailure } from '../../api/command-error.ts'
import type { ExecuteResult } from '../../api/execute.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { isUnfinished, jobNumber, type TableJob } from '../../engine/tables/maintenance/definitions.ts'
import { encodeStep } from '../../engine/tables/maintenance/job-steps.ts'
import { type Backoff, backoffMs } from '../../lib/backoff.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { isUnvalidated } from '../../sql/schema/pending-change.ts'
import { showIndexProgress } from '../backfill/index-progress.ts'
import type { StatementCall } from '../call.ts'
import type { QueryHost } from '../host.ts'
import { wait } from '../runtime/driver.ts'
import { refusal } from '../runtime/outcome.ts'
import { poll, type WaitingCaller } from '../waits.ts'
import { stillValidating } from './change-schema.ts'
import { failureOfJob } from './job-failure.ts'

/** How long a statement tries to end its job, which is enough for several elections. */
const CANCEL_MS = 30_000
const CANCEL_BACKOFF: Backoff = { initialMs: 20, maxMs: 1_000 }

/**
 * For the statement that has started the job. On a connection, whatever stops the statement also ends the job. A
 * request ends it only if it is canceled, so that a change can outlast the timeouts of HTTP.
 */
export function* awaitOwnJob(call: StatementCall, id: string): Pauses {
  const { host, control, session, options } = call
  const { group } = host
  const hasEnded = (): boolean => {
    const job = jobOf(host, id)
    if (job?.state !== 'running') return true
    const table = group.state.tables.definitions.tableById(job.tableId)
    const index = table?.pending?.indexes.find(isUnvalidated)
    if (table && index) showIndexProgress(call, table, index, progressOfJob(job))
    return false
  }
  try {
    yield* poll(host.clock, call, hasEnded)
    const failure = control.failure ?? new SqlFailure('QUERY_TIMEOUT')
    if ((!call.isRequest || failure.code === 'CANCELED') && !hasEnded()) {
      yield* cancelJob(call, id)
      // The job may have ended first.
      if (jobOf(host, id)?.state === 'cancelled') {
        yield* wait<unknown>((done) => awaitShards(group, host.clock, options, done))
        throw new StatementFailure(failure)
      }
    }
  } finally {
    session.indexProgress = undefined
  }
  yield* awaitJob(host, call, id)
}

/** Returns once the job has ended in any way, or the cluster has been unavailable for too long. */
function* cancelJob({ host, actor }: StatementCall, id: string): Pauses {
  const { clock, group, holders } = host
  const message = `Canceled by ${actor.user}`
  const step = encodeStep({ kind: 'end', job: jobNumber(id), file: -1, state: 'cancelled', message })
  const untilMs = clock.monotonicMs() + CANCEL_MS
  for (let retries = 0; ; retries++) {
    yield* wait<ExecuteResult>((done) =>
      group.submit({ code: internalCommands.stepJob.code, args: [step] }, done),
    )
    if (jobOf(host, id)?.state !== 'running' || holders.isLeaving || clock.monotonicMs() >= untilMs) return
    yield* wait((done) => clock.setTimer(backoffMs(CANCEL_BACKOFF, retries), done))
  }
}

/** Waits until the deadline at most. Throws StatementFailure unless the change commits. */
export function* awaitJob(host: QueryHost, caller: WaitingCaller, id: string): Pauses {
  yield* poll(host.clock, caller, () => jobOf(host, id)?.state !== 'running')
  const job = jobOf(host, id)
  if (job === null) throw refusal('UNKNOWN_OUTCOME', `job ${id} has ended and is no longer in system.jobs`)
  if (job.state === 'completed') return
  if (isUnfinished(job))
    throw stillValidating({ namespace: job.namespace, name: job.table }, `job ${id} in system.jobs`)
  // M9: a shard enforces the pending constraints until it has the rollback. The failure is true either way.
  yield* wait<unknown>((done) => awaitShards(host.group, host.clock, caller.options, done))
  throw new StatementFailure(failureOfJob(job))
}

function jobOf({ group }: QueryHost, id: string): TableJob | null {
  return group.state.tables.maintenance.job(jobNumber(id))
}
