/** Publications (D1): which of them have a table. Replicas store the answer in the replication log, so it is frozen. */

import { SqlFailure } from '../errors/failure.ts'
import type { Definitions, IndexDefinition, TableDefinition } from './definition.ts'
import { withoutCollatedKeys } from './index-keys.ts'
import { databaseOf, databaseOid, schemaName } from './namespace-names.ts'
import type { PublicationDefinition } from './objects.ts'
import { parentOf } from './partitions.ts'
import { reverseIndex } from './reverse-index.ts'
import { isTemporaryObject } from './temporary.ts'

/** The bits of `PublicationDefinition.operations`. They are stored. */
export const PUBLISHED = { insert: 1, update: 2, delete: 4, truncate: 8 } as const

/** What a stream needs to know to send the changes of a table. */
export interface PublishedTable {
  readonly table: TableDefinition
  /** The OID of its database. */
  readonly database: number
  readonly schema: string
  /** It is never empty. */
  readonly publications: readonly Pick<PublicationDefinition, 'name' | 'operations'>[]
}

/** An index of their members would have to be derived at apply, at a cost that no command pays. */
const byDatabase = reverseIndex(
  (object): object is PublicationDefinition => object.kind === 'publication',
  ({ database }) => [database],
)

/** Sorted by OID. */
export function publicationsOf(definitions: Definitions, database: string): readonly PublicationDefinition[] {
  return byDatabase(definitions, databaseOid(definitions, database))
}

/** Whether a list of members has the OID. */
export function listsOid(sorted: readonly number[], oid = 0): boolean {
  let [low, high] = [0, sorted.length]
  while (low < high) {
    const middle = (low + high) >> 1
    if ((sorted[middle] as number) < oid) low = middle + 1
    else high = middle
  }
  return sorted[low] === oid
}

const known = new WeakMap<Definitions, WeakMap<TableDefinition, PublishedTable | null>>()

export function isPublishable(table: TableDefinition): boolean {
  const { kind, materialized, tuning } = table
  return kind === 'shared' && materialized === undefined && !tuning?.isUnlogged && !isTemporaryObject(table)
}

/** Null if no publication has the table. A partitioned table has no rows, and is published as its partitions. */
export function publishedTable(definitions: Definitions, table: TableDefinition): PublishedTable | null {
  const tables = known.get(definitions) ?? new WeakMap<TableDefinition, PublishedTable | null>()
  if (!tables.has(table)) known.set(definitions, tables.set(table, findPublished(definitions, table)))
  return tables.get(table) ?? null
}

function findPublished(definitions: Definitions, table: TableDefinition): PublishedTable | null {
  if (!isPublishable(table) || table.partitioning !== undefined) return null
  const database = databaseOid(definitions, databaseOf(table.namespace))
  const named = [table, parentOf(definitions, table) ?? table].map(({ oid, namespace }) => ({
    oid,
    schema: definitions.namespace(namespace, 'postgres')?.oid,
  }))
  const publications = byDatabase(definitions, database).filter(
    ({ isAllTables, tables, namespaces }) =>
      isAllTables || named.some(({ oid, schema }) => listsOid(tables, oid) || listsOid(namespaces, schema)),
  )
  if (publications.length === 0) return null
  return { table, database, schema: schemaName(definitions, table.namespace), publications }
}

/** The index whose columns identify a row to subscribers. The primary key has the id 0. FULL uses no index. */
export function identityIndexOf({
  tuning,
  primaryKey,
  indexes,
}: TableDefinition): Pick<IndexDefinition, 'id' | 'columns'> | undefined {
  if (tuning?.replicaIdentity !== undefined && !tuning.primaryKey?.isReplicaIdentity)
    return indexes
      .map(withoutCollatedKeys)
      .find(({ isReplicaIdentity, state }) => isReplicaIdentity && state === 'ready')
  return primaryKey.length === 0 ? undefined : { id: 0, columns: primaryKey }
}

/**
 * Whether a subscriber would look for rows by a generated column, which no stream sends. FULL needs no such column,
 * because the others determine it, unless the subscriber has it in its primary key.
 */
export function hasGeneratedIdentity(table: TableDefinition): boolean {
  const ids = table.tuning?.replicaIdentity === 'full' ? table.primaryKey : identityIndexOf(table)?.columns
  return table.columns.some(({ id, generated }) => generated !== undefined && ids?.includes(id))
}

/** Throws SqlFailure if subscribers would be sent such a change, but could not tell which row it is about. */
export function checkReplicaIdentity(
  definitions: Definitions,
  table: TableDefinition,
  operation: 'update' | 'delete',
): void {
  const published = publishedTable(definitions, table)
  if (!published?.publications.some(({ operations }) => (operations & PUBLISHED[operation]) !== 0)) return
  const verb = operation === 'delete' ? 'delete from' : operation
  if (hasGeneratedIdentity(table)) throw new SqlFailure('GENERATED_IDENTITY', [verb, table.name])
  if (table.tuning?.replicaIdentity !== 'full' && identityIndexOf(table) === undefined)
    throw new SqlFailure('NO_REPLICA_IDENTITY', [verb, table.name, operation])
}
