/**
 * A SQL session of the command line: one request at a time, its timeouts, and the namespace that USE has chosen. A
 * statement fails over only if it was never sent. Cancelling also ends it on the node.
 */
import { randomUUID } from 'node:crypto'
import type { KvorumError } from '../../client/link/error.ts'
import { Failures } from '../../client/link/failover.ts'
import { needsKey } from '../../client/sql/query.ts'
import { readJson } from '../../lib/exact-json.ts'
import { CliError, exitCodes } from '../../remote/cli-error.ts'
import type { HttpExchange, TextResponse } from '../../remote/http-exchange.ts'
import { RETRYABLE_STATUSES, retryableFailure, ServerPool } from '../../remote/server-pool.ts'
import { outcomeOf, type SqlApiResponse } from '../../remote/sql/response.ts'
import type { SqlServer } from '../../remote/sql/servers.ts'
import { endsTransaction } from '../../remote/sql/statements.ts'
import { DEFAULT_DATABASE, type Dialect } from '../../sql/environment.ts'
import { ShellTransaction } from './transaction.ts'

const SQL_PATH = '/v1/api/sql'
/** How long the requests may take that the session sends by itself. */
const CONTROL_MS = 5_000
const SWITCHED = /^Namespace switched to '(.+)'$/s

export interface SessionResponse extends TextResponse {
  readonly answer: SqlApiResponse
}

/** The timeouts of a request, in ms. 0 disables one; the server's own timeout still applies. */
export interface SqlTimeouts {
  /** For the whole response, connecting included. */
  readonly answerMs: number
  readonly connectMs: number
  /** Between two bytes from the server. */
  readonly silenceMs: number
}

export class SqlSession {
  readonly #pool: ServerPool
  readonly timeouts: SqlTimeouts
  readonly #trace: (text: string) => void
  #running: HttpExchange | null = null
  namespace = 'default'
  dialect: Dialect = 'classic'
  /** It applies in `postgres`. */
  database = DEFAULT_DATABASE
  /** Credentials entered during the session. If empty, those of the server's address apply. */
  authorization = ''
  /** The transaction that the next statement belongs to. */
  transaction: ShellTransaction | null = null
  /** KalamDB's JSON has null for NaN and the infinities. */
  printsKalamJson = (): boolean => false

  /** `trace` receives the server and the result of each attempt. */
  constructor(servers: readonly SqlServer[], timeouts: SqlTimeouts, trace: (text: string) => void) {
    this.#pool = new ServerPool(servers)
    this.timeouts = timeouts
    this.#trace = trace
  }

  /** 'host:port' of the current node. */
  get host(): string {
    return this.#pool.failover.current.url.host
  }

  /** The current namespace, by the name that it has in the dialect. */
  get schema(): string {
    return this.dialect === 'postgres' && this.namespace === 'default' ? 'public' : this.namespace
  }

  /** With `isOpening`, it is a BEGIN that later requests continue. Throws CliError when there is no answer. */
  async ask(sql: string, isOpening = false): Promise<SessionResponse> {
    const { transaction } = this
    const response = await (transaction === null
      ? this.#askAlone(sql, isOpening)
      : this.#askIn(transaction, sql))
    for (const { message = '' } of response.answer.results) {
      this.namespace = SWITCHED.exec(message)?.[1] ?? this.namespace
    }
    return response
  }

  /** Returns false if no transaction is open. */
  async rollBack(): Promise<boolean> {
    const { transaction } = this
    this.transaction = null
    await transaction?.abandon()
    return transaction !== null
  }

  async #askAlone(sql: string, isOpening: boolean, key?: string): Promise<SessionResponse> {
    const response = await this.#send(SQL_PATH, this.#bodyOf(sql, isOpening ? 'new' : undefined), 0, key)
    const answer = this.#answerIn(response, sql, key !== undefined)
    if (key === undefined && needsKey(answer.error)) return this.#askAlone(sql, isOpening, randomUUID())
    const server = this.#pool.failover.current
    if (answer.transaction) {
      this.transaction = new ShellTransaction(answer.transaction.id, server, this.#language, (text, id) => {
        const authorization = this.authorization || server.authorization
        const options = { body: this.#bodyOf(text, id), timeout: CONTROL_MS }
        return this.#pool.start({ ...server, authorization }, SQL_PATH, options).text()
      })
    }
    return { ...response, answer }
  }

