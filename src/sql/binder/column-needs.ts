/** Column needs (F24): the columns of a relation on which a statement needs each privilege. */

import { type Expression, readsColumn } from '../expression/expression.ts'
import { maskOf } from '../privileges/securable.ts'
import { leavesOf, mapExpressions, type QueryBlock, queriesOf } from './bound-query.ts'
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

/** The indexes of the columns, by relation. */
export function readColumns(expressions: readonly Expression[]): ReadonlyMap<number, readonly number[]> {
  const numbers = new Set<number>()
  for (const expression of expressions) readsColumn(expression, (column) => !numbers.add(column))
  const read = new Map<number, number[]>()
  for (const column of numbers)
    if (read.get(relationOf(column))?.push(indexOf(column)) === undefined)
      read.set(relationOf(column), [indexOf(column)])
  return read
}
