/** SqlDispatcher: binds SELECT, INSERT, UPDATE, DELETE and whole transactions, and starts them on their routes. */

import type { StatementError, StatementResult } from '../../api/sql.ts'
import { assert, must } from '../../lib/assert.ts'
import type { Meter } from '../../protocol/cost-meter.ts'
import type { StatementUses } from '../../sql/binder/uses.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { PreparedWrite } from '../../sql/write-plan/prepared-write.ts'
import { checkRowSecurity } from '../authorization.ts'
import type { RunStatement, RunTransaction, StatementCall, TransactionCall } from '../call.ts'
import { queryEffectsOf, writeOf } from '../effect.ts'
import { GatewayContext } from '../gateway-context.ts'
import type { QueryHost } from '../host.ts'
import type { BoundPlan, PlannedCall } from '../plan-cache.ts'
import { type PreparedQuery, prepare, runSelect, type SelectPlans } from '../reads/select.ts'
import { transactionMessages } from '../results/transaction-results.ts'
import { CommandFit, noWritePlan } from '../routing/command-fit.ts'
import { type ChosenRoute, chooseRoute, declined, isDeclined, routingStateOf } from '../routing/route.ts'
import { bytesOfParameters } from '../runtime/kept-values.ts'
import { atStatement, type StatementCallback } from '../runtime/outcome.ts'
import type { SqlReads } from '../scans/reads.ts'
import { inTransaction } from '../write-sets/in-transaction.ts'
import { isSizeError } from '../write-sets/size-errors.ts'
import { BatchedInsert } from './batched-insert.ts'
import { BatchedWrite } from './batched-write.ts'
import { sendCommand, sendTransaction } from './command.ts'
import { explainWriteRunner } from './explain.ts'
import { runPartLocally } from './local-write.ts'
import { runQueryWrite, withQueryPlan } from './query-write.ts'
import { selectPart } from './select-part.ts'
import type { StatementPart, WriteDeps } from './statement-part.ts'
import { writePart } from './write-part.ts'
import { WritePlans } from './write-plans.ts'

export class SqlDispatcher {
  readonly #deps: WriteDeps
  readonly #plans: WritePlans

  constructor(host: QueryHost, reads: SqlReads, selects: SelectPlans) {
    this.#deps = { host, reads, selects }
    this.#plans = new WritePlans(host)
  }

