/**
 * StatementExecutor: the one path of a statement, for every protocol and for nested statements. It authorizes the
 * statement, gives a StatementCall to the runner in its row, and does both again for each attempt (attempts.ts).
 *
 * A step is one statement, or all from BEGIN to the end of their transaction. execute() is a whole step. A request
 * calls its parts, because it stores answers and retries conflicts between them.
 */

import { type Actor, actorOf, isUnchanged } from '../../api/actor.ts'
import { awaitShards } from '../../api/catalog-wait.ts'
import { StatementFailure } from '../../api/command-error.ts'
import type { ExecuteOptions } from '../../api/execute.ts'
import type { SqlRequest, SqlRunResult, StatementError } from '../../api/sql.ts'
import type { ErrorCode } from '../../protocol/errors.ts'
import type { SqlEnvironment } from '../../sql/environment.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { isPauses, type MayPause, type Pauses } from '../../sql/expression/pauses.ts'
import type { ParsedStatement, StatementSyntax } from '../../sql/parser/syntax.ts'
import type { NameResolution } from '../../sql/schema/resolver.ts'
import { authorizeStatement, checkOwned, redactFailure } from '../authorization.ts'
import {
  type EndTransaction,
  type ExecutableStatement,
  noHints,
  type RoutineFrame,
  type SessionExecutor,
  type StatementCall,
  type TransactionCall,
  type WriteRecord,
  withNewestSchema,
} from '../call.ts'
import { hasUncountedWrites } from '../effect.ts'
import {
  checkSameOwner,
  denialNoteOf,
  type EffectiveStatement,
  effectiveStatement,
  findImpersonatedUsers,
  type ImpersonatedUsers,
  impersonatedName,
  isImpersonation,
} from '../execute-as.ts'
import { checkFileTargets } from '../file-placeholders.ts'
import { routeStep } from '../forwarding/forward-step.ts'
import { crossGroup, SCHEMA_CHANGE } from '../home/home.ts'
import type { CatalogView, QueryHost } from '../host.ts'
import { isLong } from '../plan-cache.ts'
import { withoutHiddenValues } from '../privileges/hidden-values.ts'
import { refreshed, sessionActor } from '../privileges/holders.ts'
import { RoutineInvoker, routineEnvironment } from '../routines/invoker.ts'
import { SessionMark } from '../routines/session-mark.ts'
import { runAttempts } from '../runtime/attempt-loop.ts'
import { wait } from '../runtime/driver.ts'
import {
  atStatement,
  type FailedStep,
  NeedsTransaction,
  outcomeOfThrown,
  Restart,
  type ResultList,
  refusal,
  refusedWith,
  resultsOf,
  type StepOutcome,
  settle,
} from '../runtime/outcome.ts'
import type { RunControl } from '../runtime/run-control.ts'
import type { SharedSnapshot } from '../scans/shared-snapshot.ts'
import { changeSettings } from '../session/change-settings.ts'
import type { SessionState } from '../session/session-state.ts'
import type { SavedSettings } from '../session/setting-map.ts'
import { catchUp, needsCatchUp } from '../transaction/index-catch-up.ts'
import { isInShard, type Transaction } from '../transaction/state/transaction.ts'
import { succeed } from '../waits.ts'
import { fireDeferredTriggers } from '../write/triggers/deferred-triggers.ts'
import { StatementAttempts } from './attempts.ts'
import { statementNote } from './audit-notes.ts'
import { isSchemaChange, mayRunCatalogStatement } from './changes.ts'
import { startTiming } from './measure.ts'
import { planAhead } from './plan-ahead.ts'
import { afterReadBarrier, mayNamePublic, refuseAliased, withIfExists } from './public-alias.ts'
import type { ExecutionScope, StatementServices } from './services.ts'
import { checkNestable, checkSession } from './session-check.ts'
import { propertyOf } from './spec.ts'
import { checkDatabase, checkRole, endsTransaction, specOf } from './table.ts'

const NOBODY: ImpersonatedUsers = new Map()
const NO_STEP: readonly ExecutableStatement[] = []

