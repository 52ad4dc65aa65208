/**
 * The HTTP client of `restore --missing`, for SQL and for values with a media type, which the Redis port cannot write.
 */
import type { KvorumError } from '../../client/link/error.ts'
import { Failures } from '../../client/link/failover.ts'
import { CliError, exitCodes } from '../exit.ts'
import type { HttpExchange } from '../http-exchange.ts'
import { RETRYABLE_STATUSES, retryableFailure, ServerPool } from '../server-pool.ts'
import { statesNoEffect } from '../sql/response.ts'
import { type SqlServer, sqlServers } from '../sql/servers.ts'
import type { TargetOptions } from '../target.ts'
import { type Answered, type BeforeRetry, RestoreRetryPolicy } from './retry-policy.ts'

const RESPONSE_TIMEOUT_MS = 70_000
const REASON_LENGTH = 300

export interface JsonResponse {
  readonly status: number
  /** JSON. */
  readonly body: unknown
}

/** F7: the rows of a backup have fired their triggers before. Nodes that have no triggers yet ignore the header. */
const SKIP_TRIGGERS = { 'x-kvorum-skip-insert-triggers': 'true' }

export class HttpLink {
  readonly #target: TargetOptions
  readonly #retryPolicy: RestoreRetryPolicy
  #pool: ServerPool | null = null
  #servers: Promise<readonly SqlServer[]> | null = null

  constructor(target: TargetOptions, retryPolicy = new RestoreRetryPolicy()) {
    this.#target = target
    this.#retryPolicy = retryPolicy
  }

  /** Any request may be repeated, so a write that would have an effect twice needs an idempotency key. */
  async post(path: string, content: object | FormData, idempotencyKey = ''): Promise<Answered<JsonResponse>> {
    const { body, type } = await encoded(content)
    const options = { body, timeout: RESPONSE_TIMEOUT_MS }
    const beforeRetry = this.#retryPolicy.begin()
    const pool = this.#pool ?? (await this.#discover(beforeRetry))
    const failures = new Failures()
    const value = await pool.failover.send<JsonResponse>(failures, {
      kind: idempotencyKey === '' ? 'harmless' : 'once',
      idempotencyKey,
      attempt: (server, headers) =>
        answerOf(
          server,
          pool.start(server, path, {
            ...options,
            headers: { ...headers, ...SKIP_TRIGGERS, 'content-type': type },
          }),
        ),
      beforeRetry,
    })
    this.#retryPolicy.answered()
    return { value, isRepeated: failures.outcome !== 'none' }
  }

  close(): void {
    this.#pool?.close()
  }

  /** The addresses are looked up on first use, because a restore of plain keys needs no HTTP port. */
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
}

async function encoded(
  content: object | FormData,
): Promise<{ readonly body: Buffer; readonly type: string }> {
  if (!(content instanceof FormData))
    return { body: Buffer.from(JSON.stringify(content)), type: 'application/json' }
  const form = new Response(content)
  return { type: form.headers.get('content-type') ?? '', body: Buffer.from(await form.arrayBuffer()) }
}

async function answerOf(server: SqlServer, exchange: HttpExchange): Promise<JsonResponse | KvorumError> {
  const response = await exchange.text().catch((error: Error) => error)
  if (response instanceof Error) return retryableFailure(server, response.message, true)
  const { status, text } = response
  const { host } = server.url
  if (RETRYABLE_STATUSES.has(status)) return retryableFailure(server, reasonIn(text), !statesNoEffect(text))
  if (status === 401 || status === 403)
    throw new CliError(exitCodes.forbidden, `${host} requires a valid password`)
  try {
    return { status, body: JSON.parse(text) }
  } catch {
    throw new CliError(
      exitCodes.failed,
      `${host} responded with status ${status} and a body that is not JSON`,
    )
  }
}

/** The message in an error response of SQL, of the native API or of a proxy. */
function reasonIn(text: string): string {
  try {
    const { error, detail } = JSON.parse(text) as { error?: { message?: string }; detail?: string }
    return String(error?.message ?? detail ?? text).slice(0, REASON_LENGTH)
  } catch {
    return text.slice(0, REASON_LENGTH)
  }
}
