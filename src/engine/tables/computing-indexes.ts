/** Computing indexes (F16): the lock that shows that a statement is still filling one, and its removal otherwise. */

import { type IndexDefinition, nextVersion, type TableDefinition } from '../../sql/schema/definition.ts'
import { hiddenColumnsOf, withoutHiddenColumns } from '../../sql/schema/gateway-expressions.ts'
import { encodeSchemaChange } from '../../sql/schema/schema-change.ts'
import { type LockRequest, nameLock } from '../locks/lock-request.ts'
import { schemaCommands } from './commands.ts'

/** Identifies the index for as long as it exists, whatever is renamed or rewritten. */
export function trailerIdOf(table: TableDefinition, index: IndexDefinition): number {
  return hiddenColumnsOf(table, index)[0]?.trailerId ?? 0
}

/**
 * A statement takes this lock before it adds the index, and no trailer id is ever used again. An index that is unlocked
 * therefore stays so. No namespace has such a name.
 */
export function computingLock(trailerId: number): LockRequest {
  return nameLock('', `\0${trailerId}`)
}

/** It waits for no writer, since the index has no entries. It has no effect unless the schema is still at `epoch`. */
export function removeComputingCommand(
  table: TableDefinition,
  index: IndexDefinition,
  epoch: number,
): { readonly code: number; readonly args: Buffer[] } {
  const after = {
    ...withoutHiddenColumns(nextVersion(table), index),
    indexes: table.indexes.filter((each) => each !== index),
  }
  const tables = [{ id: table.id, before: table.version, after, isEmptied: false, isEmpty: false }]
  return {
    code: schemaCommands.endBackfill.code,
    args: [encodeSchemaChange({ namespaces: [], tables, epoch })],
  }
}
