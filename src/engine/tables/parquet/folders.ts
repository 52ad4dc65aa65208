/**
 * Which folder a table gets for its files. One of a USER table stands for many, one for each owner: no two tables may
 * meet in one of them, whatever templates their storages have and whoever the owners are.
 */

import type { Archive } from './definitions.ts'

/** Stands in a folder for its owner's part. */
export const OWNER = '{userId}'

export function isOfOwners(folder: string): boolean {
  return folder.includes(OWNER)
}

/** True unless no owners make one folder of both. */
export function mayMeet(one: string, other: string): boolean {
  if (one === other) return true
  if (!isOfOwners(one) && !isOfOwners(other)) return false
  const parts = one.split('/')
  const others = other.split('/')
  return (
    parts.length === others.length &&
    parts.every((part, i) => part === others[i] || isOfOwners(part) || isOfOwners(others[i] ?? ''))
  )
}

/**
 * The folder `wanted`, or one like it that no table has; `next` is above the numbers of all files that were ever there,
 * and `version` above what manifest.json may say.
 */
export function freeFolder(
  archives: Iterable<Archive>,
  wanted: string,
): Pick<Archive, 'folder' | 'next' | 'version'> {
  const all = [...archives]
  const taken = all.filter(({ tableId }) => tableId !== 0)
  let folder = wanted
  for (let i = 2; ; i++) {
    const other = taken.find((archive) => mayMeet(archive.folder, folder))
    if (other === undefined) break
    // A deeper one ends it in any case: a name beside the others may be an owner's.
    folder = isOfOwners(other.folder + folder) ? `${folder}/${i}` : `${wanted}-${i}`
  }
  const former = all.filter((archive) => mayMeet(archive.folder, folder))
  return {
    folder,
    next: Math.max(0, ...former.map(({ next }) => next)),
    version: Math.max(0, ...former.map(({ version }) => version)),
  }
}
