/** Materialized views (F12): shared tables with a stored query. From cluster version 17 on. */

import { columnType, liveColumns, type MaterializedView, type TableDefinition } from './definition.ts'
import type { ViewDefinition } from './objects.ts'
import { conditionView } from './policies.ts'

export function isMaterialized(definition: object): definition is MaterializedView {
  return 'materialized' in definition
}

const views = new WeakMap<MaterializedView, ViewDefinition>()

/** Its query as a view of the same name and OID, which the schema does not contain. */
export function queryView(table: MaterializedView): ViewDefinition {
  const { oid = 0, namespace, name, access = {}, materialized } = table
  const view = views.get(table) ?? {
    ...conditionView(materialized.query, namespace),
    oid,
    name,
    access,
    columns: liveColumns(table).map((column) => ({ name: column.name, type: columnType(column) })),
  }
  views.set(table, view)
  return view
}

/** As in PostgreSQL's messages and statements. */
export function tableNoun(table: TableDefinition): 'table' | 'materialized view' {
  return isMaterialized(table) ? 'materialized view' : 'table'
}
