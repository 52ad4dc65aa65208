/** The scans of the leader's job (Q18, Q22). Each runs on a driver of its own, and sends its commands itself. */

import {
  type BackfillProgress,
  type BackgroundScan,
  backfillKeys,
  type ScanOutcome,
  type StartScan,
} from '../../api/backfill-scan.ts'
import type { ExecuteResult, Session } from '../../api/execute.ts'
import type { OwnCommand } from '../../api/group.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { encodeStep } from '../../engine/tables/maintenance/job-steps.ts'
import { batchFailureOf, encodeBackfill, type TableWork } from '../../engine/write-plans/backfill.ts'
import { linksOf } from '../../engine/write-plans/key-link.ts'
import { shapeOf } from '../../engine/write-plans/table-shape.ts'
import { must } from '../../lib/assert.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { limits } from '../../protocol/limits.ts'
import { isErrorReply } from '../../protocol/reply.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { foreignKeysOf, type TableDefinition } from '../../sql/schema/definition.ts'
import { drive, wait } from '../runtime/driver.ts'
import { thrownError } from '../runtime/outcome.ts'
import type { ReadDeps } from '../scans/reads.ts'
import { buildInBulk, type IndexWork, suitsBulkBuild } from './bulk-build.ts'
import { scanChecks, scanForeignKey } from './constraint-scans.ts'

/** The pause after a command that had no effect, between reports of progress, and between the job's looks. */
const [RETRY_MS, REPORT_MS, LOOK_MS] = [200, 250, 20]

export function backgroundScans(deps: ReadDeps): StartScan {
  return (table, work) => {
    const { host } = deps
    // The rows of STREAM tables expire, which only replicas can settle.
    if (table.pending === undefined || table.kind === 'stream' || work.kind === 'drop') return null
    const isWorthwhile =
      work.kind === 'fill'
        ? suitsBulkBuild(host, table)
        : host.group.state.tables.rowsOf(table.id) > limits.sqlBackfillRows
    return isWorthwhile ? new JobScan(deps, table, work) : null
  }
}

export class JobScan implements BackgroundScan {
  outcome: ScanOutcome | null = null
  readonly #deps: ReadDeps
  readonly #table: TableDefinition
  readonly #work: TableWork
  /** Closing it ends the scan at its next step. */
  readonly #session: Session
  /** The reply of the command that a row has failed. */
  #failure: Buffer | null = null
  #reportedMs: number
  #onEnd: (() => void) | null = null

  constructor(deps: ReadDeps, table: TableDefinition, work: TableWork) {
    const { group, clock, scheduler, onBug } = deps.host
    // This node has applied the pending change, so its own state is new enough.
    const own = group.ownReadOptions('stale')
    this.#deps = deps
    this.#table = table
    this.#work = work
    this.#session = own.session
    this.#reportedMs = clock.monotonicMs()
    const options = { ...own, deadlineMs: Number.POSITIVE_INFINITY }
    const scan = this.#run({
      ...deps,
      table,
      caller: { options, worked: () => {}, actor: { owner: '' } },
      view: (stored) => stored,
      confirm: (keys) => this.#confirm(keys),
      store: (args) => this.submit({ code: internalCommands.storeEntries.code, args }),
      report: (progress) => this.#report(progress),
    })
    const end = (isDone: boolean): void => {
      this.outcome = this.#failure ?? (isDone ? 'end' : 'abandoned')
      this.#onEnd?.()
    }
    drive(scheduler, scan, end, (thrown) => {
      if (thrownError(thrown) === undefined) onBug(thrown as Error)
      end(false)
    })
  }

  look(done: () => void): void {
    const timer = this.#deps.host.clock.setTimer(LOOK_MS, () => this.#onEnd?.())
    this.#onEnd = () => {
      timer.cancel()
      this.#onEnd = null
      done()
    }
  }

  cancel(): void {
    this.#session.closed = true
  }

  *#run(work: IndexWork): Pauses<boolean> {
    const { table, host } = work
    const { kind, position } = this.#work
    const pending = must(table.pending, 'pending change')
    const shape = shapeOf(table)
    if (kind === 'fill') {
      const index = shape.indexes.find(({ definition }) => definition === pending.indexes[position])
      return index !== undefined && (yield* buildInBulk(work, index))
    }
    if (kind === 'check') {
      const check = shape.checks.findLast(({ name }) => name === pending.checks[position]?.name)
      if (check !== undefined) yield* scanChecks(work, [check])
      return true
    }
    for (const link of linksOf(host.group.state.tables.definitions, table).outgoing)
      if (link.declaredKey === foreignKeysOf(pending)[position]) yield* scanForeignKey(work, link)
    return true
  }

  *#confirm(keys: readonly ByteString[]): Pauses {
    this.#failure = yield* backfillKeys(this.#table, keys, (names) => this.#process(names))
    if (this.#failure !== null) throw new SqlFailure('CANCELED')
  }

  /** Repeats the command until the rows have passed or failed. */
  *#process(names: readonly ByteString[]): Pauses<Buffer> {
    const args = encodeBackfill(this.#table, this.#work, names)
    for (;;) {
      const reply = yield* this.submit({ code: internalCommands.backfillIndexes.code, args })
      if (!isErrorReply(reply) || batchFailureOf(reply) !== null) return reply
      yield* this.pause(RETRY_MS)
    }
  }

  pause(ms: number): Pauses {
    return wait((done) => this.#deps.host.clock.setTimer(ms, done))
  }

  /** Every command may be repeated, so it need not know the outcome of a failed attempt. */
  *submit(command: OwnCommand): Pauses<Buffer> {
    const { group } = this.#deps.host
    while (!this.#session.closed) {
      const { error, reply } = yield* wait<ExecuteResult>((done) => group.submit(command, done))
      if (error === null) return reply
      yield* this.pause(RETRY_MS)
    }
    throw new SqlFailure('CANCELED')
  }

  /** The job's record carries the progress to the node of the statement. */
  #report(progress: BackfillProgress): void {
    const { group, clock } = this.#deps.host
    const { tables, sharding } = group.state
    const job = tables.maintenance.schemaJobOf(this.#table.id)
    if (job === null || sharding.isShard || this.#session.closed) return
    if (this.#work.kind !== 'fill' || clock.monotonicMs() < this.#reportedMs + REPORT_MS) return
    this.#reportedMs = clock.monotonicMs()
    const step = encodeStep({ kind: 'progress', job: job.number, ...progress })
    group.submit({ code: internalCommands.stepJob.code, args: [step] }, () => {})
  }
}
