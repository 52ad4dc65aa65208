/**
 * Defaults that depend on the time zone or the interval style. A definition holds them for UTC and the default style,
 * so other sessions assign them explicitly.
 */

import type { Expression } from '../expression/expression.ts'
import { isFrozen, rewriteExpression } from '../expression-binder/hoist.ts'
import type { StatementInputs } from '../expression-binder/inputs.ts'
import { inIntervalStyle } from '../expression-binder/interval-style.ts'
import { withSessionTimes } from '../expression-binder/json-operands.ts'
import { inSessionZone, usesSessionZone } from '../expression-binder/session-zone.ts'
import { functionOf } from '../functions/function-table.ts'
import { type ColumnDefinition, liveColumns, type TableDefinition } from '../schema/definition.ts'
import type { Value } from '../types/value.ts'
import type { InsertedCell } from './bound-write.ts'

/** Null if the stored default is right for the session. */
export function zonedDefault(
  { default: stored }: ColumnDefinition,
  inputs: StatementInputs,
): Expression | null {
  const { timeZone, intervalStyle } = inputs.environment
  if ((timeZone === 'UTC' && intervalStyle === 'postgres') || stored === null || stored.gateway) return null
  const printing = inIntervalStyle(withPrintedTimes(stored.expression, inputs), intervalStyle)
  if (isFrozen(printing) && (timeZone === 'UTC' || !usesSessionZone(printing))) return null
  return inSessionZone(withStoredValues(printing, stored.values), timeZone)
}

/** A stored expression as a part of a statement, which has other values. */
export function withStoredValues(expression: Expression, values: readonly Value[]): Expression {
  return rewriteExpression(expression, (part) =>
    part.kind === 'value' ? { kind: 'constant', type: part.type, value: values[part.index] ?? null } : null,
  )
}

/** Adds the conversions that the arguments of JSON functions do not need in UTC. */
function withPrintedTimes(expression: Expression, inputs: StatementInputs): Expression {
  if (expression.kind !== 'call') return expression
  const { name } = functionOf(expression.function)
  const args = expression.args.map((arg) => withSessionTimes(name, withPrintedTimes(arg, inputs), inputs))
  return { ...expression, args }
}

export function zonedDefaults(
  table: TableDefinition,
  inputs: StatementInputs,
  at: number,
): readonly InsertedCell[] {
  return liveColumns(table).flatMap((column) => {
    const value = zonedDefault(column, inputs)
    return value === null ? [] : [{ column: column.id, value, at }]
  })
}
