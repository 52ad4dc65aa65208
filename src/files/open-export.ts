/** Download of a user's archive from this node. */

import type { FileReader } from '../api/files.ts'
import { clusterError, type StatementError } from '../api/sql.ts'
import { CHUNK_BYTES } from '../engine/files/file-records.ts'
import { jobId, jobNumber } from '../engine/tables/maintenance/definitions.ts'
import {
  type DownloadableExport,
  isDownloadable,
  type UserArchives,
} from '../parquet/user-exports/user-archives.ts'
import { filesOf } from '../query/export-statements/storages.ts'
import type { QueryHost } from '../query/host.ts'
import { SqlFailure } from '../sql/errors/failure.ts'

type Done = (file: FileReader | StatementError) => void

/** Authorization and the read barrier are up to the caller. `answer` may be called at once. */
export function openExport(
  host: QueryHost,
  owner: string,
  id: string,
  deadlineMs: number,
  answer: Done,
): void {
  const { group, clock } = host
  const job = group.state.tables.maintenance.job(jobNumber(id))
  if (job === null || jobId(job) !== id || job.owner !== owner || !isDownloadable(job))
    return answer(failure('EXPORT_NOT_FOUND'))
  const { archives } = filesOf(host)
  let isAnswered = false
  const end = (isReady: boolean): void => {
    if (isAnswered) return
    isAnswered = true
    timer.cancel()
    const busy = clusterError(
      'OVERLOADED',
      'this node could not get a copy of the export in time: try again, or start a new export if this persists',
    )
    answer(isReady ? readerOf(archives, job) : busy)
  }
  const timer = clock.setTimer(Math.max(0, deadlineMs - clock.monotonicMs()), () => end(false))
  archives.prepare(job, (error) => end(error === null))
}

function readerOf(archives: UserArchives, job: DownloadableExport): FileReader {
  const id = jobId(job)
  const name = `${id}.zip`
  return {
    // An export never changes, so its id serves as the hash that validates caches and ranges.
    ref: { id, sub: '', name, size: job.archive.bytes, mime: 'application/zip', sha256: id },
    read: (offset, done) =>
      archives.read(job, Math.min(offset, job.archive.bytes - 1), CHUNK_BYTES, (error, chunk) => {
        if (error !== null) done(failure('FILE_REMOVED', name))
        else done(offset < job.archive.bytes ? chunk : null)
      }),
  }
}

function failure(code: 'EXPORT_NOT_FOUND' | 'FILE_REMOVED', ...values: string[]): StatementError {
  return { kind: 'sql', failure: new SqlFailure(code, values) }
}
