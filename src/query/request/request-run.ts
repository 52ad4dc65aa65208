/**
 * RequestRun: executes the statements of one request in order, up to the first failure. BEGIN … COMMIT runs as one
 * step. A statement that fails to plan is planned again after a ReadIndex round, so that a lagging node never denies an
 * object that was just created through another node.
 */

import { type Actor, actorOf, isUnchanged } from '../../api/actor.ts'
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
import { encodeNote } from '../../engine/accounts/audit.ts'
import type { TablesView } from '../../engine/tables/tables.ts'
import { assert } from '../../lib/assert.ts'
import type { ErrorCode } from '../../protocol/errors.ts'
import type { SqlEnvironment } from '../../sql/environment.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { ParsedStatement } from '../../sql/parser/syntax.ts'
import { aliasMode, hasDatabase, PUBLIC_SCHEMA, schemaName } from '../../sql/schema/namespace-names.ts'
import { lookUpNamespace } from '../../sql/schema/resolver.ts'
import { authorizeStatement, checkOwned, redactFailure } from '../authorization.ts'
import type { ExecutableStatement, RunStatement, StatementCall } from '../call.ts'
import {
  claimsMessages,
  effectOfRequest,
  hasChanged,
  hasWritingWith,
  isChange,
  isDdl,
  isSchemaChange,
  mayChange,
  writeOf,
} from '../effect.ts'
import {
  denialNoteOf,
  type EffectiveStatement,
  effectiveStatement,
  findImpersonatedUsers,
  type ImpersonatedUsers,
  impersonatedName,
} from '../execute-as.ts'
import { checkFileTargets } from '../file-placeholders.ts'
import type { QueryHost } from '../host.ts'
import type { Runners } from '../runners.ts'
import {
  atStatement,
  failed,
  outcomeOfThrown,
  refusedWith,
  type StepOutcome,
  type TransactionOutcome,
} from '../runtime/outcome.ts'
import { RunControl } from '../runtime/run-control.ts'
import { StepLoop } from '../runtime/step-loop.ts'
import { changeSettings } from '../session/change-settings.ts'
import { commandOf } from '../session/command-tags.ts'
import { SessionState } from '../session/session-state.ts'
import { auditNoteOf } from '../statements/audit-notes.ts'
import { waitsForJob } from '../statements/key-wait.ts'
import { needsTransaction } from '../statements/routes.ts'
import { catchesUp } from '../transactions/unbuilt-indexes.ts'
import { ENDS } from './parse-request.ts'
import {
  lacksWriteSet,
  needsWriteSet,
  RequestTransaction,
  type TransactionRequest,
} from './request-transaction.ts'
import { StepRecord } from './step-record.ts'

/** A statement that has to be planned this often is racing with a loop of schema changes. */
const PLANS_MAX = 32
/** Of concurrent changes of views, sequences or types, only one succeeds in each round. */
const SCHEMA_PLANS_MAX = 1_000
/** Read-only statements. Their results are withheld if the account's privileges have changed meanwhile. */
const READS: ReadonlySet<string> = new Set(['select', 'show', 'describe', 'explain'])
/** The first of these fixes the isolation level and the snapshot of a transaction. */
const QUERIES: ReadonlySet<string> = new Set(['select', 'insert', 'update', 'delete', 'explain'])
const NOBODY: ImpersonatedUsers = new Map()

export type AnswerCallback = (answer: SqlRunResult) => void

/** What a run gets from the connection that it is a step of. Any other request is a session by itself. */
export interface RunScope {
  readonly session: SessionState
  readonly control: RunControl
  /** Replaces the runner of the statement, which is then described and not executed. */
  readonly describe: RunStatement | null
}

type OnOutcome = (outcome: StepOutcome) => void

