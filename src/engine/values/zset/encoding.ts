/** The encoding that OBJECT ENCODING reports for a sorted set. It follows Redis' rules and never shrinks (C5). */
import type { CommandContext } from '../../context.ts'
import { Encoding } from '../../keyspace/collections/head.ts'

/** The encoding of a set of `count` members, the longest of which has `bytes` bytes. */
export function encodingOf({ settings }: CommandContext, count: number, bytes: number): Encoding {
  const fits =
    count <= settings.limit('zset-max-listpack-entries') && bytes <= settings.limit('zset-max-listpack-value')
  return fits ? Encoding.listpack : Encoding.skiplist
}

/** The encoding after adding a member of `bytes` bytes makes the size `count`. */
export function encodingWith(
  context: CommandContext,
  encoding: Encoding,
  count: number,
  bytes: number,
): Encoding {
  return encoding === Encoding.listpack ? encodingOf(context, count, bytes) : encoding
}
