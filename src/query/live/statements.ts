/** The system tables that list live queries, and KILL LIVE QUERY. */

import { errorOfResult } from '../../api/command-error.ts'
import type { LiveQueryStatus } from '../../api/live.ts'
import type { AccountRole } from '../../engine/accounts/account.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
import type { QueryHost } from '../host.ts'
import { messageResult, type SchemaRunner, type StatementKind } from '../schema/runner.ts'
import { type SystemRow, timestampOf } from '../system/system-row.ts'

/** The id that KILL LIVE QUERY takes. It is unique in the cluster. */
export function liveId(node: string, { user, request }: LiveQueryStatus): string {
  return `${user}-${node}.${request.connection}-${request.id}`
}

/** Lists this node's live queries. Query texts contain values, so other users' texts show only the table. */
function* live(
  host: QueryHost,
  _definitions: Definitions,
  _role: AccountRole,
  caller: string,
): Generator<SystemRow> {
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
      query: user === caller ? request.sql : `SELECT … FROM ${namespace}.${table}`,
      options: JSON.stringify({ from, last_rows: lastRows, batch_size: batchRows }),
      status: isCurrent ? 'active' : 'loading',
      created_at: timestampOf(host, createdMs),
      last_update: updatedMs === 0 ? null : timestampOf(host, updatedMs),
      changes,
      node,
    }
  }
}

export const liveTables = { live, live_queries: live } as const

/** The command is applied on every node, and the one that has the live query ends it. */
const kill: SchemaRunner<'kill live'> = (host, { options }, { query }, done) => {
  const command = { spec: internalCommands.killLive, database: 0, args: [Buffer.from(query)] }
  host.group.execute(command, options, (result) => {
    const error = errorOfResult(result)
    done(error === null ? messageResult(`Live query killed: ${query}`) : { kind: 'error', error })
  })
}

export const liveRunners: { readonly [K in StatementKind]?: SchemaRunner<K> } = { 'kill live': kill }
