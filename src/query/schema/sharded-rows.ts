/** Schema changes of sharded tables (M11). The meta group cannot know that one is empty, or that it will stay so. */

import { objectLock } from '../../engine/locks/lock-request.ts'
import { isInShards } from '../../engine/shards/task-scheduling.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import type { StatementCall } from '../call.ts'
import type { QueryHost } from '../host.ts'
import { failed, outcomeOfThrown, type StatementCallback } from '../runtime/outcome.ts'
import { callEveryShardCallback, type ShardCall } from '../shards/shard-call.ts'

/** False for a table that the caller's transaction has created or truncated, because no shard knows its id yet. */
export function mayHaveShardedRows({ group: { state } }: QueryHost, { id }: TableDefinition): boolean {
  return isInShards(state.sharding, state.tables.definitions.tableById(id))
}

/** The request is the table's OID. */
export const IS_TABLE_LOCKED: ShardCall<number, boolean> = {
  name: 'is table locked',
  runCallback: ({ group }, oid, _caller, done) =>
    done({ kind: 'answer', answer: group.state.locks.conflicts(objectLock(oid, 'exclusive')) }),
}

/**
 * P13: an ordinary user's change gives way to the transactions of others, which its record would end (M8). This goes by
 * applied state, so it misses a lock that is taken at the same time. `change` may throw SqlFailure.
 */
export function whenUnlockedInShards(
  host: QueryHost,
  call: StatementCall,
  table: TableDefinition,
  done: StatementCallback,
  change: () => void,
): void {
  const { definitions } = call.tables
  callEveryShardCallback(host, IS_TABLE_LOCKED, table.oid ?? 0, call, (outcome) => {
    if (outcome.kind === 'error') return done(outcome)
    if (outcome.answer.includes(true))
      return done(failed(new SqlFailure('LOCK_BUSY', [`relation "${table.name}"`])))
    if (call.tables.definitions.permanentVersion !== definitions.permanentVersion)
      return done({ kind: 'again' })
    try {
      change()
    } catch (error) {
      done(outcomeOfThrown(host, error))
    }
  })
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
