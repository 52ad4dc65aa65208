/** SqlDispatcher: binds SELECT, INSERT, UPDATE, DELETE and whole transactions, and starts them on their routes. */

import type { StatementError, StatementResult } from '../../api/sql.ts'
import { assert, must } from '../../lib/assert.ts'
import type { Meter } from '../../protocol/cost-meter.ts'
import { limits } from '../../protocol/limits.ts'
import type { StatementUses } from '../../sql/binder/uses.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { QueryMeter } from '../../sql/expression-binder/query-meter.ts'
import { isOwned } from '../../sql/schema/definition.ts'
import { tooManyRows } from '../../sql/write-format/row-limit.ts'
import type { PreparedWrite } from '../../sql/write-plan/prepared-write.ts'
import { checkRowSecurity } from '../authorization.ts'
import type { RunStatement, RunTransaction, StatementCall, TransactionCall } from '../call.ts'
import { queryEffectsOf, writeOf } from '../effect.ts'
import { GatewayContext } from '../gateway-context.ts'
import type { QueryHost } from '../host.ts'
import type { BoundPlan, PlannedCall } from '../plan-cache.ts'
import { type PreparedQuery, runSelectCallback, type SelectPlans, withValues } from '../reads/select.ts'
import { transactionMessages } from '../results/transaction-results.ts'
import { CommandFit, noWritePlan } from '../routing/command-fit.ts'
import { type EnteredHome, enterHomeCallback, type PostponeStatement } from '../routing/enter-home.ts'
import { returnsToApply } from '../routing/expensive-writes.ts'
import { homeOf } from '../routing/home.ts'
import {
  batchesTriggers,
  type ChosenRoute,
  chooseRoute,
  declined,
  type ForeignUse,
  isDeclined,
  routingStateOf,
  soleRowLimit,
} from '../routing/route.ts'
import { fromCallback, fromRunner } from '../runtime/bridges.ts'
import { bytesOfParameters } from '../runtime/kept-values.ts'
import { atStatement, type StatementCallback } from '../runtime/outcome.ts'
import type { SqlReads } from '../scans/reads.ts'
import { mayDraw } from '../sequences/drawing-writes.ts'
import { checkReturnsNoSeq } from '../transactions/provisional-seq.ts'
import { inTransactionCallback } from '../write-sets/in-transaction.ts'
import { isSizeError } from '../write-sets/size-errors.ts'
import { BatchedInsert } from './batched-insert.ts'
import { BatchedWrite } from './batched-write.ts'
import { sendCommand, sendTransaction } from './command.ts'
import { runExplain } from './explain.ts'
import { runPartLocally } from './local-write.ts'
import { computeLongConstants, hasLongConstants } from './long-constants.ts'
import { runQueryWriteCallback, withQueryPlanCallback } from './query-write.ts'
import { selectPart } from './select-part.ts'
import type { StatementPart, WriteDeps } from './statement-part.ts'
import { writePart } from './write-part.ts'
import { WritePlans } from './write-plans.ts'

/** Without shards, they are only those of the meta group. */
type HomeDeps = WriteDeps & Partial<EnteredHome>

/** F2: then the statement becomes a query write, which a series of schema changes cannot starve. */
const OUTDATED_PLANS_MAX = 3

export class SqlDispatcher {
  readonly #deps: WriteDeps
  readonly #plans: WritePlans

  constructor(host: QueryHost, reads: SqlReads, selects: SelectPlans) {
    this.#deps = { host, reads, selects }
    this.#plans = new WritePlans(host)
  }

  /** INSERT, UPDATE and DELETE. */
  write(call: StatementCall): Pauses<StatementResult> {
    return fromRunner((done) => this.writeCallback(call, done))
  }

  query(call: StatementCall): Pauses<StatementResult> {
    return fromRunner((done) => this.queryCallback(call, done))
  }

  explain(call: StatementCall): Pauses<StatementResult> {
    return fromRunner((done) => this.explainCallback(call, done))
  }

  /** See RunTransaction. A StatementFailure has the index of its statement. */
  *transaction(calls: readonly StatementCall[], isKept: boolean): Pauses<readonly StatementResult[]> {
    type Results = { readonly kind: 'results'; readonly results: readonly StatementResult[] }
    return (yield* fromCallback<Results>((done) => this.transactionCallback(calls, isKept, done))).results
  }

