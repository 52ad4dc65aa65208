/**
 * Replies are made when somebody may ask for them (R13). One that is for a client of another node serves the dedupe
 * table alone, and that does not keep a large one: all it needs to know is that it is large.
 */
import { limits } from '../../protocol/limits.ts'
import { arrayReply, bulkReply, simpleReply } from '../../protocol/reply.ts'

/** Stands for a reply that was not made. It is no error, for the command has done its work; it reaches nobody. */
export const UNMADE_REPLY = simpleReply('UNMADE')

/** What a command knows of the fate of its reply. */
export interface Audience {
  /** It goes to a client of this node, or to the command that called this one. */
  readonly isHeard: boolean
  /** It is kept whatever its size (C18). */
  readonly isTaking: boolean
}

/** bulkReply(), as the whole reply of a write. */
export function valueReply(audience: Audience, value: Buffer): Buffer {
  return isNeeded(audience, value.length) ? bulkReply(value) : UNMADE_REPLY
}

/** arrayReply() of `items` with `bytes` together, as the whole reply of a write. */
export function joinedReply(audience: Audience, items: readonly Buffer[], bytes: number): Buffer {
  return isNeeded(audience, bytes) ? arrayReply(items) : UNMADE_REPLY
}

/** Of a reply that has at least so many bytes. */
function isNeeded({ isHeard, isTaking }: Audience, bytes: number): boolean {
  return isHeard || isTaking || bytes <= limits.keptReplyBytes
}
