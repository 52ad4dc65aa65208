/** The columns that a table shows to statements. */

import type { SqlEnvironment } from '../environment.ts'
import {
  type ColumnDefinition,
  CTID_COLUMN,
  columnType,
  DELETED_COLUMN,
  type Definitions,
  liveColumns,
  SEQ_COLUMN,
  type TableDefinition,
  XMAX_COLUMN,
  XMIN_COLUMN,
} from '../schema/definition.ts'
import { aliasMode } from '../schema/namespace-names.ts'
import type { OutputColumn } from './bound-query.ts'

export interface VisibleColumn extends OutputColumn {
  /** The column id. */
  readonly column: number
}

/** The flags of a result column that is not a column of a table. */
export const COMPUTED = { isKey: false, isRequired: false, isUnique: false, origin: undefined }

interface CompatibilityContext {
  readonly definitions: Definitions
  readonly namespace: string
  readonly inputs: { readonly environment: SqlEnvironment }
  readonly isInView?: boolean
}

/**
 * Whether PostgreSQL compatibility applies. For system tables, or without a table, the request's namespace decides.
 * `written` is the namespace as the statement names it, because the alias `public` has a mode of its own.
 */
export function isPostgresCompatible(
  table: TableDefinition | null,
  { definitions, namespace, inputs, isInView }: CompatibilityContext,
  written?: string,
): boolean {
  if (inputs.environment.dialect === 'postgres' || isInView === true) return true
  const mode = written === undefined ? undefined : aliasMode(definitions, written || namespace)
  if (mode !== undefined) return mode === 'postgresql'
  const isOwn = table !== null && table.kind !== 'system'
  return definitions.namespace(isOwn ? table.namespace : namespace)?.isPlain === true
}

/** The visible columns of a table in declaration order, with system columns last. */
export function tableColumns(table: TableDefinition, isPlain: boolean): readonly VisibleColumn[] {
  const columns = liveColumns(table).map((column) => tableColumn(table, column))
  return isPlain ? columns : [...columns, ...SYSTEM_COLUMNS]
}

export function tableColumn(table: TableDefinition, definition: ColumnDefinition): VisibleColumn {
  const { id, name, isNullable } = definition
  const isUnique = table.indexes.some(
    (index) =>
      index.isUnique &&
      index.state === 'ready' &&
      index.predicate === undefined &&
      index.columns.length === 1 &&
      index.columns[0] === id,
  )
  const origin = table.oid === undefined ? undefined : { tableOid: table.oid, column: id }
  const isKey = table.primaryKey.includes(id)
  return { column: id, name, type: columnType(definition), isKey, isRequired: !isNullable, isUnique, origin }
}

/** Only catalogs, partitioned tables and trigger conditions have it. pg_dump identifies an object by it and an OID. */
export const TABLE_OID_COLUMN: VisibleColumn = {
  column: SEQ_COLUMN - 1,
  name: 'tableoid',
  type: { kind: 'oid' },
  ...COMPUTED,
}

export const SYSTEM_COLUMNS: readonly VisibleColumn[] = [
  { column: SEQ_COLUMN, name: '_seq', type: { kind: 'bigint' }, ...COMPUTED },
  { column: DELETED_COLUMN, name: '_deleted', type: { kind: 'boolean' }, ...COMPUTED },
]

/** The system columns that only shared tables have, in the `postgres` dialect. */
export const VERSION_COLUMNS: readonly VisibleColumn[] = [
  { column: XMIN_COLUMN, name: 'xmin', type: { kind: 'xid' }, ...COMPUTED },
  { column: XMAX_COLUMN, name: 'xmax', type: { kind: 'xid' }, ...COMPUTED },
  { column: CTID_COLUMN, name: 'ctid', type: { kind: 'tid' }, ...COMPUTED },
]

export function versionColumnName(id: number): string | undefined {
  return VERSION_COLUMNS.find(({ column }) => column === id)?.name
}
