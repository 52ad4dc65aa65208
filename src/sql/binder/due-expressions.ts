/** Due expressions (F15): the gateway expressions that one kind of change to a table must evaluate. */

import { columnsOf } from '../expression/expression.ts'
import { liveColumns, type TableDefinition } from '../schema/definition.ts'
import type { StoredExpression, TriggerEvent } from '../schema/definition-parts.ts'
import {
  declaredIndex,
  gatewayExpressionsOf,
  hiddenColumnsOf,
  isGateway,
} from '../schema/gateway-expressions.ts'
import { indexExpressions } from '../schema/index-keys.ts'

/** One kind of change to a table. An upsert has two. */
export interface TableEvent {
  readonly table: TableDefinition
  readonly event: TriggerEvent
  /** The ids of the columns that an update assigns. */
  readonly assigned: readonly number[]
  /** Those of the columns that have a value in every row, and so need no default. */
  readonly given?: readonly number[]
}

const NONE: ReadonlySet<StoredExpression> = new Set()

export function dueExpressions({
  table,
  event,
  assigned,
  given = [],
}: TableEvent): ReadonlySet<StoredExpression> {
  if ((event !== 'insert' && event !== 'update') || gatewayExpressionsOf(table).length === 0) return NONE
  const changed = new Set(assigned)
  const changesAny = (ids: Iterable<number>): boolean =>
    event === 'insert' || [...ids].some((id) => changed.has(id))
  const due: (StoredExpression | null | undefined)[] = []
  for (const { id, generated, default: stored } of liveColumns(table)) {
    if (isGateway(stored) && changesAny([id]) && !given.includes(id)) due.push(stored)
    if (generated === undefined || !changesAny([id, ...columnsOf(generated.expression)])) continue
    due.push(generated)
    changed.add(id)
  }
  // Unless a check is immutable and validated, the old values of its columns may fail it too.
  for (const { condition, state, copyOf } of table.checks) {
    const testsEveryRow = copyOf === undefined && (condition.gateway?.isMutable || state === 'not valid')
    if (testsEveryRow || changesAny(copyOf ? [copyOf.column] : columnsOf(condition.expression)))
      due.push(condition)
  }
  for (const index of table.indexes) {
    const inputs = indexExpressions(declaredIndex(table, index)).flatMap(({ expression }) => [
      ...columnsOf(expression),
    ])
    // F16: the old row may still lack the values of a computing index.
    if (changesAny(inputs) || index.state === 'computing')
      due.push(...hiddenColumnsOf(table, index).map(({ generated }) => generated))
  }
  return new Set(due.filter(isGateway))
}
