/**
 * ChangeApplier: applies the stream in batches, each change exactly once (D9). One batch is in flight while the next
 * is received. After any failure, the stored position decides what remains to be done.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { CliError, exitCodes } from '../../remote/cli-error.ts'
import { positionText } from '../../sql/types/kinds/lsn.ts'
import { quoteValue } from '../bad-input.ts'
import { type BeforeRetry, RetryableError, RetryPolicy } from '../retry-policy.ts'
import type { SqlRefusal } from '../tables/sql-requests.ts'
import { interruptedError } from '../task.ts'
import { batchStatements, WRONG_COUNT } from './batch-statements.ts'
import { ChangeStream } from './change-stream.ts'
import { type ImportPlan, isAfter, type StreamPosition } from './import-target.ts'
import { type PostgresMigration, startOver } from './migration.ts'
import { type FollowedChange, NetChanges } from './net-changes.ts'
import type { SourceConnection } from './source-connection.ts'
import { slotState } from './source-slot.ts'
import type { PositionedChange } from './stream-entries.ts'

/** A batch stays below the limits at which it would become a large transaction. */
const BATCH_CHANGES = 4_000
const BATCH_BYTES = 2 * 1024 * 1024
/** The pause after a batch that has emptied the queue. It keeps a slow source from costing a commit for each change. */
const LINGER_MS = 25
/** How often a position is stored although no row has changed, so that the source can discard its log. */
const IDLE_STORE_MS = 5_000
/** A slot is busy until the source has noticed that its reader is gone. */
const SLOT_WAIT_MS = 70_000
/** Conflicts, timeouts, lost locks and a lack of memory or disk space. */
const TRANSIENT_STATES = /^(?:08|40|53|55P03|57|72)/

export class ChangeApplier {
  readonly #migration: PostgresMigration
  readonly #stream: ChangeStream
  #position: StreamPosition
  #storedMs = performance.now()
  /** It shrinks after a failure, until the batch fits or consists of the change that fails. */
  #changesMax = BATCH_CHANGES
  #beforeRetry: BeforeRetry | null = null

  /** The caller must hold the lock on `source`. */
  static async open(
    migration: PostgresMigration,
    source: SourceConnection,
    plan: ImportPlan,
  ): Promise<ChangeApplier> {
    for (const deadlineMs = performance.now() + SLOT_WAIT_MS; ; await pause(LINGER_MS * 4)) {
      const slot = await slotState(source, plan.slot)
      const position = await migration.target.position()
      const problem = slotProblem(slot, position)
      if (problem !== null)
        throw new CliError(
          exitCodes.failed,
          `The replication slot ${plan.slot} ${problem}`,
          startOver(migration),
        )
      try {
        const stream = await ChangeStream.open(migration, plan, position.lsn)
        return new ChangeApplier(migration, source, stream, position)
      } catch (error) {
        if (!(error instanceof RetryableError) || performance.now() > deadlineMs) throw error
      }
    }
  }

  private constructor(
    migration: PostgresMigration,
    _source: SourceConnection,
    stream: ChangeStream,
    position: StreamPosition,
  ) {
    this.#migration = migration
    this.#stream = stream
    this.#position = position
  }

  get lsn(): bigint {
    return this.#position.lsn
  }

  /** When the oldest change that is waiting was committed. */
  get oldestTime(): bigint | null {
    return this.#stream.entries.find(({ time }) => time !== null)?.time ?? null
  }

