/**
 * Error mapping to the codes and statuses of KalamDB. Errors without a KalamDB code keep their own. An unknown outcome
 * is never reported as a retryable rejection (R16).
 */
import type { ParameterizedSql, RequestEffect, SqlRunResult, StatementError } from '../../../api/sql.ts'
import { type ErrorCode, errorMeaning, errors } from '../../../protocol/errors.ts'
import type { Dialect } from '../../../sql/environment.ts'
import type { SqlErrorName, SqlFailure } from '../../../sql/errors/failure.ts'
import { sourcePositionOf } from '../../../sql/parser/source-position.ts'
import type { FrontendContext } from '../../context.ts'
import type { RequestRejection } from '../../security/auth-failures.ts'
import type { CallReply } from '../exchange.ts'
import { logFailure, ProblemError } from '../problem.ts'
import type { EnvelopeError } from './envelope.ts'
import { errorEnvelope } from './envelope.ts'

const RETRY_AFTER_SECONDS = 1
export interface SqlHttpFailure {
  readonly status: number
  /** A retry may help and cannot apply anything twice. */
  readonly isRetryable: boolean
  readonly error: EnvelopeError
}

/** Thrown while handling a request. The route responds with this failure. */
export class SqlHttpError extends Error {
  override readonly name = 'SqlHttpError'
  readonly failure: SqlHttpFailure

  constructor(failure: SqlHttpFailure) {
    super(failure.error.message)
    this.failure = failure
  }
}

const CODES: Readonly<Partial<Record<ErrorCode, string>>> = {
  BAD_REQUEST: 'INVALID_INPUT',
  PROTOCOL: 'INVALID_INPUT',
  TOO_LARGE: 'INVALID_INPUT',
  UNSUPPORTED_TYPE: 'INVALID_INPUT',
  DENIED: 'REMOTE_ACCESS_DENIED',
  CROSS_SITE: 'PERMISSION_DENIED',
  UNKNOWN_HOST: 'PERMISSION_DENIED',
  UNAUTHENTICATED: 'MISSING_AUTHORIZATION',
  WRONG_PASSWORD: 'INVALID_CREDENTIALS',
  TOO_MANY_ATTEMPTS: 'RATE_LIMIT_EXCEEDED',
  OVERLOADED: 'RATE_LIMIT_EXCEEDED',
  NO_LEADER: 'LEADER_NOT_AVAILABLE',
  NO_QUORUM: 'CLUSTER_UNAVAILABLE',
  NOT_READY: 'CLUSTER_UNAVAILABLE',
  SHUTTING_DOWN: 'CLUSTER_UNAVAILABLE',
  UPGRADING: 'CLUSTER_UNAVAILABLE',
  BEHIND: 'CLUSTER_UNAVAILABLE',
  INTERNAL: 'INTERNAL_ERROR',
}

const SQL_CODES: Readonly<Partial<Record<SqlErrorName, string>>> = {
  PARAMETERS_WITH_BATCH: 'PARAMS_WITH_BATCH',
  TOO_MANY_PARAMETERS: 'INVALID_PARAMETER',
  SHARED_PARAMETERS: 'INVALID_PARAMETER',
  MISSING_PARAMETER: 'INVALID_PARAMETER',
  UNTERMINATED: 'BATCH_PARSE_ERROR',
  FILE_TOO_LARGE: 'FILE_TOO_LARGE',
  TOO_MANY_FILES: 'TOO_MANY_FILES',
  MISSING_FILE: 'MISSING_FILE',
  EXTRA_FILE: 'EXTRA_FILE',
  FILE_MISUSE: 'INVALID_INPUT',
  CROSS_GROUP: 'CROSS_GROUP',
}

/** SQLSTATEs: permission denied; syntax error, unsupported feature, or limit exceeded. */
const DENIED_STATE = '42501'
const INVALID_STATES: ReadonlySet<string> = new Set(['42601', '0A000', '54000', '54001'])

/** Maps an error of this node or the cluster. */
export function failureOf(code: ErrorCode, detail = ''): SqlHttpFailure {
  const { http, retryable, effect } = errors[code]
  const meaning = errorMeaning(code)
  // The detail of a cluster error may already contain the message.
  const hasMore = detail !== '' && !detail.includes(meaning)
  const message = hasMore ? `${meaning.replace(/\.$/, '')}: ${detail}` : meaning
  return {
    status: code === 'UNSUPPORTED_TYPE' ? 400 : http,
    isRetryable: retryable,
    error: { code: CODES[code] ?? code, message, effect },
  }
}

