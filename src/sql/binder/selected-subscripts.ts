/** INSERT INTO t (a[1], a[2]) SELECT …, whose query the parser has put below a SELECT that does the assignments. */

import { SqlFailure } from '../errors/failure.ts'
import type { ExpressionSyntax, InsertSyntax, QuerySyntax } from '../parser/query-syntax.ts'
import type { ColumnDefinition } from '../schema/definition.ts'
import type { BoundQuery } from './bound-query.ts'

/** The query of `insert`, in which each assignment knows the type of its column. */
export function withAssignedTypes(insert: InsertSyntax, columns: readonly ColumnDefinition[]): QuerySyntax {
  const query = insert.source as QuerySyntax
  const { body } = query
  if (insert.targetCount === undefined || body.kind !== 'select') return query
  const items = body.items.map((item, i) => ({
    ...item,
    expression: typed(item.expression, columns[i] as ColumnDefinition),
  }))
  return { ...query, body: { ...body, items } }
}

function typed(syntax: ExpressionSyntax, column: ColumnDefinition): ExpressionSyntax {
  if (syntax.kind === 'assigned column') return { ...syntax, typeOf: () => column.type }
  return syntax.kind === 'subscript' ? { ...syntax, operand: typed(syntax.operand, column) } : syntax
}

/** Throws SqlFailure if the subquery has columns that nothing takes. */
export function checkTargetCount({ targetCount, at }: InsertSyntax, { from }: BoundQuery): void {
  if (targetCount !== undefined && from.kind === 'query' && from.query.columns.length !== targetCount)
    throw new SqlFailure('VALUE_COUNT', [`${targetCount}`, `${from.query.columns.length}`], at)
}
