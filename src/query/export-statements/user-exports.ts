/** EXPORT USER DATA and SHOW EXPORT. Both concern only the caller's own data, whatever the caller's role. */

import { internalCommands } from '../../engine/commands/command-table.ts'
import { jobId } from '../../engine/tables/maintenance/definitions.ts'
import { CLUSTER_LIMIT_REPLY, USER_LIMIT_REPLY } from '../../engine/tables/maintenance/user-exports.ts'
import { limits } from '../../protocol/limits.ts'
import { integerOf } from '../../protocol/reply-elements.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { RunnerOf } from '../call.ts'
import { started } from '../runtime/outcome.ts'
import { answerOf, columnsOf } from '../system/small-answer.ts'
import { timestampOf } from '../system/system-row.ts'
import { execute, readBarrier } from '../waits.ts'

const EXPORT_COLUMNS = columnsOf({
  job_id: 'text',
  status: 'text',
  created_at: 'timestamp',
  message: 'text',
  download_url: 'text',
})

export const exportUserData: RunnerOf<'export user data'> = function* (call, { at }) {
  const { owner } = call.actor
  const command = { spec: internalCommands.beginUserExport, database: 0, args: [Buffer.from(owner)] }
  const number = integerOf(yield* execute(call.host.hosts.ofOwner(owner).group, command, call.options))
  const tooMany = (who: string, limit: 'userExports' | 'clusterExports'): SqlFailure =>
    new SqlFailure('TOO_MANY_EXPORTS', [who, `${limits[limit]}`, limit], at)
  if (number === USER_LIMIT_REPLY) throw tooMany('you have', 'userExports')
  if (number === CLUSTER_LIMIT_REPLY) throw tooMany('the cluster has', 'clusterExports')
  return started(`User data export started. Job ID: ${jobId({ kind: 'user_export', number })}`)
}

/** Newest first. As in KalamDB, an absent message or URL is an empty text. */
export const showExport: RunnerOf<'show export'> = function* (call) {
  const { user, owner } = call.actor
  const { group } = call.host.hosts.ofOwner(owner)
  yield* readBarrier(group, call.options)
  const own = group.state.tables.maintenance.userExports.filter((job) => job.owner === owner).reverse()
  const rows = own.map((job) => {
    const url = job.archive === null ? '' : `/v1/exports/${encodeURIComponent(user)}/${jobId(job)}`
    return [jobId(job), job.state, timestampOf(call.host, job.createdMs), job.message, url]
  })
  return answerOf(call, EXPORT_COLUMNS, rows)
}
