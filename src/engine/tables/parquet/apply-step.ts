/** Applies a job step to the replicated state (Q17). A file is committed by its step, and deleted only afterwards. */
import { TablePlaces } from '../../../sql/rows/places.ts'
import type { CommandContext } from '../../context.ts'
import { endSchemaJob } from '../change-schema.ts'
import type { ColdFiles } from './cold-files.ts'
import { type Archive, isUnfinished, type Job, ONLY_DUE } from './definitions.ts'
import { enterOwners } from './enter-owners.ts'
import { finish, reached, summary } from './finish.ts'
import { freeFolder } from './folders.ts'
import { encodeFile, type JobStep } from './job-steps.ts'

type StepOf<K extends JobStep['kind']> = Extract<JobStep, { readonly kind: K }>

/** Returns false and changes nothing if the job has changed since the step was proposed. */
export function applyStep(context: CommandContext, step: JobStep): boolean {
  const job = context.tables.cold.job(step.job)
  if (job === null || !isUnfinished(job)) return false
  if (job.kind === 'schema') {
    if (step.kind === 'end') endSchemaJob(context, job, step.state, step.message)
    return step.kind === 'end'
  }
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
      return enterOwners(context, job, step)
  }
}

/** Takes a new file number, so that a file that the previous worker is still writing is never committed. */
function take({ tables, stampMs }: CommandContext, job: Job, { node, folder }: StepOf<'take'>): boolean {
  const { cold, catalogue } = tables
  const table = catalogue.tableById(job.tableId)
  if (job.kind !== 'flush' || table === null) return false
  const archive =
    cold.archiveOf(job.tableId) ?? newArchive(cold, job.tableId, table.options.storage, folder, stampMs)
  const isOnlyDue = job.changes === ONLY_DUE
  // Flush policies measure time from the last flush that covered all owners.
  const updatedMs = isOnlyDue ? archive.updatedMs : stampMs
  cold.putArchive({ ...archive, next: archive.next + 1, updatedMs })
  const changes = isOnlyDue ? ONLY_DUE : tables.changesOf(job.tableId)
  const { folder: place, next: file } = archive
  cold.putJob({ ...job, state: 'running', node, folder: place, file, changes }, stampMs)
  return true
}

/** In a directory that held another table's files, the numbering continues. */
function newArchive(
  cold: ColdFiles,
  tableId: number,
  storage: string,
  wanted: string,
  stampMs: number,
): Archive {
  const { folder, next, version } = freeFolder(cold.archives, wanted)
  const nothing = { files: 0, rows: 0, seq: 0, changes: 0, createdMs: stampMs, updatedMs: stampMs }
  return { ...nothing, folder, storage, tableId, first: next, next, version }
}

function enter(context: CommandContext, job: Job, step: StepOf<'enter'>): boolean {
  const { tables, rows, stampMs } = context
  const { cold } = tables
  const { file, seq, changes, holders } = step
  const archive = cold.archiveOf(job.tableId)
  if (archive === null || file.number !== job.file) return false
  rows.put(TablePlaces.ofRecord(job.tableId, '').file(file.number), encodeFile(file))
  const isDone = changes >= 0
  const grown = { ...archive, files: archive.files + 1, rows: archive.rows + file.rows }
  const progress = {
    seq,
    changes: isDone ? reached(job, archive, changes) : archive.changes,
    updatedMs: stampMs,
  }
  const next = isDone ? archive.next : archive.next + 1
  cold.putArchive({ ...removeFiles(context, grown, step), ...progress, next, version: archive.version + 1 })
  const written = { ...job, files: job.files + 1, rows: job.rows + file.rows, holders }
  if (isDone) finish(cold, written, changes, summary(written), stampMs)
  else cold.putJob({ ...written, file: archive.next }, stampMs)
  return true
}

function none(context: CommandContext, job: Job, step: StepOf<'none'>): boolean {
  const { tables, stampMs } = context
  const { cold } = tables
  const archive = cold.archiveOf(job.tableId)
  if (archive === null || step.file !== job.file) return false
  const { seq, changes, left } = step
  const progress = { seq, changes: reached(job, archive, changes), updatedMs: stampMs }
  cold.putArchive({ ...removeFiles(context, archive, step), ...progress, version: archive.version + 1 })
  const isEmptied = left.first > 0 && left.files === 0
  const message = isEmptied ? 'The table has no rows: its files are removed' : summary(job)
  finish(cold, job, changes, message, stampMs)
  return true
}

/** Returns the export directory without the files that the step makes obsolete. */
function removeFiles(
  { rows }: CommandContext,
  archive: Archive,
  { left }: Pick<StepOf<'none'>, 'left'>,
): Archive {
  if (left.first === 0) return archive
  const places = TablePlaces.ofRecord(archive.tableId, '')
  for (let i = archive.first; i < left.first; i++) rows.put(places.file(i), null)
  return { ...archive, ...left }
}

/** Ends the job. Any file that it was writing is orphaned. */
function end({ tables, stampMs }: CommandContext, job: Job, step: StepOf<'end'>): boolean {
  const { cold } = tables
  const { state, message, file } = step
  if (file >= 0 && file !== job.file) return false
  // The table's columns changed, so the job starts over.
  if (state === 'completed' && job.state === 'queued') return false
  const archive = cold.archiveOf(job.tableId)
  if (job.file >= 0 && archive !== null) cold.putArchive({ ...archive, version: archive.version + 1 })
  cold.putJob({ ...job, state, message: message === '' ? job.message : message, file: -1 }, stampMs)
  return true
}