  /** INSERT, UPDATE and DELETE. */
  readonly write: RunStatement = (call, done) => {
    const context = new GatewayContext(this.#deps.host, call)
    const planned = this.#plans.get(call, context.meter)
    if (planned === null) return this.query(call, done)
    const route = chooseRoute({ kind: 'write plan', plan: planned.plan }, routingStateOf(call))
    if (route === 'write plan') this.#send(call, planned, context, done)
    else if (route === 'local run') this.#runLocally(call, planned, context, done)
    else this.#continueAsQuery(route, call, done)
  }

  /** SELECT, and a write that has no write plan. */
  readonly query: RunStatement = (call, done) => {
    const { host, reads, selects } = this.#deps
    const query = prepare(host, reads, selects, call)
    const route = chooseRoute({ kind: 'query', plan: query.prepared.plan }, routingStateOf(call))
    if (isDeclined(route)) done(declined(route))
    else this.#runQuery(route, call, query, done)
  }

  /** EXPLAIN. SELECT is delegated to `explainQuery`. */
  explain(explainQuery: RunStatement): RunStatement {
    return explainWriteRunner(this.#deps, this.#plans, explainQuery)
  }

  /** Binds a query or write without running it. The plan is cached for its execution. Throws SqlFailure. */
  usesOf(call: PlannedCall, meter: Meter): StatementUses {
    const write = call.parsed.statement.kind === 'select' ? null : this.#plans.get(call, meter)
    return (write ?? this.#deps.selects.get(call, meter).plan).plan.uses
  }

  readonly transaction: RunTransaction = (calls, isKept, done) => {
    const messages = transactionMessages(this.#deps.host, isKept)
    const [first] = calls
    if (first === undefined) return done({ kind: 'results', results: messages })
    const context = new GatewayContext(this.#deps.host, first)
    const fit = new CommandFit(first.definitions, first.environment.clusterVersion)
    const parts: StatementPart[] = []
    for (const [index, call] of calls.entries()) {
      const part = atStatement(index, () => this.#routePart(call, context, fit))
      if (part === 'transaction') return done(declined(part))
      parts.push(part)
    }
    holdValues(this.#deps, first, context)
    sendTransaction(this.#deps, parts, { call: first, context, isKept, messages }, (outcome) => {
      if (outcome.kind !== 'error') return done(outcome)
      const attempt = { route: 'command', error: outcome.error } as const
      const route = chooseRoute({ kind: 'command', misfit: null }, routingStateOf(first), attempt)
      done(route === 'transaction' ? declined(route) : outcome)
    })
  }

  /** A misfit that has no other route is thrown like a binding error, so that a lagging node catches up first. */
  #routePart(call: StatementCall, context: GatewayContext, fit: CommandFit): StatementPart | 'transaction' {
    try {
      const part = this.#partOf(call, context, fit)
      if (!(part instanceof SqlFailure)) return part
      const route = chooseRoute({ kind: 'command', misfit: part }, routingStateOf(call))
      if (route === 'transaction') return route
      throw part
    } catch (error) {
      throw error instanceof SqlFailure ? error.withPosition(call.parsed.statement.at) : error
    }
  }

  /** Returns the statement's part of a command, or why it has none. */
  #partOf(call: StatementCall, context: GatewayContext, fit: CommandFit): StatementPart | SqlFailure {
    const deps = this.#deps
    const { statement } = call.parsed
    if (statement.kind === 'select') {
      if (queryEffectsOf(call.parsed) !== null) return noWritePlan(statement.kind)
      const { plan, inputs } = deps.selects.get(call, context.meter)
      return (
        fit.addQuery(plan.plan, statement) ?? selectPart(deps, plan, call, { values: inputs.values, context })
      )
    }
    if (writeOf(call.parsed) === null)
      return new SqlFailure('NOT_IN_TRANSACTION', [statement.kind.toUpperCase()])
    const planned = this.#plans.get(call, context.meter)
    if (planned === null) return noWritePlan(statement.kind)
    return fit.addWrite(planned.plan) ?? writePart(deps, planned, call, context)
  }

  #send(
    call: StatementCall,
    planned: BoundPlan<PreparedWrite>,
    context: GatewayContext,
    done: StatementCallback,
  ): void {
    const deps = this.#deps
    const { plan } = planned
    const part = writePart(deps, planned, call, context)
    holdValues(deps, call, context)
    sendCommand(deps, [part], { call, context, isKept: true, messages: null }, (outcome) => {
      if (outcome.kind === 'results')
        return done({ kind: 'result', result: outcome.results[0] as StatementResult })
      if (outcome.kind === 'again') return done(outcome)
      const attempt = { route: 'write plan', error: outcome.error } as const
      const route = chooseRoute({ kind: 'write plan', plan }, routingStateOf(call), attempt)
      if (route !== 'batched write') return this.#continueAsQuery(route, call, done)
      new BatchedWrite(deps, call, plan, must(part.step, 'plan step of a write'), context, done).next()
    })
  }

  #runLocally(
    call: StatementCall,
    planned: BoundPlan<PreparedWrite>,
    context: GatewayContext,
    done: StatementCallback,
  ): void {
    const deps = this.#deps
    const lastCommand = call.session.holder?.lastCommand ?? 0
    const run = (own: TransactionCall, end: StatementCallback): void => {
      const part = writePart(deps, planned, own, context)
      holdValues(deps, own, context)
      runPartLocally(deps, own, part, end)
    }
    inTransaction(deps, call, run, (outcome) => {
      if (outcome.kind !== 'error') return done(outcome)
      const { holder } = call.session
      const attempt = { route: 'local run', error: outcome.error } as const
      const route = chooseRoute({ kind: 'write plan', plan: planned.plan }, routingStateOf(call), attempt)
      const next = (): void => this.#continueAsQuery(route, call, done)
      // P23: the next attempt needs room for its table locks.
      if (holder !== null && isSizeError(outcome.error)) holder.release(lastCommand, next)
      else next()
    })
  }

  /** For a write that has a write plan, but whose route does not use it. */
  #continueAsQuery(route: ChosenRoute | StatementError, call: StatementCall, done: StatementCallback): void {
    if (isDeclined(route)) done(declined(route))
    else withQueryPlan(this.#deps, call, done, (query) => this.#runQuery(route, call, query, done))
  }

  #runQuery(route: ChosenRoute, call: StatementCall, query: PreparedQuery, done: StatementCallback): void {
    const deps = this.#deps
    if (route === 'query write') return runQueryWrite(deps, call, query, done)
    if (route === 'batched insert') return new BatchedInsert(deps, call, query, done).begin()
    assert(route === 'read', 'The other routes need a write plan')
    const { prepared, frame } = query
    call.resultType?.check(prepared.plan.columns)
    checkRowSecurity(call.session, prepared.plan.tables.keys())
    runSelect(deps.host, deps.reads, call, prepared, frame, done)
  }
}

/** Q11: a write keeps its values while it searches or waits. The meter holds those that have just been evaluated. */
function holdValues({ reads }: WriteDeps, call: StatementCall, { meter }: GatewayContext): void {
  reads.hold(call, Math.max(meter.heldBytes, bytesOfParameters(call.parameters)))
}
