/** Applies a job step to the replicated state (Q17). A file is committed by its step, and deleted only afterwards. */

import { TableKeyspace } from '../../../sql/rows/storage-keys.ts'
import type { CommandContext } from '../../context.ts'
import { sendAnswer } from '../../shards/task-messages.ts'
import { scheduleFlushTask } from '../../shards/task-scheduling.ts'
import { endSchemaJob } from '../change-schema.ts'
import { commitOwnerFiles } from './commit-owner-files.ts'
import {
  type ExportDirectory,
  isFlush,
  isTask,
  isUnfinished,
  ONLY_DUE,
  type TableJob,
} from './definitions.ts'
import { freeDirectory } from './directories.ts'
import { finish, reached, successMessage, summary } from './finish.ts'
import { encodeFile, type JobStep } from './job-steps.ts'
import { stepTask } from './tasks.ts'

type StepOf<K extends JobStep['kind']> = Extract<JobStep, { readonly kind: K }>

/** Returns false if the job has changed since the step was proposed, or must wait for its directory. */
export function applyStep(context: CommandContext, step: JobStep): boolean {
  const job = context.tables.maintenance.job(step.job)
  if (job === null || !isUnfinished(job)) return false
  if (job.kind === 'schema') {
    if (step.kind === 'end')
      endSchemaJob(context, { ...job, ...(step.cause && { cause: step.cause }) }, step.state, step.message)
    if (step.kind !== 'progress') return step.kind === 'end'
    const { phase: message, done: rows, total: changes } = step
    context.tables.maintenance.putJob({ ...job, message, rows, changes }, context.stampMs)
    return true
  }
  if (step.kind === 'progress') return false
  if (isTask(job)) return stepTask(context, job, step)
  switch (step.kind) {
    case 'take':
      return take(context, job, step)
    case 'enter':
      return enter(context, job, step)
    case 'none':
      return none(context, job, step)
    case 'end':
      return end(context, job, step)
    case 'owners':
      return commitOwnerFiles(context, job, step)
  }
}

/** Takes a new file number, so that a file that the previous worker is still writing is never committed. */
function take(context: CommandContext, job: TableJob, { node, folder }: StepOf<'take'>): boolean {
  const { tables, sharding, stampMs } = context
  const { maintenance, definitions } = tables
  const table = definitions.tableById(job.tableId)
  if (!isFlush(job) || table === null) return false
  const known = maintenance.directoryOf(job.tableId)
  if (known === null && sharding.isShard) {
    // The meta group chooses the directory, and each job asks for it once.
    if (job.folder !== '') return false
    sendAnswer(context, { kind: 'directory', tableId: job.tableId, folder })
    maintenance.putJob({ ...job, folder }, stampMs)
    return false
  }
  const directory = known ?? newDirectory(context, job.tableId, table.options.storage, folder)
  const isOnlyDue = job.changes === ONLY_DUE
  // Flush policies measure time from the last flush that covered all owners.
  const updatedMs = isOnlyDue ? directory.updatedMs : stampMs
  maintenance.putDirectory({ ...directory, next: directory.next + 1, updatedMs })
  const changes = isOnlyDue ? ONLY_DUE : tables.changesOf(job.tableId)
  const { folder: path, next: file } = directory
  maintenance.putJob({ ...job, state: 'running', node, folder: path, file, changes }, stampMs)
  return true
}

/** In a directory that held another table's files, the numbering continues. */
export function newDirectory(
  { tables, sharding, stampMs }: CommandContext,
  tableId: number,
  storage: string,
  preferred: string,
): ExportDirectory {
  const { folder, next, version } = freeDirectory(
    tables.maintenance.directories,
    preferred,
    sharding.hasShards,
  )
  const nothing = { files: 0, rows: 0, seq: 0, changes: 0, createdMs: stampMs, updatedMs: stampMs }
  return { ...nothing, folder, storage, tableId, first: next, next, version }
}

function enter(context: CommandContext, job: TableJob, step: StepOf<'enter'>): boolean {
  const { tables, rows, stampMs } = context
  const { maintenance } = tables
  const { file, seq, changes, holders } = step
  const directory = maintenance.directoryOf(job.tableId)
  if (directory === null || file.number !== job.file) return false
  rows.put(TableKeyspace.ofRecord(job.tableId, '').file(file.number), encodeFile(file))
  const isDone = changes >= 0
  const grown = { ...directory, files: directory.files + 1, rows: directory.rows + file.rows }
  const progress = {
    seq,
    changes: isDone ? reached(job, directory, changes) : directory.changes,
    updatedMs: stampMs,
  }
  const next = isDone ? directory.next : directory.next + 1
  maintenance.putDirectory({
    ...removeFiles(context, grown, step),
    ...progress,
    next,
    version: directory.version + 1,
  })
  const written = { ...job, files: job.files + 1, rows: job.rows + file.rows, holders }
  if (isDone) finish(maintenance, written, changes, summary(written), stampMs)
  else maintenance.putJob({ ...written, file: directory.next }, stampMs)
  return true
}

function none(context: CommandContext, job: TableJob, step: StepOf<'none'>): boolean {
  const { tables, stampMs } = context
  const { maintenance } = tables
  const directory = maintenance.directoryOf(job.tableId)
  if (directory === null || step.file !== job.file) return false
  const { seq, changes, left } = step
  const progress = { seq, changes: reached(job, directory, changes), updatedMs: stampMs }
  maintenance.putDirectory({
    ...removeFiles(context, directory, step),
    ...progress,
    version: directory.version + 1,
  })
  const isEmptied = left.first > 0 && left.files === 0
  const message = isEmptied ? 'The table has no rows: its files are removed' : summary(job)
  finish(maintenance, job, changes, message, stampMs)
  return true
}

/** Returns the export directory without the files that the step makes obsolete. */
function removeFiles(
  { rows }: CommandContext,
  directory: ExportDirectory,
  { left }: Pick<StepOf<'none'>, 'left'>,
): ExportDirectory {
  if (left.first === 0) return directory
  const keyspace = TableKeyspace.ofRecord(directory.tableId, '')
  for (let i = directory.first; i < left.first; i++) rows.put(keyspace.file(i), null)
  return { ...directory, ...left }
}

/** Ends the job. Any file that it was writing is orphaned. */
function end(context: CommandContext, job: TableJob, step: StepOf<'end'>): boolean {
  const { tables, stampMs, engineLevel } = context
  const { maintenance } = tables
  const { state, file } = step
  if (file >= 0 && file !== job.file) return false
  // The table's columns changed, so the job starts over.
  if (state === 'completed' && job.state === 'queued') return false
  const directory = maintenance.directoryOf(job.tableId)
  if (job.file >= 0 && directory !== null)
    maintenance.putDirectory({ ...directory, version: directory.version + 1 })
  const text = step.message || job.message
  const message = state === 'completed' ? successMessage(job, text, engineLevel) : text
  maintenance.putJob({ ...job, state, message, file: -1 }, stampMs)
  scheduleFlushTask(context, job.tableId)
  return true
}
