/** What the catalog functions ask about partitions (F23). */

import type { PartitionTree } from '../../sql/expression/catalog-lookup.ts'
import { isTable } from '../../sql/schema/definition.ts'
import { partitionsOf } from '../../sql/schema/partitions.ts'
import { type CatalogObjects, relationsOf } from './objects.ts'
import { parentRelationOf } from './partition-rows.ts'

export function partitionTreeOf(objects: CatalogObjects, oid: number): PartitionTree | null {
  const relation = objects.relation(oid)
  if (relation === undefined || !isTable(relation.member)) return null
  const parent = parentRelationOf(objects, relation)
  if (parent !== undefined) return { parent, children: [] }
  if (relation.member.partitioning === undefined) return null
  const children = partitionsOf(objects.reader.definitions, relation.member)
    .filter((partition) => objects.maySee(partition))
    .flatMap(relationsOf)
    .filter((child) => parentRelationOf(objects, child) === oid)
    .map((child) => child.oid)
  return { parent: null, children: children.sort((a, b) => a - b) }
}
