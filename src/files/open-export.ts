/** Download of a user's archive. Only its owner can read it: no role gives access to the exports of others. */

import { actorOf, missingActorCode } from '../api/actor.ts'
import type { ExecuteOptions } from '../api/execute.ts'
import type { ExportRequest, FileReader } from '../api/files.ts'
import { clusterError, type StatementError } from '../api/sql.ts'
import { CHUNK_BYTES } from '../engine/files/file-records.ts'
import { jobId, jobNumber } from '../engine/tables/parquet/definitions.ts'
import {
  type DownloadableExport,
  isDownloadable,
  type UserArchives,
} from '../parquet/user-exports/user-archives.ts'
import { filesOf } from '../query/export-statements/storages.ts'
import type { QueryHost } from '../query/host.ts'
import { absentShard } from '../query/runtime/outcome.ts'
import { SqlFailure } from '../sql/errors/failure.ts'

type Done = (file: FileReader | StatementError) => void

export function openExport(
  { hosts, clock }: QueryHost,
  { user, id }: ExportRequest,
  options: ExecuteOptions,
  done: Done,
): void {
  const answer: Done = (file) => clock.defer(() => done(file))
  const home = hosts.idOfOwner(user)
  const host = hosts.serving(home)
  if (host === undefined) return answer(absentShard(home).error)
  const { group } = host
  group.readBarrier({ ...options, consistency: 'linearizable' }, (code) => {
    const caller = actorOf(options.principal)
    if (code !== null || caller === null)
      return answer(clusterError(code ?? missingActorCode(options.principal)))
    if (caller.user !== user) return answer(failure('FOREIGN_EXPORT'))
    const job = group.state.tables.parquet.job(jobNumber(id))
    if (job === null || jobId(job) !== id || job.owner !== caller.owner || !isDownloadable(job))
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
    const timer = clock.setTimer(Math.max(0, options.deadlineMs - clock.monotonicMs()), () => end(false))
    archives.prepare(job, (error) => end(error === null))
  })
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

function failure(
  code: 'FOREIGN_EXPORT' | 'EXPORT_NOT_FOUND' | 'FILE_REMOVED',
  ...values: string[]
): StatementError {
  return { kind: 'sql', failure: new SqlFailure(code, values) }
}
