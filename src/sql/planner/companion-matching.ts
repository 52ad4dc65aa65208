/** Companion matching (D19): how the conditions and sort keys of a query relate to the collated keys of a companion. */

import type { Expression } from '../expression/expression.ts'
import { hasCall, rewriteExpression } from '../expression-binder/hoist.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import { CONTAINER } from '../functions/postgres/container-numbers.ts'
import type { IndexDefinition } from '../schema/definition.ts'
import { hasKind } from '../types/sql-type.ts'
import { keyColumns, type ValueTest, withKeyColumns } from './index-matching.ts'

/** No index has a column with this number. */
const UNKEYED_COLUMN = 59_999
/** These select the same rows in every deterministic order. */
const EQUALITIES: readonly number[] = [FUNCTION.equal, FUNCTION.in, FUNCTION.isNull, CONTAINER.inArray]

export function usesCollation(expression: Expression): boolean {
  return hasCall(expression, (call) => call.function === FUNCTION.collated)
}

/**
 * Like withKeyColumns(). A collated key takes the place of its column, so the column itself must no longer match the
 * index, except in an equality.
 */
export function withCollatedColumns(
  expression: Expression,
  index: Pick<IndexDefinition, 'columns' | 'keys'>,
  holds: ValueTest,
): Expression {
  const columns = keyColumns(index)
  const orderOf = (part: Expression | undefined): string | undefined =>
    part?.kind === 'column' ? index.keys?.[columns.indexOf(part.column)]?.order : undefined
  return rewriteExpression(withKeyColumns(expression, index, holds), (part) => {
    if (part.kind === 'column' && orderOf(part) !== undefined) return { ...part, column: UNKEYED_COLUMN }
    if (part.kind !== 'call') return part
    if (EQUALITIES.includes(part.function) && part.args.every(({ kind }) => kind !== 'call')) return part
    const [text, name] = part.function === FUNCTION.collated ? part.args : []
    const order = orderOf(text)
    const isKey = text !== undefined && name !== undefined && order !== undefined
    return isKey && holds(name, (value) => value === order) ? { ...text, type: part.type } : null
  })
}

/** Whether an expression that withCollatedColumns() has returned uses a collated key. */
export function hasCollatedColumn(part: Expression): boolean {
  return part.kind === 'call'
    ? part.args.some(hasCollatedColumn)
    : part.kind === 'column' && hasKind(part.type, 'collated')
}
