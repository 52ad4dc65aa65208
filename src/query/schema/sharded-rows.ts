/** Schema changes of sharded tables (M11). The meta group cannot know that one is empty, or that it will stay so. */

import { StatementFailure } from '../../api/command-error.ts'
import { objectLock } from '../../engine/locks/lock-request.ts'
import { isInShards } from '../../engine/shards/task-scheduling.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import type { StatementCall } from '../call.ts'
import type { QueryHost } from '../host.ts'
import { Restart } from '../runtime/outcome.ts'
import { callEveryShard, type ShardCall } from '../shards/shard-call.ts'

/** False for a table that the caller's transaction has created or truncated, because no shard knows its id yet. */
export function mayHaveShardedRows({ group: { state } }: QueryHost, { id }: TableDefinition): boolean {
  return isInShards(state.sharding, state.tables.definitions.tableById(id))
}

/** The request is the table's OID. */
export const IS_TABLE_LOCKED: ShardCall<number, boolean> = {
  name: 'is table locked',
  run: ({ group }, oid) => group.state.locks.conflicts(objectLock(oid, 'exclusive')),
}

/**
 * P13: an ordinary user's change gives way to the transactions of others, which its record would end (M8). This goes by
 * applied state, so it misses a lock that is taken at the same time.
 */
export function* checkUnlockedInShards(call: StatementCall, table: TableDefinition): Pauses {
  const { definitions } = call.tables
  const answers = yield* callEveryShard(call.host, IS_TABLE_LOCKED, table.oid ?? 0, call)
  if (answers.includes(true))
    throw new StatementFailure(new SqlFailure('LOCK_BUSY', [`relation "${table.name}"`]))
  if (call.tables.definitions.permanentVersion !== definitions.permanentVersion) throw new Restart('schema')
}
