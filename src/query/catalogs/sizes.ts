/** Size estimates for pg_table_size() and its kin. All tables share the store's files, so only rows are counted. */

import type { SizePart } from '../../sql/expression/catalog-lookup.ts'
import { isTable } from '../../sql/schema/definition.ts'
import { type CatalogObjects, type CatalogRelation, columnsOf, relationsOf } from './objects.ts'
import { storageOf } from './type-rows.ts'

const PAGE_BYTES = 8_192
/** What is assumed for a row's key and header, and for a value of variable length. */
const [ROW_BYTES, VALUE_BYTES] = [24, 32]

export function estimatedSize(objects: CatalogObjects, oid: number, part: SizePart): number | null {
  const relation = objects.relation(oid)
  if (relation === undefined) return null
  const { member, kind } = relation
  if (!isTable(member)) return kind === 'S' && part !== 'indexes' ? PAGE_BYTES : 0
  const rows = objects.rowCount(member)
  if (rows === null) return null
  const indexes = kind === 'r' && part !== 'own' ? relationsOf(member).slice(1) : []
  return [...(part === 'indexes' ? [] : [relation]), ...indexes].reduce(
    (sum, each) => sum + bytesOf(each, rows),
    0,
  )
}

function bytesOf(relation: CatalogRelation, rows: number): number {
  const lengths = columnsOf(relation).map(({ type }) => storageOf(type).length)
  const width = lengths.reduce((sum, length) => sum + (length < 0 ? VALUE_BYTES : length), ROW_BYTES)
  return PAGE_BYTES * Math.ceil((rows * width) / PAGE_BYTES)
}
