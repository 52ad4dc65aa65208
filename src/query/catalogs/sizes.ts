/** The results of pg_table_size() and the other size functions, as far as the user may know them. */

import { SqlFailure } from '../../sql/errors/failure.ts'
import type { SizePart } from '../../sql/expression/catalog-lookup.ts'
import { isTable } from '../../sql/schema/definition.ts'
import { canonicalDatabase, databaseOf, hasDatabase } from '../../sql/schema/namespace-names.ts'
import { withPartitions } from '../../sql/schema/partitions.ts'
import { topicsOf } from '../../sql/schema/topics.ts'
import { isAdministrator } from '../privileges/holders.ts'
import { PAGE_BYTES, ROWS_PART } from '../system/stored-sizes.ts'
import { CatalogObjects, databasesOf, indexesOf } from './objects.ts'

/** Units of the cost meter for the size of one table. */
const MEMBER_COST = 5_000

export function estimatedSize(objects: CatalogObjects, oid: number, part: SizePart): number | null {
  const relation = objects.relation(oid)
  if (relation === undefined) return null
  const { member, kind, index } = relation
  if (!isTable(member) || member.kind === 'system') return kind === 'S' && part !== 'indexes' ? PAGE_BYTES : 0
  if (!objects.mayMeasure(member)) return null
  objects.meter?.charge(MEMBER_COST)
  const own = part === 'indexes' ? [] : [index?.id ?? ROWS_PART]
  const indexes = index === undefined && part !== 'own' ? indexesOf(member).map(({ id }) => id) : []
  let bytes = 0
  for (const id of [...own, ...indexes]) {
    const size = objects.reader.sizes?.ofTable(member, id) ?? null
    if (size === null) return null
    bytes += size
  }
  return bytes
}

/** For `reltuples`. Null if the user may not know it, and for a partial index, whose entries are not counted. */
export function rowCountOf(objects: CatalogObjects, oid: number): number | null {
  const relation = objects.relation(oid)
  if (relation === undefined) return null
  const { member, kind, index } = relation
  if (!isTable(member) || member.kind === 'system') return kind === 'S' ? 1 : null
  if (index?.predicate !== undefined) return null
  const counts = withPartitions(objects.reader.definitions, member).map((table) => objects.rowCount(table))
  return counts.includes(null) ? null : counts.reduce((sum: number, count) => sum + (count ?? 0), 0)
}

/**
 * Counts the tables that the user may measure, and for an administrator the topics too. As in PostgreSQL, an unknown
 * name is an error.
 */
export function databaseSize({ reader, meter }: CatalogObjects, given: string | number): number | null {
  const { definitions, environment, actor, sizes } = reader
  const database =
    typeof given === 'string' ? given : databasesOf(reader).find(({ oid }) => oid === given)?.name
  if (database === undefined) return null
  if (!hasDatabase(definitions, database)) throw new SqlFailure('UNKNOWN_DATABASE', [database])
  const objects = new CatalogObjects({ ...reader, environment: { ...environment, database } })
  meter?.charge(MEMBER_COST * (definitions.tableCount + definitions.objects.length))
  let bytes = 0
  for (const member of objects.members()) {
    const size = estimatedSize(objects, member.oid ?? 0, 'total')
    // A total must not leave out a shard.
    if (size === null && isTable(member) && objects.mayMeasure(member)) return null
    bytes += size ?? 0
  }
  for (const { namespace, oid } of isAdministrator(actor.role) ? topicsOf(definitions) : [])
    if (databaseOf(namespace) === canonicalDatabase(database)) bytes += sizes?.ofTopic(oid) ?? 0
  return bytes
}
