/** LiveFailure: the reason why a subscription cannot start or continue. */

import type { LiveError } from '../../api/live.ts'
import type { StatementError } from '../../api/sql.ts'

export class LiveFailure extends Error {
  readonly code: LiveError

  constructor(code: LiveError, text: string) {
    super(text)
    this.code = code
  }
}

export function tooOld(): LiveFailure {
  return new LiveFailure(
    'RESUME_TOO_OLD',
    'the changes since that position are no longer available; subscribe again without "from"',
  )
}

export function failureOf(error: StatementError): Error {
  if (error.kind === 'sql') return error.failure
  return new LiveFailure(
    'SUBSCRIPTION_FAILED',
    `${error.code}${error.detail === '' ? '' : `: ${error.detail}`}`,
  )
}

export function isTooLarge(error: StatementError): boolean {
  return error.kind === 'sql' && ['QUERY_TOO_LARGE', 'QUERIES_TOO_LARGE'].includes(error.failure.code)
}

export function tooMany(): LiveFailure {
  return new LiveFailure('SUBSCRIPTION_LIMIT_EXCEEDED', 'Maximum subscriptions reached')
}

export function userGone(): LiveFailure {
  return new LiveFailure('UNAUTHORIZED', 'the user no longer exists')
}
