/** Bound windows: the window calls of a query, with all names and types resolved. */

import type { Expression } from '../expression/expression.ts'
import type { AggregateFunction, AggregateOrder } from '../functions/aggregate.ts'
import type { WindowFunction } from '../functions/window-functions.ts'
import type { FrameBound, WindowFrame } from '../parser/query-syntax.ts'
import type { SqlType } from '../types/sql-type.ts'

/** The calls that have the same PARTITION BY and ORDER BY. Their frames may differ. */
export interface BoundWindow {
  readonly partition: readonly Expression[]
  readonly order: readonly AggregateOrder[]
  readonly calls: readonly WindowCall[]
}

export interface WindowCall {
  readonly callee: WindowFunction | AggregateFunction
  readonly type: SqlType
  readonly args: readonly Expression[]
  readonly filter: Expression | null
  readonly frame: WindowFrame<Expression>
  /** The column of the result. */
  readonly column: number
}

/** The order in which a window needs its rows. */
export function windowKeys({ partition, order }: BoundWindow): readonly AggregateOrder[] {
  return [
    ...partition.map((expression) => ({ expression, isDescending: false, nullsFirst: false })),
    ...order,
  ]
}

/** Whether a row's result is known as soon as the row arrives. */
export function isStreamed({ callee }: WindowCall): boolean {
  return 'needs' in callee && callee.needs === 'earlier rows'
}

export function callExpressions({ args, filter, frame }: WindowCall): readonly Expression[] {
  return [...args, filter, frame.start.offset, frame.end.offset].filter((one) => one !== null)
}

export function mapFrame<From, To>(
  frame: WindowFrame<From>,
  other: (offset: From, bound: 'starting' | 'ending') => To,
): WindowFrame<To> {
  const mapped = ({ side, offset }: FrameBound<From>, bound: 'starting' | 'ending'): FrameBound<To> => ({
    side,
    offset: offset === null ? null : other(offset, bound),
  })
  return { ...frame, start: mapped(frame.start, 'starting'), end: mapped(frame.end, 'ending') }
}

/** Applies `other` to each expression of a window. */
export function mapWindow(
  { partition, order, calls }: BoundWindow,
  other: (one: Expression) => Expression,
): BoundWindow {
  return {
    partition: partition.map((one) => other(one)),
    order: order.map((key) => ({ ...key, expression: other(key.expression) })),
    calls: calls.map((call) => ({
      ...call,
      args: call.args.map((one) => other(one)),
      filter: call.filter && other(call.filter),
      frame: mapFrame(call.frame, (one) => other(one)),
    })),
  }
}
