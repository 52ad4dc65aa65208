/**
 * Choice of a table's export directory. That of a USER table is a template for many, one per owner. No two tables may
 * ever share a directory, whatever the templates of their storages and whoever the owners are.
 */

import type { ExportDirectory } from './definitions.ts'

/** The placeholder for the owner in a directory template. */
export const OWNER = '{userId}'

export function isPerOwner(folder: string): boolean {
  return folder.includes(OWNER)
}

/** True if some owners could make both templates name the same directory. */
export function mayCollide(one: string, other: string): boolean {
  if (one === other) return true
  if (!isPerOwner(one) && !isPerOwner(other)) return false
  const parts = one.split('/')
  const others = other.split('/')
  return (
    parts.length === others.length &&
    parts.every((part, i) => part === others[i] || isPerOwner(part) || isPerOwner(others[i] ?? ''))
  )
}

/**
 * Returns `preferred`, or a similar directory that no table uses. `next` exceeds the numbers of all files that were
 * ever there, and `version` is at least any version in its manifest.json. The meta group does not know the numbers that
 * shards have used, so with `hasShards` a former USER table's directory is reused only under the same template. Under
 * another, a path could belong to two groups, and one would remove the other's files as orphans.
 */
export function freeDirectory(
  directories: Iterable<ExportDirectory>,
  preferred: string,
  hasShards: boolean,
): Pick<ExportDirectory, 'folder' | 'next' | 'version'> {
  const all = [...directories]
  const taken = all.filter((each) => each.tableId !== 0 || (hasShards && isPerOwner(each.folder)))
  let folder = preferred
  for (let i = 2; ; i++) {
    const other = taken.find((each) =>
      each.folder === folder ? each.tableId !== 0 : mayCollide(each.folder, folder),
    )
    if (other === undefined) break
    // Going deeper always resolves the collision, whereas a sibling name could be an owner's.
    folder = isPerOwner(other.folder + folder) ? `${folder}/${i}` : `${preferred}-${i}`
  }
  const former = all.filter((directory) => mayCollide(directory.folder, folder))
  return {
    folder,
    next: Math.max(0, ...former.map(({ next }) => next)),
    version: Math.max(0, ...former.map(({ version }) => version)),
  }
}
