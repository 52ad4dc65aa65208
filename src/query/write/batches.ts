/**
 * Committed batches: with SET wide_statements = 'batches', a long write outside a transaction commits its rows batch by
 * batch, and locks no table. An error says how many rows were committed.
 *
 * An INSERT or COPY commits its rows in their order, and its query reads one snapshot. An UPDATE or DELETE goes in key
 * order, and apply evaluates the condition again for each batch. Each batch starts after the last key of the previous
 * one, so no row is changed twice. A row before that key that starts to match meanwhile is missed.
 */

import { StatementFailure } from '../../api/command-error.ts'
import { clusterError, effectOfError, type StatementError, type StatementResult } from '../../api/sql.ts'
import { assert, must } from '../../lib/assert.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { errors } from '../../protocol/errors.ts'
import { limits } from '../../protocol/limits.ts'
import { insertRunsCode } from '../../sql/binder/fired-triggers.ts'
import type { WriteOperation } from '../../sql/binder/write-operation.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { NewRowValues, RowWriter } from '../../sql/executor/operators/row-writer.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { QueryPlan } from '../../sql/planner/plan.ts'
import { columnOf } from '../../sql/rows/layout.ts'
import { keySuffix } from '../../sql/rows/storage-keys.ts'
import { hasSameRules } from '../../sql/schema/rules-epoch.ts'
import type { Value } from '../../sql/types/value.ts'
import type { WriteInputs, WriteTemplate } from '../../sql/write-format/write-plan.ts'
import type { PreparedWrite } from '../../sql/write-plan/prepared-write.ts'
import { authorizeUses } from '../authorization.ts'
import type { StatementCall } from '../call.ts'
import { withNewestGrants } from '../newest-grants.ts'
import { type PreparedQuery, type QueryDeps, runSelect } from '../reads/select.ts'
import type { OpenWriter } from '../reads/select-run.ts'
import { refuseRestart, runAttempts } from '../runtime/attempt-loop.ts'
import { Restart, thrownError } from '../runtime/outcome.ts'
import { NO_QUERY, QueryRequests } from '../runtime/query-requests.ts'
import { reportOf } from '../runtime/reports.ts'
import type { ReadDeps } from '../scans/reads.ts'
import { mayDrawDefaults } from '../sequences/drawing-writes.ts'
import { Batcher, numbered, rowsPerRun } from '../transaction/batcher.ts'
import { isSizeError, needsFewerKeys } from '../transaction/obstacles.ts'
import { sendWritePlans } from './command.ts'
import { usesSession } from './command-fit.ts'
import { writesOnce } from './operators.ts'
import { commitsBatches, holdValues, type RoutedWrite, type WriteStep, writePart } from './parts.ts'
import { commitWithTriggers, type TriggeredPlan } from './triggers/planned-write.ts'

/**
 * Commits one batch, and returns the number of its written rows. Throws Restart if the plan is outdated, and the batch
 * has then had no effect. `home` is the table's group.
 */
function* commitBatch(
  home: ReadDeps,
  call: StatementCall,
  plan: TriggeredPlan,
  hasTriggers: boolean,
): Pauses<number> {
  if (hasTriggers) return yield* commitWithTriggers(home, call, plan)
  const batch = { plans: [plan], wantsRows: false, results: undefined, nowMs: plan.nowMs, isKept: true }
  const outcome = yield* sendWritePlans(home.host, call, batch)
  if (outcome.kind !== 'done') throw new Restart('schema')
  return outcome.counts[0] ?? 0
}

/** Replaces a Restart after a committed batch. The error must not advise a retry, which would repeat that batch. */
function afterBatch(thrown: unknown): unknown {
  return refuseRestart(thrown, 'CONCURRENT_UPDATE', ['schema or privilege change'])
}

export class CommittedBatches {
  rows = 0
  batches = 0
  /** The batch that failed may still have been committed. */
  isInDoubt = false;

