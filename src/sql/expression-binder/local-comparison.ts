/**
 * Comparison of a date or timestamp column with a time that is the same for all rows, as in `created < now()`.
 *
 * PostgreSQL casts the column. Here the other side is converted to local time instead, with the same result, so that
 * an index serves the comparison and replicas need no rules of a named time zone (P5).
 */

import type { Expression } from '../expression/expression.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import { LOCAL_BOUND, type LocalBound } from '../functions/postgres/local-bounds.ts'
import { sessionZone } from '../types/postgres/time-zone.ts'
import { type SqlType, TEXT } from '../types/sql-type.ts'
import { isRowIndependent } from './call.ts'
import { coerce, condition } from './coerce.ts'
import { isVolatile, maySuspend, usesStatementContext } from './hoist.ts'
import type { Binder } from './scope.ts'
import { withZone } from './session-zone.ts'

const TIMESTAMP: SqlType = { kind: 'timestamp' }

/** For each comparison: the one with swapped operands, and the bounds that it implies for its left operand. */
const COMPARISONS: ReadonlyMap<number, readonly [swapped: number, ...implied: LocalBound[]]> = new Map([
  [FUNCTION.equal, [FUNCTION.equal, 'least', 'greatest']],
  [FUNCTION.notEqual, [FUNCTION.notEqual]],
  [FUNCTION.less, [FUNCTION.greater, 'greatest']],
  [FUNCTION.lessOrEqual, [FUNCTION.greaterOrEqual, 'greatest']],
  [FUNCTION.greater, [FUNCTION.less, 'least']],
  [FUNCTION.greaterOrEqual, [FUNCTION.lessOrEqual, 'least']],
])

/** Returns null for any other comparison. */
export function compareLocal(
  binder: Binder,
  given: number,
  left: Expression,
  right: Expression,
  at: number,
): Expression | null {
  const { inputs } = binder.scope
  const isSwapped = left.kind !== 'column'
  const [column, time] = isSwapped ? [right, left] : [left, right]
  const number = isSwapped ? COMPARISONS.get(given)?.[0] : given
  const [swapped, ...implied] = COMPARISONS.get(number ?? -1) ?? []
  if (number === undefined || swapped === undefined || !isRewritten(binder, column, time)) return null
  const zone = time.type.kind === 'datetime' ? inputs.environment.timeZone : 'UTC'
  const bound = (value: LocalBound): Expression => {
    const args = [binder.copy(time, at), { kind: 'constant', type: TEXT, value } as const]
    return withZone({ kind: 'call', type: TIMESTAMP, function: LOCAL_BOUND, args, at }, zone)
  }
  const local = column.type.kind === 'date' ? coerce(column, TIMESTAMP, 'implicit', at, inputs) : column
  const test = (by: number, value: LocalBound): Expression => condition(by, [local, bound(value)])
  const { isFixed } = sessionZone(zone)
  if (isFixed && local === column) return test(number, 'after')
  const period = (by: number, offset: LocalBound): Expression =>
    condition(FUNCTION.and, [test(by, 'change'), test(number, offset)])
  const exact = isFixed
    ? test(number, 'after')
    : condition(FUNCTION.or, [period(FUNCTION.less, 'before'), period(FUNCTION.greaterOrEqual, 'after')])
  const ranges = implied.map((side) => {
    const limit = coerce(bound(side), { kind: column.type.kind } as SqlType, 'explicit', at, inputs)
    return condition(side === 'least' ? FUNCTION.greaterOrEqual : FUNCTION.lessOrEqual, [column, limit])
  })
  return ranges.length === 0 ? exact : condition(FUNCTION.and, [...ranges, exact])
}

/** A time made only of literals stays as it is written, because it can be part of a stored expression. */
function isRewritten({ scope: { inputs } }: Binder, column: Expression, time: Expression): boolean {
  const { dialect, timeZone } = inputs.environment
  if (dialect !== 'postgres' || column.kind !== 'column') return false
  const isCast =
    column.type.kind === 'date'
      ? time.type.kind === 'datetime' || time.type.kind === 'timestamp'
      : column.type.kind === 'timestamp' && time.type.kind === 'datetime' && timeZone !== 'UTC'
  if (!isCast || !isRowIndependent(time) || isVolatile(time) || maySuspend(time)) return false
  const hasParameter = (part: Expression): boolean =>
    part.kind === 'call'
      ? part.args.some(hasParameter)
      : part.kind === 'value' && part.index >= inputs.literals
  return usesStatementContext(time) || hasParameter(time)
}
