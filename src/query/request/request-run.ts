/**
 * RequestRun: executes the statements of one HTTP request in order, up to the first failure. The request is a session
 * by itself. BEGIN … COMMIT is one step, and each step takes effect once under an idempotency key.
 */

import { actorOf } from '../../api/actor.ts'
import type { ExecuteOptions } from '../../api/execute.ts'
import {
  clusterError,
  effectOfError,
  type RequestEffect,
  type SqlRequest,
  type SqlRunResult,
  type StatementError,
  type StatementResult,
} from '../../api/sql.ts'
import { assert } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import { notSupported, SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { EMIT_MESSAGE } from '../../sql/functions/postgres/replication.ts'
import { quoteName } from '../../sql/functions/quotes.ts'
import type { ParsedStatement } from '../../sql/parser/syntax.ts'
import { callsFunction } from '../../sql/parser/walk.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
import type { ExecutableStatement } from '../call.ts'
import { effectiveSyntax, hasUncountedWrites, writeOf } from '../effect.ts'
import { impersonatedName, isImpersonation } from '../execute-as.ts'
import { fallbackOf, remoteShardOf } from '../forwarding/destination.ts'
import { routeStep } from '../forwarding/forward-step.ts'
import { ReplyStream } from '../forwarding/reply-stream.ts'
import { openStepSession, sessionChanges } from '../forwarding/step-session.ts'
import type { QueryHost } from '../host.ts'
import { type AttemptScope, runAttempts } from '../runtime/attempt-loop.ts'
import { wait } from '../runtime/driver.ts'
import type { StepOutcome } from '../runtime/outcome.ts'
import { type FailedStep, failed, outcomeOfThrown, Restart, settle } from '../runtime/outcome.ts'
import { requestSettings } from '../session/initial-settings.ts'
import { NO_CONNECTION } from '../session/session-connection.ts'
import { SessionState } from '../session/session-state.ts'
import { isSameValues, NO_VALUES, type SettingValues } from '../session/setting-map.ts'
import { namespaceNamed } from '../session-statements/use-namespace.ts'
import {
  changesSequences,
  hasChanged,
  isDdl,
  isSchemaChange,
  mayChange,
  movesConsumerGroup,
} from '../statements/changes.ts'
import { StatementExecutor } from '../statements/executor.ts'
import { isPlainQuery, needsTransaction, needsWriteSet } from '../statements/grouping.ts'
import { Lookahead } from '../statements/lookahead.ts'
import type { StatementServices } from '../statements/services.ts'
import { endsTransaction, isRefusedIn, specOf } from '../statements/table.ts'
import { readBarrier } from '../waits.ts'
import type { RequestBackend } from './request-backend.ts'
import { hasOutdatedSettings, RequestTransaction } from './request-transaction.ts'
import { SessionChanges } from './session-changes.ts'
import { StepRecord } from './step-record.ts'

const UNDEFINED_FUNCTION = '42883'

export class RequestRun {
  readonly #host: QueryHost
  readonly #executor: StatementExecutor
  readonly #request: SqlRequest
  readonly #statements: readonly ExecutableStatement[]
  readonly #results: StatementResult[] = []
  /** The user that each statement ran as. */
  readonly #users: string[] = []
  /** Set if another node has forwarded the request, or one of its steps (M26). */
  readonly #reply: ReplyStream | undefined
  #revision: number | undefined
  #at = 0
  #isReplay = false
  /** Whether any statement may change the schema; null until a step needs to know. */
  #changesSchema: boolean | null = null
  /** Null without a key, and for a request that only reads. */
  #idempotency: SqlRequest['idempotency']
  #record: StepRecord | null = null
  /** Whether the finished steps have changed anything. */
  #hasChanged = false
  /** Whether the current step commits notifications or the changes of routines, which its results do not show. */
  #hasHiddenChanges = false
  /** The first statement whose answer a repeat could not get; -1: none. */
  #lostAt = -1
  /** F27: the stored settings that the session has, and the schema in which they were last found unchanged. */
  #defaults = NO_VALUES
  #defaultsOf: Definitions | null = null

  constructor(
    services: StatementServices,
    request: SqlRequest,
    options: ExecuteOptions,
    statements: readonly ExecutableStatement[],
    caller: RequestBackend | ReplyStream,
  ) {
    const { sessionDefaults, tables } = services.host.hosts
    const { control, processId } = caller
    const reply = caller instanceof ReplyStream ? caller : undefined
    const session = reply?.step
      ? openStepSession(
          services.host,
          options.principal,
          reply.step,
          reply,
          requestSettings(tables.definitions, options.principal, request),
        )
      : new SessionState(options.principal, sessionDefaults, tables, { ...NO_CONNECTION, processId })
    if (!(caller instanceof ReplyStream)) caller.session = session
    session.skipsInsertTriggers = request.skipsInsertTriggers === true
    const scope = { services, session, client: request, options, isRequest: true }
    this.#host = services.host
    this.#executor = new StatementExecutor(scope, control, request.rows)
    this.#executor.actor = actorOf(options.principal)
    this.#request = request
    this.#statements = statements
    this.#reply = reply
    this.#idempotency =
      request.idempotency !== null && (reply?.step?.usesKey ?? statements.some(usesKey))
        ? request.idempotency
        : null
    this.#followDefaults()
    session.isRepeatable = reply?.step?.isRepeatable ?? isRepeatable(request, statements)
  }

  /**
   * F27: this node may lag, and a statement learns that only when it is confirmed against a newer schema. Until the
   * request has changed anything, it therefore follows the stored settings. A forwarded step brings its own.
   */
  #newerDefaults(): SettingValues | null {
    const { definitions } = this.#host.hosts.tables
    if (definitions === this.#defaultsOf || this.#hasChanged || this.#reply?.step !== undefined) return null
    const defaults = requestSettings(definitions, this.#executor.options.principal, this.#request)
    if (!isSameValues(this.#defaults, defaults)) return defaults
    this.#defaultsOf = definitions
    return null
  }

  #followDefaults(): void {
    const defaults = this.#newerDefaults()
    if (defaults === null) return
    this.#defaults = defaults
    this.#executor.session.changeDefaults(defaults)
  }

  readonly #isOutdated = (): boolean => this.#newerDefaults() !== null

  /** Schema changes, the statements of DO and CALL, and forwarded steps would not notice newer stored settings. */
  get #needsBarrier(): boolean {
    const statements = this.#statements
    if (this.#request.dialect !== 'postgres' || this.#reply?.step !== undefined) return false
    return (
      statements.some((parsed) => isDdl(parsed) || specOf(parsed.statement).changes === 'nested') ||
      (statements.length > 1 && this.#host.hosts.hasShards)
    )
  }

  /** Answers all failures itself. `beganMs` is when parsing began. */
  *run(beganMs: number): Pauses<SqlRunResult> {
    const executor = this.#executor
    executor.workMs = this.#host.clock.monotonicMs() - beganMs
    let failure = yield* this.#check()
    while (failure === null && this.#at < this.#statements.length) {
      executor.remoteAnswer = null
      failure = executor.control.failure && failed(executor.control.failure)
      if (failure !== null) break
      let outcome = yield* runAttempts(this.#stepScope)
      const record = this.#record
      if (executor.remoteAnswer !== null) failure = this.#endRemoteStep(outcome, executor.remoteAnswer)
      else {
        // The answer is stored by now, so a retry after SHARD_BEHIND gets it once the shard has caught up.
        if (this.#host.hosts.hasShards)
          outcome = yield* executor.confirmInShards(outcome, null, record?.isReplay)
        failure = record?.isReplay ? yield* this.#endReplay(outcome, record) : this.#endStep(outcome)
      }
    }
    const answer = this.#answer(failure && (yield* executor.report(failure.error)), failure?.statement)
    // The advisory locks of the request end with it.
    const { holder } = executor.session
    if (holder !== null) yield* wait((done) => holder.unlockAll(done))
    return answer
  }

  /** Returns why no statement may run, or null. */
  *#check(): Pauses<FailedStep | null> {
    const executor = this.#executor
    const statements = this.#statements
    const refused = statements.findIndex((parsed) => isRefusedIn('request', parsed))
    try {
      if (refused >= 0) {
        this.#at = refused
        // Its runner says why.
        yield* executor.run(statements[refused] as ExecutableStatement)
        assert(false, 'A rejected request must not have results')
      }
      if (this.#needsBarrier) yield* readBarrier(this.#host.group, executor.options)
      if (statements.some(isImpersonation)) yield* executor.findImpersonated(statements)
      if (statements.length !== 1) yield* executor.authorizeAll(statements)
      return null
    } catch (thrown) {
      const refusal = outcomeOfThrown(this.#host, thrown)
      const record = refused >= 0 ? null : this.#recordOf(this.#stepAt(0))
      if (record === null || refusal.error.kind !== 'sql') return refusal
      // An earlier copy of the request may have passed the checks, and then changed what they depend on.
      const stored = yield* record.lookUp()
      if (Buffer.isBuffer(stored)) return null
      return stored === null ? refusal : { kind: 'error', error: stored }
    }
  }

  /** For a transaction that is never ended, the step is just its BEGIN. */
  #stepAt(at: number): readonly ExecutableStatement[] {
    const statements = this.#statements
    if (at === 0 && statements.length === 1) return statements
    let end = at
    if (statements[at]?.statement.kind === 'begin') {
      while (end < statements.length && !endsTransaction((statements[end] as ParsedStatement).statement))
        end++
    }
    return statements.slice(at, (end < statements.length ? end : at) + 1)
  }

  #keyOfStep(idempotency: SqlRequest['idempotency']): SqlRequest['idempotency'] {
    if (idempotency === null || this.#at === 0) return idempotency
    return { ...idempotency, key: Buffer.concat([idempotency.key, Buffer.from(`#${this.#at}`)]) }
  }

  #recordOf(step: readonly ParsedStatement[]): StepRecord | null {
    const key = this.#keyOfStep(this.#idempotency)
    if (key === null) return null
    const { session, options } = this.#executor
    // The rest of a forwarded step's request is not known here.
    const isLast = this.#at + step.length === this.#statements.length && this.#reply?.step === undefined
    return new StepRecord(this.#host, options, key, step, this.#request, new SessionChanges(session, isLast))
  }

  /** A step starts again if it turns out to need the request's key, or newer stored settings. */
  readonly #stepScope: AttemptScope<StepOutcome> = {
    attempt: () => this.#runStep(),
    restore: () => {
      this.#executor.endStep()
      return true
    },
  }

  /** Runs the next statement or transaction. */
  #runStep(): Pauses<StepOutcome> {
    const executor = this.#executor
    const { control, session } = executor
    this.#followDefaults()
    const step = this.#stepAt(this.#at)
    const record = this.#recordOf(step)
    this.#record = record
    session.setvalKey = this.#keyOfStep(this.#request.idempotency)
    executor.beginStep(step, record)
    executor.isOutdated = this.#isOutdated
    if (this.#reply !== undefined) {
      const isStreamed = step.every((one) => isPlainQuery({ ...one, statement: effectiveSyntax(one) }))
      control.output = isStreamed ? this.#reply : null
    }
    const { hasShards } = this.#host.hosts
    // A request of one step is forwarded as a whole, so a step that has been forwarded goes no further.
    const mayLeave = hasShards && step.length < this.#statements.length
    return mayLeave ? this.#route() : this.#runHere()
  }

  #route(): Pauses<StepOutcome> {
    const client = this.#request
    return routeStep(this.#executor.services, {
      executor: this.#executor,
      client,
      idempotency: this.#keyOfStep(client.idempotency),
      usesKey: this.#idempotency !== null,
      isFirst: this.#at === 0,
      runHere: () => this.#runHere(),
    })
  }

  *#runHere(): Pauses<StepOutcome> {
    const record = this.#record
    const context = this.#reply?.step
    const { services, options, step, session } = this.#executor
    if (session.isIncomplete) return (record && (yield* record.recallAnswer())) ?? sessionNotKept()
    if (record === null) return this.#forSender(yield* this.#execute())
    this.#changesSchema ??= this.#statements.some(
      (parsed) => isSchemaChange(parsed) || specOf(parsed.statement).changes === 'nested',
    )
    // The rest of a forwarded step's request is not known here.
    const changesSchema = this.#changesSchema || context !== undefined
    // The step's names need no shard, or it would have been forwarded. Before a schema change, they may have.
    const staysHere = (): boolean =>
      remoteShardOf(this.#host, options.principal, step[0]) !== null &&
      (!changesSchema || fallbackOf(services, options.principal, step) === null)
    const earlier = yield* record.begin(changesSchema, staysHere)
    if (earlier !== null) return earlier
    return yield* record.end(this.#forSender(yield* this.#execute()), context?.isFirst ?? this.#at === 0)
  }

  /** How much further the statements are in the client's text than in this request. */
  get #shift(): number {
    const context = this.#reply?.step
    return context === undefined
      ? 0
      : context.position - (this.#statements[0] as ParsedStatement).statement.at
  }

  /** The outcome of a forwarded step as its client must see it. */
  #forSender(outcome: StepOutcome): StepOutcome {
    if (this.#reply?.step === undefined) return outcome
    if (outcome.kind === 'results') {
      // The client would believe that it holds a lock which ends with this step.
      if (!this.#executor.session.holder?.sessionLocks.size) return outcome
      const failure = notSupported(
        'a session advisory lock in a statement that runs on another node',
        'take the lock in a statement of its own',
      )
      return { kind: 'error', error: { kind: 'sql', failure, effect: 'applied' } }
    }
    const { error } = outcome
    if (error.kind !== 'sql' || error.failure.at < 0) return outcome
    const { code, values, at, row, cause } = error.failure
    return {
      ...outcome,
      error: { ...error, failure: new SqlFailure(code, values, at + this.#shift, row).causedBy(cause) },
    }
  }

  /** P11: a request tries a write plan first. Throws Restart if the step must start again with the key. */
  *#execute(): Pauses<StepOutcome> {
    const executor = this.#executor
    const { idempotency, dialect } = this.#request
    if (!needsWriteSet(executor.step)) {
      const outcome = yield* settle(this.#host, executor.runStep())
      if (outcome.kind !== 'error') return outcome
      const { error, needsTransaction: needsOne } = outcome
      if (hasOutdatedSettings(error)) throw new Restart('settings')
      // The function may have been dropped since an earlier copy of the request called it.
      const isMissing =
        dialect === 'postgres' && error.kind === 'sql' && error.failure.form.state === UNDEFINED_FUNCTION
      if (this.#idempotency !== idempotency && (needsOne ? this.#mayHideChanges() : isMissing)) {
        // The request seemed only to read, but it notifies or calls a routine.
        this.#idempotency = idempotency
        throw new Restart('idempotency')
      }
      if (!needsOne) return outcome
    }
    return yield* this.#runOnWriteSet()
  }

  *#runOnWriteSet(): Pauses<StepOutcome> {
    const record = this.#record
    this.#executor.control.output = null
    const transaction = new RequestTransaction(this.#executor, record)
    const outcome = yield* settle(this.#host, transaction.run())
    if (outcome.kind === 'error' && hasOutdatedSettings(outcome.error)) throw new Restart('settings')
    // An answer of an earlier release does not say whether its step has made such changes.
    this.#hasHiddenChanges = record?.isReplay
      ? (record.changes.hasHiddenChanges ?? this.#mayHideChanges())
      : transaction.hasHiddenChanges
    return outcome
  }

  #mayHideChanges(): boolean {
    const { step } = this.#executor
    if (step.at(-1)?.statement.kind === 'rollback') return false
    return (
      step.some(
        ({ statement }) =>
          statement.kind === 'notify' || (statement.kind === 'explain' && statement.isAnalyze),
      ) || new Lookahead(this.#executor).mayUse(step, 'notifications', 'volatileRoutines', 'triggers')
    )
  }

  #endRemoteStep(
    outcome: StepOutcome,
    { effect, isReplay, error, revision = 0 }: SqlRunResult,
  ): FailedStep | null {
    this.#revision = Math.max(this.#revision ?? 0, revision)
    this.#isReplay ||= isReplay
    this.#hasHiddenChanges = effect !== 'none'
    if (effect !== 'none') this.#idempotency = this.#request.idempotency
    return this.#endStep(outcome, isReplay && error?.kind === 'cluster' && error.code === 'REPLY_NOT_KEPT')
  }

  *#endReplay(outcome: StepOutcome, { changes, isLost }: StepRecord): Pauses<FailedStep | null> {
    const { options, control, step, session } = this.#executor
    const actor = actorOf(options.principal)
    // A request of queries stores answers only if it notifies or calls a volatile routine.
    this.#hasChanged ||=
      changes.hasHiddenChanges ??
      (outcome.kind === 'results' && !(this.#reply?.step?.usesKey ?? this.#statements.some(usesKey)))
    if ((outcome.kind === 'error' && !isLost) || actor === null) return this.#endStep(outcome)
    session.isIncomplete ||= changes.isIncomplete
    try {
      yield* changes.restoreLocks(this.#host, { options, control, actor })
    } catch (thrown) {
      this.#hasChanged ||= mayChange(step)
      return this.#endStep(outcomeOfThrown(this.#host, thrown), false)
    }
    return this.#endStep(outcome)
  }

  #endStep(outcome: StepOutcome, isLost = this.#record?.isLost): FailedStep | null {
    const executor = this.#executor
    const { step, session } = executor
    executor.endStep()
    this.#isReplay ||= this.#record?.isReplay === true
    if (isLost === true) {
      // The later steps still have to run, in case the earlier request did not get to them.
      if (this.#lostAt < 0) this.#lostAt = this.#at
      this.#hasChanged ||= mayChange(step)
    } else if (outcome.kind === 'error') return outcome
    else {
      const user = impersonatedName(step[0] as ParsedStatement) || (executor.actor?.user ?? '')
      for (const result of outcome.results) {
        this.#results.push(result)
        this.#users.push(user)
      }
      this.#hasChanged ||= hasChanged(step, outcome.results)
    }
    this.#hasChanged ||= this.#hasHiddenChanges
    this.#hasHiddenChanges = false
    const { statement } = step[0] as ParsedStatement
    if (statement.kind === 'use namespace') this.#use(statement.name.text)
    session.endTransaction(true)
    this.#at += step.length
    return null
  }

  /** The later statements need the namespace even if the answer to USE was a stored one. */
  #use(name: string): void {
    const executor = this.#executor
    if (this.#request.dialect === 'postgres') executor.session.set('search_path', quoteName(name), false)
    else executor.namespace = namespaceNamed(executor.resolution, name) ?? name
  }

  /** `inner` is the failed statement within a transaction. */
  #answer(ended: StatementError | null, inner: number | undefined): SqlRunResult {
    const { session, workMs, control } = this.#executor
    const lost = this.#lostAt < 0 ? null : clusterError('REPLY_NOT_KEPT')
    const error = ended ?? lost
    const at = ended === null && lost !== null ? this.#lostAt : this.#at
    const isBatch = this.#request.batch !== undefined
    const answer = {
      // The caller of a batch did not write its BEGIN and COMMIT.
      results: isBatch ? this.#results.slice(1, -1) : this.#results,
      users: isBatch ? this.#users.slice(1, -1) : this.#users,
      error,
      effect: this.#effect(ended),
      failed: this.#failedIndex(error, at, inner),
      statements: this.#statements.length,
      isReplay: this.#isReplay,
      workMs: workMs + control.waits.lockMs,
      revision: this.#revision,
    }
    if (this.#reply?.step)
      this.#reply.changeSession(sessionChanges(session, this.#reply.step), session.isIncomplete)
    return answer
  }

  /** `at` is where the failed step begins. */
  #failedIndex(error: StatementError | null, at: number, inner: number | undefined): number {
    // An error of the cluster, such as a lost leader, is not the fault of any statement in a batch.
    if (this.#request.batch !== undefined) return error?.kind === 'sql' ? (inner ?? at - 1) : -1
    if (inner !== undefined) return at + 1 + inner
    if (error?.kind !== 'sql') return at
    const position = error.failure.at - this.#shift
    return Math.max(
      at,
      this.#statements.findLastIndex(({ statement }) => statement.at <= position),
    )
  }

  #effect(error: StatementError | null): RequestEffect {
    const { step, session } = this.#executor
    const hasSet = session.setvalCalls > 0
    if (error === null) return this.#hasChanged || hasSet || this.#lostAt >= 0 ? 'applied' : 'none'
    const own = mayChange(step) || this.#hasHiddenChanges || hasSet ? effectOfError(error) : 'none'
    if (own === 'none') return this.#hasChanged || hasSet ? 'partial' : 'none'
    return own === 'applied' && this.#at + step.length < this.#statements.length ? 'partial' : own
  }
}

function sessionNotKept(): StepOutcome {
  const failure = notSupported(
    `continuing a retry after a transaction or function whose settings and results exceed ${limits.keptReplyBytes} bytes`,
    'put SET outside transactions and functions',
  )
  return failed(failure)
}

/** A CLUSTER statement does not count: it must work without a majority, which a key would need. */
function usesKey(parsed: ParsedStatement): boolean {
  return (
    writeOf(parsed) !== null ||
    hasUncountedWrites(parsed) ||
    parsed.statement.kind === 'begin' ||
    isDdl(parsed) ||
    movesConsumerGroup(parsed) ||
    needsTransaction(parsed) ||
    changesSequences(parsed) ||
    callsFunction(parsed.statement, ['pg_notify', EMIT_MESSAGE])
  )
}

/** F3: clients send a request that seems only to read again after a failure, even if it has no key. */
export function isRepeatable(
  { batch, idempotency }: SqlRequest,
  statements: readonly ParsedStatement[],
): boolean {
  if (idempotency !== null) return false
  return (batch === undefined ? statements : statements.slice(1, -1)).every((parsed) => {
    const { statement } = parsed
    if (statement.kind === 'explain') return !statement.isAnalyze
    return /^(select$|show|describe|use )/.test(statement.kind) && !hasUncountedWrites(parsed)
  })
}
