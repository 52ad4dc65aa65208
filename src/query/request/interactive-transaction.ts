/**
 * InteractiveTransaction: a transaction block that spans HTTP requests. It has the session of a PostgreSQL connection,
 * which ends with the block. One request runs at a time.
 */

import { actorOf } from '../../api/actor.ts'
import type { BackendActivity, BackendKey } from '../../api/backends.ts'
import type { ExecuteOptions, Session } from '../../api/execute.ts'
import {
  effectOfError,
  type InteractiveClient,
  type RequestEffect,
  type SqlRequest,
  type SqlRunResult,
  type StatementError,
  type StatementResult,
} from '../../api/sql.ts'
import { must } from '../../lib/assert.ts'
import { TRANSACTION_LEASE_MS } from '../../protocol/transaction-lease.ts'
import { DEFAULT_DATABASE } from '../../sql/environment.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { detachedText } from '../../sql/functions/characters.ts'
import type { CopyAction, SettingChange } from '../../sql/parser/session-syntax.ts'
import type { ExecutableStatement } from '../call.ts'
import { type ConnectionDeps, ConnectionState } from '../connection/connection-state.ts'
import { copyFromParameter } from '../connection/copy.ts'
import { transactionMessages } from '../results/transaction-results.ts'
import { runRoutine } from '../routines/routine-run.ts'
import { drive, rethrow, wait } from '../runtime/driver.ts'
import { message, outcomeOfThrown, resultsOf, settle } from '../runtime/outcome.ts'
import { RunControl } from '../runtime/run-control.ts'
import { inNamespace, requestSettings } from '../session/initial-settings.ts'
import type { SettingValues } from '../session/setting-map.ts'
import { StatementExecutor } from '../statements/executor.ts'
import { checkUndoable, commandOf, endsTransaction, isRefusedIn, specOf } from '../statements/table.ts'
import { SHOWN_LENGTH } from './request-backend.ts'

/** In `classic`, a transaction is serializable unless it asks for less. */
const SERIALIZABLE: SettingChange = { name: 'transaction_isolation', values: ['serializable'], isLocal: true }
const NOTHING = (): void => {}

/** The request that is running. */
interface RunningRequest {
  readonly options: ExecuteOptions
  readonly control: RunControl
  /** A ROLLBACK that has canceled it. */
  next: (() => void) | null
}

export class InteractiveTransaction {
  readonly #state: ConnectionState
  readonly #client: InteractiveClient
  readonly #session: Session
  /** What the text of every request means. */
  readonly language: Pick<SqlRequest, 'dialect' | 'database'>
  readonly #key: BackendKey
  readonly #releaseAccount: () => void
  readonly #onClosed: () => void
  readonly #beganMs: number
  /** It is read once, because clients recognize a transaction by its start time. */
  #wallOffsetMs: number | undefined
  /** F27: the stored settings that it has begun with. */
  readonly #defaults: SettingValues
  #running: RunningRequest | null = null
  /** It ends as soon as no request runs. */
  #isDoomed = false
  #text = ''
  /** When the last request began or ended, and the same for those that have statements. */
  #heardMs: number
  #activeMs: number

