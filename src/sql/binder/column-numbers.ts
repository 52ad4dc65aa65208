/**
 * Column numbers (P7). Each table, subquery and grouping of a statement is a numbered relation. A column number
 * combines that number with the column's index, which in a table is the column id. Relations are numbered from 0 in the
 * order in which they are bound, so in a query on one table the column numbers are the column ids.
 */

import type { Expression } from '../expression/expression.ts'
import { rewriteExpression } from '../expression-binder/hoist.ts'
import type { SqlType } from '../types/sql-type.ts'

export type ColumnExpression = Extract<Expression, { readonly kind: 'column' }>

/** The limits on tokens and on planning memory keep a relation far below this many columns. */
const RELATION_SPAN = 2 ** 20

/** The index of a column that is never NULL, which the planner adds to a relation that has no such column. */
export const MARKER_INDEX = RELATION_SPAN - 1

export function columnNumber(relation: number, index: number): number {
  return relation * RELATION_SPAN + index
}

export function relationOf(column: number): number {
  return Math.floor(column / RELATION_SPAN)
}

export function indexOf(column: number): number {
  return column % RELATION_SPAN
}

export function columnAt(type: SqlType, column: number): ColumnExpression {
  return { kind: 'column', type, column }
}

/** The same expression over other column numbers. */
export function renumbered(expression: Expression, numberOf: (column: number) => number): Expression {
  return rewriteExpression(expression, (part) =>
    part.kind === 'column' ? columnAt(part.type, numberOf(part.column)) : null,
  )
}
