/** The list of the shard calls that a node answers (M26). */

import { tableCheckCall } from '../check/database-check.ts'
import { KILL_SHARD_JOB, UNEXPORTED_TABLES } from '../export-statements/flush.ts'
import type { QueryHost } from '../host.ts'
import { CLUSTER_ACTION } from '../maintenance/cluster.ts'
import type { SqlReads } from '../scans/reads.ts'
import { IS_TABLE_LOCKED } from '../schema/sharded-rows.ts'
import { type ShardCall, serveShardCall } from '../shards/shard-call.ts'
import { LOCK_WAITS } from '../system/lock-facts.ts'
import { FACT_OF_TABLE } from '../system/rows.ts'

export function serveShardCalls(host: QueryHost, reads: SqlReads): void {
  const calls: ShardCall<unknown, unknown>[] = [
    ...FACT_OF_TABLE.values(),
    LOCK_WAITS,
    IS_TABLE_LOCKED,
    CLUSTER_ACTION,
    KILL_SHARD_JOB,
    UNEXPORTED_TABLES,
    tableCheckCall(reads),
  ]
  for (const call of calls) host.tunnels.serve(call.name, (accepted) => serveShardCall(host, call, accepted))
}
