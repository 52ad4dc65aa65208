/** Cell assignments: the values that a query has computed, in the form that a write plan assigns to a row. */

import type { CompiledAssignment } from '../../engine/write-plans/compiled.ts'
import type { WrittenCell } from '../../sql/binder/write-operation.ts'
import type { EvalFrame } from '../../sql/expression/expression.ts'
import type { Tuple, Value } from '../../sql/types/value.ts'

/** `valuesOf` finds the values that the query has computed for the row that is being written. */
export function assignmentsOf(
  cells: readonly WrittenCell[],
  valuesOf: (row: Tuple, frame: EvalFrame) => readonly Value[],
): readonly CompiledAssignment[] {
  return cells.map(({ column, index, field }) => ({
    column,
    value:
      index === null
        ? null
        : (row, frame) => {
            const value = valuesOf(row, frame)[index] as Value
            return field === undefined ? value : ((value as readonly Value[] | null)?.[field] ?? null)
          },
  }))
}
