/**
 * SqlDispatcher: binds SELECT, INSERT, UPDATE, DELETE and whole transactions, asks chooseRoute() how to run them, and
 * runs that route. A route whose attempt fails without an effect may be followed by another.
 */

import { StatementFailure } from '../../api/command-error.ts'
import type { StatementError, StatementResult } from '../../api/sql.ts'
import { assert } from '../../lib/assert.ts'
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
import type { StatementCall } from '../call.ts'
import { queryEffectsOf, writeOf } from '../effect.ts'
import { GatewayContext } from '../gateway-context.ts'
import type { QueryHost } from '../host.ts'
import type { BoundPlan, PlannedCall } from '../plan-cache.ts'
import { type PreparedQuery, runSelect, type SelectPlans, withValues } from '../reads/select.ts'
import { transactionMessages } from '../results/transaction-results.ts'
import { CommandFit, noWritePlan } from '../routing/command-fit.ts'
import { type EnteredHome, enterHome } from '../routing/enter-home.ts'
import { fitsEitherRoute, returnsToApply } from '../routing/expensive-writes.ts'
import { homeOf } from '../routing/home.ts'
import {
  type ChosenRoute,
  chooseRoute,
  type FailedAttempt,
  type ForeignUse,
  isBounded,
  needsCommand,
  routingStateOf,
  soleRowLimit,
} from '../routing/route.ts'
import { atStatement, failed, NeedsTransaction, Restart, thrownError } from '../runtime/outcome.ts'
import type { SqlReads } from '../scans/reads.ts'
import { mayDraw } from '../sequences/drawing-writes.ts'
import { checkReturnsNoSeq } from '../transactions/provisional-seq.ts'
import { releaseLocks } from '../waits.ts'
import { inTransaction } from '../write-sets/in-transaction.ts'
import { exceedsCommit, isSizeError } from '../write-sets/size-errors.ts'
import { runBatchedInsert } from './batched-insert.ts'
import { runBatchedWrite } from './batched-write.ts'
import { sendCommand, sendTransaction } from './command.ts'
import { runExplain } from './explain.ts'
import { runLocalWrite } from './local-write.ts'
import { computeLongConstants, hasLongConstants } from './long-constants.ts'
import { type BoundInputs, castLongLiterals, hasLongLiterals, SHORT_LITERALS } from './long-literals.ts'
import { planAsQuery, runQueryWrite } from './query-write.ts'
import { selectPart } from './select-part.ts'
import type { RoutedWrite, StatementPart, WriteDeps, WriteStep } from './statement-part.ts'
import { holdValues, writePart } from './write-part.ts'
import { WritePlans } from './write-plans.ts'

/** Without shards, they are only those of the meta group. */
type HomeDeps = WriteDeps & Partial<EnteredHome>

