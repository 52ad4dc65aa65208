/** Task results (M12): a leader job of a shard that answers the tasks whose Parquet export jobs have ended. */

import type { AppliedState, LeaderJob, OwnCommand } from '../../api/group.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import type { ShardTask } from '../../engine/shards/task-list.ts'
import { encodeTaskAnswer, type ShardTaskResult, taskResult } from '../../engine/shards/task-messages.ts'
import type { TableJob } from '../../engine/tables/parquet/definitions.ts'

/** The most results that one pass proposes. */
const BATCH_RESULTS = 200

export function taskResults({ sharding, tables }: Pick<AppliedState, 'sharding' | 'tables'>): LeaderJob {
  return {
    name: 'task_results',
    intervalMs: 50,
    *run(pass) {
      const results = [...sharding.tasks.all].flatMap(
        (task) => resultOf(task, tables.parquet.job(task.job)) ?? [],
      )
      for (const result of results.slice(0, BATCH_RESULTS)) pass.propose(resultCommand(result))
      if (results.length > 0) yield* pass.sleep(0)
    },
  }
}

export function resultCommand(result: ShardTaskResult): OwnCommand {
  return { code: internalCommands.finishShardTask.code, args: [encodeTaskAnswer(result)] }
}

/** Null while the work goes on. */
function resultOf(task: ShardTask, job: TableJob | null): ShardTaskResult | null {
  if (task.kind === 'backfill') return null
  if (task.job === 0 && task.kind === 'flush') return taskResult(task, 'completed')
  if (task.job === 0 && task.kind === 'compact')
    return taskResult(task, 'failed', 'other flushes of the table are queued; try again when they have ended')
  if (job === null) return taskResult(task, 'failed', 'the job left the history before its outcome was known')
  const { state, message, files, rows, node, holders } = job
  if (state === 'queued' || state === 'running') return null
  return { ...taskResult(task, state, message), files, rows, node, holders }
}
