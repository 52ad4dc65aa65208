/** Node metrics for the web console: a subset of /metrics and INFO, small enough to poll every second. */
import type { NodeMetrics, NodeStatus } from '../../api/execute.ts'
import { groupCount, groupName, isGroupAvailable } from '../../api/group-summary.ts'
import type { ConsoleGroupMetrics, ConsoleMetrics, ConsolePeerMetrics } from '../../console/wire.ts'
import { Histogram } from '../../lib/histogram.ts'
import type { FrontendContext } from '../context.ts'

const SQL_ROUTE = '/v1/api/sql'
const NOTHING_YET = new Histogram()

export function consoleMetricsOf(
  frontend: FrontendContext,
  status: NodeStatus,
  measured: NodeMetrics,
): ConsoleMetrics {
  const { bootId, version, role, term, leader, quorum, appliedIndex, space, reasons, keyspace, counters } =
    status
  const { backups, logSync, peers, slots } = measured
  const { read, write } = frontend.commands.durations
  const sql =
    [...frontend.stats.http.durations()].find(([[route]]) => route === SQL_ROUTE)?.[1] ?? NOTHING_YET
  const free = counters.disk_free_bytes ?? Number.MAX_SAFE_INTEGER
  return {
    ...{ bootId, version, role, term, leader, quorum, appliedIndex, space, reasons, keyspace, backups },
    uptimeMs: frontend.clock.monotonicMs() - frontend.startedAtMs,
    peers: peersOf(status, new Map(peers.map(({ name, rttMs }) => [name, rttMs]))),
    slots,
    groups: groupsOf(status),
    placement: frontend.executor.shardMap.report(),
    shardKeys: frontend.redisClusterPorts.map(
      (_port, at) => status.groups.find(({ id }) => id === at + 1)?.keyspace[0]?.keys ?? 0,
    ),
    freeBytes: free === Number.MAX_SAFE_INTEGER ? null : free,
    tableBytes: counters.table_bytes ?? 0,
    logBytes: counters.log_bytes ?? 0,
    memoryBytes: process.memoryUsage.rss(),
    clients: frontend.clients.all.size,
    durations: {
      read: [...read.counts],
      write: [...write.counts],
      sql: [...sql.counts],
      sync: [...logSync.counts],
    },
  }
}

function groupsOf(status: NodeStatus): ConsoleGroupMetrics[] {
  return status.groups.map((group) => {
    const { id, term, lagEntries, storeBytes, logBytes, cache } = group
    const leader = isGroupAvailable(group) ? group.leader : ''
    return {
      name: groupName(id, groupCount(status)),
      leader,
      term,
      lag: lagEntries,
      storeBytes,
      logBytes,
      cache,
    }
  })
}

function peersOf(status: NodeStatus, rtts: ReadonlyMap<string, number>): ConsolePeerMetrics[] {
  return status.peers.map(({ member, voter, reachable, matchIndex, redisAddress, httpAddress }) => {
    const isSelf = member.peerId === status.peerId
    const entriesBehind = isSelf ? 0 : Math.max(0, status.lastIndex - matchIndex)
    return {
      ...{ name: member.name, isVoter: voter, isUp: isSelf || reachable, redisAddress, httpAddress },
      lag: status.role === 'leader' && (isSelf || reachable) ? entriesBehind : null,
      rttMs: (reachable && rtts.get(member.name)) || null,
    }
  })
}