export class StatementExecutor implements SessionExecutor {
  readonly services: StatementServices
  /** See keepSettings(). */
  session: SessionState
  readonly control: RunControl
  readonly isRequest: boolean
  /** With the consistency of the current step. */
  options: ExecuteOptions
  /** Resolves unqualified names in `classic`. */
  namespace: string
  /** The session's account at the last attempt. Its privileges may change while a step runs. */
  actor: Actor | null = null
  /** The current step, or the last one. */
  step = NO_STEP
  /** Stores the answer of the current step. */
  record: WriteRecord | null = null
  hints = noHints()
  /** This node's execution time, without waits. */
  workMs = 0
  /** M26: the answer of the node that has run the current step; null if that is this one. */
  remoteAnswer: SqlRunResult | null = null
  /** The current step has called a stored routine. */
  hasRunRoutines = false
  routine: RoutineFrame | null = null
  isInBlock = false
  ownTransaction: Transaction | null = null
  snapshot: SharedSnapshot | null = null
  endTransaction: EndTransaction | null = null
  isOutdated: (() => boolean) | null = null
  readonly #host: QueryHost
  readonly #scope: ExecutionScope
  readonly #rows: SqlRequest['rows']
  /** The users that EXECUTE AS USER statements name. */
  #impersonated = NOBODY
  /** That of the enclosing statement. */
  #outer: StatementExecutor | null = null
  /** Null until the current statement calls a routine. */
  #mark: SessionMark | null = null
  /** F6: those before the current query or write, which may call set_config() without any routine. */
  #settings: SavedSettings | null = null
  #mayRestart = true
  /** The current step has run a catalog statement, at any depth. */
  #hasCatalogStatement = false

  constructor(scope: ExecutionScope, control: RunControl, rows: SqlRequest['rows']) {
    this.services = scope.services
    this.session = scope.session
    this.control = control
    this.isRequest = scope.isRequest
    this.options = scope.options
    this.namespace = scope.client.namespace
    this.#host = scope.services.host
    this.#scope = scope
    this.#rows = rows
  }

  get resolution(): NameResolution {
    return this.#resolutionIn(this.namespace)
  }

  get isNested(): boolean {
    return this.#outer !== null
  }

  get isWholeStep(): boolean {
    return this.step.length === 1 && this.#outer === null
  }

  get transaction(): Transaction | null {
    const inherited = this.routine?.transaction
    return inherited === undefined ? this.session.transaction : inherited
  }

  nested(rows: SqlRequest['rows']): StatementExecutor {
    return this.#inner(this.control.nested(), rows, this.routine)
  }

  routinesOf(call: StatementCall, nowMs: number): RoutineInvoker {
    return new RoutineInvoker(call, nowMs)
  }

  fireDeferred(call: TransactionCall): Pauses {
    return fireDeferredTriggers(call)
  }

  /** P17: if its query waits for the client to ask for rows, it keeps its settings while other statements run. */
  keepSettings(): void {
    if (this.control.output?.isSuspended === true) this.session = this.session.fork()
  }

