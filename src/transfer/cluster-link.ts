/**
 * ClusterLink: the HTTP requests of import, export and `restore --missing`. A request is retried until its outcome is
 * known. A write that must not be repeated has an idempotency key, so it is applied once, whichever node dies.
 */

import type { KvorumError } from '../client/link/error.ts'
import { Failures } from '../client/link/failover.ts'
import { describeSocketError } from '../client/socket.ts'
import { errors } from '../protocol/errors.ts'
import { limits } from '../protocol/limits.ts'
import { type GroupIdentity, urlInShard } from '../protocol/shards.ts'
import { CliError, exitCodes } from '../remote/cli-error.ts'
import type { ExchangeOptions, HttpExchange, TextResponse } from '../remote/http-exchange.ts'
import { RETRYABLE_STATUSES, retryableFailure, ServerPool } from '../remote/server-pool.ts'
import { statesNoEffect } from '../remote/sql/response.ts'
import { type SqlServer, sqlServers } from '../remote/sql/servers.ts'
import type { TargetOptions } from '../remote/target.ts'
import { type BeforeRetry, type RetryOptions, RetryPolicy, UnknownOutcome } from './retry-policy.ts'

/** A stalled node is left after this time. A query may use the server's whole timeout of a minute. */
const RESPONSE_TIMEOUT_MS = { once: 30_000, 'once, slowly': 70_000, harmless: 70_000, read: 70_000 } as const

/**
 * `once`: a write, which the cluster deduplicates by its idempotency key. `harmless`: a write that is safe to repeat.
 * `read`: a request without effect.
 */
export type RetryMode = keyof typeof RESPONSE_TIMEOUT_MS

export interface TransferResponse extends TextResponse {
  /** An earlier attempt was applied, and its reply was too large for the cluster to keep. */
  readonly isLost: boolean
  /** An earlier attempt may have taken effect, and may have written what exists now. */
  readonly isRepeated: boolean
}

const TOO_LARGE: TransferResponse = {
  status: 413,
  text: JSON.stringify({
    effect: 'none',
    error: { message: `the request is larger than the limit of ${limits.jsonBodyBytes} bytes` },
  }),
  isLost: false,
  isRepeated: false,
}

/**
 * F27: like pg_dump and its scripts, the tools must not depend on stored settings that change what their statements
 * mean or how long they may run. A role that is read-only stays so.
 */
const BUILT_IN_SETTINGS = {
  'x-kvorum-ignore-settings': [
    'search_path,timezone,intervalstyle,default_text_search_config,postgres_version,row_security',
    'statement_timeout,lock_timeout,idle_in_transaction_session_timeout,default_transaction_isolation',
    'read_consistency,wide_statements,session_replication_role',
  ].join(),
}

/** What reading and writing keys needs. */
export interface KeyspaceLink extends Pick<ClusterLink, 'get' | 'post'> {
  /** Present if the link addresses a shard's keys instead of database 0. */
  readonly shard?: GroupIdentity
}

export class ClusterLink {
  readonly #target: TargetOptions
  readonly #retries: RetryPolicy
  #headers: Readonly<Record<string, string>>
  #servers: Promise<readonly SqlServer[]> | null = null
  #pool: ServerPool | null = null
  /** Until some node has answered, a failure at every address means that the addresses are wrong. */
  #wasReached = false

  /** Looks the addresses up at once, and fails if it cannot. */
  static async open(target: TargetOptions, options: RetryOptions): Promise<ClusterLink> {
    const link = new ClusterLink(target, new RetryPolicy(options))
    await link.#discover((error) => Promise.reject(error))
    return link
  }

  /** The first request looks the addresses up. Every request has the `headers`. */
  constructor(target: TargetOptions, retries: RetryPolicy, headers: Readonly<Record<string, string>> = {}) {
    this.#target = target
    this.#retries = retries
    this.#headers = { ...BUILT_IN_SETTINGS, ...headers }
  }

  /** A file that a person has written means its times as that person's sessions do. */
  honorTimeZone(): void {
    const ignored = BUILT_IN_SETTINGS['x-kvorum-ignore-settings'].replace('timezone,', '')
    this.#headers = { ...this.#headers, 'x-kvorum-ignore-settings': ignored }
  }

  get(path: string): Promise<TransferResponse> {
    return this.#send(path, {}, 'read')
  }

