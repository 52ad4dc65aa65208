/** The lifetime of temporary namespaces (F11): the lock that keeps one alive, and the command that drops it. */

import type { Definitions, NamespaceDefinition } from '../../sql/schema/definition.ts'
import { encodeSchemaChange } from '../../sql/schema/schema-change.ts'
import { temporaryRemoval } from '../../sql/schema/temporary-changes.ts'
import { type LockRequest, nameLock } from '../locks/lock-request.ts'
import { schemaCommands } from './commands.ts'

/**
 * A session takes this lock before it creates the namespace, and no number is ever used again. A namespace that is
 * unlocked therefore stays so. `schema` is its name without the database. No member has the empty name.
 */
export function temporarySchemaLock(schema: string): LockRequest {
  return nameLock(schema, '')
}

/** Nothing can be added to a namespace that its session has left, so the change is valid at every later epoch. */
export function dropTemporaryCommand(
  definitions: Definitions,
  namespaces: readonly NamespaceDefinition[],
): { readonly code: number; readonly args: Buffer[] } {
  const change = { ...temporaryRemoval(definitions, namespaces), epoch: Number.MAX_SAFE_INTEGER }
  return { code: schemaCommands.changeSchema.code, args: [encodeSchemaChange(change)] }
}
