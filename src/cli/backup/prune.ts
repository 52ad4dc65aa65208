/** Backup retention for the CLI: removes old backups from a destination and prints any warning. */

import { visibleText } from '../../remote/text-width.ts'
import {
  applyRetention,
  type RetentionOptions,
  type RetentionResult,
} from '../../storage/backup/retention.ts'
import { note } from '../exit.ts'
import { fromCallback } from '../from-callback.ts'

export async function pruneAndWarn(options: RetentionOptions): Promise<RetentionResult> {
  const removed = await fromCallback<RetentionResult>((done) => applyRetention(options, done))
  if (removed.unreadable !== null) {
    const { name, error } = removed.unreadable
    const what = `unused SSTables were not deleted, because ${name} cannot be read and may need them: ${error.message}`
    note(`warning: ${visibleText(what)}`)
  }
  return removed
}
