/**
 * Where files are, below the storage root of each node. Whatever a name or a template holds, it becomes parts of a path
 * that stay below the folder of their storage.
 */
import { createHash } from 'node:crypto'
import type { StorageDefinition } from '../../engine/tables/parquet/definitions.ts'
import { OWNER } from '../../engine/tables/parquet/folders.ts'
import { isOwned, type TableDefinition } from '../../sql/schema/definition.ts'

/** What a folder that operators name may be made of. */
const PART = /^[A-Za-z0-9_-][A-Za-z0-9_.-]*$/
const FOLDER_LENGTH_MAX = 500
/** Of a name in a path; systems take some more. */
const PART_LENGTH_MAX = 200
const PATH_LENGTH_MAX = 4_000
const PLACEHOLDERS: readonly string[] = ['{namespace}', '{tableName}', OWNER]
const FILE = /^batch-(\d{1,15})\.parquet(\.tmp)?$/
export const MANIFEST = 'manifest.json'

/**
 * A name as one part of a path: small letters, digits, _ and - stand for themselves, every other byte as %XX. For one
 * that would be too long its SHA-256 stands, behind a dot that no other has.
 */
export function encodePart(name: string): string {
  let part = ''
  for (const byte of Buffer.from(name)) {
    const letter = String.fromCharCode(byte)
    part += /[a-z0-9_-]/.test(letter) ? letter : `%${byte.toString(16).toUpperCase().padStart(2, '0')}`
  }
  if (part.length <= PART_LENGTH_MAX) return part
  return `sha256.${createHash('sha256').update(name).digest('hex')}`
}

/**
 * The folder of a table; where each owner has his own, {userId} stands for him. Names of tables match in any case, and
 * so do their folders.
 */
export function tableFolder(
  storage: StorageDefinition,
  table: Pick<TableDefinition, 'namespace' | 'name' | 'kind'>,
): string {
  const template = isOwned(table) ? storage.userTemplate : storage.sharedTemplate.replaceAll(OWNER, '_')
  const filled = template
    .replaceAll('{namespace}', encodePart(table.namespace.toLowerCase()))
    .replaceAll('{tableName}', encodePart(table.name.toLowerCase()))
  return storage.folder === '' ? filled : `${storage.folder}/${filled}`
}

/** The folder of one owner; `folder` is that of the table. */
export function ownerFolder(folder: string, owner: string): string {
  return folder.replaceAll(OWNER, encodePart(owner))
}

/** True when a folder that another node names lies below the root. */
export function isInside(folder: unknown): folder is string {
  if (typeof folder !== 'string' || folder.length > PATH_LENGTH_MAX) return false
  return folder.split('/').every((part) => PART.test(part.replaceAll('%', '_')))
}

export function fileName(number: number): string {
  return `batch-${number}.parquet`
}

/** The number in the name of a file of ours, whole or not; -1 = it is none. */
export function fileNumber(name: string): number {
  const match = FILE.exec(name)
  return match === null ? -1 : Number(match[1])
}

/** What is wrong with a folder that was named, relative to the root; null = nothing. */
export function folderProblem(folder: string): string | null {
  if (folder.length > FOLDER_LENGTH_MAX) return `it has more than ${FOLDER_LENGTH_MAX} characters`
  const part = folder.split('/').find((each) => !PART.test(each))
  if (folder === '' || part === undefined) return null
  return `'${part}' is no name of a folder: letters, digits, '_', '-' and '.' are, and the first is no '.'`
}

/** The same of a template; `wanted` must be in it. */
export function templateProblem(template: string, wanted: string): string | null {
  if (!template.includes(wanted)) return `it must hold ${wanted}`
  let rest = template
  for (const placeholder of PLACEHOLDERS) rest = rest.replaceAll(placeholder, 'x')
  return folderProblem(rest)
}

/** `path` relative to `root`, without slashes around it or './' before it; null when it does not lie there. */
export function below(root: string, path: string): string | null {
  const clean = path.replace(/\/+$/, '')
  if (!path.startsWith('/')) return clean.replace(/^\.\//, '')
  if (clean === root) return ''
  return clean.startsWith(`${root}/`) ? clean.slice(root.length + 1) : null
}
