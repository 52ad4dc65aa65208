/** system.topic_offsets: one row for each consumer group in each partition that it reads. */

import { GroupCursor } from '../../engine/topics/group-cursor.ts'
import { groupNameAt, groupRange, partitionAt, topicAt } from '../../engine/topics/topic-keys.ts'
import { fromByteString } from '../../lib/bytes.ts'
import { topicName, topicOf, topicsOf } from '../../sql/schema/topics.ts'
import { type StoredSystemTable, timestampOf } from './system-row.ts'

export const topicOffsets: StoredSystemTable = {
  ranges: ({ group }) => topicsOf(group.state.tables.definitions).map(({ oid }) => groupRange(oid)),
  first: () => [],
  rowOf: (host, { key, value }) => {
    const definition = topicOf(host.group.state.tables.definitions, topicAt(key))
    if (definition === null) return null
    const { committed, updatedMs, next, pending, skipped } = GroupCursor.decode(value)
    return {
      topic_id: topicName(definition),
      group_id: fromByteString(groupNameAt(key)).toString(),
      partition_id: partitionAt(key),
      last_acked_offset: committed,
      updated_at: timestampOf(host, updatedMs),
      next_offset: next,
      pending_messages: pending,
      skipped_messages: skipped,
    }
  },
}
