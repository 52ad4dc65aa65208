/** Topic retention at apply: removes a batch of a partition's oldest messages, by age and then by size. */

import { toByteString } from '../../lib/bytes.ts'
import { integerReply } from '../../protocol/reply.ts'
import type { TopicDefinition } from '../../sql/schema/objects.ts'
import { topicOf } from '../../sql/schema/topics.ts'
import { internalCommand } from '../commands/command.ts'
import type { CommandContext } from '../context.ts'
import { TOPICS_LEVEL } from '../history/versions.ts'
import { MESSAGE_HEADER_BYTES, readMessageHeader } from './messages.ts'
import { countWithin, decodePartition, type PartitionState, writePartition } from './partitions.ts'
import { messageRange, partitionAt, topicAt } from './topic-keys.ts'

/** The most messages that one command removes, and their approximate total size. */
const [BATCH_MESSAGES, BATCH_BYTES] = [500, 16 * 1024 * 1024]

/** Whether the partition's first message is past a retention limit at `nowMs` (log time). */
export function isTrimDue(
  { retentionSeconds = Number.POSITIVE_INFINITY, retentionBytes = Number.POSITIVE_INFINITY }: TopicDefinition,
  { first, next, bytes, firstMs }: PartitionState,
  nowMs: number,
): boolean {
  return first < next && (bytes > retentionBytes || nowMs - firstMs >= retentionSeconds * 1000)
}

/** The argument is the key of the partition. Replies 1 if more messages are due, and otherwise 0. */
function execute({ rows, tables, stampMs }: CommandContext, [arg]: readonly Buffer[]): Buffer {
  const key = toByteString(arg as Buffer)
  const topic = topicOf(tables.definitions, topicAt(key))
  if (topic === null) return integerReply(0)
  const before = decodePartition(rows.get(key))
  if (!isTrimDue(topic, before, stampMs)) return integerReply(0)
  const { from, to } = messageRange(topic.oid, partitionAt(key), before.first, before.next)
  const state = { ...before }
  const batch = Math.min(BATCH_MESSAGES, countWithin(before, BATCH_BYTES))
  // One more is read, because the state needs the time of the first message that stays.
  for (const message of rows.range(from, to, batch + 1, MESSAGE_HEADER_BYTES)) {
    const { size, logMs } = readMessageHeader(message.value)
    state.firstMs = logMs
    if (state.first - before.first === batch || !isTrimDue(topic, state, stampMs)) break
    rows.putIndex(message.key, null)
    state.first++
    state.bytes -= size
  }
  writePartition(rows, key, state)
  return integerReply(Number(isTrimDue(topic, state, stampMs)))
}

export const trimTopic = internalCommand(71, 'internal|trimtopic', {
  syntax: 'partition:string',
  does: 'write',
  isNeverRefused: true,
  level: TOPICS_LEVEL,
  summary: 'Removes messages that are past the retention of their topic.',
  execute,
})
