/** What a flush says when all is written. */

import type { ColdFiles } from './cold-files.ts'
import { type Archive, type Job, ONLY_DUE } from './definitions.ts'

/** What the folder is up to date with. Columns that changed under the flush leave that to the next one. */
export function reached(job: Job, archive: Archive, changes: number): number {
  return job.changes === 0 ? archive.changes : changes
}

/** All is written and counts. The job ends when its node has the folder in order, manifest.json included. */
export function finish(cold: ColdFiles, job: Job, changes: number, message: string, stampMs: number): void {
  const isWhole = job.changes !== 0 && job.changes !== ONLY_DUE
  cold.putJob({ ...job, file: -1, changes: isWhole ? changes : job.changes, message }, stampMs)
}

export function summary({ rows, files }: Job): string {
  return files === 0 ? 'Nothing was left to write' : `Wrote ${rows} row(s) to ${files} file(s)`
}
