/**
 * Stream trimming, for XTRIM and XADD. With '~', Redis removes whole radix tree nodes. We remove entries in groups of
 * the size of such a node, so only about one command in a hundred has to trim, and streams have the same length as in
 * Redis.
 */

import { ORDERS_LEVEL } from '../../../protocol/cluster-versions.ts'
import { integerReply } from '../../../protocol/reply.ts'
import { command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import type { Collection } from '../../keyspace/collections/collection.ts'
import { openStream } from './entries.ts'
import { parseTrim, type StreamTrim, TRIM_SYNTAX } from './options.ts'

/** An approximate trim removes at most this many entries per command, unless it empties the stream. */
const STEP_ENTRIES = 10_000
/** The number of groups that an approximate trim may remove if no LIMIT is given. */
const DEFAULT_GROUPS = 100

/** XTRIM key (MAXLEN | MINID) [= | ~] threshold [LIMIT count]: replies with the number of entries removed. */
function xtrim(context: CommandContext, args: readonly Buffer[]): Buffer {
  const trim = parseTrim(args)
  if (Buffer.isBuffer(trim)) return trim
  const key = args[0] as Buffer
  const stream = openStream(context, key)
  if (stream === null) return integerReply(0)
  if (Buffer.isBuffer(stream)) return stream
  const trimCount = countToTrim(context, stream, trim, null)
  if (trimCount === 0) return integerReply(0)
  stream.order.delete(0, trimCount)
  stream.saveAfterRemoval('xtrim')
  return integerReply(trimCount)
}

/** The number of leading entries to remove. `appendedId` is that of an entry being added, which may be trimmed too. */
export function countToTrim(
  context: CommandContext,
  { head, order }: Collection,
  { maxLength, minId, isApproximate, limit }: StreamTrim,
  appendedId: Buffer | null,
): number {
  const length = order.length + (appendedId === null ? 0 : 1)
  let outside: number
  if (maxLength !== null) {
    outside = Math.max(0, length - maxLength)
  } else {
    outside = order.countBelow(minId)
    if (appendedId !== null && outside === order.length && appendedId.compare(minId) < 0) outside++
  }
  if (!isApproximate || outside === 0) return outside
  const group = entriesOfGroup(context, head)
  const most = limit ?? defaultLimit(context)
  // The last group may be incomplete.
  const whole = outside === length ? length : outside - (outside % group)
  const trimCount = most === 0 || whole <= most ? whole : most - (most % group)
  return trimCount === length ? trimCount : Math.min(trimCount, STEP_ENTRIES)
}

/** The number of entries that a Redis stream node would hold. */
export function entriesOfGroup({ settings }: CommandContext, { bytes, members }: Collection['head']): number {
  const most = settings.limit('stream-node-max-entries') || Number.POSITIVE_INFINITY
  const bytesMax = settings.limit('stream-node-max-bytes') || Number.POSITIVE_INFINITY
  const fitting = members === 0 ? most : Math.floor((bytesMax * members) / Math.max(1, bytes))
  return Math.max(1, Math.min(most, fitting, STEP_ENTRIES))
}

function defaultLimit({ settings }: CommandContext): number {
  return DEFAULT_GROUPS * settings.limit('stream-node-max-entries') || STEP_ENTRIES
}

export const xtrimCommand = command(801, 'xtrim', {
  group: 'stream',
  does: 'write',
  since: '5.0.0',
  level: ORDERS_LEVEL,
  syntax: `key:key ${TRIM_SYNTAX}`,
  uses: 'RW delete',
  summary: 'Removes the oldest entries of a stream.',
  note: 'With `~`, a call removes at most 10,000 entries, and the number removed may differ slightly from Redis.',
  execute: xtrim,
})
