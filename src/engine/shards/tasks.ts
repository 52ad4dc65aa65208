/** Tasks at apply (M12): what a shard does with an order, and the meta group with an answer. */

import { must } from '../../lib/assert.ts'
import { groupOfOwner } from '../../protocol/shards.ts'
import { queuePurge, removePurgedAccount } from '../accounts/user-purge.ts'
import type { CommandContext } from '../context.ts'
import { applyStep, newDirectory } from '../tables/maintenance/apply-step.ts'
import { beginCompaction, beginFlush } from '../tables/maintenance/commands.ts'
import { type ExportDirectory, jobNumber } from '../tables/maintenance/definitions.ts'
import { FILES_REMOVED, successMessage, summary } from '../tables/maintenance/finish.ts'
import type { ShardTask, ShardTaskId } from './task-list.ts'
import { decodeTaskAnswer, decodeTaskOrder, type ShardTaskResult, sendOrder } from './task-messages.ts'
import { answerEndedTasks } from './task-results.ts'
import { endTask, scheduleFlushTask } from './task-scheduling.ts'

/** In a shard, after the schema and the accounts of the order's record. */
export function applyTaskOrder(context: CommandContext, bytes: Buffer): void {
  const { sharding, rows, stampMs } = context
  const order = decodeTaskOrder(bytes)
  switch (order.kind) {
    case 'begin':
      sharding.tasks.put({ ...order.task, job: beginJob(context, order.task) })
      return answerEndedTasks(context, [must(sharding.tasks.find(order.task), 'task')])
    case 'end':
      return abandon(context, order.task)
    case 'directory':
      return adoptDirectory(context, order.directory)
    case 'purge':
      if (groupOfOwner(order.owner, sharding.count) === sharding.group) queuePurge(rows, order.owner, stampMs)
  }
}

function beginJob(context: CommandContext, { kind, tableId }: ShardTaskId): number {
  if (kind === 'flush') return beginFlush(context, tableId, false)
  if (kind === 'compact') return beginCompaction(context, tableId)
  return kind === 'cleanup' ? Math.max(0, jobNumber(context.tables.maintenance.cleanupOf(tableId))) : 0
}

function abandon(context: CommandContext, id: ShardTaskId): void {
  const { tasks } = context.sharding
  const task = tasks.find(id)
  if (task === null) return
  tasks.delete(task)
  const message = 'the job that started it was killed, or has failed in another shard'
  if (task.kind !== 'cleanup')
    applyStep(context, { kind: 'end', job: task.job, file: -1, state: 'cancelled', message })
}

/** Each shard numbers its owners' files itself, after those that it or the meta group ever had in the directory. */
function adoptDirectory(context: CommandContext, chosen: ExportDirectory): void {
  const own = newDirectory(context, chosen.tableId, chosen.storage, chosen.folder)
  const next = Math.max(own.next, chosen.next)
  const version = Math.max(own.version, chosen.version)
  context.tables.maintenance.putDirectory({ ...own, first: next, next, version })
}

/** In the meta group, when an outbox item is delivered. */
export function applyTaskAnswer(context: CommandContext, shard: number, bytes: Buffer): void {
  const { tasks } = context.sharding
  const answer = decodeTaskAnswer(bytes)
  if (answer.kind === 'purged') return removePurgedAccount(context, answer.name, answer.revision)
  if (answer.kind === 'directory') return chooseDirectory(context, answer.tableId, answer.folder)
  const found = tasks.find(answer.task)
  if (!found?.waiting.includes(shard)) return
  const task = { ...found, waiting: found.waiting.filter((other) => other !== shard) }
  tasks.put(task)
  if (task.kind !== 'backfill') advanceJob(context, task, shard, answer)
  // The index backfill job then ends the change, as it does without shards.
  else if (answer.state !== 'completed')
    tasks.put({ ...task, waiting: [], problem: answer.message, cause: answer.cause })
}

/** One group chooses for all, or a table renamed between two shards' first flushes would get two directories. */
function chooseDirectory(context: CommandContext, tableId: number, preferred: string): void {
  const { definitions, maintenance } = context.tables
  const table = definitions.tableById(tableId)
  if (table === null || maintenance.directoryOf(tableId) !== null) return
  const directory = newDirectory(context, tableId, table.options.storage, preferred)
  maintenance.putDirectory(directory)
  sendOrder(context, { kind: 'directory', directory })
}

/** Adds a shard's result to the task's job, which ends with the first failure or the last success. */
function advanceJob(context: CommandContext, task: ShardTask, shard: number, result: ShardTaskResult): void {
  const { tables, stampMs, engineLevel } = context
  const { state } = result
  const before = tables.maintenance.job(task.job)
  // Even a running cleanup job can be evicted from the history.
  if (before === null) return endTask(context, task)
  const hasAll = (node: string): boolean => before.files === 0 || before.holders.includes(node)
  const holders = result.files === 0 ? before.holders : result.holders.filter(hasAll)
  const job = {
    ...before,
    files: before.files + result.files,
    rows: before.rows + result.rows,
    node: result.node || before.node,
    holders,
  }
  if (state === 'completed' && task.waiting.length > 0) return tables.maintenance.putJob(job, stampMs)
  const success = job.kind === 'cleanup' ? FILES_REMOVED : successMessage(job, summary(job), engineLevel)
  const message = state === 'completed' ? success : `In shard ${shard}: ${result.message}`
  tables.maintenance.putJob({ ...job, state, message }, stampMs)
  endTask(context, task)
  scheduleFlushTask(context, task.tableId)
}
