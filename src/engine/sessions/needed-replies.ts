/**
 * Reply elision (R13): a reply is built only if someone can request it. A reply for a client of another node serves
 * only the dedupe table, which does not keep large replies and only needs to know that the reply is large.
 */
import { limits } from '../../protocol/limits.ts'
import { arrayReply, bulkReply, simpleReply } from '../../protocol/reply.ts'

/** A placeholder for a reply that was not built. It is not an error, since the command succeeded. No client sees it. */
export const UNMADE_REPLY = simpleReply('UNMADE')

/** How a command's reply will be used. */
export interface ReplyUse {
  /** It goes to a client of this node, or to the command that called this one. */
  readonly isReplyUsed: boolean
  /** It is kept whatever its size (C18). */
  readonly isTaking: boolean
}

/** bulkReply(), as the whole reply of a write. */
export function valueReply(use: ReplyUse, value: Buffer): Buffer {
  return isNeeded(use, value.length) ? bulkReply(value) : UNMADE_REPLY
}

/** arrayReply() of `items`, which total `bytes`, as the whole reply of a write. */
export function joinedReply(use: ReplyUse, items: readonly Buffer[], bytes: number): Buffer {
  return isNeeded(use, bytes) ? arrayReply(items) : UNMADE_REPLY
}

/** Whether a reply of at least `bytes` must be built. */
function isNeeded({ isReplyUsed, isTaking }: ReplyUse, bytes: number): boolean {
  return isReplyUsed || isTaking || bytes <= limits.keptReplyBytes
}