/** A write plan that was sent leaves its step, so that batches can go on with the same values. */
type FailedWrite = FailedAttempt & { readonly step?: WriteStep }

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
  *write(given: StatementCall): Pauses<StatementResult> {
    const { host } = this.#deps
    const context = new GatewayContext(host, given)
    const planned = this.#writePlan(given, context, true)
    if (planned === null) return yield* this.#writeAsQuery(given)
    const { plan, inputs } = planned
    if (hasLongLiterals(given, plan.uses, inputs.values))
      yield* castLongLiterals(this.#deps, given, [{ uses: plan.uses, inputs }])
    if (hasLongConstants(this.#deps, given, plan.uses, inputs.values))
      yield* computeLongConstants(this.#deps, given, plan.uses, inputs.values)
    const deps: HomeDeps = host.hosts.hasShards ? yield* this.#enter(given, plan.uses, context) : this.#deps
    const { call = given } = deps
    const statement = {
      kind: 'write plan',
      plan,
      foreignUse: foreignUseOf(deps, plan),
      needsCommand: needsCommand(call, plan),
    } as const
    let route = chooseRoute(statement, routingStateOf(call))
    if (route === 'query') return yield* this.query(given)
    if (statement.foreignUse !== null) checkReturnsNoSeq(plan)
    const write = { deps, call, planned, context }
    if (route === 'batched write') return yield* runBatchedWrite(write)
    let obstacle: StatementError | undefined
    if (route === 'write plan' || route === 'local run') {
      const outcome = yield* route === 'write plan' ? tryWritePlan(write) : tryLocalRun(write)
      if (!('route' in outcome)) return outcome
      route = chooseRoute(statement, routingStateOf(call), outcome)
      if (route === 'batched write') return yield* runBatchedWrite(write, outcome.step)
      obstacle = outcome.error
      if (route === 'query write' && outcome.route === 'write plan' && mayFitCommand(call, plan, obstacle))
        return yield* orAsCommand(call, runQueryWrite(deps, call, yield* planAsQuery(deps, call), obstacle))
    }
    return yield* runQuery(deps, accepted(route), call, yield* planAsQuery(deps, call), obstacle)
  }

  /** SELECT, and a write that has no write plan. */
  query(call: StatementCall): Pauses<StatementResult> {
    const { host, reads, selects } = this.#deps
    const context = new GatewayContext(host, call, reads.ids)
    const bound = selects.get(call, context.meter)
    const { inputs } = bound
    const { uses } = bound.plan.plan
    if (hasLongLiterals(call, uses, inputs.values))
      return castLongLiterals(this.#deps, call, [{ uses, inputs }])
    const hasLong = hasLongConstants(this.#deps, call, uses, inputs.values)
    if (hasLong || host.hosts.hasShards) return this.#prepareQuery(call, bound, context, hasLong)
    return routeQuery(this.#deps, call, withValues(bound, context))
  }

  *#prepareQuery(
    given: StatementCall,
    bound: ReturnType<SelectPlans['get']>,
    context: GatewayContext,
    hasLong: boolean,
  ): Pauses<StatementResult> {
    const { uses } = bound.plan.plan
    if (hasLong) yield* computeLongConstants(this.#deps, given, uses, bound.inputs.values)
    const deps: HomeDeps = this.#deps.host.hosts.hasShards
      ? yield* this.#enter(given, uses, context)
      : this.#deps
    return yield* routeQuery(deps, deps.call ?? given, withValues(bound, context))
  }

  /** Q21: a write that has left its write plan only because of its cost may come back to it. */
  *#writeAsQuery(call: StatementCall): Pauses<StatementResult> {
    try {
      return yield* this.query(call)
    } catch (thrown) {
      throw call.transaction === null && returnsToApply(call.hints, thrownError(thrown))
        ? new Restart('route')
        : thrown
    }
  }

  #writePlan(
    call: StatementCall,
    { meter }: GatewayContext,
    firesTriggers = false,
  ): BoundPlan<PreparedWrite> | null {
    const { outdatedPlans, expensiveWrite } = call.hints
    // F7: replicas know nothing of session_replication_role.
    return outdatedPlans < OUTDATED_PLANS_MAX && expensiveWrite !== 'query' && !call.session.isReplica
      ? this.#plans.get(call, meter, firesTriggers)
      : null
  }

  /** For a cluster with shards. */
  *#enter(call: StatementCall, uses: StatementUses, context: GatewayContext): Pauses<HomeDeps> {
    const home = yield* enterHome(this.#deps, call, uses)
    context.moveTo(home)
    const { host, reads, readsBothGroups } = home
    return { host, reads, selects: this.#deps.selects, call: home.call, readsBothGroups }
  }

  explain(call: StatementCall): Pauses<StatementResult> {
    return runExplain(this.#deps, this.#plans, (inner) => this.query(inner), call)
  }

  /** F22: caches the plan of a long query or write, with pauses. Throws SqlFailure. */
  *planAhead(call: PlannedCall): Pauses {
    const { host, selects } = this.#deps
    const meter = (): Meter => new QueryMeter(host.group.sendHeartbeats)
    if (writeOf(call.parsed) === null || (yield* this.#plans.planAhead(call, meter())) === null)
      yield* selects.planAhead(call, meter())
  }

  /** Binds a query or write without running it. The plan is cached for its execution. Throws SqlFailure. */
  usesOf(call: PlannedCall, meter: Meter): StatementUses {
    const write = writeOf(call.parsed) === null ? null : this.#plans.get(call, meter)
    return (write ?? this.#deps.selects.get(call, meter).plan).plan.uses
  }

  /**
   * Runs the statements of a transaction as one command. `isKept` is true if it ends with COMMIT. A failure has the
   * index of its statement.
   */
  *transaction(calls: readonly StatementCall[], isKept: boolean): Pauses<readonly StatementResult[]> {
    const { host } = this.#deps
    const messages = transactionMessages(host, isKept)
    const [first] = calls
    if (first === undefined) return messages
    if (first.hints.knownCasts === undefined && lengthOfLiterals(calls) > SHORT_LITERALS)
      yield* castLongLiterals(this.#deps, first, this.#boundAhead(calls))
    const context = new GatewayContext(host, first)
    const deps = host.hosts.hasShards
      ? yield* this.#enter(first, this.#usesOfCommand(calls), context)
      : this.#deps
    const fit = new CommandFit(first.definitions, first.environment.clusterVersion)
    const parts = calls.map((call, index) =>
      atStatement(index, () => this.#routePart(deps, inHome(deps, call), context, fit)),
    )
    if (!first.isRequest && fit.prefersWriteSet) throw new NeedsTransaction()
    holdValues({ deps, call: first, context })
    try {
      return yield* sendTransaction(deps, parts, { call: first, context, isKept, messages })
    } catch (thrown) {
      const error = thrownError(thrown)
      const route =
        error &&
        chooseRoute({ kind: 'command', misfit: null }, routingStateOf(first), { route: 'command', error })
      throw route === 'transaction' ? new NeedsTransaction() : thrown
    }
  }

  /** It ends at a statement that cannot be bound, which fails in its turn or needs a transaction. */
  *#boundAhead(calls: readonly StatementCall[]): Iterable<BoundInputs> {
    const meter = new QueryMeter()
    try {
      for (const call of calls) {
        const write = writeOf(call.parsed) === null ? null : this.#plans.get(call, meter)
        if (write !== null) yield { uses: write.plan.uses, inputs: write.inputs }
        else if (call.parsed.statement.kind !== 'select') return
        else {
          const { plan, inputs } = this.#deps.selects.get(call, meter)
          yield { uses: plan.plan.uses, inputs }
        }
      }
    } catch (error) {
      if (!(error instanceof SqlFailure)) throw error
    }
  }

  /** A transaction that needs two groups cannot be one command. Its statements then run, or are refused, one by one. */
  #usesOfCommand(calls: readonly StatementCall[]): StatementUses {
    const meter = new QueryMeter()
    const bound = calls.filter(({ parsed }) => parsed.statement.kind === 'select' || writeOf(parsed) !== null)
    let relations: StatementUses['relations']
    try {
      relations = bound.flatMap((call) => this.usesOf(call, meter).relations)
    } catch {
      // A statement cannot be bound ahead of its turn.
      throw new NeedsTransaction()
    }
    const asReads = relations.map((use) => ({ ...use, use: 'read' as const }))
    if (homeOf({ relations: asReads }).foreign !== null) throw new NeedsTransaction()
    return { relations }
  }

  /** A misfit that has no other route is thrown like a binding error, so that a lagging node catches up first. */
  #routePart(deps: HomeDeps, call: StatementCall, context: GatewayContext, fit: CommandFit): StatementPart {
    try {
      const part = this.#partOf(deps, call, context, fit)
      if (!(part instanceof SqlFailure)) return part
      const route = chooseRoute({ kind: 'command', misfit: part }, routingStateOf(call))
      throw route === 'transaction' ? new NeedsTransaction() : part
    } catch (error) {
      throw error instanceof SqlFailure ? error.withPosition(call.parsed.statement.at) : error
    }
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
    return fit.addWrite(planned.plan) ?? writePart({ deps, call, planned, context })
  }
}

function lengthOfLiterals(calls: readonly StatementCall[]): number {
  let length = 0
  for (const { parsed } of calls)
    for (const literal of parsed.literals) if (literal.kind === 'text') length += literal.text.length
  return length
}

/** Throws if the statement cannot go on where it is. */
function accepted(route: ChosenRoute | StatementError): ChosenRoute {
  if (typeof route !== 'string') throw new StatementFailure(route)
  if (route === 'transaction') throw new NeedsTransaction()
  return route
}

/** L4: whether only the bound on short commands may have turned the write plan away. */
function mayFitCommand(call: StatementCall, plan: PreparedWrite, obstacle: StatementError): boolean {
  return (
    isBounded(call, plan) && isSizeError(obstacle) && !exceedsCommit(obstacle) && fitsEitherRoute(plan.uses)
  )
}

/** L4: a transaction can lose a deadlock, meet a conflict or run out of locks, where one long command succeeds. */
function* orAsCommand({ hints }: StatementCall, write: Pauses<StatementResult>): Pauses<StatementResult> {
  hints.expensiveWrite = 'query'
  try {
    return yield* write
  } catch (thrown) {
    throw returnsToApply(hints, thrownError(thrown)) ? new Restart('route') : thrown
  }
}

function* tryWritePlan(write: RoutedWrite): Pauses<StatementResult | FailedWrite> {
  const { deps, call, context } = write
  const { plan } = write.planned
  const rowLimit = soleRowLimit(call, plan)
  if (plan.rows.length > limits[rowLimit]) {
    // O17: replicas know only the higher limit.
    const attempt = {
      route: 'write plan',
      error: failed(tooManyRows(rowLimit, plan.rows.length)).error,
    } as const
    if (typeof chooseRoute({ kind: 'write plan', plan }, routingStateOf(call), attempt) === 'string')
      return attempt
  }
  const part = writePart(write, rowLimit)
  holdValues(write)
  try {
    const results = yield* sendCommand(deps, [part], { call, context, isKept: true, messages: null })
    return results[0] as StatementResult
  } catch (thrown) {
    const error = thrownError(thrown)
    if (error === undefined) throw thrown
    return { route: 'write plan', error, step: part.step }
  }
}

function* tryLocalRun(write: RoutedWrite): Pauses<StatementResult | FailedWrite> {
  const { deps, call, planned } = write
  const { session } = call
  const lastCommand = session.holder?.lastCommand ?? 0
  try {
    return yield* inTransaction(deps, call, planned.plan.table, (own) =>
      runLocalWrite({ ...write, call: own }),
    )
  } catch (thrown) {
    // A planning error has no other route. An error with a report comes from a trigger, which has tried its own.
    if (!(thrown instanceof StatementFailure) || thrown.error.report !== undefined) throw thrown
    const { error } = thrown
    // P23: the next attempt needs room for its table locks.
    if (session.holder !== null && isSizeError(error)) yield* releaseLocks(session.holder, lastCommand)
    return { route: 'local run', error }
  }
}

function routeQuery(deps: WriteDeps, call: StatementCall, query: PreparedQuery): Pauses<StatementResult> {
  const route = chooseRoute({ kind: 'query', plan: query.prepared.plan }, routingStateOf(call))
  return runQuery(deps, accepted(route), call, query)
}

/** `obstacle` has ended an attempt with a write plan. */
function runQuery(
  deps: WriteDeps,
  route: ChosenRoute,
  call: StatementCall,
  query: PreparedQuery,
  obstacle?: StatementError,
): Pauses<StatementResult> {
  if (route === 'query write') return runQueryWrite(deps, call, query, obstacle)
  if (route === 'batched insert') return runBatchedInsert(deps, call, query)
  assert(route === 'read', 'The other routes need a write plan')
  const { prepared, frame } = query
  call.resultType?.check(prepared.plan.columns)
  checkRowSecurity(call.session, prepared.plan.tables.keys())
  if (!prepared.plan.uses.volatileRoutines && call.executor.routine === null)
    call.control.statement.onlyReads = true
  if (!prepared.plan.uses.volatileRoutines || call.transaction === null || call.executor.routine?.snapshot)
    return runSelect(deps.host, deps.reads, call, prepared, frame)
  // F3: like any write, it must be over before the next statement begins, so its rows wait in memory.
  call.control.output = null
  return inTransaction(deps, call, null, (own) => runSelect(deps.host, deps.reads, own, prepared, frame))
}

function foreignUseOf({ call, readsBothGroups }: HomeDeps, plan: PreparedWrite): ForeignUse {
  if (readsBothGroups) return 'rows'
  return call !== undefined && isOwned(plan.table) && mayDraw(plan, call.definitions) ? 'sequences' : null
}

/** All statements of a command read with the options that its home has given to the first. */
function inHome({ call: first }: HomeDeps, call: StatementCall): StatementCall {
  return first !== undefined && call.options.minRevision ? { ...call, options: first.options } : call
}
