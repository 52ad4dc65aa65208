/**
 * Commit of the per-owner files of a USER table (Q17), many owners per command. Each owner's file is committed
 * independently, provided that nothing but ordinary writes has happened to the owner since the file was written.
 */

import type { CommandContext } from '../../context.ts'
import { type ExportDirectory, ONLY_DUE, OUTDATED, type TableJob } from './definitions.ts'
import { finish, reached, summary } from './finish.ts'
import { encodeFile, type JobStep, type OwnerStep } from './job-steps.ts'
import {
  encodeOwnerDirectory,
  FILES_MAX,
  noteWritten,
  type OwnerDirectory,
  OwnerRecords,
  ownerPart,
  readCounts,
  readOwnerDirectory,
} from './owner-records.ts'

type Step = Extract<JobStep, { readonly kind: 'owners' }>
type Held = Pick<ExportDirectory, 'files' | 'rows'>

const NONE: Held = { files: 0, rows: 0 }

export function commitOwnerFiles(context: CommandContext, job: TableJob, step: Step): boolean {
  const { tables, stampMs } = context
  const { maintenance } = tables
  const { owners, changes, holders } = step
  const directory = maintenance.directoryOf(job.tableId)
  if (directory === null || step.file !== job.file) return false
  needOwners(context, job.tableId, owners)
  const version = directory.version + 1
  let { files, rows } = directory
  const written = { ...job, holders }
  for (const owner of owners) {
    const change = commitOwnerFile(context, job.tableId, owner, version)
    // Even if the file is not committed, because nodes then have a surplus file to delete.
    maintenance.changedDirectories.add(directory.folder, owner.owner)
    if (change === null) continue
    files += change.files
    rows += change.rows
    if (owner.file === null) continue
    written.files++
    written.rows += owner.file.rows
  }
  const isDone = changes >= 0
  const next = isDone ? directory.next : directory.next + 1
  const updatedMs = job.changes === ONLY_DUE ? directory.updatedMs : stampMs
  const now = { ...directory, files, rows, next, version, updatedMs }
  maintenance.putDirectory(isDone ? { ...now, changes: reachedBy(job, directory, changes) } : now)
  if (isDone) finish(maintenance, written, changes, summary(written), stampMs)
  else maintenance.putJob({ ...written, file: directory.next }, stampMs)
  return true
}

/** Owners who are below the policy's threshold keep the table from being up to date. */
function reachedBy(job: TableJob, directory: ExportDirectory, changes: number): number {
  if (job.changes !== ONLY_DUE) return reached(job, directory, changes)
  return directory.changes === OUTDATED ? 0 : directory.changes
}

/** All rows that are not in memory cause a single miss. */
function needOwners({ rows }: CommandContext, tableId: number, owners: readonly OwnerStep[]): void {
  const records = new OwnerRecords(tableId)
  const parts = owners.map(({ owner }) => ownerPart(owner))
  rows.need(parts.flatMap((part) => [records.folder(part), records.counts(part)]))
  rows.needEach(owners, ({ owner, left }) => {
    if (left.first === 0) return
    const { from, to } = records.files(ownerPart(owner), left.first)
    rows.range(from, to, FILES_MAX, 0)
  })
}

/** Returns the change in files and exported rows, or null if the owner's state no longer matches the step. */
function commitOwnerFile(
  context: CommandContext,
  tableId: number,
  { owner, before, unwritten, file, seq, isAll, left }: OwnerStep,
  version: number,
): Held | null {
  const { rows, tables, stampMs } = context
  const table = tables.definitions.tableById(tableId)
  const records = new OwnerRecords(tableId)
  const part = ownerPart(owner)
  const folder = readOwnerDirectory(rows.get(records.folder(part)))
  const counts = readCounts(rows.get(records.counts(part)))
  // The owner's rows were purged, or the owner has been recreated since.
  if (table === null || (folder?.seq ?? 0) !== before || counts.unwritten < unwritten) return null
  if (file !== null) rows.put(records.file(part, file.number), encodeFile(file))
  const grown = {
    files: (folder?.files ?? 0) + (file === null ? 0 : 1),
    rows: (folder?.rows ?? 0) + (file?.rows ?? 0),
    first: folder?.first ?? file?.number ?? 0,
  }
  const now: OwnerDirectory = {
    ...(left.first === 0 ? grown : left),
    seq: Math.max(before, seq),
    version,
    createdMs: folder?.createdMs ?? stampMs,
    updatedMs: stampMs,
  }
  if (left.first > 0) {
    const { from, to } = records.files(part, left.first)
    for (const { key } of rows.range(from, to, FILES_MAX, 0)) rows.putIndex(key, null)
  }
  rows.put(records.folder(part), now.files === 0 ? null : encodeOwnerDirectory(now))
  if (isAll) noteWritten(context, table, part, unwritten)
  const { files, rows: held } = folder ?? NONE
  return { files: now.files - files, rows: now.rows - held }
}
