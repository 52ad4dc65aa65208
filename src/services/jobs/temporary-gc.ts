/**
 * Temporary table GC: a leader job that drops the temporary namespaces which no session has locked (F11). They remain
 * after the death of a node, and after a restore.
 */

import type { AppliedState, LeaderJob } from '../../api/group.ts'
import { dropTemporaryCommand, temporarySchemaLock } from '../../engine/tables/temporary-namespaces.ts'
import { schemaName } from '../../sql/schema/namespace-names.ts'
import { temporaryNamespacesOf } from '../../sql/schema/temporary.ts'

export function temporaryGc(state: Pick<AppliedState, 'locks' | 'tables'>): LeaderJob {
  return {
    name: 'temporary_gc',
    intervalMs: 1_000,
    *run(pass) {
      for (const { name } of temporaryNamespacesOf(state.tables.definitions)) {
        const { definitions } = state.tables
        const namespace = definitions.namespace(name, 'postgres')
        if (namespace === null || state.locks.conflicts(temporarySchemaLock(schemaName(definitions, name))))
          continue
        // If a lock or a concurrent change is in the way, the next pass tries again.
        yield* pass.submit(dropTemporaryCommand(definitions, [namespace]))
      }
    },
  }
}
