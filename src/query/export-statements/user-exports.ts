/** EXPORT USER DATA and SHOW EXPORT. Both concern only the caller's own data, whatever the caller's role. */

import { errorOfResult } from '../../api/command-error.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { jobId } from '../../engine/tables/maintenance/definitions.ts'
import { CLUSTER_LIMIT_REPLY, USER_LIMIT_REPLY } from '../../engine/tables/maintenance/user-exports.ts'
import { MAINTENANCE_LEVEL } from '../../protocol/cluster-versions.ts'
import { limits } from '../../protocol/limits.ts'
import { integerOf } from '../../protocol/reply-elements.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { CallbackRunnerOf } from '../call.ts'
import { failed, refusedWith, startedResult } from '../runtime/outcome.ts'
import { answerRowsCallback, columnsOf } from '../system/small-answer.ts'
import { timestampOf } from '../system/system-row.ts'

const EXPORT_COLUMNS = columnsOf({
  job_id: 'text',
  status: 'text',
  created_at: 'timestamp',
  message: 'text',
  download_url: 'text',
})

export const exportUserData: CallbackRunnerOf<'export user data'> = (host, call, { at }, done) => {
  if (call.environment.clusterVersion < MAINTENANCE_LEVEL) return done(refusedWith('UPGRADING'))
  const command = {
    spec: internalCommands.beginUserExport,
    database: 0,
    args: [Buffer.from(call.actor.owner)],
  }
  host.hosts.ofOwner(call.actor.owner).group.execute(command, call.options, (result) => {
    const error = errorOfResult(result)
    if (error !== null) return done({ kind: 'error', error })
    const refuse = (...values: string[]): void => done(failed(new SqlFailure('TOO_MANY_EXPORTS', values, at)))
    const number = integerOf(result.reply)
    if (number === USER_LIMIT_REPLY) refuse('you have', `${limits.userExports}`, 'userExports')
    else if (number === CLUSTER_LIMIT_REPLY)
      refuse('the cluster has', `${limits.clusterExports}`, 'clusterExports')
    else done(startedResult(`User data export started. Job ID: ${jobId({ kind: 'user_export', number })}`))
  })
}

/** Newest first. As in KalamDB, an absent message or URL is an empty text. */
export const showExport: CallbackRunnerOf<'show export'> = (host, call, _statement, done) => {
  const { user, owner } = call.actor
  const { group } = host.hosts.ofOwner(owner)
  group.readBarrier(call.options, (code) => {
    if (code !== null) return done(refusedWith(code))
    const own = group.state.tables.maintenance.userExports.filter((job) => job.owner === owner).reverse()
    const rows = own.map((job) => {
      const url = job.archive === null ? '' : `/v1/exports/${encodeURIComponent(user)}/${jobId(job)}`
      return [jobId(job), job.state, timestampOf(host, job.createdMs), job.message, url]
    })
    done(answerRowsCallback(call, EXPORT_COLUMNS, rows))
  })
}
