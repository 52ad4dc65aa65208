/** Planning and execution of SELECT and VALUES. */

import { hasUserRole } from '../../api/account-pool.ts'
import { actorOf } from '../../api/actor.ts'
import type { StatementResult } from '../../api/sql.ts'
import { must } from '../../lib/assert.ts'
import { CompiledPlan } from '../../sql/executor/operators/compile-plan.ts'
import type { RowSource } from '../../sql/executor/operators/row-source.ts'
import type { EvalFrame } from '../../sql/expression/expression.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { evaluateHoisted, isFrozen } from '../../sql/expression-binder/hoist.ts'
import { queryOf } from '../../sql/parser/walk.ts'
import { fitsTableSize } from '../../sql/planner/access-path.ts'
import type { TableQuery } from '../../sql/planner/plan.ts'
import { planInPasses } from '../../sql/planner/plan-statement.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import type { StatementCall } from '../call.ts'
import { AccountDirectory } from '../catalogs/account-directory.ts'
import { GatewayContext } from '../gateway-context.ts'
import { estimatesFor, type QueryHost } from '../host.ts'
import { type BoundPlan, PlanCache, type PlannedCall } from '../plan-cache.ts'
import { isAdministrator } from '../privileges/holders.ts'
import { wait } from '../runtime/driver.ts'
import { Restart } from '../runtime/outcome.ts'
import { idSnapshotOf } from '../scans/id-snapshot.ts'
import type { QueryExecution } from '../scans/query-task.ts'
import { isCurrent, type ReadDeps, type SqlReads } from '../scans/reads.ts'
import { SharedSnapshot } from '../scans/shared-snapshot.ts'
import { ShardFacts } from '../shards/shard-facts.ts'
import { factsOfQuery } from '../system/rows.ts'
import { activitySource, ClusterActivity } from './activity.ts'
import { pointRead, pointReadTarget } from './point-read.ts'
import { runWithEffects } from './query-effects.ts'
import { type OpenWriter, SelectRun } from './select-run.ts'
import {
  fetchedSource,
  isStoredSystemTable,
  type PinnedRows,
  storedSource,
  systemSource,
} from './table-sources.ts'

const FETCHED_ROW_BYTES = 192

export type SelectPlans = PlanCache<CompiledPlan>

/** Creates the plan cache for SELECT, and for the writes that run as queries. */
export function selectPlans(host: QueryHost): SelectPlans {
  const { estimates } = host.hosts
  // A transaction also reads the rows that it has inserted, and must pass those that it has deleted.
  const rowsIn = (tables: PlannedCall['tables'], id: number): number =>
    Math.max(estimates.rowsOf(id), tables?.rowsOf(id) ?? 0)
  return new PlanCache(
    function* (call, inputs) {
      const { parsed, definitions, namespace } = call
      const held = inputs.meter.heldBytes
      let { tables } = call
      const rowsOf = (id: number): number => rowsIn(tables, id)
      const context = { definitions, namespace, inputs, ...estimatesFor(host, call), rowsOf }
      const plan = yield* planInPasses(queryOf(parsed.statement), context)
      // The cached plan keeps rowsOf, which must not keep the transaction in memory.
      tables = undefined
      return new CompiledPlan(plan, inputs, held)
    },
    ({ plan }) => plan.uses,
    {
      isCurrent: ({ plan }) => plan.basis.isCurrent,
      suits: ({ plan }, values, { tables }) => {
        for (const [{ kind, id }, rows] of plan.tables)
          if (kind !== 'system' && !fitsTableSize(rows, rowsIn(tables, id))) return false
        return plan.basis.fits(values)
      },
    },
  )
}

/** A plan, and the values for one execution. */
export interface PreparedQuery {
  readonly prepared: CompiledPlan
  readonly frame: EvalFrame
}

/** Throws SqlFailure. */
export function prepare(
  host: QueryHost,
  reads: SqlReads,
  plans: SelectPlans,
  call: StatementCall,
): PreparedQuery {
  const context = new GatewayContext(host, call, reads.ids)
  return withValues(plans.get(call, context.meter), context)
}

