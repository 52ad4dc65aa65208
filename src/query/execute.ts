/**
 * SqlDispatcher: binds SELECT, INSERT, UPDATE, DELETE and whole transactions, and decides how they run. A write is a
 * command if it is short, and otherwise a transaction:
 *
 *                 ┌─ by itself ────────► command ───┐ gives way
 *   write plan ───┤                                 ├───────────► operators, in batches
 *                 └─ in a transaction ─► local run ─┘                 ▲
 *   no write plan ────────────────────────────────────────────────────┘
 *
 * Every replica evaluates a command, which takes one round trip and no locks. Local runs and operators fill the write
 * set of a transaction, whose commit is one entry or a layer. A write plan gives way, without having had an effect, if
 * it proves too long or meets a value that only the gateway can read. No write ever goes back.
 *
 * On top of this are loads (write/load.ts), and the batches that commit by themselves (write/batches.ts).
 */

import { StatementFailure } from '../api/command-error.ts'
import { effectOfError, type StatementError, type StatementResult } from '../api/sql.ts'
import type { Meter } from '../protocol/cost-meter.ts'
import { locksRows, type StatementUses } from '../sql/binder/uses.ts'
import { SqlFailure } from '../sql/errors/failure.ts'
import type { Pauses } from '../sql/expression/pauses.ts'
import { QueryMeter } from '../sql/expression-binder/query-meter.ts'
import { isOwned } from '../sql/schema/definition.ts'
import { tableOfView } from '../sql/schema/view-table.ts'
import type { PreparedWrite } from '../sql/write-plan/prepared-write.ts'
import { checkRowSecurity } from './authorization.ts'
import type { StatementCall, TransactionCall } from './call.ts'
import { queryEffectsOf, writeOf } from './effect.ts'
import { runExplain } from './explain.ts'
import { GatewayContext } from './gateway-context.ts'
import { type EnteredHome, enterHome } from './home/enter-home.ts'
import { homeOf } from './home/home.ts'
import type { QueryHost } from './host.ts'
import { computeLongConstants, hasLongConstants } from './long-values/long-constants.ts'
import {
  type BoundInputs,
  castLongLiterals,
  hasLongLiterals,
  SHORT_LITERALS,
} from './long-values/long-literals.ts'
import type { BoundPlan, PlannedCall } from './plan-cache.ts'
import {
  type PreparedQuery,
  type QueryDeps,
  runSelect,
  type SelectPlans,
  withValues,
} from './reads/select.ts'
import { transactionMessages } from './results/transaction-results.ts'
import { atStatement, isConflict, NeedsTransaction, thrownError } from './runtime/outcome.ts'
import type { SqlReads } from './scans/reads.ts'
import { mayDraw } from './sequences/drawing-writes.ts'
import {
  fitsInBatches,
  hasTooManyRows,
  isOfWritePlan,
  isSizeError,
  mayBeLarge,
  needsFewerKeys,
} from './transaction/obstacles.ts'
import { AttemptMark, inTransaction } from './transaction/scope.ts'
import { checkReturnsNoSeq, returnsSeq } from './transaction/state/provisional-seq.ts'
import { batchesTriggers, insertsInBatches, runBatchedInsert, runBatchedWrite } from './write/batches.ts'
import { sendCommand, sendTransaction } from './write/command.ts'
import { CommandFit, drawsAtGateway, suitsOperators, writesUntilCommit } from './write/command-fit.ts'
import { ExpensiveExpressions } from './write/cost.ts'
import { runLocalWrite } from './write/local-write.ts'
import { checkResult, planAsQuery, runOperators } from './write/operators.ts'
import {
  commitsBatches,
  holdValues,
  mayLockRows,
  type RoutedWrite,
  type StatementPart,
  selectPart,
  writePart,
} from './write/parts.ts'
import { WritePlans } from './write/write-plans.ts'

