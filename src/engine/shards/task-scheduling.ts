/** Task scheduling (M12): the meta group begins and ends tasks, so that they match its definitions and jobs. */

import { isOwned, type TableDefinition } from '../../sql/schema/definition.ts'
import type { CommandContext } from '../context.ts'
import { jobNumber } from '../tables/maintenance/definitions.ts'
import { workOf } from '../write-plans/backfill.ts'
import type { ShardingView } from './sharding.ts'
import type { ShardTask } from './task-list.ts'
import { sendOrder } from './task-messages.ts'

/** Whether this is the meta group and the table's rows are elsewhere, so counts and scans mean nothing here. */
export function isInShards({ hasShards }: ShardingView, table: TableDefinition | null): boolean {
  return hasShards && table !== null && isOwned(table)
}

/** Call it after a table was replaced or dropped. A backfill is valid only for one definition. */
export function scheduleTableTasks(context: CommandContext, before: TableDefinition | null): void {
  if (before === null || !isInShards(context.sharding, before)) return
  const { definitions, maintenance } = context.tables
  const tableId = before.id
  const table = definitions.tableById(tableId)
  endTask(context, context.sharding.tasks.of(tableId, 'backfill'))
  if (table !== null && workOf(table).length > 0) beginTask(context, tableId, 'backfill', 0)
  scheduleFlushTask(context, tableId)
  const cleanup = table === null ? maintenance.job(jobNumber(maintenance.cleanupOf(tableId))) : null
  if (cleanup?.state === 'running') beginTask(context, tableId, 'cleanup', cleanup.number)
}

/** Call it after a table's queue of flushes has changed. Only the first one has a task. */
export function scheduleFlushTask(context: CommandContext, tableId: number): void {
  const { sharding, tables, stampMs } = context
  if (!sharding.hasShards) return
  const job = isInShards(sharding, tables.definitions.tableById(tableId))
    ? tables.maintenance.flushOf(tableId)
    : null
  const task = sharding.tasks.of(tableId, 'flush') ?? sharding.tasks.of(tableId, 'compact')
  if (job?.state === 'queued') tables.maintenance.putJob({ ...job, state: 'running' }, stampMs)
  if (task?.job === job?.number) return
  endTask(context, task)
  if (job !== null) beginTask(context, tableId, job.kind === 'compact' ? 'compact' : 'flush', job.number)
}

function beginTask(context: CommandContext, tableId: number, kind: ShardTask['kind'], job: number): void {
  const { tasks, version, count } = context.sharding
  const task = { kind, tableId, record: version + 1 }
  tasks.put({ ...task, job, waiting: Array.from({ length: count }, (_, at) => at + 1) })
  sendOrder(context, { kind: 'begin', task })
}

/** After the last success, no shard lists the task any more. */
export function endTask(context: CommandContext, task: ShardTask | null): void {
  if (task === null) return
  context.sharding.tasks.delete(task)
  if (task.waiting.length > 0 || task.problem !== '') sendOrder(context, { kind: 'end', task })
}
