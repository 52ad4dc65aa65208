/** KalamDB-compatible system tables that list namespaces, tables and columns, excluding the system's own. */

import { type Catalogue, liveColumns, type TableDefinition } from '../../sql/schema/definition.ts'
import { columnTypeText, defaultText, optionsText } from '../../sql/schema/describe.ts'
import type { QueryHost } from '../host.ts'
import { type SystemRow, timestampOf } from './system-row.ts'

export const schemaTables = { namespaces, tables, schemas, columns } as const

function* namespaces(host: QueryHost, catalogue: Catalogue): Generator<SystemRow> {
  for (const { name, createdMs, options } of catalogue.namespaces) {
    yield {
      namespace_id: name,
      name,
      created_at: timestampOf(host, createdMs),
      options: Object.keys(options).length === 0 ? null : JSON.stringify(options),
      table_count: catalogue.tablesOf(name).length,
    }
  }
}

function* tables(host: QueryHost, catalogue: Catalogue): Generator<SystemRow> {
  for (const table of catalogue.tables) yield { ...tableRow(host, table), is_latest: true }
}

/** One row for each version. */
function* schemas(host: QueryHost, catalogue: Catalogue): Generator<SystemRow> {
  for (const { id, version } of catalogue.tables) {
    for (const table of catalogue.versionsOf(id)) {
      const all = columnRows(table).map(({ namespace_id, table_name, version: _, ...column }) => column)
      yield { ...tableRow(host, table), is_latest: table.version === version, columns: JSON.stringify(all) }
    }
  }
}

function tableRow(host: QueryHost, table: TableDefinition): SystemRow {
  const { namespace, name, kind, version, options } = table
  return {
    table_id: `${namespace}:${name}`,
    table_name: name,
    namespace_id: namespace,
    table_type: kind,
    created_at: timestampOf(host, table.createdMs),
    schema_version: version,
    updated_at: timestampOf(host, table.updatedMs),
    access_level: kind === 'shared' ? options.accessLevel : null,
    storage_id: options.storage,
    use_user_storage: false,
    version,
    options: optionsText(table),
  }
}

function* columns(_host: QueryHost, catalogue: Catalogue): Generator<SystemRow> {
  for (const table of catalogue.tables) yield* columnRows(table)
}

function columnRows(table: TableDefinition): SystemRow[] {
  const { namespace, name, version, primaryKey } = table
  return liveColumns(table).map((column, index) => {
    const inKey = primaryKey.indexOf(column.id)
    return {
      namespace_id: namespace,
      table_name: name,
      version,
      column_id: column.id,
      column_name: column.name,
      data_type: columnTypeText(column),
      default_value: defaultText(column, table),
      ordinal: index + 1,
      nullable: column.isNullable,
      primary_key: inKey >= 0,
      primary_key_pos: inKey >= 0 ? inKey + 1 : null,
    }
  })
}
