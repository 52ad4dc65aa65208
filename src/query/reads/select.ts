/** Planning and execution of SELECT and VALUES. */

import { hasUserRole } from '../../api/account-pool.ts'
import { actorOf } from '../../api/actor.ts'
import { errorOf } from '../../api/command-error.ts'
import type { StatementResult } from '../../api/sql.ts'
import type { PointReadTarget } from '../../engine/tables/read-rows.ts'
import { must } from '../../lib/assert.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { CompiledPlan } from '../../sql/executor/operators/compile-plan.ts'
import type { RowSource } from '../../sql/executor/operators/row-source.ts'
import type { EvalFrame } from '../../sql/expression/expression.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { evaluateHoisted, isFrozen } from '../../sql/expression-binder/hoist.ts'
import { queryOf } from '../../sql/parser/walk.ts'
import { fitsTableSize } from '../../sql/planner/access-path.ts'
import type { TableQuery } from '../../sql/planner/plan.ts'
import { planStatement } from '../../sql/planner/plan-statement.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import type { StatementCall } from '../call.ts'
import { AccountDirectory } from '../catalogs/account-directory.ts'
import { GatewayContext } from '../gateway-context.ts'
import { estimatesFor, type QueryHost } from '../host.ts'
import { type BoundPlan, PlanCache, type PlannedCall } from '../plan-cache.ts'
import { isAdministrator } from '../privileges/holders.ts'
import { fromRunner } from '../runtime/bridges.ts'
import type { StatementOutcome } from '../runtime/outcome.ts'
import { refusedWith } from '../runtime/outcome.ts'
import type { QueryExecution } from '../scans/query-task.ts'
import { isCurrent, type SqlReadOutcome, type SqlReads } from '../scans/reads.ts'
import { SharedSnapshot } from '../scans/shared-snapshot.ts'
import { ShardFacts } from '../shards/shard-facts.ts'
import { factsOfQuery } from '../system/needed-facts.ts'
import { activitySource, ClusterActivity } from './activity.ts'
import { pointRead, pointReadTarget } from './point-read.ts'
import { EffectfulQuery } from './query-effects.ts'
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
    (call, inputs) => {
      const { parsed, definitions, namespace } = call
      const held = inputs.meter.heldBytes
      let { tables } = call
      const rowsOf = (id: number): number => rowsIn(tables, id)
      const context = { definitions, namespace, inputs, ...estimatesFor(host, call), rowsOf }
      const plan = planStatement(queryOf(parsed.statement), context)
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
  if (prepared.plan.uses.rowCounts) context.inputs = inputs.values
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
  return fromRunner((done) => runSelectCallback(host, reads, call, prepared, frame, done, openWriter))
}

export function runSelectCallback(
  host: QueryHost,
  reads: SqlReads,
  call: StatementCall,
  prepared: CompiledPlan,
  frame: EvalFrame,
  done: (outcome: StatementOutcome) => void,
  openWriter?: OpenWriter,
): void {
  const run = (onAttempt: SelectRun['onAttempt'], end: typeof done): void => {
    const select = new SelectRun(call, prepared, frame, reads.memory)
    select.temporaryFiles = host.temporaryFiles
    select.openWriter = openWriter
    select.onAttempt = onAttempt
    call.onRun?.(select)
    executeSelect(host, reads, select, end)
  }
  const { plan } = prepared
  const { sequences, advisoryLocks, changesSettings } = plan.uses
  // F4: a cursor WITH HOLD must have no effects after its transaction, so it runs to its end and its rows wait.
  if ((sequences ?? advisoryLocks ?? changesSettings) && call.control.output?.isHoldable)
    call.control.output = null
  if (!sequences && !advisoryLocks) run(undefined, done)
  else new EffectfulQuery({ host, reads }, call, plan, frame.context).run(run, done)
}

function executeSelect(
  host: QueryHost,
  reads: SqlReads,
  run: SelectRun,
  done: (outcome: StatementOutcome) => void,
): void {
  const { environment, tables, control } = run.call
  const { routines, relations } = run.plan.uses
  if (environment.dialect === 'postgres' || routines) run.schema = tables
  control.relations = relations
  control.hasLargePlan = run.hasLargePlan
  const failure = run.holdPlan()
  if (failure !== null) return done({ kind: 'error', error: { kind: 'sql', failure } })
  if (!run.plan.isVolatile) return readSource(host, reads, run, done)
  reads.ids.prepare(run.call.options, (error) => {
    if (error === null) readSource(host, reads, run, done)
    else done(run.end({ kind: 'error', error }))
  })
}

