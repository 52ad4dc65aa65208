/**
 * Topic retention: a leader job that finds the partitions that exceed a limit of their topic, and proposes one batch
 * for each in turn (engine/topics/trim.ts), so that a busy topic cannot starve the others.
 */
import type { AppliedState, JobPass, JobSteps, LeaderJob } from '../../api/group.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import type { Row } from '../../engine/state/store.ts'
import { decodePartition } from '../../engine/topics/partitions.ts'
import { partitionRange } from '../../engine/topics/topic-keys.ts'
import { isTrimDue } from '../../engine/topics/trim.ts'
import { fromByteString } from '../../lib/bytes.ts'
import { integerReply } from '../../protocol/reply.ts'
import { topicOf, topicsOf } from '../../sql/schema/topics.ts'

const MORE_DUE = integerReply(1)

export function topicRetention({ tables }: Pick<AppliedState, 'tables'>): LeaderJob {
  return {
    name: 'topic_retention',
    intervalMs: 5_000,
    *run(pass: JobPass): JobSteps {
      for (let hasMore = tables.catalogue.hasTopics; hasMore; ) {
        hasMore = false
        for (const { oid } of topicsOf(tables.catalogue)) {
          // The rows of a topic that has been dropped meanwhile must not be read.
          const topic = topicOf(tables.catalogue, oid)
          if (topic === null) continue
          const partitions: Row[] = yield* pass.read(partitionRange(oid), topic.partitions)
          for (const { key, value } of partitions) {
            if (!isTrimDue(topic, decodePartition(value), pass.nowMs())) continue
            const result = yield* pass.submit({
              code: internalCommands.trimTopic.code,
              args: [fromByteString(key)],
            })
            hasMore ||= result.equals(MORE_DUE)
          }
          yield* pass.sleep(0)
        }
      }
    },
  }
}