  constructor(
    deps: ConnectionDeps,
    request: SqlRequest,
    { principal }: ExecuteOptions,
    onClosed: () => void,
  ) {
    const { dialect, database, address = '', isRootOpen = false, isSecure = false, transaction } = request
    const { backends, clock, hosts } = deps.host
    this.#client = must(transaction, 'client of a transaction')
    this.language = { dialect, database }
    this.#onClosed = onClosed
    this.#beganMs = this.#heardMs = this.#activeMs = clock.monotonicMs()
    this.#session = this.#client.openSession()
    // The node keeps an account up to date only while something holds it.
    this.#releaseAccount = principal.account?.hold(NOTHING) ?? NOTHING
    this.#key = backends.add({
      principal,
      activity: () => this.#activity(),
      signal: (action) =>
        action === 'terminate'
          ? this.#terminate('due to administrator command')
          : this.#running?.control.cancel(new SqlFailure('CANCELED')),
    })
    this.#state = new ConnectionState(
      deps,
      {
        session: this.#session,
        principal,
        database: database ?? DEFAULT_DATABASE,
        settings: new Map(),
        address,
        isRootOpen,
        isSecure,
        processId: this.#key.processId,
        terminate: (reason) => this.#terminate(reason),
        onLockWait: NOTHING,
        onNotification: NOTHING,
      },
      dialect ?? 'classic',
    )
    this.#defaults = requestSettings(hosts.tables.definitions, principal, {
      ...request,
      namespace: 'default',
    })
  }

  /** For responses. */
  get summary(): SqlRunResult['transaction'] {
    const { status } = this.#state.block
    return status === 'idle' ? null : { id: this.#client.id, status }
  }

  /** For a request that could not be parsed. */
  fail(): void {
    if (this.#running === null) this.#state.block.fail()
  }

  /** A ROLLBACK cancels the running request, and calls `retry` after it. */
  run(
    request: SqlRequest,
    options: ExecuteOptions,
    statements: readonly ExecutableStatement[],
    done: (answer: SqlRunResult) => void,
    retry: () => void,
  ): void {
    // Even a request without statements shows that the client is still there.
    this.#heardMs = this.#state.host.clock.monotonicMs()
    if (statements.length === 0) return done(emptyAnswer(null, this.summary))
    if (this.#running !== null) {
      if (statements[0]?.statement.kind !== 'rollback' || this.#running.next !== null)
        return done(emptyAnswer({ kind: 'sql', failure: new SqlFailure('TRANSACTION_BUSY') }, this.summary))
      this.#running.next = retry
      return this.#running.control.cancel(new SqlFailure('CANCELED'))
    }
    this.#text = detachedText(request.text.slice(0, SHOWN_LENGTH))
    this.#activeMs = this.#heardMs
    this.#state.session.statementMs = this.#state.host.hosts.transactionTimeMs(options.principal)
    const running: RunningRequest = { options, control: new RunControl(), next: null }
    this.#running = running
    const send = (answer: SqlRunResult): void => {
      this.#running = null
      this.#heardMs = this.#activeMs = this.#state.host.clock.monotonicMs()
      done({ ...answer, transaction: this.summary })
      if (this.#isDoomed) this.#close(NOTHING)
      running.next?.()
    }
    drive(this.#state.host.scheduler, this.#run(request, running, statements), send, rethrow)
  }

  /** Called periodically. Ends the transaction if its client is gone or has been idle for too long (P18). */
  review(nowMs: number): void {
    const { session, host, options } = this.#state
    const running = this.#running
    if (this.#client.isGone() || host.holders.isLeaving || actorOf(options.principal) === null)
      return this.#terminate('because its connection, account or node is gone')
    // D30: it keeps the claims and roles of the token that began it.
    if (host.clock.wallMs() >= (options.principal.account?.token?.expiresAtMs ?? Number.POSITIVE_INFINITY))
      return this.#terminate('because its token has expired')
    if (running !== null) {
      if (running.options.session.closed) running.control.cancel(new SqlFailure('CANCELED'))
      return
    }
    const idleMs = session.idleTimeoutMs(true) || Number.POSITIVE_INFINITY
    if (nowMs - this.#heardMs >= TRANSACTION_LEASE_MS || nowMs - this.#activeMs >= idleMs)
      this.#close(NOTHING)
  }

  /** A commit that has been sent is not affected, and still gets its true answer (P20). */
  #terminate(reason: string): void {
    this.#isDoomed = true
    if (this.#running === null) this.#close(NOTHING)
    else this.#running.control.cancel(new SqlFailure('TRANSACTION_TERMINATED', [reason]))
  }

  *#run(
    request: SqlRequest,
    { options, control }: RunningRequest,
    statements: readonly ExecutableStatement[],
  ): Pauses<SqlRunResult> {
    const { block, host, scope: shared } = this.#state
    const scope = {
      ...shared,
      client: { ...request, ...this.language },
      // Its locks belong to the transaction's session, which outlasts that of the request.
      options: { ...shared.options, deadlineMs: options.deadlineMs },
    }
    if (this.language.dialect === 'postgres')
      this.#state.session.changeDefaults(inNamespace(this.#defaults, request.namespace))
    const results: StatementResult[] = []
    let error: StatementError | null = null
    let effect: RequestEffect = 'none'
    let workMs = 0
    try {
      for (const parsed of statements) {
        if (control.failure !== null) throw control.failure
        const own = this.#perform(parsed)
        if (own !== null) {
          results.push(own)
          continue
        }
        const executor = new StatementExecutor(scope, control, request.rows)
        const outcome = yield* settle(host, this.#execute(executor, parsed))
        const isCommit = parsed.statement.kind === 'commit'
        workMs += executor.workMs
        if (isCommit) block.end(outcome.kind === 'results')
        if (outcome.kind === 'results') effect = isCommit ? 'applied' : 'none'
        else if (isCommit && effect === 'none') effect = effectOfError(outcome.error)
        results.push(...resultsOf(outcome))
      }
    } catch (thrown) {
      error = outcomeOfThrown(host, thrown).error
      block.fail()
    }
    const user = actorOf(shared.options.principal)?.user ?? ''
    yield* wait((done) =>
      block.status === 'idle' || this.#isDoomed ? this.#close(done) : block.afterReleases(done),
    )
    return {
      results,
      users: results.map(() => user),
      error,
      effect,
      failed: results.length,
      statements: statements.length,
      isReplay: false,
      workMs: workMs + control.waits.lockMs,
    }
  }

  #execute(executor: StatementExecutor, parsed: ExecutableStatement): Pauses<readonly StatementResult[]> {
    const { statement } = parsed
    return statement.kind === 'copy from'
      ? this.#copy(executor, parsed, statement)
      : executor.execute([parsed])
  }

  *#copy(
    executor: StatementExecutor,
    parsed: ExecutableStatement,
    action: CopyAction,
  ): Pauses<readonly StatementResult[]> {
    const count = yield* runRoutine(this.#state.services, executor, (run) =>
      copyFromParameter(run, parsed, action),
    )
    return [{ kind: 'changed', verb: 'insert', count, returned: null }]
  }

  /** Performs a statement about the block itself. Returns null for one that an executor must run. Throws SqlFailure. */
  #perform(parsed: ExecutableStatement): StatementResult | null {
    const state = this.#state
    const { block, session, host } = state
    const { statement } = parsed
    state.checkUsable(parsed)
    if (statement.kind === 'begin') {
      if (block.status !== 'idle') throw new SqlFailure('BLOCK_FORBIDDEN', ['BEGIN'], statement.at)
      block.begin([
        ...(this.language.dialect === 'postgres' ? [] : [SERIALIZABLE]),
        ...(statement.modes ?? []),
      ])
      block.openTransaction()
      return transactionMessages(host, true)[0]
    }
    if (statement.kind === 'commit' && block.status === 'open') return null
    if (endsTransaction(statement)) {
      block.end(false)
      if (statement.kind === 'commit') throw new SqlFailure('FAILED_AT_COMMIT', [], statement.at)
      return message('Transaction rolled back')
    }
    if (isRefusedIn('interactive transaction', parsed))
      throw new SqlFailure('BLOCK_FORBIDDEN', [commandOf(parsed)], statement.at)
    if (statement.kind === 'savepoint') block.savepoint(statement.name)
    else if (statement.kind === 'release') block.release(statement.name)
    else if (statement.kind === 'rollback to') block.rollBackTo(statement.name)
    else {
      checkUndoable(parsed)
      if (specOf(statement).fixesModes) session.hasQueried = true
      return null
    }
    return message(commandOf(parsed))
  }

  /** Rolls back. `done` is called when all locks are free. */
  #close(done: () => void): void {
    const state = this.#state
    const { block, session, host } = state
    if (state.isClosed) return done()
    state.close()
    this.#onClosed()
    block.end(false)
    const release = (): void => {
      session.holder?.close()
      session.temporarySchema?.drop()
      host.backends.remove(this.#key)
      this.#client.closeSession(this.#session)
      this.#releaseAccount()
      done()
    }
    block.afterReleases(() => (session.holder === null ? release() : session.holder.unlockAll(release)))
  }

  #activity(): BackendActivity {
    const { host, block, session } = this.#state
    this.#wallOffsetMs ??= host.clock.wallMs() - host.clock.monotonicMs()
    const offsetMs = this.#wallOffsetMs
    const wallMs = (ms: number): number => ms + offsetMs
    const idle = block.status === 'failed' ? 'idle in transaction (aborted)' : 'idle in transaction'
    return {
      database: this.language.database ?? DEFAULT_DATABASE,
      application: session.setting('application_name') ?? '',
      peer: this.#client.peer,
      state: this.#running !== null ? 'active' : idle,
      query: this.#client.redact(this.#text),
      connectedMs: wallMs(this.#beganMs),
      transactionMs: wallMs(this.#beganMs),
      queryMs: wallMs(this.#activeMs),
      stateMs: wallMs(this.#activeMs),
      write: session.writeProgress && { ...session.writeProgress },
      index: session.indexProgress,
    }
  }
}

export function emptyAnswer(
  error: StatementError | null,
  transaction: SqlRunResult['transaction'],
): SqlRunResult {
  return {
    results: [],
    users: [],
    error,
    effect: 'none',
    failed: 0,
    statements: 0,
    isReplay: false,
    workMs: 0,
    transaction,
  }
}
