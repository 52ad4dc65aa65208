/**
 * StatementExecutor: the one path of a statement, for every protocol and for nested statements. It authorizes the
 * statement, gives a StatementCall to the runner in its row, and does both again while the schema or the account
 * changes. A statement that fails to plan is planned again after a ReadIndex round, so that a lagging node never denies
 * an object that was just created through another node.
 *
 * A step is one statement, or all from BEGIN to the end of their transaction. execute() is a whole step. A request
 * calls its parts, because it stores answers and retries conflicts between them.
 */

import { type Actor, actorOf, isUnchanged, missingActorCode } from '../../api/actor.ts'
import { awaitShards, type ShardsDone } from '../../api/catalog-wait.ts'
import type { ExecuteOptions } from '../../api/execute.ts'
import { effectOfError, type SqlRequest, type StatementError } from '../../api/sql.ts'
import type { ErrorCode } from '../../protocol/errors.ts'
import type { SqlEnvironment } from '../../sql/environment.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { ParsedStatement } from '../../sql/parser/syntax.ts'
import type { NameResolution } from '../../sql/schema/resolver.ts'
import { authorizeStatement, checkOwned, redactFailure } from '../authorization.ts'
import {
  type EndTransaction,
  type ExecutableStatement,
  type RoutineFrame,
  type RunStatement,
  type SessionExecutor,
  type StatementCall,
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
import type { CatalogView, QueryHost } from '../host.ts'
import { withoutHiddenValues } from '../privileges/hidden-values.ts'
import { refreshed, sessionActor } from '../privileges/holders.ts'
import { RoutineInvoker } from '../routines/invoker.ts'
import { routineEnvironment } from '../routines/routine-environment.ts'
import { SessionMark } from '../routines/session-mark.ts'
import { crossGroup, SCHEMA_CHANGE } from '../routing/home.ts'
import {
  absentShard,
  atStatement,
  failed,
  isTooExpensive,
  outcomeOfThrown,
  refusedWith,
  type StatementCallback,
  type StepCallback,
  type StepOutcome,
  type TransactionOutcome,
} from '../runtime/outcome.ts'
import type { RunControl } from '../runtime/run-control.ts'
import type { SharedSnapshot } from '../scans/shared-snapshot.ts'
import { changeSettings } from '../session/change-settings.ts'
import type { SavedSettings, SessionState } from '../session/session-state.ts'
import { isInShard, type Transaction } from '../transactions/transaction.ts'
import { catchesUp } from '../write-sets/index-catch-up.ts'
import { isSchemaChange, mayRunCatalogStatement } from './changes.ts'
import { waitsForJob } from './key-wait.ts'
import { measure } from './measure.ts'
import { checkNestable } from './nesting.ts'
import type { ExecutionScope, StatementServices } from './services.ts'
import { checkSession } from './session-check.ts'
import { propertyOf } from './spec.ts'
import { statementNote } from './statement-note.ts'
import { checkDatabase, checkRole, endsTransaction, specOf } from './table.ts'

/** A statement that has to be planned this often is racing with a loop of schema changes. */
const PLANS_MAX = 32
/** Of concurrent changes of views, sequences or types, only one succeeds in each round. */
const SCHEMA_PLANS_MAX = 1_000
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
  /** This node's execution time, without waits. */
  workMs = 0
  /** The current step has called a stored routine. */
  hasRunRoutines = false
  routine: RoutineFrame | null = null
  isInBlock = false
  ownTransaction: Transaction | null = null
  snapshot: SharedSnapshot | null = null
  endTransaction: EndTransaction | null = null
  readonly #host: QueryHost
  readonly #scope: ExecutionScope
  readonly #rows: SqlRequest['rows']
  #record: WriteRecord | null = null
  /** The users that EXECUTE AS USER statements name. */
  #impersonated = NOBODY
  /** That of the enclosing statement. */
  #outer: StatementExecutor | null = null
  /** Null until the current statement calls a routine. */
  #mark: SessionMark | null = null
  /** F6: those before the current query or write, which may call set_config() without any routine. */
  #settings: SavedSettings | null = null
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
    return new RoutineInvoker(this.services, call, nowMs)
  }

  /** P17: if its query waits for the client to ask for rows, it keeps its settings while other statements run. */
  keepSettings(): void {
    if (this.control.output?.isSuspended === true) this.session = this.session.fork()
  }

  enter(routine: RoutineFrame): StatementExecutor {
    // The query may compute a row ahead, and the routine would then overlap the session's next statement.
    this.keepSettings()
    this.hasRunRoutines = true
    const own = this.step[0]?.statement
    // Neither a body nor a statement that consists of others ever starts again.
    if (own !== undefined && specOf(own).changes !== 'nested')
      this.#mark ??= new SessionMark(this.services.reads, this.session, this.control)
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

  restartRoutines(): SqlFailure | null {
    const obstacle = this.#mark?.restart() ?? null
    if (obstacle === null && this.#settings !== null && !this.control.mayPause)
      this.session.restoreSettings(this.#settings)
    return obstacle
  }

  execute(step: readonly ExecutableStatement[], done: StepCallback): void {
    this.#asStep(step, null, done)
  }

  withCall(parsed: ExecutableStatement, work: RunStatement, done: StepCallback): void {
    this.#asStep([parsed], work, done)
  }

  #asStep(step: readonly ExecutableStatement[], work: RunStatement | null, done: StepCallback): void {
    const answer: StepCallback = (outcome) => {
      this.endStep()
      if (this.#outer !== null) this.#outer.workMs += this.workMs
      if (outcome.kind === 'results') done(outcome)
      else this.report(outcome.error, (error) => done({ ...outcome, error }))
    }
    const { transaction } = this.session
    const end: StepCallback =
      work === null && this.#outer === null && this.#host.hosts.hasShards
        ? (outcome) => this.confirmInShards(outcome, answer, transaction)
        : answer
    this.findImpersonated(step, end, () => {
      if (this.control.failure !== null) return end(failed(this.control.failure))
      this.beginStep(step, null)
      if (work === null) return this.#host.hosts.hasShards ? this.#route(end, done) : this.runStep(end)
      this.#attempt((actor, done) => {
        const parsed = step[0] as ExecutableStatement
        work(this.#call(this.#authorize(parsed, actor), parsed), (outcome) =>
          done(outcome.kind === 'result' ? { kind: 'results', results: [outcome.result] } : outcome),
        )
      }, end)
    })
  }

  /** M26: a connection runs on a node of its own shard, but the users that it impersonates can be anywhere. */
  #route(endHere: StepCallback, done: StepCallback): void {
    if (!this.isWholeStep || this.transaction !== null || !this.step.every(isImpersonation))
      return this.runStep(endHere)
    const runHere = (end: StepCallback): void => this.runStep(end)
    const routed = { executor: this, client: this.#scope.client, rows: this.#rows, runHere }
    routeStep(this.services, routed, (outcome, answer) => {
      if (answer === undefined) return endHere(outcome)
      // The target has audited and redacted the outcome.
      this.endStep()
      done(outcome)
    })
  }

  /**
   * M9: holds the success of the current step until all shards have the catalog that it saw or made. `transaction` is
   * the one that was open before the step. A stored answer waits too, and does not tell what a routine has run.
   */
  confirmInShards(
    outcome: StepOutcome,
    done: StepCallback,
    transaction: Transaction | null,
    isReplay = false,
  ): void {
    const { step, control } = this
    const { hosts, clock } = this.#host
    if (!hosts.hasShards || outcome.kind !== 'results') return done(outcome)
    const last = step.at(-1)?.statement.kind
    const hasRun = isReplay ? step.some(mayRunCatalogStatement) : this.#hasCatalogStatement
    if (transaction !== null) transaction.hasCatalogStatement ||= hasRun
    const waits =
      transaction === null
        ? hasRun && last !== 'rollback'
        : transaction.hasCatalogStatement && last === 'commit'
    if (!waits) return done(outcome)
    const end: ShardsDone = (behind) => done(behind === null ? outcome : refusedWith('SHARD_BEHIND', behind))
    awaitShards(hosts.meta.group, clock, this.options, end, () => control.failure !== null)
  }

  #noteCatalogStatement(): void {
    // A procedure may commit before its step ends.
    if (this.#outer?.endTransaction && this.transaction !== null) this.transaction.hasCatalogStatement = true
    if (this.#outer === null) this.#hasCatalogStatement = true
    else this.#outer.#noteCatalogStatement()
  }

  /** Must precede the authorization of the statements. */
  findImpersonated(statements: readonly ParsedStatement[], fail: StepCallback, then: () => void): void {
    if (!statements.some(isImpersonation)) return then()
    const names = statements.filter(isImpersonation).map(impersonatedName)
    findImpersonatedUsers(this.#host.accounts, names, this.currentActor(), this.options, (users, error) => {
      this.#impersonated = new Map([...this.#impersonated, ...users])
      if (error === null) then()
      else fail({ kind: 'error', error })
    })
  }

  /** Authorizes statements against the current schema. Each is authorized again when it runs. */
  authorizeAll(statements: readonly ParsedStatement[], end: StepCallback): void {
    this.#attempt((actor, done) => {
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
      done({ kind: 'results', results: [] })
    }, end)
  }

  /** Applies the session's timeout and consistency. `record` stores the step's answer. */
  beginStep(step: readonly ExecutableStatement[], record: WriteRecord | null): void {
    const { consistency, statementTimeoutMs, transaction } = this.session
    const { options } = this.#scope
    this.step = step
    this.#hasCatalogStatement = false
    this.hasRunRoutines = false
    this.#record = record
    this.control.beginStatement(this.#host.clock, this.#outer === null ? statementTimeoutMs : 0)
    // The transaction of a request has chosen the consistency of its nested statements.
    if (this.isRequest && transaction !== null) return
    this.options = consistency === undefined ? options : { ...options, consistency }
  }

  endStep(): void {
    this.control.endStatement()
    if (this.step.length > 1) this.session.isInCommand = false
  }

  /** Runs the current step. A transaction is sent as one command. */
  runStep(end: StepCallback): void {
    const { step, session } = this
    const first = step[0] as ExecutableStatement
    if (step.length === 1) return this.run(first, end)
    const statements = step.slice(1, -1)
    const measured = this.#measured(statements, end)
    this.#attempt((actor, done) => {
      const { statement } = first
      if (statement.kind === 'begin' && !session.isInCommand) changeSettings(session, statement.modes ?? [])
      session.isInCommand = true
      const calls = statements.map((parsed, index) => atStatement(index, () => this.callOf(parsed, actor)))
      this.services.dispatcher.transactionCallback(calls, step.at(-1)?.statement.kind === 'commit', done)
    }, measured)
  }

  /** The time of a nested statement belongs to the one that contains it. */
  #measured(statements: readonly ParsedStatement[], end: StepCallback): StepCallback {
    return this.#outer === null ? measure(this.#host, this, this.#scope.client, statements, end) : end
  }

  /** Runs one statement of the current step, in `session.transaction` if that is open. */
  run(parsed: ExecutableStatement, end: StepCallback): void {
    const { statement } = parsed
    const { session, transaction } = this
    const { hasShards } = this.#host.hosts
    if (hasShards && transaction !== null && isSchemaChange(parsed)) {
      const { anchor } = transaction
      if (anchor === null) transaction.fixHome(this.services, SCHEMA_CHANGE)
      else if (isInShard(anchor)) return end(failed(crossGroup(anchor, SCHEMA_CHANGE)))
    }
    // M14: a query or write must be bound to know the group of its snapshot.
    const knowsHome = !hasShards || isSchemaChange(parsed)
    const takesSnapshot = propertyOf(specOf(statement).takesSnapshot, statement)
    if (transaction?.isStarted === false && knowsHome && takesSnapshot) {
      if (this.#outer?.endTransaction) session.hasQueried = true
      return transaction.start(this.isRequest ? 'serializable' : session.isolation, this.options, (error) =>
        error === null ? this.run(parsed, end) : end({ kind: 'error', error }),
      )
    }
    if (takesSnapshot) this.#settings = session.saveSettings()
    const measured = parsed.isInternal ? end : this.#measured([parsed], end)
    this.#attempt((actor, done) => {
      if (this.#outer !== null) checkNestable(parsed, this)
      const effective = this.#authorize(parsed, actor)
      const isAlone = this.isRequest && this.isWholeStep
      if (transaction !== null && !isAlone) checkSameOwner(effective, statement)
      checkSession(this, parsed)
      const call = this.#call(effective, parsed)
      // A commit plans nothing.
      if (statement.kind !== 'commit' && catchesUp(call, done)) return
      const own = effective.parsed.statement
      const { runCallback: run, changes, changesCatalog, isRead } = specOf(own)
      if (changes === 'schema' || changesCatalog) this.#noteCatalogStatement()
      const onOutcome: StatementCallback = (outcome) => {
        if (outcome.kind !== 'result') return done(outcome)
        const results = { kind: 'results', results: [outcome.result] } as const
        if (!isRead) return done(results)
        // A commit that changes nothing leaves no audit note, so a read as another user needs its own.
        if (hasUncountedWrites(parsed) && (transaction === null || effective.note === null))
          return done(results)
        if (!isUnchanged(actor, this.options.principal)) return done({ kind: 'again' })
        if (effective.note === null) return done(results)
        // If the impersonated user was dropped meanwhile, the purge may have removed rows before the read.
        const onAudited = (code: ErrorCode | null): void => done(code === null ? results : refusedWith(code))
        this.#host.accounts.audit(effective.note, this.options, onAudited, effective.subject)
      }
      run(this.#host, changes === 'schema' ? withNewestSchema(call) : call, own, onOutcome, this.services)
    }, measured)
  }

  /** The call of a statement, with the user that it runs as. Throws SqlFailure. */
  callOf(parsed: ExecutableStatement, actor = this.currentActor()): StatementCall {
    if (actor === null) throw new SqlFailure('PRIVILEGES_CHANGED')
    const effective = this.#authorize(parsed, actor)
    checkSession(this, parsed)
    return this.#call(effective, parsed)
  }

  /** Audits a denied impersonation. `done` gets the error as the account may see it. */
  report(error: StatementError, done: (error: StatementError) => void): void {
    if (error.kind === 'cluster' && this.actor !== null) return this.#host.hosts.explain(error, done)
    // The error of a routine has passed through here when its nested statement failed.
    if (error.kind !== 'sql' || error.report !== undefined) return done(error)
    const environment = this.#environment(this.namespace)
    const failure = withoutHiddenValues(error.failure, this.actor, this.newestDefinitions, environment)
    const shown = { ...error, failure: redactFailure(this.actor, failure, environment) }
    const denial = denialNoteOf(shown, this.options, this.#scope.client.address ?? '')
    if (denial === null) done(shown)
    else this.#host.accounts.audit(denial, this.options, () => done(shown))
  }

  /** Plans and runs, and retries while the schema changes. A planning error is final only after a read barrier. */
  #attempt(
    run: (actor: Actor, done: (outcome: TransactionOutcome) => void) => void,
    done: StepCallback,
  ): void {
    const host = this.#host
    const end: StepCallback = (outcome) => {
      const mark = this.#mark
      this.#mark = null
      this.#settings = null
      this.control.endQuery()
      if (mark === null) done(outcome)
      else mark.end(() => done(outcome))
    }
    let plans = 0
    let isConfirmed = this.options.consistency === 'stale' || this.control.outer?.isFresh === true
    const onOutcome = (outcome: TransactionOutcome): void => {
      if (outcome.kind === 'again') return plan()
      if (outcome.kind === 'error' && this.#hasLostOwnLocks(outcome.error)) return plan()
      // A routine cannot start again, because its transaction has the changes of its earlier statements.
      if (outcome.kind === 'results' || outcome.error.report !== undefined) return end(outcome)
      const { error } = outcome
      const onJob = (failure: SqlFailure | null): void =>
        failure === null ? plan() : end({ ...outcome, ...failed(failure) })
      if (waitsForJob(host, this, error, onJob)) return
      if (error.kind !== 'cluster' || error.code !== 'ACCOUNT_CHANGED' || effectOfError(error) !== 'none')
        return end(outcome)
      // The account's privileges changed after the statement was authorized, and it had no effect.
      this.#readBarrier(end, () => this.findImpersonated(this.step.slice(0, 1), end, plan))
    }
    const plan = (): void => {
      const obstacle = this.restartRoutines()
      if (obstacle !== null) return end(failed(obstacle))
      if (this.#record !== null) {
        this.#record.isChecked = false
        this.#record.home = null
      }
      if (this.transaction === null) this.session.forgetAbortedHolder()
      else if (this.transaction.host.holders.isRemoved)
        return end(absentShard(this.transaction.host.group.id))
      else if (this.session.holder?.isAborted()) return end(failed(new SqlFailure('LOCKS_ENDED')))
      if (++plans > PLANS_MAX && (plans > SCHEMA_PLANS_MAX || !this.step.some(isSchemaChange)))
        return end(failed(new SqlFailure('SCHEMA_CHANGES')))
      const actor = this.currentActor()
      if (actor === null) return end(refusedWith(missingActorCode(this.options.principal)))
      // F26: the privileges of a routine were derived from those that the account had when it was called.
      if (this.routine !== null && !isUnchanged(actor, this.options.principal))
        return end(failed(new SqlFailure('PRIVILEGES_CHANGED')))
      const beganMs = host.clock.monotonicMs()
      try {
        run(actor, onOutcome)
        this.workMs += host.clock.monotonicMs() - beganMs
      } catch (error) {
        const failure = outcomeOfThrown(host, error)
        if (isConfirmed || isTooExpensive(failure.error)) return onOutcome(failure)
        isConfirmed = true
        this.#readBarrier(end, plan)
      }
    }
    plan()
  }

  /** M8: a step that is a transaction by itself can start again, as after any other schema change. */
  #hasLostOwnLocks(error: StatementError): boolean {
    const isLost =
      error.kind === 'sql' && error.failure.code === 'LOCKS_ENDED' && effectOfError(error) === 'none'
    return isLost && this.session.transaction === null && this.#outer === null
  }

  #readBarrier(fail: StepCallback, then: () => void): void {
    this.#host.group.readBarrier(this.options, (error) =>
      error === null ? then() : fail(refusedWith(error)),
    )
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
    const resolution = this.#resolutionIn(namespace)
    checkDatabase(effective.actor, statement, resolution, this.routine !== null)
    if (effective.note !== null) checkOwned(statement, resolution)
    this.authorizeCall(effective, resolution, isEarly)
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
    const note = statementNote(effective, this, this.#scope.client.address ?? '')
    return {
      parsed: effective.parsed,
      parameters: values,
      definitions: tables.definitions,
      tables,
      transaction: this.transaction,
      isRequest: this.isRequest,
      environment: this.#environment(namespace),
      namespace,
      actor: effective.actor,
      session,
      control: this.control,
      resultType,
      options: note === null ? options : { ...options, note },
      isRootOpen,
      isSecure,
      record: session.transaction === null ? this.#record : null,
      worked: (ms) => {
        this.workMs += ms
      },
      rows: this.#record?.rows ?? this.#rows,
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

  #resolutionIn(namespace: string): NameResolution {
    return { definitions: this.#tables().definitions, namespace, environment: this.#environment(namespace) }
  }

  #environment(namespace: string): SqlEnvironment {
    const { dialect = 'classic', database } = this.#scope.client
    const { routine, session } = this
    const { engineLevel } = this.#host.group.state
    if (routine === null) return session.environment(dialect, database, namespace, engineLevel)
    return routineEnvironment(routine, session, namespace, engineLevel)
  }
}
