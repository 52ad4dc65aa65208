/** What can be wrong with credentials, as clients of SQL tell it apart, and how the one error table has it. */
import type { ErrorCode } from '../../protocol/errors.ts'
import type { TokenFailure } from './tokens.ts'

export type AuthFailure =
  | 'MISSING_AUTHORIZATION'
  | 'MALFORMED_AUTHORIZATION'
  | 'INVALID_CREDENTIALS'
  | 'ACCOUNT_LOCKED'
  | 'RATE_LIMIT_EXCEEDED'
  | TokenFailure

/** Why a request is refused: a row of the error table, and what exactly. */
export interface Refusal {
  readonly code: ErrorCode
  readonly detail: string
  /** What is wrong with the credentials, if they are the reason. */
  readonly auth?: AuthFailure
}

const FORMS = "Authorization wants 'Basic' with name and password, or 'Bearer' with one"

const ROWS: Readonly<Record<AuthFailure, readonly [code: ErrorCode, detail: string]>> = {
  MISSING_AUTHORIZATION: ['UNAUTHENTICATED', FORMS],
  MALFORMED_AUTHORIZATION: ['UNAUTHENTICATED', FORMS],
  INVALID_CREDENTIALS: ['WRONG_PASSWORD', ''],
  ACCOUNT_LOCKED: ['ACCOUNT_LOCKED', ''],
  RATE_LIMIT_EXCEEDED: ['TOO_MANY_ATTEMPTS', ''],
  INVALID_SIGNATURE: ['WRONG_PASSWORD', 'the token was not signed by this cluster'],
  UNTRUSTED_ISSUER: ['WRONG_PASSWORD', 'the token was issued by somebody else'],
  MISSING_CLAIM: ['WRONG_PASSWORD', 'the token lacks a claim'],
  TOKEN_EXPIRED: ['WRONG_PASSWORD', 'the token has expired: log in again'],
  USER_NOT_FOUND: ['WRONG_PASSWORD', 'the token is for an unknown account'],
}

const BY_CODE: Partial<Record<ErrorCode, AuthFailure>> = {
  WRONG_PASSWORD: 'INVALID_CREDENTIALS',
  TOO_MANY_ATTEMPTS: 'RATE_LIMIT_EXCEEDED',
  ACCOUNT_LOCKED: 'ACCOUNT_LOCKED',
}

export function authRefusal(auth: AuthFailure): Refusal {
  const [code, detail] = ROWS[auth]
  return { code, detail, auth }
}

/** For what logIn() says. */
export function loginRefusal(code: ErrorCode): Refusal {
  const auth = BY_CODE[code]
  return auth === undefined ? { code, detail: '' } : authRefusal(auth)
}
