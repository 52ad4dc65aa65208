/** Backup retention for the CLI: removes old backups from a destination and prints any warning. */
import { type Removed, type RemoveOptions, removeOld } from '../../storage/backup/remove-old.ts'
import { called } from '../called.ts'
import { note } from '../exit.ts'
import { visibleText } from '../sql/text-width.ts'

export async function cleanUp(options: RemoveOptions): Promise<Removed> {
  const removed = await called<Removed>((done) => removeOld(options, done))
  if (removed.unreadable !== null) {
    const { name, error } = removed.unreadable
    const what = `no table is removed while ${name} does not say which it needs: ${error.message}`
    note(`warning: ${visibleText(what)}`)
  }
  return removed
}
