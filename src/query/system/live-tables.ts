/** The system tables that list the live queries of this node. */

import type { LiveQueryStatus } from '../../api/live.ts'
import { type SystemRow, type SystemScope, timestampOf, timestampOrNull } from './system-row.ts'

export const liveTables = { live, live_queries: live } as const

/** The id that KILL LIVE QUERY takes. It is unique in the cluster. */
export function liveId(node: string, { user, request }: LiveQueryStatus): string {
  return `${user}-${node}.${request.connection}-${request.id}`
}

/** Lists this node's live queries. Query texts contain values, so other users' texts show only the table. */
function* live({ host, actor }: SystemScope): Generator<SystemRow> {
  const { name: node } = host.status()
  for (const facts of host.live()) {
    const { user, request, namespace, table, isCurrent, createdMs, updatedMs, changes } = facts
    const { from, lastRows, batchRows } = request
    yield {
      live_id: liveId(node, facts),
      connection_id: request.connection,
      subscription_id: request.id,
      namespace_id: namespace === '' ? null : namespace,
      table_name: table === '' ? null : table,
      user_id: user,
      query: user === actor.user ? request.sql : `SELECT … FROM ${namespace}.${table}`,
      options: JSON.stringify({ from, last_rows: lastRows, batch_size: batchRows }),
      status: isCurrent ? 'active' : 'loading',
      created_at: timestampOf(host, createdMs),
      last_update: timestampOrNull(host, updatedMs),
      changes,
      node,
    }
  }
}