/** Throws SqlFailure. */
export function withValues(
  { plan: prepared, inputs }: BoundPlan<CompiledPlan>,
  context: GatewayContext,
): PreparedQuery {
  const { sizes, idSnapshot } = prepared.plan.uses
  if (sizes ?? idSnapshot) context.inputs = inputs.values
  const values = evaluateHoisted(prepared.plan.taken, { values: inputs.values, context })
  return { prepared, frame: { values, context } }
}

/** Executes a plan with the values of `frame`. */
export function runSelect(
  host: QueryHost,
  reads: SqlReads,
  call: StatementCall,
  prepared: CompiledPlan,
  frame: EvalFrame,
  openWriter?: OpenWriter,
): Pauses<StatementResult> {
  const attempt = (onAttempt: SelectRun['onAttempt']): Pauses<StatementResult> => {
    const run = new SelectRun(call, prepared, frame, reads.memory)
    run.temporaryFiles = host.temporaryFiles
    run.openWriter = openWriter
    run.onAttempt = onAttempt
    call.onRun?.(run)
    return run.complete(() => executeSelect(reads, run))
  }
  const { plan } = prepared
  const { sequences, advisoryLocks, changesSettings, transactionIds, takesTransactionId } = plan.uses
  // F4: a cursor WITH HOLD must have no effects after its transaction, so it runs to its end and its rows wait.
  if ((sequences ?? advisoryLocks ?? changesSettings ?? transactionIds) && call.control.output?.isHoldable)
    call.control.output = null
  const hasEffects = sequences ?? advisoryLocks ?? takesTransactionId ?? plan.uses.exportsSnapshot
  const query = hasEffects ? runWithEffects(host, call, plan, frame.context, attempt) : attempt(undefined)
  return takesTransactionId && call.transaction === null ? thenSyncLocks(host, query) : query
}

/** R23: the id that a query has taken must not be issued again after a crash. A commit does this for its own. */
function* thenSyncLocks({ group }: QueryHost, query: Pauses<StatementResult>): Pauses<StatementResult> {
  const result = yield* query
  yield* wait((done) => group.syncLocks(done))
  return result
}

/** R23: nor must the ids of its snapshot. A cursor shows them long before the query ends. */
function afterSyncLocks({ group }: QueryHost, execution: QueryExecution, ready: () => void): QueryExecution {
  let isSynced = false
  group.syncLocks(() => {
    isSynced = true
    ready()
  })
  return {
    step: (slice) => (isSynced ? execution.step(slice) : 'waiting'),
    close: () => execution.close?.(),
    memory: execution.memory,
  }
}

function executeSelect(reads: SqlReads, run: SelectRun): Pauses {
  const { host, environment, tables, control, hints } = run.call
  const { uses, isVolatile } = run.plan
  if (environment.dialect === 'postgres' || uses.routines || hints.checksSchema) run.schema = tables
  control.statement.relations = uses.relations
  control.statement.usedAfterDefault = uses.usedAfterDefault
  control.statement.hasLargePlan = run.hasLargePlan
  run.holdPlan()
  const mayFetch = isVolatile || host.hosts.hasShards || uses.backends || uses.otherAccounts
  return mayFetch ? fetchAndRead(reads, run) : readSource(reads, run)
}

/** Fetches what the query's expressions cannot wait for, and then reads its rows. */
function* fetchAndRead(reads: SqlReads, run: SelectRun): Pauses {
  const { call, plan, frame } = run
  const { host, options, actor } = call
  const { uses } = plan
  const { context } = frame
  if (plan.isVolatile) yield* reads.ids.prepare(options)
  if (host.hosts.hasShards) yield* gatherShards(run)
  let activity: ClusterActivity | undefined
  if (uses.backends && context.backends === undefined) {
    const withStatements = uses.statementStatistics === true
    activity = yield* ClusterActivity.gather(call, shardsOf(run), withStatements)
    context.backends = activity
    run.storedBytes += activity.statementBytes
    run.holdPlan(withStatements)
  }
  try {
    if (uses.otherAccounts && context.accounts === undefined && isAdministrator(actor.role)) {
      const accounts = yield* AccountDirectory.read(call)
      context.accounts = accounts
      run.storedBytes += accounts.bytes
      run.holdPlan(true)
    }
    yield* readSource(reads, run)
  } finally {
    if (activity !== undefined) yield* activity.confirmSignals()
  }
}

