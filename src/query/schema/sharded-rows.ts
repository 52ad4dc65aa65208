/** Schema changes of sharded tables (M11). The meta group cannot know that one is empty, or that it will stay so. */

import { objectLock } from '../../engine/locks/lock-request.ts'
import { isInShards } from '../../engine/shards/task-scheduling.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import type { QueryHost } from '../host.ts'

/** False for a table that the caller's transaction has created or truncated, because no shard knows its id yet. */
export function mayHaveShardedRows({ group: { state } }: QueryHost, { id }: TableDefinition): boolean {
  return isInShards(state.sharding, state.tables.definitions.tableById(id))
}

/**
 * P13: an ordinary user's change gives way to the transactions of others, which its record would end (M8). This goes by
 * the node's own replicas, so it misses a lock that is taken at the same time. Throws SqlFailure.
 */
export function checkUnlockedInShards({ hosts }: QueryHost, table: TableDefinition): void {
  const lock = objectLock(table.oid ?? 0, 'exclusive')
  if (hosts.withRowsOf(table).some(({ group }) => group.state.locks.conflicts(lock)))
    throw new SqlFailure('LOCK_BUSY', [`relation "${table.name}"`])
}

/** Plans a change of a table that counts as nonempty. If only that makes it fail, the error says so. */
export function explainingAssumedRows<T>(table: TableDefinition, plan: () => T, planIfEmpty: () => T): T {
  try {
    return plan()
  } catch (error) {
    if (!(error instanceof SqlFailure)) throw error
    planIfEmpty()
    throw new SqlFailure('SHARDED_TABLE_ROWS', [`${table.namespace}.${table.name}`, error.message], error.at)
  }
}
