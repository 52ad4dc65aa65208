/** BACKUP DATABASE: queues a job, which the leader runs (backup/requested-backups.ts). */

import { type BackupParameters, namesBelow } from '../../api/backup-root.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { jobId } from '../../engine/tables/maintenance/definitions.ts'
import { limits } from '../../protocol/limits.ts'
import { integerOf } from '../../protocol/reply-elements.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { RunnerOf } from '../call.ts'
import { started } from '../runtime/outcome.ts'
import { execute } from '../waits.ts'

export const backupDatabase: RunnerOf<'backup database'> = function* (call, { path, at }) {
  const root = call.host.backupRoot()
  if (root === null) throw new SqlFailure('NO_BACKUP_ROOT', [], at)
  const names = namesBelow(root, path)
  if (typeof names === 'string') throw new SqlFailure('INVALID_BACKUP_PATH', [names], at)
  const parameters: BackupParameters = { backup_path: path }
  const args = [Buffer.from('backup'), Buffer.from(JSON.stringify(parameters))]
  const command = { spec: internalCommands.beginTask, database: 0, args }
  const number = integerOf(yield* execute(call.host.group, command, call.options))
  if (number === 0) throw new SqlFailure('TOO_MANY_BACKUPS', [`${limits.sqlTasks}`], at)
  return started(`Database backup started to '${path}'. Job ID: ${jobId({ kind: 'backup', number })}`)
}
