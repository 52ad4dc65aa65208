/** Defaults that depend on the time zone. A definition holds them for UTC, so other sessions assign them explicitly. */

import type { Expression } from '../expression/expression.ts'
import { rewriteExpression } from '../expression/hoist.ts'
import type { StatementInputs } from '../expression/inputs.ts'
import { inSessionZone, usesSessionZone } from '../expression/session-zone.ts'
import { type ColumnDefinition, liveColumns, type TableDefinition } from '../schema/definition.ts'

export interface ZonedDefault {
  readonly column: number
  readonly value: Expression
}

/** Null if the stored default is right for the session. */
export function zonedDefault(
  { default: stored }: ColumnDefinition,
  { environment }: StatementInputs,
): Expression | null {
  if (environment.timeZone === 'UTC' || stored === null || !usesSessionZone(stored.expression)) return null
  const complete = rewriteExpression(stored.expression, (part) =>
    part.kind === 'value'
      ? { kind: 'constant', type: part.type, value: stored.values[part.index] ?? null }
      : null,
  )
  return inSessionZone(complete, environment.timeZone)
}

export function zonedDefaults(table: TableDefinition, inputs: StatementInputs): readonly ZonedDefault[] {
  return liveColumns(table).flatMap((column) => {
    const value = zonedDefault(column, inputs)
    return value === null ? [] : [{ column: column.id, value }]
  })
}
