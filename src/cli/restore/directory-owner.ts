/** Ownership check for data directories: a service user cannot open files that root creates in its directory. */

import { existsSync, statSync } from 'node:fs'
import { dirname } from 'node:path'
import { usageError } from '../../remote/cli-error.ts'
import { visibleText } from '../../remote/text-width.ts'

/** When run as root, returns the non-root owner of `path` or of its nearest existing ancestor. Otherwise null. */
export function otherOwner(path: string): { readonly there: string; readonly uid: number } | null {
  if (process.getuid?.() !== 0) return null
  let there = path
  while (!existsSync(there) && dirname(there) !== there) there = dirname(there)
  const { uid } = statSync(there)
  return uid === 0 ? null : { there, uid }
}

/** Throws if root would create files in another user's directory. */
export function requireOwner(path: string, command: string): void {
  const owner = otherOwner(path)
  if (owner === null) return
  const { there, uid } = owner
  const what = `${visibleText(there)} belongs to user ${uid}, who would not be able to open files created by root`
  throw usageError(what, `run the command as that user: sudo -u '#${uid}' kvorum ${command} ...`)
}