function readSource(
  host: QueryHost,
  reads: SqlReads,
  run: SelectRun,
  done: (outcome: StatementOutcome) => void,
): void {
  const end = (outcome: SqlReadOutcome): void => done(run.end(outcome))
  const { tableQuery, views, uses } = run.plan
  const { context } = run.frame
  if (host.hosts.hasShards && gathersShards(host, reads, run, done)) return
  if (uses.backends && context.backends === undefined) {
    ClusterActivity.gather(
      host.hosts.meta,
      run.call,
      shardsOf(host, run),
      uses.statementStatistics === true,
      (activity) => {
        if (!(activity instanceof ClusterActivity)) return end(activity)
        context.backends = activity
        run.storedBytes += activity.statementBytes
        const failure = run.holdPlan(uses.statementStatistics)
        if (failure !== null) return end({ kind: 'error', error: { kind: 'sql', failure } })
        readSource(host, reads, run, (outcome) => activity.afterSignals(() => done(outcome)))
      },
    )
  } else if (uses.otherAccounts && context.accounts === undefined && isAdministrator(run.call.actor.role)) {
    AccountDirectory.read(host.hosts.meta, run.call, (accounts) => {
      if (typeof accounts === 'string') return end(refusedWith(accounts))
      context.accounts = accounts
      run.storedBytes += accounts.bytes
      const failure = run.holdPlan(true)
      if (failure !== null) return end({ kind: 'error', error: { kind: 'sql', failure } })
      readSource(host, reads, run, done)
    })
  } else if (views.length > 0) readViews(host, reads, run, end)
  else if (tableQuery === null || uses.routines || run.onAttempt || run.call.executor.routine?.snapshot)
    readTables(host, reads, run, end)
  else readOneTable(host, reads, run, tableQuery, end)
}

/** Returns true if the query first has to ask the shards of other nodes. It then continues by itself. */
function gathersShards(
  host: QueryHost,
  reads: SqlReads,
  run: SelectRun,
  done: (outcome: StatementOutcome) => void,
): boolean {
  const { call, plan, frame } = run
  const { context } = frame
  if (!(context instanceof GatewayContext) || context.shards !== undefined) return false
  const facts = factsOfQuery(plan.uses, call.actor)
  if (facts.length === 0 || !host.hosts.lacksShard) return false
  // M16: an ordinary user must not make every node work.
  const shards = new ShardFacts(
    host,
    hasUserRole(call.options.principal) && !isAdministrator(call.actor.role)
      ? actorOf(call.options.principal)
      : null,
  )
  context.shards = shards
  shards.gather(facts, call, () => {
    try {
      // The constants have been computed without the shards' row counts.
      if (context.inputs)
        Object.assign(frame.values, evaluateHoisted(plan.taken, { values: context.inputs, context }))
    } catch (error) {
      return done(run.end({ kind: 'error', error: errorOf(host, error) }))
    }
    run.storedBytes += shards.bytes
    const failure = run.holdPlan(true)
    if (failure === null) readSource(host, reads, run, done)
    else done(run.end({ kind: 'error', error: { kind: 'sql', failure } }))
  })
  return true
}

function shardsOf(host: QueryHost, { frame: { context } }: SelectRun): ShardFacts {
  return (context instanceof GatewayContext && context.shards) || new ShardFacts(host)
}

/** A view may have been replaced through another node, which the versions of its tables do not show. */
function readViews(
  host: QueryHost,
  reads: SqlReads,
  run: SelectRun,
  end: (outcome: SqlReadOutcome) => void,
): void {
  reads.confirmCallback(reads.optionsOf(run.call, []), (error) => {
    const { definitions } = run.call.tables
    if (error !== null) end({ kind: 'error', error })
    else if (run.plan.views.some((view) => definitions.objectByOid(view.oid) !== view)) end({ kind: 'again' })
    else readTables(host, reads, run, end)
  })
}

