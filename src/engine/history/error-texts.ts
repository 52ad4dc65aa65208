/**
 * The wording of replicated error texts up to cluster version 9. A reply is kept in the dedupe table and a script can
 * store it, so entries applied at those versions must produce exactly these bytes (R7). The source has the current
 * texts where they are used, and this file converts them.
 */

import { errors } from '../../protocol/errors.ts'
import { FORMER_TEXTS } from '../../protocol/kv-reply.ts'
import { limits } from '../../protocol/limits.ts'
import { errorReply, isErrorReply } from '../../protocol/reply.ts'
import { ERROR_TEXTS_LEVEL } from './versions.ts'

const TOO_LARGE = `${errors.TOO_LARGE.resp}: `
const OVERLOADED = `${errors.OVERLOADED.resp}: `

/** Pairs of the current text and the old one. `{}` is a variable part; both texts have them in the same order. */
export const REWORDED: readonly (readonly [current: string, legacy: string])[] = [
  [errors.LEASE_GONE.resp, FORMER_TEXTS.LEASE_GONE],
  [errors.IDEMPOTENCY_REUSED.resp, FORMER_TEXTS.IDEMPOTENCY_REUSED],
  [
    `${OVERLOADED}too many large replies are waiting for delivery; retry shortly`,
    `${OVERLOADED}its reply cannot be kept until it is surely told`,
  ],
  [
    `${TOO_LARGE}the reply exceeds {} bytes; request fewer keys or elements`,
    `${TOO_LARGE}the reply exceeds {} bytes`,
  ],
  [
    `${TOO_LARGE}the replies of a transaction exceed {} bytes; nothing was changed: read less in one transaction`,
    `${TOO_LARGE}the replies of a transaction exceed {} bytes; it was not executed`,
  ],
  [
    `${TOO_LARGE}one request may return or rewrite at most {} bytes of values; split it into smaller requests`,
    `${TOO_LARGE}one command replies with, or writes anew, at most {} bytes of values`,
  ],
  [
    `${TOO_LARGE}a lease may have at most {} keys, whose names total at most {} bytes; use another lease`,
    `${TOO_LARGE}a lease has at most {} keys, of {} bytes together`,
  ],
  [
    `${TOO_LARGE}a negative count may select at most {} elements; repeat the command with a smaller count`,
    `${TOO_LARGE}more than {} entries drawn in one step`,
  ],
  [
    `${TOO_LARGE}the dump would exceed ${limits.requestBytes} bytes; read the key with {} and write it in parts`,
    `${TOO_LARGE}the key holds too much for one dump: read it with {}, and write it in parts`,
  ],
  [
    `${TOO_LARGE}RESTORE accepts at most {} elements, names of {} bytes, and {} bytes after decompression; write the key in parts`,
    `${TOO_LARGE}a dump may hold {} names of {} bytes, and {} bytes once unpacked`,
  ],
  [
    `${TOO_LARGE}the command would compare more than {} bytes of list elements; keep long values in keys of their own`,
    `${TOO_LARGE}more than {} bytes of elements to compare in one step`,
  ],
  [
    `${TOO_LARGE}the key names built from BY and GET patterns exceed {} bytes; use shorter patterns or sort fewer elements`,
    `${TOO_LARGE}the names that patterns make have more than {} bytes`,
  ],
  [
    `${TOO_LARGE}XREAD returns at most {} entries from several streams; use COUNT, or read one stream at a time`,
    `${TOO_LARGE}more than {} entries of several streams: give a COUNT, or read one stream at a time`,
  ],
  // SQL errors are replicated as a number, a position and values. Their texts in sql/errors are not.
  [
    'SQLERROR 215 {} ["{} is not a valid Unicode code point"]',
    'SQLERROR 215 {} ["there is no character {}"]',
  ],
  ['SQLERROR 215 {} ["invalid {} data"]', 'SQLERROR 215 {} ["the text is no {}"]'],
  // The message of a cancelled flush job.
  ['the table was dropped or truncated', 'the table is gone'],
]

const PATTERNS = REWORDED.map(([current, legacy]) => {
  const parts = current.split('{}').map((part) => part.replace(/[$()*+.?[\\\]^{|}]/g, '\\$&'))
  return { current: new RegExp(`^${parts.join('([\\w ,-]+?)')}$`), legacy }
})

/** The text as cluster versions 1 to 9 have it. */
export function legacyText(text: string): string {
  for (const { current, legacy } of PATTERNS) {
    const values = current.exec(text)?.slice(1)
    if (values !== undefined) return legacy.replaceAll('{}', () => values.shift() ?? '')
  }
  return text
}

export function textAtLevel(level: number, text: string): string {
  return level >= ERROR_TEXTS_LEVEL ? text : legacyText(text)
}

/** Any other reply is returned as it is. Never pass the result of a script, which can return any text as an error. */
export function errorAtLevel(level: number, reply: Buffer): Buffer {
  if (level >= ERROR_TEXTS_LEVEL || !isErrorReply(reply)) return reply
  const text = reply.toString('utf8', 1, reply.length - 2)
  const legacy = legacyText(text)
  return legacy === text ? reply : errorReply(legacy)
}
