/** The request for a watch or live query, in its HTTP and WebSocket forms, and the messages that end it. */
import { KvorumError } from './error.ts'

export interface SubscriptionRequest {
  /** The path of the HTTP request, with its query string. */
  readonly path: string
  /** The path for a node of the previous release, which rejects a parameter of `path` that it does not know. */
  readonly olderPath?: string
  /** The same request as a WebSocket message in JSON. `id` is already JSON-encoded. */
  message(id: string): string
  /** Replaces JSON.parse() for its messages. */
  readonly parse?: (text: string) => unknown
}

/** The fields of a message with which a node ends a subscription. */
export interface SubscriptionEnd {
  readonly type?: string
  readonly event?: string
  readonly code?: string
  readonly message?: string
}

/** Maps the WebSocket error codes of live queries to those of HTTP, so callers see the same codes. */
const CODES: Readonly<Record<string, string>> = {
  RESUME_TOO_OLD: 'COMPACTED',
  UNAUTHORIZED: 'FORBIDDEN',
  INVALID_SQL: 'BAD_REQUEST',
  UNSUPPORTED: 'BAD_REQUEST',
}
const RETRYABLE_CODES = /^(SLOW_CLIENT|SUBSCRIPTION_FAILED|SUBSCRIPTION_LIMIT_EXCEEDED|OVERLOADED)$/

/** Throws if the message ends the subscription. */
export function checkMessage({ type, event, code = '', message = '' }: SubscriptionEnd): void {
  if (event === 'compacted')
    throw new KvorumError('COMPACTED', 'The requested changes are no longer in the history')
  if (type === 'error')
    throw new KvorumError(CODES[code] ?? code, message, { retryable: RETRYABLE_CODES.test(code) })
}