/** P10: all tables of a group are read in one snapshot. */
function readTables(
  host: QueryHost,
  reads: SqlReads,
  run: SelectRun,
  done: (outcome: SqlReadOutcome) => void,
): void {
  const { call } = run
  const { executor, transaction, control } = call
  const { routines, stableTriggers } = run.plan.uses
  const end = routines === undefined && !stableTriggers ? done : shareSnapshot(run, done)
  const own = executor.snapshot
  const tables = [...run.plan.tables.keys()]
  const stored = tables.filter((table) => table.kind !== 'system' || isStoredSystemTable(table))
  const { meta } = host.hosts
  const systemSourceOf = (table: TableDefinition, pinned: PinnedRows | null): RowSource => {
    const shards = shardsOf(meta, run)
    return activitySource(table, meta, run, shards) ?? systemSource(table, meta, call, pinned, shards)
  }
  const over = (
    sourceOf: (table: TableDefinition) => RowSource,
    ready: () => void,
    releaseSnapshot: (() => void) | null = null,
  ): QueryExecution => {
    const query = { ready, releaseSnapshot, heldBytes: () => run.heldBytes }
    run.onAttempt?.(query)
    const writer = run.openWriter?.(query)
    const sources = new Map(tables.map((table) => [table, sourceOf(table)]))
    return run.over((table) => must(sources.get(table), 'source of a table'), ready, writer)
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
    return reads.pinnedTables(
      call,
      transaction?.snapshot ? stored : tables,
      begin,
      end,
      own ?? executor.routine?.snapshot,
    )
  }
  if (isStarted) own?.fix(call.tables, transaction?.state.writeSet)
  const begin = (): void =>
    reads.runCallback(call, (ready) => over((table) => systemSourceOf(table, null), ready), end)
  // The functions that only the gateway has may read the schema.
  const readsSchema = run.schema !== null && !run.plan.taken.every(isFrozen)
  if (tables.length === 0 && !readsSchema && routines === undefined) return begin()
  reads.confirmCallback(reads.optionsOf(call, []), (error) => {
    if (error !== null) return end({ kind: 'error', error })
    control.isFresh ||= call.options.consistency === 'linearizable'
    begin()
  })
}

/** F5: opens the snapshot of the query's stable routines, if it needs one. The result closes that and calls `done`. */
function shareSnapshot(
  { call: { executor, transaction }, plan }: SelectRun,
  done: (outcome: SqlReadOutcome) => void,
): typeof done {
  const areVolatile = [...(plan.uses.routines ?? [])].every(({ volatility }) => volatility === 'volatile')
  if ((areVolatile && !plan.uses.stableTriggers) || executor.routine?.snapshot) return done
  const snapshot = new SharedSnapshot(transaction?.state.writeSet)
  executor.snapshot = snapshot
  return (outcome) => {
    snapshot.release()
    executor.snapshot = null
    done(outcome)
  }
}

/** A count, or a few rows by key, needs no pinned state. */
function readOneTable(
  host: QueryHost,
  reads: SqlReads,
  run: SelectRun,
  query: TableQuery,
  end: (outcome: SqlReadOutcome) => void,
): void {
  const { call, frame } = run
  const { table } = query
  const { tables, transaction } = call
  if (transaction?.allowsFastPath(table.id) === false) return readTables(host, reads, run, end)
  // The query gets a task only if it pauses.
  const ready = (): void => call.control.ready?.()
  const answer = (source: RowSource): void => reads.runAtOnce(call, () => run.over(() => source, ready), end)
  const options = call.control.outer === null ? call.options : reads.optionsOf(call, [table])
  if (query.isCounted) {
    return reads.confirmCallback(options, (error) => {
      if (error !== null) end({ kind: 'error', error })
      else if (!isCurrent(table, tables.definitions)) end({ kind: 'again' })
      else answer(fetchedSource(table, [], tables.rowsOf(table.id)))
    })
  }
  let target: PointReadTarget | null
  try {
    target = pointReadTarget(query, call.actor.owner, tables.rowsOf(table.id), frame)
  } catch (error) {
    // The run must end to release its plan, and after a wait for ids no caller would catch the error.
    if (error instanceof SqlFailure) return end({ kind: 'error', error: { kind: 'sql', failure: error } })
    throw error
  }
  if (target === null) return readTables(host, reads, run, end)
  pointRead(host, query, target, call, options, (outcome) => {
    if (outcome.kind === 'many') return readTables(host, reads, run, end)
    if (outcome.kind !== 'rows') return end(outcome)
    for (const { key, value } of outcome.rows)
      run.storedBytes += FETCHED_ROW_BYTES + key.length + value.length
    if (outcome.rows.length > 1 || run.counts !== null || run.hasLongCalls)
      answer(fetchedSource(table, outcome.rows))
    else {
      // For a single row, starting the tree of generators would take longer than running it.
      const found = outcome.rows.map(({ key, value }) =>
        new StoredRow(frame.context.meter).set(table, key, value),
      )
      reads.runAtOnce(call, () => run.overFound(found), end)
    }
  })
}
