/** Metrics of this node's replica of each Raft group (M6), of moves and of tunnels. */
import type { GroupStatus } from '../../../api/execute.ts'
import { groupCount, groupName, isGroupAvailable } from '../../../api/group-summary.ts'
import { flag, gauge, gauges, type MetricFamily } from './family.ts'

export const groupFamilies: readonly MetricFamily[] = [
  gauges(
    'kvorum_group_has_quorum',
    '1 if this node knows the leader of the group and can reach a majority of its voters. For a shard that it lacks, 1 if it can reach the leader.',
    ['group'],
    ({ status, frontend }) => {
      // A shard must raise its alert even if all its nodes are down.
      const known = new Map(
        frontend.executor.shardMap.status()?.shards.map(({ id, leader }) => [id, leader !== '']),
      )
      for (const group of status.groups) known.set(group.id, isGroupAvailable(group))
      return [...known]
        .sort(([a], [b]) => a - b)
        .map(([id, isUp]) => [[groupName(id, groupCount(status))], flag(isUp)])
    },
  ),
  perGroup('kvorum_group_is_leader', '1 if this node leads the group.', ({ role }) =>
    flag(role === 'leader'),
  ),
  perGroup('kvorum_group_term', 'Current Raft term of the group.', ({ term }) => term),
  perGroup('kvorum_group_voters', 'Number of voters of the group.', ({ voters }) => voters.length),
  perGroup(
    'kvorum_group_applied_index',
    'Index of the latest entry of the group applied on this node.',
    ({ appliedIndex }) => appliedIndex,
  ),
  perGroup(
    'kvorum_group_lag_entries',
    'Entries that are known to be committed and are not yet applied on this node.',
    ({ lagEntries }) => lagEntries,
  ),
  perGroup(
    'kvorum_group_store_bytes',
    "Size of the group's SSTables and memtables on this node.",
    ({ storeBytes }) => storeBytes,
  ),
  perGroup(
    'kvorum_group_log_bytes',
    "Bytes of the group's entries in this node's log.",
    ({ logBytes }) => logBytes,
  ),
  perGroup(
    'kvorum_group_catalog_version',
    'Number of the latest change of the schema, accounts or settings that this replica has applied. 0 without shards.',
    ({ catalogVersion }) => catalogVersion,
  ),
  gauge(
    'kvorum_shard_moves',
    'Number of shards that are gaining or losing a replica.',
    ({ frontend }) =>
      frontend.executor.shardMap.status()?.shards.filter(({ move }) => move !== null).length ?? 0,
  ),
  gauge(
    'kvorum_tunnels',
    'Requests, connections and subscriptions that this node is passing to other nodes, or serving for them.',
    ({ frontend }) => frontend.executor.tunnels.count,
  ),
]

function perGroup(name: string, help: string, read: (group: GroupStatus) => number): MetricFamily {
  return gauges(name, help, ['group'], ({ status }) =>
    status.groups.map((group) => [[groupName(group.id, groupCount(status))], read(group)]),
  )
}