export class RequestRun {
  readonly #host: QueryHost
  readonly #runners: Runners
  readonly #request: SqlRequest
  readonly #givenOptions: ExecuteOptions
  /** With the consistency that the session has chosen. */
  #options: ExecuteOptions
  readonly #statements: readonly ExecutableStatement[]
  readonly #done: AnswerCallback
  readonly #results: StatementResult[] = []
  /** The user that each statement ran as. */
  readonly #users: string[] = []
  readonly #scope: RunScope
  readonly #ownsSession: boolean
  #namespace: string
  /** Has the account's current privileges, which may change while the request runs. */
  #actor: Actor | null
  /** The users that EXECUTE AS USER statements name. */
  #impersonated = NOBODY
  #at = 0
  #workMs = 0
  #isReplay = false
  /** Null without a key, and for a request that only reads. */
  readonly #idempotency: SqlRequest['idempotency']
  /** The current step: a statement, or a transaction from BEGIN to its end. Empty before the first. */
  #current: readonly ParsedStatement[] = []
  #record: StepRecord | null = null
  /** Whether the finished steps have changed anything. */
  #hasChanged = false
  /** The first statement whose answer a repeat could not get; -1: none. */
  #lostAt = -1
  /** Statements and transactions, in their order. */
  readonly #steps = new StepLoop(() => this.#step())

