/** BACKUP DATABASE: queues a job, which the leader runs (backup/requested-backups.ts). */

import { type BackupParameters, namesBelow } from '../../api/backup-root.ts'
import { errorOfResult } from '../../api/command-error.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { jobId } from '../../engine/tables/maintenance/definitions.ts'
import { limits } from '../../protocol/limits.ts'
import { integerOf } from '../../protocol/reply-elements.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { CallbackRunnerOf } from '../call.ts'
import { failed, startedResult } from '../runtime/outcome.ts'

export const backupDatabase: CallbackRunnerOf<'backup database'> = (host, call, { path, at }, done) => {
  const root = host.backupRoot()
  if (root === null) throw new SqlFailure('NO_BACKUP_ROOT', [], at)
  const names = namesBelow(root, path)
  if (typeof names === 'string') throw new SqlFailure('INVALID_BACKUP_PATH', [names], at)
  const parameters: BackupParameters = { backup_path: path }
  const args = [Buffer.from('backup'), Buffer.from(JSON.stringify(parameters))]
  host.group.execute({ spec: internalCommands.beginTask, database: 0, args }, call.options, (result) => {
    const error = errorOfResult(result)
    if (error !== null) return done({ kind: 'error', error })
    const number = integerOf(result.reply)
    if (number === 0) return done(failed(new SqlFailure('TOO_MANY_BACKUPS', [`${limits.sqlTasks}`], at)))
    done(startedResult(`Database backup started to '${path}'. Job ID: ${jobId({ kind: 'backup', number })}`))
  })
}
