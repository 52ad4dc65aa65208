/** Column names: how the names in a file match those of a table, and which names --create gives. */
import { limits } from '../../../protocol/limits.ts'
import { truncateName } from '../../../sql/schema/names.ts'
import { normalizeName } from '../files/rows.ts'

/** System columns in the files of FLUSH TABLE and in KalamDB-style `SELECT *` results. */
export const DELETED = '_deleted'
const SYSTEM_COLUMNS = new Set(['_seq', DELETED, '_row_id'])

/** The form in which names are compared. For a name in ASCII, it is also a valid name in `classic`. */
export function plainName(name: string): string {
  return normalizeName(name).replace(/^_+/, '').replace(/^\d/, 'c_$&') || name
}

/** Whether a column of the file is imported, given the names of --columns. */
export function isImported(name: string, only: readonly string[] | undefined): boolean {
  const isWanted = only === undefined || only.some((one) => plainName(one) === plainName(name))
  return isWanted && !SYSTEM_COLUMNS.has(normalizeName(name))
}

/** The index of `name` among `known`, or -1. P2: an exact match wins. Otherwise, only one name may be similar. */
export function indexOfName(known: readonly string[], name: string): number {
  const exact = known.findIndex((one) => one === name || one === truncateName(name))
  if (exact >= 0) return exact
  const plain = known.map(plainName)
  const at = plain.indexOf(plainName(name))
  return at === plain.lastIndexOf(plainName(name)) ? at : -1
}

/**
 * The column names of a new table: the plain names, if they are distinct and all valid in `classic`. Otherwise all
 * are kept as they are spelled, in the file or in --columns.
 */
export function newColumnNames(given: readonly string[], only: readonly string[] = []): string[] {
  const names = given.map((name) => only[indexOfName(only, name)] ?? name)
  const plain = names.map(plainName)
  const isPlain = plain.every(isClassicName) && new Set(plain).size === plain.length
  return isPlain ? plain : names.map((name) => truncateName(name))
}

/** Only `postgres` can create an object with any other name. */
export function isClassicName(name: string): boolean {
  return /^[a-z]\w*$/i.test(name) && name.length <= limits.sqlNameLength
}
