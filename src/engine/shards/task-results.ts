/**
 * Task results (M12): how a shard answers its tasks. The command that ends an export job also sends its result, because
 * the next one may evict the job from the history.
 */

import { integerReply } from '../../protocol/reply.ts'
import { internalCommand } from '../commands/command.ts'
import type { CommandContext } from '../context.ts'
import { SHARDS_LEVEL } from '../history/versions.ts'
import type { TableJob } from '../tables/maintenance/definitions.ts'
import type { ShardTask } from './task-list.ts'
import {
  decodeTaskAnswer,
  encodeTaskAnswer,
  type ShardTaskResult,
  sendAnswer,
  taskResult,
} from './task-messages.ts'

/** Replies 1, or 0 if the task has ended or already has a result. */
export const finishShardTask = internalCommand(85, 'internal|task-result', {
  syntax: 'result:string',
  does: 'write',
  isNeverRefused: true,
  level: SHARDS_LEVEL,
  summary: "Sends the result of a shard's part of a task to the meta group.",
  execute: (context, [bytes]) => {
    const { tasks, isShard } = context.sharding
    const result = decodeTaskAnswer(bytes as Buffer)
    if (!isShard || result.kind !== 'result' || tasks.find(result.task) === null) return integerReply(0)
    sendResult(context, result)
    return integerReply(1)
  },
})

export function resultCommand(result: ShardTaskResult): { code: number; args: Buffer[] } {
  return { code: finishShardTask.code, args: [encodeTaskAnswer(result)] }
}

/** Answers those of the tasks whose export jobs have ended. */
export function answerEndedTasks(context: CommandContext, tasks: Iterable<ShardTask>): void {
  const results = [...tasks].flatMap((task) => resultOf(task, context.tables.maintenance.job(task.job)) ?? [])
  // The order of the task list differs between replicas. A table has only one task with an export job.
  results.sort((a, b) => a.task.tableId - b.task.tableId)
  for (const result of results) sendResult(context, result)
}

function sendResult(context: CommandContext, result: ShardTaskResult): void {
  context.sharding.tasks.delete(result.task)
  sendAnswer(context, result)
}

/** Null while the work goes on. */
function resultOf(task: ShardTask, job: TableJob | null): ShardTaskResult | null {
  if (task.kind === 'backfill') return null
  if (task.job === 0 && task.kind === 'flush') return taskResult(task, 'completed')
  if (task.job === 0 && task.kind === 'compact')
    return taskResult(task, 'failed', 'other flushes of the table are queued; try again when they have ended')
  // Only a cleanup job can be evicted while it runs.
  if (job === null) return taskResult(task, 'failed', 'the job left the history before its outcome was known')
  const { state, message, files, rows, node, holders } = job
  if (state === 'queued' || state === 'running') return null
  return { ...taskResult(task, state, message), files, rows, node, holders }
}