  /** Commits the rows of an INSERT plan, in several batches if they are too large. After Restart, none is inserted. */
  *insert(home: ReadDeps, call: StatementCall, plan: TriggeredPlan): Pauses {
    const { table, template, inputs } = plan
    const hasTriggers = insertRunsCode(table)
    const { isShard } = home.host.group.state.sharding
    if (!hasTriggers && isShard && mayDrawDefaults(table, template, call.definitions)) {
      const what = 'a default from a sequence in a statement that writes a sharded table in batches'
      throw new StatementFailure(
        new SqlFailure('NOT_SUPPORTED', [what, 'give the values, or RESET wide_statements']),
      )
    }
    // The rows that triggers write count toward the limits of the batch's transaction.
    const isTooLarge = (error: StatementError): boolean =>
      isSizeError(error) || (hasTriggers && needsFewerKeys(error))
    const batchesBefore = this.batches
    const run = (rows: WriteInputs['rows']): Pauses =>
      this.#count(commitBatch(home, call, { ...plan, inputs: { ...inputs, rows } }, hasTriggers))
    try {
      // Statement triggers fire even if there are no rows.
      if (inputs.rows.length === 0 && hasTriggers && this.batches === 0) yield* run([])
      const batcher = new Batcher(hasTriggers ? rowsPerRun() : inputs.rows.length)
      yield* batcher.each(inputs.rows, { run, isTooLarge, numbersRows: true })
    } catch (thrown) {
      const error = thrownError(this.batches > batchesBefore ? afterBatch(thrown) : thrown)
      if (error === undefined) throw thrown
      this.isInDoubt = effectOfError(error) !== 'none'
      throw inputs.rows.length === 1 ? numbered(thrown, 0, 1) : new StatementFailure(error)
    }
  }

  *#count(batch: Pauses<number>): Pauses {
    this.rows += yield* batch
    this.batches++
  }

  /** The error of a statement that fails for `reason`; null if it has committed nothing. */
  endedBy(reason: string): SqlFailure | null {
    if (this.batches === 0) return null
    return new SqlFailure('INSERTED_IN_PART', [`${this.rows}`, `${this.batches}`, reason])
  }
}

/** The write plans of batches know neither policies nor views, and cannot be taken back. */
export function insertsInBatches(call: StatementCall, { write, columns, uses }: QueryPlan): boolean {
  if (!commitsBatches(call) || call.record !== null || write?.verb !== 'insert' || !writesOnce(uses))
    return false
  return !write.conflict?.update && columns.length === 0 && !write.checks && !write.viewChecks
}

export function* runBatchedInsert(
  deps: QueryDeps,
  given: StatementCall,
  { prepared, frame }: PreparedQuery,
): Pauses<StatementResult> {
  const options = { ...given.options, consistency: 'linearizable' } as const
  const call = { ...given, options, rows: () => ({ add: () => 0 }) }
  const committed = new CommittedBatches()
  const requests = new QueryRequests(deps.reads.paused, call, NO_QUERY)
  const open: OpenWriter = () => {
    // A query that started again would repeat its rows.
    if (committed.batches > 0 || committed.isInDoubt) throw new SqlFailure('SNAPSHOT_TOO_OLD')
    const nowMs = frame.context.nowMicros / 1000
    return new BatchWriter((write, rows) =>
      requests.perform(committed.insert(deps, call, planOf(write, rows, nowMs))),
    )
  }
  try {
    yield* runSelect(deps.host, deps.reads, call, prepared, frame, open)
  } catch (thrown) {
    let error = thrownError(afterBatch(thrown))
    if (error === undefined) throw thrown
    // P20: the query may have timed out before it saw the failure of a batch that can still be committed.
    if (committed.isInDoubt && effectOfError(error) === 'none') error = clusterError('UNKNOWN_OUTCOME')
    const failure = committed.endedBy(reportOf(error).message)
    if (failure === null) throw committed.isInDoubt ? new StatementFailure(error) : thrown
    throw new StatementFailure({ kind: 'sql', failure, effect: committed.isInDoubt ? 'unknown' : 'partial' })
  }
  return { kind: 'changed', verb: 'insert', count: committed.rows, returned: null }
}

type CommitRows = (write: WriteOperation, rows: readonly NewRowValues[]) => Pauses

