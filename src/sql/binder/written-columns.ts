/** The column needs (F24) of a write on its own target. */

import type { Expression } from '../expression/expression.ts'
import { maskOf } from '../privileges/securable.ts'
import { ANY_CONSTRAINT, PRIMARY_KEY } from '../write-format/write-plan.ts'
import type { BoundWrite } from './bound-write.ts'
import { type ColumnNeeds, readColumns } from './column-needs.ts'

/** No grant has this id. */
export const WHOLE_RELATION = 0

/** What a statement assigns, also as DEFAULT. The columns that it does not mention need no privilege. */
export type AssignedColumns<Column> = Readonly<Record<'insert' | 'update', readonly Column[]>>

export function noteWrittenColumns(
  needs: ColumnNeeds,
  assigned: AssignedColumns<number>,
  selected: Iterable<number>,
): void {
  needs.set(maskOf('insert'), new Set(assigned.insert))
  needs.set(maskOf('update'), new Set(assigned.update))
  needs.set(maskOf('select'), new Set(selected))
}

export function mapAssigned<Column>(
  { insert, update }: AssignedColumns<Column>,
  idOf: (column: Column) => number,
): AssignedColumns<number> {
  return { insert: insert.map(idOf), update: update.map(idOf) }
}

/** `rows` are the relations that stand for a row of the table, which `expressions` may read. */
export function selectedColumns(
  expressions: readonly Expression[],
  rows: Iterable<number>,
): readonly number[] {
  const read = readColumns(expressions)
  return [...rows].flatMap((relation) => read.get(relation) ?? [])
}

/** Whether a row conflicts tells of these values. An index has the id 0 for an expression. */
export function arbiterColumns(write: BoundWrite): readonly number[] {
  const arbiter = (write.verb === 'insert' ? write.conflict?.arbiter : undefined) ?? ANY_CONSTRAINT
  if (arbiter === ANY_CONSTRAINT) return []
  if (arbiter === PRIMARY_KEY) return write.table.primaryKey
  const index = write.table.indexes.find(({ id }) => id === arbiter)
  return index === undefined || index.predicate !== undefined ? [WHOLE_RELATION] : index.columns
}
