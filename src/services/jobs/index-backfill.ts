/**
 * Index backfill: a leader job that validates existing rows for schema changes and removes the entries of dropped
 * indexes. A large table is scanned in the background (Q22). The keys of the others are proposed in batches, one table
 * after another in rotation. When all scans have succeeded or a row has failed one, it proposes the end of the change
 * (Q18). A new leader restarts the scans.
 *
 * A sharded table is scanned by each shard, which proposes its result instead. The meta group ends the change when the
 * results have decided it (M12).
 */

import { BackfillScan, type BackgroundScan, type StartScan } from '../../api/backfill-scan.ts'
import type { AppliedState, JobPass, JobSteps, LeaderJob, OwnCommand } from '../../api/group.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { objectLock } from '../../engine/locks/lock-request.ts'
import { NO_CAUSE, type ShardTask } from '../../engine/shards/task-list.ts'
import { taskResult } from '../../engine/shards/task-messages.ts'
import { resultCommand } from '../../engine/shards/task-results.ts'
import { isInShards } from '../../engine/shards/task-scheduling.ts'
import { encodeStep } from '../../engine/tables/maintenance/job-steps.ts'
import { batchFailureOf, encodeBackfill, type TableWork, workOf } from '../../engine/write-plans/backfill.ts'
import { must } from '../../lib/assert.ts'
import { type Definitions, isTable, nextVersion, type TableDefinition } from '../../sql/schema/definition.ts'
import { encodeSchemaChange } from '../../sql/schema/schema-change.ts'

/** The pause after a command that had no effect. */
const RETRY_MS = 200

interface Backfill {
  readonly table: TableDefinition
  /** The scans that remain, the current one first. */
  readonly scans: { readonly work: TableWork; readonly scan: BackfillScan }[]
  /** It does the current work in place of `scan`. Undefined until that work begins. */
  background?: BackgroundScan | null | undefined
}

export class IndexBackfill implements LeaderJob {
  readonly name = 'index_backfill'
  /** A statement is waiting for this job, and an idle pass only compares two references. */
  readonly intervalMs = 0
  readonly #state: Pick<AppliedState, 'locks' | 'sharding'>
  readonly #tables: AppliedState['tables']
  readonly #startScan: StartScan
  /** By table id, in the order of their next batches. */
  readonly #backfills = new Map<number, Backfill>()
  /** The schema that the backfills were derived from. */
  #definitions: Definitions | null = null

  constructor(state: Pick<AppliedState, 'tables' | 'locks' | 'sharding'>, startScan: StartScan = () => null) {
    this.#state = state
    this.#startScan = startScan
    this.#tables = state.tables
  }

  *run(pass: JobPass): JobSteps {
    for (let backfill = this.#rotate(); backfill !== undefined; backfill = this.#rotate()) {
      const { table, scans } = backfill
      const { work, scan } = must(scans[0], 'scan of a backfill')
      if (isInShards(this.#state.sharding, table)) {
        const { problem, cause } = must(this.#taskOf(table), 'task of a backfill')
        yield* this.#end(pass, table, work, problem, cause)
        continue
      }
      if (backfill.background === undefined) backfill.background = this.#startScan(table, work)
      const { background } = backfill
      if (background?.outcome === null) {
        yield (resume) => background.look(() => resume(undefined))
        continue
      }
      const { code } = internalCommands.backfillIndexes
      const outcome =
        background?.outcome ??
        (yield* scan.step({
          read: (...args) => pass.read(...args),
          submit: (keys) => pass.submit({ code, args: encodeBackfill(table, work, keys) }),
        }))
      if (outcome === 'more') continue
      if (outcome === 'abandoned') backfill.background = null
      else if (outcome !== 'end') {
        const failure = batchFailureOf(outcome)
        if (failure === null) yield* pass.sleep(RETRY_MS)
        else yield* this.#end(pass, table, work, problemText(table, work, failure.problem), outcome)
      } else if (scans.length > 1) {
        scans.shift()
        backfill.background = undefined
      } else yield* this.#end(pass, table, work, '')
    }
  }

  stop(): void {
    for (const backfill of this.#backfills.values()) {
      backfill.background?.cancel()
      backfill.background = undefined
    }
  }

  /** The backfill that has waited longest, preferably one that is not busy. It moves to the end of the order. */
  #rotate(): Backfill | undefined {
    const { definitions } = this.#tables
    if (definitions !== this.#definitions) this.#update(definitions)
    let next: Backfill | undefined
    for (const backfill of this.#backfills.values()) {
      if (this.#isLocked(backfill.table) || this.#awaitsOtherGroups(backfill.table)) continue
      const isBusy = backfill.background?.outcome === null
      if (!isBusy || next === undefined) next = backfill
      if (!isBusy) break
    }
    if (next === undefined) return undefined
    this.#backfills.delete(next.table.id)
    this.#backfills.set(next.table.id, next)
    return next
  }

  /** P21: a transaction is changing the table. A pending change goes on, because the transaction waits for it. */
  #isLocked({ oid, pending }: TableDefinition): boolean {
    return (
      oid !== undefined && pending === undefined && this.#state.locks.conflicts(objectLock(oid, 'shared'))
    )
  }

  #taskOf({ id }: TableDefinition): ShardTask | null {
    return this.#state.sharding.tasks.of(id, 'backfill')
  }

  #awaitsOtherGroups(table: TableDefinition): boolean {
    const { sharding } = this.#state
    return (sharding.isShard || isInShards(sharding, table)) && this.#taskOf(table)?.waiting.length !== 0
  }

