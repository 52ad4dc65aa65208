/**
 * Column matching between a table of the backup and its counterpart in the running cluster, which may have been altered
 * or recreated since.
 */

import { matchName } from '../../sql/names/name-match.ts'
import { columnTypeText, GENERATED_PREFIX } from '../../sql/printer/describe.ts'
import { type ColumnDefinition, liveColumns, type TableDefinition } from '../../sql/schema/definition.ts'
import type { RestoreTableName } from './current-tables.ts'
import type { SqlLink } from './sql-link.ts'

/** A column that exists in both tables. */
export interface MatchedColumn {
  readonly column: ColumnDefinition
  /** Its current name. */
  readonly name: string
}

export interface MatchedTable {
  /** Generated columns are left out, because the cluster computes them. */
  readonly columns: readonly MatchedColumn[]
  /** Columns of the backup that no longer exist. Rows are restored without them. */
  readonly without: readonly string[]
  readonly hasSameKey: boolean
  /** The column types are unchanged, so equal rows have equal text. */
  readonly hasSameTypes: boolean
}

/** `isSame`: `present` is the backup's table itself, not a later table with the same name. */
export async function matchTable(
  sql: SqlLink,
  table: TableDefinition,
  present: RestoreTableName,
  isSame: boolean,
): Promise<MatchedTable> {
  const rows = await sql.rows(
    `SELECT CAST(column_id AS TEXT), column_name, data_type, CAST(primary_key AS TEXT), default_value
      FROM system.columns WHERE namespace_id = $1 AND table_name = $2`,
    [present.namespace, present.name],
  )
  // Names may have been reused. Column IDs never are, but they only apply within the same table.
  const living = liveColumns(table)
  const found = living.map((column) => {
    if (isSame) return { column, row: rows.find(([id]) => id === String(column.id)) }
    const named = rows.map((row) => ({ name: row[1] ?? '', dialect: column.dialect ?? 'classic', row }))
    return { column, row: matchName(named, column.name, column.dialect ?? 'classic')?.row }
  })
  const isKey = ({ id }: ColumnDefinition): boolean => table.primaryKey.includes(id)
  const keys = rows.filter(([, , , inKey]) => inKey === 'true')
  return {
    columns: found.flatMap(({ column, row }) =>
      row === undefined || (row[4]?.startsWith(GENERATED_PREFIX) && !isKey(column))
        ? []
        : [{ column, name: row[1] ?? '' }],
    ),
    without: found.flatMap(({ column, row }) => (row === undefined ? [column.name] : [])),
    hasSameKey:
      keys.length === table.primaryKey.length &&
      found.every(({ column, row }) => !isKey(column) || (row !== undefined && keys.includes(row))),
    hasSameTypes: found.every(({ column, row }) => row === undefined || row[2] === columnTypeText(column)),
  }
}
