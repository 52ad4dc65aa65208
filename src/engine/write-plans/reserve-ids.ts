/**
 * Id reservation: a block of ids and a random value, for ids that a node issues itself, as in SELECT SNOWFLAKE_ID().
 */

import { arrayReply, integerReply } from '../../protocol/reply.ts'
import type { CommandContext } from '../context.ts'

/** The number of ids that one command reserves. For the hidden keys of a layer (L5), it names another. */
export const RESERVED_IDS = 65_536

/** Replies with the first id, and 32 random bits that distinguish this cluster from others. */
export function reserveIds(context: CommandContext, [count]: readonly Buffer[]): Buffer {
  const first = context.tables.takeIds(
    context.stampMs,
    count === undefined ? RESERVED_IDS : Number(`${count}`),
  )
  return arrayReply([integerReply(first), integerReply(context.draw())])
}