  constructor(
    host: QueryHost,
    runners: Runners,
    request: SqlRequest,
    options: ExecuteOptions,
    statements: readonly ExecutableStatement[],
    done: AnswerCallback,
    scope?: RunScope,
  ) {
    this.#ownsSession = scope === undefined
    this.#scope = scope ?? {
      session: new SessionState(options.principal),
      control: new RunControl(),
      describe: null,
    }
    this.#host = host
    this.#runners = runners
    this.#request = request
    this.#givenOptions = options
    this.#options = options
    this.#statements = statements
    this.#done = done
    this.#namespace = request.namespace
    this.#actor = actorOf(options.principal)
    const usesKey = (parsed: ParsedStatement): boolean =>
      writeOf(parsed) !== null ||
      hasWritingWith(parsed) ||
      parsed.statement.kind === 'begin' ||
      isDdl(parsed) ||
      claimsMessages(parsed) ||
      needsTransaction(parsed, true)
    this.#idempotency = request.idempotency !== null && statements.some(usesKey) ? request.idempotency : null
  }

  /** Starts the request. `beganMs` is when parsing began. */
  begin(beganMs?: number): void {
    if (beganMs !== undefined) this.#workMs = this.#host.clock.monotonicMs() - beganMs
    // An unsupported statement fails the request before anything runs.
    const refused = this.#statements.findIndex(
      ({ statement }) =>
        statement.kind === 'unsupported' ||
        (this.#ownsSession && statement.kind === 'session' && statement.action.kind === 'savepoint'),
    )
    this.#at = Math.max(0, refused)
    if (refused >= 0)
      return this.#run(this.#statements[refused] as ExecutableStatement, (outcome) => this.#refuse(outcome))
    const begin = (outcome: StepOutcome): void =>
      outcome.kind === 'error' ? this.#refuseUnlessBegun(outcome) : this.#steps.next()
    this.#findImpersonated(this.#statements, begin, () =>
      this.#statements.length === 1 ? this.#steps.next() : this.#authorizeAll(begin),
    )
  }

  /** An earlier copy of the request may have passed the checks, and then changed what they depend on. */
  #refuseUnlessBegun(refusal: StepOutcome): void {
    const record = this.#recordOf(this.#stepAt(0))
    if (record === null || refusal.kind !== 'error' || refusal.error.kind !== 'sql')
      return this.#refuse(refusal)
    record.lookUp((stored) => {
      if (Buffer.isBuffer(stored)) this.#steps.next()
      else this.#refuse(stored === null ? refusal : { kind: 'error', error: stored })
    })
  }

  #refuse(outcome: StepOutcome): void {
    assert(outcome.kind === 'error', 'A rejected request must not have results')
    this.#end(outcome.error, outcome.statement)
  }

  #findImpersonated(statements: readonly ParsedStatement[], fail: OnOutcome, then: () => void): void {
    if (statements.every(({ statement }) => statement.kind !== 'execute as')) return then()
    const names = statements.filter(({ statement }) => statement.kind === 'execute as').map(impersonatedName)
    findImpersonatedUsers(this.#host.accounts, names, this.#actor, this.#options, (targets, error) => {
      this.#impersonated = new Map([...this.#impersonated, ...targets])
      if (error === null) then()
      else fail({ kind: 'error', error })
    })
  }

  /** Authorizes all statements against the current schema. Each is authorized again when it runs. */
  #authorizeAll(onOutcome: OnOutcome): void {
    this.#attempt((actor, done) => {
      let namespace = this.#namespace
      let isTransaction = false
      for (const [index, parsed] of this.#statements.entries()) {
        const { statement } = parsed
        // Statements are counted from the second, as those of a transaction are.
        atStatement(index - 1, () => {
          const { note } = this.#authorize(parsed, actor, namespace, true)
          // A write plan covers the rows of only one owner.
          if (isTransaction && note !== null) {
            throw new SqlFailure('NOT_IN_TRANSACTION', ['EXECUTE AS USER'], statement.at)
          }
        })
        if (statement.kind === 'use namespace') namespace = statement.name.text
        isTransaction = statement.kind === 'begin' || (isTransaction && !ENDS.has(statement.kind))
      }
      done({ kind: 'results', results: [] })
    }, onOutcome)
  }

  /** For a transaction that is never ended, the step is just its BEGIN. */
  #stepAt(at: number): readonly ExecutableStatement[] {
    const statements = this.#statements
    if (at === 0 && statements.length === 1) return statements
    let end = at
    if (statements[at]?.statement.kind === 'begin') {
      while (end < statements.length && !ENDS.has(statements[end]?.statement.kind ?? '')) end++
    }
    return statements.slice(at, (end < statements.length ? end : at) + 1)
  }

  #recordOf(step: readonly ParsedStatement[]): StepRecord | null {
    const idempotency = this.#idempotency
    if (idempotency === null) return null
    const key =
      this.#at === 0 ? idempotency.key : Buffer.concat([idempotency.key, Buffer.from(`#${this.#at}`)])
    return new StepRecord(this.#host, this.#options, { ...idempotency, key }, step, this.#request.rows)
  }

  #step(): void {
    if (this.#at === this.#statements.length) return this.#end(null)
    const step = this.#stepAt(this.#at)
    this.#current = step
    const { session, control } = this.#scope
    if (control.failure !== null) return this.#end({ kind: 'sql', failure: control.failure })
    control.beginStatement(this.#host.clock, session.statementTimeoutMs)
    const { consistency } = session
    this.#options = consistency === undefined ? this.#givenOptions : { ...this.#givenOptions, consistency }
    const record = this.#recordOf(step)
    this.#record = record
    if (record === null) return this.#execute(step, this.#finish)
    record.begin((earlier) => {
      if (earlier !== null) this.#finish(earlier)
      else this.#execute(step, (outcome) => record.end(outcome, this.#at === 0, this.#finish))
    })
  }

  /** P11: a request tries a write plan first. A connection chooses for itself. */
  #execute(step: readonly ExecutableStatement[], onOutcome: OnOutcome): void {
    if (!this.#ownsSession) return this.#dispatch(step, onOutcome)
    if (needsWriteSet(this.#host, step)) return this.#runOnWriteSet(step, onOutcome)
    this.#dispatch(step, (outcome) => {
      if (outcome.kind === 'error' && this.#needsOtherRoute(outcome.error))
        this.#runOnWriteSet(step, onOutcome)
      else onOutcome(outcome)
    })
  }

  /** Once a write plan has reached the log with an idempotency key, its failure may be the stored answer. */
  #needsOtherRoute(error: StatementError): boolean {
    if (!this.#ownsSession || this.#scope.session.transaction !== null) return false
    return this.#record?.isChecked !== true && lacksWriteSet(this.#host, this.#current, error)
  }

  #runOnWriteSet(step: readonly ExecutableStatement[], onOutcome: OnOutcome): void {
    const { session, control } = this.#scope
    // A write must not miss rows, whatever the request has chosen for its reads.
    this.#options = { ...this.#options, consistency: 'linearizable' }
    const request: TransactionRequest = {
      host: this.#host,
      reads: this.#runners.reads,
      session,
      control,
      options: this.#options,
      record: this.#record,
      step,
      run: (parsed, done) => this.#run(parsed, done),
      callOf: (parsed, actor) => this.#call(this.#authorize(parsed, actor, this.#namespace), parsed),
    }
    new RequestTransaction(request, onOutcome).begin()
  }

  #dispatch(step: readonly ExecutableStatement[], onOutcome: OnOutcome): void {
    const parsed = step[0] as ExecutableStatement
    const { statement } = parsed
    switch (statement.kind) {
      case 'begin':
        return step.length === 1
          ? onOutcome(failed(new SqlFailure('OPEN_TRANSACTION')))
          : this.#runTransaction(step, onOutcome)
      case 'commit':
      case 'rollback':
        return onOutcome(
          failed(new SqlFailure('NO_TRANSACTION', [statement.kind.toUpperCase()], statement.at)),
        )
      case 'use namespace':
        return this.#use(statement.name.text, onOutcome)
      default:
        return this.#run(parsed, onOutcome)
    }
  }

  readonly #finish = (outcome: StepOutcome): void => {
    const step = this.#current
    const { session, control } = this.#scope
    control.endStatement()
    if (step.length > 1) session.isInCommand = false
    this.#isReplay ||= this.#record?.isReplay === true
    if (this.#record?.isLost === true) {
      // The later steps still have to run, in case the earlier request did not get to them.
      if (this.#lostAt < 0) this.#lostAt = this.#at
      this.#hasChanged ||= mayChange(step)
    } else if (outcome.kind === 'error') return this.#end(outcome.error, outcome.statement)
    else {
      const user = impersonatedName(step[0] as ParsedStatement) || (this.#actor?.user ?? '')
      for (const result of outcome.results) {
        this.#results.push(result)
        this.#users.push(user)
      }
      this.#hasChanged ||= hasChanged(step, outcome.results)
    }
    const { statement } = step[0] as ParsedStatement
    if (statement.kind === 'use namespace') {
      const { text } = statement.name
      if (this.#request.dialect === 'postgres')
        changeSettings(session, [{ name: 'search_path', values: [text], isLocal: false }])
      else this.#namespace = this.#namespaceNamed(text) ?? text
    }
    if (this.#ownsSession) session.endTransaction(true)
    this.#at += step.length
    this.#steps.next()
  }

  #run(parsed: ExecutableStatement, onOutcome: OnOutcome): void {
    const { statement } = parsed
    const { session, describe } = this.#scope
    const { transaction } = session
    const isQuery =
      QUERIES.has(statement.kind) || (statement.kind === 'create table' && statement.contents !== undefined)
    if (transaction?.isStarted === false && describe === null && isQuery) {
      return transaction.start(
        this.#ownsSession ? 'serializable' : session.isolation,
        this.#options,
        (error) => (error === null ? this.#run(parsed, onOutcome) : onOutcome({ kind: 'error', error })),
      )
    }
    this.#attempt((actor, done) => {
      const effective = this.#authorize(parsed, actor, this.#namespace)
      // A transaction covers the rows of only one owner.
      const isAlone = this.#ownsSession && this.#current.length === 1
      if (transaction !== null && effective.note !== null && !isAlone)
        throw new SqlFailure('NOT_IN_TRANSACTION', ['EXECUTE AS USER'], statement.at)
      const { kind } = effective.parsed.statement
      const run = this.#scope.describe ?? this.#runners.statements.get(kind)
      if (run === undefined) {
        throw new SqlFailure('NOT_SUPPORTED', [kind.toUpperCase(), ''], statement.at)
      }
      const call = this.#call(effective, parsed)
      if (describe === null && catchesUp(call, done)) return
      run(call, (outcome) => {
        if (outcome.kind !== 'result') return done(outcome)
        const results = { kind: 'results', results: [outcome.result] } as const
        if (!READS.has(kind) || this.#scope.describe !== null) return done(results)
        // A commit that changes nothing leaves no audit note, so a read as another user needs its own.
        if (hasWritingWith(parsed) && (transaction === null || effective.note === null)) return done(results)
        if (!isUnchanged(actor, this.#options.principal)) return done({ kind: 'again' })
        if (effective.note === null) return done(results)
        // If the impersonated user was dropped meanwhile, the purge may have removed rows before the read.
        const onAudited = (code: ErrorCode | null): void => done(code === null ? results : refusedWith(code))
        this.#host.accounts.audit(effective.note, this.#options, onAudited, effective.subject)
      })
    }, onOutcome)
  }

  #runTransaction(step: readonly ExecutableStatement[], onOutcome: OnOutcome): void {
    const inner = step.slice(1, -1)
    const isKept = step.at(-1)?.statement.kind === 'commit'
    this.#attempt((actor, done) => {
      const begin = step[0]?.statement
      const { session } = this.#scope
      if (begin?.kind === 'begin' && !session.isInCommand) changeSettings(session, begin.modes ?? [])
      session.isInCommand = true
      const calls = inner.map((parsed, index) =>
        atStatement(index, () => this.#call(this.#authorize(parsed, actor, this.#namespace), parsed)),
      )
      this.#runners.transaction(calls, isKept, done)
    }, onOutcome)
  }

  /** Plans and runs, and retries while the schema changes. A planning error is final only after a read barrier. */
  #attempt(run: (actor: Actor, done: (outcome: TransactionOutcome) => void) => void, end: OnOutcome): void {
    let plans = 0
    let isConfirmed = this.#options.consistency === 'stale'
    const onOutcome = (outcome: TransactionOutcome): void => {
      if (outcome.kind === 'again') return plan()
      const error = outcome.kind === 'error' ? outcome.error : null
      const { session, control } = this.#scope
      const onJob = (failure: SqlFailure | null): void =>
        failure === null ? plan() : end({ ...outcome, ...failed(failure) })
      if (
        error !== null &&
        waitsForJob(this.#host, { options: this.#options, session, control }, error, onJob)
      )
        return
      // The account's privileges changed after the statement was authorized, and it had no effect.
      if (error?.kind !== 'cluster' || error.code !== 'ACCOUNT_CHANGED' || effectOfError(error) !== 'none')
        return end(outcome)
      this.#readBarrier(end, () =>
        this.#findImpersonated(this.#statements.slice(this.#at, this.#at + 1), end, plan),
      )
    }
    const plan = (): void => {
      if (this.#record !== null) this.#record.isChecked = false
      if (++plans > PLANS_MAX && (plans > SCHEMA_PLANS_MAX || !this.#current.some(isSchemaChange)))
        return end(failed(new SqlFailure('SCHEMA_CHANGES')))
      const actor = actorOf(this.#options.principal)
      this.#actor = actor
      if (actor === null) return end(refusedWith('UNAUTHENTICATED'))
      const beganMs = this.#host.clock.monotonicMs()
      try {
        run(actor, onOutcome)
        this.#workMs += this.#host.clock.monotonicMs() - beganMs
      } catch (error) {
        const failure = outcomeOfThrown(this.#host, error)
        if (isConfirmed || isTooExpensive(failure.error) || this.#needsOtherRoute(failure.error))
          return onOutcome(failure)
        isConfirmed = true
        this.#readBarrier(end, plan)
      }
    }
    plan()
  }

  #readBarrier(fail: OnOutcome, then: () => void): void {
    this.#host.group.readBarrier(this.#options, (error) => {
      if (error === null) then()
      else fail(refusedWith(error))
    })
  }

  #use(name: string, onOutcome: OnOutcome): void {
    this.#attempt((_actor, done) => {
      const namespace = this.#namespaceNamed(name)
      if (namespace === null) throw new SqlFailure('NAMESPACE_NOT_FOUND', [name])
      const message = `Namespace switched to '${namespace}'`
      done({ kind: 'results', results: [{ kind: 'done', message, count: 0 }] })
    }, onOutcome)
  }

  /** The name as it is stored, or in `postgres` as the database knows the schema. Null if there is none. */
  #namespaceNamed(name: string): string | null {
    const resolution = {
      definitions: this.#tables.definitions,
      environment: this.#environment(),
    }
    const isClassic = resolution.environment.dialect === 'classic'
    if (isClassic && aliasMode(resolution.definitions, name) !== undefined) return PUBLIC_SCHEMA
    const found = lookUpNamespace(resolution, name)?.name ?? null
    return found === null || isClassic ? found : schemaName(resolution.definitions, found)
  }

  /** Resolves impersonation and authorizes the statement. Throws SqlFailure if it is denied. */
  #authorize(given: ParsedStatement, caller: Actor, namespace: string, isEarly = false): EffectiveStatement {
    const { definitions } = this.#tables
    const effective = effectiveStatement(given, caller, this.#impersonated, this.#request.address ?? '')
    const { statement } = effective.parsed
    const resolution = { definitions, namespace, environment: this.#environment(namespace) }
    const { database } = resolution.environment
    if (!hasDatabase(definitions, database)) throw new SqlFailure('UNKNOWN_DATABASE', [database])
    if (effective.note !== null) checkOwned(statement, resolution)
    authorizeStatement(effective.actor, statement, resolution, isEarly)
    return effective
  }

  #call(
    { parsed, actor, note: acting }: EffectiveStatement,
    { values, resultType, fileTargets }: ExecutableStatement,
  ): StatementCall {
    const { session, control, describe } = this.#scope
    if (session.isReadOnly && describe === null && isChange(parsed))
      throw new SqlFailure('READ_ONLY', [commandOf(parsed)])
    const { definitions } = this.#tables
    const { address = '', isRootOpen = false, isSecure = false } = this.#request
    const environment = this.#environment()
    const about = { actor: actor.user, address, definitions, environment, namespace: this.#namespace }
    if (fileTargets !== undefined) checkFileTargets(fileTargets, about)
    const note = acting === null ? auditNoteOf(parsed.statement, about) : encodeNote(acting)
    return {
      parsed,
      parameters: values,
      definitions,
      tables: this.#tables,
      transaction: session.transaction,
      isRequest: this.#ownsSession,
      environment,
      namespace: this.#namespace,
      actor,
      session,
      control,
      resultType,
      options: note === null ? this.#options : { ...this.#options, note },
      isRootOpen,
      isSecure,
      record: session.transaction === null ? this.#record : null,
      worked: (ms) => {
        this.#workMs += ms
      },
      rows: this.#record?.rows ?? this.#request.rows,
    }
  }

  get #tables(): TablesView {
    return this.#scope.session.transaction?.tables ?? this.#host.group.state.tables
  }

  #environment(namespace = this.#namespace): SqlEnvironment {
    const { dialect = 'classic', database } = this.#request
    return this.#scope.session.environment(dialect, database, namespace, this.#host.group.state.engineLevel)
  }

  /** `inner` is the failed statement within a transaction. */
  #end(ended: StatementError | null, inner?: number): void {
    const role = this.#actor?.role ?? 'user'
    const lost = this.#lostAt < 0 ? null : clusterError('REPLY_NOT_KEPT')
    const error =
      ended?.kind === 'sql' ? { ...ended, failure: redactFailure(role, ended.failure) } : (ended ?? lost)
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
      workMs: this.#workMs,
    }
    const denial = denialNoteOf(error, this.#options, this.#request.address ?? '')
    if (denial === null) this.#answer(answer)
    else this.#host.accounts.audit(denial, this.#options, () => this.#answer(answer))
  }

  /** A request that is a session by itself may have taken advisory locks, which end with it. */
  #answer(answer: SqlRunResult): void {
    const { holder } = this.#scope.session
    if (holder === null || !this.#ownsSession) this.#done(answer)
    else holder.unlockAll(() => this.#done(answer))
  }

  /** `at` is where the failed step begins. */
  #failedIndex(error: StatementError | null, at: number, inner: number | undefined): number {
    // An error of the cluster, such as a lost leader, is not the fault of any statement in a batch.
    if (this.#request.batch !== undefined) return error?.kind === 'sql' ? (inner ?? at - 1) : -1
    if (inner !== undefined) return at + 1 + inner
    if (error?.kind !== 'sql') return at
    const position = error.failure.at
    return Math.max(
      at,
      this.#statements.findLastIndex(({ statement }) => statement.at <= position),
    )
  }

  #effect(error: StatementError | null): RequestEffect {
    if (error === null) return this.#hasChanged || this.#lostAt >= 0 ? 'applied' : 'none'
    const own = mayChange(this.#current) ? effectOfError(error) : 'none'
    return effectOfRequest(own, this.#hasChanged, this.#at + this.#current.length === this.#statements.length)
  }
}

/** Planning such a statement again would stall the node a second time. */
function isTooExpensive(error: StatementError): boolean {
  const codes = ['CPU_LIMIT', 'MEMORY_LIMIT', 'PLAN_TOO_COMPLEX', 'QUERIES_TOO_LARGE']
  return error.kind === 'sql' && codes.includes(error.failure.code)
}
