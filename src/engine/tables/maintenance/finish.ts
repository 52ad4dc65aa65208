/** Completion of a flush, once all its files are written. */

import { FIXES_17_LEVEL } from '../../history/versions.ts'
import { type ExportDirectory, ONLY_DUE, type TableJob } from './definitions.ts'
import type { MaintenanceState } from './maintenance-state.ts'

export const FILES_REMOVED = 'Removed the files of the table'

/** The change count that the directory is now current with. If columns changed during the flush, it stays as it was. */
export function reached(job: TableJob, directory: ExportDirectory, changes: number): number {
  return job.changes === 0 ? directory.changes : changes
}

/** All files are committed. The job itself ends once its node has tidied the directory, including manifest.json. */
export function finish(
  maintenance: MaintenanceState,
  job: TableJob,
  changes: number,
  message: string,
  stampMs: number,
): void {
  const isWhole = job.changes !== 0 && job.changes !== ONLY_DUE
  maintenance.putJob({ ...job, file: -1, changes: isWhole ? changes : job.changes, message }, stampMs)
}

export function summary({ rows, files }: TableJob): string {
  return files === 0 ? 'Nothing was left to write' : `Wrote ${rows} row(s) to ${files} file(s)`
}

/** KalamDB's clients look for the word "completed" in the message of a compaction. */
export function successMessage({ kind }: TableJob, message: string, level: number): string {
  return kind === 'compact' && level >= FIXES_17_LEVEL ? `Compaction completed. ${message}` : message
}
