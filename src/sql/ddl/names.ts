/** Name validation for namespaces, tables, columns, indexes and constraints. */

import { limits } from '../../protocol/limits.ts'
import type { Dialect } from '../environment.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { Name } from '../parser/query-syntax.ts'

/** Keywords that would not be parsed as names. */
const KEYWORDS = new Set(
  `all alter analyze and any array as asc between both by case cast check collate column constraint create cross
   current_date current_time current_timestamp current_user default delete desc distinct drop else end except exists
   false fetch for foreign from full grant group having ilike in index inner insert intersect into is join lateral
   leading left like limit natural not null offset on only or order outer primary references returning right select
   some table then to trailing true union unique update using values view when where window with`.split(
    /\s+/,
  ),
)
const RESERVED_NAMESPACES = new Set(
  `system sys root kalamdb kalam main default sql admin internal information_schema pg_catalog datafusion`.split(
    ' ',
  ),
)

/** The system columns of PostgreSQL, including those that tables here do not have. */
export const POSTGRES_SYSTEM_COLUMNS: ReadonlySet<string> = new Set([
  'tableoid',
  'xmin',
  'cmin',
  'xmax',
  'cmax',
  'ctid',
])

/** Throws SqlFailure if `name` is invalid. P2: in `postgres`, every name that the parser returns is valid. */
export function checkName(name: Name, dialect: Dialect = 'classic'): void {
  if (dialect === 'postgres') return
  checkQuotedName(name)
  const { text, at } = name
  if (!KEYWORDS.has(text.toLowerCase())) return
  throw new SqlFailure('INVALID_NAME', [`Name '${text}' is a reserved SQL keyword and cannot be used`], at)
}

/** Like checkName(), but allows keywords, which can be written in double quotes as in PostgreSQL. */
export function checkQuotedName({ text, at }: Name, dialect: Dialect = 'classic'): void {
  const problem = dialect === 'postgres' ? null : problemOf(text)
  if (problem !== null) throw new SqlFailure('INVALID_NAME', [problem], at)
}

export function checkColumnName(name: Name, dialect: Dialect): void {
  checkQuotedName(name, dialect)
  if (dialect === 'postgres' && POSTGRES_SYSTEM_COLUMNS.has(name.text))
    throw new SqlFailure('SYSTEM_COLUMN_NAME', [name.text])
}

export function checkNamespaceName(name: Name): void {
  const { text, at } = name
  if (RESERVED_NAMESPACES.has(text.toLowerCase())) {
    throw new SqlFailure('INVALID_NAME', [`Namespace '${text}' is reserved and cannot be used`], at)
  }
  checkName(name)
}

function problemOf(name: string): string | null {
  const { sqlNameLength } = limits
  if (name === '') return 'Name cannot be empty'
  if (name.length > sqlNameLength) return `Name is too long (${name.length} characters, max ${sqlNameLength})`
  if (name.startsWith('_')) return 'Name cannot start with underscore (reserved for system columns)'
  if (/^[0-9]/.test(name)) return 'Name cannot start with a number'
  if (!/^[A-Za-z0-9_]+$/.test(name)) {
    return `Name '${name}' may contain only letters (a to z), digits and underscores`
  }
  return null
}
