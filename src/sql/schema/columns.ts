/** Column definitions: lookup by name, and construction of a new column. */

import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../errors/failure.ts'
import { characterCount } from '../functions/characters.ts'
import { plainCall } from '../parser/calls.ts'
import type { Name } from '../parser/query-syntax.ts'
import type { ColumnSyntax } from '../parser/syntax.ts'
import { namedType } from '../types/named-type.ts'
import type { SqlType, TypeKind } from '../types/sql-type.ts'
import { textLength } from '../types/text-length.ts'
import type { Value } from '../types/value.ts'
import type { ColumnDefinition } from './definition.ts'
import { checkQuotedName } from './names.ts'
import { type DdlContext, storedDefault } from './stored-expression.ts'

/** Types whose values have no sort order. */
const WITHOUT_ORDER: readonly TypeKind[] = ['json', 'file', 'embedding']
/** Types that are too narrow for generated ids. */
const TOO_SMALL: readonly TypeKind[] = ['smallint', 'int']

/** `others` are the table's existing columns, including dropped ones. */
export function newColumn(
  syntax: ColumnSyntax,
  others: readonly ColumnDefinition[],
  version: number,
  ddl: DdlContext,
): ColumnDefinition {
  const { name, at } = syntax
  checkQuotedName(name)
  if (findColumn(others, name.text) !== null) throw new SqlFailure('DUPLICATE_COLUMN', [name.text], name.at)
  if (others.filter(({ droppedIn }) => droppedIn === 0).length >= limits.sqlColumns) {
    throw new SqlFailure('SCHEMA_LIMIT', ['columns in a table', `${limits.sqlColumns}`, 'sqlColumns'], at)
  }
  if (others.length >= limits.sqlColumnSlots) {
    const what = 'columns in a table, including dropped ones'
    throw new SqlFailure('SCHEMA_LIMIT', [what, `${limits.sqlColumnSlots}`, 'sqlColumnSlots'], at)
  }
  if (syntax.references !== null) {
    throw new SqlFailure('NOT_SUPPORTED', ['REFERENCES', 'enforce the reference in your application'], at)
  }
  const requested = columnType(name, syntax.type)
  // Generated numbers have 64 bits, as those of SERIAL do.
  const type: SqlType =
    syntax.isGenerated && TOO_SMALL.includes(requested.kind) ? { kind: 'bigint' } : requested
  const value = syntax.isGenerated ? plainCall('snowflake_id', [], at) : syntax.default
  return {
    id: Math.max(0, ...others.map(({ id }) => id)) + 1,
    name: name.text,
    type,
    maxLength: textLength(syntax.type),
    earlier: [],
    isNullable: syntax.isNullable ?? true,
    isAlwaysGenerated: syntax.isAlwaysGenerated,
    default: value === null ? null : storedDefault(value, type, ddl),
    addedIn: version,
    initial: null,
    droppedIn: 0,
  }
}

/** Ignores dropped columns. */
export function findColumn(columns: readonly ColumnDefinition[], name: string): ColumnDefinition | null {
  const requested = name.toLowerCase()
  return columns.find((column) => column.droppedIn === 0 && column.name.toLowerCase() === requested) ?? null
}

export function columnNamed(columns: readonly ColumnDefinition[], { text, at }: Name): ColumnDefinition {
  const column = findColumn(columns, text)
  if (column === null) throw new SqlFailure('COLUMN_NOT_FOUND', [text], at)
  return column
}

/** Finds a column for a key or index, and checks that its type is sortable. */
export function keyColumn(columns: readonly ColumnDefinition[], name: Name): ColumnDefinition {
  const column = columnNamed(columns, name)
  if (!WITHOUT_ORDER.includes(column.type.kind)) return column
  const why = 'values of this type cannot be ordered, so they cannot be part of a key or an index'
  throw new SqlFailure('INVALID_COLUMN_TYPE', [name.text, column.type.kind.toUpperCase(), why], name.at)
}

export function columnType(name: Name, syntax: ColumnSyntax['type']): SqlType {
  const type = namedType(syntax)
  if (type.kind !== 'interval') return type
  throw new SqlFailure(
    'INVALID_COLUMN_TYPE',
    [name.text, 'INTERVAL', 'store durations in a BIGINT column'],
    syntax.at,
  )
}

/** Throws SqlFailure if `value` exceeds the column's maximum length. */
export function checkTextLength(value: Value, { name, maxLength }: ColumnDefinition): void {
  // A string never has more characters than code units.
  if (maxLength === 0 || typeof value !== 'string' || value.length <= maxLength) return
  const length = characterCount(value)
  if (length > maxLength) throw new SqlFailure('VALUE_TOO_LONG', [name, `${maxLength}`, `${length}`])
}
