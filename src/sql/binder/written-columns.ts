/** The column needs (F24) of a write on its own table. */

import type { Expression } from '../expression/expression.ts'
import { maskOf } from '../privileges/securable.ts'
import { ANY_CONSTRAINT, PRIMARY_KEY } from '../write-format/write-plan.ts'
import type { BoundWrite } from './bound-write.ts'
import { type ColumnNeeds, readColumns } from './column-needs.ts'

/** No grant has this id. */
const WHOLE_TABLE = 0

/** `rows` are the relations that stand for a row of the table, which `expressions` may read. */
export function noteWrittenColumns(
  needs: ColumnNeeds,
  write: BoundWrite,
  expressions: readonly Expression[],
  rows: ReadonlySet<number>,
): void {
  const read = readColumns(expressions)
  const selected = [...rows].flatMap((relation) => read.get(relation) ?? [])
  const update = write.verb === 'insert' ? write.conflict?.update : write
  needs.set(maskOf('update'), new Set(update?.assignments.map(({ column }) => column)))
  needs.set(maskOf('select'), new Set([...selected, ...arbiterColumns(write)]))
  if (write.verb !== 'insert') return
  const { source } = write
  const inserted =
    source.kind === 'query'
      ? source.columns.map(({ id }) => id)
      : source.rows.flatMap(({ cells }) => cells.map(({ column }) => column))
  needs.set(maskOf('insert'), new Set(inserted))
}

/** Whether a row conflicts tells of these values. An index has the id 0 for an expression. */
function arbiterColumns(write: BoundWrite): readonly number[] {
  const arbiter = (write.verb === 'insert' ? write.conflict?.arbiter : undefined) ?? ANY_CONSTRAINT
  if (arbiter === ANY_CONSTRAINT) return []
  if (arbiter === PRIMARY_KEY) return write.table.primaryKey
  const index = write.table.indexes.find(({ id }) => id === arbiter)
  return index === undefined || index.predicate !== undefined ? [WHOLE_TABLE] : index.columns
}
