/**
 * Tasks: the jobs that belong to no table, such as backups. The leader takes a task before it works on it, which starts
 * a new attempt. Only the newest attempt can end the task, so a deposed leader cannot report an outcome.
 */

import { limits } from '../../../protocol/limits.ts'
import { integerReply } from '../../../protocol/reply.ts'
import { internalCommand } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { MAINTENANCE_LEVEL } from '../../history/versions.ts'
import type { TableJob, TaskKind } from './definitions.ts'
import type { JobStep } from './job-steps.ts'

/**
 * Replies with the job's number, or 0 if `limits.sqlTasks` of that kind are unfinished. A queued task with the same
 * parameters is reused. A running one is not, because it may have read the state before the caller's last write.
 */
export const beginTask = internalCommand(88, 'internal|task', {
  syntax: 'kind:string parameters:string',
  does: 'write',
  level: MAINTENANCE_LEVEL,
  summary: 'Queues a job that belongs to no table, such as a backup.',
  execute: (context, args) => {
    const { tables, stampMs } = context
    const { maintenance } = tables
    const [kind, parameters] = args.map(String) as [TaskKind, string]
    const unfinished = maintenance.tasks(kind)
    const same = unfinished.find((job) => job.state === 'queued' && job.parameters === parameters)
    if (same !== undefined) return integerReply(same.number)
    if (unfinished.length >= limits.sqlTasks) return integerReply(0)
    // Only a command that takes a revision is audited.
    context.touch()
    const noTable = { tableId: 0, namespace: '', table: '', folder: '' }
    return integerReply(maintenance.addJob({ ...noTable, kind, state: 'queued', parameters }, stampMs).number)
  },
})

/** Applies `take` or `end` to an unfinished task. Returns false if the step belongs to an earlier attempt. */
export function stepTask({ tables, stampMs }: CommandContext, job: TableJob, step: JobStep): boolean {
  if (step.kind === 'take') {
    const { node, folder } = step
    tables.maintenance.putJob({ ...job, state: 'running', node, folder, file: job.file + 1 }, stampMs)
    return true
  }
  if (step.kind !== 'end' || (step.file >= 0 && step.file !== job.file)) return false
  tables.maintenance.putJob({ ...job, state: step.state, message: step.message }, stampMs)
  return true
}