function readSource(reads: SqlReads, run: SelectRun): Pauses {
  const { tableQuery, views, uses } = run.plan
  if (views.length > 0) return readViews(reads, run)
  if (
    tableQuery === null ||
    uses.routines ||
    uses.idSnapshot ||
    run.onAttempt ||
    run.call.executor.routine?.snapshot
  )
    return readTables(reads, run)
  return readOneTable(reads, run, tableQuery)
}

/** Asks the shards of other nodes for what the query's system tables show of them. */
function* gatherShards(run: SelectRun): Pauses {
  const { call, plan, frame } = run
  const { context } = frame
  if (!(context instanceof GatewayContext) || context.shards !== undefined) return
  const facts = factsOfQuery(plan.uses, call.actor)
  if (facts.length === 0 || !call.host.hosts.lacksShard) return
  // M16: an ordinary user must not make every node work.
  const { principal } = call.options
  const isOrdinary = hasUserRole(principal) && !isAdministrator(call.actor.role)
  const shards = new ShardFacts(call.host, isOrdinary ? actorOf(principal) : null)
  context.shards = shards
  yield* shards.gather(facts, call)
  // The constants have been computed without the shards' sizes.
  updateConstants(run, context)
  run.storedBytes += shards.bytes
  run.holdPlan(true)
}

/** D21: pg_current_snapshot() must describe the state that the query is about to read. */
function pinIds(run: SelectRun): void {
  const { context } = run.frame
  if (!(context instanceof GatewayContext)) return
  const { transaction, executor, host } = run.call
  context.pinnedIds = transaction?.snapshot?.ids ?? executor.routine?.snapshot?.ids ?? idSnapshotOf(host)
  updateConstants(run, context)
}

function updateConstants({ plan, frame }: SelectRun, context: GatewayContext): void {
  if (context.inputs)
    Object.assign(frame.values, evaluateHoisted(plan.taken, { values: context.inputs, context }))
}

function shardsOf({ call, frame: { context } }: SelectRun): ShardFacts {
  return (context instanceof GatewayContext && context.shards) || new ShardFacts(call.host)
}

/** A view may have been replaced through another node, which the versions of its tables do not show. */
function* readViews(reads: SqlReads, run: SelectRun): Pauses {
  yield* reads.confirm(reads.optionsOf(run.call, []))
  const { definitions } = run.call.tables
  if (run.plan.views.some((view) => definitions.objectByOid(view.oid) !== view)) throw new Restart('schema')
  yield* readTables(reads, run)
}

/** F5: the query shares its snapshot with its stable routines, if it has any. */
function* readTables(reads: SqlReads, run: SelectRun): Pauses {
  const { executor, transaction } = run.call
  const { routines, stableTriggers } = run.plan.uses
  const hasStable =
    stableTriggers || [...(routines ?? [])].some(({ volatility }) => volatility !== 'volatile')
  if (!hasStable || executor.routine?.snapshot) return yield* readSnapshot(reads, run)
  const snapshot = new SharedSnapshot(transaction?.state.writeSet)
  executor.snapshot = snapshot
  try {
    yield* readSnapshot(reads, run)
  } finally {
    snapshot.release()
    executor.snapshot = null
  }
}