  /** Applies exactly the transactions that commit before `lsn`. */
  async applyBefore(lsn: bigint): Promise<void> {
    while (this.#position.lsn < lsn) await this.step(lsn)
  }

  /** Applies one batch, or waits briefly for one. */
  async step(end: bigint | null = null): Promise<void> {
    const stream = this.#stream
    if (this.#migration.task.stop.aborted) throw interruptedError()
    this.#removeStored()
    const { changes, to } = this.#nextBatch(end)
    const isDue = changes.length > 0 || to.lsn === end || performance.now() - this.#storedMs > IDLE_STORE_MS
    if (isDue && isAfter(to, this.#position)) await this.#apply(changes, to)
    else if (stream.failure !== null) throw stream.failure
    this.#removeStored()
    if (changes.length === 0 || stream.entries.length < this.#changesMax) await pause(LINGER_MS)
  }

  close(): void {
    this.#stream.close()
  }

  #removeStored(): void {
    const { entries } = this.#stream
    const count = entries.findIndex((entry) => isAfter(entry, this.#position))
    this.#stream.remove(count < 0 ? entries.length : count)
  }

  #nextBatch(end: bigint | null): { readonly changes: FollowedChange[]; readonly to: StreamPosition } {
    const changes: FollowedChange[] = []
    let to: StreamPosition | PositionedChange = this.#position
    let bytes = 0
    for (const entry of this.#stream.entries) {
      if (end !== null && entry.lsn >= end) return { changes, to: { lsn: end, count: 0 } }
      if (entry.change !== null) {
        bytes += entry.bytes
        if (changes.length >= this.#changesMax || (changes.length > 0 && bytes > BATCH_BYTES)) break
        changes.push(entry.change)
      }
      to = entry
    }
    return { changes, to }
  }

  async #apply(changes: readonly FollowedChange[], to: StreamPosition): Promise<void> {
    const { target, task } = this.#migration
    const net = new NetChanges()
    for (const change of changes) net.add(change)
    const from = this.#position
    const refusal = await target.advance(from, to, batchStatements(net))
    // An attempt whose response was lost may have committed, also one of a process that has been killed.
    this.#position = refusal === null ? to : await target.position()
    if (isAfter(from, this.#position)) {
      const what = 'The target has returned to an earlier position, as after a restore'
      throw new CliError(exitCodes.failed, what, 'run the command again')
    }
    if (refusal === null || isAfter(this.#position, from)) {
      const stored = this.#stream.entries.filter(
        (entry) => entry.change !== null && !isAfter(entry, this.#position),
      )
      task.tally.changes += stored.length
      this.#storedMs = performance.now()
      this.#changesMax = Math.min(BATCH_CHANGES, Math.ceil(this.#changesMax * 1.25))
      this.#beforeRetry = null
    } else if (changes.length > 1) this.#changesMax = changes.length >> 1
    else if (TRANSIENT_STATES.test(refusal.state)) {
      this.#beforeRetry ??= new RetryPolicy({ ...task, isResumable: true }).begin()
      await this.#beforeRetry(new Error(refusal.message))
    } else throw this.#failureOf(changes[0], refusal)
  }

  #failureOf(change: FollowedChange | undefined, { state, message, hint }: SqlRefusal): CliError {
    if (change === undefined || 'truncated' in change) return new CliError(exitCodes.failed, message, hint)
    const { table, old, row } = change
    const shown = (table.key ?? table.columns.map((_, at) => at)).map((at) => {
      const value = (old ?? row)?.[at]
      return `${table.columns[at]?.name} = ${typeof value === 'string' ? quoteValue(value) : 'NULL'}`
    })
    const verb = old === null ? 'insert' : row === null ? 'delete' : 'update'
    const reason = state === WRONG_COUNT && old !== null ? 'Kvorum does not have exactly this row' : message
    return new CliError(
      exitCodes.failed,
      `Cannot ${verb} the row of ${table.name} with ${shown.join(', ')}: ${reason}`,
      `repair the row in Kvorum and run the command again; or, ${startOver(this.#migration)}`,
    )
  }
}

function slotProblem(slot: Awaited<ReturnType<typeof slotState>>, { lsn }: StreamPosition): string | null {
  if (slot === null) return 'no longer exists'
  if (slot.isLost) return 'is lost, because the source has discarded its log (max_slot_wal_keep_size)'
  // PostgreSQL would silently skip the difference.
  if (slot.confirmed > lsn)
    return `is at ${positionText(slot.confirmed)}, but the target has only the changes before ${positionText(lsn)}`
  return null
}
