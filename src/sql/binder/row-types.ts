/**
 * Row types of tables and views. A view knows the columns that its tables had when it was created (P10), but a whole
 * row, as in to_jsonb(item), is one value of its table's type, and so it has the columns of today.
 */

import type { RelationRowType, WholeRow } from '../expression-binder/scope.ts'
import type { NamedTable } from '../parser/query-syntax.ts'
import { columnType, liveColumns, type TableDefinition } from '../schema/definition.ts'
import type { ViewDefinition } from '../schema/objects.ts'
import { rowIdentityOf } from '../schema/user-types.ts'
import { columnAt, columnNumber } from './column-numbers.ts'
import type { NamedColumn } from './source-names.ts'
import type { Environment } from './statement.ts'

type Fields = WholeRow['fields']

export function tableFields(table: TableDefinition, relation: number): Fields {
  return liveColumns(table).map((column) => ({
    name: column.name,
    expression: columnAt(columnType(column), columnNumber(relation, column.id)),
  }))
}

export function viewFields(view: ViewDefinition, outputs: readonly NamedColumn[]): Fields {
  return view.columns.map(({ name }, at) => ({
    name,
    expression: { ...(outputs[at] as NamedColumn).expression },
  }))
}

/** `current` returns the fields that the relation has now. */
export function rowTypeOf(
  { table: { name }, stored }: NamedTable,
  owner: TableDefinition | ViewDefinition,
  current: () => Fields,
  { statement }: Environment,
): RelationRowType {
  const { observer } = statement.context
  if (stored !== undefined && stored().hasCurrentRow !== true) return { name }
  const named = rowIdentityOf(owner)
  if (stored === undefined && !observer?.hasReferences) return { name, named }
  let fields: Fields | undefined
  const currentFields = (): Fields => {
    if (fields !== undefined) return fields
    fields = current()
    observer?.wholeRow(fields)
    return fields
  }
  return { name, named, currentFields }
}
