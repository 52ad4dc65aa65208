/** Size estimates for pg_table_size() and its kin. All tables share the store's files, so only rows are counted. */

import { isAtLeast } from '../../engine/accounts/account.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { SizePart } from '../../sql/expression/catalog-lookup.ts'
import { isOwned, isTable } from '../../sql/schema/definition.ts'
import { hasDatabase } from '../../sql/schema/namespace-names.ts'
import { CatalogObjects, type CatalogRelation, columnsOf, databasesOf, relationsOf } from './objects.ts'
import { storageOf } from './type-rows.ts'

const PAGE_BYTES = 8_192
/** What is assumed for a row's key and header, and for a value of variable length. */
const [ROW_BYTES, VALUE_BYTES] = [24, 32]
/** Units of the cost meter for the size of one table. */
const MEMBER_COST = 5_000

export function estimatedSize(objects: CatalogObjects, oid: number, part: SizePart): number | null {
  const relation = objects.relation(oid)
  if (relation === undefined) return null
  const { member, kind } = relation
  if (!isTable(member)) return kind === 'S' && part !== 'indexes' ? PAGE_BYTES : 0
  const rows = objects.rowCount(member)
  if (rows === null) return null
  const indexes = kind !== 'i' && part !== 'own' ? relationsOf(member).slice(1) : []
  return [...(part === 'indexes' ? [] : [relation]), ...indexes].reduce(
    (sum, each) => sum + bytesOf(each, rows),
    0,
  )
}

/** Counts the tables that the user may see. As in PostgreSQL, an unknown name is an error. */
export function databaseSize({ reader, meter }: CatalogObjects, given: string | number): number | null {
  const { definitions, environment } = reader
  const database =
    typeof given === 'string' ? given : databasesOf(reader).find(({ oid }) => oid === given)?.name
  if (database === undefined) return null
  if (!hasDatabase(definitions, database)) throw new SqlFailure('UNKNOWN_DATABASE', [database])
  const objects = new CatalogObjects({ ...reader, environment: { ...environment, database } })
  meter?.charge(MEMBER_COST * (definitions.tableCount + definitions.objects.length))
  let bytes = 0
  for (const member of objects.members()) {
    const size = estimatedSize(objects, member.oid ?? 0, 'total')
    const isSharded = isTable(member) && isOwned(member) && reader.shardedRows !== undefined
    // An administrator's total must not leave out a shard.
    if (size === null && isSharded && isAtLeast(reader.actor.role, 'dba')) return null
    bytes += size ?? 0
  }
  return bytes
}

function bytesOf(relation: CatalogRelation, rows: number): number {
  const lengths = columnsOf(relation).map(({ type }) => storageOf(type).length)
  const width = lengths.reduce((sum, length) => sum + (length < 0 ? VALUE_BYTES : length), ROW_BYTES)
  return PAGE_BYTES * Math.ceil((rows * width) / PAGE_BYTES)
}