  readonly writeCallback: RunStatement = (given, done) => {
    const context = new GatewayContext(this.#deps.host, given)
    const planned = this.#writePlan(given, context, true)
    if (planned === null)
      return this.queryCallback(given, (outcome) =>
        done(
          given.transaction === null && returnsToApply(given.control, outcome) ? { kind: 'again' } : outcome,
        ),
      )
    const { plan } = planned
    if (hasLongConstants(this.#deps, given, plan.uses, planned.inputs.values))
      return computeLongConstants(this.#deps, given, plan.uses, planned.inputs.values, done)
    if (plan.uses.triggers) {
      if (given.session.allowsBatches && given.transaction === null)
        return this.#batchWithTriggers(given, planned, context, done)
      if (plan.afterEvent === undefined) return this.queryCallback(given, done)
    }
    const deps = this.#enter(given, plan.uses, context, done)
    if (deps === null) return
    const { call = given } = deps
    const foreignUse = foreignUseOf(deps, plan)
    if (foreignUse !== null) checkReturnsNoSeq(plan)
    const route = chooseRoute({ kind: 'write plan', plan, foreignUse }, routingStateOf(call))
    if (route === 'write plan') this.#send(deps, call, planned, context, done)
    else if (route === 'local run') this.#runLocally(deps, call, planned, context, done)
    else this.#continueAsQuery(deps, route, call, done)
  }

  /** SELECT, and a write that has no write plan. */
  readonly queryCallback: RunStatement = (given, done) => {
    const { host, reads, selects } = this.#deps
    const context = new GatewayContext(host, given, reads.ids)
    const bound = selects.get(given, context.meter)
    const { plan } = bound.plan
    if (hasLongConstants(this.#deps, given, plan.uses, bound.inputs.values))
      return computeLongConstants(this.#deps, given, plan.uses, bound.inputs.values, done)
    const deps = this.#enter(given, plan.uses, context, done)
    if (deps === null) return
    const { call = given } = deps
    const query = withValues(bound, context)
    const route = chooseRoute({ kind: 'query', plan }, routingStateOf(call))
    if (isDeclined(route)) done(declined(route))
    else this.#runQuery(deps, route, call, query, done)
  }

  #batchWithTriggers(
    given: StatementCall,
    planned: BoundPlan<PreparedWrite>,
    context: GatewayContext,
    done: StatementCallback,
  ): void {
    if (!batchesTriggers(planned.plan, routingStateOf(given))) return this.queryCallback(given, done)
    const deps = this.#enter(given, planned.plan.uses, context, done)
    if (deps === null) return
    const { call = given } = deps
    const { step } = writePart(deps, planned, call, context)
    holdValues(deps, call, context)
    const options = { ...call.options, consistency: 'linearizable' } as const
    new BatchedWrite(
      deps,
      { ...call, options },
      planned.plan,
      must(step, 'plan step of a write'),
      context,
      done,
    ).next()
  }

  #writePlan(
    call: StatementCall,
    { meter }: GatewayContext,
    firesTriggers = false,
  ): BoundPlan<PreparedWrite> | null {
    const { outdatedPlans, expensiveWrite } = call.control
    return outdatedPlans < OUTDATED_PLANS_MAX && expensiveWrite !== 'query'
      ? this.#plans.get(call, meter, firesTriggers)
      : null
  }

  /** See enterHome(). */
  #enter(
    call: StatementCall,
    uses: StatementUses,
    context: GatewayContext,
    postpone: PostponeStatement,
  ): HomeDeps | null {
    const deps = this.#deps
    if (!deps.host.hosts.hasShards) return deps
    const home = enterHomeCallback(deps, call, uses, postpone)
    if (home === null) return null
    context.moveTo(home)
    const { host, reads, readsBothGroups } = home
    return { host, reads, selects: deps.selects, call: home.call, readsBothGroups }
  }

  readonly explainCallback: RunStatement = (call, done) =>
    runExplain(this.#deps, this.#plans, this.queryCallback, call, done)

  /** Binds a query or write without running it. The plan is cached for its execution. Throws SqlFailure. */
  usesOf(call: PlannedCall, meter: Meter): StatementUses {
    const write = writeOf(call.parsed) === null ? null : this.#plans.get(call, meter)
    return (write ?? this.#deps.selects.get(call, meter).plan).plan.uses
  }

  readonly transactionCallback: RunTransaction = (calls, isKept, done) => {
    const messages = transactionMessages(this.#deps.host, isKept)
    const [first] = calls
    if (first === undefined) return done({ kind: 'results', results: messages })
    const context = new GatewayContext(this.#deps.host, first)
    const deps = this.#deps.host.hosts.hasShards ? this.#enterCommand(calls, context, done) : this.#deps
    if (deps === null) return
    const fit = new CommandFit(first.definitions, first.environment.clusterVersion)
    const parts: StatementPart[] = []
    for (const [index, call] of calls.entries()) {
      const part = atPart(index, call, () => this.#routePart(deps, inHome(deps, call), context, fit))
      if (part === 'transaction') return done(declined(part))
      parts.push(part)
    }
    if (!first.isRequest && fit.prefersWriteSet) return done(declined('transaction'))
    holdValues(deps, first, context)
    sendTransaction(deps, parts, { call: first, context, isKept, messages }, (outcome) => {
      if (outcome.kind !== 'error') return done(outcome)
      const attempt = { route: 'command', error: outcome.error } as const
      const route = chooseRoute({ kind: 'command', misfit: null }, routingStateOf(first), attempt)
      done(route === 'transaction' ? declined(route) : outcome)
    })
  }

  /** A transaction that needs two groups cannot be one command. Its statements then run, or are refused, one by one. */
  #enterCommand(
    calls: readonly StatementCall[],
    context: GatewayContext,
    postpone: PostponeStatement,
  ): HomeDeps | null {
    const first = calls[0] as StatementCall
    const relations = this.#relationsOf(calls)
    if (relations !== null) {
      const asReads = relations.map((use) => ({ ...use, use: 'read' as const }))
      if (homeOf({ relations: asReads }).foreign === null)
        return this.#enter(first, { relations }, context, postpone)
    }
    postpone(declined('transaction'))
    return null
  }

  /** Null if a statement cannot be bound ahead of its turn. */
  #relationsOf(calls: readonly StatementCall[]): StatementUses['relations'] | null {
    const meter = new QueryMeter()
    const bound = calls.filter(({ parsed }) => parsed.statement.kind === 'select' || writeOf(parsed) !== null)
    try {
      return bound.flatMap((call) => this.usesOf(call, meter).relations)
    } catch {
      return null
    }
  }

  /** A misfit that has no other route is thrown like a binding error, so that a lagging node catches up first. */
  #routePart(
    deps: HomeDeps,
    call: StatementCall,
    context: GatewayContext,
    fit: CommandFit,
  ): StatementPart | 'transaction' {
    const part = this.#partOf(deps, call, context, fit)
    if (!(part instanceof SqlFailure)) return part
    const route = chooseRoute({ kind: 'command', misfit: part }, routingStateOf(call))
    if (route === 'transaction') return route
    throw part
  }

  /** Returns the statement's part of a command, or why it has none. */
  #partOf(
    deps: HomeDeps,
    call: StatementCall,
    context: GatewayContext,
    fit: CommandFit,
  ): StatementPart | SqlFailure {
    const { statement } = call.parsed
    if (statement.kind === 'select') {
      if (queryEffectsOf(call.parsed) !== null) return noWritePlan(statement.kind)
      const { plan, inputs } = deps.selects.get(call, context.meter)
      if (hasLongConstants(deps, call, plan.plan.uses, inputs.values)) return noWritePlan(statement.kind)
      return (
        fit.addQuery(plan.plan, statement) ?? selectPart(deps, plan, call, { values: inputs.values, context })
      )
    }
    if (writeOf(call.parsed) === null)
      return new SqlFailure('NOT_IN_TRANSACTION', [statement.kind.toUpperCase()])
    const planned = this.#writePlan(call, context)
    if (planned === null || foreignUseOf(deps, planned.plan) !== null) return noWritePlan(statement.kind)
    if (hasLongConstants(deps, call, planned.plan.uses, planned.inputs.values))
      return noWritePlan(statement.kind)
    return fit.addWrite(planned.plan) ?? writePart(deps, planned, call, context)
  }

  #send(
    deps: WriteDeps,
    call: StatementCall,
    planned: BoundPlan<PreparedWrite>,
    context: GatewayContext,
    done: StatementCallback,
  ): void {
    const { plan } = planned
    const rowLimit = soleRowLimit(call, plan)
    if (plan.rows.length > limits[rowLimit]) {
      // O17: replicas know only the higher limit.
      const error = { kind: 'sql', failure: tooManyRows(rowLimit, plan.rows.length) } as const
      const route = chooseRoute({ kind: 'write plan', plan }, routingStateOf(call), {
        route: 'write plan',
        error,
      })
      if (typeof route === 'string') return this.#continueAsQuery(deps, route, call, done, error)
    }
    const part = writePart(deps, planned, call, context, rowLimit)
    holdValues(deps, call, context)
    sendCommand(deps, [part], { call, context, isKept: true, messages: null }, (outcome) => {
      if (outcome.kind === 'results')
        return done({ kind: 'result', result: outcome.results[0] as StatementResult })
      if (outcome.kind === 'again') return done(outcome)
      const attempt = { route: 'write plan', error: outcome.error } as const
      const route = chooseRoute({ kind: 'write plan', plan }, routingStateOf(call), attempt)
      if (route !== 'batched write') return this.#continueAsQuery(deps, route, call, done, outcome.error)
      new BatchedWrite(deps, call, plan, must(part.step, 'plan step of a write'), context, done).next()
    })
  }

  #runLocally(
    deps: WriteDeps,
    call: StatementCall,
    planned: BoundPlan<PreparedWrite>,
    context: GatewayContext,
    done: StatementCallback,
  ): void {
    const lastCommand = call.session.holder?.lastCommand ?? 0
    const run = (own: TransactionCall, end: StatementCallback): void => {
      const part = writePart(deps, planned, own, context, soleRowLimit(own, planned.plan))
      holdValues(deps, own, context)
      runPartLocally(deps, own, part, context.nowMs, planned.plan.afterEvent, end)
    }
    inTransactionCallback(deps, call, planned.plan.table, run, (outcome) => {
      // An error with a report comes from a trigger, which has tried its own routes.
      if (outcome.kind !== 'error' || outcome.error.report !== undefined) return done(outcome)
      const { holder } = call.session
      const attempt = { route: 'local run', error: outcome.error } as const
      const route = chooseRoute({ kind: 'write plan', plan: planned.plan }, routingStateOf(call), attempt)
      const next = (): void => this.#continueAsQuery(deps, route, call, done, outcome.error)
      // P23: the next attempt needs room for its table locks.
      if (holder !== null && isSizeError(outcome.error)) holder.release(lastCommand, next)
      else next()
    })
  }

  /** For a write that has a write plan, but whose route does not use it. */
  #continueAsQuery(
    deps: WriteDeps,
    route: ChosenRoute | StatementError,
    call: StatementCall,
    done: StatementCallback,
    obstacle?: StatementError,
  ): void {
    if (isDeclined(route)) return done(declined(route))
    withQueryPlanCallback(deps, call, done, (query) =>
      route === 'query write'
        ? runQueryWriteCallback(deps, call, query, done, obstacle)
        : this.#runQuery(deps, route, call, query, done),
    )
  }

  #runQuery(
    deps: WriteDeps,
    route: ChosenRoute,
    call: StatementCall,
    query: PreparedQuery,
    done: StatementCallback,
  ): void {
    if (route === 'query write') return runQueryWriteCallback(deps, call, query, done)
    if (route === 'batched insert') return new BatchedInsert(deps, call, query, done).begin()
    assert(route === 'read', 'The other routes need a write plan')
    const { prepared, frame } = query
    call.resultType?.check(prepared.plan.columns)
    checkRowSecurity(call.session, prepared.plan.tables.keys())
    if (!prepared.plan.uses.volatileRoutines || call.transaction === null || call.executor.routine?.snapshot)
      return runSelectCallback(deps.host, deps.reads, call, prepared, frame, done)
    // F3: like any write, it must be over before the next statement begins, so its rows wait in memory.
    call.control.output = null
    inTransactionCallback(
      deps,
      call,
      null,
      (own, end) => runSelectCallback(deps.host, deps.reads, own, prepared, frame, end),
      done,
    )
  }
}

function foreignUseOf({ call, readsBothGroups }: HomeDeps, plan: PreparedWrite): ForeignUse {
  if (readsBothGroups) return 'rows'
  return call !== undefined && isOwned(plan.table) && mayDraw(plan, call.definitions) ? 'sequences' : null
}

/** All statements of a command read with the options that its home has given to the first. */
function inHome({ call: first }: HomeDeps, call: StatementCall): StatementCall {
  return first !== undefined && call.options.minRevision ? { ...call, options: first.options } : call
}

/** Attributes a SqlFailure to a statement of a command. */
function atPart<T>(index: number, { parsed }: StatementCall, work: () => T): T {
  return atStatement(index, () => {
    try {
      return work()
    } catch (error) {
      throw error instanceof SqlFailure ? error.withPosition(parsed.statement.at) : error
    }
  })
}

/** Q11: a write keeps its values while it searches or waits. The meter holds those that have just been evaluated. */
function holdValues({ reads }: WriteDeps, call: StatementCall, { meter }: GatewayContext): void {
  reads.hold(call, Math.max(meter.heldBytes, bytesOfParameters(call.parameters)))
}
