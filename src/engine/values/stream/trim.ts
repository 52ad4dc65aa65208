/**
 * Stream trimming, for XTRIM and XADD. With '~', Redis removes whole radix tree nodes. We remove entries in groups of
 * the size of such a node, so only about one command in a hundred has to trim, and streams have the same length as in
 * Redis. With DELREF and ACKED, Redis removes single entries, so '~' only limits their number.
 */

import { integerReply } from '../../../protocol/reply.ts'
import { command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { ORDERS_LEVEL } from '../../history/versions.ts'
import type { Collection } from '../../keyspace/collections/collection.ts'
import { openStream, rankOf, ranksBetween } from './entries.ts'
import type { ConsumerGroup } from './groups/consumer-group.ts'
import type { PendingEntry } from './groups/pending-list.ts'
import { StreamGroups } from './groups/stream-groups.ts'
import { FIRST_ID, ID_SIZE } from './ids.ts'
import { parseTrim, type StreamTrim, TRIM_SYNTAX } from './options.ts'
import {
  findReferences,
  type GroupReferences,
  lastReadByAll,
  POLICY_SYNTAX,
  releaseReferences,
} from './references.ts'
import { EVERY_ENTRY } from './reply.ts'

/** An approximate trim removes at most this many entries per command, unless it empties the stream. */
const STEP_ENTRIES = 10_000
/** The number of groups that an approximate trim may remove if no LIMIT is given. */
const DEFAULT_GROUPS = 100

/** XTRIM key (MAXLEN | MINID) [= | ~] threshold [LIMIT count] [policy]: replies with the number of entries removed. */
function xtrim(context: CommandContext, args: readonly Buffer[]): Buffer {
  const trim = parseTrim(args, context.engineLevel)
  if (Buffer.isBuffer(trim)) return trim
  const key = args[0] as Buffer
  const stream = openStream(context, key)
  if (stream === null) return integerReply(0)
  if (Buffer.isBuffer(stream)) return stream
  const trimCount = trimStream(context, stream, trim)
  if (trimCount > 0) stream.saveAfterRemoval('xtrim')
  return integerReply(trimCount)
}

/** Returns the number of entries that it removes. The caller saves the stream. */
export function trimStream(context: CommandContext, stream: Collection, trim: StreamTrim): number {
  const count = countToTrim(context, stream, trim, null)
  if (count === 0) return 0
  if (trim.policy !== 'KEEPREF') {
    const groups = new StreamGroups(context, stream.head).all()
    if (trim.policy === 'ACKED') return trimAcknowledged(context, stream, groups, trim, count)
    releaseReferences(context.rows, pendingAmong(context, stream, groups, 0, count).references)
  }
  stream.order.delete(0, count)
  return count
}

/** Removes the oldest entries that no group refers to, at most `count` of them. */
function trimAcknowledged(
  context: CommandContext,
  stream: Collection,
  groups: readonly ConsumerGroup[],
  { maxLength, minId, isApproximate }: StreamTrim,
  count: number,
): number {
  const { order } = stream
  const end = Math.min(
    ranksBetween(order, FIRST_ID, lastReadByAll(groups)).end,
    maxLength === null ? order.countBelow(minId) : order.length,
    isApproximate ? STEP_ENTRIES : order.length,
  )
  const runs: { rank: number; length: number }[] = []
  let left = count
  for (let rank = 0; left > 0 && rank < end;) {
    // The window doubles, so that a long series of pending entries takes few rounds.
    const stop = Math.min(end, rank + Math.max(left, rank))
    const pending = [...pendingAmong(context, stream, groups, rank, stop).ranks]
    context.work.sort(pending.length, 0)
    for (const next of [...pending.sort((a, b) => a - b), stop]) {
      const length = Math.min(next - rank, left)
      if (length > 0) runs.push({ rank, length })
      left -= length
      rank = next + 1
    }
    rank = stop
  }
  // C2: the nodes at the ends of all runs are fetched together.
  context.rows.needEach(runs, ({ rank, length }) => [order.entryAt(rank), order.entryAt(rank + length - 1)])
  for (const { rank, length } of runs.reverse()) order.delete(rank, length)
  return count - left
}

/** The references to the entries of the ranks [start, end), and the ranks of the entries that have any. */
function pendingAmong(
  { rows }: CommandContext,
  { order }: Collection,
  groups: readonly ConsumerGroup[],
  start: number,
  end: number,
): { references: GroupReferences[]; ranks: Set<number> } {
  const idAt = (rank: number): Buffer => order.entryAt(rank).subarray(0, ID_SIZE)
  const range = { ...EVERY_ENTRY, from: idAt(start), to: idAt(end - 1) }
  const ranks = new Set<number>()
  const references = findReferences(rows, groups, (group) => {
    const present: PendingEntry[] = []
    rows.needEach(group.select(range), (entry) => {
      // An entry that was deleted earlier stays pending.
      const rank = rankOf(order, entry.id)
      if (rank === null) return
      ranks.add(rank)
      present.push(entry)
    })
    return present
  })
  return { references, ranks }
}

/** The number of leading entries to remove. `appendedId` is that of an entry being added, which may be trimmed too. */
export function countToTrim(
  context: CommandContext,
  { head, order }: Collection,
  { maxLength, minId, isApproximate, limit, policy }: StreamTrim,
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
  if (policy !== 'KEEPREF')
    return Math.min(outside, STEP_ENTRIES, most === 0 || length <= most ? length : most - (most % group))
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
  syntax: `key:key ${TRIM_SYNTAX} ${POLICY_SYNTAX}`,
  uses: 'RW delete',
  summary: 'Removes the oldest entries of a stream.',
  note: 'With `~`, a call removes at most 10,000 entries, and the number removed may differ slightly from Redis.',
  execute: xtrim,
})
