/** What a watch or a live query asks a node for, in both forms, and what may end it. */
import { KvorumError } from './error.ts'

export interface Subscription {
  /** Of the request, with its query. */
  readonly path: string
  /** The same as a message of a WebSocket, in JSON; `id` is JSON, too. */
  message(id: string): string
}

/** What a node says when it ends a subscription. */
export interface Ending {
  readonly type?: string
  readonly event?: string
  readonly code?: string
  readonly message?: string
}

/** Live queries have codes of their own over a WebSocket; callers get those of HTTP either way. */
const CODES: Readonly<Record<string, string>> = {
  RESUME_TOO_OLD: 'COMPACTED',
  UNAUTHORIZED: 'FORBIDDEN',
  INVALID_SQL: 'BAD_REQUEST',
  UNSUPPORTED: 'BAD_REQUEST',
}
const PASSING = /^(SLOW_CLIENT|SUBSCRIPTION_FAILED|SUBSCRIPTION_LIMIT_EXCEEDED|OVERLOADED)$/

/** Throws when the message is the last one. */
export function checkMessage({ type, event, code = '', message = '' }: Ending): void {
  if (event === 'compacted') throw new KvorumError('COMPACTED', 'The changes since then are no longer kept')
  if (type === 'error') throw new KvorumError(CODES[code] ?? code, message, { retryable: PASSING.test(code) })
}
