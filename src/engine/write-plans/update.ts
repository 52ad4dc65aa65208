/** UPDATE at apply. */

import type { EvalFrame } from '../../sql/expression/expression.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import type { CompiledAssignment } from './compiled.ts'
import { checkRow } from './constraints.ts'
import { isSame, NewRow } from './new-row.ts'
import type { ReturnedRow } from './returned-rows.ts'
import type { RowChange, StatementEffect, TableRows } from './table-rows.ts'

export function updateRows(
  rows: TableRows,
  found: readonly ReturnedRow[],
  assignments: readonly CompiledAssignment[],
  frame: EvalFrame,
): StatementEffect {
  const { meter } = rows
  const row = new StoredRow(meter)
  const { table } = rows.shape
  const changes: RowChange[] = []
  /** The indexes in `found` of the rows that change. */
  const positions: number[] = []
  for (const [position, before] of found.entries()) {
    const held = meter.heldBytes
    row.set(table, rows.places.row(before.key), before.bytes)
    const after = NewRow.updated(rows.shape, row, assignments, row, frame)
    if (isSame(row, after, assignments, meter)) {
      meter.release(meter.heldBytes - held)
      continue
    }
    checkRow(after, rows.shape, frame.context)
    changes.push({ before, after })
    positions.push(position)
  }
  const changed = rows.change(changes)
  const returned = [...found]
  changed.forEach((one, i) => {
    returned[positions[i] as number] = one
  })
  return { changed, returned }
}
