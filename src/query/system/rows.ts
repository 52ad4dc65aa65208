/** System table dispatch: maps each system table to the function that produces its rows. */

import type { Actor } from '../../api/actor.ts'
import { must } from '../../lib/assert.ts'
import { permanentSchema } from '../../sql/ddl/permanent-schema.ts'
import type { Definitions, TableDefinition } from '../../sql/schema/definition.ts'
import type { SystemNamespaceName, SystemTableName } from '../../sql/schema/system-tables.ts'
import type { Tuple, Value } from '../../sql/types/value.ts'
import type { QueryHost } from '../host.ts'
import type { ShardFacts } from '../shards/shard-facts.ts'
import { exportTables } from './export-tables.ts'
import { informationSchemaTables } from './information-schema.ts'
import { nodeTables } from './node-tables.ts'
import { schemaTables } from './schema-tables.ts'
import type { SystemRow, SystemRows } from './system-row.ts'

type Stored = 'users' | 'audit_log' | 'topic_offsets'

/** All system tables except those in stored-tables.ts. */
const sources: {
  readonly [N in SystemNamespaceName]: Readonly<Record<Exclude<SystemTableName<N>, Stored>, SystemRows>>
} = {
  system: { ...schemaTables, ...nodeTables, ...exportTables },
  information_schema: informationSchemaTables,
}

/** Yields values in column order, without temporary objects. The default schema is that of the time of the call. */
export function* systemRows(
  { namespace, name, columns }: TableDefinition,
  host: QueryHost,
  actor: Actor,
  shards: ShardFacts,
  definitions: Definitions = host.group.state.tables.definitions,
): Generator<readonly Value[]> {
  const known: Readonly<Record<string, SystemRows>> = sources[namespace as SystemNamespaceName]
  const rows = must(known[name], 'source of a system table')
  for (const row of rows({ host, definitions: permanentSchema(definitions), actor, shards })) {
    yield columns.map((column) => row[column.name] ?? null)
  }
}

export function tupleOf({ columns }: TableDefinition, row: SystemRow): Tuple {
  return { at: (column) => row[columns[column - 1]?.name ?? ''] ?? null }
}