  async #askIn(transaction: ShellTransaction, sql: string): Promise<SessionResponse> {
    const isEnd = endsTransaction(sql)
    if (transaction.status === 'lost') {
      if (isEnd) this.transaction = null
      throw new CliError(
        exitCodes.failed,
        `The transaction was rolled back${isEnd ? '' : '. Enter ROLLBACK to continue'}`,
      )
    }
    if (!isEnd && transaction.language !== this.#language)
      throw new CliError(exitCodes.failed, 'A transaction cannot change its dialect or database')
    try {
      const response = await this.#attempt(transaction.server, SQL_PATH, this.#bodyOf(sql, transaction.id))
      if (response instanceof Error)
        throw new CliError(exitCodes.unreachable, `Cannot connect to ${response.message}`)
      const answer = this.#answerIn(response, sql)
      if (answer.transaction) transaction.status = answer.transaction.status
      else if (answer.transaction === null) transaction.forget()
      return { ...response, answer }
    } catch (error) {
      // The statement may or may not have run, so the transaction must never commit.
      await transaction.abandon()
      if (isEnd || !(error instanceof CliError)) throw error
      const isInterrupted = error.exitCode === exitCodes.interrupted
      const reason = isInterrupted ? 'Canceled' : `${transaction.server.url.host} did not respond`
      throw new CliError(
        isInterrupted ? error.exitCode : exitCodes.unreachable,
        `${reason}; the transaction was rolled back`,
      )
    } finally {
      if (isEnd && this.transaction?.status === 'lost') this.transaction = null
    }
  }

