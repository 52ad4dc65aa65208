/** The input of a stored aggregate (F42): a built-in aggregate collects the rows, which a routine then folds. */

import { SqlFailure } from '../errors/failure.ts'
import type { Expression } from '../expression/expression.ts'
import type { AggregateFunction } from '../functions/aggregate.ts'
import { Elements } from '../functions/postgres/arrays.ts'
import type { ArrayType } from '../types/sql-type.ts'
import { recordOf } from './bind-containers.ts'
import { collatedAggregate, collatedKey } from './collated-operands.ts'
import { comparable } from './json-operands.ts'
import type { Binder, CallSyntax } from './scope.ts'

const COLLECT_ROWS: AggregateFunction = {
  names: ['array_agg'],
  signatures: [],
  takesNulls: true,
  dependsOnOrder: true,
  isOrderedSet: false,
  isFrozen: false,
  collectors: (call) => () => new Elements(call.type as ArrayType),
}

/** `outerNames` is the scope's count from before `args` were bound. */
export function collectedRows(
  binder: Binder,
  syntax: CallSyntax,
  args: readonly Expression[],
  outerNames: number | undefined,
): Expression {
  const { scope, takesAggregates } = binder
  const { name, window, isDistinct, at } = syntax
  if (syntax.isWithinGroup) throw new SqlFailure('NOT_WITHIN_GROUP', [name], at)
  const row = recordOf(
    args.map((expression, i) => ({ name: `f${i + 1}`, expression })),
    at,
  )
  const type: ArrayType = { kind: 'array', element: row.type as ArrayType['element'] }
  if (window !== null) {
    if (scope.window === undefined) throw new SqlFailure('NO_WINDOW_HERE', [name], at)
    if (!takesAggregates) throw new SqlFailure('WINDOW_IN_AGGREGATE', [], at)
    return scope.window(syntax, window, { callee: COLLECT_ROWS, type, args: [row] })
  }
  if (scope.aggregate === null || !takesAggregates) throw new SqlFailure('NO_AGGREGATE_HERE', [name], at)
  const written = syntax.order.map(({ expression, isDescending, nullsFirst }) => ({
    expression: comparable(binder.inner().bind(expression), scope.inputs, 'order'),
    isDescending,
    nullsFirst: nullsFirst ?? isDescending,
  }))
  // PostgreSQL finds distinct values by sorting them.
  const order =
    isDistinct && written.length === 0
      ? [{ expression: collatedKey(row, 'order', scope.inputs), isDescending: false, nullsFirst: false }]
      : written
  const filter =
    syntax.filter && binder.inner({ ...scope, window: undefined }).condition(syntax.filter, 'FILTER')
  return scope.aggregate(
    {
      aggregate: COLLECT_ROWS,
      ...collatedAggregate('', { type, args: [row] }, isDistinct, scope.inputs),
      isDistinct,
      filter,
      order,
    },
    scope.outerNames?.() !== outerNames,
  )
}
