/** Finds the owners' directories at the destination, including those that the replicated state no longer has. */

import { isPerOwner, OWNER } from '../../engine/tables/maintenance/directories.ts'
import { fromByteString } from '../../lib/bytes.ts'
import { errorCode } from '../../lib/coded-error.ts'
import { type GroupIdentity, groupOfOwner, shardOfSlot } from '../../protocol/shards.ts'
import type { Callback } from '../../storage/disk.ts'
import { eachInSeries } from '../../storage/steps.ts'
import type { ExportDestination } from '../destinations/destination.ts'
import { encodePart, SLOT_IN_HASH } from '../paths.ts'

/** Matches the output of encodePart(). */
const PART = '((?:[a-z0-9_-]|%[0-9A-F]{2})+|sha256\\.[0-9a-f]{64})'

/** `folder` is a table's directory, with {userId} for the owner. `done` gets the existing paths that match. */
export function findOwnerDirectories(
  destination: Pick<ExportDestination, 'list'>,
  folder: string,
  done: Callback<readonly string[]>,
): void {
  const parts = folder.split('/')
  const pattern = patternOf(folder)
  const found: string[] = []
  const search = (path: readonly string[], next: Callback): void => {
    const part = parts[path.length]
    if (part === undefined) {
      if (pattern.test(path.join('/'))) found.push(path.join('/'))
      return next(null)
    }
    if (!part.includes(OWNER)) return search([...path, part], next)
    const isPart = patternOf(part)
    destination.list(path.join('/'), (error, names) => {
      if (error !== null) return next(errorCode(error) === 'ENOTDIR' ? null : error)
      const matching = names.filter((name) => isPart.test(name))
      eachInSeries(matching, (name, after) => search([...path, name], after), next)
    })
  }
  search([], (error) => done(error, found))
}

/** Removes the directory of an owner, and its parents up to the one that is named after the owner. */
export function removeOwnerDirectory(
  destination: ExportDestination,
  folder: string,
  path: string,
  done: Callback,
): void {
  const parts = path.split('/')
  const named = parts.slice(folder.split('/').findIndex(isPerOwner))
  const paths = named.map((_, i) => parts.slice(0, parts.length - i).join('/'))
  // A directory that is not empty holds other data, and stays.
  eachInSeries(paths, (each, next) => destination.removeDirectory(each, () => next(null)), done)
}

/** Whether `path` is the directory of one of the table's owners. */
export function isOwnerDirectory(folder: string, path: string): boolean {
  // The prefix before the owner's segment rules out most tables cheaply.
  return path.startsWith(folder.slice(0, folder.indexOf(OWNER))) && patternOf(folder).test(path)
}

/** Returns null if the path has only the SHA-256 of a name, or no valid name. */
export function ownerOfDirectory(folder: string, path: string): string | null {
  const part = patternOf(folder).exec(path)?.[1] ?? ''
  const bytes = part.replace(/%(..)/g, (_, digits: string) =>
    String.fromCharCode(Number.parseInt(digits, 16)),
  )
  const owner = fromByteString(bytes).toString()
  return encodePart(owner) === part && owner !== '' ? owner : null
}

/** Whether the files in an owner's directory belong to this group. To any other, they would look like orphans. */
export function isOfGroup(folder: string, path: string, { group, count }: GroupIdentity): boolean {
  if (count === 0) return true
  const owner = ownerOfDirectory(folder, path)
  if (owner !== null) return groupOfOwner(owner, count) === group
  const [slot] = SLOT_IN_HASH.exec(patternOf(folder).exec(path)?.[1] ?? '') ?? []
  return slot !== undefined && shardOfSlot(Number.parseInt(slot, 16), count) === group
}

function patternOf(folder: string): RegExp {
  const [first = '', second = '', ...others] = folder.replaceAll('.', '\\.').split(OWNER)
  return new RegExp(`^${[first + PART + second, ...others].join('\\1')}$`)
}
