/** Writes that draw from sequences (M16). All counters are in the meta group, so a shard cannot apply their plans. */

import { sequencesIn } from '../../sql/expression-binder/bind-sequence-call.ts'
import {
  type Definitions,
  foreignKeysOf,
  isOwned,
  liveColumns,
  type TableDefinition,
} from '../../sql/schema/definition.ts'
import type { ColumnAssignment, WriteTemplate } from '../../sql/write-format/write-plan.ts'
import type { PreparedWrite } from '../../sql/write-plan/prepared-write.ts'

const known = new WeakMap<PreparedWrite, boolean>()

/** `definitions` are those that it was planned with. */
export function mayDraw(plan: PreparedWrite, definitions: Definitions): boolean {
  let draws = known.get(plan)
  if (draws === undefined) {
    draws = plan.uses.sequences === true || mayDrawDefaults(plan.table, plan.template, definitions)
    known.set(plan, draws)
  }
  return draws
}

export function mayDrawDefaults(
  table: TableDefinition,
  template: WriteTemplate,
  definitions: Definitions,
): boolean {
  const drawing = drawingColumns(table)
  const changes = (assignments: readonly ColumnAssignment[]): boolean =>
    assignments.some(({ column, value }) => value === null && drawing.includes(column)) ||
    definitions.tables.some(hasDrawingAction)
  if (template.kind !== 'insert') return changes(template.kind === 'update' ? template.assignments : [])
  const omits = (form: readonly ColumnAssignment[]): boolean =>
    drawing.some((id) => !form.some(({ column, value }) => column === id && value !== null))
  const assignments = template.conflict?.assignments
  return template.forms.some(omits) || (assignments != null && changes(assignments))
}

/** Such a key is too rare to be worth finding out which writes can reach it. */
function hasDrawingAction(table: TableDefinition): boolean {
  return (
    isOwned(table) &&
    foreignKeysOf(table).some(
      ({ onUpdate, onDelete, columns }) =>
        [onUpdate, onDelete].includes('set default') &&
        drawingColumns(table).some((id) => columns.includes(id)),
    )
  )
}

function drawingColumns(table: TableDefinition): number[] {
  return liveColumns(table)
    .filter(
      ({ default: stored }) => stored !== null && sequencesIn(stored.expression, stored.values).length > 0,
    )
    .map(({ id }) => id)
}
