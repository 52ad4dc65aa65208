/** Folders of owners as the disk has them: who has one, also of those whom the state does not know any more. */

import { OWNER } from '../../../engine/tables/parquet/folders.ts'
import { fromByteString } from '../../../lib/bytes.ts'
import { errorCode } from '../../../lib/coded-error.ts'
import type { Callback } from '../../../storage/disk.ts'
import { inTurn } from '../../../storage/steps.ts'
import { encodePart } from '../paths.ts'
import type { StorageRoot } from '../storage-root.ts'

/** What encodePart() makes of a name. */
const PART = '((?:[a-z0-9_-]|%[0-9A-F]{2})+|sha256\\.[0-9a-f]{64})'

/** `folder`: that of a table, with {userId} for its owners. `done` gets those below the root that it may stand for. */
export function findFolders(root: StorageRoot, folder: string, done: Callback<readonly string[]>): void {
  const parts = folder.split('/')
  const isMeant = patternOf(folder)
  const found: string[] = []
  const search = (path: readonly string[], next: Callback): void => {
    const part = parts[path.length]
    if (part === undefined) {
      if (isMeant.test(path.join('/'))) found.push(path.join('/'))
      return next(null)
    }
    if (!part.includes(OWNER)) return search([...path, part], next)
    const isPart = patternOf(part)
    root.list(path.join('/'), (error, names) => {
      if (error !== null) return next(errorCode(error) === 'ENOTDIR' ? null : error)
      const matching = names.filter((name) => isPart.test(name))
      inTurn(matching, (name, after) => search([...path, name], after), next)
    })
  }
  search([], (error) => done(error, found))
}

/** True when `path` is the folder of one of the owners in the table. */
export function isFolderOf(folder: string, path: string): boolean {
  // Most tables are told apart by what stands before the owner's part.
  return path.startsWith(folder.slice(0, folder.indexOf(OWNER))) && patternOf(folder).test(path)
}

/** Whose folder it is; null when it tells only the SHA-256 of a name, or none. */
export function ownerOfFolder(folder: string, path: string): string | null {
  const part = patternOf(folder).exec(path)?.[1] ?? ''
  const bytes = part.replace(/%(..)/g, (_, digits: string) =>
    String.fromCharCode(Number.parseInt(digits, 16)),
  )
  const owner = fromByteString(bytes).toString()
  return encodePart(owner) === part && owner !== '' ? owner : null
}

function patternOf(folder: string): RegExp {
  const [first = '', second = '', ...others] = folder.replaceAll('.', '\\.').split(OWNER)
  return new RegExp(`^${[first + PART + second, ...others].join('\\1')}$`)
}