  get #language(): string {
    return `${this.dialect} ${this.database}`
  }

  #bodyOf(sql: string, transaction: string | undefined): string {
    const { dialect, database } = this
    const choice = dialect === 'postgres' ? { dialect, database } : {}
    return JSON.stringify({ sql, namespace_id: this.namespace, ...choice, transaction })
  }

  /** Passes on each line of an endless response. If the stream ends, it resolves and the next node becomes current. */
  async follow(path: string, onLine: (line: string) => void): Promise<void> {
    const server = this.#pool.failover.current
    const exchange = this.#start(server, path)
    try {
      if ((await exchange.response).statusCode !== 200) throw refusalOf(await exchange.text())
      await exchange.lines(onLine)
    } catch (error) {
      if (error instanceof CliError) throw error
      this.#trace(`${this.host}: ${(error as Error).message}`)
    } finally {
      exchange.abort()
      this.#running = null
    }
    this.#pool.failover.leave(server)
  }

  /** Posts a request that is safe to repeat and may wait for `waitMs`. Throws KvorumError if it is worth repeating. */
  async poll(path: string, body: string, waitMs: number): Promise<TextResponse> {
    const { failover } = this.#pool
    try {
      const response = await this.#send(path, body, waitMs)
      if (RETRYABLE_STATUSES.has(response.status)) failover.leave(failover.current)
      return response
    } catch (error) {
      if (!(error instanceof CliError) || error.exitCode !== exitCodes.unknownOutcome) throw error
      const server = failover.current
      failover.leave(server)
      throw retryableFailure(server, error.message, true)
    }
  }

  /** The readiness report of the current node. */
  async health(): Promise<{ readonly isReady: boolean; readonly text: string }> {
    const { status, text } = await this.#send('/readyz?verbose')
    return { isReady: status === 200, text: text.trimEnd() }
  }

  /** Ends the request in flight. Returns false if there is none. */
  cancel(): boolean {
    if (this.#running === null) return false
    this.#running.abort(
      new CliError(exitCodes.interrupted, 'Canceled; a write may already have been applied'),
    )
    return true
  }

  close(): void {
    this.#pool.close()
  }

  #answerIn({ text, status }: TextResponse, sql: string, isWrite = false): SqlApiResponse {
    try {
      const answer = readJson(text) as unknown as SqlApiResponse
      if (Array.isArray(answer.results)) return answer
    } catch {
      // It is reported below, like JSON of another form.
    }
    const problem = `${this.host} returned status ${status} without a SQL response. Is it Kvorum's HTTP port?`
    // A proxy may have passed the request on.
    if (!isWrite && outcomeOf(null, sql) === 'none') throw new CliError(exitCodes.failed, problem)
    throw new CliError(exitCodes.unknownOutcome, `${problem} The request may or may not have been applied`)
  }

  /** Tries each node once, until one accepts the connection. */
  #send(path: string, body?: string, waitMs = 0, key?: string): Promise<TextResponse> {
    const failures = new Failures()
    let first: KvorumError | undefined
    return this.#pool.failover.send<TextResponse>(failures, {
      kind: 'risky',
      attempt: (server) => this.#attempt(server, path, body, waitMs, key),
      beforeRetry: (failure) => {
        first ??= failure
        if (failures.count < this.#pool.failover.all.length) return
        throw new CliError(exitCodes.unreachable, `Cannot connect to ${first.message}`)
      },
    })
  }

  async #attempt(
    server: SqlServer,
    path: string,
    body?: string,
    waitMs = 0,
    key?: string,
  ): Promise<TextResponse | KvorumError> {
    const { answerMs, silenceMs } = this.timeouts
    const startMs = performance.now()
    const exchange = this.#start(server, path, body, key)
    const expire = (ms: number): void => exchange.abort(this.#timeoutError(ms, exchange.isSent))
    if (answerMs > 0) exchange.after(answerMs + waitMs, () => expire(answerMs))
    if (silenceMs > 0) exchange.afterIdle(silenceMs + waitMs, () => expire(silenceMs))
    const result = await exchange.text().catch((error: NodeJS.ErrnoException) => error)
    this.#running = null
    const summary = result instanceof Error ? result.message : `status ${result.status}`
    this.#trace(`${this.host}: ${summary} after ${Math.round(performance.now() - startMs)} ms`)
    if (!(result instanceof Error)) return result
    if (result instanceof CliError) throw result
    const reason = result.message || (result.code ?? '')
    if (exchange.isSent)
      throw new CliError(exitCodes.unknownOutcome, `${this.host} did not respond (${reason})`)
    return retryableFailure(server, reason, false)
  }

  #start(server: SqlServer, path: string, body?: string, key?: string): HttpExchange {
    const headers = {
      ...(key !== undefined && { 'idempotency-key': key }),
      ...(this.printsKalamJson() && { 'x-kvorum-non-finite': 'null' }),
    }
    const authorization = this.authorization || server.authorization
    const exchange = this.#pool.start({ ...server, authorization }, path, { body, headers })
    this.#running = exchange
    const { connectMs } = this.timeouts
    if (connectMs > 0) {
      exchange.after(connectMs, () => {
        // This is not a CliError, so the next node is tried.
        if (!exchange.isSent) exchange.abort(new Error(`no connection within ${connectMs} ms`))
      })
    }
    return exchange
  }

  #timeoutError(ms: number, isSent: boolean): CliError {
    return isSent
      ? new CliError(
          exitCodes.unknownOutcome,
          `No response within ${ms} ms: the request may or may not have been applied`,
        )
      : new CliError(exitCodes.unreachable, `Cannot connect to ${this.host} within ${ms} ms`)
  }
}

/** The error for a stream that the server refused to start. */
function refusalOf({ status, text }: TextResponse): CliError {
  const { title = '', detail = title } = JSON.parse(text) as Record<string, string>
  return new CliError(status === 401 || status === 403 ? exitCodes.forbidden : exitCodes.failed, detail)
}