/** P10: all tables of a group are read in one snapshot. */
function* readSnapshot(reads: SqlReads, run: SelectRun): Pauses {
  const { call } = run
  const { executor, transaction, control } = call
  const own = executor.snapshot
  const tables = [...run.plan.tables.keys()]
  const stored = tables.filter((table) => table.kind !== 'system' || isStoredSystemTable(table))
  const systemSourceOf = (table: TableDefinition, pinned: PinnedRows | null): RowSource =>
    activitySource(table, run, shardsOf(run)) ?? systemSource(table, call, pinned, shardsOf(run))
  const over = (
    sourceOf: (table: TableDefinition) => RowSource,
    ready: () => void,
    releaseSnapshot: (() => void) | null = null,
  ): QueryExecution => {
    const query = { releaseSnapshot, heldBytes: () => run.heldBytes }
    if (run.plan.uses.idSnapshot) pinIds(run)
    run.onAttempt?.(query)
    const writer = run.openWriter?.(query)
    const sources = new Map(tables.map((table) => [table, sourceOf(table)]))
    const execution = run.over((table) => must(sources.get(table), 'source of a table'), ready, writer)
    return run.plan.uses.idSnapshot ? afterSyncLocks(call.host, execution, ready) : execution
  }
  // M14: with shards, a transaction takes its snapshot only for its first table.
  const isStarted = transaction?.isStarted !== false
  if (stored.length > 0 || (own !== null && isStarted && !transaction?.snapshot)) {
    const begin: Parameters<SqlReads['pinnedTables']>[2] = (stateOf, ready, releaseSnapshot) => {
      const sourceOf = (table: TableDefinition): RowSource => {
        const pinned = { state: stateOf(table), ready }
        if (table.kind === 'system') return systemSourceOf(table, pinned)
        const rows = call.tables.rowsOf(table.id)
        return storedSource(table, call.actor.owner, rows, pinned, transaction?.snapshot?.reads)
      }
      return over(sourceOf, ready, transaction?.snapshot ? null : releaseSnapshot)
    }
    // The other system tables need the meta group's read barrier, unless the transaction has fixed what it sees.
    const needed = transaction?.snapshot ? stored : tables
    return yield* reads.pinnedTables(call, needed, begin, own ?? executor.routine?.snapshot)
  }
  if (isStarted) own?.fix(call.host, call.tables, transaction?.state.writeSet)
  // The functions that only the gateway has may read the schema.
  const readsSchema = run.schema !== null && (run.plan.uses.userTypes || !run.plan.taken.every(isFrozen))
  // P28: a new routine may overload a function, and a parameter may have a type of the schema.
  const isUnconfirmed =
    executor.step.some(({ isOutdated }) => isOutdated !== undefined) &&
    (call.parameters.length > 0 || run.plan.taken.some(({ kind }) => kind === 'call'))
  const { routines, idSnapshot } = run.plan.uses
  if (tables.length > 0 || readsSchema || isUnconfirmed || routines !== undefined || idSnapshot) {
    yield* reads.confirm(reads.optionsOf(call, []))
    control.statement.isFresh ||= call.options.consistency === 'linearizable'
  }
  yield* reads.run(call, (ready) => over((table) => systemSourceOf(table, null), ready))
}

/** A count, or a few rows by key, needs no pinned state. */
function* readOneTable(reads: SqlReads, run: SelectRun, query: TableQuery): Pauses {
  const { call, frame } = run
  const { table } = query
  const { tables, transaction } = call
  if (transaction?.allowsFastPath(table.id) === false) return yield* readTables(reads, run)
  const answer = (source: RowSource): Pauses =>
    reads.runAtOnce(call, (ready) => run.over(() => source, ready))
  const options = call.control.statement.outer === null ? call.options : reads.optionsOf(call, [table])
  if (query.isCounted) {
    yield* reads.confirm(options)
    if (!isCurrent(table, tables.definitions)) throw new Restart('schema')
    return yield* answer(fetchedSource(table, [], tables.rowsOf(table.id)))
  }
  const target = pointReadTarget(query, call.actor.owner, tables.rowsOf(table.id), frame)
  const rows = target && (yield* pointRead(table, target, call, options))
  if (rows === null) return yield* readTables(reads, run)
  for (const { key, value } of rows) run.storedBytes += FETCHED_ROW_BYTES + key.length + value.length
  if (rows.length > 1 || run.counts !== null || run.hasLongCalls)
    return yield* answer(fetchedSource(table, rows))
  // For a single row, starting the tree of generators would take longer than running it.
  const found = rows.map(({ key, value }) => new StoredRow(frame.context.meter).set(table, key, value))
  yield* reads.runAtOnce(call, () => run.overFound(found))
}

/** The services that a query or write uses. */
export interface QueryDeps extends ReadDeps {
  readonly selects: SelectPlans
}
