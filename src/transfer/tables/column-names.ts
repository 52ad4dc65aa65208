/** Column names: how the names in a file match those of a table, and which names --create gives. */
import { limits } from '../../protocol/limits.ts'
import { truncateName } from '../../sql/names/name-match.ts'
import { normalizeName } from '../files/rows.ts'

/** System columns in the files of FLUSH TABLE and in KalamDB-style `SELECT *` results. */
export const DELETED = '_deleted'
const SYSTEM_COLUMNS = new Set(['_seq', DELETED, '_row_id'])

/** The form in which names are compared. For a name in ASCII, it is also a valid name in `classic`. */
export function plainName(name: string): string {
  return normalizeName(name).replace(/^_+/, '').replace(/^\d/, 'c_$&') || name
}

export function isSystemColumn(name: string): boolean {
  return SYSTEM_COLUMNS.has(normalizeName(name))
}

/**
 * Whether a column is imported, given all `names` of the file and those of --columns. An exact match wins, and a
 * system column requires one.
 */
export function isImported(
  name: string,
  names: readonly string[],
  only: readonly string[] | undefined,
): boolean {
  if (only?.includes(name) === true) return true
  const isSimilar = (one: string): boolean => plainName(one) === plainName(name) && !names.includes(one)
  return !isSystemColumn(name) && (only?.some(isSimilar) ?? true)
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
  return areClassicNames(plain) ? plain : names.map((name) => truncateName(name))
}

/** Only `postgres` can create objects with other names, or with names that differ only in case. */
export function areClassicNames(names: readonly string[]): boolean {
  const isValid = (name: string): boolean => /^[a-z]\w*$/i.test(name) && name.length <= limits.sqlNameLength
  return names.every(isValid) && new Set(names.map((name) => name.toLowerCase())).size === names.length
}
