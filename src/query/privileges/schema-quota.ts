/** Schema quota (R20): accounts below `service` may fill half of each schema limit. The rest is for operators. */

import type { Actor } from '../../api/actor.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { type Definitions, isTable, type TableDefinition } from '../../sql/schema/definition.ts'
import { encodeTable } from '../../sql/schema/definition-codec.ts'
import { addUsage } from '../../sql/schema/definition-index.ts'
import { encodeObject } from '../../sql/schema/object-codec.ts'
import type { SchemaObject } from '../../sql/schema/objects.ts'
import { limitName, type SchemaChange } from '../../sql/schema/schema-change.ts'
import { NO_USAGE, SCHEMA_LIMITS, type SchemaUsage, usageOfCopies } from '../../sql/schema/schema-usage.ts'
import { isService } from './holders.ts'

/** The room that a statement needs if its growth is unknown, or may lie in the history of a table. */
export const SOME_GROWTH: Partial<SchemaUsage> = { sqlTables: 1, sqlSchemaBytes: 1 }

/** Such a change needs no room, so that an account can always make some. */
export function onlyDrops({ namespaces = [], tables = [], objects = [] }: Partial<SchemaChange>): boolean {
  return [...namespaces, ...tables, ...objects].every(({ after }) => after === null)
}

/** Null if the account may add `growth` to the schema. */
export function quotaFailure(
  { role }: Actor,
  definitions: Definitions,
  growth: Partial<SchemaUsage>,
  at = -1,
): SqlFailure | null {
  if (isService(role)) return null
  const limit = SCHEMA_LIMITS.find((name) => {
    const added = growth[name] ?? 0
    return added > 0 && definitions.usage[name] + added > limits[name] / 2
  })
  if (limit === undefined) return null
  const most = `${limits[limit] / 2} for roles below service, which is half of the cluster limit`
  return new SqlFailure('SCHEMA_LIMIT', [limitName(limit, definitions), most, limit], at)
}

/** The same for what a change adds to the current definitions. */
export function changeQuotaFailure(
  actor: Actor,
  definitions: Definitions,
  { namespaces = [], tables = [], objects = [] }: Partial<SchemaChange>,
  at = -1,
): SqlFailure | null {
  if (isService(actor.role)) return null
  const growth = { ...NO_USAGE }
  const count = (definition: TableDefinition | SchemaObject | null, sign: number): void => {
    if (definition === null) return
    const { length } = isTable(definition) ? encodeTable(definition) : encodeObject(definition)
    addUsage(
      growth,
      isTable(definition) ? 'sqlTables' : 'sqlObjects',
      definition.namespace,
      sign,
      sign * length,
    )
  }
  for (const { name, before } of namespaces) addUsage(growth, 'sqlNamespaces', name, Number(before === 0), 0)
  for (const { after } of [...tables, ...objects]) count(after, 1)
  for (const { id } of tables) count(definitions.tableById(id), -1)
  for (const { oid } of objects) count(definitions.objectByOid(oid), -1)
  return quotaFailure(actor, definitions, usageOfCopies(growth, definitions.copies), at)
}
