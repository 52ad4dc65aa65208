/** Schema quota (R20): accounts below `service` may fill half of each schema limit. The rest is for operators. */

import type { Actor } from '../../api/actor.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Access } from '../../sql/schema/access.ts'
import {
  type Definitions,
  isTable,
  type NamespaceDefinition,
  type TableDefinition,
} from '../../sql/schema/definition.ts'
import { encodeNamespace, encodeTable } from '../../sql/schema/definition-codec.ts'
import { addUsage } from '../../sql/schema/definition-index.ts'
import { encodeObject } from '../../sql/schema/object-codec.ts'
import type { SchemaObject } from '../../sql/schema/objects.ts'
import { oidsFrom, withOids } from '../../sql/schema/oids.ts'
import { limitName, type SchemaChange } from '../../sql/schema/schema-change.ts'
import { NO_USAGE, SCHEMA_LIMITS, type SchemaUsage, usageOfCopies } from '../../sql/schema/schema-usage.ts'
import { isService } from './holders.ts'

/** The first REVOKE on an object stores its default grants, which are those of its owner and of PUBLIC. */
const DEFAULT_GRANTS = 2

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

/** The same for what a change adds to the current definitions. A change that adds nothing needs no room. */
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
    const counted = { ...definition, access: countedAccess(definition.access) }
    const { length } = isTable(counted) ? encodeTable(counted) : encodeObject(counted)
    addUsage(
      growth,
      isTable(definition) ? 'sqlTables' : 'sqlObjects',
      definition.namespace,
      sign,
      sign * length,
    )
  }
  for (const { name, before, after } of namespaces) {
    const old = before === 0 ? null : definitions.namespace(name, 'postgres')
    addUsage(growth, 'sqlNamespaces', name, Number(before === 0), countedBytes(after) - countedBytes(old))
  }
  for (const { id, after } of tables) {
    const old = definitions.tableById(id)
    // New constraints get their OIDs at apply. Without them, each replacement could be a little longer than the last.
    count(after && old?.oid ? withOids(after, old, oidsFrom(definitions.nextOid)) : after, 1)
    count(old, -1)
  }
  for (const { after } of objects) count(after, 1)
  for (const { oid } of objects) count(definitions.objectByOid(oid), -1)
  return quotaFailure(actor, definitions, usageOfCopies(growth, definitions.copies), at)
}

/** A REVOKE must work in a full schema, so a list that is no longer than the default one is free. */
function countedAccess(access: Access = {}): Access {
  return (access.grants?.length ?? 0) > DEFAULT_GRANTS ? access : {}
}

function countedBytes(namespace: NamespaceDefinition | null): number {
  if (namespace === null) return 0
  const [access, databaseAccess] = [countedAccess(namespace.access), countedAccess(namespace.databaseAccess)]
  // DROP SCHEMA public only sets the flag, which must not count as growth.
  return encodeNamespace({ ...namespace, access, databaseAccess, isDropped: true }).length
}
