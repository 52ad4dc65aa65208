/**
 * The HTTP requests of import and export, and their retry policy. Every write has an idempotency key and is retried for
 * up to two minutes until its outcome is known, so it is applied once, whichever node dies.
 */
import { setTimeout as pause } from 'node:timers/promises'
import type { KvorumError } from '../../client/link/error.ts'
import { Failures } from '../../client/link/failover.ts'
import { describeSocketError } from '../../client/socket.ts'
import { limits } from '../../protocol/limits.ts'
import { type GroupIdentity, urlInShard } from '../../protocol/shards.ts'
import { CliError, exitCodes } from '../exit.ts'
import type { ExchangeOptions, TextResponse } from '../http-exchange.ts'
import { RETRYABLE_STATUSES, retryableFailure, ServerPool } from '../server-pool.ts'
import { statesNoEffect } from '../sql/response.ts'
import { type SqlServer, sqlServers } from '../sql/servers.ts'
import type { TargetOptions } from '../target.ts'
import type { TransferContext } from './task.ts'

/** A stalled node is left after this time. A query may use the server's whole timeout of a minute. */
const RESPONSE_TIMEOUT_MS = { once: 30_000, 'once, slowly': 70_000, read: 70_000 } as const
const PAUSE_MS = 100
const REPORT_AFTER_MS = 5_000
const GIVE_UP_MS = 120_000

/** `once`: a write, which the cluster deduplicates by its idempotency key. `read`: a request that is safe to repeat. */
export type RetryMode = keyof typeof RESPONSE_TIMEOUT_MS

/** A write may or may not have been applied. */
export class UnknownOutcome extends Error {
  override readonly name = 'UnknownOutcome'
}

export interface TransferResponse extends TextResponse {
  /** An earlier attempt was applied, and its reply was too large for the cluster to keep. */
  readonly isLost: boolean
}

const TOO_LARGE: TransferResponse = {
  status: 413,
  text: JSON.stringify({
    effect: 'none',
    error: { message: `the request is larger than the limit of ${limits.jsonBodyBytes} bytes` },
  }),
  isLost: false,
}

/** What reading and writing keys needs. */
export interface KeyspaceLink extends Pick<ClusterLink, 'get' | 'post'> {
  /** Present if the link addresses a shard's keys instead of database 0. */
  readonly shard?: GroupIdentity
}

export class ClusterLink {
  readonly #pool: ServerPool
  readonly #context: TransferContext
  /** Until some node has answered, a failure at every address means that the addresses are wrong. */
  #wasReached = false
  #isClosed = false

  static async open(target: TargetOptions, context: TransferContext): Promise<ClusterLink> {
    return new ClusterLink(new ServerPool(await sqlServers(target, {})), context)
  }

  private constructor(pool: ServerPool, context: TransferContext) {
    this.#pool = pool
    this.#context = context
  }

  get(path: string): Promise<TransferResponse> {
    return this.#send(path, undefined, 'read')
  }

  /** Throws UnknownOutcome, or CliError when nothing was applied. */
  async post(path: string, json: object, retryMode: RetryMode): Promise<TransferResponse> {
    const body = Buffer.from(JSON.stringify(json))
    // A node would close the connection, which would leave the outcome unknown.
    if (body.length > limits.jsonBodyBytes) return TOO_LARGE
    return this.#send(path, body, retryMode)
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
    this.#isClosed = true
    this.#pool.close()
  }

  #send(path: string, body: Buffer | undefined, retryMode: RetryMode): Promise<TransferResponse> {
    const { abort, listener } = this.#context
    const options = { body, timeout: RESPONSE_TIMEOUT_MS[retryMode], signal: abort }
    const failures = new Failures()
    const startMs = performance.now()
    let isReported = false
    return this.#pool.failover.send<TransferResponse>(failures, {
      kind: retryMode === 'read' ? 'read' : 'once',
      attempt: (server, headers) =>
        this.#attempt(server, path, { ...options, headers }).catch((error: Error) => {
          throw failures.outcome === 'none' ? error : new UnknownOutcome(error.message)
        }),
      beforeRetry: ({ message }) => {
        const waitedMs = performance.now() - startMs
        this.#checkGiveUp(message, failures, waitedMs)
        if (!isReported && waitedMs > REPORT_AFTER_MS) listener.note(`Waiting for the cluster: ${message}`)
        isReported = waitedMs > REPORT_AFTER_MS
        return pause(PAUSE_MS)
      },
    })
  }

  #checkGiveUp(reason: string, failures: Failures, waitedMs: number): void {
    const { aborted } = this.#context.abort
    const isLate = waitedMs > GIVE_UP_MS
    if (failures.outcome !== 'none' && (isLate || aborted)) throw new UnknownOutcome(reason)
    if (aborted || this.#isClosed) {
      throw new CliError(exitCodes.interrupted, `Interrupted while waiting for the cluster: ${reason}`)
    }
    if (isLate)
      throw new CliError(exitCodes.noQuorum, `The cluster accepted no request for two minutes: ${reason}`)
    if (!this.#wasReached && failures.count >= this.#pool.failover.all.length) {
      const remedy = 'use -u http://HOST:PORT with a node whose HTTP port is reachable from this machine'
      throw new CliError(exitCodes.unreachable, `Cannot connect to ${reason}`, remedy)
    }
  }

  async #attempt(
    server: SqlServer,
    path: string,
    options: ExchangeOptions,
  ): Promise<TransferResponse | KvorumError> {
    const exchange = this.#pool.start(server, path, options)
    const response = await exchange.text().catch((error: Error) => error)
    if (response instanceof Error)
      return retryableFailure(server, describeSocketError(response), exchange.isSent)
    const { status, text } = response
    const { code, reason } = status < 400 ? { code: '', reason: '' } : refusalIn(text)
    if (RETRYABLE_STATUSES.has(status) || (status === 500 && code.startsWith('INTERNAL'))) {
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