/** Maps a rejection from before the route. KalamDB's authentication codes are finer than ours. */
export function refusalFailure({ code, detail, auth }: RequestRejection): SqlHttpFailure {
  const failure = failureOf(code, detail)
  if (auth === undefined) return failure
  const status = auth === 'MALFORMED_AUTHORIZATION' ? 400 : failure.status
  return { ...failure, status, error: { ...failure.error, code: auth } }
}

/** `failed` is the 0-based index of the statement, or -1. `text` and `effect` belong to the whole request. */
export function statementFailure(
  error: StatementError,
  failed: number,
  text: string,
  effect: RequestEffect,
  dialect?: Dialect,
): SqlHttpFailure {
  const prefix = failed < 0 ? '' : `Statement ${failed + 1} failed: `
  if (error.kind === 'sql') return sqlFailure(error.failure, prefix, text, effect, dialect, error.report)
  const { status, isRetryable, error: own } = failureOf(error.code, error.detail)
  return {
    status,
    // Without an idempotency key, a retry would run the committed statements again.
    isRetryable: isRetryable && effect === 'none',
    error: { code: own.code, message: `${prefix}${own.message}`, details: text, effect },
  }
}

/** Maps the error of a batch, if there is one. It names a statement only if that statement caused it. */
export function batchFailure(
  { error, failed, effect }: SqlRunResult,
  batch: readonly ParameterizedSql[],
  dialect?: Dialect,
): SqlHttpFailure | null {
  if (error === null) return null
  const item = batch[failed]
  const failure = statementFailure(error, failed, item?.text ?? '', effect, dialect)
  const about =
    item === undefined
      ? { details: undefined, line: undefined, column: undefined }
      : { statement_index: failed }
  return { ...failure, error: { ...failure.error, ...about } }
}

/** Maps an error from before the first statement started. */
export function requestFailure(failure: SqlFailure, text: string, dialect?: Dialect): SqlHttpFailure {
  const isBroken = failure.code === 'UNTERMINATED'
  return sqlFailure(failure, isBroken ? 'Failed to parse SQL batch: ' : '', text, 'none', dialect)
}

function sqlFailure(
  failure: SqlFailure,
  prefix: string,
  text: string,
  effect: RequestEffect,
  dialect?: Dialect,
  report?: StatementError['report'],
): SqlHttpFailure {
  const { message, hint, form, at, cause = failure } = failure
  const isDenied = form.state === DENIED_STATE
  const position = at < 0 ? null : sourcePositionOf(text, at, dialect)
  return {
    status: isDenied ? 403 : 400,
    isRetryable: false,
    error: {
      code: codeOf(failure),
      message: `${prefix}${message}`,
      details: text,
      hint: hint === '' ? undefined : hint,
      cause: { number: cause.form.number, feature: cause.feature, schema: cause.fields.schema },
      sqlstate: report?.code ?? form.state,
      context: report?.context,
      line: position?.line,
      column: position?.column,
      effect,
    },
  }
}

function codeOf({ code, form }: SqlFailure): string {
  if (form.state === DENIED_STATE) return 'PERMISSION_DENIED'
  return SQL_CODES[code] ?? (INVALID_STATES.has(form.state) ? 'INVALID_SQL' : 'SQL_EXECUTION_ERROR')
}

/** Sends an error response in KalamDB's envelope. */
export function sendFailure(
  reply: CallReply,
  { status, isRetryable, error }: SqlHttpFailure,
  tookMs: number,
  transaction?: SqlRunResult['transaction'],
): void {
  if (isRetryable) reply.header('retry-after', RETRY_AFTER_SECONDS)
  reply.code(status).header('content-type', 'application/json')
  reply.send(Buffer.from(errorEnvelope(error, tookMs, transaction)))
}

/** Sends a rejection from before the route, usually an authentication failure. */
export function refuse(reply: CallReply, refusal: RequestRejection): void {
  sendFailure(reply, refusalFailure(refusal), 0)
}

/** Maps an error thrown by a route, or by fastify for a body that is too large or truncated. A bug is logged. */
export function failureOfThrown(
  frontend: FrontendContext,
  error: Error & { statusCode?: number },
): SqlHttpFailure {
  if (error instanceof SqlHttpError) return error.failure
  if (error instanceof ProblemError) return failureOf(error.code, error.message)
  const status = error.statusCode ?? 500
  if (status < 500) return { ...failureOf('BAD_REQUEST', error.message), status }
  logFailure(frontend, error)
  return failureOf('INTERNAL')
}

export function sendThrown(frontend: FrontendContext, reply: CallReply, error: Error): void {
  const failure = failureOfThrown(frontend, error)
  if (!reply.sent) sendFailure(reply, failure, 0)
}