  #update(definitions: Definitions): void {
    const { added } = definitions.replacedSince(this.#definitions)
    this.#definitions = definitions
    for (const [id, { table, background }] of this.#backfills) {
      if (this.#isCurrent(table)) continue
      background?.cancel()
      this.#backfills.delete(id)
    }
    for (const table of added.filter(isTable)) {
      if (this.#backfills.has(table.id)) continue
      const scans = workOf(table).map((work) => {
        const dropped = work.kind === 'drop' ? must(table.indexes[work.position], 'dropped index') : null
        return { work, scan: new BackfillScan(table, dropped?.id) }
      })
      if (scans.length > 0) this.#backfills.set(table.id, { table, scans })
    }
  }

  #isCurrent(table: TableDefinition): boolean {
    return this.#tables.definitions.tableById(table.id) === table
  }

  /** Proposes the outcome of the scans: `problem` is '' if all rows have passed, and `cause` is its reply. */
  *#end(
    pass: JobPass,
    table: TableDefinition,
    work: TableWork,
    problem: string,
    cause: Buffer = NO_CAUSE,
  ): JobSteps {
    if (!this.#isCurrent(table) || this.#awaitsOtherGroups(table)) return
    if (this.#state.sharding.isShard) {
      const task = must(this.#taskOf(table), 'task of a backfill')
      yield* pass.submit(resultCommand({ ...taskResult(task, stateOf(problem), problem), cause }))
      return
    }
    const job = this.#tables.maintenance.schemaJobOf(table.id)
    yield* pass.submit(
      job === null
        ? endInDefinition(table, work, problem, this.#tables.definitions.epoch)
        : endOfJob(job.number, problem, cause),
    )
    if (this.#isCurrent(table)) yield* pass.sleep(RETRY_MS)
  }
}

/** The message of a failed job starts with its SQLSTATE. */
function problemText({ pending }: TableDefinition, { kind }: TableWork, problem: string): string {
  if (pending === undefined) return problem
  return `${kind === 'fill' ? '23505' : kind === 'key' ? '23503' : '23514'}: ${problem}`
}

function stateOf(problem: string): 'completed' | 'failed' {
  return problem === '' ? 'completed' : 'failed'
}

/** Commits or rolls back a pending change. */
function endOfJob(job: number, message: string, cause: Buffer): OwnCommand {
  const step = encodeStep({ kind: 'end', job, file: -1, state: stateOf(message), message, cause })
  return { code: internalCommands.stepJob.code, args: [step] }
}

/** Ends the removal of an index, or a validation that began at cluster version 9. */
function endInDefinition(
  table: TableDefinition,
  work: TableWork,
  problem: string,
  epoch: number,
): OwnCommand {
  const change = { id: table.id, before: table.version, after: endedTable(table, work, problem) }
  const tables = [{ ...change, isEmptied: false, isEmpty: false }]
  // P22: a transaction may list another dropped index meanwhile. That changes the epoch, but not the table's version.
  return {
    code: internalCommands.endBackfill.code,
    args: [encodeSchemaChange({ namespaces: [], tables, epoch })],
  }
}

function endedTable(table: TableDefinition, { kind, position }: TableWork, problem: string): TableDefinition {
  const state = problem === '' ? 'ready' : 'failed'
  const ended = <T extends object>(items: readonly T[]): T[] =>
    items.map((item, i) => (i === position ? { ...item, state, problem } : item))
  const after = nextVersion(table)
  if (kind === 'check') return { ...after, checks: ended(table.checks) }
  if (kind === 'fill') return { ...after, indexes: ended(table.indexes) }
  return { ...after, indexes: table.indexes.filter((_index, i) => i !== position) }
}
