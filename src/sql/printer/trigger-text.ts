/** The text of CREATE TRIGGER, as pg_get_triggerdef() prints it. */

import { quoteIdentifier } from '../functions/postgres/strings.ts'
import { columnOf } from '../rows/layout.ts'
import {
  type Definitions,
  hasTransitionTables,
  type TableDefinition,
  type TriggerDefinition,
} from '../schema/definition.ts'
import { TRIGGER_TIMINGS } from '../schema/definition-parts.ts'
import { ROOT_AUTHOR } from '../schema/objects.ts'
import { authorMark } from './author-marks.ts'
import { printText } from './expression.ts'

/** The parts whose text depends on the search path. */
export interface PrintedTriggerParts {
  readonly table: string
  readonly routine: string
  readonly condition: string | null
}

const CONSTRAINT_CLAUSES = {
  immediate: 'NOT DEFERRABLE INITIALLY IMMEDIATE',
  deferrable: 'DEFERRABLE INITIALLY IMMEDIATE',
  deferred: 'DEFERRABLE INITIALLY DEFERRED',
}

/** With `marksIn`, which has the names of roles, the text has the author's mark. */
export function triggerText(
  trigger: TriggerDefinition,
  table: TableDefinition,
  parts: PrintedTriggerParts,
  marksIn?: Definitions,
): string {
  const columns = trigger.columns.map((id) => quoteIdentifier(columnOf(table, id).name)).join(', ')
  const events = trigger.events.map((event) =>
    event === 'update' && columns !== '' ? `UPDATE OF ${columns}` : event.toUpperCase(),
  )
  const { constraintTiming, oldTable, newTable } = trigger
  return [
    `CREATE ${constraintTiming ? 'CONSTRAINT ' : ''}TRIGGER ${quoteIdentifier(trigger.name)} ${TRIGGER_TIMINGS[trigger.timing]} ${events.join(' OR ')}`,
    `ON ${parts.table}`,
    ...(constraintTiming ? [CONSTRAINT_CLAUSES[constraintTiming]] : []),
    ...(hasTransitionTables(trigger) ? ['REFERENCING'] : []),
    ...(oldTable === undefined ? [] : [`OLD TABLE AS ${quoteIdentifier(oldTable)}`]),
    ...(newTable === undefined ? [] : [`NEW TABLE AS ${quoteIdentifier(newTable)}`]),
    `FOR EACH ${trigger.level.toUpperCase()}`,
    ...(parts.condition === null ? [] : [`WHEN (${parts.condition})`]),
    ...(marksIn && trigger.author !== ROOT_AUTHOR ? [authorMark(marksIn, trigger.author, 'OWNER')] : []),
    triggerAction(trigger, parts.routine),
  ].join(' ')
}

export function triggerAction({ args }: TriggerDefinition, routine: string): string {
  return `EXECUTE FUNCTION ${routine}(${args.map((arg) => printText(arg)).join(', ')})`
}
