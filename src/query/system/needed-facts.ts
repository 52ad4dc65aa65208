/** The facts about other nodes' shards that system tables and functions need. */

import type { Actor } from '../../api/actor.ts'
import { isAtLeast } from '../../engine/accounts/account.ts'
import type { StatementUses } from '../../sql/binder/uses.ts'
import { ROW_COUNTS, type ShardFact } from '../shards/shard-facts.ts'
import { EXPORT_STATES, GROUP_JOBS } from './export-tables.ts'
import { HELD_LOCKS, LOCK_WAITS } from './lock-facts.ts'
import { GROUP_ROW } from './node-tables.ts'

export const FACT_OF_TABLE: ReadonlyMap<string, ShardFact<unknown>> = new Map<string, ShardFact<unknown>>([
  ['jobs', GROUP_JOBS],
  ['job_nodes', GROUP_JOBS],
  ['manifest', EXPORT_STATES],
  ['cluster_groups', GROUP_ROW],
  ['stats', ROW_COUNTS],
  ['pg_stat_all_tables', ROW_COUNTS],
  ['pg_stat_user_tables', ROW_COUNTS],
  ['pg_locks', HELD_LOCKS],
])

export function factsOfQuery(
  { relations, backends, rowCounts }: StatementUses,
  { role }: Actor,
): ShardFact<unknown>[] {
  const facts: ShardFact<unknown>[] = backends ? [LOCK_WAITS] : []
  if (rowCounts && isAtLeast(role, 'dba')) facts.push(ROW_COUNTS)
  for (const { relation } of relations) {
    const fact = relation.kind === 'system' ? FACT_OF_TABLE.get(relation.name) : undefined
    if (fact !== undefined && !facts.includes(fact)) facts.push(fact)
  }
  return facts
}