  /** Throws UnknownOutcome, or CliError when nothing was applied. The default key is random. */
  async post(
    path: string,
    content: object | FormData,
    retryMode: RetryMode,
    idempotencyKey?: string,
  ): Promise<TransferResponse> {
    if (content instanceof FormData) {
      const form = new Response(content)
      const headers = { 'content-type': form.headers.get('content-type') ?? '' }
      return this.#send(
        path,
        { body: Buffer.from(await form.arrayBuffer()), headers },
        retryMode,
        idempotencyKey,
      )
    }
    const body = Buffer.from(JSON.stringify(content))
    // A node would close the connection, which would leave the outcome unknown.
    if (body.length > limits.jsonBodyBytes) return TOO_LARGE
    return this.#send(path, { body }, retryMode, idempotencyKey)
  }

  /** One link for each shard of Redis Cluster. Throws CliError if it is not served. */
  async shards(): Promise<KeyspaceLink[]> {
    let count = 0
    for (;;) {
      const { status, text } = await this.post(urlInShard('/v1/command?db=0', count + 1), ['TIME'], 'read')
      if (status === 200) count++
      else if (count > 0 && /has only \d+ shards/.test(text)) break
      else throw new CliError(exitCodes.failed, `Cannot use --redis-cluster: ${refusalIn(text).reason}`)
    }
    return Array.from({ length: count }, (_, at) => ({
      shard: { group: at + 1, count },
      get: (path) => this.get(urlInShard(path, at + 1)),
      post: (path, json, retryMode) => this.post(urlInShard(path, at + 1), json, retryMode),
    }))
  }

  close(): void {
    this.#retries.close()
    this.#pool?.close()
  }

  async #discover(beforeRetry: BeforeRetry): Promise<ServerPool> {
    for (;;) {
      this.#servers ??= sqlServers(this.#target, {})
      try {
        const servers = await this.#servers
        this.#pool ??= new ServerPool(servers)
        return this.#pool
      } catch (error) {
        this.#servers = null
        await beforeRetry(error as Error)
      }
    }
  }

  async #send(
    path: string,
    content: Pick<ExchangeOptions, 'body' | 'headers'>,
    retryMode: RetryMode,
    idempotencyKey?: string,
  ): Promise<TransferResponse> {
    const retries = this.#retries
    const beforeRetry = retries.begin()
    const pool = this.#pool ?? (await this.#discover(beforeRetry))
    const options = { ...content, timeout: RESPONSE_TIMEOUT_MS[retryMode], signal: retries.abort }
    const failures = new Failures()
    const mayHaveTaken = (): boolean => failures.outcome !== 'none'
    const response = await pool.failover.send<Omit<TransferResponse, 'isRepeated'>>(failures, {
      kind: retryMode === 'once, slowly' ? 'once' : retryMode,
      ...(idempotencyKey !== undefined && { idempotencyKey }),
      attempt: (server, own) => {
        const headers = { ...own, ...this.#headers, ...content.headers }
        return this.#responseOf(server, path, pool.start(server, path, { ...options, headers })).catch(
          (error: Error) => {
            throw mayHaveTaken() && !retries.isResumable ? new UnknownOutcome(error.message) : error
          },
        )
      },
      beforeRetry: (failure) => {
        const isUnreachable = !this.#wasReached && failures.count >= pool.failover.all.length
        return beforeRetry(failure, { mayHaveTaken: mayHaveTaken(), isUnreachable })
      },
    })
    retries.answered()
    return { ...response, isRepeated: mayHaveTaken() }
  }

  async #responseOf(
    server: SqlServer,
    path: string,
    exchange: HttpExchange,
  ): Promise<Omit<TransferResponse, 'isRepeated'> | KvorumError> {
    const response = await exchange.text().catch((error: Error) => error)
    if (response instanceof Error)
      return retryableFailure(server, describeSocketError(response), exchange.isSent)
    const { status, text } = response
    const { code, reason } = status < 400 ? { code: '', reason: '' } : refusalIn(text)
    // After an internal error, only a retry can show whether the write was applied.
    const isUnknown = status === 500 && code.startsWith('INTERNAL') && !this.#retries.isResumable
    if (code === 'CACHE_FULL')
      throw new CliError(errors.CACHE_FULL.exit, reason, 'raise maxmemory with CONFIG SET')
    if (RETRYABLE_STATUSES.has(status) || isUnknown) {
      this.#wasReached = true
      return retryableFailure(server, reason, !statesNoEffect(text))
    }
    if (status === 401) throw new CliError(exitCodes.forbidden, reason)
    if (status === 403) throw new CliError(exitCodes.forbidden, reason, remedyOf(path))
    if (!text.startsWith('{')) {
      throw new CliError(exitCodes.failed, `${server.url.host} is not a Kvorum HTTP port`)
    }
    this.#wasReached = true
    return { status, text, isLost: code === 'REPLY_NOT_KEPT' }
  }
}

function remedyOf(path: string): string {
  if (path.startsWith('/v1/kv'))
    return "use --match 'PREFIX*' if the user may only read keys with that prefix"
  return path.startsWith('/v1/api/sql')
    ? ''
    : 'connect as a user with +@read +@write +@scripting +time and access to these keys'
}

const REASON_LENGTH = 1_000

interface ErrorBody {
  readonly code?: string
  readonly message?: string
  readonly detail?: string
  readonly title?: string
}

/** The code and message in an error response of the native API, of SQL or of a proxy. */
export function refusalIn(text: string): { readonly code: string; readonly reason: string } {
  try {
    const body = JSON.parse(text) as ErrorBody & { readonly error?: ErrorBody }
    const { code = '', message, detail, title } = body.error ?? body
    return { code: String(code), reason: String(message || detail || title).slice(0, REASON_LENGTH) }
  } catch {
    return { code: '', reason: text.slice(0, REASON_LENGTH) }
  }
}
