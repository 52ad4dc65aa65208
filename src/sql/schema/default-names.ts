/** Default names of indexes, constraints and sequences, as PostgreSQL chooses them, and the test for a taken name. */

import { limits } from '../../protocol/limits.ts'
import type { Dialect } from '../environment.ts'
import { type Catalogue, primaryKeyName, type TableDefinition } from './definition.ts'
import { NameMap } from './name-map.ts'
import { type Named, namesClash } from './name-match.ts'
import { NAME_BYTES, truncateName } from './names.ts'

/** table_column_key, then table_column_key1, and so on. */
export function defaultName(
  table: string,
  columns: readonly string[],
  ending: string,
  dialect: Dialect,
  isTaken: (name: string) => boolean,
): string {
  for (let number = 0; ; number++) {
    const end = `_${ending}${number === 0 ? '' : number}`
    const start =
      dialect === 'classic'
        ? [table, ...columns].join('_').slice(0, limits.sqlNameLength - end.length)
        : joined(table, columns.join('_'), NAME_BYTES - end.length)
    if (!isTaken(start + end)) return start + end
  }
}

/** The longer part is shortened first. */
function joined(first: string, second: string, bytes: number): string {
  if (second === '') return truncateName(first, bytes)
  const room = bytes - 1
  const firstBytes = Math.min(
    Buffer.byteLength(first),
    Math.max(Math.ceil(room / 2), room - Buffer.byteLength(second)),
  )
  return `${truncateName(first, firstBytes)}_${truncateName(second, room - firstBytes)}`
}

/** Whether the name belongs to an index or primary key of the table. */
export function isIndexNameOf(table: TableDefinition, name: string, dialect: Dialect): boolean {
  if (table.indexes.some((index) => namesClash(index, { name, dialect }))) return true
  return dialect === 'postgres' && table.primaryKey.length > 0 && primaryKeyName(table) === name
}

/**
 * In `postgres`, tables, views, sequences and indexes share the names of a namespace. `changed` is a table that is
 * newer than the catalogue's.
 */
export function isRelationName(
  catalogue: Catalogue,
  namespace: string,
  name: string,
  changed?: TableDefinition,
): boolean {
  if (changed !== undefined && (changed.name === name || isIndexNameOf(changed, name, 'postgres')))
    return true
  const member = catalogue.member(namespace, name, 'postgres')
  if (member !== null && (changed?.oid === undefined || member.oid !== changed.oid)) return true
  const owner = indexOwners(catalogue, namespace).get(name, 'postgres')
  return owner !== null && owner.table !== changed?.id
}

type IndexOwners = NameMap<Named & { readonly table: number }>

/** One statement can try a thousand names, in a namespace with thousands of tables. */
const knownOwners = new WeakMap<Catalogue, Map<string, IndexOwners>>()

function indexOwners(catalogue: Catalogue, namespace: string): IndexOwners {
  const known = knownOwners.get(catalogue) ?? new Map<string, IndexOwners>()
  knownOwners.set(catalogue, known)
  let owners = known.get(namespace)
  if (owners !== undefined) return owners
  owners = new NameMap()
  for (const table of catalogue.tablesOf(namespace)) {
    const key =
      table.primaryKey.length > 0 ? [{ name: primaryKeyName(table), dialect: 'postgres' } as const] : []
    for (const { name, dialect = 'classic' } of [...key, ...table.indexes, ...(table.pending?.indexes ?? [])])
      if (name !== '') owners.set({ name, dialect, table: table.id })
  }
  known.set(namespace, owners)
  return owners
}
