/** The VALUES list of an INSERT, whose cells are cast to their columns one by one and may be DEFAULT. */

import { SqlFailure } from '../errors/failure.ts'
import type { ExpressionSyntax, InsertSyntax } from '../parser/query-syntax.ts'
import type { ColumnDefinition } from '../schema/definition.ts'

/** Returns null unless the source is a plain VALUES list. DEFAULT VALUES is one row without values. */
export function valuesOf({ source }: InsertSyntax): readonly (readonly ExpressionSyntax[])[] | null {
  if (source === 'default') return [[]]
  const { body, order, limit, offset } = source
  if (body.kind !== 'values' || source.with.length + order.length > 0 || limit !== null || offset !== null)
    return null
  return body.rows
}

/** Without a column list, a row may leave out the last columns. */
export function checkValueCount(
  syntax: InsertSyntax,
  columns: readonly ColumnDefinition[],
  row: readonly ExpressionSyntax[],
): void {
  const mayBeShort = syntax.columns.length === 0 || syntax.source === 'default'
  if (row.length > columns.length || (row.length < columns.length && !mayBeShort))
    throw new SqlFailure('VALUE_COUNT', [`${columns.length}`, `${row.length}`], row[0]?.at ?? syntax.at)
}
