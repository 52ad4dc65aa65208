/**
 * HTTP error responses: application/problem+json (RFC 9457), generated from the error table (R16). No other code writes
 * error responses in this format.
 */
import { type ErrorCode, errorMeaning, errors } from '../../protocol/errors.ts'
import type { RequestRejection } from '../security/auth-failures.ts'
import type { LogFunction } from '../settings/config.ts'
import type { CallReply } from './exchange.ts'

export const PROBLEM_TYPE = 'application/problem+json'

/** The console sends this header with each request. Other origins cannot, because cors.ts does not allow it. */
export const CONSOLE_HEADER = 'x-kvorum-console'

/** The Retry-After of retryable errors. An election takes about a second. */
const RETRY_AFTER_SECONDS = 1

/** How much of the client's input an error echoes. */
const ECHO_CHARACTERS = 100

/** The body of an error response. `type` links to this node's documentation of the code. */
export interface Problem {
  readonly type: string
  readonly title: string
  readonly status: number
  readonly code: ErrorCode
  /** Specifics of this occurrence, beyond the title. */
  readonly detail?: string
  /**
   * `none`: certainly not applied. `unknown`: it may or may not have been applied. `applied`: it was. `partial`:
   * a script failed after it had written, and those writes stay.
   */
  readonly effect: 'none' | 'unknown' | 'applied' | 'partial'
  /** A retry may help and cannot apply the request twice. */
  readonly retryable: boolean
  readonly [extension: string]: unknown
}

/** Thrown while handling a request. The route responds with this problem. */
export class ProblemError extends Error {
  override readonly name = 'ProblemError'
  readonly code: ErrorCode
  readonly extra: Record<string, unknown>

  constructor(code: ErrorCode, detail: string, extra: Record<string, unknown> = {}) {
    super(detail)
    this.code = code
    this.extra = extra
  }
}

/** A 400 error that names the given value and the expected one. */
export function badRequest(what: string, given: string, expected: string): ProblemError {
  return new ProblemError('BAD_REQUEST', `${what} is ${quoted(given)}; expected ${expected}`)
}

/** Quotes and truncates client input for an error message. */
export function quoted(given: string): string {
  return JSON.stringify(given.length > ECHO_CHARACTERS ? `${given.slice(0, ECHO_CHARACTERS)}…` : given)
}

export function problemOf(code: ErrorCode, detail = '', extra: Record<string, unknown> = {}): Problem {
  const { http, effect, retryable } = errors[code]
  const problem = { type: `/docs#${code}`, title: errorMeaning(code), status: http, code, effect, retryable }
  return detail === '' ? { ...problem, ...extra } : { ...problem, detail, ...extra }
}

/** Answers with the status, headers and body of `code`. `extra` adds members to the body. */
export function sendProblem<Reply extends CallReply>(
  reply: Reply,
  code: ErrorCode,
  detail = '',
  extra: Record<string, unknown> = {},
): Reply {
  reply.send(prepareProblem(reply, code, detail, extra))
  return reply
}

/** Sends a rejection from before the route. */
export function refuseByProblem(reply: CallReply, { code, detail }: RequestRejection): void {
  sendProblem(reply, code, detail)
}

/** Like sendProblem(), but returns the body instead of sending it. */
export function prepareProblem(
  reply: CallReply,
  code: ErrorCode,
  detail: string,
  extra: Record<string, unknown> = {},
): Buffer {
  const { http, retryable } = errors[code]
  const problem = JSON.stringify(problemOf(code, detail, extra))
  if (retryable && isFromEventSource(reply)) {
    reply.code(200).header('content-type', 'text/event-stream; charset=utf-8')
    // No blank line follows: it would dispatch an event, which may reset the client's last event id.
    return Buffer.from(`retry: ${RETRY_AFTER_SECONDS * 1000}\n: ${problem}\n`)
  }
  if (http === 401) reply.header('www-authenticate', challengeFor(reply))
  if (retryable) reply.header('retry-after', RETRY_AFTER_SECONDS)
  reply.code(http).header('content-type', PROBLEM_TYPE)
  // Return bytes: fastify would add a charset to a string, and this media type has none.
  return Buffer.from(problem)
}

/** An EventSource never retries after a status other than 200, but reconnects when a stream ends. */
function isFromEventSource({ request }: CallReply): boolean {
  return request.routeOptions.config.isEventStream === true && request.headers.accept === 'text/event-stream'
}

/** The console is not offered Basic, which would make the browser show its own password dialog. */
function challengeFor({ request }: CallReply): string {
  const isConsole = CONSOLE_HEADER in request.headers || request.routeOptions.config.takesTicket === true
  return isConsole ? 'Bearer' : 'Bearer, Basic realm="kvorum"'
}

/** A raw response to an unreadable request, after which the connection is closed. */
export function rawProblem(code: ErrorCode, reason: string, detail = ''): string {
  const body = JSON.stringify(problemOf(code, detail))
  return (
    `HTTP/1.1 ${errors[code].http} ${reason}\r\nContent-Type: ${PROBLEM_TYPE}\r\n` +
    `Content-Length: ${Buffer.byteLength(body)}\r\nConnection: close\r\n\r\n${body}`
  )
}

/** Logs an error thrown by a route, unless the client merely disconnected before a large response began. */
export function logFailure({ log }: { readonly log: LogFunction }, error: Error & { code?: string }): void {
  if (error.code !== 'ERR_STREAM_PREMATURE_CLOSE') {
    log('error', 'HTTP route failed', { event: 'http_route_failed', error: error.stack })
  }
}
