/** INSTEAD OF triggers (F35): they take the rows of a write to a view, of which nothing is locked or stored. */

import type { RowOperation } from '../../../sql/binder/write-operation.ts'
import type { NewRowValues } from '../../../sql/executor/operators/row-writer.ts'
import type { Pauses } from '../../../sql/expression/suspension.ts'
import type { Tuple, Value } from '../../../sql/types/value.ts'
import type { EventTriggers } from './event-triggers.ts'
import type { TriggerRun } from './trigger-run.ts'

/** Returns the row that the triggers have returned for each, or null if one of them has skipped it. */
export function* fireInstead(
  run: TriggerRun,
  event: EventTriggers,
  { verb, table: { columns } }: RowOperation,
  rows: readonly NewRowValues[],
): Pauses<readonly (Tuple | null)[]> {
  const outcomes: (Tuple | null)[] = []
  for (const { cells, values } of rows) {
    // The values of an update or delete end with the old row.
    const oldRow = verb === 'insert' ? null : values.slice(values.length - columns.length)
    const newRow = [...(oldRow ?? [])]
    for (const { column, index, field } of cells) {
      const value = values[index ?? -1] ?? null
      newRow[column - 1] = field === undefined ? value : ((value as readonly Value[] | null)?.[field] ?? null)
    }
    const returned = yield* run.beforeRow(
      event,
      oldRow && tupleOf(oldRow),
      verb === 'delete' ? null : tupleOf(newRow),
    )
    outcomes.push(returned && tupleOf(returned))
  }
  return outcomes
}

function tupleOf(fields: readonly Value[]): Tuple {
  return { at: (column) => fields[column - 1] ?? null }
}
