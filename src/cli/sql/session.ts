/**
 * A SQL session of the command line: one request at a time, its timeouts, and the namespace that USE has chosen. A
 * statement has no idempotency key, so it fails over only if it was never sent. Cancelling also ends it on the node.
 */
import type { KvorumError } from '../../client/link/error.ts'
import { Failures } from '../../client/link/failover.ts'
import { readJson } from '../../lib/exact-json.ts'
import { DEFAULT_DATABASE, type Dialect } from '../../sql/environment.ts'
import { CliError, exitCodes } from '../exit.ts'
import type { HttpExchange, TextResponse } from '../http-exchange.ts'
import { retryableFailure, ServerPool } from '../server-pool.ts'
import { outcomeOf, type SqlApiResponse } from './response.ts'
import type { SqlServer } from './servers.ts'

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

  /** Throws CliError when there is no answer. */
  async ask(sql: string): Promise<SessionResponse> {
    const { dialect, database } = this
    // Older nodes refuse these fields.
    const choice = dialect === 'postgres' ? { dialect, database } : {}
    const body = JSON.stringify({ sql, namespace_id: this.namespace, ...choice })
    const response = await this.#send('/v1/api/sql', body)
    const answer = this.#answerIn(response, sql)
    for (const { message = '' } of answer.results) {
      this.namespace = SWITCHED.exec(message)?.[1] ?? this.namespace
    }
    return { ...response, answer }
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

  #answerIn({ text, status }: TextResponse, sql: string): SqlApiResponse {
    try {
      const answer = readJson(text) as unknown as SqlApiResponse
      if (Array.isArray(answer.results)) return answer
    } catch {
      // It is reported below, like JSON of another form.
    }
    const problem = `${this.host} returned status ${status} without a SQL response. Is it Kvorum's HTTP port?`
    // A proxy may have passed the request on.
    if (outcomeOf(null, sql) === 'none') throw new CliError(exitCodes.failed, problem)
    throw new CliError(exitCodes.unknownOutcome, `${problem} The request may or may not have been applied`)
  }

  /** Tries each node once, until one accepts the connection. */
  #send(path: string, body?: string): Promise<TextResponse> {
    const failures = new Failures()
    let first: KvorumError | undefined
    return this.#pool.failover.send<TextResponse>(failures, {
      kind: 'risky',
      attempt: (server) => this.#attempt(server, path, body),
      beforeRetry: (failure) => {
        first ??= failure
        if (failures.count < this.#pool.failover.all.length) return
        throw new CliError(exitCodes.unreachable, `Cannot connect to ${first.message}`)
      },
    })
  }

  async #attempt(server: SqlServer, path: string, body?: string): Promise<TextResponse | KvorumError> {
    const { answerMs, silenceMs } = this.timeouts
    const startMs = performance.now()
    const exchange = this.#start(server, path, body)
    const expire = (ms: number): void => exchange.abort(this.#timeoutError(ms, exchange.isSent))
    if (answerMs > 0) exchange.after(answerMs, () => expire(answerMs))
    if (silenceMs > 0) exchange.afterIdle(silenceMs, () => expire(silenceMs))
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

  #start(server: SqlServer, path: string, body?: string): HttpExchange {
    const authorization = this.authorization || server.authorization
    const exchange = this.#pool.start({ ...server, authorization }, path, { body })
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
