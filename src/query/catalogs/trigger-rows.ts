/** The rows of pg_trigger and information_schema.triggers. Foreign keys have no internal triggers here. */

import { triggerAction } from '../../sql/printer/trigger-text.ts'
import {
  isTable,
  type TableDefinition,
  type TriggerDefinition,
  triggersOf,
} from '../../sql/schema/definition.ts'
import { mayWrite } from '../privileges/object-access.ts'
import type { SystemRow } from '../system/system-row.ts'
import type { SchemaLookup } from './lookup.ts'
import { type CatalogObjects, nodeTree } from './objects.ts'

/** The bits of pg_trigger.tgtype. */
const TYPE_BITS = {
  statement: 0,
  row: 1,
  after: 0,
  before: 2,
  insert: 4,
  delete: 8,
  update: 16,
  truncate: 32,
}

function* visibleTriggers(objects: CatalogObjects): Generator<readonly [TriggerDefinition, TableDefinition]> {
  for (const member of objects.members())
    if (isTable(member)) for (const trigger of triggersOf(member)) yield [trigger, member]
}

export function* triggerRows(objects: CatalogObjects): Generator<SystemRow> {
  for (const [trigger, table] of visibleTriggers(objects)) {
    const { oid = 0, level, timing, events, args } = trigger
    yield {
      oid,
      tgrelid: table.oid ?? 0,
      tgname: trigger.name,
      tgfoid: trigger.routine,
      tgtype: [level, timing, ...events].reduce((bits, each) => bits | TYPE_BITS[each], 0),
      tgenabled: trigger.mode.charAt(0).toUpperCase(),
      tgnargs: args.length,
      tgattr: trigger.columns,
      tgargs: Buffer.from(args.map((arg) => `${arg}\0`).join('')),
      tgqual: trigger.condition === undefined ? null : nodeTree('when', oid),
    }
  }
}

/** It has a row for each event except TRUNCATE, and shows only the tables that the account may write. */
export function* standardTriggerRows(objects: CatalogObjects, lookup: SchemaLookup): Generator<SystemRow> {
  const { environment, actor } = objects.reader
  for (const [trigger, table] of visibleTriggers(objects)) {
    if (!mayWrite(actor, objects.reader.definitions, table)) continue
    const schema = objects.schemaName(table.namespace)
    const { routine, condition } = lookup.triggerParts(trigger, table, false)
    const peers = triggersOf(table).filter(
      ({ level, timing }) => level === trigger.level && timing === trigger.timing,
    )
    for (const event of trigger.events.filter((each) => each !== 'truncate'))
      yield {
        trigger_catalog: environment.database,
        trigger_schema: schema,
        trigger_name: trigger.name,
        event_manipulation: event.toUpperCase(),
        event_object_catalog: environment.database,
        event_object_schema: schema,
        event_object_table: table.name,
        action_order: peers.filter(({ events }) => events.includes(event)).indexOf(trigger) + 1,
        action_condition: condition,
        action_statement: triggerAction(trigger, routine),
        action_orientation: trigger.level.toUpperCase(),
        action_timing: trigger.timing.toUpperCase(),
      }
  }
}