class BatchWriter implements RowWriter {
  readonly hasRivals = false
  readonly isLarge = true
  readonly batchRows = Math.min(1_000, limits.sqlChangedRows)
  readonly isRowByRow = false
  readonly #commit: CommitRows

  constructor(commit: CommitRows) {
    this.#commit = commit
  }

  mayReadAllRows(): boolean {
    return false
  }

  *insert(write: WriteOperation, rows: readonly NewRowValues[]): Pauses<readonly never[]> {
    assert(write.checks === undefined, 'A batched insert cannot check policies')
    yield* this.#commit(write, rows)
    return []
  }

  // biome-ignore lint/correctness/useYield: each batch fires its own triggers.
  *beginWrite(): Pauses<boolean> {
    return false
  }

  *endBatch(): Pauses {}

  *endWrite(): Pauses {}

  *finish(): Pauses {}

  admit(): void {}

  needsLocks(): boolean {
    return true
  }

  hasWritten(): boolean {
    return false
  }

  lock(): never {
    throw new SqlFailure('NOT_SUPPORTED', ['A locking clause in a statement that runs in batches', ''])
  }

  change(): never {
    throw new Error('A batched insert cannot change rows')
  }
}

function planOf(
  { table, forms, conflict }: WriteOperation,
  given: readonly NewRowValues[],
  nowMs: number,
): TriggeredPlan {
  const numbers = new Map(forms.map((cells, form) => [cells, form]))
  const rows = given.map(({ cells, values }) => ({ form: must(numbers.get(cells), 'form of a row'), values }))
  const template: WriteTemplate = {
    kind: 'insert',
    table: table.id,
    version: table.version,
    forms: forms.map((cells) =>
      cells.map(({ column, index }) => ({
        column,
        value: index === null ? null : { kind: 'value', type: columnOf(table, column).type, index },
      })),
    ),
    conflict: conflict && { arbiter: conflict.arbiter, assignments: null, condition: null },
    source: null,
    basis: null,
  }
  return { table, nowMs, template, inputs: { values: [], rows, keys: [], found: null } }
}

/** Limits the current size of a batch's rows. The updated rows may be larger. */
const BATCH_BYTES = limits.sqlChangedBytes / 2

/** Whether an UPDATE or DELETE with triggers runs in batches. */
export function batchesTriggers(call: StatementCall, plan: PreparedWrite): boolean {
  const { verb, uses } = plan
  return verb !== 'insert' && !uses.sequences && !usesSession(uses) && obstacleToBatches(call, plan) === null
}

function obstacleToBatches(
  { record }: StatementCall,
  { template, table, returning }: PreparedWrite,
): string | null {
  if (returning.length > 0) return 'RETURNING'
  if (record !== null) return 'an idempotency key'
  const movesKeys =
    template.kind === 'update' && template.assignments.some(({ column }) => table.primaryKey.includes(column))
  return movesKeys ? 'changing the primary key' : null
}

