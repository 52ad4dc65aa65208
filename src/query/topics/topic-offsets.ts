/** system.topic_offsets: one row for each consumer group in each partition that it reads. */

import { parseGroupKey } from '../../engine/topics/consumer-commands.ts'
import { GroupCursor } from '../../engine/topics/group-cursor.ts'
import { groupRange } from '../../engine/topics/topic-keys.ts'
import { topicName, topicOf, topicsOf } from '../../sql/schema/topics.ts'
import type { StoredSystemTable } from '../accounts/stored-tables.ts'
import { timestampOf } from '../system/system-row.ts'

export const topicOffsets: StoredSystemTable = {
  ranges: ({ group }) => topicsOf(group.state.tables.catalogue).map(({ oid }) => groupRange(oid)),
  first: () => [],
  rowOf: (host, { key, value }) => {
    const { topic, partition, group } = parseGroupKey(key)
    const definition = topicOf(host.group.state.tables.catalogue, topic)
    if (definition === null) return null
    const { committed, updatedMs, next, pending, skipped } = GroupCursor.decode(value)
    return {
      topic_id: topicName(definition),
      group_id: group,
      partition_id: partition,
      last_acked_offset: committed,
      updated_at: timestampOf(host, updatedMs),
      next_offset: next,
      pending_messages: pending,
      skipped_messages: skipped,
    }
  },
}
