/** Column needs (F24): the columns of a relation on which a statement needs each privilege. */

import { type Expression, readsColumn } from '../expression/expression.ts'
import { maskOf } from '../privileges/securable.ts'
import { ANY_CONSTRAINT, PRIMARY_KEY } from '../write-format/write-plan.ts'
import { leavesOf, mapExpressions, type QueryBlock, queriesOf } from './bound-query.ts'
import type { BoundWrite } from './bound-write.ts'
import { indexOf, relationOf } from './column-numbers.ts'

/**
 * Column ids by the mask of a privilege. An empty set needs the privilege on any column. Without an entry, it is needed
 * on the whole relation, so whatever the binder does not record here is refused.
 */
export type ColumnNeeds = Map<number, ReadonlySet<number>>

/** A table or view in FROM. */
export interface ReadRelation {
  readonly needs: ColumnNeeds
  /** The id of the column that has the index 0. */
  readonly firstId: number
}

const SELECT = maskOf('select')
/** No grant has this id. */
const WHOLE_TABLE = 0

/** Records what a block reads of its own sources. The conditions of policies must not be in it yet. */
export function noteReadColumns(block: QueryBlock, relations: ReadonlyMap<number, ReadRelation>): void {
  const leaves = leavesOf(block.from)
  const expressions: Expression[] = leaves.flatMap(queriesOf).flatMap(({ outer }) => outer)
  mapExpressions(block, (expression) => {
    expressions.push(expression)
    return expression
  })
  const read = readColumns(expressions)
  for (const { relation } of leaves) {
    const { needs, firstId = 0 } = relations.get(relation) ?? {}
    const ids = (read.get(relation) ?? []).map((index) => firstId + index)
    needs?.set(SELECT, new Set([...(needs.get(SELECT) ?? []), ...ids]))
  }
}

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
  needs.set(SELECT, new Set([...selected, ...arbiterColumns(write)]))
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

/** The indexes of the columns, by relation. */
function readColumns(expressions: readonly Expression[]): ReadonlyMap<number, readonly number[]> {
  const numbers = new Set<number>()
  for (const expression of expressions) readsColumn(expression, (column) => !numbers.add(column))
  const read = new Map<number, number[]>()
  for (const column of numbers)
    if (read.get(relationOf(column))?.push(indexOf(column)) === undefined)
      read.set(relationOf(column), [indexOf(column)])
  return read
}
