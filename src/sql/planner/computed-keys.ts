/**
 * Computed keys: in id = (SELECT MAX(id) …) or id < outer.id + 2, the value is computed before the table is read, so
 * that it can select a range of a key or index.
 */

import { leavesOf, type Source } from '../binder/bound-query.ts'
import { indexOf } from '../binder/column-numbers.ts'
import { columnsOf, comparisonOf } from '../expression/conditions.ts'
import type { CallExpression, Expression } from '../expression/expression.ts'
import { hasSubquery, isVolatile } from '../expression/hoist.ts'
import type { LateralNode } from './plan.ts'
import { outerValue, type PlanScope, usesOuterValue } from './planning.ts'
import { isIndexed, isWorthHashing } from './sources.ts'

/** Replaces such values in `where` by slots, which a lateral join must fill from `parameters`. */
export function withComputedKeys(
  from: Source,
  where: readonly Expression[],
  scope: PlanScope,
): { readonly conjuncts: readonly Expression[]; readonly parameters: LateralNode['parameters'] } {
  const parameters: LateralNode['parameters'][number][] = []
  const conjuncts = where.map((conjunct) => {
    const { operator = 'in', left, right = [] } = comparisonOf(conjunct) ?? {}
    const [column, value] = left?.kind === 'column' ? [left, right[0]] : [right[0], left]
    if (operator === 'in' || operator === '<>' || column?.kind !== 'column' || value?.kind !== 'call')
      return conjunct
    if (isVolatile(value) || columnsOf(value).size > 0) return conjunct
    const source = leavesOf(from).find((leaf) => isInKey(leaf, column.column))
    if (source?.kind !== 'table') return conjunct
    const { id, primaryKey } = source.table
    const isKey = primaryKey.length === 1 && primaryKey[0] === indexOf(column.column)
    // A hash table reads each row once, whereas an index with few distinct values would be read again and again.
    const isHashed =
      isWorthHashing(scope.planning.statement.context.rowsOf(id), scope) && usesOuterValue(value)
    if (operator === '=' && !isKey && isHashed && !hasSubquery(value)) return conjunct
    const slot = scope.planning.newSlot()
    parameters.push({ slot, expression: value })
    const call = conjunct as CallExpression
    return { ...call, args: call.args.map((arg) => (arg === value ? outerValue(value.type, slot) : arg)) }
  })
  return { conjuncts, parameters }
}

/** Whether the source is a table that has the column anywhere in a key or index. */
export function isInKey(source: Source, column: number): boolean {
  return source.kind === 'table' && isIndexed(source, column, Number.POSITIVE_INFINITY)
}
