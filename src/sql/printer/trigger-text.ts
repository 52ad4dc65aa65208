/** The text of CREATE TRIGGER, as pg_get_triggerdef() prints it. */

import { quoteIdentifier } from '../functions/postgres/strings.ts'
import { columnOf } from '../rows/layout.ts'
import type { TableDefinition, TriggerDefinition } from '../schema/definition.ts'
import { SERVICE_AUTHOR, SERVICE_TRIGGER_MARK } from '../schema/objects.ts'
import { printText } from './expression.ts'

/** The parts whose text depends on the search path. */
export interface PrintedTriggerParts {
  readonly table: string
  readonly routine: string
  readonly condition: string | null
}

export function triggerText(
  trigger: TriggerDefinition,
  table: TableDefinition,
  parts: PrintedTriggerParts,
  showsOwner = false,
): string {
  const columns = trigger.columns.map((id) => quoteIdentifier(columnOf(table, id).name)).join(', ')
  const events = trigger.events.map((event) =>
    event === 'update' && columns !== '' ? `UPDATE OF ${columns}` : event.toUpperCase(),
  )
  return [
    `CREATE TRIGGER ${quoteIdentifier(trigger.name)} ${trigger.timing.toUpperCase()} ${events.join(' OR ')}`,
    `ON ${parts.table} FOR EACH ${trigger.level.toUpperCase()}`,
    ...(parts.condition === null ? [] : [`WHEN (${parts.condition})`]),
    ...(showsOwner && trigger.author === SERVICE_AUTHOR ? [SERVICE_TRIGGER_MARK] : []),
    triggerAction(trigger, parts.routine),
  ].join(' ')
}

export function triggerAction({ args }: TriggerDefinition, routine: string): string {
  return `EXECUTE FUNCTION ${routine}(${args.map((arg) => printText(arg)).join(', ')})`
}
