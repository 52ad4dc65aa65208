/** KvorumError, and the mapping from responses to it. It reports "not applied" only if that is certain. */

/**
 * The outcome of a failed call. `none`: it was not applied, and never will be. `unknown`: it may have been applied, or
 * may still be, at most once. `applied`: it was applied, but the response was lost or a shard has not confirmed it.
 * `partial`: some of its changes are committed, such as those of the SQL statements before the failed one, or what a
 * script wrote before its error.
 */
export type Outcome = 'none' | 'unknown' | 'applied' | 'partial'

export interface ErrorFacts {
  readonly outcome?: Outcome
  readonly retryable?: boolean
  readonly details?: Readonly<Record<string, unknown>>
  readonly cause?: unknown
}

/** The error that every call throws, except that invalid arguments throw a TypeError. */
export class KvorumError extends Error {
  override readonly name = 'KvorumError'
  /**
   * A server error code, or one of `UNREACHABLE`, `TIMEOUT`, `ABORTED`, `CLOSED`, `BAD_ANSWER`, `BAD_VALUE`,
   * `NO_TOKEN`.
   */
  readonly code: string
  /** Whether the call took effect. */
  readonly outcome: Outcome
  /** True if a retry may succeed and cannot take effect twice. */
  readonly retryable: boolean
  /** The node's full error response; for SQL this includes `sqlstate`, `line`, `column` and `hint`. */
  readonly details: Readonly<Record<string, unknown>>

  /** @internal */
  constructor(code: string, message: string, facts: ErrorFacts = {}) {
    super(message, 'cause' in facts ? { cause: facts.cause } : undefined)
    this.code = code
    this.outcome = facts.outcome ?? 'none'
    this.retryable = facts.retryable ?? false
    this.details = facts.details ?? {}
  }
}

export function hasCode(error: unknown, code: string): boolean {
  return error instanceof KvorumError && error.code === code
}

export function closedError(): KvorumError {
  return new KvorumError('CLOSED', 'The client is closed')
}

/** An error body: problem details from the native API, or the error envelope of SQL. */
interface ErrorBody {
  readonly code?: string
  readonly title?: string
  readonly detail?: string
  readonly effect?: Outcome
  readonly retryable?: boolean
  readonly error?: { readonly code: string; readonly message: string; readonly effect?: Outcome }
}

/** Converts a response with an error status. */
export async function refusalOf(response: Response): Promise<KvorumError> {
  return refusalIn(response.url, response.status, await response.text().catch(() => ''))
}

export function refusalIn(url: string, status: number, text: string): KvorumError {
  let body: ErrorBody | null = null
  try {
    body = JSON.parse(text)
  } catch {
    // Reported below.
  }
  const isTransient = status === 408 || status === 429 || (status >= 502 && status <= 504)
  if (typeof body?.code === 'string') {
    const message = body.detail ?? body.title ?? body.code
    const facts = { outcome: body.effect ?? 'unknown', retryable: isTransient || body.retryable === true }
    return new KvorumError(body.code, message, { ...facts, details: { ...body } })
  }
  // Only the node knows the outcome. A proxy may have forwarded the request.
  if (typeof body?.error?.code !== 'string') {
    const message = `${url} returned status ${status}, and the response is not from a Kvorum node`
    return new KvorumError('BAD_ANSWER', message, {
      outcome: 'unknown',
      retryable: isTransient,
      details: { status },
    })
  }
  const { code, message, effect = 'unknown' } = body.error
  return new KvorumError(code, message, { outcome: effect, retryable: isTransient, details: body.error })
}

/** Node.js and Bun report a failure to connect. Browsers do not, and Deno may have tried another connection first. */
const NOT_CONNECTED = /ECONNREFUSED|ENOTFOUND|EAI_AGAIN|ConnectionRefused|CERT|SELF_SIGNED/

/** Converts an exception thrown by fetch, or the reason why a connection ended. */
export function networkError(address: string, cause: unknown, isUnsent = false): KvorumError {
  const {
    message,
    code,
    cause: inner,
  } = cause as Error & { code?: string; cause?: Error & { code?: string } }
  const outcome = isUnsent || NOT_CONNECTED.test(`${inner?.code ?? code ?? message}`) ? 'none' : 'unknown'
  const reason = inner?.code ?? inner?.message ?? message
  const hint = /SELF_SIGNED|UNABLE_TO_/.test(reason) ? '. To trust its CA, set NODE_EXTRA_CA_CERTS' : ''
  return new KvorumError('UNREACHABLE', `Cannot reach ${address}: ${reason}${hint}`, {
    outcome,
    retryable: true,
    cause,
  })
}
