/**
 * The codes and statuses that KalamDB's clients know for what can go wrong with a request. What has no code there keeps
 * ours; an unknown outcome never looks like a refusal that invites another try (R16).
 */
import type { Effect, StatementError } from '../../../api/sql.ts'
import { type ErrorCode, errorMeaning, errors } from '../../../protocol/errors.ts'
import type { SqlErrorName, SqlFailure } from '../../../sql/errors/failure.ts'
import { placeOf } from '../../../sql/parser/place.ts'
import type { Refusal } from '../../security/auth-failures.ts'
import type { EnvelopeError } from './envelope.ts'

export interface Failure {
  readonly status: number
  /** Trying again may help, and cannot do anything twice. */
  readonly isRetryable: boolean
  readonly error: EnvelopeError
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
  MISSING_PARAMETER: 'INVALID_PARAMETER',
  UNTERMINATED: 'BATCH_PARSE_ERROR',
}

/** By PostgreSQL's states: not permitted; no SQL, nothing that is supported, or more than the limits allow. */
const DENIED_STATE = '42501'
const INVALID_STATES: ReadonlySet<string> = new Set(['42601', '0A000', '54000', '54001'])

/** What this node, or the cluster, refused or lost. */
export function failureOf(code: ErrorCode, detail = ''): Failure {
  const { http, retryable, effect } = errors[code]
  const meaning = errorMeaning(code)
  // What the cluster refused may come with the text of its reply.
  const hasMore = detail !== '' && !detail.includes(meaning)
  const message = hasMore ? `${meaning.replace(/\.$/, '')}: ${detail}` : meaning
  return {
    status: code === 'UNSUPPORTED_TYPE' ? 400 : http,
    isRetryable: retryable,
    error: { code: CODES[code] ?? code, message, effect },
  }
}

/** What was refused before the route saw the request. Its codes for credentials are finer than ours. */
export function refusalFailure({ code, detail, auth }: Refusal): Failure {
  const failure = failureOf(code, detail)
  if (auth === undefined) return failure
  const status = auth === 'MALFORMED_AUTHORIZATION' ? 400 : failure.status
  return { ...failure, status, error: { ...failure.error, code: auth } }
}

/** `failed`: which statement, from 0; `text` and `effect` are those of the whole request. */
export function statementFailure(
  error: StatementError,
  failed: number,
  text: string,
  effect: Effect,
): Failure {
  const prefix = `Statement ${failed + 1} failed: `
  if (error.kind === 'sql') return sqlFailure(error.failure, prefix, text, effect)
  const { status, isRetryable, error: own } = failureOf(error.code, error.detail)
  return {
    status,
    // Without an idempotency key, a retry would run the committed statements again.
    isRetryable: isRetryable && effect === 'none',
    error: { code: own.code, message: `${prefix}${own.message}`, details: text, effect },
  }
}

/** What was refused before the first statement began. */
export function requestFailure(failure: SqlFailure, text: string): Failure {
  const isBroken = failure.code === 'UNTERMINATED'
  return sqlFailure(failure, isBroken ? 'Failed to parse SQL batch: ' : '', text, 'none')
}

function sqlFailure(failure: SqlFailure, prefix: string, text: string, effect: Effect): Failure {
  const { message, hint, form, at } = failure
  const isDenied = form.state === DENIED_STATE
  const place = at < 0 ? null : placeOf(text, at)
  return {
    status: isDenied ? 403 : 400,
    isRetryable: false,
    error: {
      code: codeOf(failure),
      message: `${prefix}${message}`,
      details: text,
      hint: hint === '' ? undefined : hint,
      sqlstate: form.state,
      line: place?.line,
      column: place?.column,
      effect,
    },
  }
}

function codeOf({ code, form }: SqlFailure): string {
  if (form.state === DENIED_STATE) return 'PERMISSION_DENIED'
  return SQL_CODES[code] ?? (INVALID_STATES.has(form.state) ? 'INVALID_SQL' : 'SQL_EXECUTION_ERROR')
}