/** Without shards, they are only those of the meta group. */
type HomeDeps = QueryDeps & Partial<EnteredHome>

/** What a write needs from a group other than its home, and what replicas therefore cannot do. */
type ForeignUse = 'rows' | 'sequences' | null

/** After this many, the statement takes operators, which a series of schema changes cannot starve. */
const OUTDATED_PLANS_MAX = 3
/** How often a statement that has given up being a command runs again after a deadlock or a conflict. */
const CONFLICT_RETRIES = 4

export class SqlDispatcher {
  readonly #deps: QueryDeps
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
    if (planned === null || needsOperators(given, planned.plan)) return yield* this.query(given)
    const { plan, inputs } = planned
    if (hasLongLiterals(given, plan.uses, inputs.values))
      yield* castLongLiterals(this.#deps, given, [{ uses: plan.uses, inputs }])
    if (hasLongConstants(this.#deps, given, plan.uses, inputs.values))
      yield* computeLongConstants(this.#deps, given, plan.uses, inputs.values)
    const deps: HomeDeps = host.hosts.hasShards ? yield* this.#enter(given, plan.uses, context) : this.#deps
    const { call = given } = deps
    const write = { deps, call, planned, context }
    const foreignUse = foreignUseOf(deps, plan)
    if (foreignUse !== null) checkReturnsNoSeq(plan)
    if (plan.uses.triggers && commitsBatches(call)) return yield* runBatchedWrite(write)
    if (foreignUse === 'rows') return yield* runQuery(deps, call, yield* planAsQuery(deps, call))
    if (foreignUse !== null || !mayBeCommand(call, plan)) {
      if (callerCommits(call, plan.uses)) requireTransaction(call)
      const tried: LocalRunTried = {}
      return yield* inTransaction(deps, call, plan.table, (own) =>
        localRunOrOperators({ ...write, call: own }, tried),
      )
    }
    const part = writePart(write)
    holdValues(write)
    try {
      const results = yield* sendCommand(deps, [part], { call, context, isKept: true, messages: null })
      return results[0] as StatementResult
    } catch (thrown) {
      const error = thrownError(thrown)
      if (error && commitsBatches(call) && plan.verb !== 'insert' && needsFewerKeys(error))
        return yield* runBatchedWrite(write, part.step)
      // The failure of a single statement has no index.
      if (!givesWay(call, plan, thrown)) throw error ? new StatementFailure(error) : thrown
      call.hints.givenWay = { locksTable: error !== undefined && hasTooManyRows(error) }
      if (callerCommits(call, plan.uses) && !commitsBatches(call)) throw new NeedsTransaction()
    }
    return yield* retryingConflicts(write, yield* planAsQuery(deps, call))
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
    return runQuery(this.#deps, call, withValues(bound, context))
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
    return yield* runQuery(deps, deps.call ?? given, withValues(bound, context))
  }

  #writePlan(
    call: StatementCall,
    { meter }: GatewayContext,
    firesTriggers = false,
  ): BoundPlan<PreparedWrite> | null {
    const { outdatedPlans, givenWay } = call.hints
    // Replicas know nothing of session_replication_role.
    return outdatedPlans < OUTDATED_PLANS_MAX && givenWay === null && !call.session.isReplica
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

  /** Caches the plan of a long query or write, with pauses. Throws SqlFailure. */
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
   * Runs the statements of a transaction as one command, or throws NeedsTransaction. `isKept` is true if it ends with
   * COMMIT. A failure has the index of its statement.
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
    const fit = new CommandFit(first.definitions)
    const parts = calls.map((call, index) =>
      atStatement(index, () => this.#requirePart(deps, inHome(deps, call), context, fit)),
    )
    if (!first.isRequest && fit.prefersWriteSet) throw new NeedsTransaction()
    holdValues({ deps, call: first, context })
    try {
      const { staysCommand } = fit
      return yield* sendTransaction(deps, parts, { call: first, context, isKept, messages, staysCommand })
    } catch (thrown) {
      throw givesWay(first, null, thrown) ? new NeedsTransaction() : thrown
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

  #requirePart(deps: HomeDeps, call: StatementCall, context: GatewayContext, fit: CommandFit): StatementPart {
    try {
      const part = this.#partOf(deps, call, context, fit)
      if (part === null) throw new NeedsTransaction()
      return part
    } catch (error) {
      throw error instanceof SqlFailure ? error.withPosition(call.parsed.statement.at) : error
    }
  }

  /** Returns null if the statement cannot be part of a command. */
  #partOf(
    deps: HomeDeps,
    call: StatementCall,
    context: GatewayContext,
    fit: CommandFit,
  ): StatementPart | null {
    if (call.parsed.statement.kind === 'select') {
      if (queryEffectsOf(call.parsed) !== null) return null
      const { plan, inputs } = deps.selects.get(call, context.meter)
      if (hasLongConstants(deps, call, plan.plan.uses, inputs.values) || !fit.addQuery(plan.plan)) return null
      return selectPart(deps, plan, call, { values: inputs.values, context })
    }
    const planned = writeOf(call.parsed) === null ? null : this.#writePlan(call, context)
    if (planned === null || foreignUseOf(deps, planned.plan) !== null) return null
    const { plan, inputs } = planned
    if (hasLongConstants(deps, call, plan.uses, inputs.values) || !fit.addWrite(plan)) return null
    return writePart({ deps, call, planned, context })
  }
}

function lengthOfLiterals(calls: readonly StatementCall[]): number {
  let length = 0
  for (const { parsed } of calls)
    for (const literal of parsed.literals) if (literal.kind === 'text') length += literal.text.length
  return length
}

/** Whether the write plan is of no use, whatever its size. */
function needsOperators(call: StatementCall, plan: PreparedWrite): boolean {
  const { uses, afterEvent, computed } = plan
  // Replicas fire no triggers. A local run can fire those that follow the write, and a batch all of them.
  if (uses.triggers && (commitsBatches(call) ? !batchesTriggers(call, plan) : afterEvent === undefined))
    return true
  // If its rows turned out to be too many, operators would repeat the side effects of its query.
  const mayRepeat = computed?.isOneRow === false && Boolean(uses.sequences || uses.sideEffects)
  return mayRepeat && (call.transaction === null ? mayLockRows(call, plan) : !uses.rowVersions)
}

function mayBeCommand(call: StatementCall, plan: PreparedWrite): boolean {
  const { uses } = plan
  if (call.transaction !== null || uses.triggers || needsCommit(uses)) return false
  // After BEGIN, a command that fails runs again in the transaction, and would then draw a second time.
  return !(call.executor.isInBlock && drawsAtGateway(plan) && !uses.rowVersions)
}

/** Notifications travel in a commit, and ON COMMIT acts on a write set. */
function needsCommit(uses: StatementUses): boolean {
  return uses.notifications === true || writesUntilCommit(uses)
}

/** A request retries conflicts, and a transaction block reports the errors of a commit as those of its COMMIT. */
function callerCommits(call: StatementCall, uses: StatementUses): boolean {
  return call.isRequest || call.executor.isInBlock || needsCommit(uses)
}

/** Unless the session's transaction is open, it has the session open that and run the statement again. */
function requireTransaction(call: StatementCall): void {
  if (call.transaction === null) throw new NeedsTransaction()
}

/** Whether operators take over after a command or a local run has thrown this. `plan` is null for several plans. */
function givesWay(call: StatementCall, plan: PreparedWrite | null, thrown: unknown): boolean {
  if (thrown instanceof ExpensiveExpressions) return true
  const error = thrownError(thrown)
  // Once an idempotency key has been used, the error may be its stored answer.
  if (error === undefined || call.record?.isChecked) return false
  // Rows that policies hide count toward the limits of a write plan.
  if (plan?.uses.securedTables && (isSizeError(error) || needsFewerKeys(error))) return true
  // A write set has no final `_seq` to return, so such a statement keeps the limits of a command.
  const needsFinalSeq =
    plan !== null && call.transaction === null && !call.executor.isInBlock && returnsSeq(plan)
  const mayGrow = mayBeLarge(call, plan?.table) || (plan?.verb === 'insert' && commitsBatches(call))
  return isOfWritePlan(error) || (!needsFinalSeq && fitsInBatches(error, mayGrow))
}

/** Once a local run has given way, it has the error of that, or null. A repeated attempt goes on with the operators. */
interface LocalRunTried {
  obstacle?: StatementError | null
}

function* localRunOrOperators(
  write: RoutedWrite & { readonly call: TransactionCall },
  tried: LocalRunTried,
): Pauses<StatementResult> {
  const { deps, call, planned } = write
  if (tried.obstacle === undefined) {
    const mark = new AttemptMark(call)
    const outcome = yield* runLocalWrite(write)
    if ('kind' in outcome) return outcome
    const error = thrownError(outcome.thrown) ?? null
    // The operators of a long write may need the room for a table lock.
    const keepsLocks = error === null || !isSizeError(error)
    if (!givesWay(call, planned.plan, outcome.thrown) || !(yield* mark.restore({ keepsLocks })))
      throw outcome.thrown
    tried.obstacle = error
  }
  const query = yield* planAsQuery(deps, call)
  return yield* runOperators(deps, call, query, tried.obstacle !== null && hasTooManyRows(tried.obstacle))
}

/** A transaction can lose a deadlock or meet a conflict, which the command that it replaces could not. */
function* retryingConflicts(
  { deps, call, planned }: RoutedWrite,
  query: PreparedQuery,
): Pauses<StatementResult> {
  for (let left = suitsOperators(planned.plan.uses) ? CONFLICT_RETRIES : 0; ; left--) {
    try {
      return yield* runQuery(deps, call, query)
    } catch (thrown) {
      const error = thrown instanceof StatementFailure ? thrown.error : null
      if (
        left === 0 ||
        error?.kind !== 'sql' ||
        !isConflict(error.failure) ||
        effectOfError(error) !== 'none'
      )
        throw thrown
    }
  }
}

function runQuery(deps: QueryDeps, call: StatementCall, query: PreparedQuery): Pauses<StatementResult> {
  const { prepared, frame } = query
  const { uses, locked, views, columns, tables } = prepared.plan
  const isReadOnly = call.executor.routine?.snapshot != null
  if (needsCommit(uses)) requireTransaction(call)
  if (locked.length > 0 || uses.relations.some(locksRows)) {
    if (locked.length > 0 && insertsInBatches(call, prepared.plan)) return runBatchedInsert(deps, call, query)
    // INSTEAD OF triggers decide what is written, and so in which group.
    if (locked.length === 0 || callerCommits(call, uses)) requireTransaction(call)
    checkResult(call, query)
    const [anchor = null] = locked.length > 0 ? locked : views.map(tableOfView)
    const locksTable = call.hints.givenWay?.locksTable === true && mayBeLarge(call, locked[0])
    return inTransaction(deps, call, anchor, (own) => runOperators(deps, own, query, locksTable))
  }
  // A volatile routine may write, unless one that is not volatile has called it.
  const mayWrite = uses.volatileRoutines && !isReadOnly
  if (mayWrite || (uses.transactionLocks && call.session.transactionMs !== null)) requireTransaction(call)
  call.resultType?.check(columns)
  checkRowSecurity(call.session, tables.keys())
  if (!uses.volatileRoutines && call.executor.routine === null) call.control.statement.onlyReads = true
  if (!mayWrite) return runSelect(deps.host, deps.reads, call, prepared, frame)
  // Like any write, it must be over before the next statement begins, so its rows wait in memory.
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
