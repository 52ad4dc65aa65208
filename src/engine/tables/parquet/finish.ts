/** Completion of a flush, once all its files are written. */

import type { ColdFiles } from './cold-files.ts'
import { type Archive, type Job, ONLY_DUE } from './definitions.ts'

/** The change count that the directory is now current with. If columns changed during the flush, it stays as it was. */
export function reached(job: Job, archive: Archive, changes: number): number {
  return job.changes === 0 ? archive.changes : changes
}

/** All files are committed. The job itself ends once its node has tidied the directory, including manifest.json. */
export function finish(cold: ColdFiles, job: Job, changes: number, message: string, stampMs: number): void {
  const isWhole = job.changes !== 0 && job.changes !== ONLY_DUE
  cold.putJob({ ...job, file: -1, changes: isWhole ? changes : job.changes, message }, stampMs)
}

export function summary({ rows, files }: Job): string {
  return files === 0 ? 'Nothing was left to write' : `Wrote ${rows} row(s) to ${files} file(s)`
}
