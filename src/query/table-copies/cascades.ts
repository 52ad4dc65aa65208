/** The reach of a write's cascades, which a statement on a copy runs with each batch (P23). */

import { type KeyLink, linksOf } from '../../engine/write-plans/key-link.ts'
import { type BlockWrite, operationsOf, type WriteOperation } from '../../sql/binder/write-operation.ts'
import type { Definitions, TableDefinition } from '../../sql/schema/definition.ts'
import { partitionsOf } from '../../sql/schema/partitions.ts'

/**
 * The other tables that the write's referential actions reach. Null if an action or a RESTRICT leads back to its own
 * table, where one batch would act on the rows of the next.
 */
export function cascadesOf(definitions: Definitions, write: BlockWrite): readonly TableDefinition[] | null {
  const all = operationsOf(write).map((each) => cascadesOfOperation(definitions, each))
  return all.includes(null) ? null : [...new Set(all.flatMap((tables) => tables ?? []))]
}

function cascadesOfOperation(
  definitions: Definitions,
  write: WriteOperation,
): readonly TableDefinition[] | null {
  const { table, verb } = write
  // F23: one partition's actions could reach the rows of another in a later batch.
  const isReferenced = ({ oid = 0 }: TableDefinition): boolean =>
    definitions.tablesReferencing(oid).length > 0
  if ((verb !== 'insert' || write.conflict?.update) && partitionsOf(definitions, table).some(isReferenced))
    return null
  const forms = verb === 'update' ? write.forms : (write.conflict?.update?.forms ?? [])
  const assigned = new Set(forms.flat().map(({ column }) => column))
  if (assigned.size > 0) for (const { id, generated } of table.columns) if (generated) assigned.add(id)
  const isAffected = ({ key }: KeyLink): boolean =>
    verb === 'delete' || key.parentColumns.some((column) => assigned.has(column))
  // Two keys may reach one table, of which one deletes rows and the other updates them. The loop visits what it adds.
  const reached = [{ parent: table, isDeleted: verb === 'delete' }]
  for (const { parent, isDeleted } of reached) {
    for (const link of linksOf(definitions, parent).incoming) {
      const action = isDeleted ? link.key.onDelete : link.key.onUpdate
      if (action === 'no action' || (parent === table && !isAffected(link))) continue
      if (link.table === table) return null
      const next = { parent: link.table, isDeleted: isDeleted && action === 'cascade' }
      const isKnown = reached.some((each) => each.parent === next.parent && each.isDeleted === next.isDeleted)
      if (action !== 'restrict' && !isKnown) reached.push(next)
    }
  }
  return [...new Set(reached.slice(1).map(({ parent }) => parent))]
}