/** `failed` is the statement as a single write, if that has been tried. */
export function* runBatchedWrite(write: RoutedWrite, failed?: WriteStep): Pauses<StatementResult> {
  const obstacle = obstacleToBatches(write.call, write.planned.plan)
  if (obstacle !== null) {
    const hint = 'change fewer rows per statement, for example by adding AND key < value'
    throw new StatementFailure(
      new SqlFailure('NOT_SUPPORTED', [`${obstacle} in a statement that runs in batches`, hint]),
    )
  }
  const { template, values } = failed ?? writePart(write).step
  if (failed === undefined) holdValues(write)
  const { deps, context } = write
  const { plan } = write.planned
  const { table, uses, verb } = plan
  const hasTriggers = uses.triggers === true
  let { call } = write
  if (hasTriggers) call = { ...call, options: { ...call.options, consistency: 'linearizable' } }
  // A batch leaves room for the rows that its triggers write.
  const batcher = new Batcher(hasTriggers ? rowsPerRun() : limits.sqlChangedRows)
  let batches = 0
  let count = 0
  let isSending = false
  /** F2: a change of unrelated triggers, routines or privileges must not end the statement halfway. */
  const withNewestRules = <Result>(attempt: () => Pauses<Result>): Pauses<Result> =>
    runAttempts({
      attempt,
      restore: () => {
        const adopted = adoptRulesEpoch(call, plan)
        call = adopted ?? call
        return adopted !== null
      },
    })
  function* run(keys: readonly ByteString[]): Pauses {
    const inputs = { values, rows: [], keys, found: null }
    const commit = (): Pauses<number> =>
      commitBatch(deps, call, { table, nowMs: context.nowMs, template, inputs }, hasTriggers)
    count += yield* hasTriggers ? commit() : withNewestRules(commit)
    batches++
  }
  try {
    for (let from = '', isLast = false; !isLast;) {
      isSending = false
      const found = yield* withNewestRules(() => findBatch({ ...write, call }, values, from, batcher.rows))
      isSending = true
      // Statement triggers fire even if there are no rows.
      if (found.keys.length === 0 && hasTriggers && batches === 0) yield* run([])
      yield* batcher.each(found.keys, { run, isTooLarge: needsFewerKeys })
      from = `${found.keys.at(-1)}\0`
      // Rows that are added meanwhile are not included.
      isLast = found.isLast
    }
  } catch (thrown) {
    const error = thrownError(afterBatch(thrown))
    if (batches === 0 || error === undefined) throw thrown
    throw new StatementFailure(endedHalfway(error, count, batches, isSending))
  }
  return { kind: 'changed', verb, count, returned: null }
}

/** Finds as many of the matching rows as fit, from the primary key `from` on. */
function* findBatch(
  { deps, call, planned, context }: RoutedWrite,
  values: readonly Value[],
  from: ByteString,
  maxRows: number,
): Pauses<{ readonly keys: readonly ByteString[]; readonly isLast: boolean }> {
  const { table, condition } = must(planned.plan.access, 'access path of a write')
  let keys: ByteString[] = []
  let bytes = 0
  let isLast = true
  yield* deps.reads.searchRows({
    call,
    table,
    condition,
    from,
    frame: { values, context },
    begin: () => {
      keys = []
      bytes = 0
      isLast = true
    },
    visit: (storageKey, row) => {
      if (keys.length === maxRows || (keys.length > 0 && bytes + row.size > BATCH_BYTES)) {
        isLast = false
        return false
      }
      keys.push(keySuffix(storageKey))
      bytes += row.size
      return true
    },
  })
  return { keys, isLast }
}

/** Returns the call with the newest definitions, or null if the statement would have to be planned again for them. */
function adoptRulesEpoch(call: StatementCall, { table, uses }: PreparedWrite): StatementCall | null {
  const { definitions: planned, actor } = call
  const { definitions } = call.tables
  if (planned.rulesEpoch === definitions.rulesEpoch || !hasSameRules(table, planned, definitions)) return null
  // Only planning can tell which policies apply to a role, and whether it may use a view or a sequence.
  const needsPlan =
    table.rowSecurity || uses.drawsFrom?.size || uses.relations.some(({ relation }) => relation !== table)
  if (actor.holders !== undefined && needsPlan) return null
  try {
    const adopted = withNewestGrants({ ...call, definitions })
    authorizeUses(adopted.actor, uses, definitions, -1)
    return adopted
  } catch (error) {
    if (error instanceof SqlFailure) return null
    throw error
  }
}

/** `wasSent` means that the failed batch was sent to the log. */
function endedHalfway(
  error: StatementError,
  count: number,
  batches: number,
  wasSent: boolean,
): StatementError {
  if (wasSent && error.kind === 'cluster' && errors[error.code].effect !== 'none') {
    // The batch may have been applied, or may still be, so the error must not imply that the rest is unchanged.
    const detail = `${count} row(s) were changed and committed in ${batches} batch(es) before this error`
    return { ...error, detail }
  }
  const reason = error.kind === 'sql' ? error.failure.message : `${error.code} ${error.detail}`.trim()
  const failure = new SqlFailure('STEPS_ENDED', [`${count}`, `${batches}`, reason])
  return { kind: 'sql', failure, effect: 'partial' }
}
