/**
 * Row types of tables and views. A view knows the columns that its tables had when it was created (P10), but a whole
 * row, as in to_jsonb(item), is one value of its table's type, and so it has the columns of today.
 */

import type { RelationRowType, WholeRow } from '../expression-binder/scope.ts'
import type { QualifiedName } from '../names/object-name.ts'
import { columnType, liveColumns, SEQ_COLUMN, type TableDefinition } from '../schema/definition.ts'
import type { ViewDefinition } from '../schema/objects.ts'
import { rowIdentityIn } from '../schema/user-types.ts'
import { OPAQUE_FIELD } from '../types/sql-type.ts'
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
  return view.columns.map(({ name }, at) => ({ name, expression: (outputs[at] as NamedColumn).expression }))
}

/** `current` returns the fields that the relation has now. */
export function rowTypeOf(
  written: QualifiedName,
  owner: TableDefinition | ViewDefinition,
  relation: number,
  current: () => Fields,
  { statement, viewSource }: Environment,
): RelationRowType {
  const isNamed = viewSource === undefined || viewSource(written).hasRowType === true
  const named = isNamed ? rowIdentityIn(statement.context.inputs.environment, owner) : undefined
  const own = { name: written.name, named }
  if (statement.context.observer?.hasOpaqueRows === true) {
    const expression = columnAt({ kind: 'bigint' }, columnNumber(relation, SEQ_COLUMN))
    return { ...own, fields: [{ name: OPAQUE_FIELD, expression }] }
  }
  return viewSource?.(written).hasCurrentRow === true ? { ...own, fields: current() } : own
}
