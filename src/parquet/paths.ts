/**
 * Paths of exported files, relative to each node's storage root. Names and templates are encoded so that a path can
 * never leave the directory of its storage.
 */

import { createHash } from 'node:crypto'
import { accountOf } from '../engine/accounts/account.ts'
import type { StorageDefinition } from '../engine/tables/maintenance/definitions.ts'
import { OWNER } from '../engine/tables/maintenance/directories.ts'
import { slotOf } from '../protocol/shards.ts'
import { isOwned, type TableDefinition } from '../sql/schema/definition.ts'
import type { ExportFileRef } from './file-frames.ts'

/** A valid segment of a directory that an operator names. */
const PART = /^[A-Za-z0-9_-][A-Za-z0-9_.-]*$/
const DIRECTORY_LENGTH_MAX = 500
/** The longest name in a path. File systems allow slightly more. */
const PART_LENGTH_MAX = 200
const PATH_LENGTH_MAX = 4_000
const PLACEHOLDERS: readonly string[] = ['{namespace}', '{tableName}', OWNER]
const FILE = /^batch-(\d{1,15})\.parquet(\.tmp)?$/
export const SLOT_IN_HASH = /(?<=^sha256\.)[0-9a-f]{4}/
export const MANIFEST = 'manifest.json'
/** The directory of users' archives. Neither a storage's path nor an encoded name can begin like this. */
export const ARCHIVES_FOLDER = '%exports'

/**
 * Encodes a name as one path segment. Lowercase letters, digits, _ and - are kept, and every other byte becomes %XX. A
 * name that would be too long is replaced by its SHA-256, after a dot that no other segment contains.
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
 * The directory of a table, with {userId} as a placeholder if it has owners. Names are lowercased, except those of
 * tables from `postgres`, where case matters. freeDirectory() separates tables whose paths are still equal.
 */
export function tableDirectory(
  storage: StorageDefinition,
  table: Pick<TableDefinition, 'namespace' | 'name' | 'kind' | 'dialect'>,
): string {
  const template = isOwned(table) ? storage.userTemplate : storage.sharedTemplate.replaceAll(OWNER, '_')
  const filled = template
    .replaceAll('{namespace}', encodePart(table.namespace.toLowerCase()))
    .replaceAll(
      '{tableName}',
      encodePart(table.dialect === 'postgres' ? table.name : table.name.toLowerCase()),
    )
  return storage.folder === '' ? filled : `${storage.folder}/${filled}`
}

/**
 * The directory of one owner. `folder` is the table's directory. With shards, the hash of a long name begins with the
 * owner's slot instead, so that a shard can recognize its directories after their owners are gone.
 */
export function ownerDirectory(folder: string, owner: string, shards: number): string {
  const part = encodePart(owner)
  const slot = (): string =>
    slotOf(Buffer.from(accountOf(owner).name))
      .toString(16)
      .padStart(4, '0')
  return folder.replaceAll(OWNER, shards === 0 ? part : part.replace(SLOT_IN_HASH, slot))
}

/** A directory in S3 is named by its URL. No local one can look like that, because it has no colon. */
export function isInBucket(folder: string): boolean {
  return folder.startsWith('s3://')
}

/** Whether a directory that a peer names is inside the storage root. */
export function isInside(folder: unknown): folder is string {
  if (typeof folder !== 'string' || folder.length > PATH_LENGTH_MAX) return false
  return folder.split('/').every((part) => PART.test(part.replaceAll('%', '_')))
}

export function fileName(number: number): string {
  return `batch-${number}.parquet`
}

/** The name of a file that nodes replicate. */
export function nameOfFile({ folder, number }: ExportFileRef): string {
  return folder === ARCHIVES_FOLDER ? `${number}.zip` : fileName(number)
}

/** The number in the name of an exported file, finished or temporary; -1 for any other name. */
export function fileNumber(name: string): number {
  const match = FILE.exec(name)
  return match === null ? -1 : Number(match[1])
}

/** Validates a directory that is relative to the root. Returns the problem, or null. */
export function directoryProblem(folder: string): string | null {
  if (folder.length > DIRECTORY_LENGTH_MAX)
    return `the path is longer than ${DIRECTORY_LENGTH_MAX} characters`
  const part = folder.split('/').find((each) => !PART.test(each))
  if (folder === '' || part === undefined) return null
  return `'${part}' is not a valid directory name (use letters, digits, '_', '-' and '.', and do not start with '.')`
}

/** Validates a path template, which must contain `required`. */
export function templateProblem(template: string, required: string): string | null {
  if (!template.includes(required)) return `the template must contain ${required}`
  let rest = template
  for (const placeholder of PLACEHOLDERS) rest = rest.replaceAll(placeholder, 'x')
  return directoryProblem(rest)
}

/** Makes `path` relative to `root`, without outer slashes or a leading './'. Null if it is outside `root`. */
export function relativeTo(root: string, path: string): string | null {
  const clean = path.replace(/\/+$/, '')
  if (!path.startsWith('/')) return clean.replace(/^\.\//, '')
  if (clean === root) return ''
  return clean.startsWith(`${root}/`) ? clean.slice(root.length + 1) : null
}
