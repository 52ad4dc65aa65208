/**
 * Infinite dates, timestamps and intervals in the statements of import, export and restore. Those use `classic`, which
 * every node has and which reaches every database. It cannot read `infinity`, so a statement with one uses `postgres`.
 */
import { DEFAULT_DATABASE, type Dialect } from '../sql/environment.ts'
import { printName } from '../sql/names/print-name.ts'
import type { ObjectDdl } from '../sql/printer/ddl-objects.ts'
import { databaseOf } from '../sql/schema/namespace-names.ts'
import type { SqlType, TypeKind } from '../sql/types/sql-type.ts'

const INFINITE_KINDS: ReadonlySet<TypeKind | undefined> = new Set([
  'date',
  'timestamp',
  'datetime',
  'interval',
])
const INFINITY = /^\s*-?infinity\s*$/i

export interface RowsTarget extends Pick<ObjectDdl, 'dialect' | 'database'> {
  /** The name of the table in that dialect. */
  readonly table: string
}

export function isInfinite(text: string | null | undefined, type: SqlType | undefined): boolean {
  return INFINITE_KINDS.has(type?.kind) && INFINITY.test(text ?? '')
}

/** Where to send a statement with the values in `rows`, which have the given `types`. */
export function targetFor(
  table: { readonly namespace: string; readonly name: string },
  types: readonly (SqlType | undefined)[],
  rows: readonly (readonly (string | null | undefined)[])[],
): RowsTarget {
  const isPostgres = types.some((type, at) => rows.some((row) => isInfinite(row[at], type)))
  return targetIn(isPostgres ? 'postgres' : 'classic', table)
}

export function targetIn(
  dialect: Dialect,
  { namespace, name }: { readonly namespace: string; readonly name: string },
): RowsTarget {
  const isPostgres = dialect === 'postgres'
  const schema = isPostgres ? namespace.slice(namespace.indexOf('.') + 1) : namespace
  const table = `${printName(schema)}.${printName(name)}`
  return isPostgres
    ? { dialect: 'postgres', database: databaseOf(namespace), table }
    : { dialect: 'classic', database: DEFAULT_DATABASE, table }
}
