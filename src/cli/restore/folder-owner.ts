/** Whose the files of a node are: what root makes in the folder of a service the service cannot open. */
import { existsSync, statSync } from 'node:fs'
import { dirname } from 'node:path'
import { CliError, exitCodes } from '../exit.ts'
import { visibleText } from '../sql/text-width.ts'

/** Who could not open what root writes to `path`, or to what is to hold it; null: nobody. */
export function otherOwner(path: string): { readonly there: string; readonly uid: number } | null {
  if (process.getuid?.() !== 0) return null
  let there = path
  while (!existsSync(there) && dirname(there) !== there) there = dirname(there)
  const { uid } = statSync(there)
  return uid === 0 ? null : { there, uid }
}

/** Throws when root would leave files in a folder of somebody else. */
export function requireOwner(path: string, command: string): void {
  const owner = otherOwner(path)
  if (owner === null) return
  const { there, uid } = owner
  const what = `${visibleText(there)} belongs to user ${uid}, who could not open what root writes there`
  throw new CliError(exitCodes.usage, what, `as that user: sudo -u '#${uid}' kvorum ${command} ...`)
}
