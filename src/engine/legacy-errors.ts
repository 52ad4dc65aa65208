/** Error texts by cluster version: below ERROR_TEXTS_LEVEL they have the wording of protocol/legacy-errors.ts. */

import { ERROR_TEXTS_LEVEL } from '../protocol/cluster-versions.ts'
import { legacyText } from '../protocol/legacy-errors.ts'
import { errorReply, isErrorReply } from '../protocol/reply.ts'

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