  enter(routine: RoutineFrame): StatementExecutor {
    // The query may compute a row ahead, and the routine would then overlap the session's next statement.
    this.keepSettings()
    this.hasRunRoutines = true
    if (this.#hasAttempts) this.#mark ??= new SessionMark(this.services.reads, this.session, this.control)
    const inner = this.#inner(this.control, this.#rows, routine)
    // F1: the namespace of a classic request is no search path.
    if (this.#scope.client.dialect !== 'postgres') inner.namespace = 'default'
    if (routine.transaction === undefined) inner.endTransaction = this.endTransaction
    return inner
  }

  #inner(control: RunControl, rows: SqlRequest['rows'], routine: RoutineFrame | null): StatementExecutor {
    const inner = new StatementExecutor(this.#scope, control, rows)
    inner.session = this.session
    inner.options = this.options
    inner.namespace = this.namespace
    inner.routine = routine
    inner.#outer = this
    return inner
  }

  forbidRestart(): void {
    if (this.#hasAttempts) this.#mayRestart = false
    this.#outer?.forbidRestart()
  }

  /** Neither a body nor a statement that consists of others ever starts again. */
  get #hasAttempts(): boolean {
    const own = this.step[0]?.statement
    return own !== undefined && specOf(own).changes !== 'nested'
  }

  restartRoutines(): SqlFailure | null {
    if (!this.#mayRestart) return new SqlFailure('REPLICATION_CALL_MADE')
    const obstacle = this.#mark?.restart() ?? null
    if (obstacle === null && this.#settings !== null && !this.control.mayPause)
      this.session.restoreSettings(this.#settings)
    return obstacle
  }

  execute(step: readonly ExecutableStatement[]): Pauses<ResultList> {
    const mayUseShards = this.#outer === null && this.#host.hosts.hasShards
    return this.#asStep(step, () => (mayUseShards ? this.#runWithShards() : this.runStep()))
  }

  withCall<Result>(
    parsed: ExecutableStatement,
    work: (call: StatementCall) => MayPause<Result>,
    { mayRestart = true } = {},
  ): Pauses<Result> {
    return this.#asStep([parsed], () => {
      const scope = new StatementAttempts(this, (actor) =>
        work(this.#call(this.#authorize(parsed, actor), parsed)),
      )
      scope.mayRestart = mayRestart
      return runAttempts(scope)
    })
  }

  *#asStep<Result>(step: readonly ExecutableStatement[], run: () => Pauses<Result>): Pauses<Result> {
    let failure: FailedStep
    try {
      if (step.some(isImpersonation)) yield* this.findImpersonated(step)
      if (this.control.failure !== null) throw this.control.failure
      this.beginStep(step, null)
      return yield* run()
    } catch (thrown) {
      if (thrown instanceof NeedsTransaction || thrown instanceof Restart) throw thrown
      failure = outcomeOfThrown(this.#host, thrown)
    } finally {
      this.endStep()
      if (this.#outer !== null) this.#outer.workMs += this.workMs
    }
    throw new StatementFailure(yield* this.report(failure.error), failure.statement)
  }

  /** M26: a connection runs on a node of its own shard, but the users that it impersonates can be anywhere. */
  *#runWithShards(): Pauses<ResultList> {
    const { transaction } = this.session
    const runHere = (): Pauses<StepOutcome> => settle(this.#host, this.runStep())
    const mayLeave = this.isWholeStep && this.transaction === null && this.step.every(isImpersonation)
    const client = mayLeave ? { ...this.#scope.client, rows: this.#rows } : null
    const outcome = yield* client ? routeStep(this.services, { executor: this, client, runHere }) : runHere()
    return resultsOf(yield* this.confirmInShards(outcome, transaction))
  }

  /**
   * M9: holds the success of the current step until all shards have the catalog that it saw or made. `transaction` is
   * the one that was open before the step. A stored answer waits too, and does not tell what a routine has run.
   */
  *confirmInShards(
    outcome: StepOutcome,
    transaction: Transaction | null,
    isReplay = false,
  ): Pauses<StepOutcome> {
    const { step, control } = this
    const { hosts, clock } = this.#host
    if (outcome.kind !== 'results' || this.remoteAnswer !== null) return outcome
    const last = step.at(-1)?.statement.kind
    const hasRun = isReplay ? step.some(mayRunCatalogStatement) : this.#hasCatalogStatement
    if (transaction !== null) transaction.hasCatalogStatement ||= hasRun
    const waits =
      transaction === null
        ? hasRun && last !== 'rollback'
        : transaction.hasCatalogStatement && last === 'commit'
    if (!waits) return outcome
    const behind = yield* wait<string | null>((done) =>
      awaitShards(hosts.meta.group, clock, this.options, done, () => control.failure !== null),
    )
    return behind === null ? outcome : refusedWith('SHARD_BEHIND', behind)
  }

  #noteCatalogStatement(): void {
    // A procedure may commit before its step ends.
    if (this.#outer?.endTransaction && this.transaction !== null) this.transaction.hasCatalogStatement = true
    if (this.#outer === null) this.#hasCatalogStatement = true
    else this.#outer.#noteCatalogStatement()
  }

  /** Must precede the authorization of the statements. */
  *findImpersonated(statements: readonly ParsedStatement[]): Pauses {
    const names = statements.filter(isImpersonation).map(impersonatedName)
    if (names.length === 0) return
    const users = yield* findImpersonatedUsers(this.#host.accounts, names, this.currentActor(), this.options)
    this.#impersonated = new Map([...this.#impersonated, ...users])
  }

  /** Authorizes statements against the current schema. Each is authorized again when it runs. */
  authorizeAll(statements: readonly ParsedStatement[]): Pauses {
    const authorize = (actor: Actor): void => {
      let { namespace } = this
      let isTransaction = false
      for (const [index, parsed] of statements.entries()) {
        const { statement } = parsed
        // Statements are counted from the second, as those of a transaction are.
        atStatement(index - 1, () => {
          const effective = this.#authorize(parsed, actor, true, namespace)
          if (isTransaction) checkSameOwner(effective, statement)
        })
        if (statement.kind === 'use namespace') namespace = statement.name.text
        isTransaction = statement.kind === 'begin' || (isTransaction && !endsTransaction(statement))
      }
    }
    return runAttempts(new StatementAttempts(this, authorize))
  }

  /** Applies the session's timeout and consistency. `record` stores the step's answer. */
  beginStep(step: readonly ExecutableStatement[], record: WriteRecord | null): void {
    const { consistency, statementTimeoutMs, transaction } = this.session
    const { options } = this.#scope
    this.step = step
    this.hints.checksSchema =
      this.#outer === null &&
      (this.#scope.client.dialect === 'postgres' || mayNamePublic(step, this.namespace))
    this.#hasCatalogStatement = false
    this.hasRunRoutines = false
    this.remoteAnswer = null
    this.record = record
    this.control.beginStatement(this.#host.clock, this.#outer === null ? statementTimeoutMs : 0)
    // The transaction of a request has chosen the consistency of its nested statements.
    if (this.isRequest && transaction !== null) return
    this.options = consistency === undefined ? options : { ...options, consistency }
  }

  endStep(): void {
    this.control.endStatement()
    this.hints = noHints()
    if (this.step.length > 1) this.session.isInCommand = false
  }

  /** Runs the current step. A transaction is sent as one command. */
  runStep(): Pauses<ResultList> {
    return this.step.some(isLong) ? this.#planAndRunStep() : this.#runStep()
  }

  *#planAndRunStep(): Pauses<ResultList> {
    for (const parsed of this.step.filter(isLong)) yield* planAhead(this, parsed)
    return yield* this.#runStep()
  }

  #runStep(): Pauses<ResultList> {
    const { step, session } = this
    const first = step[0] as ExecutableStatement
    if (step.length === 1) return this.run(first)
    const statements = step.slice(1, -1)
    const run = (actor: Actor): Pauses<ResultList> => {
      const { statement } = first
      if (statement.kind === 'begin' && !session.isInCommand) changeSettings(session, statement.modes ?? [])
      session.isInCommand = true
      const calls = statements.map((parsed, index) => atStatement(index, () => this.callOf(parsed, actor)))
      return this.services.dispatcher.transaction(calls, step.at(-1)?.statement.kind === 'commit')
    }
    return runAttempts(new StatementAttempts(this, run, this.#startTiming(statements)))
  }

  /** The time of a nested statement belongs to the one that contains it. */
  #startTiming(statements: readonly ParsedStatement[]): ReturnType<typeof startTiming> | undefined {
    return this.#outer === null ? startTiming(this.#host, this, this.#scope.client, statements) : undefined
  }

  /** Runs one statement of the current step, in `session.transaction` if that is open. */
  run(parsed: ExecutableStatement): Pauses<ResultList> {
    const { transaction } = this
    const isUnconfirmed = this.hints.checksSchema && this.#scope.client.dialect !== 'postgres'
    if (isUnconfirmed && transaction === null && isSchemaChange(parsed))
      return afterReadBarrier(this.#host, this.options, () => this.#attempts(parsed, null))
    const isReady = transaction === null || (transaction.isStarted && !this.#host.hosts.hasShards)
    return isReady ? this.#attempts(parsed, transaction) : this.#startAndRun(parsed, transaction)
  }

  *#startAndRun(parsed: ExecutableStatement, transaction: Transaction): Pauses<ResultList> {
    const { session } = this
    const { hasShards } = this.#host.hosts
    if (hasShards && isSchemaChange(parsed)) {
      const { anchor } = transaction
      if (anchor === null) transaction.fixHome(this.services, SCHEMA_CHANGE)
      else if (isInShard(anchor)) throw new StatementFailure(crossGroup(anchor, SCHEMA_CHANGE))
    }
    // M14: a query or write must be bound to know the group of its snapshot.
    const knowsHome = !hasShards || isSchemaChange(parsed)
    if (!transaction.isStarted && knowsHome && takesSnapshot(parsed)) {
      if (this.#outer?.endTransaction) session.hasQueried = true
      const isolation = this.isRequest ? 'serializable' : session.isolation
      yield* succeed((done) => transaction.start(isolation, this.options, done))
      if (transaction.snapshot !== null && !hasShards)
        this.control.statement.isFresh ||= this.options.consistency === 'linearizable'
    }
    return yield* this.#attempts(parsed, transaction)
  }

  #attempts(parsed: ExecutableStatement, transaction: Transaction | null): Pauses<ResultList> {
    if (takesSnapshot(parsed)) {
      this.#settings = this.session.saveSettings()
      if (transaction !== null) transaction.statements++
    }
    const onEnd = parsed.isInternal ? undefined : this.#startTiming([parsed])
    return runAttempts(
      new StatementAttempts(this, (actor) => this.#runOnce(parsed, actor, transaction), onEnd),
    )
  }

  *#runOnce(parsed: ExecutableStatement, actor: Actor, transaction: Transaction | null): Pauses<ResultList> {
    const { statement } = parsed
    if (this.#outer !== null) checkNestable(parsed, this)
    const effective = this.#authorize(parsed, actor)
    const isAlone = this.isRequest && this.isWholeStep
    if (transaction !== null && !isAlone) checkSameOwner(effective, statement)
    checkSession(this, parsed)
    const call = this.#call(effective, parsed)
    // A commit plans nothing.
    if (statement.kind !== 'commit' && needsCatchUp(call)) yield* catchUp(call)
    const own = effective.parsed.statement
    const { run, changes, changesCatalog, isRead } = specOf(own)
    if (changes === 'schema' || changesCatalog) this.#noteCatalogStatement()
    const work = run(changes === 'schema' ? withNewestSchema(call) : call, own, this.services)
    const results = [isPauses(work) ? yield* work : work]
    const { note, subject } = effective
    // A commit that changes nothing leaves no audit note, so a read as another user needs its own.
    if (!isRead || (hasUncountedWrites(parsed) && (transaction === null || note === null))) return results
    if (!isUnchanged(actor, this.options.principal)) throw new Restart('privileges')
    if (note === null) return results
    // If the impersonated user was dropped meanwhile, the purge may have removed rows before the read.
    const code = yield* wait<ErrorCode | null>((done) =>
      this.#host.accounts.audit(note, this.options, done, subject),
    )
    if (code !== null) throw refusal(code)
    return results
  }

  /** The call of a statement, with the user that it runs as. Throws SqlFailure. */
  callOf(parsed: ExecutableStatement, actor = this.currentActor()): StatementCall {
    if (actor === null) throw new SqlFailure('PRIVILEGES_CHANGED')
    const effective = this.#authorize(parsed, actor)
    checkSession(this, parsed)
    return this.#call(effective, parsed)
  }

  /** Audits a denied impersonation. Returns the error as the account may see it. */
  *report(error: StatementError): Pauses<StatementError> {
    // The node that has run the step has done this.
    if (this.remoteAnswer !== null) return error
    if (error.kind === 'cluster' && this.actor !== null)
      return yield* wait<StatementError>((done) => this.#host.hosts.explain(error, done))
    // The error of a routine has passed through here when its nested statement failed.
    if (error.kind !== 'sql' || error.report !== undefined) return error
    const environment = this.#environment(this.namespace)
    const failure = withoutHiddenValues(error.failure, this.actor, this.newestDefinitions, environment)
    const shown = { ...error, failure: redactFailure(this.actor, failure, environment) }
    const denial = denialNoteOf(shown, this.options, this.#scope.client.address ?? '')
    if (denial !== null) yield* wait<unknown>((done) => this.#host.accounts.audit(denial, this.options, done))
    return shown
  }

  /** The statement will not start again. */
  endAttempts(): MayPause<void> {
    const mark = this.#mark
    this.#mark = null
    this.#settings = null
    this.#mayRestart = true
    this.hints.longConstants = undefined
    this.hints.knownCasts = undefined
    this.control.statement.endQuery()
    return mark?.end()
  }

  /** Null if the account was dropped or disabled. */
  currentActor(): Actor | null {
    const account = actorOf(this.options.principal)
    const { routine, session } = this
    if (account === null) this.actor = null
    else if (routine !== null) this.actor = refreshed(routine.actor, this.newestDefinitions)
    else this.actor = sessionActor(account, session.role, this.newestDefinitions)
    return this.actor
  }

  /** Resolves impersonation and authorizes the statement. Throws SqlFailure if it is denied. */
  #authorize(
    given: ParsedStatement,
    caller: Actor,
    isEarly = false,
    namespace = this.namespace,
  ): EffectiveStatement {
    const effective = effectiveStatement(given, caller, this.#impersonated, this.#scope.client.address ?? '')
    const { statement } = effective.parsed
    const resolution = this.#resolutionIn(namespace, statement)
    checkDatabase(effective.actor, statement, resolution, this.routine !== null)
    if (effective.note !== null) checkOwned(statement, resolution)
    this.authorizeCall(effective, resolution, isEarly)
    if (resolution.environment.hasIfExists) refuseAliased(effective.actor, statement, resolution)
    return effective
  }

  authorizeCall(
    call: Pick<StatementCall, 'actor' | 'parsed'>,
    resolution: NameResolution,
    isEarly = false,
  ): void {
    checkRole(call.actor, call.parsed.statement, resolution)
    this.authorizeNames(call, resolution, isEarly)
  }

  authorizeNames(
    { actor, parsed: { statement } }: Pick<StatementCall, 'actor' | 'parsed'>,
    resolution: NameResolution,
    isEarly = false,
  ): void {
    authorizeStatement(actor, statement, resolution, propertyOf(specOf(statement).uses, statement), isEarly)
  }

  #call(
    effective: EffectiveStatement,
    { values, resultType, fileTargets }: ExecutableStatement,
  ): StatementCall {
    const { session, namespace, options } = this
    const { isRootOpen = false, isSecure = false } = this.#scope.client
    const tables = this.#tables()
    if (fileTargets !== undefined) checkFileTargets(fileTargets, this.resolution)
    const { audit } = specOf(effective.parsed.statement)
    const note = statementNote(effective, audit, this, this.#scope.client.address ?? '')
    return {
      host: this.#host,
      reads: this.services.reads,
      parsed: effective.parsed,
      parameters: values,
      definitions: tables.definitions,
      tables,
      transaction: this.transaction,
      isRequest: this.isRequest,
      environment: this.#environment(namespace, effective.parsed.statement),
      namespace,
      actor: effective.actor,
      session,
      control: this.control,
      hints: this.hints,
      resultType,
      options: note === null ? options : { ...options, note },
      isRootOpen,
      isSecure,
      record: session.transaction === null ? this.record : null,
      worked: (ms) => {
        this.workMs += ms
      },
      rows: this.record?.rows ?? this.#rows,
      executor: this,
    }
  }

  get definitions(): NameResolution['definitions'] {
    return this.#tables().definitions
  }

  get newestDefinitions(): NameResolution['definitions'] {
    return this.transaction?.schema.newest ?? this.#host.hosts.tables.definitions
  }

  #tables(): CatalogView {
    return this.routine?.snapshot?.tables ?? this.transaction?.tables ?? this.#host.hosts.tables
  }

  #resolutionIn(namespace: string, statement?: StatementSyntax): NameResolution {
    const environment = this.#environment(namespace, statement)
    return { definitions: this.#tables().definitions, namespace, environment }
  }

  #environment(namespace: string, statement?: StatementSyntax): SqlEnvironment {
    const { dialect = 'classic', database } = this.#scope.client
    const { routine, session } = this
    const { engineLevel } = this.#host.group.state
    if (routine !== null) return routineEnvironment(routine, session, namespace, engineLevel)
    return withIfExists(session.environment(dialect, database, namespace, engineLevel), statement)
  }
}

function takesSnapshot({ statement }: ParsedStatement): boolean {
  return propertyOf(specOf(statement).takesSnapshot, statement)
}
