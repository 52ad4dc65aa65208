/** Ids that a node gives by itself, as in SELECT SNOWFLAKE_ID(): it reserves some, with chance to go with them. */

import { arrayReply, integerReply } from '../../protocol/reply.ts'
import type { CommandContext } from '../context.ts'

/** With one command. */
export const RESERVED_IDS = 65_536

/** The first of them, and 32 bits that other clusters do not have. */
export function reserveIds(context: CommandContext): Buffer {
  const first = context.tables.takeIds(context.stampMs, RESERVED_IDS)
  return arrayReply([integerReply(first), integerReply(context.draw())])
}
